import type { Fault } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { fault, moduleErrors, type NumberedFault } from '../../../node/module.ts';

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

/** It has the number and the words of EIP-4444. */
export const prunedHistory = (oldestHeight: Height): NumberedFault => ({
  ...fault('PRUNED', `pruned history unavailable: this node has it from block ${oldestHeight} on`, {
    hint: 'ask another node, or for data.oldestHeight or later',
    data: { oldestHeight },
  }),
  number: 4444,
});
