import { expect, it } from 'vitest';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import {
  createTransactionBody,
  operationOf,
  signTransaction,
  VALID_MS,
} from '../../client/transactions/transaction.ts';
import { fromBase64 } from '../../client/transactions/transaction-file.ts';
import { leaderOf } from '../../consensus/pos/leader.ts';
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { verifyProof } from '../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { bond } from '../../ledger/system/staking/bond.ts';
import { slash } from '../../ledger/system/staking/slash.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import { type Sender, TOKEN } from '../support/funded-network.ts';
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
