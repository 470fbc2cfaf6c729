/**
 * Whether the next version of a module finds the keys that an entry has stored. The state does not have the parts that
 * a key was made of, so they are read out of the key, and count only if the running version makes that key of them.
 */
import type { JsonValue } from '../../../ledger/types/json-value.ts';

/** The key that a version makes of these parts; null if its function fails. */
export type KeyFunction = (parts: readonly unknown[]) => JsonValue | null;

type Spelling = (part: string) => string;

/** A key function can drop or change what a caller writes. These undo the usual ways. */
const SPELLINGS: readonly Spelling[] = [
  part => part.toLowerCase(),
  part => part.toUpperCase(),
  part => ` ${part} `,
  part => `0${part}`,
  part => part.replace(/^0+/, ''),
  part => `${part}0`,
  ...[...' -_.:/'].flatMap((mark): Spelling[] => [
    part => part.slice(0, 1) + mark + part.slice(1),
    part => part.replace(/[^\da-z]/gi, mark),
  ]),
];
/** So many keys of an entry get all spellings. The others get those that have led to one of these keys. */
const SPELLED_KEYS = 64;

const PRINTABLE = String.fromCharCode(...Array.from({ length: 95 }, (_, i) => 32 + i));
/** For keys that do not show their parts, such as hashes. */
const PROBES: readonly unknown[] = [
  ...[PRINTABLE, ' Größe-1 ', '0047', 'ab'.repeat(32), 'Ab1'.repeat(150), 7, 4711, 7n, 4711n],
  ...[Uint8Array.of(7), Uint8Array.of(0, 171, 255)],
];

const NUMBER = /^\d{1,78}$/;
const HEX = /^(?:[\da-f]{2})+$/;
const PLACE = /<([^>]*)>/g;

/** The values of other types that these texts can stand for. */
const typingsOf = (parts: readonly string[]): unknown[][] => [
  [...parts],
  ...[Number, BigInt].flatMap(convert =>
    parts.some(part => NUMBER.test(part)) ? [parts.map(part => (NUMBER.test(part) ? convert(part) : part))] : [],
  ),
  ...(parts.some(part => HEX.test(part))
    ? [parts.map(part => (HEX.test(part) ? Uint8Array.fromHex(part) : part))]
    : []),
];

/** Returns a function that says why the next version would not find a key of the form, or null. */
export function createKeyCheck(form: string, before: KeyFunction, now: KeyFunction): (key: string) => string | null {
  const names = form
    .matchAll(PLACE)
    .map(match => match[1]!)
    .toArray();
  const literals = form.split(/<[^>]*>/);
  const pattern = new RegExp(`^${literals.map(RegExp.escape).join('(.*?)')}$`, 's');
  const fruitful = new Set<Spelling>();
  let count = 0;
  let probed: string | null | undefined;

  /** A function can take its parts one by one, or as the fields of an object. */
  const passingsOf = (parts: readonly unknown[]): (readonly unknown[])[] => [
    parts,
    [Object.fromEntries(names.map((name, i) => [name, parts[i]]))],
  ];

  /** The type of a part is not known, so it is enough that the next version takes one of them. */
  function problemWith(key: JsonValue, inputs: readonly (readonly unknown[])[]): string | null {
    const found = inputs.map(now).filter(each => each !== null);
    const other = found.find(each => each !== key);
    if (found.length > 0 && other === undefined) return null;
    const change = other === undefined ? `"${key}" cannot be made any more` : `"${key}" to "${other}"`;
    return `the keys of ${form} change, ${change}, so its values would be lost; use a new entry beside it`;
  }

  function probe(): string | null {
    const inputs = PROBES.flatMap(part => passingsOf(Array(Math.max(names.length, 4)).fill(part)));
    const byKey = Map.groupBy(inputs, before);
    byKey.delete(null);
    if (byKey.size < 2)
      return `the keys of ${form} cannot be tried, as they do not show their parts; if their function is the same, give --anyway`;
    const comparable = [...byKey].filter(([, same]) => same.some(input => now(input) !== null));
    const problems = (comparable.length < 2 ? [...byKey] : comparable).map(([key, same]) => problemWith(key, same));
    return problems.find(problem => problem !== null) ?? null;
  }

  return key => {
    const inputsOf = (parts: readonly string[]) =>
      typingsOf(parts)
        .flatMap(passingsOf)
        .filter(input => before(input) === key);
    const splits = [pattern.exec(key)?.slice(1) ?? [], key.slice(literals[0]!.length).split('/')];
    const spellings = count++ < SPELLED_KEYS ? SPELLINGS : [...fruitful];
    let isTried = false;
    for (const parts of splits[0]!.length === splits[1]!.length ? splits.slice(0, 1) : splits)
      for (const spelling of [null, ...spellings]) {
        const spelled = spelling === null ? parts : parts.map(spelling);
        if (spelling !== null && String(spelled) === String(parts)) continue;
        const inputs = inputsOf(spelled);
        if (inputs.length === 0) continue;
        isTried = true;
        if (spelling !== null) fruitful.add(spelling);
        const problem = problemWith(key, inputs);
        if (problem !== null) return problem;
      }
    if (isTried) return null;
    if (probed === undefined) probed = probe();
    return probed;
  };
}
