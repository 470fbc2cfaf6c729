import { appendFileSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { submitUntilFinal } from '../../client/transactions/submit.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { loadConfig } from '../../node/home/config.ts';
import { objectEvent, signEvents } from '../bench/captures.ts';
import { signTransfers } from '../bench/load.ts';
import { TOKEN } from '../support/funded-network.ts';
import { LONG } from '../support/long.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';
import { expectVerified } from './kill.ts';
import { expectApplied, startLoad } from './load.ts';
import {
  callNode,
  createTestNetwork,
  expectNoEvidence,
  start,
  startAll,
  stopAll,
  type TestNode,
  waitForSameHead,
} from './network.ts';

/** Number of funded accounts. Together they take a few megabytes of state, more than the cache of one validator. */
const ACCOUNTS = 3_000;
const SENDERS = 100;
const TRANSFERS = 400;

async function metric({ home }: TestNode, name: string): Promise<number> {
  const { host, port } = loadConfig(join(home, 'config.toml'), {}).metrics.listen;
  const text = await (await fetch(`http://${host}:${port}/metrics`)).text();
  return Number(new RegExp(`^${name} (\\S+)$`, 'm').exec(text)?.[1]);
}

it(
  'a validator whose cache holds only a part of the state computes the same state as the others',
  LONG,
  async context => {
    const created = await createTestNetwork(context, { senders: ACCOUNTS });
    const network = { ...created, senders: created.senders.slice(0, SENDERS) };
    const [other, small] = [network.nodes[0]!, network.nodes.at(-1)!];
    appendFileSync(join(small.home, 'config.toml'), '\n[storage]\nstateCacheMb = 1\n');
    await startAll(network);
    const load = startLoad(network, 10);
    await eventually('transfers are final', () => load.acknowledged >= TRANSFERS / 2);
    await waitForSameHead(network.nodes.slice(0, 1));

    // A restart loads the whole state, which does not fit into the cache.
    expect(await stopNode(small.home)).toBe('stopped');
    await start(small);
    await eventually('more transfers are final', () => load.acknowledged >= TRANSFERS);
    const chain = await expectApplied(network, await load.finish());

    expect(await metric(small, 'quorate_ledger_state_pages')).toBeGreaterThan(10);
    expect(await metric(small, 'quorate_ledger_state_page_reads_total')).toBeGreaterThan(10);
    expect(await metric(small, 'quorate_ledger_state_memory_bytes')).toBeLessThan(1.2 * 1024 * 1024);
    expect(await metric(other, 'quorate_ledger_state_pages')).toBe(0);
    const height = await waitForSameHead(network.nodes);
    const keys = created.senders
      .slice(0, 1_000)
      .map(({ address }) => ({ key: `tokens/balance/${TOKEN}/${address}`, height }));
    const [values, others] = await Promise.all([small, other].map(node => node.rpc.callMany('state_get', keys)));
    expect(values).toEqual(others);
    expect(values!.every(each => unwrap(each).value !== null)).toBe(true);
    await expectNoEvidence(network.nodes);
    await stopAll(network);
    await expectVerified(small.home, chain);
  },
);

it('a node finds the events of all items although their keys exceed its memory, also after a restart', async context => {
  const network = await createTestNetwork(context, { validators: 1, senders: 1 });
  const node = network.nodes[0]!;
  appendFileSync(join(node.home, 'config.toml'), '\n[storage]\nstateCacheMb = 1\n');
  await startAll(network);
  const lists = Array.from({ length: 20 }, (_, event) =>
    Array.from({ length: 200 }, (_, i) => `urn:example:${i}:${event}:${'x'.repeat(200)}`),
  );
  const ids: string[] = [];
  for (const epcList of lists) {
    const signed = signEvents(network.genesis.chainId, network.senders[0]!, [objectEvent(Date.now(), { epcList })]);
    expect(unwrap(await submitUntilFinal(node.rpc, signed)).succeeded).toBe(true);
    ids.push(signed.id);
  }

  async function expectFound(): Promise<void> {
    for (const [i, epcList] of lists.entries()) {
      const { items } = await callNode(node, 'supply_getEvents', { epc: epcList[10 * i]! });
      expect(items).toMatchObject([{ transaction: ids[i] }]);
    }
    const bytes = await metric(node, 'quorate_ledger_supply_index_memory_bytes');
    expect(bytes).toBeGreaterThan(200 * 1024);
    expect(bytes).toBeLessThanOrEqual(256 * 1024);
  }
  await expectFound();
  expect(await stopNode(node.home)).toBe('stopped');
  await start(node);
  await expectFound();
});

it('a node holds on to no old version of the state, which would keep all later changes in memory', async context => {
  const directory = temporaryDirectory();
  vi.stubEnv('NODE_OPTIONS', `--heapsnapshot-signal=SIGUSR2 --diagnostic-dir=${directory}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const network = await createTestNetwork(context, { validators: 1, senders: 2 });
  await startAll(network);
  const node = network.nodes[0]!;
  const key = `tokens/balance/${TOKEN}/${network.senders[0]!.address}`;
  for (const signed of signTransfers(network.genesis.chainId, network.senders, 60)) {
    const { height } = unwrap(await submitUntilFinal(node.rpc, signed));
    await callNode(node, 'state_getProof', { key, height });
  }
  process.kill(runningPid(node.home)!, 'SIGUSR2');
  await eventually('the snapshot has begun', () => readdirSync(directory).length > 0);
  // The node answers nothing while it writes the file.
  await eventually('the snapshot is complete', async () => (await node.rpc.call('node_getInfo', {})).ok);
  const { snapshot, nodes, strings } = JSON.parse(readFileSync(join(directory, readdirSync(directory)[0]!), 'utf8'));
  const [object, name] = [snapshot.meta.node_types[0].indexOf('object'), strings.indexOf('Version')];
  const { length: fields } = snapshot.meta.node_fields;
  const versions = nodes.filter(
    (type: number, at: number) => at % fields === 0 && type === object && nodes[at + 1] === name,
  );
  expect(versions.length).toBeGreaterThan(0);
  expect(versions.length).toBeLessThan(20);
});
