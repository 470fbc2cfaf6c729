import type { Fault } from '../../../ledger/types/errors.ts';
import { moduleErrors } from '../../../node/module.ts';

/** These have the numbers that Ethereum's tools know. */
export const ethereumFault = moduleErrors({
  EXECUTION_REVERTED: {
    number: 3,
    status: 400,
    hint: 'decode data with the ABI of the contract',
    // They expect nothing but the bytes there.
    dataOf: ({ data }: Fault) => data?.output,
  },
  EVM_REFUSED: { number: -32000, status: 400, hint: 'modules/evm/README.md says what differs from Ethereum' },
});
