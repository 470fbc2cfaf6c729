import { FaultError } from '../../../ledger/types/errors.ts';

/** Never a refusal: another node would not have failed, and the two would disagree. */
export const machineFault = (error: unknown): FaultError =>
  new FaultError({
    code: 'EVM_FAILED',
    message: `the machine for contracts has failed: ${String(error)}`,
    hint: 'check that this node has enough memory, and start it again; if it fails at the same block, report it',
  });
