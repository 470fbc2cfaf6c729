import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { ABSENT, type Condition } from '../../ledger/system/kv/key-value.ts';
import { isLinearizable } from './brute-force.ts';
import type { History, Operation } from './history.ts';
import {
  applyInput,
  checkKvHistory,
  type KvInput,
  type KvOperation,
  type KvOutput,
  type KvState,
  kvModel,
} from './kv-model.ts';

type Entry = Operation<KvInput, KvOutput>;

const entry = (call: number, at: number, time: number, input: KvInput, result: string): Entry => ({
  process: call,
  input,
  call,
  done: { at, output: { time, result } },
});
const takeLock = (ttlMs: number | null = 10): KvOperation => ({
  kind: 'put',
  key: 'x',
  value: 'v',
  ttlMs,
  condition: ABSENT,
});
const checkLock = (revision: number): KvOperation => ({
  kind: 'check',
  key: 'x',
  condition: { type: 'created', revision },
});
const transaction = (...operations: KvOperation[]): KvInput => ({ type: 'transaction', operations });
const READ: KvInput = { type: 'read', key: 'x' };

describe('key-value histories', () => {
  const taken = entry(0, 1, 100, transaction(takeLock()), 'kv.changed x 1 1 110');
  const again = entry(2, 3, 111, transaction(takeLock()), 'kv.changed x 2 2 121');
  const table: readonly [title: string, linearizable: boolean, History<KvInput, KvOutput>][] = [
    ['a lock that is taken after it has expired', true, [taken, again]],
    [
      'a lock that is taken again before it expires',
      false,
      [taken, entry(2, 3, 110, transaction(takeLock()), 'kv.changed x 2 2 120')],
    ],
    [
      'a lock that cannot be taken after it has expired',
      false,
      [taken, entry(2, 3, 111, transaction(takeLock()), 'CONDITION_FAILED 1')],
    ],
    ['an operation by the holder of a lock', true, [taken, entry(2, 3, 110, transaction(checkLock(1)), '')]],
    ['an operation after the lock has expired', false, [taken, entry(2, 3, 111, transaction(checkLock(1)), '')]],
    [
      'an operation after another client has taken the lock',
      false,
      [taken, again, entry(4, 5, 112, transaction(checkLock(1)), '')],
    ],
    ['a read that misses a value', false, [taken, entry(2, 3, 110, READ, 'nothing')]],
    ['a read after the value has expired', true, [taken, entry(2, 3, 111, READ, 'nothing')]],
    [
      'a read from an earlier block than a previous read',
      false,
      [entry(0, 1, 9, READ, 'nothing'), entry(2, 3, 8, READ, 'nothing')],
    ],
  ];
  it.each(table)('%s: %s', (_, linearizable, history) => {
    expect(checkKvHistory(history).linearizable).toBe(linearizable);
  });
});

const name = fc.constantFrom('x', 'y');
const revision = fc.integer({ min: 1, max: 4 });
const condition: fc.Arbitrary<Condition> = fc.oneof(
  fc.constant(ABSENT),
  fc.record({ type: fc.constantFrom('created' as const, 'changed' as const), revision }),
);
const operation: fc.Arbitrary<KvOperation> = fc.oneof(
  fc.record({
    kind: fc.constant('put' as const),
    key: name,
    value: fc.constantFrom('v', 'w'),
    ttlMs: fc.option(fc.integer({ min: 0, max: 3 })),
    condition: fc.option(condition),
  }),
  fc.record({ kind: fc.constant('delete' as const), key: name, condition: fc.option(condition) }),
  fc.record({ kind: fc.constant('check' as const), key: name, condition }),
);
const input: fc.Arbitrary<KvInput> = fc.oneof(
  fc.record({ type: fc.constant('read' as const), key: name }),
  fc.record({
    type: fc.constant('transaction' as const),
    operations: fc.array(operation, { minLength: 1, maxLength: 2 }),
  }),
);

it('the key-value checker agrees with the brute-force one, for correct histories and for altered ones', async () => {
  const verdicts = new Map<boolean, number>();
  const drawn = fc.record({ input, time: fc.nat(2), before: fc.nat(2), after: fc.nat(2) });
  await fc.assert(
    fc.property(
      fc.array(drawn, { minLength: 1, maxLength: 6 }),
      fc.nat(5),
      fc.nat(5),
      (steps, alteredIndex, sourceIndex) => {
        let state: KvState = kvModel.initial;
        let time = 0;
        const correct = steps.map((step, i): Entry => {
          time += step.time;
          const after = applyInput(state, step.input, time);
          ({ state } = after);
          return entry(i - step.before, i + step.after, time, step.input, after.result);
        });
        const { result } = correct[sourceIndex % correct.length]!.done!.output;
        const altered = correct.map((step, i) =>
          i === alteredIndex % correct.length
            ? { ...step, done: { ...step.done!, output: { ...step.done!.output, result } } }
            : step,
        );
        expect(checkKvHistory(correct).linearizable).toBe(true);
        const expected = isLinearizable(modelWithTime, altered);
        verdicts.set(expected, (verdicts.get(expected) ?? 0) + 1);
        expect(checkKvHistory(altered).linearizable).toBe(expected);
      },
    ),
    { numRuns: 1000 },
  );
  expect(Math.min(...verdicts.values())).toBeGreaterThan(100);
});

/** The model by its definition: block time is a part of the state and never decreases. */
const modelWithTime: Parameters<typeof isLinearizable<KvState & { readonly time: number }, KvInput, KvOutput>>[0] = {
  ...kvModel,
  initial: { ...kvModel.initial, time: 0 },
  step(state, input, answer) {
    const { time } = answer!.output;
    const after = time < state.time ? null : kvModel.step(state, input, answer);
    return after && { state: { ...after.state, time } };
  },
};
