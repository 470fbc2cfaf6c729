/** A network in which each member has a manager. */
import { globSync, readFileSync } from 'node:fs';
import type { TestContext } from 'vitest';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { collectionClient, create } from '../../../../modules/collections/client/index.ts';
import { createTestNetwork, startAll, waitForSameHead } from '../../../e2e/network.ts';
import { newKey } from '../../../support/funded-network.ts';

/** The collection `prices` has the first two members. */
export async function startCollection(context: TestContext, validators: number, creating = create) {
  const keys = Array.from({ length: validators }, newKey);
  const accounts = keys.map(key => ({ keys: [publicKeyOf(key)], roles: ['submit', 'manage'] }) as const);
  const network = await createTestNetwork(context, {
    validators,
    senders: 1,
    moreAccounts: accounts.map(each => [each]),
  });
  await startAll(network);
  const { nodes } = network;
  const signers = keys.map((key, i) => ({ address: plannedAddress(accounts[i]!), key }));
  async function send(member: number, operation: Operation): Promise<void> {
    unwrap(await sendTransaction(nodes[member]!.rpc, signers[member]!, [operation]));
    await waitForSameHead(nodes);
  }
  const members = ['org0', 'org1'] as MemberId[];
  await send(0, operationOf(creating, { name: 'prices', members, writeQuorum: 'majority', readQuorum: 'majority' }));
  const clientOf = (member: number, ...at: number[]) =>
    collectionClient('prices', signers[member]!, { urls: (at.length > 0 ? at : [member]).map(i => nodes[i]!.url) });
  return { ...network, signers, send, clientOf };
}

/** The files below a directory that contain a text. */
export const filesWith = (directory: string, text: string): string[] =>
  globSync(`${directory}/**/*`).filter(path => {
    try {
      return readFileSync(path).includes(text);
    } catch {
      // A directory, or a file that LevelDB has removed meanwhile.
      return false;
    }
  });
