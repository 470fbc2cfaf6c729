/** A recall of a lot must find everything that belongs to it, however events state that. */
import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { itemOf } from '../../../../modules/supply/queries/item.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import {
  attach,
  commission,
  declared,
  decommission,
  inspect,
  pack,
  receive,
  ship,
  transform,
} from './event-builders.ts';
import { captureAll, code, createSupplyLedger, event, type Ledger, type Result } from './harness.ts';
import { amount, BETA, PALLET, PREFIXES, SERIAL, to } from './ids.ts';

const CLASS = 'https://id.gs1.org/01/04012345111118';
const LOT = `${CLASS}/10/L1`;
/** The Digital Link on the label of an instance, which includes the lot. */
const labelled = (serial: number, lot = 'L1'): string => `${CLASS}/10/${lot}/21/${serial}`;
const link = (serial: number): string => `${CLASS}/21/${serial}`;
const lotNumber = (lot: string) => ({ ilmd: { 'cbvmda:lotNumber': lot } });

const recalled = (ledger: Ledger, lot: string): string[] => {
  const id = parseId(lot);
  if (!id.ok) throw new Error(id.error.code);
  return runToCompletion(recall(ledger.reader, id.value).page(null, 50))!
    .items.filter(({ reason }) => reason === 'belongsTo' || reason === 'madeFrom')
    .map(step => step.id);
};

const alerts = ({ emitted }: Result): string[] =>
  emitted.filter(each => each.kind === 'supply.alert').map(each => `${each.attributes.reason} ${each.attributes.id}`);

it.each([
  ['commissioned', commission(2, [labelled(1)], lotNumber('L2'))],
  ['made', transform(2, [SERIAL(9)], [labelled(1)], lotNumber('L2'))],
])('an instance that is %s with two lots is found by a recall of either', (_, bytes) => {
  const ledger = createSupplyLedger(PREFIXES);
  captureAll(ledger, [['acme', commission(1, [SERIAL(9)])]]);
  expect(alerts(ledger.capture('acme', bytes))).toEqual([`OTHER_LOT ${link(1)}`]);
  for (const lot of [LOT, `${CLASS}/10/L2`]) expect(recalled(ledger, lot)).toEqual([link(1)]);
});

describe('an instance that was commissioned without a lot', () => {
  const prepared = (): Ledger => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', ship(2, [SERIAL(1)], to(BETA))],
    ]);
    return ledger;
  };

  it.each<[string, string, Bytes]>([
    ['its receiver', 'beta', receive(3, [labelled(1)])],
    ['its maker, wherever it is', 'acme', inspect(1, [labelled(1)])],
  ])('belongs to the lot that is stated first by %s', (_, member, bytes) => {
    const ledger = prepared();
    const things = ledger.dump(/^supply\/(item|lot)\//);
    captureAll(ledger, [[member, bytes]]);
    expect(recalled(ledger, LOT)).toEqual([link(1)]);
    expect(itemOf(ledger.reader, { uri: link(1) } as never)).toMatchObject({ lot: LOT });
    captureAll(ledger, [[member, declared(bytes)]]);
    expect(ledger.dump(/^supply\/(item|lot)\//)).toEqual(things);
  });

  it.each<[string, string, string]>([
    ['its maker and its holder', 'acme', 'beta'],
    ['its holder and its maker', 'beta', 'acme'],
    ['its maker twice', 'acme', 'acme'],
  ])('belongs to the lot that %s stated until both events are declared errors, in any order', (_, first, second) => {
    const received = (...more: (readonly [string, Bytes])[]): Ledger => {
      const ledger = prepared();
      captureAll(ledger, [['beta', receive(3, [SERIAL(1)])], ...more]);
      return ledger;
    };
    const things = (ledger: Ledger) => ledger.dump(/^supply\/(item|lot)\//);
    const statements = [
      [first, inspect(4, [labelled(1)])] as const,
      [second, inspect(5, [labelled(1)])] as const,
    ] as const;
    for (const [[member, wrong], right] of [statements, [statements[1], statements[0]] as const]) {
      const ledger = received(...statements);
      captureAll(ledger, [[member, declared(wrong)]]);
      expect(recalled(ledger, LOT)).toEqual([link(1)]);
      expect(things(ledger)).toEqual(things(received(right)));
      captureAll(ledger, [[right[0], declared(right[1])]]);
      expect(things(ledger)).toEqual(things(received()));
    }
  });

  it('is not assigned to a lot by other members', () => {
    const ledger = prepared();
    captureAll(ledger, [['gamma', inspect(3, [labelled(1)])]]);
    expect(recalled(ledger, LOT)).toEqual([]);
  });

  it.each<[string, Bytes]>([
    ['packed', pack(3, PALLET(1), [labelled(1)])],
    ['a container', attach(3, labelled(1), [SERIAL(2)])],
    ['used up', transform(3, [labelled(1)], [SERIAL(3)])],
    ['destroyed', decommission(3, [labelled(1)])],
  ])('is assigned to a lot when it is %s', (_, bytes) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', bytes],
    ]);
    expect(recalled(ledger, LOT)).toContain(link(1));
  });

  it('can still be shipped at a time before the event that stated the lot', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', inspect(5, [labelled(1)])],
      ['acme', ship(4, [SERIAL(1)])],
    ]);
  });
});

describe('the lot of an instance', () => {
  it.each<[string, string, string[], string]>([
    ['does not change when its holder states another', 'beta', [], 'EVENT_HAS_DEPENDANTS'],
    ['is joined by another that its maker states, wherever the instance is', 'acme', [link(1)], 'OK'],
  ])('%s, which raises an alert', (_, member, expected, revertible) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', ship(2, [SERIAL(1)], to(BETA))],
      ['beta', receive(3, [labelled(1)])],
    ]);
    expect(alerts(ledger.capture(member, inspect(4, [labelled(1)])))).toEqual([]);
    expect(alerts(ledger.capture(member, inspect(5, [labelled(1, 'L2')])))).toEqual([`OTHER_LOT ${link(1)}`]);
    expect([recalled(ledger, LOT), recalled(ledger, `${CLASS}/10/L2`)]).toEqual([[link(1)], expected]);
    // The holder's later event depends on this one; an event of the maker does not.
    expect(code(ledger.capture('beta', declared(receive(3, [labelled(1)]))))).toBe(revertible);
  });

  it('can be stated by its maker without keeping the holder from declaring an error', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', ship(2, [SERIAL(1)], to(BETA))],
      ['beta', receive(3, [SERIAL(1)])],
      ['acme', inspect(4, [labelled(1)])],
      ['beta', declared(receive(3, [SERIAL(1)]))],
    ]);
    expect(recalled(ledger, LOT)).toEqual([link(1)]);
  });

  it('does not depend on the order in which an event lists several spellings of an id', () => {
    const spellings = [labelled(1, 'L2'), SERIAL(1), labelled(1)];
    for (const epcs of [spellings, spellings.toReversed()]) {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [['acme', commission(1, epcs)]]);
      expect(recalled(ledger, `${CLASS}/10/L2`)).toEqual([link(1)]);
    }
  });
});

describe('an amount of a class', () => {
  const made = { epcClass: 'urn:epc:idpat:sgtin:4012345.011111.*', quantity: 100, uom: 'KGM' };

  it.each<[string, Bytes]>([
    ['commissioned', event(2, { action: 'ADD', quantityList: [made], ...lotNumber('L1') })],
    [
      'the output of a transformation',
      transform(2, [SERIAL(1)], [], { outputQuantityList: [made], ...lotNumber('L1') }),
    ],
  ])('%s with a lot number in the master data belongs to that lot', (_, bytes) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', bytes],
      ['acme', event(3, { bizStep: 'shipping', quantityList: [amount(LOT, 60, 'KGM')], ...to(BETA) })],
    ]);
    expect(itemOf(ledger.reader, { uri: LOT } as never)).toMatchObject({
      stock: [{ quantity: '40' }, { quantity: '60', status: 'transit' }],
    });
    expect(Object.keys(ledger.dump(/^supply\/history\/01~04012345111118~10~L1\//))).toHaveLength(2);
  });

  it('is found by a recall of what it was made from', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', transform(2, [SERIAL(1)], [], { outputQuantityList: [made], ...lotNumber('L1') })],
    ]);
    expect(recalled(ledger, SERIAL(1))).toEqual([LOT]);
  });
});
