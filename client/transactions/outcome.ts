/** What a receipt means for its sender. Everything that shows an outcome asks here. */
import { MODULE_CLIENTS } from '../../app/client.ts';
import type { Failure, RecordedOutcome } from '../module.ts';

const HOOKS = MODULE_CLIENTS.flatMap(({ failureIn }) => failureIn ?? []);

/**
 * The receipt, marked as failed if a module knows that the transaction had no effect although the ledger has recorded
 * a success. Such a receipt keeps its events.
 */
export function outcomeOf<R extends RecordedOutcome>(receipt: R): R & Pick<Failure, 'reason'> {
  for (const failureIn of HOOKS) {
    const failure = failureIn(receipt);
    if (failure !== null) return { ...receipt, succeeded: false, ...failure };
  }
  return receipt;
}
