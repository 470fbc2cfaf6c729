/**
 * The regular expressions of bundles: a row of characters and classes, each of which may repeat. V8 would backtrack, so
 * it only finds how far one class reaches. All places at which a part can end are followed at once, as in Thompson's
 * construction, which takes at most the length of the text for each part.
 */
import { REALM_TIME_BOUNDED } from '../../../ledger/rules-version.ts';
import { constant, expose } from './context.ts';
import { chargeText, follows, primitive, surcharge } from './meter.ts';

/** A class or a character, and how often it stands. */
const PART =
  /(\[(?:[^\]\\]|\\[^a-zA-Z]|\\[dwnt])+\]|\\[^a-zA-Z\d]|\\[dw]|[^\\[\](){}|?*+^$])(?:([?*+])|\{(\d+)(,\d*)?\})?/gy;
const REPETITIONS: Readonly<Record<string, readonly [number, number]>> = {
  '?': [0, 1],
  '*': [0, Infinity],
  '+': [1, Infinity],
};

/** For each place at which a part is tried. */
const TRY_STEPS = 4;

interface Part {
  /** Matches as many of its characters as there are. */
  readonly run: RegExp;
  readonly min: number;
  readonly max: number;
  /** Whether it is written so that it could match more than one length. */
  readonly isChoice: boolean;
}

function partOf([, atom, sign, min = '1', rest]: RegExpExecArray): Part {
  const max = rest === ',' ? Infinity : Number(rest?.slice(1) ?? min);
  const counts = REPETITIONS[sign ?? ''] ?? [Number(min), max];
  return { run: new RegExp(`${atom}*`, 'y'), min: counts[0], max: counts[1], isChoice: (sign ?? rest) !== undefined };
}

/** Returns null unless the pattern, which must be valid, has the form that a bundle may use. */
export function partsOf(pattern: string): Part[] | null {
  if (!pattern.startsWith('^') || !pattern.endsWith('$')) return null;
  const matches = [...pattern.slice(1, -1).matchAll(PART)];
  return matches.map(([text]) => text).join('') === pattern.slice(1, -1) ? matches.map(partOf) : null;
}

/** Places in a text, from the first to the last. */
type Range = [first: number, last: number];

/** Returns where a part can end if it begins in one of `ranges`. Both are in ascending order. */
function endsOf({ run, min, max }: Part, text: string, ranges: readonly Range[]): Range[] {
  const ends: Range[] = [];
  let runEnd = -1;
  for (const [first, last] of ranges)
    for (let start = first; start <= last; start = runEnd + 1) {
      surcharge(TRY_STEPS);
      if (start > runEnd) {
        run.lastIndex = start;
        run.test(text);
        runEnd = run.lastIndex;
        surcharge((runEnd - start) >> 3);
      }
      if (start + min > runEnd) continue;
      const end = Math.min(runEnd, last + max);
      const before = ends.at(-1);
      if (before !== undefined && start + min <= before[1] + 1) before[1] = end;
      else ends.push([start + min, end]);
    }
  return ends;
}

function matches(parts: readonly Part[], text: string): boolean {
  let ranges: Range[] = [[0, 0]];
  for (let i = 0; i < parts.length && ranges.length > 0; i++) ranges = endsOf(parts[i]!, text, ranges);
  return ranges.at(-1)?.[1] === text.length;
}

/** Version 7 charges for all the ways that backtracking could try. */
function waysOf({ length }: string, choices: number): number {
  let ways = 1;
  for (let i = 0; i < choices; i++) ways = Math.min(ways * (length + 1), Number.MAX_SAFE_INTEGER);
  return ways;
}

function create(source: string): object {
  const parts = partsOf(source)!;
  const choices = parts.filter(({ isChoice }) => isChoice).length;
  function test(value: unknown): boolean {
    const text = String(primitive(value));
    if (!follows(REALM_TIME_BOUNDED)) chargeText(waysOf(text, choices));
    return matches(parts, text);
  }
  return constant({ test: expose(test) }, 'a regular expression');
}

const patterns = new Map<string, object>();

/** A regular expression of a bundle. It only has `test`. */
export const patternOf = (source: string): object => patterns.getOrInsertComputed(source, create);
