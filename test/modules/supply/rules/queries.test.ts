import { describe, expect, it, test } from 'vitest';
import type { Page, StockLine } from '../../../../client/api.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Hash, MemberId } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { trace } from '../../../../modules/supply/queries/connected-trace.ts';
import { eventsOf, heightsOf, resolveEvent } from '../../../../modules/supply/queries/events.ts';
import { contentsPage, inbound, inventory } from '../../../../modules/supply/queries/inventory.ts';
import { isRecorded, itemOf } from '../../../../modules/supply/queries/item.ts';
import { lotsWith } from '../../../../modules/supply/queries/label-numbers.ts';
import type { Walk } from '../../../../modules/supply/queries/paged-walk.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { containments, containmentsByContainer } from '../../../../modules/supply/rules/items/containers.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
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
} from './event-builders.ts';
import { captureAll, code, createSupplyLedger, event, hashOf, type Ledger } from './harness.ts';
import {
  amount,
  BETA,
  BETAS,
  CRATE,
  FOREIGN,
  FOREIGN_LOT,
  GAMMAS,
  LOT,
  OUTSIDER,
  PALLET,
  PREFIXES,
  SERIAL,
  to,
} from './ids.ts';

const id = (text: string) => {
  const result = parseId(text);
  if (!result.ok) throw new Error(result.error.code);
  return result.value;
};
/** A canonical id without the domain, short enough to read. */
const short = (uri: string): string =>
  uri
    .replace('https://id.gs1.org/', '')
    .replace(/^01\/(\d{14})/, '$1')
    .replace(/^00\//, 'sscc ');
const MILK = short(id(LOT('MILK')).uri);
const BATCH = 'urn:epc:class:lgtin:4012345.033333.CHEESE';
const OWN = { transformationID: 'urn:epc:id:gdti:4012345.55555.1' };
const mixed = transform(4, [], [], {
  ...OWN,
  inputQuantityList: [amount(LOT('MILK'), 40, 'KGM')],
  outputQuantityList: [amount(BATCH, 10, 'KGM')],
});
const mistake = transform(5, [SERIAL(9)], [SERIAL(90)]);

/** Milk becomes cheese in two events of one transformation. The cheese is packed and shipped. */
function cheese() {
  const ledger = createSupplyLedger(PREFIXES);
  captureAll(ledger, [
    ['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('MILK'), 100, 'KGM')] })],
    ['acme', commission(1, [SERIAL('rennet'), SERIAL(9), SERIAL('jar')])],
    ['acme', transform(3, [SERIAL('rennet')], [], OWN)],
    ['acme', mixed],
    [
      'acme',
      commission(5, ['urn:epc:id:sgtin:4012345.033333.W1', 'urn:epc:id:sgtin:4012345.033333.W2'], {
        ilmd: { 'cbvmda:lotNumber': 'CHEESE' },
      }),
    ],
    ['acme', mistake],
    ['acme', declared(mistake)],
    ['acme', pack(6, PALLET(1), ['urn:epc:id:sgtin:4012345.033333.W1', SERIAL('jar')])],
    ['acme', pack(7, PALLET(2), [SERIAL(9)])],
    ['acme', ship(8, [PALLET(1)], to(BETA))],
    ['acme', ship(8, ['urn:epc:id:sgtin:4012345.033333.W2'], to(OUTSIDER))],
    ['acme', event(8, { bizStep: 'shipping', quantityList: [amount(BATCH, 4, 'KGM')], ...to(BETA) })],
    ['beta', receive(9, [PALLET(1)])],
    [
      'beta',
      transform(10, [], [BETAS('sandwich')], {
        inputQuantityList: [amount('urn:epc:idpat:sgtin:4000001.022222.*', 2)],
      }),
    ],
  ]);
  return ledger;
}

/** The items from all pages of a query, with `size` items per page. */
function all<T>(query: (cursor: string | null, limit: number) => Page<T>, size: number): readonly T[] {
  const items: T[] = [];
  let cursor: string | null = null;
  do {
    const page: Page<T> = query(cursor, size);
    expect(page.items.length).toBeLessThanOrEqual(size);
    items.push(...page.items);
    cursor = page.next;
    expect(items.length).toBeLessThan(1_000);
  } while (cursor !== null);
  return items;
}

describe('an item', () => {
  it('is found with its state and all events, in any spelling and in pages', () => {
    const ledger = cheese();
    const wheel = id('https://shop.example/01/04012345333336/21/W1?x=1');
    expect(itemOf(ledger.reader, wheel)).toMatchObject({
      id: 'https://id.gs1.org/01/04012345333336/21/W1',
      origin: 'commissioned',
      where: { status: 'held', member: 'beta', container: 'https://id.gs1.org/00/040123450000000016' },
      containers: ['https://id.gs1.org/00/040123450000000016'],
      lot: 'https://id.gs1.org/01/04012345333336/10/CHEESE',
    });
    captureAll(ledger, [['gamma', inspect(2, ['urn:epc:id:sgtin:4012345.033333.W1'])]]);
    const events = all((cursor, limit) => runToCompletion(eventsOf(ledger.reader, wheel, cursor, limit)), 1);
    expect(events.map(each => [each.bizStep?.split('-').at(-1), each.member])).toEqual([
      [undefined, 'acme'],
      ['commissioning', 'acme'],
      ['inspecting', 'gamma'],
    ]);
    expect(itemOf(ledger.reader, id(SERIAL('nothing')))).toBeNull();
  });

  it('has events that are found by hash, URI and alias', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const bytes = commission(1, [SERIAL(1)], { eventID: 'urn:uuid:1' });
    captureAll(ledger, [['acme', bytes]]);
    const hash = hashOf(bytes);
    for (const name of [hash, `ni:///sha-256;${hash}?ver=CBV2.0`, 'urn:uuid:1'])
      expect(resolveEvent(ledger.reader, name)).toEqual([hash]);
    expect(resolveEvent(ledger.reader, 'urn:uuid:2')).toEqual([]);
  });

  it('has events whose blocks are found even if a declaration came first', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const bytes = commission(1, [SERIAL(1)]);
    const heights = () => runToCompletion(heightsOf(ledger.reader, [hashOf(bytes)]));
    expect(heights()).toEqual([]);
    captureAll(ledger, [['acme', declared(bytes)]]);
    expect(heights()).toEqual([1]);
    captureAll(ledger, [['acme', bytes]]);
    expect(heights()).toEqual([2, 1]);
  });

  it('is known through an event that names it, and a lot through one of its items', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['acme', commission(1, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 'L1' } })]]);
    const lot = (name: string) => id(`urn:epc:class:lgtin:4012345.011111.${name}`);
    expect(itemOf(ledger.reader, lot('L1'))).toMatchObject({ type: 'lot', stock: [] });
    expect(runToCompletion(eventsOf(ledger.reader, lot('L1'), null, 1)).items).toEqual([]);
    const known = [id(SERIAL(1)), lot('L1'), id(SERIAL(2)), lot('L'), lot('L2')].map(each =>
      isRecorded(ledger.reader, each),
    );
    expect(known).toEqual([true, true, false, false, false]);
  });
});

describe('a trace', () => {
  const steps = (uri: string, direction: 'upstream' | 'downstream', size: number, ledger = cheese()) =>
    all((cursor, limit) => runToCompletion(trace(ledger.reader, id(uri), direction).page(cursor, limit))!, size).map(
      step => `${step.depth} ${short(step.id)} ${step.relation}${step.void ? ' void' : ''}`,
    );

  it.each([1, 2, 500])(
    'leads upstream to the inputs of all events of a transformation, with %i steps per page',
    size => {
      expect(steps('urn:epc:id:sgtin:4012345.033333.W1', 'upstream', size)).toEqual(
        [
          '0 04012345333336/21/W1 start',
          '1 04012345333336/10/CHEESE lot',
          `2 ${MILK} transformed`,
          '2 04012345111118/21/rennet transformed',
        ].sort((a, b) => Number(a[0]) - Number(b[0]) || (a < b ? -1 : 1)),
      );
    },
  );

  it('names each transformation by its id, or by the hash of its event', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const events = [1, 2, 3, 4].map(serial => transform(2, [SERIAL(serial)], [SERIAL(serial + 10)]));
    captureAll(ledger, [
      ['acme', commission(1, [0, 1, 2, 3, 4].map(SERIAL))],
      ['acme', transform(2, [SERIAL(0)], [SERIAL(10)], OWN)],
      ...events.map(each => ['acme', each] as const),
    ]);
    const named = [0, 1, 2, 3, 4].map(
      serial =>
        runToCompletion(trace(ledger.reader, id(SERIAL(serial)), 'downstream').page(null, 2))!.items[1]!.transformation,
    );
    expect(named).toEqual([id(OWN.transformationID).uri, ...events.map(hashOf)]);
  });

  it('leads downstream from an input to every product', () => {
    expect(steps(SERIAL('rennet'), 'downstream', 500)).toEqual([
      '0 04012345111118/21/rennet start',
      '1 04012345333336/10/CHEESE transformed',
      '2 04012345333336/21/W1 lot',
      '2 04012345333336/21/W2 lot',
    ]);
  });

  it('continues correctly if every item fills its page', () => {
    const ledger = cheese();
    const full = () => true;
    const wheel = id('urn:epc:id:sgtin:4012345.033333.W1');
    for (const pages of [
      (cursor: string | null, limit: number) =>
        runToCompletion(trace(ledger.reader, wheel, 'upstream').page(cursor, limit, limit === 1 ? undefined : full))!,
      (cursor: string | null, limit: number) =>
        runToCompletion(eventsOf(ledger.reader, wheel, cursor, limit, true, limit === 1 ? undefined : full)),
    ]) {
      expect(pages(null, 500).items).toHaveLength(1);
      expect(all<unknown>(pages, 500)).toEqual(all<unknown>(pages, 1));
    }
  });

  it('leads from a container to its contents and beyond', () => {
    const content = [
      '0 sscc 040123450000000016 start',
      '1 04012345222227/10/WARM inside',
      '1 8003/04012345555554987 inside',
      '2 04012345111118/21/jar inside',
    ];
    const ledger = warmPallet();
    expect(steps(PALLET(1), 'upstream', 2, ledger)).toEqual(content);
    expect(steps(PALLET(1), 'downstream', 2, ledger)).toEqual([...content, '2 04000001222223/10/JUICE transformed']);
  });

  it('leads upstream from a product to its parts, and downstream from a part to products', () => {
    const ledger = car();
    expect(steps(SERIAL('car'), 'upstream', 2, ledger)).toEqual([
      '0 04012345111118/21/car start',
      '1 04012345111118/21/phone inside',
      '1 04012345111118/21/seat inside',
      '2 04012345111118/21/chip inside',
      '3 04012345222227/10/SILICON transformed',
    ]);
    expect(steps(SERIAL('car'), 'downstream', 2, ledger)).toEqual(['0 04012345111118/21/car start']);
    expect(steps(LOT('SILICON'), 'downstream', 2, ledger)).toEqual([
      '0 04012345222227/10/SILICON start',
      '1 04012345111118/21/chip transformed',
      '1 04012345111118/21/faulty transformed',
      '2 04012345111118/21/phone around',
      '3 04012345111118/21/car around',
    ]);
  });

  it('lists a thing once, with everything that led to it', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const press = (hour: number, inputs: readonly string[], output: string) =>
      transform(hour, [], [], {
        inputQuantityList: inputs.map(lot => amount(LOT(lot), 1)),
        outputQuantityList: [amount(LOT(output), 9)],
      });
    const bottles = [1, 2].map(serial => `https://id.gs1.org/01/04012345222227/10/BLEND/21/${serial}`);
    captureAll(ledger, [
      ['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('APPLES'), 9)] })],
      ['acme', press(2, ['APPLES'], 'JUICE1')],
      ['acme', press(3, ['APPLES'], 'JUICE2')],
      ['acme', press(4, ['JUICE1', 'JUICE2', 'APPLES'], 'BLEND')],
      ['acme', commission(5, bottles)],
      ['acme', pack(6, PALLET(1), bottles)],
    ]);
    const also = (uri: string, direction: 'upstream' | 'downstream') => {
      const found = runToCompletion(trace(ledger.reader, id(uri), direction).page(null, 500))!.items;
      const name = (each: string) => each.split('/').at(-1);
      return found.flatMap(step =>
        step.alsoReachedFrom.length === 0 ? [] : [step.id, ...step.alsoReachedFrom].map(name),
      );
    };
    expect(also(LOT('APPLES'), 'downstream')).toEqual(['BLEND', 'JUICE1', 'JUICE2']);
    expect(also(PALLET(1), 'upstream')).toEqual(['BLEND', '2', 'APPLES', 'JUICE1', 'JUICE2']);
  });

  it('shows a void event, but does not follow it', () => {
    expect(steps(SERIAL(9), 'downstream', 500)).toEqual([
      '0 04012345111118/21/9 start',
      '1 04012345111118/21/90 transformed void',
    ]);
  });

  // Events are found in the order of their hashes, so that some of the corrections come after the mistake.
  it.each([6, 7, 8, 9, 10, 11])('lists a thing once after its event was corrected to hour %i', hour => {
    const ledger = createSupplyLedger(PREFIXES);
    const made = (at: number) => transform(at, [SERIAL(1)], [SERIAL(2)]);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', made(5)],
      ['acme', declared(made(5))],
      ['acme', made(hour)],
    ]);
    expect(steps(SERIAL(1), 'downstream', 1, ledger)).toEqual([
      '0 04012345111118/21/1 start',
      '1 04012345111118/21/2 transformed',
    ]);
    expect(steps(SERIAL(2), 'upstream', 1, ledger)).toEqual([
      '0 04012345111118/21/2 start',
      '1 04012345111118/21/1 transformed',
    ]);
  });
});

/** Apples are shipped to beta on a pallet, beside a crate with a jar in it, and become juice there. */
function warmPallet() {
  const ledger = createSupplyLedger(PREFIXES);
  const apples = { childQuantityList: [amount(LOT('WARM'), 100, 'KGM')] };
  captureAll(ledger, [
    ['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('WARM'), 100, 'KGM')] })],
    ['acme', commission(1, [SERIAL('old'), SERIAL('jar'), SERIAL('new')])],
    ['acme', pack(2, CRATE, [SERIAL('old')])],
    ['acme', unpack(3, CRATE, [])],
    ['acme', pack(4, CRATE, [SERIAL('jar')])],
    ['acme', pack(5, PALLET(1), [CRATE], apples)],
    ['acme', ship(6, [PALLET(1)], to(BETA))],
    ['beta', receive(7, [PALLET(1)])],
    ['beta', unpack(8, PALLET(1), [])],
    ['beta', unpack(9, CRATE, [])],
    ['beta', ship(10, [CRATE])],
    ['acme', receive(11, [CRATE])],
    ['acme', pack(12, CRATE, [SERIAL('new')])],
    [
      'beta',
      transform(9, [], [], {
        inputQuantityList: [amount(LOT('WARM'), 100, 'KGM')],
        outputQuantityList: [amount('urn:epc:class:lgtin:4000001.022222.JUICE', 60, 'LTR')],
      }),
    ],
    ['beta', pack(13, 'urn:epc:id:sscc:4000001.0000000001', [SERIAL('jar')])],
  ]);
  return ledger;
}

/** A chip is built into a phone, and the phone into a car. A faulty chip was removed from the phone before. */
function car() {
  const ledger = createSupplyLedger(PREFIXES);
  const silicon = [amount(LOT('SILICON'), 1, 'KGM')];
  captureAll(ledger, [
    ['acme', event(1, { action: 'ADD', quantityList: silicon })],
    ['acme', transform(2, [], [SERIAL('chip'), SERIAL('faulty')], { inputQuantityList: silicon })],
    ['acme', commission(2, [SERIAL('phone'), SERIAL('seat'), SERIAL('car')])],
    ['acme', attach(3, SERIAL('phone'), [SERIAL('faulty')])],
    ['acme', detach(4, SERIAL('phone'), [SERIAL('faulty')])],
    ['acme', attach(5, SERIAL('phone'), [SERIAL('chip')])],
    ['acme', attach(6, SERIAL('car'), [SERIAL('phone'), SERIAL('seat')])],
    ['acme', pack(7, PALLET(1), [SERIAL('car')])],
    ['acme', ship(8, [PALLET(1)], to(BETA))],
  ]);
  return ledger;
}

describe('the events of an item or lot', () => {
  it('include observations of its containers while it was inside', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', pack(2, PALLET(1), [SERIAL(2)])],
      ['acme', inspect(3, [PALLET(1)])],
      ['acme', pack(4, PALLET(1), [SERIAL(1)])],
      ['acme', pack(5, PALLET(2), [PALLET(1)])],
      ['acme', ship(6, [PALLET(2)], to(BETA))],
      ['beta', receive(7, [PALLET(2)])],
      ['beta', unpack(8, PALLET(1), [SERIAL(1)])],
      ['beta', inspect(9, [PALLET(1)])],
      ['beta', inspect(10, [SERIAL(1)])],
    ]);
    const events = all(
      (cursor, limit) => runToCompletion(eventsOf(ledger.reader, id(SERIAL(1)), cursor, limit, true)),
      2,
    );
    expect(
      events.map(each => [
        each.member,
        each.bizStep?.split('-')[1] ?? each.action,
        each.container && short(each.container),
      ]),
    ).toEqual([
      ['beta', 'inspecting', null],
      ['beta', 'DELETE', null],
      ['beta', 'receiving', 'sscc 040123450000000023'],
      ['acme', 'shipping', 'sscc 040123450000000023'],
      ['acme', 'ADD', null],
      ['acme', 'commissioning', null],
    ]);
    expect(runToCompletion(eventsOf(ledger.reader, id(SERIAL(1)), null, 50)).items).toHaveLength(4);
  });

  it.each([1, 2, 50])('include the shipments of all pallets that some of a lot was on, with %i per page', size => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = { childQuantityList: [amount(LOT('MILK'), 10, 'KGM')] };
    const pallets = [1, 2, 3, 4].map(PALLET);
    captureAll(ledger, [
      ['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('MILK'), 100, 'KGM')] })],
      ...pallets.map((pallet, i) => ['acme', pack(2 + i, pallet, [], some)] as const),
      ...pallets.map((pallet, i) => ['acme', ship(9 - i, [pallet], to(BETA))] as const),
      ['beta', receive(10, [PALLET(1)])],
      ['beta', unpack(11, PALLET(1), [])],
      ['beta', inspect(12, [PALLET(1)])],
    ]);
    const events = all(
      (cursor, limit) => runToCompletion(eventsOf(ledger.reader, id(LOT('MILK')), cursor, limit, true)),
      size,
    );
    const words = events.map(each => [each.bizStep?.split('-')[1] ?? each.action, each.container?.at(-2)].join(' '));
    expect(words).toEqual([
      ...['DELETE ', 'receiving 1', 'shipping 1', 'shipping 2', 'shipping 3', 'shipping 4'],
      ...['ADD ', 'ADD ', 'ADD ', 'ADD ', 'ADD '],
    ]);
  });
});

describe('a recall', () => {
  it('finds products, items of lots and what they were packed with, and where they are', () => {
    const ledger = cheese();
    const found = all(
      (cursor, limit) => runToCompletion(recall(ledger.reader, id(LOT('MILK'))).page(cursor, limit))!,
      2,
    );
    const summary = found.map(step => [
      short(step.id),
      step.reason,
      step.where === null
        ? step.stock.map(each => `${each.quantity} ${each.unit} ${each.status} ${each.member}`).join(', ')
        : `${step.where.status} ${step.where.member}`,
    ]);
    expect(summary).toEqual([
      [MILK, 'bad', '40 KGM consumed acme, 60 KGM held acme'],
      ['04012345333336/10/CHEESE', 'madeFrom', '6 KGM held acme, 4 KGM transit acme'],
      ['04012345333336/21/W1', 'belongsTo', 'held beta'],
      ['04012345333336/21/W2', 'belongsTo', 'leftNetwork acme'],
      ['sscc 040123450000000016', 'contained', 'held beta'],
      ['04012345111118/21/jar', 'packedWith', 'held beta'],
    ]);
  });

  const reasons = (ledger: Ledger, uri: string, thingsMax?: number) =>
    runToCompletion(recall(ledger.reader, id(uri), thingsMax).page(null, 50))!.items.map(
      step => `${short(step.id)} ${step.reason}${step.reachedFrom === null ? '' : ` ${short(step.reachedFrom)}`}`,
    );

  it('lists what a void event made last, and only if nothing else connects it with the bad thing', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const wrong = transform(2, [SERIAL(1)], [SERIAL(3), SERIAL(4)]);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', wrong],
      ['acme', declared(wrong)],
      ['acme', transform(2, [SERIAL(2)], [SERIAL(3)])],
      ['acme', pack(3, PALLET(1), [SERIAL(1), SERIAL(3)])],
    ]);
    const found = runToCompletion(recall(ledger.reader, id(SERIAL(1))).page(null, 50))!.items;
    expect(found.map(step => [short(step.id), step.reason, step.void])).toEqual([
      ['04012345111118/21/1', 'bad', false],
      ['sscc 040123450000000016', 'contained', false],
      ['04012345111118/21/3', 'packedWith', false],
      ['04012345111118/21/4', 'madeFrom', true],
    ]);
  });

  it.each([
    ['under the same transformationID', OWN, {}],
    ['without a quantity of the product', {}, { outputQuantityList: [amount(BATCH)] }],
  ])('finds a product whose ingredient was added after delivery, %s', (_, own, outputs) => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = (lot: string) => ({ inputQuantityList: [amount(LOT(lot), 5, 'KGM')] });
    const made = transform(2, [], [], { ...own, ...some('WRONG'), outputQuantityList: [amount(BATCH, 9)] });
    captureAll(ledger, [
      ['acme', event(1, { action: 'ADD', quantityList: ['WRONG', 'RIGHT'].map(lot => amount(LOT(lot), 9, 'KGM')) })],
      ['acme', made],
      ['acme', event(3, { bizStep: 'shipping', quantityList: [amount(BATCH, 9)], ...to(BETA) })],
    ]);
    expect(code(ledger.capture('acme', declared(made)))).toBe('EVENT_HAS_DEPENDANTS');
    captureAll(ledger, [['acme', transform(2, [], [], { ...own, ...some('RIGHT'), ...outputs })]]);
    for (const lot of ['WRONG', 'RIGHT'])
      expect(reasons(ledger, LOT(lot))[1]).toMatch(/^04012345333336\/10\/CHEESE madeFrom /);
  });

  it('finds who received some of a lot without stating how much', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const moved = (hour: number, bizStep: string, more = {}) =>
      event(hour, { bizStep, quantityList: [amount(LOT('A'))], ...more });
    const mistake = moved(9, 'receiving');
    captureAll(ledger, [
      ['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('A'), 100, 'KGM')] })],
      ['acme', moved(2, 'shipping', to(BETA))],
      ['acme', moved(2, 'shipping', to(OUTSIDER))],
    ]);
    const places = () =>
      runToCompletion(recall(ledger.reader, id(LOT('A'))).page(null, 500))!.items[0]!.stock.map(each =>
        [each.quantity, each.status, each.member, each.to && short(each.to)].filter(Boolean).join(' '),
      );
    const known = ['100 held acme', 'leftNetwork acme 417/0614141000050'];
    expect(places()).toEqual([...known, 'transit acme beta']);
    captureAll(ledger, [
      ['beta', moved(3, 'receiving')],
      ['gamma', mistake],
      ['gamma', declared(mistake)],
    ]);
    expect(places()).toEqual([known[0], 'held beta', known[1]]);
  });

  it('of a container follows its contents, but not what they were packed with later', () => {
    expect(reasons(warmPallet(), PALLET(1))).toEqual([
      'sscc 040123450000000016 bad',
      '04012345222227/10/WARM wasIn sscc 040123450000000016',
      '8003/04012345555554987 wasIn sscc 040123450000000016',
      '04012345111118/21/jar wasIn 8003/04012345555554987',
      '04000001222223/10/JUICE madeFrom 04012345222227/10/WARM',
    ]);
  });

  it('finds what a bad product was packed with, even if the bad container is known already', () => {
    const packed = (hour: number, container: string, serials: readonly number[]) =>
      [
        ['acme', pack(hour, container, serials.map(SERIAL))],
        ['acme', unpack(hour + 1, container, serials.map(SERIAL))],
      ] as const;
    const found = [[], packed(5, CRATE, [2])].map(between => {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [
        ['acme', commission(1, [SERIAL(1), SERIAL(9)])],
        ...packed(2, CRATE, [1]),
        ['acme', transform(4, [SERIAL(1)], [SERIAL(2)])],
        ...between,
        ...packed(7, PALLET(1), [2, 9]),
      ]);
      return reasons(ledger, CRATE).filter(each => each.includes('packedWith'));
    });
    expect(found).toEqual(Array(2).fill(['04012345111118/21/9 packedWith 04012345111118/21/2']));
  });

  it('finds a packed thing, although another member claims to have shipped it before', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', pack(6, CRATE, [SERIAL(1), FOREIGN(1)])],
      ['beta', receive(2, [FOREIGN(1)])],
      ['beta', ship(3, [FOREIGN(1)], to(BETA))],
    ]);
    expect(reasons(ledger, SERIAL(1))).toContain(`${short(id(FOREIGN(1)).uri)} packedWith 04012345111118/21/1`);
    expect(reasons(ledger, CRATE)).toContain(`${short(id(FOREIGN(1)).uri)} wasIn ${short(id(CRATE).uri)}`);
  });

  it('lists unverified claims last, but follows them', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const label = (serial: number) => `https://id.gs1.org/01/04012345222227/10/MILK/21/${serial}`;
    const some = (quantity?: number) => ({ inputQuantityList: [amount(LOT('MILK'), quantity, 'KGM')] });
    expect(ledger.admit('gamma', 1, [label(1)])).toMatchObject({ ok: true });
    captureAll(ledger, [
      ['acme', commission(1, [label(2)], { quantityList: [amount(LOT('MILK'), 100, 'KGM')] })],
      ['gamma', transform(2, [], [GAMMAS(1)], { inputQuantityList: [amount(LOT('MILK'))] })],
      ['gamma', transform(3, [GAMMAS(1)], [GAMMAS(2)])],
      ['acme', transform(4, [], [SERIAL(1)], some(60))],
      ['acme', transform(5, [SERIAL(1)], [SERIAL(2)])],
    ]);
    expect(reasons(ledger, LOT('MILK')).map(each => each.split(' ')[0])).toEqual([
      '04012345222227/10/MILK',
      '04012345222227/21/2',
      '04012345111118/21/1',
      '04012345111118/21/2',
      '04012345222227/21/1',
      '09521321111110/21/1',
      '09521321111110/21/2',
    ]);
  });

  it('of a part finds everything that it was built into, at all levels', () => {
    const ledger = car();
    expect(reasons(ledger, SERIAL('chip'))).toEqual([
      '04012345111118/21/chip bad',
      '04012345111118/21/phone contained 04012345111118/21/chip',
      '04012345111118/21/car contained 04012345111118/21/phone',
      'sscc 040123450000000016 contained 04012345111118/21/car',
    ]);
    expect(reasons(ledger, SERIAL('faulty'))).toEqual([
      '04012345111118/21/faulty bad',
      '04012345111118/21/phone contained 04012345111118/21/faulty',
    ]);
    // A bad machine does not make its parts bad.
    expect(reasons(ledger, SERIAL('car'))).toEqual([
      '04012345111118/21/car bad',
      '04012345111118/21/phone packedWith 04012345111118/21/car',
      '04012345111118/21/seat packedWith 04012345111118/21/car',
      'sscc 040123450000000016 contained 04012345111118/21/car',
    ]);
  });

  it('finds all lots and items of a class, and what was made from them', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const kind = 'https://id.gs1.org/01/04012345222227';
    const [lot, labelled] = [`${kind}/10/A`, `${kind}/10/A-1/21/1`];
    captureAll(ledger, [
      ['acme', event(1, { action: 'ADD', quantityList: [amount(lot, 9)] })],
      ['acme', commission(1, [labelled, `${kind}/21/2`, SERIAL(1)])],
      ['acme', transform(2, [`${kind}/21/2`], [SERIAL('made')])],
    ]);
    expect(code(ledger.admit('beta', 1, [`${kind}/21/0`]))).toBe('OK');
    expect(isRecorded(ledger.reader, id(kind))).toBe(true);
    expect(isRecorded(ledger.reader, id('https://id.gs1.org/01/04012345999990'))).toBe(false);
    expect(reasons(ledger, kind)).toEqual([
      '04012345222227 bad',
      '04012345222227/10/A-1 belongsTo 04012345222227',
      '04012345222227/10/A belongsTo 04012345222227',
      '04012345222227/21/2 belongsTo 04012345222227',
      '04012345222227/21/1 belongsTo 04012345222227/10/A-1',
      '04012345111118/21/made madeFrom 04012345222227/21/2',
      // Any member can claim to have had more of them.
      '04012345222227/21/0 belongsTo 04012345222227',
    ]);
  });

  it('lists what was made from the class without a lot number', () => {
    const ledger = createSupplyLedger(PREFIXES);
    // A member may have ten products in a recall of a thousand things.
    const thingsMax = 1_000;
    const [bottles, others] = [SERIAL, BETAS].map(of => Array.from({ length: 11 }, (_, i) => of(`b${i}`)));
    const some = { inputQuantityList: [amount('urn:epc:idpat:sgtin:4012345.022222.*', 60, 'KGM')] };
    const wrong = transform(3, [], [SERIAL('wrong')], some);
    const made = transform(4, [], [SERIAL('yoghurt')], { ...OWN, ...some });
    captureAll(ledger, [
      ['acme', transform(1, [], [SERIAL('before')], some)],
      ['acme', event(2, { action: 'ADD', quantityList: [amount(LOT('MILK'), 100, 'KGM')] })],
      ['acme', wrong],
      ['acme', declared(wrong)],
      ['acme', made],
      ['acme', transform(5, [SERIAL('yoghurt')], [SERIAL('drink')])],
    ]);
    const found = [
      '04012345222227/10/MILK bad',
      '04012345222227 perhapsStandsFor 04012345222227/10/MILK',
      '04012345111118/21/yoghurt perhapsMadeFrom 04012345222227',
    ];
    expect(reasons(ledger, LOT('MILK'))).toEqual(found);
    expect(reasons(ledger, 'https://id.gs1.org/01/04012345222227')).toHaveLength(6);
    // Claims by other members must not hide these results, also if they copy an event and its transformationID.
    const early = event(0, { quantityList: [amount(LOT('MILK'))], eventTime: '1970-01-02T00:00:00Z' });
    captureAll(ledger, [
      ['beta', made],
      ['beta', transform(6, [], others!, OWN)],
      ['gamma', early],
    ]);
    expect(reasons(ledger, LOT('MILK'), thingsMax)).toEqual(found);
    // If a member has too many products, they are left out, and the class is marked.
    captureAll(ledger, [['acme', transform(6, [], bottles!, some)]]);
    expect(reasons(ledger, LOT('MILK'), thingsMax)).toEqual(found.slice(0, 2));
    const marks = [thingsMax, undefined].map(
      max => runToCompletion(recall(ledger.reader, id(LOT('MILK')), max).page(null, 50))!.items[1]!.stockIncomplete,
    );
    expect(marks).toEqual([true, false]);
  });

  it('lists products of a lot from outside that were made before somebody stated its commissioning', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const flour = FOREIGN_LOT('FLOUR');
    captureAll(ledger, [
      ['beta', event(1, { bizStep: 'receiving', quantityList: [amount(flour, 100, 'KGM')] })],
      [
        'beta',
        transform(2, [], [BETAS('bread')], {
          inputQuantityList: [amount('urn:epc:idpat:sgtin:0614141.077777.*', 1, 'KGM')],
        }),
      ],
    ]);
    const found = reasons(ledger, flour);
    expect(found).toContain('04000001111114/21/bread perhapsMadeFrom 00614141777778');
    captureAll(ledger, [['beta', event(3, { action: 'ADD', quantityList: [amount(flour, 100, 'KGM')] })]]);
    expect(reasons(ledger, flour)).toEqual(found);
  });

  it('yields regularly while it reads the long history of a crate', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const packed = pack(2, PALLET(1), [SERIAL(0)]);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(0)])],
      ['acme', packed],
    ]);
    const crate = id(PALLET(1)).uri;
    const record = hashOf(packed) as Hash;
    const item = { type: 'item', uri: id(SERIAL(0)).uri } as const;
    for (let i = 1; i < 200; i++) {
      const other = { type: 'item', uri: id(SERIAL(i)).uri } as const;
      containments.set(ledger.state, { from: 0, until: { at: 1, record } }, other, crate, record);
      containmentsByContainer.set(ledger.state, true, crate, other, record);
      containments.set(ledger.state, { from: 0, until: { at: 1, record } }, item, id(PALLET(i + 1)).uri, record);
    }
    let reads = 0;
    const reader: Reader = {
      ...ledger.reader,
      get(key) {
        reads += 1;
        return ledger.reader.get(key);
      },
      list: ledger.reader.list,
    };
    for (const steps of [recall(reader, id(SERIAL(0))).page(null, 1), eventsOf(reader, id(SERIAL(0)), null, 1, true)]) {
      let maxReads = 0;
      for (let before = reads; steps.next().done !== true; before = reads)
        maxReads = Math.max(maxReads, reads - before);
      expect(maxReads).toBeGreaterThan(0);
      expect(maxReads).toBeLessThan(20);
    }
  });

  it('does not find what was in the container at another time, or according to a void event', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const wrong = pack(6, PALLET(1), [SERIAL(3)]);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2), SERIAL(3), SERIAL(4)])],
      ['acme', pack(2, PALLET(1), [SERIAL(1), SERIAL(4)])],
      ['acme', unpack(3, PALLET(1), [SERIAL(1)])],
      ['acme', pack(4, PALLET(1), [SERIAL(2)])],
      ['acme', wrong],
      ['acme', declared(wrong)],
    ]);
    const companions = (serial: number) =>
      runToCompletion(recall(ledger.reader, id(SERIAL(serial))).page(null, 50))!
        .items.slice(1)
        .map(step => short(step.id));
    expect(companions(1)).toEqual(['sscc 040123450000000016', '04012345111118/21/4']);
    expect(companions(2)).toEqual(['sscc 040123450000000016', '04012345111118/21/4']);
    expect(companions(3)).toEqual([]);
  });
});

test('lots are found by a part of their number, in any case and in pages', () => {
  const ledger = createSupplyLedger(PREFIXES);
  const lots = ['A-0901', 'B-0901', 'a-0902', 'C-77'];
  captureAll(ledger, [['acme', event(1, { action: 'ADD', quantityList: lots.map(lot => amount(LOT(lot), 1)) })]]);
  const found = (part: string) =>
    all((cursor, limit) => runToCompletion(lotsWith(ledger.reader, part, cursor, limit)), 1).map(uri =>
      uri.split('/').at(-1),
    );
  expect(found('A-09')).toEqual(['A-0901', 'a-0902']);
  expect(found('0901')).toEqual(['A-0901', 'B-0901']);
  expect(found('78')).toEqual([]);
});

describe('a lot in a reused container', () => {
  const some = (lot: string, quantity: number) => ({ childQuantityList: [amount(LOT(lot), quantity, 'KGM')] });
  const packed = pack(2, PALLET(1), [], some('MON', 20));
  const week = (more: readonly (readonly [string, Bytes])[]) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', event(1, { action: 'ADD', quantityList: ['MON', 'FRI'].map(lot => amount(LOT(lot), 40, 'KGM')) })],
      ['acme', packed],
      ...more,
    ]);
    return runToCompletion(recall(ledger.reader, id(LOT('MON'))).page(null, 50))!
      .items.filter(each => each.reason === 'packedWith')
      .map(each => short(each.id).split('/').at(-1));
  };
  const friday = (hour: number) => ['acme', pack(hour, PALLET(1), [], some('FRI', 20))] as const;

  it.each<[string, readonly (readonly [string, Bytes])[], string[]]>([
    ['after all of the lot was taken out', [['acme', unpack(12, PALLET(1), [])], friday(13)], []],
    ['while some of the lot was inside', [['acme', unpack(12, PALLET(1), [], some('MON', 5))], friday(13)], ['FRI']],
    [
      'after an emptying that was declared an error',
      [['acme', unpack(12, PALLET(1), [])], ['acme', declared(unpack(12, PALLET(1), []))], friday(13)],
      ['FRI'],
    ],
    [
      'between two periods in which the lot was inside',
      [
        ['acme', unpack(3, PALLET(1), [])],
        friday(4),
        ['acme', unpack(5, PALLET(1), [])],
        ['acme', pack(6, PALLET(1), [], some('MON', 1))],
      ],
      [],
    ],
  ])('is or is not packed with another lot that came %s', (_, more, expected) => {
    expect(week(more)).toEqual(expected);
  });
});

describe('the cost of a query', () => {
  const things = (name: string, count: number) => Array.from({ length: count }, (_, i) => SERIAL(`${name}${i}`));

  /** A lot whose items were packed together, and transformed together. */
  const together = (count: number): readonly Bytes[] => {
    const items = things('a', count);
    return [
      commission(1, items, { ilmd: { 'cbvmda:lotNumber': 'L' } }),
      pack(2, PALLET(1), items),
      unpack(3, PALLET(1), []),
      transform(4, items, things('b', count)),
    ];
  };

  /** The number of entries that a query reads after these events. */
  const reads = (events: readonly Bytes[], query: (reader: Reader) => Page<unknown>): number => {
    const ledger = createSupplyLedger(PREFIXES, 65_536);
    captureAll(
      ledger,
      events.map(each => ['acme', each] as const),
    );
    let read = 0;
    const get = (key: string) => {
      read++;
      return ledger.reader.get(key);
    };
    const list: Reader['list'] = (prefix, after, limit) => {
      const rows = ledger.reader.list(prefix, after, limit);
      read += 1 + rows.length;
      return rows;
    };
    expect(query({ ...ledger.reader, get, list }).items).toHaveLength(1);
    return read;
  };
  const lot = id('https://id.gs1.org/01/04012345111118/10/L');

  it.each<[string, (last: string) => (reader: Reader) => Page<unknown>]>([
    ['trace', last => reader => runToCompletion(trace(reader, lot, 'downstream').page(last, 1))!],
    ['recall', last => reader => runToCompletion(recall(reader, lot).page(last, 1))!],
    ['recall of a container', last => reader => runToCompletion(recall(reader, id(PALLET(1))).page(last, 1))!],
  ])('grows linearly with the number of things that a %s finds', (_, ask) => {
    expect(reads(together(80), ask('160')) / reads(together(40), ask('80'))).toBeLessThan(2.5);
  });

  it('grows linearly with the number of events of a transformation', () => {
    const steps = (count: number): readonly Bytes[] => [
      commission(1, [SERIAL('bad')]),
      transform(2, [], things('b', count), OWN),
      ...Array.from({ length: count }, (_, i) =>
        transform(3 + i, [], [], { ...OWN, inputQuantityList: [amount('urn:epc:idpat:sgtin:4012345.011111.*', 1)] }),
      ),
    ];
    const last = (count: number) =>
      reads(steps(count), reader => runToCompletion(recall(reader, id(SERIAL('bad'))).page(String(count + 1), 1))!);
    expect(last(80) / last(40)).toBeLessThan(2.5);
  });

  /** A lot with more instances than a walk may reach. */
  const endless: Reader = {
    get: () => null,
    listBack: () => [],
    list(prefix, after, limit) {
      if (!prefix.startsWith('supply/lot/')) return [];
      const first = after === null ? 0 : Number(after.slice(prefix.length)) + 1;
      return Array.from({ length: limit }, (_, i) => ({
        key: `${prefix}${String(first + i).padStart(9, '0')}`,
        value: new Uint8Array(),
      }));
    },
  };

  const thingsMax = 2_000;

  it.each<[string, Walk<unknown>]>([
    ['trace', trace(endless, lot, 'downstream', thingsMax)],
    ['recall', recall(endless, lot, thingsMax)],
  ])('is bounded, and a %s that reached the bound does not look complete', (_, walk) => {
    let found = 0;
    let cursor: string | null = null;
    for (;;) {
      const page: Page<unknown> | null = runToCompletion(walk.page(cursor, 500));
      if (page === null) break;
      found += page.items.length;
      cursor = page.next;
      expect(cursor).not.toBeNull();
    }
    expect(found).toBe(thingsMax);
    expect(runToCompletion(walk.page(cursor, 500))).toBeNull();
  });

  it.each<[string, (reader: Reader) => Walk<unknown>]>([
    ['trace', reader => trace(reader, lot, 'downstream', thingsMax)],
    ['recall', reader => recall(reader, lot, thingsMax)],
  ])('is spread over steps, so that a %s yields after every few reads', (_, begin) => {
    let read = 0;
    let maxReads = 0;
    const list: Reader['list'] = (...args) => {
      maxReads = Math.max(maxReads, ++read);
      return endless.list(...args);
    };
    for (const _ of begin({ ...endless, list }).page(String(thingsMax - 1), 1)) read = 0;
    expect(maxReads).toBeLessThan(10);
  });
});

describe('stock', () => {
  it('of a member is what it holds outside of containers; inbound is what was shipped to it or to any member', () => {
    const ledger = cheese();
    captureAll(ledger, [
      ['acme', commission(9, [SERIAL('any')])],
      ['acme', ship(10, [SERIAL('any')])],
    ]);
    const held = (member: string) =>
      all((cursor, limit) => inventory(ledger.reader, member as MemberId, cursor, limit), 2).map(line => [
        short(line.id),
        line.quantity,
        line.contents,
      ]);
    expect(held('acme')).toEqual([
      ['sscc 040123450000000023', null, 1],
      ['04012345222227/10/MILK', '60', 0],
      ['04012345333336/10/CHEESE', '6', 0],
    ]);
    expect(held('beta')).toEqual([
      ['sscc 040123450000000016', null, 2],
      ['04000001111114/21/sandwich', null, 0],
    ]);
    expect(held('gamma')).toEqual([]);
    const inboundOf = (member: string) =>
      all((cursor, limit) => inbound(ledger.reader, member as MemberId, cursor, limit), 1).map(line => [
        short(line.id),
        line.quantity,
        line.from,
        line.to,
      ]);
    expect(inboundOf('beta')).toEqual([
      ['04012345333336/10/CHEESE', '4', 'acme', 'beta'],
      ['04012345111118/21/any', null, 'acme', null],
    ]);
    const inside = all((cursor, limit) => contentsPage(ledger.reader, id(PALLET(1)).uri, cursor, limit), 1);
    expect(inside.map(line => short(line.id))).toEqual(['04012345111118/21/jar', '04012345333336/21/W1']);
  });

  /** Lots whose amount is not known, with the shipper of those in transit. */
  const uncounted = (ledger: Ledger, list: typeof inventory | typeof inbound, member: string, size = 1) =>
    all((cursor, limit) => list(ledger.reader, member as MemberId, cursor, limit), size)
      .filter(line => line.type === 'lot' && line.quantity === null)
      .map((line: Partial<StockLine>) =>
        [line.id!.split('/').at(-1), ...(line.from ? [line.from, line.to ?? 'any'] : [])].join(' '),
      );

  it('has lots without a quantity for whoever made, received, was sent or packed some of them', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = (...lots: string[]) => ({ quantityList: lots.map(lot => amount(LOT(lot))) });
    const received = receive(3, [], some('A'));
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)], { quantityList: [amount(LOT('A')), amount(LOT('B')), amount(LOT('B'), 5)] })],
      ['acme', ship(2, [], { ...some('A', 'B'), ...to(BETA) })],
      ['acme', ship(2, [], some('A'))],
      ['acme', pack(2, PALLET(1), [], { childQuantityList: [amount(LOT('B'))] })],
    ]);
    // One of the acts of packing is void.
    const mistaken = pack(2, PALLET(1), [], { childQuantityList: [amount(LOT('A'))] });
    captureAll(ledger, [
      ['acme', mistaken],
      ['acme', declared(mistaken)],
    ]);
    for (const size of [1, 2, 3, 100]) expect(uncounted(ledger, inventory, 'acme', size)).toEqual(['A', 'B']);
    expect(all((cursor, limit) => inventory(ledger.reader, 'acme' as MemberId, cursor, limit), 2)).toHaveLength(5);
    expect(uncounted(ledger, inbound, 'beta')).toEqual(['A acme beta', 'B acme beta', 'A acme any']);
    expect(uncounted(ledger, inbound, 'gamma')).toEqual(['A acme any']);
    const inside = all((cursor, limit) => contentsPage(ledger.reader, id(PALLET(1)).uri, cursor, limit), 1);
    expect(inside).toEqual([{ id: id(LOT('B')).uri, type: 'lot', quantity: null, unit: null, contents: 0 }]);

    captureAll(ledger, [['beta', received]]);
    expect(uncounted(ledger, inventory, 'beta')).toEqual(['A']);
    expect(uncounted(ledger, inbound, 'beta')).toEqual(['B acme beta']);
    captureAll(ledger, [['beta', declared(received)]]);
    expect(uncounted(ledger, inventory, 'beta')).toEqual([]);
    expect(uncounted(ledger, inbound, 'beta')).toHaveLength(3);
  });

  it('is read in pages of bounded work, even if a member declared many events errors', () => {
    const ledger = createSupplyLedger(PREFIXES);
    for (let i = 0; i < 20; i++) {
      const mistaken = commission(1 + i, [], { quantityList: [amount(LOT('A'))] });
      captureAll(ledger, [
        ['acme', mistaken],
        ['acme', declared(mistaken)],
      ]);
    }
    captureAll(ledger, [['acme', commission(50, [], { quantityList: [amount(LOT('A')), amount(LOT('B'))] })]]);
    let reads = 0;
    const list: Reader['list'] = (...args) => {
      reads += 1;
      return ledger.reader.list(...args);
    };
    const first = inventory({ ...ledger.reader, list }, 'acme' as MemberId, null, 5);
    expect(reads).toBeLessThan(10);
    expect(first.next).not.toBeNull();
    expect(uncounted(ledger, inventory, 'acme', 5)).toEqual(['A', 'B']);
  });
});

test('the pages of a trace end when they are due, and lose no step', () => {
  const { reader } = cheese();
  const begin = () => trace(reader, id(LOT('MILK')), 'downstream');
  const whole = runToCompletion(begin().page(null, 100))!.items.map(each => each.id);
  const walk = begin();
  const due = (cursor: string | null, limit: number) =>
    runToCompletion(walk.page(cursor, limit, undefined, () => true))!;
  const pages = [due(null, 100)];
  while (pages.at(-1)!.next !== null) pages.push(due(pages.at(-1)!.next, 100));
  expect(pages.length).toBeGreaterThan(1);
  expect(pages.flatMap(page => page.items.map(each => each.id))).toEqual(whole);
});
