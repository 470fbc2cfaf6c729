/** The histories that `record.ts` records. The test reads only the recording. */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { admit, retract } from '../../../modules/supply/rules/admit.ts';
import {
  attach,
  commission,
  declared,
  detach,
  inspect,
  pack,
  receive,
  ship,
  transform,
  unpack,
} from '../../modules/supply/rules/event-builders.ts';
import { at } from '../../modules/supply/rules/harness.ts';
import { amount, LOT, PALLET, SERIAL } from '../../modules/supply/rules/ids.ts';
import { crate, range } from '../../modules/supply/rules/recall-searches.ts';
import { randomOf } from '../../support/random.ts';
import { alice, bob, clerk, op } from '../../unit/ledger/fixtures.ts';
import { type Author, maker, trader } from './author.ts';

export type Story = (author: Author) => void;

const PRODUCT = 'urn:epc:idpat:sgtin:4012345.022222.*';
const CRATES = 'urn:epc:idpat:grai:4012345.55555.*';
const bottle = (serial: number): string => `urn:epc:id:sgtin:4012345.022222.${serial}`;
const bottleOf = (lot: string, serial: number): string => `https://id.gs1.org/01/04012345222227/10/${lot}/21/${serial}`;
/** A lot of another product. */
const RAW = (lot: string): string => `urn:epc:class:lgtin:4012345.033333.${lot}`;
const RAW_PRODUCT = 'urn:epc:idpat:sgtin:4012345.033333.*';
const inLot = (lot: string) => ({ ilmd: { 'cbvmda:lotNumber': lot } });
const run = (number: number) => ({ transformationID: `urn:epc:id:gdti:4012345.55555.${number}` });

const isItem = (id: string): boolean => !/^urn:epc:(class|idpat):/.test(id);
const itemsIn = (ids: readonly string[]): string[] => ids.filter(isItem);
const amountsIn = (ids: readonly string[], quantity?: number) =>
  ids.filter(id => !isItem(id)).map(id => amount(id, quantity));

const create = (hour: number, ...ids: string[]): Bytes =>
  commission(hour, itemsIn(ids), { quantityList: amountsIn(ids, 500) });
const put = (hour: number, container: string, ...ids: string[]): Bytes =>
  pack(hour, container, itemsIn(ids), { childQuantityList: amountsIn(ids, 1) });
const make = (hour: number, from: readonly string[], to: readonly string[], more = {}): Bytes =>
  transform(hour, itemsIn(from), itemsIn(to), {
    inputQuantityList: amountsIn(from, 1),
    outputQuantityList: amountsIn(to, 50),
    ...more,
  });
const recall = (hour: number, ...ids: string[]): Bytes =>
  inspect(hour, itemsIn(ids), { quantityList: amountsIn(ids), disposition: 'recalled' });
const end = (hour: number, ...ids: string[]): Bytes =>
  inspect(hour, itemsIn(ids), { quantityList: amountsIn(ids), persistentDisposition: { unset: ['recalled'] } });

/** Short ones, which are recorded under each version. */
export const STORIES: Readonly<Record<string, Story>> = {
  ingredients(a) {
    const [milk, salt, curd, cheese, other] = [RAW('milk'), RAW('salt'), LOT('curd'), LOT('cheese'), LOT('other')];
    const all = [milk, curd, cheese, other, SERIAL(1), PALLET(1), PRODUCT, RAW_PRODUCT, SERIAL(99), 'no id'];
    a.record(maker, create(0, milk, salt, other), make(1, [milk], [curd]), make(2, [curd, salt], [cheese]));
    a.record(maker, make(3, [cheese, salt], [SERIAL(1)]), put(4, PALLET(1), SERIAL(1), cheese), recall(5, milk));
    a.ask(all);
    a.attempt(trader, make(6, [milk], [other]));
    a.ask([other], [null, 'org0', 'org1']);
    a.record(trader, recall(7, RAW_PRODUCT));
    a.ask(all, ['org1', '', 'no/member']);
  },

  'nested containers'(a) {
    const pallets = range(7).map(PALLET);
    const all = [SERIAL(1), SERIAL(2), SERIAL(3), LOT('A'), LOT('B'), pallets[0]!, pallets[3]!, pallets[6]!];
    a.record(maker, create(0, SERIAL(1), SERIAL(2), SERIAL(3), LOT('A'), LOT('B')));
    a.record(maker, put(1, pallets[0]!, SERIAL(1), LOT('A')), attach(1, SERIAL(2), [SERIAL(3)]));
    a.record(maker, pack(1, pallets[0]!, [], { childQuantityList: [amount(LOT('B'))] }));
    for (const i of range(6)) a.record(maker, put(2 + i, pallets[i + 1]!, pallets[i]!));
    a.record(maker, put(9, pallets[3]!, SERIAL(2)), recall(10, SERIAL(3)));
    a.ask(all);
    a.record(maker, detach(11, SERIAL(2), [SERIAL(3)]), unpack(12, pallets[4]!, []), recall(13, LOT('B')));
    a.ask(all);
    a.record(maker, end(14, LOT('B')), recall(15, pallets[6]!));
    a.ask(all);
  },

  'a crate at different times'(a) {
    const trips = range(11);
    a.record(maker, create(0, crate(1), ...trips.map(SERIAL), LOT('A')));
    for (const i of trips) {
      a.record(maker, put(4 * i + 1, crate(1), SERIAL(i), ...(i % 3 === 0 ? [LOT('A')] : [])));
      a.record(maker, put(4 * i + 2, PALLET(i % 4), crate(1)), unpack(4 * i + 3, PALLET(i % 4), []));
      // Every other trip ends at the moment at which the next begins.
      a.record(maker, unpack(4 * i + 4 + (i % 2), crate(1), []));
    }
    const all = [SERIAL(0), SERIAL(1), SERIAL(5), LOT('A'), crate(1), PALLET(0), PALLET(1), PALLET(2), CRATES];
    a.record(maker, recall(50, PALLET(1)));
    a.ask(all);
    a.record(maker, end(51, PALLET(1)), recall(52, SERIAL(6)), declared(unpack(44, crate(1), [])));
    a.ask(all);
  },

  cycles(a) {
    const crates = range(12).map(crate);
    const [x, y] = [crate('x'), crate('y')];
    a.record(maker, create(0, x, y, ...crates, LOT('A')), put(1, x, y), unpack(1, x, []), put(1, y, x));
    a.record(maker, unpack(1, y, []), put(2, x, y));
    // At one moment, a chain that is longer than containers can be nested.
    for (const i of range(11)) a.record(maker, put(3, crates[i + 1]!, crates[i]!), unpack(3, crates[i + 1]!, []));
    a.record(maker, make(4, [LOT('A')], [LOT('B')]), make(5, [LOT('B')], [LOT('A')]));
    a.record(maker, make(6, [LOT('B')], [LOT('B'), LOT('C')], run(1)), make(7, [LOT('C')], [LOT('A')], run(1)));
    const all = [x, y, ...[0, 1, 2, 3, 11].map(crate), LOT('A'), LOT('B'), LOT('C')];
    a.ask(all, [null]);
    a.record(maker, recall(8, crates[10]!, y, LOT('C')));
    a.ask(all, [null]);
  },

  'recalls that end'(a) {
    const members = [null, 'org0', 'org1', 'org2'];
    const stated = recall(5, SERIAL(1));
    a.record(maker, create(0, SERIAL(1), SERIAL(2)), stated, end(5, SERIAL(1)), end(4, SERIAL(1)));
    const changes = [
      [trader, stated],
      [clerk, stated],
      [maker, declared(stated)],
      [trader, end(6, SERIAL(1))],
      [clerk, end(6, SERIAL(1))],
      [trader, declared(end(6, SERIAL(1)))],
      [maker, recall(7, SERIAL(1))],
      [bob, declared(recall(7, SERIAL(1)))],
      [alice, declared(stated, { reason: 'did_not_occur' })],
    ] as const;
    for (const [by, event] of changes) {
      a.attempt(by, event);
      a.ask([SERIAL(1)], members);
    }
    // More statements than the first two listings return.
    for (const i of range(21)) a.record(maker, recall(10 + 2 * i, SERIAL(2)), recall(11 + 2 * i, SERIAL(2)));
    for (const i of range(10)) a.record(maker, end(60 + i, SERIAL(2)));
    for (const i of range(9, 1)) a.record(maker, declared(end(60 + i, SERIAL(2))));
    a.ask([SERIAL(2)], [null]);
  },

  'inputs that are declared an error'(a) {
    const inputs = range(5).map(i => RAW(`in${i}`));
    const using = (i: number): Bytes => make(1, [inputs[i]!], [], run(i));
    a.record(maker, create(0, ...inputs), recall(9, ...inputs), declared(using(3)));
    for (const i of range(5)) a.record(maker, using(i), make(2, [], [SERIAL(i)], run(i)));
    a.record(maker, declared(using(0)), declared(make(2, [], [SERIAL(4)], run(4))));
    a.record(bob, declared(using(1)));
    a.record(alice, declared(using(2)));
    for (const i of range(5)) a.record(maker, make(3, [], [SERIAL(10 + i)], run(i)));
    a.record(maker, put(4, PALLET(1), ...[0, 1, 10, 12, 14].map(SERIAL)));
    a.ask([...range(5), ...range(5, 10)].map(SERIAL), [null]);
    a.ask([PALLET(1)]);
  },

  'lots of items'(a) {
    const all = [LOT('A'), LOT('B'), LOT('C'), LOT('D'), bottle(1), bottle(7), PRODUCT];
    const admitting = (lot: string, ...serials: number[]) =>
      op(admit, { heldSince: Date.parse(at(0)), ids: serials.map(serial => bottleOf(lot, serial)), amounts: [] });
    a.send(maker, admitting('A', 0));
    const admission = a.send(maker, admitting('D', 20, 21)).id;
    a.record(maker, create(0, RAW('1'), RAW('2'), bottle(7), bottle(8)));
    a.record(maker, make(1, [RAW('1')], [1, 2, 3].map(bottle), inLot('A')));
    a.record(maker, make(2, [RAW('2')], [4, 5].map(bottle), inLot('A')), inspect(3, [bottleOf('B', 7)]));
    a.record(maker, commission(3, [bottle(6)], { ...inLot('C'), quantityList: [amount(LOT('C'), 1)] }));
    a.attempt(trader, commission(4, [bottleOf('B', 8)]));
    a.attempt(trader, commission(4, [bottleOf('A', 8)]));
    for (const ids of [
      [bottle(8)],
      [RAW('1'), bottle(6), bottle(20)],
      [RAW('2'), bottle(21)],
      [bottle(0), bottle(7)],
    ]) {
      a.record(maker, recall(5, ...ids));
      a.ask(all);
    }
    a.send(maker, op(retract, { admission }));
    a.ask([LOT('D'), bottle(20)]);
  },

  'a product without a lot number'(a) {
    const all = [SERIAL(1), SERIAL(2), PALLET(1), LOT('A')];
    a.record(maker, create(0, RAW('1'), RAW_PRODUCT), make(1, [RAW_PRODUCT], [SERIAL(1)]));
    a.record(maker, make(2, [RAW_PRODUCT], [bottleOf('A', 1)]), make(3, [RAW('1')], [RAW('2')]));
    a.record(maker, make(4, [RAW('1')], [RAW('2')]), put(5, PALLET(1), SERIAL(1)));
    a.record(maker, create(5, SERIAL(2)), put(6, SERIAL(2), RAW_PRODUCT));
    a.ask(all, [null]);
    a.record(maker, recall(7, RAW('2')));
    a.ask(all);
    a.record(trader, recall(8, RAW_PRODUCT));
    a.ask(all, ['org1']);
  },
};

/** Those that reach limits. */
export const LONG_STORIES: Readonly<Record<string, Story>> = {
  'more steps than allowed'(a) {
    const parts = range(5).map(part => range(210, 210 * part).map(SERIAL));
    for (const [i, part] of parts.entries()) a.record(maker, create(0, ...part), put(1, PALLET(i), ...part));
    a.record(maker, put(2, PALLET(5), ...range(5).map(PALLET)), recall(3, SERIAL(700)));
    a.ask([PALLET(5)]);
  },

  'long lists'(a) {
    const parts = range(3).map(part => range(250, 250 * part).map(SERIAL));
    for (const part of parts) a.record(maker, create(0, ...part), put(1, PALLET(1), ...part));
    a.record(maker, unpack(2, PALLET(1), []));
    // This weighs more than a contract gets for free in version 7.
    a.ask([PALLET(1)], [null]);
    a.record(maker, put(3, PALLET(1), ...range(50).map(SERIAL)), unpack(4, PALLET(1), []));
    a.ask([PALLET(1), SERIAL(0)], [null]);
  },

  'large lots'(a) {
    a.record(maker, create(0, RAW('1'), RAW('2')), make(1, [RAW('1')], range(90).map(bottle), inLot('A')));
    a.record(maker, commission(1, range(150, 100).map(bottle), inLot('B')), create(1, bottle(900), bottle(901)));
    a.record(maker, make(2, [RAW('2')], [bottleOf('C', 800), bottleOf('C', 801)]));
    // More claims to the lot of an item, and to its making, than are read.
    for (const i of range(17)) a.attempt(trader, commission(2 + i, [bottleOf('C', 900)]));
    for (const i of range(3))
      a.attempt(trader, make(2 + i, [RAW('2')], [bottleOf('C', 800), bottleOf('C', 801)], run(i)));
    a.record(maker, inspect(20, [bottleOf('C', 900)]), recall(21, RAW('1'), RAW('2'), bottle(900)));
    a.record(maker, recall(22, ...range(150, 100).map(bottle)));
    a.ask(['A', 'B', 'C'].map(LOT));
  },
};

/** Random events of three members about a few things, many of which conflict with the ledger. */
export function randomStory(seed: number): Story {
  const random = randomOf(seed);
  const items = [...range(4).map(SERIAL), bottle(1), bottle(2), bottle(3), 'https://example.com/a~b/c'];
  const made = [SERIAL(8), SERIAL(9), bottleOf('C', 4), bottleOf('C', 5)];
  const containers = [PALLET(1), PALLET(2), crate(1), crate(11), SERIAL(0)];
  const lots = [LOT('A'), LOT('B'), LOT('C'), RAW('A'), RAW('A-1')];
  const all = [...new Set([...items, ...made, ...containers, ...lots, PRODUCT, CRATES])];
  const some = (...ids: string[]): string[] => [
    ...new Set([random.pick(ids), ...random.list(2, () => random.pick(ids))]),
  ];
  const goods = (): string[] => some(...items, ...made, ...containers, ...lots.slice(1));
  const events = [
    create(0, ...range(4).map(SERIAL), bottle(3), crate(1), crate(11), LOT('B'), RAW('A'), RAW('A-1'), RAW_PRODUCT),
    commission(0, [bottle(1), bottle(2)], inLot('A')),
  ];
  const packing = (hour: number): Bytes => put(hour, random.pick(containers), ...goods().slice(0, 2));
  const making = (hour: number): Bytes =>
    make(
      hour,
      some(...lots.slice(3), LOT('B'), RAW_PRODUCT, random.pick(items)),
      some(...made, ...lots.slice(1)).slice(0, 2),
      random.pick([{}, run(1), run(2)]),
    );
  const kinds: readonly ((hour: number) => Bytes)[] = [
    packing,
    packing,
    packing,
    making,
    making,
    hour => unpack(hour, random.pick(containers), []),
    hour => unpack(hour, random.pick(containers), []),
    hour => pack(hour, random.pick(containers), [], { childQuantityList: [amount(random.pick(lots))] }),
    hour => random.pick([attach, attach, detach])(hour, random.pick(containers), [random.pick(items)]),
    hour => random.pick([recall, recall, end])(hour, random.pick(all)),
    hour => random.pick([inspect, commission])(hour, [bottleOf(random.pick(['A', 'B', 'C']), 1 + random.below(3))]),
    hour => random.pick([ship, receive])(hour, [random.pick(items)]),
    () => random.pick(events),
    () => declared(random.pick(events.slice(2).concat(events[1]!))),
    () => declared(events.at(-1)!),
  ];
  return a => {
    a.record(maker, ...events);
    for (const step of range(40)) {
      // Some events have the time of the one before, and some come late.
      events.push(random.pick(kinds)(5 + (step >> 1) - (random.oneIn(8) ? 3 : 0)));
      a.attempt(random.pick([maker, maker, maker, maker, maker, alice, trader, trader, bob, clerk]), events.at(-1)!);
    }
    a.ask(all, [null]);
    a.ask(some(...containers, ...lots), ['org1']);
  };
}
