import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { floorGas, intrinsicGas, netGas } from './gas.ts';
import type { Message, Run, RunResult } from './port.ts';

/** A run with the gas of its whole transaction. */
export interface Execution extends Pick<Run, 'reason' | 'gasUsed' | 'output' | 'created' | 'logs'> {
  /** An Ethereum transaction is `overworked` only in version 6. */
  readonly outcome: Run['outcome'] | 'overworked';
  /** Before the refund: no lower limit can be enough. */
  readonly grossGas: number;
  /** The ledger's events for the ether that it has moved. */
  readonly payments?: readonly LedgerEvent[];
  /** See {@link Run.mayDeviate}. */
  readonly mayDeviate?: boolean;
}

export function executionOf(message: Message, run: RunResult): Execution {
  const { outcome, reason, output, created, logs } = run;
  const grossGas = intrinsicGas(message) + run.gasUsed;
  const gasUsed = Math.max(netGas(grossGas, run.gasRefund), floorGas(message));
  return { outcome, reason, output, created, logs, grossGas, gasUsed };
}
