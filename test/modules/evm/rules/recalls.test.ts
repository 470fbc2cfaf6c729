/** Contracts are told the same about recalls as `supply item`, or nothing. */

import * as fc from 'fast-check';
import type { Abi } from 'viem';
import { describe, expect, it } from 'vitest';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { type Bytes, compareText } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { execute } from '../../../../modules/evm/api/checked-run.ts';
import { ownArtifact } from '../../../../modules/evm/cli/artifact.ts';
import { revertReasonOf } from '../../../../modules/evm/queries/runs.ts';
import { bytesOf, LEDGER_ADDRESS } from '../../../../modules/evm/rules/addresses.ts';
import type { Execution } from '../../../../modules/evm/rules/execution.ts';
import { INDEXED_KEYS_MAX, indexSupply } from '../../../../modules/evm/rules/index-supply.ts';
import { listedKeys } from '../../../../modules/supply/indexes/supply-index.ts';
import { type RecallAnswer, recallsOf } from '../../../../modules/supply/queries/recall-answers.ts';
import { capture, captureOrFlag } from '../../../../modules/supply/rules/capture.ts';
import { readId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { hadAmounts, LISTED_PREFIXES } from '../../../../modules/supply/rules/key-lists.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { segment } from '../../../../modules/supply/rules/state-keys.ts';
import { sized } from '../../../support/long.ts';
import { alice, bob, CHAIN_ID, clerk, op, rootOfOperations, type TestAccount } from '../../../unit/ledger/fixtures.ts';
import { attach, commission, declared, inspect, pack, transform, unpack } from '../../supply/rules/event-builders.ts';
import { amount, LOT, PALLET, SERIAL } from '../../supply/rules/ids.ts';
import { calling, createEvmLedger, dataOf, SIGNER } from './harness.ts';

const abi = ownArtifact('ILedger').abi as Abi;
const RECALLED = { disposition: 'recalled' };
const lots = (...ids: string[]) => ids.map(id => amount(id, 1));
const answerIn = ({ outcome, output }: Execution) =>
  outcome === 'success' ? output.at(-1) === 1 : (revertReasonOf(output) ?? outcome);

function start(rulesVersion: number) {
  const ledger = createEvmLedger(rulesVersion);
  const presentKeys = () => [...ledger.keys].filter(key => ledger.state.tree.get(key) !== null);

  /** What a node's index has. */
  function supplyIndex(): Reader {
    const { tree } = ledger.state;
    const rows = presentKeys()
      .flatMap(listedKeys)
      .sort(compareText)
      .map(key => ({ key, value: tree.get(key)! }));
    const under = (prefix: string) => rows.filter(({ key }) => key.startsWith(prefix));
    return {
      get: tree.get,
      list: (prefix, after, limit) =>
        under(prefix)
          .filter(({ key }) => after === null || key > after)
          .slice(0, limit),
      listBack: (prefix, before, limit) =>
        under(prefix)
          .filter(({ key }) => before === null || key < before)
          .reverse()
          .slice(0, limit),
    };
  }

  /** With `index`, it runs as a node's `eth_call` does. */
  function ask(id: string, member?: string, index?: Reader) {
    const { tree, rulesVersion } = ledger.state;
    const data = bytesOf(member ? dataOf(abi, 'isRecalledBy', id, member) : dataOf(abi, 'isRecalled', id));
    const block = { chainId: CHAIN_ID, height: 1, time: 1, limits: ledger.rules.limits, rulesVersion };
    const message = { from: SIGNER, to: LEDGER_ADDRESS, data, value: 0n, gasLimit: 2 ** 24, accessList: [] };
    return answerIn(
      runToCompletion(execute({ ...block, state: new Overlay(tree), ...(index && { supplyIndex: index }) }, message)),
    );
  }

  return {
    ledger,
    supplyIndex,
    ask,
    record(by: TestAccount, event: Bytes): string {
      const operation = ledger.state.rulesVersion < 6 ? capture : captureOrFlag;
      return ledger.send(by, op(operation, { type: 'event', event, ignoreFields: [] })).verdict;
    },
    upgrade(to: number): void {
      ledger.state = { ...ledger.state, rulesVersion: to };
    },
    index(): void {
      const keys = presentKeys().filter(key => LISTED_PREFIXES.some(prefix => key.startsWith(prefix)));
      while (keys.length > 0)
        ledger.send(alice, op(indexSupply, { keys: keys.splice(0, INDEXED_KEYS_MAX), isLast: false }));
      expect(ledger.send(alice, op(indexSupply, { keys: [], isLast: true })).verdict).toBe('ok');
    },
  };
}

describe('cheese of recalled milk', () => {
  const [MILK, CHEESE, OTHER] = ['milk', 'cheese', 'other'].map(LOT) as [string, string, string];
  const THINGS = [MILK, CHEESE, PALLET(1), OTHER];

  function startDairy(rulesVersion: number) {
    const dairy = start(rulesVersion);
    const events = [
      commission(1, [], { quantityList: lots(MILK, OTHER) }),
      transform(2, [], [], { inputQuantityList: lots(MILK), outputQuantityList: lots(CHEESE) }),
      pack(3, PALLET(1), [], { childQuantityList: lots(CHEESE) }),
      inspect(4, [], { quantityList: [amount(MILK)], ...RECALLED }),
    ];
    for (const event of events) expect(dairy.record(alice, event)).toBe('ok');
    return dairy;
  }

  it('is recalled, and so is its pallet', () => {
    const { ledger } = startDairy(7);
    expect(THINGS.map(id => ledger.read(LEDGER_ADDRESS, abi, 'isRecalled', id))).toEqual([true, true, true, false]);
    expect(['org0', 'org1'].map(by => ledger.read(LEDGER_ADDRESS, abi, 'isRecalledBy', CHEESE, by))).toEqual([
      true,
      false,
    ]);
  });

  it('leaves it open if only the flagged event of another member leads to the recall', () => {
    const { ask, record } = startDairy(7);
    record(bob, transform(5, [], [], { inputQuantityList: lots(MILK), outputQuantityList: lots(OTHER) }));
    expect([ask(OTHER), ask(CHEESE)]).toEqual(['RECALL_UNCERTAIN', true]);
  });

  it('is missed by transactions of version 6, but no node answers so', () => {
    const { ask, supplyIndex } = startDairy(6);
    expect(THINGS.map(id => ask(id))).toEqual([true, false, false, false]);
    const refused = 'RECALL_NEEDS_RULES_7';
    expect(THINGS.map(id => ask(id, undefined, supplyIndex()))).toEqual([true, refused, refused, false]);
  });

  it('is recalled by an event of version 5, once an administrator has indexed that', () => {
    const { ask, upgrade, index } = startDairy(5);
    upgrade(7);
    expect(ask(OTHER)).toBe('SUPPLY_NOT_INDEXED');
    index();
    expect(THINGS.map(id => ask(id))).toEqual([true, true, true, false]);
  });

  it('gets nothing from an index of keys that are listed already, or made up', () => {
    const { ledger, index, ask } = startDairy(7);
    const [key] = [...ledger.keys].filter(each => each.startsWith('supply/recalled/'));
    const madeUp = op(indexSupply, { keys: [key!.replace('milk', 'other')], isLast: true });
    expect([clerk, alice].map(by => ledger.send(by, madeUp).verdict)).toEqual(['NOT_AUTHORISED', 'ok']);
    const root = rootOfOperations(ledger.state.tree);
    index();
    expect(rootOfOperations(ledger.state.tree)).toBe(root);
    expect(ask(OTHER)).toBe(false);
  });
});

it.each([6, 7])('takes a lot for recalled once all its items are, unless it has amounts, after version %i', first => {
  const { record, ask, upgrade, index } = start(first);
  const bottle = (serial: number) => `urn:epc:id:sgtin:4012345.022222.${serial}`;
  record(alice, commission(1, [1, 2].map(bottle), { ilmd: { 'cbvmda:lotNumber': 'A' } }));
  record(alice, commission(1, [bottle(3)], { ilmd: { 'cbvmda:lotNumber': 'B' }, quantityList: lots(LOT('B')) }));
  upgrade(7);
  index();
  record(alice, inspect(2, [1, 3].map(bottle), RECALLED));
  expect(ask(LOT('A'))).toBe('RECALL_UNCERTAIN');
  record(bob, inspect(3, [bottle(2)], RECALLED));
  expect([ask(LOT('A')), ask(LOT('A'), 'org0'), ask(LOT('B'))]).toEqual([true, 'RECALL_UNCERTAIN', 'RECALL_UNCERTAIN']);
});

it('follows lists of several pages, and reverts for one that is too long', () => {
  const { ledger, record, ask } = start(7);
  const items = Array.from({ length: 900 }, (_, serial) => SERIAL(serial));
  const parts = [items.slice(0, 100), items.slice(100, 400), items.slice(400, 650), items.slice(650)];
  for (const [at, part] of parts.entries()) {
    expect(record(alice, commission(at, part))).toBe('ok');
    expect(record(alice, pack(at + 1, PALLET(at === 0 ? 1 : 2), part))).toBe('ok');
  }
  expect([ask(PALLET(1)), ask(PALLET(2)), ask(items[500]!)]).toEqual([false, 'TOO_MUCH_HISTORY', false]);
  record(alice, unpack(10, PALLET(1), []));
  record(alice, inspect(11, [items[0]!], RECALLED));
  expect(ledger.send(alice, calling(LEDGER_ADDRESS, dataOf(abi, 'isRecalled', PALLET(1)))).run.output).toMatch(/1$/);
});

describe('on random histories', () => {
  const PRODUCT = 'urn:epc:idpat:sgtin:4012345.022222.*';
  const BOTTLES = [1, 2].map(serial => `urn:epc:id:sgtin:4012345.022222.${serial}`);
  const ITEMS = [...[1, 2, 3].map(SERIAL), ...BOTTLES];
  const MADE = [4, 5].map(SERIAL);
  const PALLETS = [1, 2].map(PALLET);
  const LOTS = ['A', 'B', 'C'].map(LOT);
  const ALL = [...ITEMS, ...MADE, ...PALLETS, ...LOTS, PRODUCT];

  const some = (ids: readonly string[]) => fc.uniqueArray(fc.constantFrom(...ids), { maxLength: 2 });
  const things = some([...ITEMS, ...MADE, ...PALLETS]);
  const amounts = fc.array(
    fc.tuple(fc.constantFrom(...LOTS, ...LOTS, PRODUCT), fc.constantFrom(1, 1, undefined)).map(each => amount(...each)),
    { maxLength: 1 },
  );
  const statements = fc.constantFrom<object>(RECALLED, RECALLED, { persistentDisposition: { unset: ['recalled'] } });
  const runs = fc.constantFrom({}, { transformationID: 'urn:epc:id:gdti:4012345.55555.7' });

  /** Makes an event from its hour and the earlier ones. */
  type Step = (hour: number, earlier: readonly Bytes[]) => Bytes;
  const packing = fc
    .tuple(
      fc.constantFrom(pack, pack, unpack, attach),
      fc.constantFrom(...PALLETS, ...PALLETS, ITEMS[0]!),
      things,
      amounts,
    )
    .map(
      ([build, parent, children, childQuantityList]): Step =>
        hour =>
          build(hour, parent, children, { childQuantityList }),
    );
  const making = fc.tuple(some(ITEMS), some(MADE), amounts, amounts, runs).map(
    ([inputs, outputs, inputQuantityList, outputQuantityList, run]): Step =>
      hour =>
        transform(hour, inputs, outputs, { inputQuantityList, outputQuantityList, ...run }),
  );
  const stating = fc.tuple(fc.constantFrom(...ALL), statements).map(
    ([id, statement]): Step =>
      hour =>
        id.startsWith('urn:epc:id:')
          ? inspect(hour, [id], { ...statement })
          : inspect(hour, [], { quantityList: [amount(id)], ...statement }),
  );
  const assigning = fc.tuple(fc.constantFrom(1, 2), fc.constantFrom('B', 'C')).map(
    ([serial, lot]): Step =>
      hour =>
        inspect(hour, [`https://id.gs1.org/01/04012345222227/10/${lot}/21/${serial}`]),
  );
  const repeating = fc.tuple(fc.nat(), fc.boolean()).map(
    ([at, isError]): Step =>
      (_, earlier) => {
        const event = earlier[at % earlier.length]!;
        return isError ? declared(event) : event;
      },
  );
  const history = fc.array(
    fc.tuple(
      fc.constantFrom(alice, alice, alice, bob),
      fc.oneof(packing, packing, making, stating, assigning, repeating),
    ),
    { minLength: 8, maxLength: 20 },
  );

  const isCertain = ({ concern, unconfirmed }: RecallAnswer): boolean =>
    !unconfirmed && concern !== 'perhaps' && concern !== 'itemsOfIt';

  const keyOf = (id: string): string => segment(readId(id, 'id').uri);
  const isOfLot = (index: Reader, item: string, lot: string): boolean =>
    index.list(`supply/lot/${keyOf(lot)}/${keyOf(item)}`, null, 1).length > 0;

  /** null if `supply item` leaves it open, or marks it as unconfirmed. */
  function expectedOf(index: Reader, id: string, member?: string): boolean | null {
    const { items, next } = runToCompletion(recallsOf(index, readId(id, 'id')).page(null, 100))!;
    expect(next).toBeNull();
    const found = items.filter(({ members }) => member === undefined || members.some(each => each === member));
    const certain = found.filter(isCertain);
    if (certain.length === 0) return found.length > 0 && null;
    if (certain.some(({ concern }) => concern !== 'allItems')) return true;
    // A contract also counts amounts that were declared an error.
    if (hadAmounts(index, readId(id, 'id').uri)) return null;
    // The query does not say whether one member alone has recalled all items of a lot.
    if (member === undefined) return true;
    return BOTTLES.filter(item => isOfLot(index, item, id)).every(item => expectedOf(index, item, member)) || null;
  }

  it.each([5, 6, 7])('contracts agree with the query on a ledger that began with version %i', async first => {
    const seen = new Set<unknown>();
    const property = fc.property(history, fc.nat(7), (steps, upgradeAt) => {
      const { record, ask, upgrade, index, supplyIndex } = start(first);
      const events = [
        commission(0, ITEMS.slice(0, 3), { quantityList: LOTS.slice(0, 2).map(lot => amount(lot, 20)) }),
        commission(0, BOTTLES, { ilmd: { 'cbvmda:lotNumber': 'A' } }),
      ];
      for (const event of events) record(alice, event);
      for (const [at, [by, step]] of steps.entries()) {
        if (at === upgradeAt) upgrade(7);
        events.push(step(at + 1, events));
        record(by, events.at(-1)!);
      }
      if (first < 7) index();
      const reader = supplyIndex();
      // Without the history of a lot, a contract cannot tell whether it existed when its product was used.
      const hasDoubt = ['use', 'recalled'].every(
        family => reader.list(`supply/${family}/01~04012345222227${family === 'use' ? '/' : '~'}`, null, 1).length > 0,
      );
      for (const id of ALL)
        for (const member of [undefined, 'org1']) {
          const expected = expectedOf(reader, id, member);
          const answer = ask(id, member);
          seen.add(answer);
          // It cannot list the lots of a product.
          if (expected === false && id === PRODUCT) expect(answer).toBe('RECALL_UNCERTAIN');
          else if (expected === false && hasDoubt) expect([false, 'RECALL_UNCERTAIN'], id).toContain(answer);
          else expect(answer, id).toBe(expected ?? 'RECALL_UNCERTAIN');
        }
    });
    await fc.assert(property, { numRuns: sized(8, 150), seed: first });
    expect(seen).toEqual(new Set([true, false, 'RECALL_UNCERTAIN']));
  });
});
