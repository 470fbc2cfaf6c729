import { expect, test } from 'vitest';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import { transferOf } from '../node/rpc/ledger.ts';
import { changing, createTestLedger, failing } from './test-ledger.ts';
import { visit } from './visit.ts';

const { call } = createTestLedger();

const latestOf = async (caller: RpcCall): Promise<string> =>
  /Latest transactions<\/h2>(.*?)<\/section>/s.exec(await visit(caller, '/', {}))![1]!;

test('shows the latest transactions behind millions of empty blocks at the first view, the newest first', async () => {
  const { ledger, call } = createTestLedger();
  const status = ledger.chain.status();
  Object.defineProperty(ledger.chain, 'finalHeight', { value: 5_000_000 });
  ledger.chain.status = () => ({ ...status, height: 5_000_000, finalHeight: 5_000_000 });
  const ids = [...(await latestOf(call)).matchAll(/href="\/tx\/(\w+)"/g)].map(([, id]) => id);
  expect(ids).toEqual([transferOf('alice', 'carol', 7n).id, transferOf('alice', 'bob', 5n).id]);
  expect(await visit(call, '/blocks', {})).toContain('href="/block/1"');
});

test.each([
  [{ next: null, oldestHeight: 0 }, 'No transactions yet.'],
  [{ next: null, oldestHeight: 900 }, 'This node has no transactions from before block 900. There are none since.'],
  [{ next: 'MQ', searchedFrom: 2 }, 'There are none from block 2 on. <a href="/blocks?to=1">'],
])('says how far it has searched if it finds none: %o', async (answer, text) => {
  expect(await latestOf(changing(call, 'chain_getNonEmptyBlocks', () => ({ ...answer, items: [] })))).toContain(text);
});

test.each(['chain_getNonEmptyBlocks', 'chain_getBlock'] as const)(
  'does not take a failure of %s for none',
  async name => {
    expect(await latestOf(failing(call, name))).toContain('Load the page again');
  },
);
