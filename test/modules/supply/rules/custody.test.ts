import { describe, expect, it } from 'vitest';
import type { Role } from '../../../../ledger/module/operation.ts';
import { registerPrefix, unregisterPrefix } from '../../../../ledger/system/members/prefixes.ts';
import type { Hash, MemberId } from '../../../../ledger/types/ids.ts';
import { itemOf } from '../../../../modules/supply/queries/item.ts';
import { stockOf } from '../../../../modules/supply/queries/whereabouts.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { balances } from '../../../../modules/supply/rules/lots/balances.ts';
import {
  accept,
  attach,
  commission,
  declared,
  decommission,
  inspect,
  observePacked,
  pack,
  receive,
  ship,
  transform,
  unpack,
  voidShipping,
} from './event-builders.ts';
import { captureAll, code, createSupplyLedger, event, hashOf, type Ledger, stock, uriOf } from './harness.ts';
import {
  ACME,
  amount,
  BETA,
  DOCK,
  FOREIGN,
  FOREIGN_LOT,
  from,
  GAMMA,
  LOT,
  OUTSIDER,
  PALLET,
  PREFIXES,
  SERIAL,
  to,
} from './ids.ts';

const where = (ledger: Ledger, uri: string): string => {
  const id = parseId(uri);
  const found = id.ok ? itemOf(ledger.reader, id.value) : null;
  if (found === null) return 'unknown';
  if (found.type === 'lot') return 'lot';
  const { status, member, to } = found.where;
  return [status, member, to].filter(Boolean).join(' ') + (found.where.container === null ? '' : ' inside');
};

const brew = (hour: number, quantity: number) =>
  event(hour, { action: 'ADD', quantityList: [amount(LOT('A'), quantity, 'KGM')] });
const send = (hour: number, quantity: number, more: object = to(BETA)) =>
  event(hour, { bizStep: 'shipping', quantityList: [amount(LOT('A'), quantity, 'KGM')], ...more });
const take = (hour: number, quantity: number, more: object = {}) =>
  event(hour, { bizStep: 'receiving', quantityList: [amount(LOT('A'), quantity, 'KGM')], ...more });

describe('custody', () => {
  it('of a lot skips emptied places, and is reported as incomplete if the lot was in too many containers', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', send(2, 4)],
    ]);
    const uri = uriOf(LOT('A'));
    const isIncompleteWith = (from: number, until: number): boolean => {
      for (let i = from; i < until; i++)
        balances.set(
          ledger.state,
          { changed: '0'.repeat(64) as Hash, since: 0, arrivals: [] },
          { type: 'lot', uri, unit: 'KGM' },
          `inside/00~${i}`,
        );
      expect(stock(ledger, LOT('A'))).toEqual(['6 KGM held acme', '4 KGM transit acme beta']);
      return stockOf(ledger.reader, uri).stockIncomplete;
    };
    expect(isIncompleteWith(0, 600)).toBe(false);
    expect(isIncompleteWith(600, 1_000)).toBe(true);
  });

  it('is in transit between shipping and receiving, with the shipper responsible', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', ship(2, [SERIAL(1)], to(BETA))],
    ]);
    expect(where(ledger, SERIAL(1))).toBe('transit acme beta');
    captureAll(ledger, [
      ['beta', receive(3, [SERIAL(1)])],
      ['beta', accept(4, [SERIAL(1)])],
    ]);
    expect(where(ledger, SERIAL(1))).toBe('held beta');
  });

  it.each<[string, object, string]>([
    [
      'the possessing party',
      {
        destinationList: [
          { type: 'location', destination: 'urn:epc:id:sgln:9521321.00025.0' },
          ...to(BETA).destinationList,
        ],
      },
      'transit acme beta',
    ],
    [
      'else the location',
      { destinationList: [{ type: 'location', destination: 'urn:epc:id:sgln:4000001.00025.0' }] },
      'transit acme beta',
    ],
    ['else the owning party', { destinationList: [{ type: 'owning_party', destination: BETA }] }, 'transit acme beta'],
    ['else anybody', {}, 'transit acme'],
    ['a non-member', to(OUTSIDER), 'leftNetwork acme https://id.gs1.org/417/0614141000050'],
  ])('is shipped to %s', (_, more, expected) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', ship(2, [SERIAL(1)], more as never)],
    ]);
    expect(where(ledger, SERIAL(1))).toBe(expected);
  });

  it.each([
    ['can be received after it went to a party outside the network', to(OUTSIDER)],
    ['can be received by any member if the shipment has no destination', {}],
  ])('%s', (_, more) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', ship(2, [SERIAL(1)], more)],
      ['beta', receive(3, [SERIAL(1)])],
    ]);
    expect(where(ledger, SERIAL(1))).toBe('held beta');
  });

  it('can be received in part, and the rest of the shipment cancelled', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', ship(2, [SERIAL(1), SERIAL(2)], to(BETA))],
      ['beta', receive(3, [SERIAL(1)])],
    ]);
    expect(code(ledger.capture('acme', voidShipping(1, [SERIAL(1), SERIAL(2)])))).toBe('EVENT_OUT_OF_ORDER');
    expect(code(ledger.capture('gamma', voidShipping(4, [SERIAL(2)])))).toBe('NOT_SHIPPED');
    captureAll(ledger, [['acme', voidShipping(4, [SERIAL(1), SERIAL(2)])]]);
    expect([where(ledger, SERIAL(1)), where(ledger, SERIAL(2))]).toEqual(['held beta', 'held acme']);
    expect(code(ledger.capture('acme', voidShipping(5, [SERIAL(1)])))).toBe('NOT_SHIPPED');
  });

  it('of a container includes its contents', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', brew(1, 10)],
      ['acme', pack(2, PALLET(1), [SERIAL(1)], { childQuantityList: [amount(LOT('A'), 4, 'KGM')] })],
      ['acme', pack(3, PALLET(2), [PALLET(1), SERIAL(2)])],
      ['acme', ship(4, [PALLET(2)], to(BETA))],
    ]);
    expect([where(ledger, SERIAL(1)), where(ledger, SERIAL(2))]).toEqual(Array(2).fill('transit acme beta inside'));
    expect(stock(ledger, LOT('A'))).toEqual(['6 KGM held acme', '4 KGM transit acme beta inside']);
    // Listing the contents as well makes no difference.
    captureAll(ledger, [['beta', observePacked(5, PALLET(2), [SERIAL(1), SERIAL(2)], { bizStep: 'receiving' })]]);
    expect(where(ledger, SERIAL(1))).toBe('held beta inside');
    captureAll(ledger, [
      ['beta', unpack(6, PALLET(2), [])],
      ['beta', unpack(7, PALLET(1), [])],
    ]);
    expect([where(ledger, SERIAL(1)), where(ledger, SERIAL(2)), where(ledger, PALLET(1))]).toEqual(
      Array(3).fill('held beta'),
    );
    expect(stock(ledger, LOT('A'))).toEqual(['6 KGM held acme', '4 KGM held beta']);
  });

  it('does not change with other observations or with business transactions', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['acme', commission(1, [SERIAL(1)])]]);
    const before = ledger.dump(/^supply\/(item|held)/);
    for (const bizStep of ['departing', 'transporting', 'arriving', 'loading', 'https://example.com/steps/shipping']) {
      captureAll(ledger, [['beta', event(2, { bizStep, epcList: [SERIAL(1)] })]]);
    }
    const linked = {
      type: 'TransactionEvent',
      action: 'ADD',
      bizStep: 'shipping',
      bizTransactionList: [{ type: 'po', bizTransaction: 'urn:x:1' }],
    };
    captureAll(ledger, [['beta', event(3, { ...linked, epcList: [SERIAL(1), FOREIGN(9)] })]]);
    expect(ledger.dump(/^supply\/(item|held)/)).toEqual(before);
    for (const unknown of [{ epcList: [SERIAL(2)] }, { quantityList: [amount(LOT('A'), 1)] }])
      expect(code(ledger.capture('beta', event(3, { ...linked, ...unknown })))).toBe('NOT_COMMISSIONED');
  });
});

describe('new ids', () => {
  it('under an unregistered prefix are registered in the custody of the signer', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['beta', receive(1, [FOREIGN(1)])]]);
    expect(where(ledger, FOREIGN(1))).toBe('held beta');
    expect(itemOf(ledger.reader, { uri: 'https://id.gs1.org/01/10614141073464/21/1' } as never)).toMatchObject({
      origin: 'external',
    });
    expect(code(ledger.capture('acme', ship(2, [FOREIGN(1)])))).toBe('NOT_HOLDER');
  });

  it('admitted as opening stock keep that origin', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const lot = { lot: LOT('A'), quantity: '12.5', unit: 'KGM' };
    expect(code(ledger.admit('beta', 1, [SERIAL(1)], [lot]))).toBe('OK');
    expect(code(ledger.admit('beta', 1, [SERIAL(1)]))).toBe('ALREADY_COMMISSIONED');
    expect(code(ledger.admit('beta', 1, [SERIAL(2)], [], ['submit']))).toBe('NOT_AUTHORISED');
    captureAll(ledger, [
      ['beta', ship(2, [SERIAL(1)], to(ACME))],
      ['acme', receive(3, [SERIAL(1)])],
    ]);
    expect(where(ledger, SERIAL(1))).toBe('held acme');
    expect(itemOf(ledger.reader, { uri: 'https://id.gs1.org/01/04012345111118/21/1' } as never)).toMatchObject({
      origin: 'admitted',
    });
    expect(stock(ledger, LOT('A'))).toEqual(['12.5 KGM held beta']);
    captureAll(ledger, [['acme', event(3, { action: 'ADD', quantityList: [amount(LOT('B'), 1)] })]]);
    expect(code(ledger.admit('beta', 1, [], [{ ...lot, lot: LOT('B') }]))).toBe('ALREADY_COMMISSIONED');
  });

  describe('admitted to a lot', () => {
    const label = (serial: number) => `https://id.gs1.org/01/04012345111118/10/L1/21/${serial}`;
    const lot = 'https://id.gs1.org/01/04012345111118/10/L1';
    const some = [{ lot, quantity: '5', unit: null }];
    const made = (hour: number) => commission(hour, [SERIAL(hour)], { ilmd: { 'cbvmda:lotNumber': 'L1' } });
    const admissions = (ledger: Ledger) =>
      [ledger.admit('gamma', 1, [], some), ledger.admit('gamma', 1, [label(9)])].map(code);

    it('are refused once its maker has commissioned some, even if some were admitted before', () => {
      const ledger = createSupplyLedger(PREFIXES);
      expect(admissions(ledger)).toEqual(['OK', 'OK']);
      captureAll(ledger, [['acme', made(2)]]);
      expect(itemOf(ledger.reader, { uri: lot } as never)).toMatchObject({ origin: 'commissioned' });
      expect(code(ledger.admit('gamma', 1, [], some))).toBe('ALREADY_COMMISSIONED');
      expect(code(ledger.admit('gamma', 1, [label(8)]))).toBe('ALREADY_COMMISSIONED');
    });

    it('are refused as long as one commissioning event of the lot is valid', () => {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [
        ['acme', made(1)],
        ['acme', made(2)],
        ['acme', declared(made(1))],
      ]);
      expect(admissions(ledger)).toEqual(['ALREADY_COMMISSIONED', 'ALREADY_COMMISSIONED']);
      captureAll(ledger, [['acme', declared(made(2))]]);
      expect(admissions(ledger)).toEqual(['OK', 'OK']);
    });

    it('are allowed if the lot is known only from a label', () => {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [
        ['acme', commission(1, [SERIAL(1)])],
        ['acme', ship(2, [SERIAL(1)], to(BETA))],
        ['beta', receive(3, [label(1)])],
      ]);
      expect(admissions(ledger)).toEqual(['OK', 'OK']);
    });
  });

  it('admitted by mistake can be retracted by their member and by administrators', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const lot = { lot: LOT('A'), quantity: '1000', unit: 'KGM' };
    const before = ledger.dump(/^supply\/(item|balance|held|added)\//);
    const admission = ledger.admit('gamma', 1, [SERIAL(1), SERIAL(2)], [lot]).emitted[0]!.attributes.transaction!;
    const retired = event(2, { action: 'DELETE', epcList: [SERIAL(2)] });
    captureAll(ledger, [['gamma', retired]]);
    expect(ledger.capture('acme', brew(3, 10)).emitted).toMatchObject([{ attributes: { reason: 'ADMITTED' } }, {}]);
    expect(ledger.capture('acme', brew(4, 10)).emitted).toHaveLength(1);
    const retract = (member: string, role: Role) => code(ledger.retract(member, admission, ['submit', role]));
    expect(retract('acme', 'commission')).toBe('NOT_RECORDER');
    expect(retract('acme', 'administer')).toBe('EVENT_HAS_DEPENDANTS');
    for (const each of [brew(4, 10), brew(3, 10), retired])
      expect(code(ledger.capture('acme', declared(each), { roles: ['administer'] }))).toBe('OK');
    expect(retract('acme', 'administer')).toBe('OK');
    expect(ledger.dump(/^supply\/(item|balance|held|added)\//)).toEqual(before);
    captureAll(ledger, [['acme', commission(3, [SERIAL(1), SERIAL(2)])]]);
    expect(retract('gamma', 'commission')).toBe('OK');
    expect(where(ledger, SERIAL(1))).toBe('held acme');
  });

  it('cannot be admitted as opening stock with a future date or an invalid id', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = { quantity: '1', unit: null };
    expect(code(ledger.admit('beta', 365 * 24 * 2, [SERIAL(1)]))).toBe('EVENT_IN_FUTURE');
    expect(code(ledger.admit('beta', 1, ['a pallet']))).toBe('BAD_ID');
    expect(code(ledger.admit('beta', 1, [LOT('A')]))).toBe('BAD_ID');
    expect(code(ledger.admit('beta', 1, [], [{ ...some, lot: SERIAL(1) }]))).toBe('BAD_ID');
  });

  it('of logistic units and returnable assets are commissioned with their first load, others are not', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2), SERIAL(3)])],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
      ['acme', attach(2, 'urn:epc:id:grai:4012345.55555.987', [SERIAL(2)])],
    ]);
    expect(code(ledger.capture('acme', pack(2, 'urn:epc:id:giai:4012345.77', [SERIAL(3)])))).toBe('NOT_COMMISSIONED');
    expect(code(ledger.capture('acme', pack(2, 'urn:epc:id:sscc:4000001.0000000001', [SERIAL(3)])))).toBe(
      'NOT_COMMISSIONED',
    );
    captureAll(ledger, [['acme', pack(2, 'urn:epc:id:sscc:0614141.0000000001', [SERIAL(3)])]]);
    expect(where(ledger, SERIAL(3))).toBe('held acme inside');
  });

  it('of instances also make their lot known, of which no opening stock is admitted then', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const [lot, other] = ['L1', 'L2'].map(name => `https://id.gs1.org/01/04012345111118/10/${name}`) as [
      string,
      string,
    ];
    const named = (epcClass: string) => event(4, { bizStep: 'holding', quantityList: [amount(epcClass)] });
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 'L1' } })],
      ['acme', transform(2, [SERIAL(1)], [`${other}/21/2`])],
      ...[lot, other].map(each => ['acme', named(each)] as const),
    ]);
    expect([where(ledger, lot), where(ledger, other)]).toEqual(['lot', 'lot']);
    expect(code(ledger.admit('beta', 1, [], [{ lot, quantity: '1', unit: null }]))).toBe('ALREADY_COMMISSIONED');
  });

  it('cannot be registered by attaching them to a location, which holds nothing', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', attach(2, DOCK, [SERIAL(1)])],
    ]);
    expect(where(ledger, SERIAL(1))).toBe('held acme');
    for (const unknown of [
      attach(3, DOCK, [SERIAL(2)]),
      attach(3, DOCK, [], { childQuantityList: [amount(LOT('A'), 1)] }),
    ])
      expect(code(ledger.capture('acme', unknown))).toBe('NOT_COMMISSIONED');
  });
});

describe('a decommissioned or consumed item', () => {
  it('can be observed, which raises an alert', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', decommission(2, [SERIAL(1)])],
      ['acme', transform(2, [SERIAL(2)], [SERIAL(3)])],
    ]);
    const seen = ledger.capture('beta', inspect(3, [SERIAL(1), SERIAL(2), SERIAL(3)]));
    expect(
      seen.emitted
        .filter(({ kind }) => kind === 'supply.alert')
        .map(({ attributes }) => [attributes.id, attributes.reason]),
    ).toEqual([
      ['https://id.gs1.org/01/04012345111118/21/1', 'DECOMMISSIONED'],
      ['https://id.gs1.org/01/04012345111118/21/2', 'CONSUMED'],
    ]);
  });

  it('cannot be received again, and unknown ids cannot be ended', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', decommission(2, [SERIAL(1)])],
      ['acme', transform(2, [SERIAL(2)], [SERIAL(3)])],
    ]);
    expect(code(ledger.capture('beta', receive(3, [SERIAL(1)])))).toBe('DECOMMISSIONED');
    expect(code(ledger.capture('beta', receive(3, [SERIAL(2)])))).toBe('CONSUMED');
    for (const unknown of [decommission(3, [SERIAL(4)]), transform(3, [SERIAL(4)], [SERIAL(5)])])
      expect(code(ledger.capture('acme', unknown))).toBe('NOT_COMMISSIONED');
  });

  it('is consumed once, however often the same transformation names it', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const more = { transformationID: 'urn:epc:id:gdti:4012345.55555.1' };
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', transform(2, [SERIAL(1)], [SERIAL(7)], more)],
      ['acme', transform(3, [SERIAL(1), SERIAL(2)], [SERIAL(8)], more)],
    ]);
    expect(['1', '2', '7', '8'].map(serial => where(ledger, SERIAL(serial)))).toEqual([
      'consumed acme',
      'consumed acme',
      'held acme',
      'held acme',
    ]);
    expect(code(ledger.capture('acme', transform(4, [SERIAL(1)], [SERIAL(9)])))).toBe('CONSUMED');
  });
});

describe('a container', () => {
  it('accepts only known things that the signer holds', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', brew(1, 10)],
      ['acme', pack(2, PALLET(1), [], { childQuantityList: [amount(LOT('A'))] })],
    ]);
    const crate = 'urn:epc:id:sscc:4000001.0000000001';
    expect(code(ledger.capture('beta', pack(2, crate, [SERIAL(1)])))).toBe('NOT_HOLDER');
    expect(code(ledger.capture('beta', pack(2, crate, [SERIAL(2)])))).toBe('NOT_COMMISSIONED');
    expect(code(ledger.capture('acme', unpack(3, PALLET(1), [SERIAL(2)])))).toBe('NOT_COMMISSIONED');
  });

  it('protects its contents from being received separately', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
      ['acme', ship(3, [PALLET(1)], to(GAMMA))],
    ]);
    expect(code(ledger.capture('beta', receive(4, [SERIAL(1)])))).toBe('INSIDE_CONTAINER');
  });

  it('can hold and release things under an unregistered prefix', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['acme', pack(2, PALLET(1), [FOREIGN(1)])]]);
    expect(where(ledger, FOREIGN(1))).toBe('held acme inside');
    captureAll(ledger, [['acme', unpack(3, PALLET(1), [FOREIGN(1)])]]);
    expect(where(ledger, FOREIGN(1))).toBe('held acme');
    expect(code(ledger.capture('acme', unpack(4, PALLET(1), [FOREIGN(1)])))).toBe('NOT_INSIDE');
  });
});

describe('nested containers', () => {
  it('are all marked as changed when something is put into the innermost', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
      ['acme', pack(3, PALLET(2), [PALLET(1)])],
      ['acme', pack(6, PALLET(1), [SERIAL(2)])],
    ]);
    expect(code(ledger.capture('acme', ship(5, [PALLET(2)])))).toBe('EVENT_OUT_OF_ORDER');
    expect(code(ledger.capture('acme', unpack(5, PALLET(1), [SERIAL(1)])))).toBe('EVENT_OUT_OF_ORDER');
    captureAll(ledger, [['acme', ship(6, [PALLET(2)])]]);
    // Containers in transit cannot be opened, at any depth.
    expect(code(ledger.capture('acme', unpack(7, PALLET(1), [])))).toBe('IN_TRANSIT');
    expect(code(ledger.capture('beta', unpack(7, PALLET(1), [])))).toBe('NOT_HOLDER');
  });
});

describe('quantities', () => {
  it('move exactly, in parts, to the receiver they were shipped to', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, 600)],
      ['acme', brew(2, 0.5)],
      ['acme', send(3, 100.25)],
      ['acme', send(3, 50, to(OUTSIDER))],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual([
      '450.25 KGM held acme',
      '50 KGM leftNetwork acme https://id.gs1.org/417/0614141000050',
      '100.25 KGM transit acme beta',
    ]);
    captureAll(ledger, [['beta', take(4, 100)]]);
    expect(code(ledger.capture('beta', take(5, 0.27)))).toBe('INSUFFICIENT_QUANTITY');
    expect(code(ledger.capture('gamma', take(5, 0.25)))).toBe('INSUFFICIENT_QUANTITY');
    captureAll(ledger, [
      ['acme', event(6, { bizStep: 'void_shipping', quantityList: [amount(LOT('A'), 100, 'KGM')], ...to(BETA) })],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual([
      '450.5 KGM held acme',
      '100 KGM held beta',
      '50 KGM leftNetwork acme https://id.gs1.org/417/0614141000050',
    ]);
    captureAll(ledger, [['acme', take(7, 20, from(OUTSIDER))]]);
    expect(stock(ledger, LOT('A'))[0]).toBe('470.5 KGM held acme');
  });

  it('are cancelled only for the destination that the event names', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', send(2, 5)],
    ]);
    const cancel = (more: object, quantity?: number) => {
      const quantityList = [amount(LOT('A'), quantity, 'KGM')];
      return code(ledger.capture('acme', event(3, { bizStep: 'void_shipping', quantityList, ...more })));
    };
    const both = { destinationList: [...to(BETA).destinationList, ...to(GAMMA).destinationList] };
    expect([cancel(to(GAMMA), 5), cancel(both, 5), cancel(to(BETA))]).toEqual([
      'NOT_SHIPPED',
      'AMBIGUOUS_DESTINATION',
      'OK',
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['5 KGM held acme', '5 KGM transit acme beta']);
  });

  it('are transformed into another lot only by a member that may commission it', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const brewed = { inputQuantityList: [amount(LOT('A'), 4, 'KGM')], outputQuantityList: [amount(LOT('C'), 3)] };
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', send(2, 5)],
      ['beta', take(3, 5)],
      ['acme', transform(4, [], [], brewed)],
    ]);
    expect(stock(ledger, LOT('C'))).toEqual(['3 held acme']);
    expect(stock(ledger, LOT('A'))).toEqual(['4 KGM consumed acme', '1 KGM held acme', '5 KGM held beta']);
    expect(code(ledger.capture('beta', transform(5, [], [], brewed)))).toBe('NOT_YOUR_PREFIX');
  });

  it('cannot be accepted beyond what was received', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', send(2, 5)],
      ['beta', take(3, 5)],
    ]);
    const accepted = (quantity: number) => code(ledger.capture('beta', take(4, quantity, { bizStep: 'accepting' })));
    expect([accepted(5), accepted(6)]).toEqual(['OK', 'INSUFFICIENT_QUANTITY']);
  });

  it('are accepted without drawing on other shipments of the lot', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const accept = (hour: number, quantity: number) => take(hour, quantity, { bizStep: 'accepting' });
    const first = take(3, 5);
    captureAll(ledger, [
      ['acme', brew(1, 20)],
      ['acme', send(2, 5)],
      ['beta', first],
      ['acme', send(4, 5)],
      ['beta', accept(5, 5)],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['10 KGM held acme', '5 KGM held beta', '5 KGM transit acme beta']);
    expect(code(ledger.capture('beta', declared(first)))).toBe('EVENT_HAS_DEPENDANTS');
    // The second delivery is accepted directly from transit.
    captureAll(ledger, [['beta', accept(6, 5)]]);
    expect(stock(ledger, LOT('A'))).toEqual(['10 KGM held acme', '10 KGM held beta']);
    // Received amounts can be accepted even if they were shipped on since.
    captureAll(ledger, [
      ['acme', send(7, 5)],
      ['beta', take(8, 5)],
      ['beta', event(9, { bizStep: 'shipping', quantityList: [amount(LOT('A'), 15, 'KGM')], ...to(GAMMA) })],
      ['acme', send(10, 5)],
      ['beta', accept(11, 5)],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['5 KGM transit acme beta', '15 KGM transit beta gamma']);
  });

  it('return from the source parties of an event in any order of the list', () => {
    const parties = [OUTSIDER, 'urn:epc:id:pgln:0614141.00006'];
    const returned = (sources: readonly string[]) => {
      const ledger = createSupplyLedger(PREFIXES);
      const sourceList = sources.map(source => ({ type: 'possessing_party', source }));
      captureAll(ledger, [
        ['acme', brew(1, 10)],
        ...parties.map(party => ['acme', send(2, 5, to(party))] as const),
        ['acme', take(3, 7, { sourceList })],
      ]);
      return stock(ledger, LOT('A'));
    };
    expect(returned(parties)).toEqual([
      '7 KGM held acme',
      '3 KGM leftNetwork acme https://id.gs1.org/417/0614141000067',
    ]);
    expect(returned(parties.toReversed())).toEqual(returned(parties));
  });

  it('can be recorded in any order of time, but cannot leave a place before any were there', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(5, 10)],
      ['acme', send(8, 1)],
      ['acme', send(6, 1)],
      ['acme', brew(7, 1)],
    ]);
    expect(stock(ledger, LOT('A'))[0]).toBe('9 KGM held acme');
    expect(code(ledger.capture('acme', send(4, 1)))).toBe('EVENT_OUT_OF_ORDER');
    expect(code(ledger.capture('beta', take(5, 1)))).toBe('EVENT_OUT_OF_ORDER');
    captureAll(ledger, [
      ['beta', take(6, 2)],
      ['acme', send(9, 9)],
      ['acme', brew(20, 1)],
    ]);
    // The present stock arrived after this event.
    expect(code(ledger.capture('acme', send(10, 1)))).toBe('EVENT_OUT_OF_ORDER');
  });

  it('that left before all of them had arrived raise an alert', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(8, 100)],
      ['acme', brew(12, 100)],
    ]);
    const sent = (hour: number, quantity: number) => {
      const { emitted } = ledger.capture('acme', send(hour, quantity));
      return emitted.filter(({ kind }) => kind === 'supply.alert').map(each => each.attributes.reason);
    };
    // The afternoon shipment uses what arrived at noon, which leaves the morning stock for events recorded later.
    expect([sent(13, 60), sent(9, 100), sent(10, 1), sent(14, 39)]).toEqual([[], [], ['TOO_EARLY'], []]);
    expect(stock(ledger, LOT('A'))).toEqual(['200 KGM transit acme beta']);
  });

  it('are received from members that had shipped by then, not from later shipments', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', event(2, { bizStep: 'shipping', quantityList: [amount(LOT('A'), 2, 'KGM')], ...to(GAMMA) })],
      ['gamma', take(3, 2)],
      ['gamma', send(4, 2)],
      ['acme', send(9, 5)],
      ['beta', take(5, 2)],
    ]);
    expect(stock(ledger, LOT('A'))).toContain('2 KGM held beta');
    expect(stock(ledger, LOT('A'))).toContain('5 KGM transit acme beta');
  });

  it('are received with a surplus or from outside, even if another member has shipped later', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const foreign = (hour: number, bizStep: string, quantity: number) =>
      event(hour, { bizStep, quantityList: [amount(FOREIGN_LOT('F'), quantity)] });
    captureAll(ledger, [
      ['acme', brew(1, 1000)],
      ['acme', send(2, 1, to(GAMMA))],
      ['gamma', take(3, 1)],
      ['acme', send(4, 100)],
      ['gamma', send(6, 0.5, {})],
      ['beta', take(5, 102)],
      ['gamma', foreign(6, 'shipping', 1)],
      ['beta', foreign(5, 'receiving', 100)],
    ]);
    expect(stock(ledger, LOT('A'))).toContain('102 KGM held beta');
    expect(stock(ledger, FOREIGN_LOT('F'))).toContain('100 held beta');
  });

  it('are not converted between units, and not counted without a lot or a number', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const more = {
      quantityList: [amount(LOT('A'), 5), amount(LOT('B')), amount('urn:epc:idpat:sgtin:4012345.022222.*', 7)],
    };
    captureAll(ledger, [['acme', event(1, { action: 'ADD', ...more })]]);
    expect(stock(ledger, LOT('A'))).toEqual(['5 held acme']);
    expect(code(ledger.capture('acme', send(2, 5)))).toBe('INSUFFICIENT_QUANTITY');
    captureAll(ledger, [
      ['acme', event(2, { bizStep: 'shipping', quantityList: [amount('urn:epc:idpat:sgtin:4012345.022222.*', 900)] })],
      ['beta', event(3, { bizStep: 'receiving', quantityList: [amount(LOT('A')), more.quantityList[2]] })],
    ]);
  });

  it('can come from outside the network only for lots under an unregistered prefix', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = (hour: number, bizStep: string, quantity: number) =>
      event(hour, { bizStep, quantityList: [amount(FOREIGN_LOT('F'), quantity)] });
    captureAll(ledger, [
      ['acme', some(1, 'receiving', 30)],
      ['acme', some(2, 'receiving', 10)],
    ]);
    expect(stock(ledger, FOREIGN_LOT('F'))).toEqual(['40 held acme']);
    expect(code(ledger.capture('acme', some(3, 'shipping', 41)))).toBe('INSUFFICIENT_QUANTITY');
    expect(code(ledger.capture('beta', take(3, 5)))).toBe('NOT_COMMISSIONED');
    // Accepting the received amount adds nothing.
    captureAll(ledger, [['acme', some(3, 'accepting', 40)]]);
    expect(stock(ledger, FOREIGN_LOT('F'))).toEqual(['40 held acme']);
  });

  it('of a lot that was commissioned without an amount can be shipped as long as the maker may commission more', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const made = event(1, { action: 'ADD', quantityList: [amount(LOT('A'))] });
    captureAll(ledger, [
      ['acme', made],
      ['acme', send(2, 100)],
      ['beta', take(3, 100)],
      ['acme', send(4, 20)],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['100 KGM held beta', '20 KGM transit acme beta']);
    expect(code(ledger.capture('beta', send(5, 101, to(ACME))))).toBe('INSUFFICIENT_QUANTITY');
    expect(ledger.capture('acme', declared(made))).toMatchObject({
      code: 'EVENT_HAS_DEPENDANTS',
      concerns: hashOf(send(4, 20)),
    });
    unregisterPrefix(ledger.state, 'acme' as MemberId, '4012345');
    registerPrefix(ledger.state, 'gamma' as MemberId, '4012345');
    expect(code(ledger.capture('acme', send(5, 20)))).toBe('INSUFFICIENT_QUANTITY');
  });

  it.each([
    ['shipped', send(10, 10), '10 KGM transit acme beta'],
    [
      'sold',
      event(10, { bizStep: 'retail_selling', quantityList: [amount(LOT('A'), 10, 'KGM')] }),
      '10 KGM leftNetwork acme',
    ],
  ])('that were uncounted when they were %s do not reduce stock that arrived later', (_, departure, expected) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', event(8, { action: 'ADD', quantityList: [amount(LOT('A'))] })],
      ['acme', brew(12, 5)],
    ]);
    expect(ledger.capture('acme', departure).emitted.map(({ kind }) => kind)).toEqual(['supply.recorded']);
    expect(stock(ledger, LOT('A'))).toEqual(['5 KGM held acme', expected]);
  });

  it.each<[string, number, number, string[], string[]]>([
    ['are received as weighed, with an alert for a small surplus', 1000, 1050, ['1050 KGM held beta'], ['SURPLUS']],
    [
      'are refused if the surplus exceeds the tolerance of scales',
      1000,
      1050.01,
      ['1000 KGM transit acme beta'],
      ['INSUFFICIENT_QUANTITY'],
    ],
    ['can be received in part', 1000, 990, ['990 KGM held beta', '10 KGM transit acme beta'], []],
  ])('%s', (_, sent, received, expected, alertsOrRefusal) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, sent)],
      ['acme', send(2, sent)],
    ]);
    const result = ledger.capture('beta', take(3, received));
    const alerts = result.emitted.filter(({ kind }) => kind === 'supply.alert').map(each => each.attributes.reason);
    expect(result.ok ? alerts : [result.code]).toEqual(alertsOrRefusal);
    expect(stock(ledger, LOT('A'))).toEqual(expected);
  });

  it.each([
    ['to the member that has them', ['beta', 'beta']],
    ['between two members', ['beta', 'gamma']],
  ])('grow by surpluses of at most a twentieth, however often they are shipped %s', (_, members) => {
    const ledger = createSupplyLedger(PREFIXES);
    const mistake = event(1, { action: 'ADD', quantityList: [amount(LOT('A'), 9_000, 'KGM')] });
    captureAll(ledger, [
      ['acme', mistake],
      ['acme', declared(mistake)],
      ['acme', brew(1, 100)],
      ['acme', send(2, 100)],
      ['beta', take(3, 102)],
      ['beta', declared(take(3, 102))],
      ['beta', take(3, 101)],
    ]);
    let expected = 101;
    for (let hour = 4; hour < 40; hour += 2) {
      const [from, receiver] = hour % 4 === 0 ? members : members.toReversed();
      captureAll(ledger, [
        [from!, send(hour, expected, to(receiver === 'beta' ? BETA : GAMMA))],
        [receiver!, take(hour + 1, expected + 1)],
      ]);
      expected = Math.min(expected + 1, 105);
    }
    expect(stock(ledger, LOT('A'))).toEqual(['105 KGM held beta']);
  });

  it('limit surpluses by what valid events brought in, in any order of declaring errors', () => {
    const wrong = [['acme', brew(4, 20)] as const, ['gamma', take(5, 106)] as const];
    for (const order of [wrong, wrong.toReversed()]) {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [
        ['acme', brew(1, 100)],
        ['acme', send(2, 100)],
        ['beta', take(3, 102)],
        ['beta', send(4, 102, to(GAMMA))],
        ...wrong,
        ...order.map(([member, bytes]) => [member, declared(bytes)] as const),
        ['gamma', take(6, 106)],
      ]);
      expect(stock(ledger, LOT('A'))).toEqual(['102 KGM held gamma']);
    }
  });

  it('of an outsider that joins later have the same limit on surpluses', () => {
    const some = (quantity: number) => ({ quantityList: [amount(FOREIGN_LOT('F'), quantity, 'KGM')] });
    const sent = (hour: number, quantity: number, party: string) =>
      event(hour, { bizStep: 'shipping', ...some(quantity), ...to(party) });
    const got = (hour: number, quantity: number) => event(hour, { bizStep: 'receiving', ...some(quantity) });
    const joined = (): Ledger => {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [['acme', got(1, 1000)]]);
      registerPrefix(ledger.state, 'gamma' as MemberId, '0614141');
      return ledger;
    };
    const kept = joined();
    captureAll(kept, [
      ['acme', sent(2, 1000, BETA)],
      ['beta', got(3, 1010)],
      ['beta', sent(4, 1010, GAMMA)],
    ]);
    const mistaken = joined();
    captureAll(mistaken, [
      ['gamma', event(2, { action: 'ADD', ...some(1) })],
      ['acme', declared(got(1, 1000))],
      ['gamma', sent(3, 1, BETA)],
      ['beta', got(4, 1.05)],
      ['beta', sent(5, 1.05, GAMMA)],
      ['gamma', got(6, 1.1)],
    ]);
    expect(stock(mistaken, FOREIGN_LOT('F'))).toEqual(['1.05 KGM held gamma']);
  });

  it('do not grow by repeated acceptance', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', brew(1, 100)],
      ['acme', send(2, 100)],
      ['beta', take(3, 100)],
      ...[101, 102].map(quantity => ['beta', take(4, quantity, { bizStep: 'accepting' })] as const),
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['100 KGM held beta']);
  });

  it.each([
    ['the source', from(OUTSIDER)],
    ['the destination', to(OUTSIDER)],
  ])('that were shipped out of the network can be received if the event names the party as %s', (_, party) => {
    const ledger = createSupplyLedger(PREFIXES);
    const sent = send(2, 10, to(OUTSIDER));
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', sent],
    ]);
    // Otherwise a receipt that is recorded before its shipment would draw on what was sold to others.
    expect(code(ledger.capture('beta', take(3, 10)))).toBe('INSUFFICIENT_QUANTITY');
    captureAll(ledger, [['beta', take(3, 4, party)]]);
    expect(stock(ledger, LOT('A'))).toEqual([
      '4 KGM held beta',
      '6 KGM leftNetwork acme https://id.gs1.org/417/0614141000050',
    ]);
  });

  it('and items from outside alert their shipper, unless the receiver is the shipper or the party itself', () => {
    const received = (member: string, joined: boolean) => {
      const ledger = createSupplyLedger(PREFIXES);
      captureAll(ledger, [
        ['acme', commission(1, [SERIAL(1)])],
        ['acme', brew(1, 10)],
        ['acme', ship(2, [SERIAL(1)], to(OUTSIDER))],
        ['acme', send(2, 10, to(OUTSIDER))],
      ]);
      if (joined) registerPrefix(ledger.state, 'gamma' as MemberId, '0614141');
      return [receive(3, [SERIAL(1)]), take(3, 10, from(OUTSIDER))].flatMap(bytes =>
        ledger
          .capture(member, bytes)
          .emitted.flatMap(({ kind, attributes }) => (kind === 'supply.alert' ? [attributes.member] : [])),
      );
    };
    expect([received('beta', true), received('acme', true), received('gamma', true), received('gamma', false)]).toEqual(
      [['acme', 'acme'], [], [], ['acme', 'acme']],
    );
  });

  it('of external lots can be used without having been counted before', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = (quantity: number) => [amount(FOREIGN_LOT('F'), quantity, 'KGM')];
    const used = (hour: number, quantity: number) =>
      transform(hour, [], [], { inputQuantityList: some(quantity), ...OWN });
    const OWN = { transformationID: 'urn:epc:id:gdti:4012345.55555.1' };
    captureAll(ledger, [
      ['acme', event(1, { bizStep: 'inspecting', quantityList: some(50) })],
      ['acme', used(2, 50)],
      ['acme', used(3, 20)],
      ['beta', event(4, { bizStep: 'shipping', quantityList: some(5), ...to(ACME) })],
      ['acme', event(5, { bizStep: 'receiving', quantityList: some(5) })],
    ]);
    expect(stock(ledger, FOREIGN_LOT('F'))).toEqual(['70 KGM consumed acme', '5 KGM held acme']);
    // The amount is known from now on.
    expect(code(ledger.capture('acme', used(6, 6)))).toBe('INSUFFICIENT_QUANTITY');
  });

  it('cannot come from outside once the maker of the lot has joined', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const quantityList = [amount(FOREIGN_LOT('F'), 5)];
    captureAll(ledger, [['acme', event(1, { bizStep: 'inspecting', quantityList })]]);
    registerPrefix(ledger.state, 'gamma' as MemberId, '0614141');
    for (const bizStep of ['shipping', 'receiving'])
      expect(code(ledger.capture('acme', event(2, { bizStep, quantityList })))).toBe('INSUFFICIENT_QUANTITY');
    expect(code(ledger.admit('acme', 2, [], [{ lot: FOREIGN_LOT('F'), quantity: '5', unit: null }]))).toBe('OK');
  });

  it('move only once if their container is named too', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = (...quantities: number[]) => ({
      childQuantityList: [amount(LOT('A')), ...quantities.map(each => amount(LOT('A'), each, 'KGM'))],
    });
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', brew(1, 10)],
      ['acme', pack(2, PALLET(1), [], some(4))],
      ['acme', pack(2, PALLET(2), [SERIAL(1)])],
      ['acme', observePacked(3, PALLET(1), [], { bizStep: 'shipping', ...some(4), ...to(BETA) })],
      ['acme', observePacked(3, PALLET(2), [], { bizStep: 'shipping', ...some(5), ...to(BETA) })],
    ]);
    expect(stock(ledger, LOT('A')).sort()).toEqual([
      '1 KGM held acme',
      '4 KGM transit acme beta inside',
      '5 KGM transit acme beta',
    ]);
  });

  it('can be taken out of a container in part, or with everything else', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const some = (quantity: number) => ({ childQuantityList: [amount(LOT('A'), quantity, 'KGM')] });
    captureAll(ledger, [
      ['acme', brew(1, 10)],
      ['acme', pack(2, PALLET(1), [], some(8))],
      ['acme', unpack(3, PALLET(1), [], some(3))],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['5 KGM held acme', '5 KGM held acme inside']);
    expect(code(ledger.capture('acme', unpack(4, PALLET(1), [], some(6))))).toBe('INSUFFICIENT_QUANTITY');
    captureAll(ledger, [
      ['acme', unpack(4, PALLET(1), [])],
      ['acme', decommission(5, [PALLET(1)])],
    ]);
    expect(stock(ledger, LOT('A'))).toEqual(['10 KGM held acme']);
  });
});
