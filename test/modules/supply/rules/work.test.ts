/** Events that cause much work, and large ones that the limits on accesses and weight must allow. */
import { describe, expect, test } from 'vitest';
import { BlockExecution } from '../../../../ledger/execute.ts';
import { nextState } from '../../../../ledger/next-state.ts';
import { RULES_VERSION_MAX } from '../../../../ledger/rules-version.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { admit } from '../../../../modules/supply/rules/admit.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import {
  account,
  alice,
  applyTransactions,
  bob,
  clerk,
  createTestLedger,
  op,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';
import {
  commission,
  declared,
  inspect,
  observePacked,
  pack,
  receive,
  sell,
  ship,
  transform,
  unpack,
} from './event-builders.ts';
import { GS1_CONTEXT } from './harness.ts';
import { amount, PALLET, SERIAL } from './ids.ts';

const times = <T>(length: number, make: (i: number) => T): T[] => Array.from({ length }, (_, i) => make(i));
const OTHERS = times(8, i => testAccount(1, 500 + i));

const WEIGHT_MAX = 250_000;
const capturing = (event: Bytes) => op(capture, { type: 'event', event, ignoreFields: [] });

function createLedger(version = RULES_VERSION_MAX) {
  const { rules, start } = createTestLedger(({ members }) => {
    for (const [i, each] of OTHERS.entries())
      members.push({
        id: `m${i}`,
        name: `m${i}`,
        roles: ['submit'],
        accounts: [account(each, 'submit')],
        gs1Prefixes: [],
      });
  }, version);
  let state = start;
  function send(sender: TestAccount, ...events: (Bytes | Operation)[]) {
    const time = state.header.time + 1;
    const execution = new BlockExecution(rules, state, time);
    const operations = events.map(each => ('kind' in each ? each : capturing(each)));
    const receipt = execution.applyTransaction(transaction(sender, operations));
    const work = execution.lastWork();
    state = nextState(rules, state, execution.finish(), { ...state.header, time });
    return { code: receipt.ok ? verdict(receipt.value) : receipt.error.code, ...work };
  }
  const record = (sender: TestAccount, ...events: Bytes[]) => expect(send(sender, ...events).code).toBe('ok');
  const upgrade = () => {
    state = { ...state, rulesVersion: RULES_VERSION_MAX };
  };
  return { send, record, upgrade };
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
  expect(send(clerk, ship(6, containers))).toMatchObject({ code: 'TOO_MUCH_WORK', weight: WEIGHT_MAX });
  record(clerk, ship(6, containers.slice(0, 1)));
});

/** Records 32 statements about each of the 800 things in a pallet that are checked when it moves. */
function recordStatedPallet({ record }: ReturnType<typeof createLedger>, fields = {}) {
  const levels = times(8, level => times(100, i => (level === 0 ? `urn:x:${i}` : PALLET(100 * level + i))));
  for (let level = 1; level < levels.length; level++)
    record(alice, ...levels[level]!.map((each, i) => pack(1, each, [levels[level - 1]![i]!])));
  record(alice, pack(2, PALLET(0), levels.at(-1)!));
  const set = ['recalled', 'stolen', 'destroyed', 'expired'];
  for (const each of OTHERS) record(each, inspect(3, levels.flat(), { persistentDisposition: { set }, ...fields }));
}

test.each([
  [5, 240_000],
  [6, 120_001],
])(
  'a pallet with the most statements about its contents can be moved, but not a hundred times at once: version %i',
  (version, accessesMax) => {
    const ledger = createLedger(version);
    const { send, record } = ledger;
    recordStatedPallet(ledger);
    // A copy without effect makes the ledger apply the true receipt twice, first on trial.
    record(alice, receive(5, [PALLET(0)]));
    record(alice, ship(4, [PALLET(0)]));
    record(bob, receive(5, [PALLET(0)]));
    const { code, accesses } = send(bob, ...times(100, i => receive(6 + i, [PALLET(0)])));
    expect(code).toBe('TOO_MUCH_WORK');
    expect(accesses).toBeLessThanOrEqual(accessesMax);
  },
);

test('statements in the longest records cannot make a pallet too heavy to move', () => {
  const ledger = createLedger();
  const word = `p:${'x'.repeat(254)}`;
  const context = [GS1_CONTEXT, { p: `urn:${'x'.repeat(250)}` }];
  recordStatedPallet(ledger, { '@context': context, bizStep: word, disposition: word, eventID: word.slice(0, 220) });
  const { code, weight } = ledger.send(alice, ship(4, [PALLET(0)]));
  expect(code).toBe('ok');
  expect(weight).toBeLessThan(WEIGHT_MAX / 2);
});

test.each([
  [5, 3_000],
  [6, 1_000],
  [7, 1_000],
])(
  '3,000 serial numbers can be commissioned and recalled at once; under version %i, %i can be sold from the deepest containers',
  (version, sold) => {
    const { record } = createLedger(version);
    const serials = times(3_000, SERIAL);
    record(alice, commission(1, serials));
    for (const i of [0, 1, 2]) record(alice, pack(2, PALLET(i), serials.slice(1_000 * i, 1_000 * (i + 1))));
    record(alice, pack(3, PALLET(3), times(3, PALLET)), ...times(6, i => pack(3, PALLET(i + 4), [PALLET(i + 3)])));
    record(alice, inspect(4, serials, { disposition: 'recalled' }));
    record(alice, sell(5, serials.slice(0, sold)));
    record(alice, declared(sell(5, serials.slice(0, sold))));
  },
);

test('each step in the life of a pallet with 1,000 items weighs less than half of the limit', () => {
  const { send } = createLedger();
  const serials = times(1_000, i => SERIAL(100_000_000_000 + i));
  for (const [sender, event] of [
    [alice, commission(1, serials, { ilmd: { 'cbvmda:lotNumber': 'A1' } })],
    [alice, pack(2, PALLET(1), serials)],
    [alice, observePacked(3, PALLET(1), serials, { bizStep: 'shipping' })],
    [bob, observePacked(4, PALLET(1), serials, { bizStep: 'receiving' })],
    [bob, unpack(5, PALLET(1), serials)],
    [bob, sell(6, serials)],
    [bob, declared(sell(6, serials))],
  ] as const) {
    const { code, weight } = send(sender, event);
    expect(code).toBe('ok');
    expect(weight).toBeLessThan(WEIGHT_MAX / 2);
  }
});

/** As long as an id can be, also when it is escaped for a key. */
const LONG = `https://example.com/${'~'.repeat(70)}${'x'.repeat(160)}`;
const WITH_LONG = { '@context': [GS1_CONTEXT, { p: LONG }] };

test('what was packed with the longest ids cannot be received by name all at once, but can be moved and emptied', () => {
  const { send, record, upgrade } = createLedger(5);
  const ids = times(2_000, i => `p:${i}`);
  const padded = { ...WITH_LONG, 'p:note': 'x'.repeat(60_000) };
  for (let i = 0; i < ids.length; i += 500)
    record(clerk, pack(1, `p:c${Math.floor(i / 1_000)}`, ids.slice(i, i + 500), padded));
  record(clerk, pack(2, 'p:d0', ['p:c0', 'p:c1'], padded));
  for (let level = 1; level < 7; level++) record(clerk, pack(2, `p:d${level}`, [`p:d${level - 1}`], padded));
  upgrade();
  const receipt = observePacked(3, 'p:d6', ids, { ...WITH_LONG, bizStep: 'receiving' });
  expect(send(clerk, receipt)).toMatchObject({ code: 'TOO_MUCH_WORK', weight: WEIGHT_MAX });
  record(clerk, unpack(4, 'p:c0', [], WITH_LONG));
  record(clerk, ship(5, ['p:d6'], WITH_LONG));
  record(bob, receive(6, ['p:d6'], WITH_LONG));
  record(bob, unpack(7, 'p:c1', [], WITH_LONG));
});

describe('work that is no access to the state', () => {
  const shortIds = (count: number) => times(count, i => `a:${i.toString(36)}`);
  let inputs = 0;
  const transformed = (count: number, transformationID: string) =>
    capturing(
      transform(
        1,
        times(count, () => `urn:epc:id:sgtin:7777777.011111.${inputs++}`),
        [],
        { transformationID },
      ),
    );
  const sorting = (i: number) => {
    const nested = times(4, () => 0).reduce(
      (inner: unknown) => ({ 'p:a': inner, 'p:b': '\uffee' }),
      times(290, () => 1),
    );
    return capturing(
      inspect(1, [`a:${i}`], { '@context': [GS1_CONTEXT, { p: `urn:${'x'.repeat(240)}` }], 'p:a': nested }),
    );
  };
  const admitting = op(admit, { heldSince: 0, ids: times(1_000, i => `urn:${'x'.repeat(100)}:${i}`), amounts: [] });

  /** Applies the operations as a block, so that test/rules records it. */
  function verdictOf(version: number, operations: Operation[]) {
    const { rules, start } = createTestLedger(undefined, version);
    return verdict(applyTransactions(rules, start, [transaction(alice, operations)]).receipts[0]!);
  }

  test.each<[string, Operation[]]>([
    ['an error declaration with 15,000 ids', [capturing(declared(inspect(1, shortIds(15_000))))]],
    ['15,000 ids in an extension', [capturing(inspect(1, ['a:1'], { 'example:a': shortIds(15_000) }))]],
    [
      '6,000 ids that a prefix makes long',
      [
        capturing(
          declared(
            inspect(
              1,
              times(6_000, i => `p:${i}`),
              WITH_LONG,
            ),
          ),
        ),
      ],
    ],
    ['a hundred events that each sort half a megabyte', times(100, sorting)],
    ['a long transformationID in 260 keys', [transformed(130, `urn:t:${'x'.repeat(250)}`)]],
    ['the same in ten events', times(10, () => transformed(13, `urn:t:${'x'.repeat(250)}`))],
  ])('fails from version 6 on: %s', (_, operations) => {
    expect([5, 6].map(version => verdictOf(version, operations))).toEqual(['ok', 'TOO_MUCH_WORK']);
  });

  test.each<[string, Operation[]]>([
    ['a transformationID of 100 characters with 1,000 inputs', [transformed(1_000, `urn:t:${'x'.repeat(94)}`)]],
    ['the longest transformationID with 30 inputs', [transformed(30, `urn:t:${'x'.repeat(250)}`)]],
    [
      'one thing, with the longest ids everywhere',
      [
        capturing(pack(1, 'p:1', ['p:2'], WITH_LONG)),
        capturing(transform(1, ['p:3'], [], { ...WITH_LONG, transformationID: 'p:4' })),
      ],
    ],
    ['opening stock of 1,000 ids', [admitting]],
  ])('is allowed: %s', (_, operations) => {
    expect(verdictOf(6, operations)).toBe('ok');
  });

  test('counts even if the input turns out to be invalid', () => {
    const { send } = createLedger();
    const ids = [...shortIds(999), 'no id'];
    for (const invalid of [inspect(1, ids), op(admit, { heldSince: 0, ids, amounts: [] })]) {
      const { code, weight } = send(alice, invalid);
      expect(code).toBe('BAD_ID');
      expect(weight).toBeGreaterThanOrEqual(20_000);
    }
  });

  test('ends a block, so that a proposer cannot fill one with error declarations', () => {
    const block = (version: number, count: number) => {
      const { rules, start } = createTestLedger(undefined, version);
      const declarations = times(count, i => transaction(clerk, [capturing(declared(inspect(i, shortIds(5_000))))]));
      return () => applyTransactions(rules, start, declarations);
    };
    expect(block(5, 3)).not.toThrow();
    expect(block(6, 2)).not.toThrow();
    expect(block(6, 3)).toThrow('BLOCK_FULL');
  });
});
