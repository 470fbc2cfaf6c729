import { floorGas, intrinsicGas, netGas } from './gas.ts';
import type { Message, Run, Version6Run } from './port.ts';

/** A run with the gas of its whole transaction. */
export interface Execution extends Pick<Run, 'reason' | 'gasUsed' | 'output' | 'created' | 'logs'> {
  /** An Ethereum transaction is `overworked` only in version 6. */
  readonly outcome: Run['outcome'] | 'overworked';
  /** Before the refund: no lower limit can be enough. */
  readonly grossGas: number;
}

export const OVERWORKED = 'more work than a transaction may take';

export function executionOf(message: Message, run: Version6Run): Execution {
  const { outcome, reason, output, created, logs } = run;
  const grossGas = intrinsicGas(message) + run.gasUsed;
  const gasUsed = Math.max(netGas(grossGas, run.gasRefund), floorGas(message));
  return { outcome, reason, output, created, logs, grossGas, gasUsed };
}
