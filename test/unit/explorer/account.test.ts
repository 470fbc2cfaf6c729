import { expect, test } from 'vitest';
import { addressOf } from '../node/rpc/ledger.ts';
import { changing, createTestLedger, failing } from './test-ledger.ts';
import { visit } from './visit.ts';

const { call } = createTestLedger();
const address = addressOf('alice');

test('shows each token that a transaction has moved', async () => {
  const tokens = ['A', 'B', 'C', 'D', 'E'];
  const events = tokens.map(token => ({
    kind: 'tokens.transferred',
    attributes: { token, from: addressOf('bob'), to: address, amount: '1' },
  }));
  const paid = changing(call, 'account_getHistory', ({ items }) => ({ items: [{ ...items[0], events }] }));
  const page = await visit(paid, '/account/:address', { address });
  for (const token of tokens) expect(page).toContain(`+1 base units of ${token}`);
});

test('keeps the row of a transaction that it cannot read', async () => {
  const page = await visit(failing(call, 'tx_get', 'NOT_FOUND'), '/account/:address', { address });
  expect(page).toMatch(/A transaction that could not be read.*href="\/tx\//);
});
