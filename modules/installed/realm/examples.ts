/**
 * What a version's key functions and migrations return for made-up values. Types do not show when these change, and
 * stored values would then be lost or misread. So the next version has to repeat the examples.
 */
import type { JsonValue } from '../../../ledger/types/json-value.ts';
import type { Shape } from '../../../ledger/types/shape.ts';
import { moduleAccount } from '../rules/calls.ts';
import type { Attempt, Declarations, Example } from '../rules/declarations.ts';
import { ROUNDS, sampleOf } from '../rules/samples.ts';

const WORLD = { time: Date.UTC(2030, 0), addresses: ['one', 'other'].map(moduleAccount) };

export const migrationTrials = (shape: Shape): JsonValue[] => ROUNDS.map(round => sampleOf(shape, round, WORLD));

function keyTrials(form: string): JsonValue[] {
  const places = [...form.matchAll(/</g)].map((_, i) => i + 1);
  return [places.map(place => `Part ${place}`), places];
}

export function examplesOf({ state }: Declarations, attempt: Attempt): Example[] {
  const tried = (entry: string, migration: number | null, inputs: readonly JsonValue[]): Example[] =>
    inputs.flatMap(input => {
      const output = attempt(entry, migration, input);
      return output.ok ? { entry, migration, input, output: output.value } : [];
    });
  return state.flatMap(({ key, earlier }) => [
    ...tried(key, null, keyTrials(key)),
    ...earlier.flatMap((shape, at) => tried(key, at, migrationTrials(shape))),
  ]);
}
