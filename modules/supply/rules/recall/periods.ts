/** Sets of moments, as lists of periods that are in order and have no moment in common. */
import type { Millis } from '../../../../ledger/types/ids.ts';
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';

/** The first and the last moment of a period; both belong to it. It is empty if it ends before it begins. */
export type Period = readonly [from: Millis, until: Millis];

export const FOR_EVER = Number.MAX_SAFE_INTEGER;
export const ALL_TIME: Period = [0, FOR_EVER];
export const ALWAYS: readonly Period[] = [ALL_TIME];

export const covers = (outer: Period, inner: Period): boolean => outer[0] <= inner[0] && inner[1] <= outer[1];
export const isAllTime = (period: Period): boolean => covers(period, ALL_TIME);

/** The range of indexes of the periods that share a moment with one that is not empty. */
const overlapping = (periods: readonly Period[], [from, until]: Period): readonly [start: number, end: number] => [
  lowerBound(periods.length, at => periods[at]![1] < from),
  lowerBound(periods.length, at => periods[at]![0] <= until),
];

/** Returns the parts of `periods` that are within `period`. */
export function periodsWithin(periods: readonly Period[], period: Period): readonly Period[] {
  const [from, until] = period;
  if (until < from) return [];
  return periods
    .slice(...overlapping(periods, period))
    .map(([first, last]) => [Math.max(first, from), Math.min(last, until)]);
}

/** Adds a period to those of a thing. Returns false if that changes nothing. */
export function addPeriod(periodsByThing: Map<string, Period[]>, uri: string, period: Period): boolean {
  const [from, until] = period;
  if (until < from) return false;
  const periods = periodsByThing.get(uri) ?? [];
  const [start, end] = overlapping(periods, period);
  const [first, last] = start < end ? [periods[start]![0], periods[end - 1]![1]] : period;
  if (end - start === 1 && first <= from && until <= last) return false;
  periods.splice(start, end - start, [Math.min(first, from), Math.max(last, until)]);
  periodsByThing.set(uri, periods);
  return true;
}
