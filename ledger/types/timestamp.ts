/** Times as text (RFC 3339). Plain arithmetic, because the ledger must not depend on the platform's calendar. */
import type { Millis } from './ids.ts';

const TIMESTAMP = /^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.(\d{1,12}))?(Z|[+-]\d\d:\d\d)$/;
export const DAY_MS = 86_400_000;
/** 9999-12-31T23:59:59.999Z. Later times have no RFC 3339 form. */
export const TIME_MAX = 253_402_300_799_999;

/** Days from 1970-01-01 to a date of the Gregorian calendar. Years start in March here, so that leap days come last. */
function daysUntil(year: number, month: number, day: number): number {
  const marchYear = month > 2 ? year : year - 1;
  const leapDays = Math.floor(marchYear / 4) - Math.floor(marchYear / 100) + Math.floor(marchYear / 400);
  const dayOfYear = Math.floor((153 * ((month + 9) % 12) + 2) / 5) + day - 1;
  return 365 * marchYear + leapDays + dayOfYear - 719_468;
}

/** The date that is `days` after 1970-01-01. Reverses {@link daysUntil}. */
function dateAfter(days: number): readonly [year: number, month: number, day: number] {
  const shifted = days + 719_468;
  const era = Math.floor(shifted / 146_097);
  const dayOfEra = shifted - era * 146_097;
  const yearOfEra = Math.floor(
    (dayOfEra - Math.floor(dayOfEra / 1_460) + Math.floor(dayOfEra / 36_524) - Math.floor(dayOfEra / 146_096)) / 365,
  );
  const dayOfYear = dayOfEra - (365 * yearOfEra + Math.floor(yearOfEra / 4) - Math.floor(yearOfEra / 100));
  const monthFromMarch = Math.floor((5 * dayOfYear + 2) / 153);
  const day = dayOfYear - Math.floor((153 * monthFromMarch + 2) / 5) + 1;
  const month = monthFromMarch < 10 ? monthFromMarch + 3 : monthFromMarch - 9;
  return [yearOfEra + era * 400 + (month <= 2 ? 1 : 0), month, day];
}

/** Reads `count` decimal digits from `at` on. */
function numberAt(text: string, at: number, count: number): number {
  let value = 0;
  for (let i = at; i < at + count; i++) value = 10 * value + text.charCodeAt(i) - 0x30;
  return value;
}

function offsetMinutes(zone: string): number | null {
  if (zone === 'Z') return 0;
  const hours = numberAt(zone, 1, 2);
  const minutes = numberAt(zone, 4, 2);
  if (hours > 14 || minutes > 59) return null;
  return (zone.startsWith('-') ? -1 : 1) * (hours * 60 + minutes);
}

/**
 * Parses an RFC 3339 time with seconds and a zone, from 1970 to 9999, to Unix time in ms. The fourth digit of a
 * fraction rounds, and later ones are ignored (CBV 2.0, event hash). Returns null for any other text, including leap
 * seconds, on which clocks disagree.
 */
export function parseTime(text: string): Millis | null {
  const found = TIMESTAMP.exec(text);
  if (found === null) return null;
  const year = numberAt(text, 0, 4);
  const month = numberAt(text, 5, 2);
  const day = numberAt(text, 8, 2);
  const hour = numberAt(text, 11, 2);
  const minute = numberAt(text, 14, 2);
  const second = numberAt(text, 17, 2);
  const offset = offsetMinutes(found[2]!);
  if (offset === null || hour > 23 || minute > 59 || second > 59) return null;
  const days = daysUntil(year, month, day);
  // The 30th of February is a day of March.
  const [, actualMonth, actualDay] = dateAfter(days);
  if (actualMonth !== month || actualDay !== day) return null;
  const fraction = (found[1] ?? '').padEnd(4, '0');
  const ms = numberAt(fraction, 0, 3) + (fraction[3]! >= '5' ? 1 : 0);
  const time = days * DAY_MS + ((hour * 60 + minute - offset) * 60 + second) * 1_000 + ms;
  return time >= 0 ? time : null;
}

/** Same as {@link parseTime}, but only accepts UTC with at most three decimals. */
export const parseUtcTime = (text: string): Millis | null =>
  /:\d\d(?:\.\d{1,3})?Z$/.test(text) ? parseTime(text) : null;

const RFC_3339 = /^(\d{4}-\d\d-\d\d)[T ](\d\d:\d\d:\d\d)(?:(\.\d{1,3})\d*)?(?:Z|([+-])([01]\d|2[0-3]):([0-5]\d))$/i;

/**
 * Parses a time as other programs write it: with any offset, in either case, and with `T` or a space. Digits beyond
 * milliseconds are dropped. {@link parseTime} cannot accept more, because it decides which events are valid.
 */
export function parseRfc3339(text: string): Millis | null {
  const [, date, clock, fraction = '', sign, hours = '0', minutes = '0'] = RFC_3339.exec(text) ?? [];
  const local = date === undefined ? null : parseTime(`${date}T${clock}${fraction}Z`);
  if (local === null) return null;
  const time = local - (sign === '-' ? -1 : 1) * (Number(hours) * 60 + Number(minutes)) * 60_000;
  return time >= 0 ? time : null;
}

const pad = (value: number, digits: number): string => value.toString().padStart(digits, '0');

/** Formats Unix time in ms as RFC 3339 in UTC with milliseconds. */
export function formatTime(time: Millis): string {
  const days = Math.floor(time / DAY_MS);
  const ms = time - days * DAY_MS;
  const [year, month, day] = dateAfter(days);
  const clock = [Math.floor(ms / 3_600_000), Math.floor(ms / 60_000) % 60, Math.floor(ms / 1_000) % 60];
  return `${pad(year, 4)}-${pad(month, 2)}-${pad(day, 2)}T${clock.map(part => pad(part, 2)).join(':')}.${pad(ms % 1_000, 3)}Z`;
}
