import { usageError } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { bytesOf, LEDGER_ADDRESS } from '../../evm/rules/addresses.ts';
import type { Hex } from '../../evm/rules/port.ts';

/** The code of a contract that can have a source. Throws UNKNOWN_CONTRACT. */
export async function fetchCode(rpc: Rpc, address: Hex): Promise<Bytes> {
  const { token } = unwrap(await rpc.call('evm_getAddress', { address }));
  if (token !== null || address === LEDGER_ADDRESS)
    throw usageError(`${token ?? 'ILedger'} is built into the nodes`, 'it is readable without a source');
  const code = bytesOf(unwrap(await rpc.call('eth_getCode', { address })) as Hex);
  if (code.length > 0) return code;
  throw new FaultError({
    code: 'UNKNOWN_CONTRACT',
    message: `there is no contract at ${address}`,
    hint: 'check the address, and that --rpc names the right network',
  });
}
