/** Tests statements from a node that makes blocks meanwhile, or that does not have the whole history. */
import { afterAll, beforeAll, expect, it } from 'vitest';
import { CLI_MODULES } from '../../../../app/cli.ts';
import { rpcClient } from '../../../../app/client.ts';
import { statementOf } from '../../../../cli/wallet/statement.ts';
import type { HistoryItem } from '../../../../client/api.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import { holdings } from '../../../../ledger/system/tokens/token.ts';
import type { Address } from '../../../../ledger/types/address.ts';
import { err } from '../../../../ledger/types/errors.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { failure, type StubAnswer, type StubServer, startStubServer } from '../../../unit/client/stub-server.ts';
import { addressOf } from '../../../unit/node/rpc/ledger.ts';

const contextWith = (rpc: Rpc) => ({ rpc, modules: CLI_MODULES });

const [me, other] = [addressOf('alice'), addressOf('bob')];
const at = (height: number) => new Date(Date.UTC(2026, 2, 1) + height * 1_000).toISOString();

/** Events of a deal payment, by height. */
let deals: Readonly<Record<number, string>> = {};
const payment = { deal: 'd1', payment: '0', token: 'EUR', from: me, to: other, amount: '7' };
const opened = [
  { kind: 'kv.changed', attributes: { key: 'org/once/order-9' } },
  { kind: 'deals.opened', attributes: payment },
];
/** What the node answers about the transaction that opened the deal. */
let opening: StubAnswer = { result: { receipt: { events: opened } } };

/** In each block from height 2 on, the account receives as much as the height. */
const historyItem = (height: number) => ({
  transaction: `tx${height}`,
  height,
  index: 0,
  time: at(height),
  sender: other,
  succeeded: true,
  events: [
    { kind: 'kv.changed', attributes: { key: `org/once/=x,${height}` } },
    { kind: 'tokens.transferred', attributes: { token: 'QRT', from: other, to: me, amount: String(height) } },
    ...(deals[height] === undefined ? [] : [{ kind: deals[height], attributes: payment }]),
  ],
});
const sum = (height: number) => ((height - 1) * (height + 2)) / 2;

function balance(height: number): string {
  const written = new Map<string, Uint8Array | null>();
  const state = { get: () => null, set: (key: string, value: Uint8Array | null) => void written.set(key, value) };
  holdings.set(state, { amount: BigInt(sum(height)), frozen: false, setAside: 0n, staked: 0n }, 'QRT', me as Address);
  return toBase64([...written.values()][0]!);
}

/**
 * A node that makes two blocks at each request for the history, and has none below `from`. Its pages have two items.
 */
let node: StubServer;
let final = 0;
let from = 0;
let rulesVersion = RULES_VERSION_MAX;

beforeAll(async () => {
  const answers: Readonly<Record<string, (params: Record<string, unknown>) => StubAnswer>> = {
    chain_getStatus: () => ({
      result: { finalHeight: final, height: final, validators: 1, syncing: false, now: at(999), rulesVersion },
    }),
    chain_getBlocks: ({ from }) => ({ result: { items: [{ header: { time: at(Number(from)) } }], next: null } }),
    token_get: ({ token }) => ({ result: { token, decimals: 0 } }),
    account_get: () => ({ result: { balances: [], next: null } }),
    account_getHistory({ since = '', height = final, cursor = Number(height) + 1 }) {
      const heights = Array.from({ length: Number(cursor) - 2 }, (_, i) => Number(cursor) - 1 - i);
      const found = heights.filter(each => each >= from && at(each) >= String(since));
      final += 2;
      const next = found.length > 2 ? String(found[1]) : null;
      return { result: { items: found.slice(0, 2).map(historyItem), next, oldestHeight: from } };
    },
    tx_get: () => opening,
    state_get: ({ key, height }) => ({
      result: { value: String(key).includes('/QRT/') ? balance(Number(height)) : null, height },
    }),
  };
  node = await startStubServer((method, params) => answers[method]?.(params) ?? failure('NOT_FOUND', -32004));
});
afterAll(() => node.close());

const statement = (...options: string[]) =>
  runCli(['wallet', 'statement', me, '--rpc', node.url, ...options], { env: {} });

it('adds up even if blocks become final while it is created', async () => {
  [final, from] = [9, 1];
  const { tokens, movements, until, complete } = (await statement('--json')).json<{
    tokens: unknown;
    movements: { amount: string; balance: string }[];
    until: string;
    complete: boolean;
  }>();
  const last = movements.length + 1;
  expect(last).toBeGreaterThan(9);
  expect([complete, until]).toEqual([true, at(last + 0.001)]);
  const none = { opening: '0', closing: '0' };
  expect(tokens).toEqual([
    { token: 'QRT', decimals: 0, opening: '0', closing: String(sum(last)), setAside: none, staked: none },
  ]);
  expect(movements.map(each => [each.amount, each.balance])).toEqual(
    movements.map((_, i) => [String(i + 2), String(sum(i + 2))]),
  );
});

it('begins later, with a note, if the node does not have the whole history', async () => {
  [final, from] = [9, 5];
  const { stdout, stderr } = await statement('--since', at(2), '--until', at(7), '--csv');
  expect(stderr).toMatch(new RegExp(`^note: the statement begins at ${at(4.001)}: this node has no earlier history`));
  expect(stdout.split('\n').slice(1, -1)).toEqual([
    `${at(4.001)},,QRT,${sum(4)},opening balance,,,`,
    `${at(5)},5,QRT,${sum(5)},payment,${other},"'=x,5",tx5`,
    `${at(6)},6,QRT,${sum(6)},payment,${other},"'=x,6",tx6`,
    `${at(7)},,QRT,${sum(6)},closing balance,,,`,
  ]);
  expect((await statement('--since', at(4.001))).stderr).toBe('');
  expect((await statement('--since', at(4))).stderr).toMatch(/^note: /);
  expect((await statement('--until', at(3))).stderr).toMatch(/^error: PRUNED: /);
});

it('looks up no deals that it does not show', async () => {
  [final, from, deals] = [9, 1, { 3: 'deals.setAside', 6: 'deals.paid' }];
  const before = node.calls.length;
  expect((await statement('--until', at(3), '--json')).json().tokens).toMatchObject([
    { token: 'EUR', closing: '7' },
    { token: 'QRT', closing: '2' },
  ]);
  expect((await statement('--since', at(5))).code).toBe(0);
  expect((await statement('--token', 'QRT')).code).toBe(0);
  deals = {};
  expect(node.calls.slice(before).filter(each => each.method === 'tx_get')).toHaveLength(0);
});

it('is done with the events after its period before it fetches the next page', async () => {
  [final, from] = [40, 1];
  const rpc = rpcClient({ urls: [node.url] });
  const kept = new Set<number>();
  const call: Rpc['call'] = async (method, params) => {
    const answer = await rpc.call(method, params);
    const calls = node.calls.length;
    if (method !== 'account_getHistory' || !answer.ok) return answer;
    for (const item of (answer.value as { items: readonly HistoryItem[] }).items) {
      const { events, height } = item;
      Object.defineProperty(item, 'events', {
        get() {
          if (node.calls.length > calls) kept.add(height);
          return events;
        },
      });
    }
    return answer;
  };
  const { tokens } = await statementOf(contextWith({ ...rpc, call }), me as Address, { until: at(4) });
  expect(tokens).toMatchObject([{ opening: 0n, closing: 5n }]);
  expect(
    [...kept].filter(height => height <= 40),
    'without blocks that were made meanwhile',
  ).toEqual([3, 2]);
});

it('lists payments of deals under the name of the offer, and what is set aside at the beginning and at the end', async () => {
  [final, from, deals] = [9, 1, { 3: 'deals.setAside', 6: 'deals.paid' }];
  const lines = async (...options: string[]) =>
    (await statement('--token', 'EUR', '--csv', ...options)).stdout.split('\n').slice(1, -1);
  expect(await lines('--until', at(5))).toEqual([
    `${at(0.001)},,EUR,7,opening balance,,,`,
    `${at(3)},-7,EUR,0,set aside for deal d1,${other},order-9,tx3`,
    `${at(5)},,EUR,0,closing balance,,,`,
    `${at(5)},,EUR,7,set aside for deals,,,`,
  ]);
  const [before, aside, ...closing] = await lines('--since', at(5));
  expect([before, aside]).toEqual([`${at(5)},,EUR,0,opening balance,,,`, `${at(5)},,EUR,7,set aside for deals,,,`]);
  expect(closing).toEqual([expect.stringMatching(/,,EUR,0,closing balance,,,$/)]);
  const answer = opening;
  const decider = await startStubServer(() => answer);
  opening = failure('NOT_FOUND', -32004);
  const remote = await lines('--until', at(5), '--other', decider.url);
  await decider.close();
  expect(remote[1], 'another ledger decides the deal').toContain(',order-9,');
  opening = failure('BUSY');
  expect((await statement('--until', at(5))).stderr).toMatch(/^error: BUSY: /);
  deals = {};
});

it('fails rather than leave out stakes if the node does not tell their token', async () => {
  const rpc = rpcClient({ urls: [node.url] });
  const busy = { code: 'BUSY', message: '', hint: '' };
  const call: Rpc['call'] = async (method, params) =>
    method === 'state_get' && JSON.stringify(params).includes('staking') ? err(busy) : rpc.call(method, params);
  await expect(statementOf(contextWith({ ...rpc, call }), me as Address, {})).rejects.toMatchObject({ code: 'BUSY' });
});

it('is empty for a time before the ledger, and refused for the future', async () => {
  [final, from] = [9, 1];
  expect((await statement('--until', at(-1), '--json')).json()).toMatchObject({ tokens: [], complete: true });
  expect((await statement('--since', at(1_000))).stderr).toMatch(/^error: USAGE: .+ is in the future; /);
});

it('is refused if the network follows later rules, which may change balances in ways that are not known here', async () => {
  rulesVersion++;
  expect((await statement()).stderr).toMatch(/^error: RULES_TOO_NEW: .+ install a newer release/);
  rulesVersion--;
});
