import { join } from 'node:path';
import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { stopNode } from '../../cli/network/process.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import type { Message } from '../../consensus/bft/messages.ts';
import { pos } from '../../consensus/pos/core.ts';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import { slash } from '../../ledger/system/staking/slash.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { BlockId } from '../../ledger/types/ids.ts';
import { equivocationIn } from '../../modules/staking/cli/stakes.ts';
import { createEnvelopes } from '../../node/agreement/envelope.ts';
import { loadHome } from '../../node/home/home.ts';
import { PROTOCOL_VERSION, validatorBinding } from '../../node/network/hello.ts';
import { createNetwork } from '../../node/network/network.ts';
import { loadKey } from '../../server/key-file.ts';
import { type Sender, TOKEN } from '../support/funded-network.ts';
import { sealed } from '../support/sealed.ts';
import { eventually } from '../support/wait-until.ts';
import { callNode, finalHeight, startTestNetwork, type TestNode, waitForSameHead } from './network.ts';

const STAKING = { token: TOKEN, unit: 100n, power: 10, rewards: 1_000n, rewardPpt: 0 };

/**
 * Impersonates the validator of a stopped node and sends votes for two different blocks at the height above `height`.
 * Returns a function that stops this.
 */
async function voteTwice({ home }: TestNode, height: number): Promise<() => Promise<void>> {
  const { genesis, config, nodeKey } = loadHome(home, {});
  const { chainId, consensus } = genesis;
  const key = loadKey(join(home, 'keys', 'validator.key'));
  const envelopes = createEnvelopes<Message>(chainId, pos, { claims: () => [] } as never);
  const votes = ['a', 'b'].map(each =>
    sealed(envelopes, { type: 'prepare', height: height + 1, view: 0, block: each.repeat(64) as BlockId }, key),
  );
  const network = createNetwork({
    nodeKey,
    listen: { host: '127.0.0.1', port: 0 },
    peers: config.network.peers,
    isListed: () => true,
    isLedgerStale: () => false,
    areUnconnectedDown: () => false,
    validators: () => [],
    trustsValidators: false,
    peerGroupOf: name => ({ name, reserved: 0 }),
    hello: () => ({
      protocolVersion: PROTOCOL_VERSION,
      chainId,
      genesisId: genesisId(genesis),
      engine: consensus.engine,
      height,
      rulesVersionMax: 1,
      validator: validatorBinding(key, publicKeyOf(key), chainId, publicKeyOf(nodeKey)),
    }),
    handlers: {
      gossip: async () => 'ignore',
      direct() {},
      async *request() {},
      requestFailed() {},
      peerUp: peer => votes.forEach(vote => void network.sendTo(peer.key, 'vote', vote)),
      peerDown() {},
    },
    log: { info() {}, warn() {} },
  });
  await network.start();
  return network.stop;
}

it('a validator that votes for two blocks leaves evidence, with which anyone can slash its stake', async context => {
  // No new blocks: the height must not end before both votes have arrived.
  const params = { heartbeatMs: 3_600_000 };
  const network = await startTestNetwork(context, { senders: 1, engine: 'pos', params, staking: STAKING });
  const [witness, , , offender] = network.nodes as [TestNode, TestNode, TestNode, TestNode];
  const [alice] = network.senders as [Sender];
  expect(await stopNode(offender.home)).toBe('stopped');
  await waitForSameHead(network.nodes.slice(0, 3));
  const stop = await voteTwice(offender, await finalHeight(witness));
  const findEvidence = async () =>
    (await callNode(witness, 'node_getEvidence', {})).items.map(equivocationIn).find(Boolean);
  await eventually('a node has evidence', async () => (await findEvidence()) !== undefined);
  await stop();
  const evidence = (await findEvidence())!;

  const { items } = await callNode(witness, 'validator_list', {});
  expect(items.map(each => each.key)).toContain(offender.validatorKey);
  const draft = { chainId: network.genesis.chainId, sender: alice.address, validUntil: Date.now() + 60_000 };
  const signed = signTransaction(createTransactionBody({ ...draft, operations: [operationOf(slash, evidence)] }), [
    alice.key,
  ]);
  const receipt = unwrap(await submitUntilFinal(witness.rpc, signed));
  expect(receipt).toMatchObject({ succeeded: true });
  expect(receipt.events.map(each => each.kind)).toContain('staking.slashed');
  const after = await callNode(witness, 'validator_list', {});
  expect(after.items.map(each => each.key)).not.toContain(offender.validatorKey);
  expect(after.totalPower).toBe(30);
});
