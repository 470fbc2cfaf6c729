import { weightSoFar } from '../../../ledger/module/operation.ts';
import { option, uint } from '../../../ledger/types/codec.ts';
import type { Millis } from '../../../ledger/types/ids.ts';
import { STEP_WEIGHT_MAX } from './leases.ts';
import type { LogEntry, Position } from './records.ts';
import { request } from './request.ts';
import { type Head, log, type Scope } from './state.ts';
import { append, headOf, QUOTA_BYTES, sizeOf, updateHead } from './store.ts';

/** Compacted entries stay this long, so that a gateway that lags need not load the whole namespace again. */
const SWEEP_DELAY_MS = 60_000;
const ENTRIES_AT_ONCE = 3_000;

/** A watch can begin at the compacted revision. That must go only if space is short, which may allow no later one. */
export const isSweepable = ({ revision, time }: LogEntry, { compacted, bytes }: Head, now: Millis): boolean =>
  revision < compacted + Number(bytes > QUOTA_BYTES / 2) && time + SWEEP_DELAY_MS <= now;

/** Whether an entry holds no key or lease, and so is obsolete together with the one that it replaces. */
const leavesNothing = ({ change }: LogEntry): boolean =>
  change.type === 'lease' ? change.lease === null : change.type !== 'put';

/** Deletes obsolete entries from the start of the log, as many as fit. */
function sweep(scope: Scope): void {
  const { state, namespace, time } = scope;
  const head = headOf(scope);
  let { swept, oldest, bytes } = head;
  function drop(position: Position): void {
    bytes -= sizeOf(log.get(state, namespace, position)!.change);
    log.set(state, null, namespace, position);
  }
  while (swept < Math.min(head.position, head.swept + ENTRIES_AT_ONCE) && weightSoFar(scope) < STEP_WEIGHT_MAX) {
    const entry = log.get(state, namespace, swept + 1)!;
    if (!isSweepable(entry, head, time)) break;
    swept++;
    oldest = entry.revision;
    if (entry.replaces > 0) drop(entry.replaces);
    if (leavesNothing(entry)) drop(swept);
  }
  updateHead(scope, { swept, oldest, bytes });
}

/** Gives up the history before a revision. Without one, it only frees the space of what is given up already. */
export const compact = request({
  kind: 'coordination.compact',
  fields: { revision: option(uint()) },
  run(scope, { revision }) {
    if (revision !== null) {
      const head = headOf(scope);
      if (revision <= head.compacted) return { code: 'REVISION_COMPACTED' };
      if (revision > head.revision) return { code: 'FUTURE_REVISION' };
      updateHead(scope, { compacted: revision });
    }
    sweep(scope);
    append(scope, { type: 'compaction' });
    return null;
  },
});
