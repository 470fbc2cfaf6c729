import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { MODULES } from '../../../../app/rules.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { subscribe } from '../../../../client/rpc/subscribe.ts';
import { type BlockEvents, cursorAfterEvent, eventsFrom } from '../../../../gateways/follower/events.ts';
import { eventFilter } from '../../../../gateways/follower/filter.ts';
import { Follower } from '../../../../gateways/follower/follower.ts';
import { err, ok, unwrap } from '../../../../ledger/types/errors.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { type Ledger, startLedger, writeHistory } from './history.ts';

const scratch = temporaryDirectory();
const START = { height: 0, index: 0, lastBlock: null };
let ledger: Ledger;

beforeAll(async () => {
  ledger = await startLedger(join(scratch, 'net'));
  await writeHistory(ledger);
});
afterAll(() => ledger?.stop());

async function read(conditions = {}, from: BlockEvents['next'] = START, options = {}) {
  const signal = new AbortController().signal;
  const follower = await Follower.open({ rpc: ledger.rpc, follow: false, signal, ...options });
  const blocks = await Array.fromAsync(eventsFrom(follower, from, unwrap(eventFilter(conditions, MODULES))));
  return { blocks, events: blocks.flatMap(({ events }) => events) };
}

it('has the events that a subscription has, at the same positions', async () => {
  const { address } = ledger.alice;
  const { blocks } = await read();
  const filters = [
    [{}, {}],
    [{ accounts: [address] }, { concerns: address }],
    [
      { kinds: ['tokens.transferred'], accounts: [address] },
      { kind: 'tokens.transferred', concerns: address },
    ],
  ];
  for (const [conditions, filter] of filters) {
    const { events } = await read(conditions);
    expect(events).not.toEqual([]);
    const items = [];
    for await (const { item } of subscribe([ledger.rpcUrl], 'events', { from: '1:0', filter: filter! })) {
      items.push(item);
      if (items.length === events.length) break;
    }
    expect(events.map(({ time, data: { sender, ...data } }) => ({ time, ...data }))).toEqual(items);
    expect((await read(conditions)).blocks.map(({ next }) => next)).toEqual(blocks.map(({ next }) => next));
  }
  const kinds = (await read({ modules: ['kv'] })).events.map(({ type }) => type);
  expect(new Set(kinds)).toEqual(new Set(['quorate.kv.changed', 'quorate.kv.deleted']));
});

it('goes on after an event within its block, and after a block', async () => {
  const { blocks, events } = await read();
  expect(events[1]!.data.height).toBe(events[2]!.data.height);
  expect((await read({}, cursorAfterEvent(events[1]!.id)!)).events).toEqual(events.slice(2));
  expect((await read({}, blocks[3]!.next)).blocks).toEqual(blocks.slice(4));
  expect((await read({}, blocks.at(-1)!.next)).blocks).toEqual([]);
  expect(cursorAfterEvent('1:0')).toBeNull();
});

it('refuses another network, another history, unknown rules and a gap', async () => {
  const other = '0'.repeat(64);
  await expect(read({}, START, { genesisId: other })).rejects.toMatchObject({ code: 'OTHER_NETWORK' });
  for (const index of [0, 1])
    await expect(read({}, { height: 2, index, lastBlock: other })).rejects.toMatchObject({ code: 'OTHER_HISTORY' });

  const changing = (change: (value: { header?: { height: number } }) => unknown) => ({
    rpc: { call: async (...args: Parameters<Rpc['call']>) => change(unwrap(await ledger.rpc.call(...args)) as object) },
  });
  const newer = changing(value => ok({ ...value, rulesVersion: 1_000 }));
  await expect(read({}, START, newer)).rejects.toMatchObject({ code: 'RULES_TOO_NEW' });
  const pruned = changing(value => (value.header?.height === 1 ? err({ code: 'PRUNED' }) : ok(value)));
  await expect(read({}, START, pruned)).rejects.toMatchObject({ code: 'PRUNED' });
  const withoutReceipts = changing(value => ok({ ...value, transactions: [{ receipt: null }] }));
  await expect(read({}, START, withoutReceipts)).rejects.toMatchObject({ code: 'PRUNED' });
});

it.each([
  [{ modules: ['token'] }, 'did you mean tokens?'],
  [{ kinds: ['tokens.transfered'] }, 'did you mean tokens.transferred?'],
  [{ modules: ['kv'], kinds: ['tokens.transferred'] }, 'name only kinds, or only modules'],
  [{ accounts: ['qr1mistyped'] }, 'copy the whole address, which begins with qr1 or 0x'],
])('refuses the filter %j', (conditions, hint) => {
  expect(eventFilter(conditions, MODULES)).toMatchObject({ error: { code: 'INVALID_PARAMS', hint } });
});
