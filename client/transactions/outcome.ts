/** What a receipt means for its sender. Everything that shows an outcome asks here. */
import type { Failure, ModuleClients, RecordedOutcome } from '../module.ts';

/**
 * Returns the receipt, marked as failed if a module knows that the transaction had no effect although the ledger has
 * recorded a success. Such a receipt keeps its events.
 */
export type OutcomeOf = <R extends RecordedOutcome>(receipt: R) => R & Pick<Failure, 'reason'>;

export function outcomeReader(modules: ModuleClients): OutcomeOf {
  const readers = modules.flatMap(({ failureIn }) => failureIn ?? []);
  return receipt => {
    for (const failureIn of readers) {
      const failure = failureIn(receipt);
      if (failure !== null) return { ...receipt, succeeded: false, ...failure };
    }
    return receipt;
  };
}
