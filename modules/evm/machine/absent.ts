/** Stands in for the machine in the client library, which encodes operations and never executes them. */
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Machine } from '../rules/port.ts';

function absent(): never {
  throw new FaultError({ code: 'NO_EVM', message: 'the client library cannot run contracts', hint: 'call a node' });
}

export const machine: Machine = {
  run: absent,
  runVersion6: absent,
  decodeTransaction: absent,
  recoverSigner: absent,
  keccak256: absent,
  encodeList: absent,
};
