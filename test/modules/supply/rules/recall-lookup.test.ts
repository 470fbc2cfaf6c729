import { expect, it } from 'vitest';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { nearestRecalls, recallsOf } from '../../../../modules/supply/queries/recall-answers.ts';
import { type Id, parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { attach, commission, declared, detach, inspect, pack, transform, unpack } from './event-builders.ts';
import { captureAll, event, hashOf, type Ledger } from './harness.ts';
import { amount, CRATE, LOT, PALLET, SERIAL } from './ids.ts';
import { ledgerWith } from './recall-searches.ts';

const RECALLED = { disposition: 'recalled' };
const CLASS = 'urn:epc:idpat:sgtin:4012345.022222.*';
const idIn = (text: string): Id => {
  const id = parseId(text);
  if (!id.ok) throw new Error(id.error.code);
  return id.value;
};
const uriOf = (text: string): string => idIn(text).uri;
const ofLot = (serial: string, lot: string): string => `https://id.gs1.org/01/04012345222227/10/${lot}/21/${serial}`;

const recalls = (ledger: Pick<Ledger, 'reader'>, text: string, limit = 50) =>
  runToCompletion(recallsOf(ledger.reader, idIn(text)).page(null, limit));
const concerns = (ledger: Ledger, text: string): readonly string[] =>
  recalls(ledger, text)!.items.map(each => `${each.concern} ${each.id.replace('https://id.gs1.org/', '')}`);

const recallLot = (hour: number, epcClass: string, quantity?: number) =>
  event(hour, { bizStep: 'holding', ...RECALLED, quantityList: [amount(epcClass, quantity)] });

it('finds recalls of a thing itself, its lot, its class, and what it was made from', () => {
  const ledger = ledgerWith(
    commission(1, [ofLot('1', 'BAD'), ofLot('2', 'GOOD'), SERIAL(9)]),
    transform(2, [ofLot('1', 'BAD')], [SERIAL('jar')]),
    recallLot(3, LOT('BAD')),
    inspect(3, [SERIAL(9)], RECALLED),
  );
  expect(concerns(ledger, ofLot('1', 'BAD'))).toEqual(['itsLot 01/04012345222227/10/BAD']);
  expect(concerns(ledger, ofLot('2', 'GOOD'))).toEqual([]);
  expect(concerns(ledger, SERIAL('jar'))).toEqual(['madeFrom 01/04012345222227/10/BAD']);
  expect(concerns(ledger, SERIAL(9))).toEqual(['itself 01/04012345111118/21/9']);
  captureAll(ledger, [['acme', recallLot(4, CLASS)]]);
  expect(concerns(ledger, ofLot('2', 'GOOD'))).toEqual(['itsClass 01/04012345222227']);
  expect(concerns(ledger, LOT('GOOD'))).toEqual(['itsClass 01/04012345222227']);
  expect(concerns(ledger, SERIAL('jar'))).toHaveLength(2);
});

it('finds the recall of a lot that was packed without a quantity, at any depth', () => {
  const some = { childQuantityList: [amount(LOT('BAD'))] };
  const mistaken = pack(2, PALLET(2), [], some);
  const ledger = ledgerWith(
    commission(1, [], { quantityList: [amount(LOT('BAD'))] }),
    pack(2, CRATE, [], some),
    pack(3, PALLET(1), [CRATE]),
    mistaken,
    declared(mistaken),
    recallLot(4, LOT('BAD')),
  );
  const found = [CRATE, PALLET(1), PALLET(2)].map(each => concerns(ledger, each));
  expect(found).toEqual([['contains 01/04012345222227/10/BAD'], ['contains 01/04012345222227/10/BAD'], []]);
});

it('finds recalls that concern items of a lot, even if no event names the lot', () => {
  const ledger = ledgerWith(
    commission(1, [SERIAL('apple'), SERIAL('chip')]),
    transform(2, [SERIAL('apple')], [ofLot('1', 'B'), ofLot('2', 'B')]),
    commission(2, [ofLot('3', 'PHONES'), ofLot('4', 'OTHERS')]),
    attach(3, ofLot('3', 'PHONES'), [SERIAL('chip')]),
  );
  const lots = () => ['B', 'PHONES', 'OTHERS'].map(lot => concerns(ledger, LOT(lot)));
  expect(lots()).toEqual([[], [], []]);
  captureAll(ledger, [['acme', inspect(4, [SERIAL('apple'), SERIAL('chip')], RECALLED)]]);
  expect(lots()).toEqual([['allItems 01/04012345111118/21/apple'], ['allItems 01/04012345111118/21/chip'], []]);
  const good = [commission(5, [ofLot('5', 'B')]), commission(5, [], { quantityList: [amount(LOT('PHONES'), 2)] })];
  captureAll(
    ledger,
    good.map(each => ['acme', each]),
  );
  expect(lots()).toEqual([['itemsOfIt 01/04012345111118/21/apple'], ['itemsOfIt 01/04012345111118/21/chip'], []]);
});

it('finds the one affected lot of a product with hundreds of items, and no recall of another such product', () => {
  const many = (lot: string) => Array.from({ length: 150 }, (_, i) => ofLot(`${lot}${i}`, lot));
  const ledger = ledgerWith(
    commission(1, [...Array.from({ length: 150 }, (_, i) => SERIAL(i)), ...many('A')]),
    commission(1, [], { quantityList: [amount('urn:epc:class:lgtin:4012345.033333.MILK', 5)] }),
    transform(2, [], many('B'), { inputQuantityList: [amount('urn:epc:class:lgtin:4012345.033333.MILK', 5)] }),
    recallLot(3, 'urn:epc:class:lgtin:4012345.033333.MILK'),
  );
  const things = [CLASS, LOT('B'), LOT('A'), 'urn:epc:idpat:sgtin:4012345.011111.*'];
  const milk = '01/04012345333336/10/MILK';
  expect(things.map(id => concerns(ledger, id))).toEqual([[`itemsOfIt ${milk}`], [`allItems ${milk}`], [], []]);
});

it('finds recalls of a lot with more items than a query may read', () => {
  const ledger = ledgerWith(
    commission(1, [SERIAL('apple'), ofLot('1', 'B'), ofLot('2', 'B'), ofLot('3', 'C')]),
    transform(2, [], [], {
      inputQuantityList: [amount('urn:epc:idpat:sgtin:4012345.011111.*', 9)],
      outputQuantityList: [amount(LOT('B'), 9)],
    }),
    inspect(3, [SERIAL('apple'), ofLot('2', 'B'), ofLot('3', 'C')], RECALLED),
  );
  const prefix = 'supply/lot/01~04012345222227~10~B/';
  const [first] = ledger.reader.list(prefix, null, 1);
  const endless: Reader = {
    ...ledger.reader,
    list: (prefixRead, after, limit) =>
      prefixRead === prefix
        ? Array.from({ length: limit }, () => first!)
        : ledger.reader.list(prefixRead, after, limit),
  };
  expect(concerns({ ...ledger, reader: endless }, LOT('B'))).toEqual([
    'itemsOfIt 01/04012345222227/21/2',
    'perhaps 01/04012345111118/21/apple',
  ]);
});

it('follows the common history of the items of a lot only once', () => {
  const bottles = Array.from({ length: 48 }, (_, i) => ofLot(`${i}`, 'B'));
  const ledger = ledgerWith(
    commission(1, [SERIAL('apple')]),
    transform(2, [SERIAL('apple')], bottles),
    ...[0, 1, 2, 3].map(i => pack(3, PALLET(i), bottles.slice(12 * i, 12 * i + 12))),
    pack(4, CRATE, [0, 1, 2, 3].map(PALLET)),
  );
  const steps = recallsOf(ledger.reader, idIn(LOT('B'))).page(null, 50);
  let looks = 0;
  while (!steps.next().done) looks += 1;
  expect(looks / bottles.length).toBeLessThan(5);
});

it('finds recalls of every lot that the maker has assigned a thing to', () => {
  const wrong = inspect(4, [ofLot('1', 'WRONG')]);
  const ledger = ledgerWith(
    commission(1, [ofLot('1', 'A')]),
    event(1, { action: 'ADD', quantityList: [amount(LOT('MILK'), 9)] }),
    transform(2, [], [], { inputQuantityList: [amount(LOT('MILK'), 9)], outputQuantityList: [amount(LOT('B'), 9)] }),
    inspect(3, [ofLot('1', 'B')]),
    wrong,
    ...['MILK', 'WRONG'].map(lot => recallLot(5, LOT(lot))),
  );
  const milk = 'madeFrom 01/04012345222227/10/MILK';
  expect(concerns(ledger, ofLot('1', 'A'))).toEqual(['itsLot 01/04012345222227/10/WRONG', milk]);
  const named = ledger.dump(/^supply\/lots\//);
  captureAll(ledger, [['acme', declared(wrong)]]);
  expect(concerns(ledger, ofLot('1', 'A'))).toEqual([milk]);
  expect(Object.keys(named)).toHaveLength(2);
  expect(Object.keys(ledger.dump(/^supply\/lots\//))).toHaveLength(1);
});

it('finds recalls of a container for its contents, and of present and former contents for the container', () => {
  const ledger = ledgerWith(
    commission(1, [SERIAL(1), SERIAL(2), SERIAL(3)]),
    pack(2, CRATE, [SERIAL(1), SERIAL(2)]),
    pack(3, PALLET(1), [CRATE]),
    inspect(4, [SERIAL(1)], RECALLED),
  );
  for (const container of [CRATE, PALLET(1)])
    expect(concerns(ledger, container)).toEqual(['contains 01/04012345111118/21/1']);
  expect(concerns(ledger, SERIAL(2))).toEqual([]);
  captureAll(ledger, [
    ['acme', unpack(5, CRATE, [SERIAL(1)])],
    // The disposition applies to the contents that the event names, not to the container.
    ['acme', pack(6, PALLET(2), [SERIAL(1)], RECALLED)],
  ]);
  expect(concerns(ledger, PALLET(1))).toEqual(['contained 01/04012345111118/21/1']);
  captureAll(ledger, [['acme', inspect(7, [PALLET(1)], RECALLED)]]);
  expect(concerns(ledger, SERIAL(2))).toEqual(['wasIn 00/040123450000000016']);
  expect(concerns(ledger, SERIAL(3))).toEqual([]);
  expect(concerns(ledger, PALLET(2))).toHaveLength(2);
});

it('applies the recall of a part to the whole, but not the recall of the whole to its parts', () => {
  const ledger = ledgerWith(
    commission(1, [SERIAL('chip'), SERIAL('phone')]),
    attach(2, SERIAL('phone'), [SERIAL('chip')]),
    inspect(3, [SERIAL('chip')], RECALLED),
  );
  expect(concerns(ledger, SERIAL('phone'))).toEqual(['contains 01/04012345111118/21/chip']);
  captureAll(ledger, [['acme', detach(4, SERIAL('phone'), [SERIAL('chip')])]]);
  expect(concerns(ledger, SERIAL('phone'))).toEqual([]);
  captureAll(ledger, [['acme', inspect(5, [SERIAL('phone')], RECALLED)]]);
  expect(concerns(ledger, SERIAL('chip'))).toEqual(['itself 01/04012345111118/21/chip']);
});

it('keeps a recall whatever other dispositions follow, until it is declared an error', () => {
  const first = inspect(2, [SERIAL(1)], { persistentDisposition: { set: ['recalled'] } });
  const second = inspect(3, [SERIAL(1)], RECALLED);
  const ledger = ledgerWith(
    commission(1, [SERIAL(1)]),
    second,
    first,
    inspect(4, [SERIAL(1)], { disposition: 'conformant' }),
  );
  const when = () => recalls(ledger, SERIAL(1))!.items.map(each => new Date(each.event.eventTime).getUTCHours());
  expect(when()).toEqual([2]);
  captureAll(ledger, [['acme', declared(first)]]);
  expect(when()).toEqual([3]);
  captureAll(ledger, [['acme', declared(second)]]);
  expect(when()).toEqual([]);
});

it('names the maker of a thing and its event first, even if others state an earlier recall', () => {
  const claimed = inspect(0, [SERIAL(1)], RECALLED);
  const byMaker = inspect(3, [SERIAL(1)], RECALLED);
  const ledger = ledgerWith(commission(1, [SERIAL(1)]));
  const found = () => recalls(ledger, SERIAL(1))!.items.map(({ members, event: { hash } }) => [hash, ...members]);
  captureAll(ledger, [
    ['beta', claimed],
    ['gamma', inspect(2, [SERIAL(1)], RECALLED)],
  ]);
  expect(found()).toEqual([[hashOf(claimed), 'beta', 'gamma']]);
  captureAll(ledger, [
    ['acme', byMaker],
    ['acme', inspect(4, [SERIAL(1)], RECALLED)],
  ]);
  expect(found()).toEqual([[hashOf(byMaker), 'acme', 'beta', 'gamma']]);
});

it('reports an uncertain recall for things made from the class of a recalled lot', () => {
  const some = { inputQuantityList: [amount(CLASS, 5)] };
  const ledger = ledgerWith(
    transform(1, [], [SERIAL('before')], some),
    event(2, { action: 'ADD', quantityList: [amount(LOT('BAD'), 100)] }),
    transform(3, [], [SERIAL('after')], some),
    recallLot(4, LOT('BAD')),
  );
  expect(concerns(ledger, SERIAL('before'))).toEqual([]);
  expect(concerns(ledger, SERIAL('after'))).toEqual(['perhaps 01/04012345222227/10/BAD']);
  expect(concerns(ledger, CLASS)).toEqual(['itemsOfIt 01/04012345222227/10/BAD']);
});

it('reports a certain recall for things made from the recalled lot, even if the class was used as well', () => {
  const some = { inputQuantityList: [amount(CLASS, 5), amount(LOT('BAD'), 5)] };
  const ledger = ledgerWith(
    event(1, { action: 'ADD', quantityList: [amount(LOT('BAD'), 100)] }),
    transform(3, [], [SERIAL('jar')], some),
    recallLot(4, LOT('BAD')),
  );
  expect(concerns(ledger, SERIAL('jar'))).toEqual(['madeFrom 01/04012345222227/10/BAD']);
});

it('returns the nearest recall for each thing of a list', () => {
  const ledger = ledgerWith(
    commission(1, [SERIAL(1), SERIAL(2)]),
    transform(2, [SERIAL(1)], [SERIAL(3)]),
    inspect(3, [SERIAL(1)], RECALLED),
  );
  const nearest = (uris: readonly string[]) => runToCompletion(nearestRecalls(ledger.reader, uris));
  expect(nearest([1, 2, 3].map(each => uriOf(SERIAL(each))))).toEqual(['itself', 'none', 'madeFrom']);
});

it('leaves unused reads of one thing in a list to those after it', () => {
  const ledger = ledgerWith(commission(1, [SERIAL(1), SERIAL(2)]), inspect(2, [SERIAL(1)], RECALLED));
  const [first, second] = [1, 2].map(each => uriOf(SERIAL(each))) as [string, string];
  const key = `supply/stay/01~04012345111118~21~2/00~040123450000000016/${'0'.repeat(64)}`;
  let rows = 30_000;
  const long: Reader = {
    ...ledger.reader,
    list(prefixRead, after, limit) {
      if (!key.startsWith(prefixRead)) return ledger.reader.list(prefixRead, after, limit);
      rows -= limit;
      return rows < 0 ? [] : Array.from({ length: limit }, () => ({ key, value: new Uint8Array() }));
    },
  };
  expect(runToCompletion(nearestRecalls(long, [first, second]))).toEqual(['itself', 'none']);
});

it('does not deny a recall if there is too much to read', () => {
  const ledger = ledgerWith(commission(1, [SERIAL(1)]), commission(1, [SERIAL(2)]), inspect(2, [SERIAL(2)], RECALLED));
  const prefix = `supply/stay/${uriOf(SERIAL(1)).replace('https://id.gs1.org/', '').replaceAll('/', '~')}/`;
  const container = '00~040123450000000016';
  // An item with an endless number of containments.
  const endless: Reader = {
    ...ledger.reader,
    list: (prefixRead, after, limit) =>
      prefixRead === prefix
        ? Array.from({ length: limit }, () => ({
            key: `${prefix}${container}/${'0'.repeat(64)}`,
            value: new Uint8Array(),
          }))
        : ledger.reader.list(prefixRead, after, limit),
  };
  expect(recalls({ reader: endless }, SERIAL(1))).toBeNull();
  expect(
    runToCompletion(
      nearestRecalls(
        endless,
        [1, 2].map(each => uriOf(SERIAL(each))),
      ),
    ),
  ).toEqual(['unknown', 'itself']);
  expect(recalls({ reader: endless }, SERIAL(2))!.items).toHaveLength(1);
});

it('ends a recall when the same member unsets the disposition, but not when another does', () => {
  const unset = (hour: number) => inspect(hour, [SERIAL(1)], { persistentDisposition: { unset: ['recalled'] } });
  const ledger = ledgerWith(
    commission(1, [SERIAL(1), SERIAL(2)]),
    inspect(2, [SERIAL(1), SERIAL(2)], RECALLED),
    unset(1),
  );
  captureAll(ledger, [['bolt', unset(4)]]);
  expect(concerns(ledger, SERIAL(1))).toHaveLength(1);
  const end = unset(5);
  captureAll(ledger, [['acme', end]]);
  expect(concerns(ledger, SERIAL(1))).toEqual([]);
  expect(concerns(ledger, SERIAL(2))).toHaveLength(1);
  captureAll(ledger, [['acme', declared(end)]]);
  expect(concerns(ledger, SERIAL(1))).toHaveLength(1);
  captureAll(ledger, [
    ['acme', unset(6)],
    ['acme', inspect(7, [SERIAL(1)], RECALLED)],
  ]);
  expect(concerns(ledger, SERIAL(1))).toHaveLength(1);
});

it('keeps and ends a recall separately for each member that recorded the same event', () => {
  const copied = inspect(2, [SERIAL(1)], RECALLED);
  const unset = (hour: number) => inspect(hour, [SERIAL(1)], { persistentDisposition: { unset: ['recalled'] } });
  const ledger = ledgerWith(commission(1, [SERIAL(1)]));
  const members = () => recalls(ledger, SERIAL(1))!.items.flatMap(each => each.members);
  captureAll(ledger, [
    ['bolt', copied],
    ['acme', copied],
  ]);
  expect(members()).toEqual(['acme', 'bolt']);
  captureAll(ledger, [['bolt', declared(copied)]]);
  expect(members()).toEqual(['acme']);
  // Both members end the recall; then one of them declares that an error.
  captureAll(ledger, [
    ['bolt', unset(3)],
    ['acme', unset(3)],
  ]);
  expect(members()).toEqual([]);
  captureAll(ledger, [['bolt', declared(unset(3))]]);
  expect(members()).toEqual([]);
  // The recall of acme is not ended by another member that records the same event.
  captureAll(ledger, [
    ['acme', unset(3)],
    ['acme', declared(unset(3))],
    ['bolt', unset(3)],
  ]);
  expect(members()).toEqual(['acme']);
});

it('reads nothing about the things of a list if the ledger has no recall', () => {
  const { reader } = ledgerWith(commission(1, [SERIAL(1)]));
  const prefixes: string[] = [];
  const watched: typeof reader = {
    ...reader,
    list(prefix, after, limit) {
      prefixes.push(prefix);
      return reader.list(prefix, after, limit);
    },
  };
  expect(runToCompletion(nearestRecalls(watched, [uriOf(SERIAL(1))]))).toEqual(['none']);
  expect(prefixes).toEqual(['supply/recalled/']);
});
