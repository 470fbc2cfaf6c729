/** Changes the engine and a limit of a network under load, and checks what must hold afterwards. */
import { appendFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, type TestContext } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { logPath } from '../../cli/network/process.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import { verifyProof } from '../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { put } from '../../ledger/system/kv/put.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { proposeEngine } from '../../ledger/system/validators/propose-engine.ts';
import { proposeParameters } from '../../ledger/system/validators/propose-parameters.ts';
import type { VotableEngine } from '../../ledger/types/epoch.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { sized } from '../support/long.ts';
import { createVoters, declarationsAt } from '../support/voters.ts';
import { eventually } from '../support/wait-until.ts';
import { expectVerified } from './kill.ts';
import { expectApplied, makePayment, startLoad } from './load.ts';
import {
  callNode,
  createTestNetwork,
  expectNoEvidence,
  kill,
  start,
  startFromSnapshot,
  stopAll,
  type TestNode,
  waitForSameHead,
} from './network.ts';

/** `engines`: the one in genesis, then those that votes choose. The leader is killed at each change. */
export async function changeEngines(
  context: TestContext,
  [engine, ...later]: readonly [VotableEngine, ...VotableEngine[]],
  rulesVersion = 7,
) {
  const voters = createVoters(4);
  const { moreAccounts } = voters;
  const all = await createTestNetwork(context, { engine, rulesVersion, senders: 6, moreAccounts, observers: [4, 4] });
  const nodes = all.nodes.slice(0, 4);
  const [byBlocks, bySnapshot] = all.nodes.slice(4) as [TestNode, TestNode];
  const network = { ...all, nodes };
  const rpc = rpcClient({ urls: nodes.map(({ url }) => url) });
  await Promise.all(nodes.map(node => start(node)));
  const early = await makePayment(network, rpc);
  const load = startLoad(network, sized(150, 40));
  if (rulesVersion < 7) await voters.decide(rpc, operationOf(propose, { change: { type: 'rules', version: 7 } }));

  for (const next of later) {
    const { leader } = (await callNode(nodes[0]!, 'node_getInfo', {})).consensus;
    const victim = nodes.find(each => each.validatorKey === leader) ?? nodes[0]!;
    let killed: Promise<void> | undefined;
    await voters.decide(rpc, operationOf(proposeEngine, { engine: next }), () => {
      killed = kill(victim);
    });
    await killed;
    const { acknowledged } = load;
    await eventually(`${next} decides without ${victim.name}`, () => load.acknowledged > acknowledged + 20);
    await start(victim);
    await eventually(
      `${victim.name} runs ${next}`,
      async () => (await callNode(victim, 'chain_getStatus', {})).engine === next,
    );
  }

  const large = Array.from({ length: 35 }, (_, i) =>
    operationOf(put, { key: `large/${i}`, value: new Uint8Array(4_000), ttlMs: null, condition: null }),
  );
  const send = () => sendTransaction(rpc, all.senders[0]!, large);
  expect(await send()).toMatchObject({ error: { code: 'TRANSACTION_TOO_LARGE' } });
  const values = [{ name: 'limits.transactionBytesMax', value: 262_144 }];
  await voters.decide(rpc, operationOf(proposeParameters, { values, from: 0 }));
  await eventually('every node has the limit', async () => {
    const statuses = await Promise.all(nodes.map(node => callNode(node, 'chain_getStatus', {})));
    return statuses.every(({ limits }) => limits.transactionBytesMax === 262_144);
  });
  const late = unwrap(await send());

  const sent = await load.finish();
  // The first payment has moved one unit, which this one moves back.
  const back = await makePayment({ ...network, senders: all.senders.slice(0, 2).reverse() }, rpc);
  const others = [early, late, back].map(each => each.transaction);
  const chain = await expectApplied(network, sent, [...voters.sent, ...(await declarationsAt(rpc)), ...others]);
  await expectNoEvidence(nodes);

  appendFileSync(join(bySnapshot.home, 'config.toml'), '\n[sync]\nreplayBlocksMax = 4\n');
  await Promise.all([start(byBlocks, 'live'), startFromSnapshot(bySnapshot)]);
  await eventually('a snapshot is installed', async () => {
    const status = await bySnapshot.rpc.call('chain_getStatus', {});
    return status.ok && status.value.finalHeight >= chain.length;
  });
  expect(await bySnapshot.rpc.call('chain_getBlock', { height: 1 })).toMatchObject({ error: { code: 'PRUNED' } });
  const last = await makePayment(network, rpc);
  await waitForSameHead(all.nodes);

  const genesis = trustedGenesis(unwrap(parseGenesis(readFileSync(join(all.directory, 'genesis.json')))));
  async function expectProven(node: TestNode, id: string, by: string | undefined): Promise<void> {
    const { bundle } = await callNode(node, 'tx_getProof', { id });
    expect(verifyProof(fromBase64(bundle)!, genesis)).toMatchObject({ value: { engine: by } });
  }
  await expectProven(byBlocks, early.transaction, engine);
  await expectProven(byBlocks, late.transaction, later.at(-1));
  await expectProven(bySnapshot, last.transaction, later.at(-1));
  for (const { home } of all.nodes) expect(readFileSync(logPath(home), 'utf8')).not.toMatch(/"lied"|MESSAGE_INVALID/);
  const logged = readFileSync(logPath(byBlocks.home), 'utf8');
  expect(logged).toMatch(/"engine":"pbft","from":\d+,"msg":"a vote has changed the engine"/);
  expect(logged).toMatch(/"parameter":"limits.transactionBytesMax","value":262144/);

  await stopAll(all);
  const withLast = [...chain, { transactions: [last.transaction] }];
  for (const { home } of [nodes[0]!, byBlocks]) await expectVerified(home, withLast as typeof chain);
}
