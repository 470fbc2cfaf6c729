/** Chooses the node of a collection. An ordinary client would fail over to any node, and show it the values. */

import { parseNodeUrls } from '../../../client/rpc/node-url.ts';
import { createRpc, type Rpc, type RpcOptions } from '../../../client/rpc/rpc.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { asVaultFault, type Signatory } from '../../../client/wallet/signing-key.ts';
import { parsePublicKey } from '../../../ledger/crypto/keys.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { ChainId, Millis } from '../../../ledger/types/ids.ts';
import { ACCESS_MS_MAX } from '../protocol/access.ts';
import { collectionsClient } from './module.ts';
import { signAccess } from './signing.ts';

export interface ReplicaNode {
  readonly rpc: Rpc;
  readonly chainId: ChainId;
  readonly access: string;
  readonly writeQuorum: string;
  readonly hasFolders: boolean;
  /** By the node's clock. */
  now(): Millis;
}

export type WithNode = <T>(use: (node: ReplicaNode) => Promise<Result<T, Fault>>) => Promise<Result<T, Fault>>;

/** A proof of access is renewed long before it ends, so that it lasts through any call. */
const RENEW_MS = 60_000;
const TRY_NEXT: readonly string[] = ['UNREACHABLE', 'NOT_A_REPLICA', 'BUSY', 'RATE_LIMITED', 'OTHER_NETWORK'];

export const badAnswer = (what: string): Fault => ({
  code: 'BAD_ANSWER',
  message: `the node has returned ${what}`,
  hint: 'use a node of your own member',
});

async function connect(rpc: Rpc, collection: string, { address, key }: Signatory): Promise<Result<ReplicaNode, Fault>> {
  const found = await rpc.call('collection_get', { name: collection });
  if (!found.ok) return found;
  const { members, writeQuorum, memberFolders, node } = found.value;
  if (!node.isReplica)
    return err({
      code: 'NOT_A_REPLICA',
      message: `this node does not keep ${collection}: those of ${members.join(', ')} do`,
      hint: 'give the address of one of those, preferably your own; if it is one, see quorate collection confirm',
    });
  const nodeKey = parsePublicKey(node.key);
  const nodeTime = Date.parse(node.now);
  if (nodeKey === null) return err(badAnswer('no key'));
  const chainId = node.chainId as ChainId;
  const aheadMs = nodeTime - Date.now();
  const claim = { collection, account: address, node: nodeKey, until: nodeTime + ACCESS_MS_MAX };
  const access = toBase64(await signAccess(chainId, claim, key));
  return ok({ rpc, chainId, access, writeQuorum, hasFolders: memberFolders, now: () => Date.now() + aheadMs });
}

/** Returns a function that runs calls on the node that has worked last, or else on the next that keeps the collection. */
export function replicaNodes(collection: string, signer: Signatory, options: RpcOptions): WithNode {
  const clients = parseNodeUrls(options.urls, options.authToken).map(({ authToken }, at) =>
    createRpc({ ...options, urls: [options.urls[at]!], authToken, retryTimeoutMs: 0, consistency: 'local' }, [
      collectionsClient,
    ]),
  );
  let last: { readonly at: number; readonly node: ReplicaNode; readonly since: Millis } | null = null;
  return async use => {
    let failure: Fault = { code: 'UNREACHABLE', message: 'no node was given', hint: 'give urls' };
    const first = last?.at ?? 0;
    for (const at of clients.map((_, i) => (first + i) % clients.length)) {
      const kept = last?.at === at && Math.abs(Date.now() - last.since) < RENEW_MS ? last.node : null;
      const node = kept ? ok(kept) : await connect(clients[at]!, collection, signer).catch(asVaultFault);
      if (node.ok && !kept) last = { at, node: node.value, since: Date.now() };
      const result = node.ok ? await use(node.value).catch(asVaultFault) : node;
      if (result.ok || !TRY_NEXT.includes(result.error.code)) return result;
      // That a replica is down tells more than that another node is none.
      if (at === first || result.error.code !== 'NOT_A_REPLICA') failure = result.error;
    }
    return err(failure);
  };
}
