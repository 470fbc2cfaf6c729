import { appendFileSync, cpSync, existsSync, mkdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { stopNode } from '../../cli/network/process.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import { verifyProof } from '../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { capture } from '../../modules/supply/rules/capture.ts';
import { inspect } from '../modules/supply/rules/event-builders.ts';
import { FOREIGN } from '../modules/supply/rules/ids.ts';
import { eventually } from '../support/wait-until.ts';
import { makePayment } from './load.ts';
import {
  callNode,
  expectNoEvidence,
  finalHeight,
  isVoting,
  kill,
  start,
  startFromSnapshot,
  startTestNetwork,
  stopAll,
  type TestNode,
  waitForSameHead,
} from './network.ts';

const BLOCKS = 12;

it('a node that is far behind starts from a snapshot, then votes and serves like the others', async context => {
  const network = await startTestNetwork(context, { senders: 2 });
  const [alice] = network.senders;
  const rpc = rpcClient({ urls: network.nodes.map(each => each.url) });
  const pay = () => makePayment(network, rpc);
  const observe = async (serial: number) => {
    const event = inspect(serial, [FOREIGN(serial)]);
    const operations = [operationOf(capture, { type: 'event', event, ignoreFields: [] })];
    const draft = {
      chainId: network.genesis.chainId,
      sender: alice!.address,
      validUntil: Date.now() + 60_000,
      operations,
    };
    const receipt = unwrap(await submitUntilFinal(rpc, signTransaction(createTransactionBody(draft), [alice!.key])));
    expect(receipt.succeeded).toBe(true);
  };
  await observe(1);
  const early = await pay();
  for (let i = 1; i < BLOCKS; i++) await pay();
  await waitForSameHead(network.nodes);
  const fresh = network.nodes.at(-1)!;
  const others = network.nodes.slice(0, -1);
  const caughtUp = async () => (await height(fresh)) >= (await finalHeight(others[0]!));
  const data = join(fresh.home, 'data');

  async function expectSyncFromSnapshot(): Promise<void> {
    await startFromSnapshot(fresh);
    await eventually(`${fresh.name} has caught up`, caughtUp);
    expect(await oldestHeight(fresh)).toBeGreaterThan(BLOCKS);
  }

  // A node that has been up to date replays all blocks, because a snapshot would replace those that it has.
  expect(await stopNode(fresh.home)).toBe('stopped');
  const stored = join(fresh.home, 'stored');
  cpSync(data, stored, { recursive: true });
  for (let i = 0; i < BLOCKS; i++) await pay();
  appendFileSync(join(fresh.home, 'config.toml'), '\n[sync]\nreplayBlocksMax = 4\n');
  await start(fresh, 'live');
  await eventually(`${fresh.name} has caught up`, caughtUp);
  expect(await oldestHeight(fresh)).toBe(1);
  expect(await stopNode(fresh.home)).toBe('stopped');

  // Then without its database, but with its log, whose votes are below the snapshot. No node has made a snapshot before
  // this point. An older one would be so low that the node replayed the blocks.
  rmSync(data, { recursive: true });
  cpSync(stored, data, { recursive: true });
  rmSync(join(data, 'level'), { recursive: true });
  await expectSyncFromSnapshot();
  await waitForSameHead(network.nodes);

  // Finally without any data.
  expect(await stopNode(fresh.home)).toBe('stopped');
  await pay();
  rmSync(data, { recursive: true });
  await expectSyncFromSnapshot();
  expect(existsSync(join(data, 'level.ready'))).toBe(false);
  const firstBlock = await fresh.rpc.call('chain_getBlock', { height: 1 });
  expect(firstBlock).toMatchObject({ ok: false, error: { code: 'PRUNED' } });
  const notFound = { error: { code: 'NOT_FOUND', data: { oldestHeight: expect.any(Number) } } };
  expect(await fresh.rpc.call('tx_get', { id: early.transaction })).toMatchObject(notFound);
  expect(await fresh.rpc.call('tx_getProof', { id: early.transaction })).toMatchObject(notFound);
  for (let paid = 0; !(await isVoting(fresh)); paid++) {
    expect(paid, 'heights until it votes').toBeLessThan(30);
    await pay();
  }
  const recent = await pay();
  await observe(2);
  await waitForSameHead(network.nodes);
  // The others have all events and return the same. The fresh node has only later events, and reports from which height
  // on.
  const [first, second] = await Promise.all(others.slice(0, 2).map(each => fetch(`${each.url}/epcis/events`)));
  expect(await first!.text()).toBe(await second!.text());
  const found = async (node: TestNode) => {
    const { items, oldestHeight } = await callNode(node, 'supply_findEvents', {});
    return [items.map(each => each.things[0]!.id.at(-1)), oldestHeight > BLOCKS];
  };
  expect(await found(others[0]!)).toEqual([['2', '1'], false]);
  expect(await found(fresh)).toEqual([['2'], true]);
  const proof = await callNode(fresh, 'tx_getProof', { id: recent.transaction });
  const verified = verifyProof(fromBase64(proof.bundle)!, trustedGenesis(network.genesis));
  expect(verified).toMatchObject({ ok: true, value: { claim: { type: 'transaction' } } });

  // After a crash, the node finds the snapshot from which it started, and continues from there. It deletes what another
  // download has left.
  await kill(fresh);
  await pay();
  const unfinished = join(data, 'level.staged');
  mkdirSync(unfinished, { recursive: true });
  await start(fresh, 'live');
  await eventually(`${fresh.name} has caught up again`, caughtUp);
  await waitForSameHead(network.nodes);
  await eventually(`${fresh.name} has deleted the unfinished download`, async () => !existsSync(unfinished));
  await expectNoEvidence(network.nodes);
  await stopAll(network);
});

/** Returns the first height whose block the node has. */
async function oldestHeight(node: TestNode): Promise<number> {
  const first = await node.rpc.call('chain_getBlock', { height: 1 });
  return first.ok ? 1 : Number(first.error.data?.oldestHeight);
}

/** Returns the final height of a node, or 0 while it does not respond. */
async function height(node: TestNode): Promise<number> {
  const status = await node.rpc.call('chain_getStatus', {});
  return status.ok ? status.value.finalHeight : 0;
}
