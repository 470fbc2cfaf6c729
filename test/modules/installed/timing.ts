/** Runs the worst cases, and compares their processor time with that of an ordinary loop of the same weight. */
import { crc32 } from 'node:zlib';
import { expect } from 'vitest';
import { AccessLimitError } from '../../../ledger/state/meter.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { alice, createTestLedger } from '../../unit/ledger/fixtures.ts';
import { load, probe } from './fixtures.ts';
import { collidingIntegers, VALUES, WORST_CASES } from './worst-cases.ts';

export interface Trial {
  /** Its key in {@link WORST_CASES}. */
  readonly group: string;
  readonly statement: string;
  readonly setUp: string;
}

function setUpsOf(statement: string): string[] {
  const used = Object.keys(VALUES).filter(name => new RegExp(`\\b${name}\\b`).test(statement));
  return used.reduce(
    (setUps, name) => setUps.flatMap(before => VALUES[name]!.map(value => `${before}const ${name} = ${value}; `)),
    [''],
  );
}

export const TRIALS: readonly Trial[] = Object.entries(WORST_CASES).flatMap(([names, statements]) =>
  names.split(' ').flatMap((name, at) =>
    statements
      .filter(statement => at === 0 || statement.includes('@'))
      .map(statement => statement.replaceAll('@', name.replace(/^\w+\./, '')))
      .flatMap(statement => setUpsOf(statement).map(setUp => ({ group: names, statement, setUp }))),
  ),
);

const BOOKS = `const books = listedEntry(list(oneOf(Array.from({ length: 512 }, (_, j) => 'aaaaaaa' + (1000 + j))), 99),
  id => \`probe/book/\${id}\`);`;
const COLLIDING = collidingIntegers(36_000);
const { tree } = createTestLedger().start;

export interface Timing {
  /** Of the thread, which does not count what else the machine does. */
  readonly microseconds: number;
  /** Whether the statement was reached. */
  readonly hasBegun: boolean;
  /** Null if the weight was used up. */
  readonly failure: string | null;
}

export function timeOf(
  { statement, setUp }: Omit<Trial, 'group'>,
  weight: number,
  rulesVersion: number,
  seed = 1,
): Timing {
  const body = `const n = ${Math.floor(weight / 2_560) * 1_024}; const seed = ${seed};
    const map = new Map(); const set = new Set(); const record = {};
    const colliding = count => '${setUp.includes('colliding') ? COLLIDING.slice(0, weight / 7) : ''}'.split(',', count).map(Number);
    ${setUp} say('begun'); for (let i = 0; ; i++) { ${statement}; }`;
  const module = load(probe(body, BOOKS).replace('state: {', "state: { 'probe/book/<id>': { entry: books },"));
  const state = new Overlay(tree);
  state.meter.startOperations(null, weight);
  let hasBegun = false;
  const sender = { address: alice.address, member: 'org0', roles: ['submit'] };
  const context = { chainId: 'test', state, sender, time: 0, height: 1, rulesVersion, emit: () => (hasBegun = true) };
  const before = process.threadCpuUsage();
  let failure: string | null = 'it has ended';
  try {
    module.apply(context as never, 'probe.run', {});
  } catch (error) {
    failure = error instanceof AccessLimitError && state.meter.weight === weight ? null : String(error);
  }
  const { user, system } = process.threadCpuUsage(before);
  return { microseconds: user + system, hasBegun, failure };
}

/** It fills an object, and so does not depend on the realm's own `Map`. */
const REFERENCE = { statement: "record['k' + i] = i", setUp: '' };
/** The slowest case takes about four times as long as the reference. A fault takes more with each unit of weight. */
const RATIO_MAX = 12;

/** Below it, collecting the garbage of earlier runs can take longer than a run. */
const SHORT_WEIGHT = 50_000;

const leastOf = (count: number, run: () => Timing): Timing =>
  Array.from({ length: count }, run).reduce((a, b) => (a.microseconds <= b.microseconds ? a : b));

/** Expects each trial to use up the weight, in not much more time than the reference takes for it. */
export function expectBounded(trials: readonly Trial[], weight: number, rulesVersion: number, seed: number): void {
  const reference = (): number => timeOf(REFERENCE, weight, rulesVersion).microseconds;
  const before = reference();
  const timings = trials.map(trial => ({
    ...trial,
    ...leastOf(weight < SHORT_WEIGHT ? 2 : 1, () => timeOf(trial, weight, rulesVersion, seed)),
  }));
  const microsecondsMax = (RATIO_MAX * (before + reference())) / 2;
  const wrong = timings.filter(each => !each.hasBegun || each.failure !== null || each.microseconds > microsecondsMax);
  expect(wrong, `seed ${seed}, at most ${microsecondsMax} µs`).toEqual([]);
}

/** Returns one trial for each value of `keyOf`. */
export const sampleOf = (keyOf: (trial: Trial) => string, seed: number): Trial[] =>
  [...Map.groupBy(TRIALS, keyOf)].map(([key, trials]) => trials[crc32(key, seed) % trials.length]!);
