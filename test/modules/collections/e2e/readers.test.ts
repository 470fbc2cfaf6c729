/** An administrator outside a collection registers an account and a node in the name of a member. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../../../cli/network/plan.ts';
import { stopNode } from '../../../../cli/network/process.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { ROLES, type Role } from '../../../../ledger/module/operation.ts';
import { addAccount } from '../../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../../ledger/system/members/add-node.ts';
import { removeNode } from '../../../../ledger/system/members/remove-node.ts';
import { updateAccount } from '../../../../ledger/system/members/update-account.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { collectionClient, create } from '../../../../modules/collections/client/index.ts';
import { loadKey } from '../../../../server/key-file.ts';
import { callNode, start, startTestNetwork, type TestNode, waitForSameHead } from '../../../e2e/network.ts';
import { newKey } from '../../../support/funded-network.ts';
import { eventually } from '../../../support/wait-until.ts';
import { filesWith } from './network.ts';

function newAccount(...roles: Role[]) {
  const key = newKey();
  const plan = { threshold: 1, keys: [publicKeyOf(key)], roles };
  return { key, address: plannedAddress(plan), plan };
}

it('under version 6 of the rules, they get no value until the member confirms them', async context => {
  const administrator = newAccount(...ROLES);
  const founder = newAccount('submit', 'manage');
  const planted = newAccount('submit');
  const options = { validators: 1, observers: [1, 2], senders: 1, rulesVersion: 6 };
  const { nodes } = await startTestNetwork(context, { ...options, moreAccounts: [[administrator.plan]] });
  const [validator, own, foreign] = nodes as [TestNode, TestNode, TestNode];
  const member = 'org1' as MemberId;
  async function send(sender: typeof founder, ...operations: Operation[]): Promise<void> {
    unwrap(await sendTransaction(validator.rpc, sender, operations));
    await waitForSameHead(nodes);
  }
  function registering({ home, name }: TestNode): Operation[] {
    const key = publicKeyOf(loadKey(join(home, 'keys', 'node.key')));
    return [operationOf(removeNode, { key }), operationOf(addNode, { key, name, member, role: 'observer' })];
  }
  const adding = ({ plan: { roles, ...holders } }: typeof founder): Operation =>
    operationOf(addAccount, { member, holders, roles });
  const at = ({ url }: TestNode, signer: typeof founder) => collectionClient('costs', signer, { urls: [url] });

  const founding = operationOf(addMember, { member, name: 'One', roles: founder.plan.roles });
  await send(administrator, founding, ...registering(own), adding(founder), ...registering(foreign));
  await send(founder, operationOf(create, { name: 'costs', members: [member], writeQuorum: 'one', readQuorum: 'one' }));
  await send(administrator, adding(planted));
  await stopNode(own.home);
  await start(own);
  await eventually('they are connected', async () => (await callNode(own, 'node_getPeers', {})).items.length === 2);
  unwrap(await at(own, founder).put('juice', 'secret-cost'));
  // A purge returns only once it has reached all connected nodes that may have the collection.
  unwrap(await at(own, founder).purge('pears'));
  expect(await at(own, planted).get('juice')).toMatchObject({ error: { code: 'ACCESS_REFUSED' } });
  expect(await at(foreign, founder).get('juice')).toMatchObject({ error: { code: 'NOT_A_REPLICA' } });
  expect([filesWith(foreign.home, 'secret-cost'), filesWith(foreign.home, 'pears')]).toEqual([[], []]);

  const confirming = operationOf(updateAccount, { account: planted.address, roles: ['submit'], suspended: false });
  await send(founder, confirming, ...registering(foreign));
  expect(unwrap(await at(own, planted).get('juice')).versions).toHaveLength(1);
  await eventually('the node has the value', () => filesWith(foreign.home, 'secret-cost').length > 0);
});
