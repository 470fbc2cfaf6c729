import { afterAll, expect, it, onTestFinished, vi } from 'vitest';
import { MODULE_CLIENTS } from '../../../../app/client.ts';
import { chainInfoFromNode } from '../../../../cli/ledger/chain-info.ts';
import { nodesAt, selectSynced } from '../../../../cli/ledger/nodes.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { failure, type StubAnswer, type StubServer, startStubServer } from '../../../unit/client/stub-server.ts';

const nodes: StubServer[] = [];
afterAll(() => Promise.all(nodes.map(each => each.close())));

/** Starts a stub node with this status and number of peers, and returns its address. */
async function nodeWith(status: object, peers = 1): Promise<string> {
  const result = { syncing: false, blocksBehind: 0, height: 7, validators: 4, ...status };
  const items = Array(peers).fill({});
  const node = await startStubServer(method => ({
    result: method === 'chain_getStatus' ? result : { items, next: null },
  }));
  nodes.push(node);
  return node.url;
}

it('selects the nodes that are up to date, and reports how far behind the others are if there is none', async () => {
  const current = await nodeWith({});
  const late = await nodeWith({ syncing: true, blocksBehind: 812 });
  const empty = await nodeWith({ height: 0 }, 0);
  const begun = await nodeWith({ height: 0 });
  const only = await nodeWith({ height: 0, validators: 1 }, 0);
  const selected = async (...urls: string[]) => {
    const found = await selectSynced(nodesAt({ urls, clients: MODULE_CLIENTS })).catch(error => error);
    return found instanceof Error ? String(found) : found.urls;
  };
  expect(
    await Promise.all([
      ...[selected(current, late), selected(late, empty, current), selected(begun), selected(only)],
      ...[selected(late), selected(empty, late)],
    ]),
  ).toEqual([
    ...[[current, late], [current], [begun], [only]],
    expect.stringContaining(`${late}: still catching up, 812 blocks behind`),
    expect.stringContaining('still catching up, no blocks yet, and not connected to any node'),
  ]);
});

it('a transaction is valid from when it is signed, however long that takes, and no longer than nodes accept', async () => {
  const [MINUTE, DAY] = [60_000, 24 * 60 * 60_000];
  const status = { now: new Date(Date.now() - MINUTE).toISOString(), limits: { offlineWindowMs: DAY } };
  const { rpc } = nodesAt({ urls: [await nodeWith(status)], clients: MODULE_CLIENTS });
  vi.useFakeTimers({ toFake: ['Date', 'performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const { validUntil } = await chainInfoFromNode(rpc);
  vi.advanceTimersByTime(60 * MINUTE);
  expect(validUntil()).toBe(Date.now() + 5 * MINUTE);
  expect(validUntil(DAY)).toBe(Date.parse(status.now) + 60 * MINUTE + DAY);
});

it('node status names the missing and the connected validators', async () => {
  const [north, south, former] = ['aa', 'bb', 'cc'].map(each => `ed25519:${each.repeat(32)}`);
  const answers: Readonly<Record<string, object>> = {
    chain_getStatus: {},
    node_getInfo: { consensus: { missing: [north, former] } },
    node_getPeers: { items: [{ validatorKey: south }, { validatorKey: null }], next: null },
    validator_getParameters: { parameters: [], scheduled: [] },
    validator_listProposals: { items: [], next: null },
    validator_list: {
      items: [
        { key: north, name: 'north-1', member: 'north' },
        { key: south, name: 'south-1', member: 'south' },
      ],
      next: null,
    },
  };
  const node = await startStubServer(
    (method): StubAnswer => (answers[method] ? { result: answers[method] } : failure('NOT_FOUND')),
  );
  nodes.push(node);
  const { stdout } = await runCli(['node', 'status', '--rpc', node.url]);
  expect(stdout).toMatch(new RegExp(`missing\n +- ${north} north-1 of north\n +- ${former}\n`));
  expect(stdout).toMatch(new RegExp(`validatorKey +${south} south-1 of south\n`));
});
