/** Short events that cause much work, and large ones that the limit on accesses must allow. */
import { expect, test } from 'vitest';
import { BlockExecution } from '../../../../../ledger/execute.ts';
import { capture } from '../../../../../ledger/modules/supply/capture.ts';
import { nextState } from '../../../../../ledger/next-state.ts';
import type { Bytes } from '../../../../../ledger/types/bytes.ts';
import {
  account,
  alice,
  bob,
  clerk,
  createTestLedger,
  op,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../../fixtures.ts';
import { commission, declared, inspect, pack, receive, sell, ship } from './event-builders.ts';
import { amount, PALLET, SERIAL } from './ids.ts';

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const OTHERS = times(8, i => testAccount(1, 500 + i));

function createLedger() {
  const { rules, start } = createTestLedger(({ members }) => {
    for (const [i, each] of OTHERS.entries())
      members.push({
        id: `m${i}`,
        name: `m${i}`,
        roles: ['submit'],
        accounts: [account(each, 'submit')],
        gs1Prefixes: [],
      });
  });
  let state = start;
  function send(sender: TestAccount, ...events: Bytes[]) {
    const time = state.header.time + 1;
    const execution = new BlockExecution(rules, state, time);
    const operations = events.map(event => op(capture, { type: 'event', event, ignoreFields: [] }));
    const receipt = execution.applyTransaction(transaction(sender, operations));
    state = nextState(rules, state, execution.finish(), { ...state.header, time });
    return { code: receipt.ok ? verdict(receipt.value) : receipt.error.code, ...execution.lastWork() };
  }
  const record = (sender: TestAccount, ...events: Bytes[]) => expect(send(sender, ...events).code).toBe('ok');
  return { send, record };
}

test('taking many full containers from another member is stopped early, and one can be taken', () => {
  const { send, record } = createLedger();
  const containers = times(10, i => `urn:x:${i}`);
  const stocks = (quantity: number) =>
    times(1_000, i => amount(`urn:epc:class:lgtin:7777777.077777.${i % 100}`, quantity, `U${Math.floor(i / 100)}`));
  record(clerk, receive(1, [], { quantityList: stocks(containers.length) }));
  for (const each of containers) record(clerk, pack(2, each, [], { childQuantityList: stocks(1) }));
  record(clerk, ship(3, containers));
  record(bob, receive(4, containers));
  record(clerk, receive(5, containers));
  const { code, accesses } = send(clerk, ship(6, containers));
  expect(code).toBe('TOO_MUCH_WORK');
  expect(accesses).toBeLessThan(201_000);
  record(clerk, ship(6, containers.slice(0, 1)));
});

test('a pallet with the most statements about its contents can be moved, but not a hundred times at once', () => {
  const { send, record } = createLedger();
  const levels = times(8, level => times(100, i => (level === 0 ? `urn:x:${i}` : PALLET(100 * level + i))));
  for (let level = 1; level < levels.length; level++)
    record(alice, ...levels[level]!.map((each, i) => pack(1, each, [levels[level - 1]![i]!])));
  record(alice, pack(2, PALLET(0), levels.at(-1)!));
  const set = ['recalled', 'stolen', 'destroyed', 'expired'];
  for (const each of OTHERS) record(each, inspect(3, levels.flat(), { persistentDisposition: { set } }));
  // A copy without effect makes the ledger apply the true receipt twice, first on trial.
  record(alice, receive(5, [PALLET(0)]));
  record(alice, ship(4, [PALLET(0)]));
  record(bob, receive(5, [PALLET(0)]));
  const { code, accesses } = send(bob, ...times(100, i => receive(6 + i, [PALLET(0)])));
  expect(code).toBe('TOO_MUCH_WORK');
  expect(accesses).toBeLessThan(240_000);
});

test('the longest list of serial numbers can be recalled and sold from the deepest containers', () => {
  const { record } = createLedger();
  const serials = times(3_000, SERIAL);
  record(alice, commission(1, serials));
  record(alice, ...times(3, i => pack(2, PALLET(i), serials.slice(1_000 * i, 1_000 * (i + 1)))));
  record(alice, pack(3, PALLET(3), times(3, PALLET)), ...times(6, i => pack(3, PALLET(i + 4), [PALLET(i + 3)])));
  record(alice, inspect(4, serials, { disposition: 'recalled' }));
  record(alice, sell(5, serials));
  record(alice, declared(sell(5, serials)));
});
