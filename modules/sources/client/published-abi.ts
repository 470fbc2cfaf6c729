import { valueIfAny } from '../../../client/rpc/node-faults.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Hex } from '../../evm/rules/port.ts';

/** With that of its implementation, if it is a proxy. Empty if the node knows none. */
export async function fetchPublishedAbi(rpc: Rpc, address: Hex): Promise<readonly unknown[]> {
  const known = valueIfAny(await rpc.call('sources_getNames', { addresses: [address] }));
  if (known === null) return [];
  const abis: unknown[] = [];
  for (const each of [address, known[0]?.implementation ?? []].flat())
    abis.push(JSON.parse(unwrap(await rpc.call('sources_get', { address: each }))?.abi ?? '[]'));
  return abis.flat();
}
