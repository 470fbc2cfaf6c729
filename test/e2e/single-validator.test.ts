import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import { verifyProof } from '../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { allMetrics } from '../bench/node-metrics.ts';
import type { Sender } from '../support/funded-network.ts';
import { LONG } from '../support/long.ts';
import { expectVerified } from './kill.ts';
import { makePayment, signTransfer } from './load.ts';
import {
  callNode,
  expectSameChain,
  finalHeight,
  kill,
  start,
  startTestNetwork,
  stopAll,
  type TestNode,
  waitPastHeight,
} from './network.ts';

it('a single validator finalises transactions, continues after kill -9, and proves them', async context => {
  const network = await startTestNetwork(context, { senders: 2, validators: 1, verificationWorkers: 2 });
  const { nodes, senders, genesis } = network;
  const [node] = nodes;
  const [alice, bob] = senders as [Sender, Sender];
  const [metrics] = await allMetrics(nodes);
  expect(metrics!.total('quorate_verification_workers')).toBe(2);
  const { body, signatures } = signTransfer(network, alice, bob, 1n);
  const forged = identify({ body, signatures: [{ key: signatures[0]!.key, signature: new Uint8Array(64).fill(1) }] });
  expect(await submitUntilFinal(node!.rpc, forged)).toMatchObject({ ok: false, error: { code: 'BAD_SIGNATURE' } });
  const first = await makePayment(network, node!.rpc);
  const status = await callNode(node!, 'chain_getStatus', {});
  expect(status).toMatchObject({ finalityDepth: 0, validators: 1 });
  const height = await finalHeight(node!);

  await kill(node!);
  await start(node!);
  const second = await makePayment(network, node!.rpc);
  expect(second.height).toBeGreaterThan(first.height);
  await waitPastHeight(node!, height);

  const { bundle } = await callNode(node!, 'tx_getProof', { id: second.transaction });
  const proved = verifyProof(fromBase64(bundle)!, trustedGenesis(genesis));
  expect(proved).toMatchObject({ ok: true, value: { claim: { id: second.transaction } } });

  const chain = await expectSameChain(nodes, await finalHeight(node!));
  await stopAll(network);
  await expectVerified(node!.home, chain);
});

it.for(['pbft', 'raft'])(
  '%s: a single validator that lost its disk does not start a second history without --votes-lost',
  LONG,
  async (engine, context) => {
    // With --votes-lost, a validator first waits for this long for blocks that others may have.
    const params = { viewTimeoutMsMax: 1_000 };
    const network = await startTestNetwork(context, { senders: 2, engine, validators: 1, params });
    const [node] = network.nodes as [TestNode];
    const pay = () => makePayment(network, node.rpc);
    // A node killed before its first block still knows that its key is new, so it may vote after the restart.
    await kill(node);
    await start(node);
    await pay();
    expect(await stopNode(node.home)).toBe('stopped');
    rmSync(join(node.home, 'data'), { recursive: true });
    // Waiting longer would not help.
    await expect(networkUp(network.directory)).rejects.toThrow(/has no record of its votes and hears no quorum/);
    expect(await stopNode(node.home)).toBe('stopped');
    await start(node, 'ready', '--votes-lost');
    expect((await pay()).height).toBe(1);
  },
);
