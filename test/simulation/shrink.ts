/**
 * Reduces a failing seed to the faults that cause the failure: first whole kinds of faults, then single ones by delta
 * debugging (Zeller and Hildebrandt, "Simplifying and Isolating Failure-Inducing Input", 2002). The result is saved as
 * a regression.
 */
import { mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { faultOf } from './fault-injection.ts';
import { violationOf } from './outcome.ts';
import { runTrial, type TrialOptions } from './trial.ts';
import type { World } from './world.ts';

export interface Regression {
  readonly engine: string;
  readonly seed: number;
  readonly violation: string;
  /** The names of the faults to inject. No others are injected. */
  readonly choices: readonly string[];
}

export interface ShrinkResult extends Regression {
  /** Number of faults before shrinking, and number of runs that shrinking took. */
  readonly before: number;
  readonly runs: number;
}

export interface Shrunk extends ShrinkResult {
  readonly path: string;
}

const RUNS_MAX = 300;
const FOLDER = join(import.meta.dirname, 'regressions');

/** Removes heights and ids from the first line of a violation, so that violations of the same kind are equal. */
const normalise = (violation: string): string => violation.split('\n')[0]!.replace(/\b[0-9a-f]*\d[0-9a-f]*\b/g, '');

export function shrink(engine: string, seed: number, only: ReadonlySet<string> | null = null): Shrunk {
  const reduced = shrinkSeed(engine, seed, { only });
  const { violation, choices } = reduced;
  return { ...reduced, path: saveRegression({ engine, seed, violation, choices }) };
}

/**
 * Shrinks a failing seed to a minimal set of faults that causes the same kind of violation. Throws if the seed does not
 * fail.
 */
export function shrinkSeed(engine: string, seed: number, options: TrialOptions = {}): ShrinkResult {
  const { violation, names } = attempt(engine, seed, options);
  if (violation === null) throw new Error(`seed ${seed} violates no invariant`);
  const kind = normalise(violation);
  let runs = 0;
  let remaining = violation;
  const stillFails = (choices: readonly string[]): boolean => {
    if (runs === RUNS_MAX) return false;
    runs++;
    const found = attempt(engine, seed, { ...options, only: new Set(choices) }).violation;
    if (found === null || normalise(found) !== kind) return false;
    // The latest failing run is the one with the remaining faults.
    remaining = found;
    return true;
  };
  let choices: readonly string[] = names;
  for (const fault of new Set(names.map(faultOf))) {
    const without = choices.filter(each => faultOf(each) !== fault);
    if (without.length < choices.length && stillFails(without)) choices = without;
  }
  choices = ddmin(choices, stillFails);
  return { engine, seed, violation: remaining.split('\n')[0]!, choices, before: names.length, runs };
}

/** Runs a seed. Returns its violation, if any, and the names of the faults that were injected. */
function attempt(engine: string, seed: number, options: TrialOptions) {
  let world: World | null = null;
  const names = (): readonly string[] => [...new Set(world?.faultInjector.injected ?? [])];
  const watch = (started: World): void => {
    world = started;
  };
  try {
    runTrial(engine, seed, { ...options, watch });
    return { violation: null, names: names() };
  } catch (error) {
    return { violation: violationOf(error), names: names() };
  }
}

/** Delta debugging: removes ever smaller parts for which the rest still fails. */
export function ddmin(all: readonly string[], fails: (some: readonly string[]) => boolean): readonly string[] {
  let remaining = all;
  for (let parts = 2; remaining.length > 0;) {
    const size = Math.ceil(remaining.length / parts);
    const without = Array.from({ length: Math.ceil(remaining.length / size) }, (_, i) => [
      ...remaining.slice(0, i * size),
      ...remaining.slice((i + 1) * size),
    ]).find(fails);
    if (without !== undefined) {
      remaining = without;
      parts = Math.max(2, parts - 1);
    } else if (size === 1) return remaining;
    else parts *= 2;
  }
  return remaining;
}

function saveRegression(regression: Regression): string {
  mkdirSync(FOLDER, { recursive: true });
  const path = join(FOLDER, `${regression.engine}-${regression.seed}.json`);
  writeFileSync(path, `${JSON.stringify(regression, null, 2)}\n`);
  return path;
}

/** The saved regressions. */
export function regressions(): readonly Regression[] {
  try {
    return readdirSync(FOLDER)
      .filter(name => name.endsWith('.json'))
      .toSorted()
      .map(name => JSON.parse(readFileSync(join(FOLDER, name), 'utf8')) as Regression);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return [];
    throw error;
  }
}
