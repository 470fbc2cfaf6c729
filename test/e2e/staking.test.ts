import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../cli/network/plan.ts';
import { stopNode } from '../../cli/network/process.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import {
  createTransactionBody,
  operationOf,
  signTransaction,
  VALID_MS,
} from '../../client/transactions/transaction.ts';
import { leaderOf } from '../../consensus/pos/leader.ts';
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import { verifyProof } from '../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { addNode } from '../../ledger/system/members/add-node.ts';
import { removeNode } from '../../ledger/system/members/remove-node.ts';
import { bond } from '../../ledger/system/staking/bond.ts';
import { slash } from '../../ledger/system/staking/slash.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { totalPower, type ValidatorSet } from '../../ledger/types/validator.ts';
import { loadKey } from '../../server/key-file.ts';
import { newKey, type Sender, TOKEN } from '../support/funded-network.ts';
import { eventually } from '../support/wait-until.ts';
import { equivocationOf } from './equivocation.ts';
import { expectVerified } from './kill.ts';
import {
  callNode,
  expectSameChain,
  startTestNetwork,
  stopAll,
  type TestNetwork,
  type TestNode,
  waitForSameHead,
} from './network.ts';

const STAKING = { token: TOKEN, unit: 100n, power: 10, rewards: 1_000n, rewardPpt: 1_000_000 };
const TRANSFERS = 25;

async function record({ genesis, nodes }: TestNetwork, { key, address }: Sender, operation: Operation) {
  const draft = {
    chainId: genesis.chainId,
    sender: address,
    validUntil: Date.now() + VALID_MS,
    operations: [operation],
  };
  const receipt = unwrap(await submitUntilFinal(nodes[0]!.rpc, signTransaction(createTransactionBody(draft), [key])));
  expect(receipt).toMatchObject({ succeeded: true });
  return receipt;
}

/** Returns the validator set for the next height of a node. */
async function validatorSetOf(node: TestNode): Promise<ValidatorSet> {
  const { items } = await callNode(node, 'validator_list', {});
  return items.map(({ key, power }) => ({ key: parsePublicKey(key)!, power }));
}

it('power follows the stake: a bond raises it, and evidence of equivocation removes the validator', async context => {
  const network = await startTestNetwork(context, { senders: 2, engine: 'pos', staking: STAKING });
  const { nodes } = network;
  const [alice, bob] = network.senders as [Sender, Sender];
  const before = await validatorSetOf(nodes[0]!);
  expect(before.map(each => each.power)).toEqual([10, 10, 10, 10]);

  const favoured = before[2]!.key;
  const bonded = await record(network, alice, operationOf(bond, { validator: favoured, amount: 1_000n }));
  for (let i = 0; i < TRANSFERS; i++)
    await record(network, alice, operationOf(transfer, { token: TOKEN, to: bob.address, amount: 1n }));
  await waitForSameHead(nodes);
  const weighted = before.map(each => (each.key === favoured ? { ...each, power: 20 } : each));
  for (const node of nodes) expect(await validatorSetOf(node)).toEqual(weighted);

  const offender = nodes[3]!;
  const evidence = equivocationOf(network.genesis.chainId, offender.home, bonded.height);
  const slashed = await record(network, bob, operationOf(slash, evidence));
  const last = await record(network, bob, operationOf(transfer, { token: TOKEN, to: alice.address, amount: 1n }));
  const height = await waitForSameHead(nodes);
  const remaining = weighted.filter(each => each.key !== evidence.offender);
  for (const node of nodes) expect(await validatorSetOf(node)).toEqual(remaining);

  const { bundle } = await callNode(nodes[1]!, 'tx_getProof', { id: last.transaction });
  const proved = verifyProof(fromBase64(bundle)!, trustedGenesis(network.genesis));
  expect(proved).toMatchObject({ ok: true, value: { height: last.height, faultModel: 'byzantine' } });

  const chain = await expectSameChain(nodes, height);
  for (const { header, certificate } of chain) {
    const validators = header.height <= bonded.height ? before : header.height <= slashed.height ? weighted : remaining;
    const views = Array.from({ length: Number(certificate!.view) + 1 }, (_, view) => view);
    const leaders = views.map(view => leaderOf(validators, header.height, view));
    expect(leaders, `height ${header.height}`).toContain(parsePublicKey(String(header.proposer)));
  }
  await stopAll(network);
  await expectVerified(nodes[0]!.home, chain);
});

it('does not let bonds or the removal of a node take the quorum from the validators that run', async context => {
  const key = newKey();
  const account = { keys: [publicKeyOf(key)], roles: ['submit', 'manage'] };
  const manager = { key, address: plannedAddress(account) };
  const plan = { senders: 2, engine: 'pos', staking: STAKING, moreAccounts: [[], [account]] };
  const network = await startTestNetwork(context, plan);
  const [first, second, third, absent] = network.nodes;
  const [alice, bob] = network.senders;
  await eventually('all are connected', async () => {
    const peers = await Promise.all([first, second, third].map(node => callNode(node, 'node_getPeers', {})));
    return peers.every(({ items }) => items.length === 3);
  });
  await stopNode(absent.home);
  const bonding = (amount: bigint) => operationOf(bond, { validator: parsePublicKey(absent.validatorKey)!, amount });

  // 30 of 40 run. That is a quorum of 44, but not of 48.
  expect(await sendTransaction(first.rpc, alice, [bonding(800n)])).toMatchObject({ error: { code: 'QUORUM_AWAY' } });
  const atOnce = await Promise.all([
    sendTransaction(first.rpc, alice, [bonding(400n)]),
    sendTransaction(second.rpc, bob, [bonding(400n)]),
  ]);
  const outcomes = atOnce.map(sent =>
    sent.ok ? sent.value.succeeded : (sent.error.data?.lastError ?? sent.error.code),
  );
  expect(outcomes.sort()).toEqual(['QUORUM_AWAY', true]);

  const spare = { key: publicKeyOf(newKey()), name: 'spare', member: 'org1', role: 'validator' };
  await record(network, manager, operationOf(addNode, spare));
  const removing = operationOf(removeNode, { key: publicKeyOf(loadKey(join(second.home, 'keys', 'node.key'))) });
  expect(await sendTransaction(first.rpc, manager, [removing])).toMatchObject({ error: { code: 'QUORUM_AWAY' } });
  await record(network, manager, operationOf(removeNode, { key: spare.key }));
  expect(totalPower(await validatorSetOf(first))).toBe(44);
});
