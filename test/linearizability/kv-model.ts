/**
 * The model of the key-value store in modules/kv/SPEC.md. All keys are one object, because a transaction may use
 * several keys and the revision counts the changes of all. Values expire by block time, which is a part of every
 * result.
 */

import type { Condition } from '../../ledger/system/kv/key-value.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { checkLinearizable, type Verdict } from './check.ts';
import type { History } from './history.ts';
import type { Model } from './models.ts';

export type KvOperation =
  | {
      readonly kind: 'put';
      readonly key: string;
      readonly value: string;
      readonly ttlMs: Millis | null;
      readonly condition: Condition | null;
    }
  | { readonly kind: 'delete'; readonly key: string; readonly condition: Condition | null }
  | { readonly kind: 'check'; readonly key: string; readonly condition: Condition };

export type KvInput =
  | { readonly type: 'read'; readonly key: string }
  /**
   * An atomic transaction. `member` is the sender's organisation; leave it out if all senders belong to the same one.
   */
  | { readonly type: 'transaction'; readonly operations: readonly KvOperation[]; readonly member?: string };

export interface KvOutput {
  /** Time of the block that recorded the transaction, or after which the state was read. */
  readonly time: Millis;
  /** In the format of {@link readResult} or {@link receiptResult}. */
  readonly result: string;
}

export interface StoredValue {
  readonly value: string;
  readonly created: number;
  readonly changed: number;
  readonly until: Millis | null;
  readonly member: string | undefined;
}

export interface KvState {
  readonly revision: number;
  /** Includes expired values until they are deleted or replaced. */
  readonly values: ReadonlyMap<string, StoredValue>;
}

/** The result of a read. */
export const readResult = (stored: Omit<StoredValue, 'member'> | null): string =>
  stored === null ? 'nothing' : `${stored.value} ${stored.created} ${stored.changed} ${stored.until ?? ''}`;

/** The result of a transaction: its key-value events, or its error code. */
export const receiptResult = ({
  succeeded,
  code,
  concerns,
  events,
}: Pick<Receipt, 'succeeded' | 'code' | 'concerns' | 'events'>): string =>
  succeeded
    ? events
        .filter(({ kind }) => kind.startsWith('kv.'))
        .map(({ kind, attributes }) => [kind, ...Object.values(attributes)].join(' '))
        .join()
    : `${code} ${concerns}`;

/** Whether a value has not expired at this block time. */
const isUnexpired = (stored: StoredValue, time: Millis): boolean => stored.until === null || stored.until >= time;

export function unexpiredValue({ values }: KvState, key: string, time: Millis): StoredValue | null {
  const at = values.get(key);
  return at !== undefined && isUnexpired(at, time) ? at : null;
}

/** Applies `input` at a block time. Returns its result and the new state. */
export function applyInput(
  keys: KvState,
  input: KvInput,
  time: Millis,
): { readonly state: KvState; readonly result: string } {
  if (input.type === 'read') return { state: keys, result: readResult(unexpiredValue(keys, input.key, time)) };
  let state = keys;
  const results: string[] = [];
  for (const operation of input.operations) {
    const next = applyOperation(state, operation, time, input.member);
    if (typeof next === 'string') return { state: keys, result: next };
    ({ state } = next);
    if (next.result !== null) results.push(next.result);
  }
  return { state, result: results.join() };
}

/** Applies one operation. Returns its error if it is refused. */
function applyOperation(
  keys: KvState,
  operation: KvOperation,
  time: Millis,
  member: string | undefined,
): { readonly state: KvState; readonly result: string | null } | string {
  const { key, condition } = operation;
  const current = unexpiredValue(keys, key, time);
  const stored = keys.values.get(key);
  if (operation.kind === 'delete' && stored === undefined) return `UNKNOWN_KEY ${key}`;
  if (condition !== null) {
    const holds = condition.type === 'absent' ? current === null : current?.[condition.type] === condition.revision;
    if (!holds) return `CONDITION_FAILED ${current?.changed ?? ''}`;
  }
  if (operation.kind === 'check') return { state: keys, result: null };
  const revision = keys.revision + 1;
  const values = new Map(keys.values);
  if (operation.kind === 'delete') {
    values.delete(key);
    return { state: { ...keys, revision, values }, result: `kv.deleted ${key} ${revision} ${stored!.created}` };
  }
  const { value, ttlMs } = operation;
  const until = ttlMs === null ? null : time + ttlMs;
  const created = current !== null && current.member === member ? current.created : revision;
  values.set(key, { value, created, changed: revision, until, member });
  return {
    state: { ...keys, revision, values },
    result: `kv.changed ${key} ${revision} ${created} ${until ?? ''}`,
  };
}

/** Requires that the outcome of every operation is known, because its effect depends on its block time. */
export const kvModel: Model<KvState, KvInput, KvOutput> = {
  initial: { revision: 0, values: new Map() },
  step(state, input, answer) {
    if (answer === null) throw new Error('the outcome of a key-value operation is unknown');
    const { time, result } = answer.output;
    const next = applyInput(state, input, time);
    return next.result === result ? next : null;
  },
  isRead: (_, { result }) => !result.startsWith('kv.'),
  stateKey: ({ revision, values }) =>
    `${revision} ${[...values]
      .map(([key, each]) => `${key}=${readResult(each)} ${each.member ?? ''}`)
      .sort()
      .join()}`,
  partitionOf: () => 'keys',
};

/**
 * Like {@link checkLinearizable}, but uses block times to avoid a long search: an operation in an earlier block took
 * effect earlier. The history is invalid if an operation was called after one in a later block had returned. Otherwise
 * the operations are shifted in time, so that those of different blocks do not overlap.
 */
export function checkKvHistory(history: History<KvInput, KvOutput>): Verdict<KvInput, KvOutput> {
  const blockTimeOf = ({ done }: (typeof history)[number]) => done!.output.time;
  const contradiction = history.find(earlier =>
    history.some(later => later.done!.at < earlier.call && blockTimeOf(later) > blockTimeOf(earlier)),
  );
  if (contradiction !== undefined) return { linearizable: false, partition: 'keys', longestPrefix: [contradiction] };
  const from = Math.min(...history.map(each => each.call));
  const length = Math.max(...history.map(each => each.done!.at)) - from + 1;
  const blocks = [...new Set(history.map(blockTimeOf))].sort((a, b) => a - b);
  const shifted = history.map(each => {
    const offset = blocks.indexOf(blockTimeOf(each)) * length - from;
    return { ...each, call: each.call + offset, done: { ...each.done!, at: each.done!.at + offset } };
  });
  return checkLinearizable(kvModel, shifted);
}
