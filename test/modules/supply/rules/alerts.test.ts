/** Alerts that members get when they move things, and the alerts that are stored. */
import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { itemOf } from '../../../../modules/supply/queries/item.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import {
  commission,
  declared,
  decommission,
  inspect,
  observePacked,
  pack,
  receive,
  sell,
  ship,
} from './event-builders.ts';
import { captureAll, createSupplyLedger, event, type Fields, hashOf, type Ledger, type Result } from './harness.ts';
import {
  ACME,
  amount,
  BETA,
  BETAS,
  CRATE,
  DOCK,
  FOREIGN_LOT,
  GAMMA,
  LOT,
  OUTSIDER,
  PALLET,
  PREFIXES,
  SERIAL,
  to,
} from './ids.ts';

const CLASS = 'https://id.gs1.org/01/04012345111118';
const ILMD = { ilmd: { 'cbvmda:lotNumber': 'L1', 'cbvmda:itemExpirationDate': '2026-01-02' } };

/** The reasons of the alerts, each with the member to contact. */
const alerts = ({ emitted }: Result): string[] =>
  emitted
    .filter(each => each.kind === 'supply.alert')
    .map(each => `${each.attributes.reason} ${each.attributes.member}`);

const stating = (epcClass: string, disposition: string) => event(3, { disposition, quantityList: [amount(epcClass)] });

describe('moving a thing', () => {
  const createLedger = (): Ledger => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)], ILMD)],
      ['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('A'), 10)] })],
    ]);
    return ledger;
  };

  it.each<[string, Bytes, string]>([
    ['recalled', inspect(3, [SERIAL(1)], { disposition: 'recalled' }), 'RECALLED'],
    ['of a recalled lot', stating(`${CLASS}/10/L1`, 'recalled'), 'RECALLED'],
    ['of a recalled class', stating('urn:epc:idpat:sgtin:4012345.011111.*', 'recalled'), 'RECALLED'],
    ['stolen', inspect(3, [SERIAL(1)], { persistentDisposition: { set: ['stolen'] } }), 'STOLEN'],
    ['destroyed', inspect(3, [SERIAL(1)], { disposition: 'destroyed' }), 'DESTROYED'],
    ['found to be expired', inspect(3, [SERIAL(1)], { disposition: 'expired' }), 'EXPIRED'],
  ])(
    'raises an alert that it is %s, naming the member that stated it, until that is declared an error',
    (_, stated, reason) => {
      const ledger = createLedger();
      const alertsOn = (bytes: Bytes, member = 'acme') => alerts(ledger.capture(member, bytes));
      captureAll(ledger, [['gamma', stated]]);
      expect(alertsOn(ship(4, [SERIAL(1)], to(BETA)))).toEqual([`${reason} gamma`]);
      expect(alertsOn(receive(5, [SERIAL(1)]), 'beta')).toEqual([`${reason} gamma`]);
      expect(alertsOn(inspect(6, [SERIAL(1)]), 'beta')).toEqual([]);
      expect(alertsOn(decommission(6, [SERIAL(1)], { bizStep: 'dispensing' }), 'beta')).toEqual([`${reason} gamma`]);
      captureAll(ledger, [['gamma', declared(stated)]]);
      expect(alertsOn(receive(7, [SERIAL(1)]), 'beta')).toEqual([]);
    },
  );

  it('raises the alert until the same member unsets the disposition, but not if the event states it itself', () => {
    const ledger = createLedger();
    const unset = inspect(6, [SERIAL(1)], { persistentDisposition: { unset: ['recalled'] } });
    captureAll(ledger, [
      ['acme', stating(`${CLASS}/10/L1`, 'recalled')],
      ['acme', inspect(3, [SERIAL(1)], { disposition: 'recalled' })],
      ['beta', unset],
    ]);
    expect(alerts(ledger.capture('acme', ship(4, [SERIAL(1)], { disposition: 'recalled', ...to(BETA) })))).toEqual([]);
    expect(alerts(ledger.capture('beta', receive(5, [SERIAL(1)])))).toEqual(['RECALLED acme']);
    const lifted = { persistentDisposition: { unset: ['recalled'] }, quantityList: [amount(`${CLASS}/10/L1`)] };
    captureAll(ledger, [['acme', inspect(7, [SERIAL(1)], lifted)]]);
    expect(alerts(ledger.capture('beta', ship(8, [SERIAL(1)], to(GAMMA))))).toEqual([]);
  });

  it('names a member that still states the disposition, even if another recorded the same event first', () => {
    const ledger = createLedger();
    const statement = inspect(3, [SERIAL(1)], { disposition: 'stolen' });
    captureAll(ledger, [
      ['gamma', statement],
      ['beta', statement],
      ['gamma', declared(statement)],
    ]);
    expect(alerts(ledger.capture('acme', ship(4, [SERIAL(1)], to(BETA))))).toEqual(['STOLEN beta']);
  });

  const recall = (hour: number, change: 'set' | 'unset') =>
    inspect(hour, [SERIAL(1)], { persistentDisposition: { [change]: ['recalled', 'stolen', 'destroyed', 'expired'] } });
  const others = Array.from({ length: 10 }, (_, i) => `other${i}`);

  it.each<[string, readonly (readonly [string, Bytes])[]]>([
    ['repeated it by mistake', [recall(4, 'set'), declared(recall(4, 'set'))].map(each => ['acme', each])],
    ['unset it by mistake', [recall(4, 'unset'), declared(recall(4, 'unset'))].map(each => ['acme', each])],
    [
      'was followed by statements of many other members',
      (['set', 'unset'] as const).flatMap((said, i) => others.map((member, j) => [member, recall(10 * i + j, said)])),
    ],
  ])('still raises the alert for a recall by a member that %s', (_, later) => {
    const ledger = createLedger();
    captureAll(ledger, [['acme', inspect(3, [SERIAL(1)], { disposition: 'recalled' })], ...later]);
    expect(alerts(ledger.capture('acme', ship(5, [SERIAL(1)], to(BETA))))).toEqual(['RECALLED acme']);
  });

  it('uses only the expiration date that the maker stated', () => {
    const ledger = createLedger();
    const until = (date: string) => ({ ilmd: { 'cbvmda:lotNumber': 'L1', 'cbvmda:itemExpirationDate': date } });
    const late = commission(2, [SERIAL(1)], until('2099-01-01'));
    const early = commission(2, [SERIAL(3)], until('2026-01-01'));
    captureAll(ledger, [
      ['gamma', declared(late)],
      ['gamma', late],
    ]);
    expect(alerts(ledger.capture('acme', ship(48, [SERIAL(1)], to(BETA))))).toEqual(['EXPIRED acme']);
    captureAll(ledger, [['acme', early]]);
    ledger.capture('beta', declared(early), { roles: ['administer'] });
    captureAll(ledger, [
      ['acme', commission(3, [SERIAL(4)], ILMD)],
      ['gamma', early],
    ]);
    expect(alerts(ledger.capture('acme', ship(30, [SERIAL(4)], to(BETA))))).toEqual([]);
  });

  it('raises an alert once the expiration date has passed', () => {
    const ledger = createLedger();
    expect(alerts(ledger.capture('acme', ship(47, [SERIAL(1)], to(BETA))))).toEqual([]);
    expect(alerts(ledger.capture('beta', receive(48, [SERIAL(1)])))).toEqual(['EXPIRED beta']);
    expect(alerts(ledger.capture('beta', sell(49, [SERIAL(1)])))).toEqual(['EXPIRED beta']);
  });

  it('checks amounts of lots, and one thing of each lot in the cartons on a pallet', () => {
    const ledger = createLedger();
    const others = Array.from({ length: 20 }, (_, i) => BETAS(i));
    captureAll(ledger, [
      ['acme', pack(2, PALLET(1), [SERIAL(1), SERIAL(2)])],
      ['beta', commission(1, others)],
      ['beta', ship(2, others, to(ACME))],
      ['acme', receive(3, others)],
      ['acme', pack(3, PALLET(2), [PALLET(1), ...others])],
      ['acme', stating(`${CLASS}/10/L1`, 'recalled')],
      ['acme', stating(LOT('A'), 'recalled')],
    ]);
    const some = { quantityList: [amount(LOT('A'), 1)] };
    const result = ledger.capture('acme', ship(4, [PALLET(2)], { ...some, ...to(BETA) }));
    expect(result.emitted.map(({ attributes }) => attributes.id)).toEqual([
      'https://id.gs1.org/01/04012345222227/10/A',
      `${CLASS}/21/2`,
      undefined,
    ]);
  });

  it('checks what an event names beside its container, and the lot in its link', () => {
    const ledger = createLedger();
    const things = [SERIAL(1), SERIAL(2)];
    const foreign = 'https://id.gs1.org/01/00614141777778/10/F';
    captureAll(ledger, [
      ['acme', pack(2, CRATE, things)],
      ['acme', inspect(3, [SERIAL(1)], { disposition: 'recalled' })],
      ['acme', ship(4, [CRATE], to(BETA))],
      ['gamma', stating(foreign, 'recalled')],
    ]);
    const received = receive(5, [CRATE, ...things, `${foreign}/21/1`]);
    expect(alerts(ledger.capture('beta', received))).toEqual(['RECALLED gamma', 'RECALLED acme']);
  });

  it('limits the alerts that one member can cause by statements about the contents of a container', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const all = Array.from({ length: 50 }, (_, i) => SERIAL(i));
    captureAll(ledger, [
      ['acme', commission(1, all)],
      ['acme', pack(2, CRATE, all)],
      ['acme', inspect(3, [SERIAL(0)], { disposition: 'recalled' })],
      ['gamma', inspect(3, all, { disposition: 'recalled' })],
    ]);
    const found = alerts(ledger.capture('acme', ship(4, [CRATE], to(BETA))));
    expect(found).toEqual([...Array<string>(10).fill('RECALLED gamma'), 'RECALLED acme']);
  });

  it('raises an alert for a stolen thing among a hundred others of another member', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const decoys = Array.from({ length: 101 }, (_, i) => BETAS(i + 1));
    for (const [member, things] of [
      ['beta', decoys],
      ['acme', [SERIAL(1)]],
    ] as const)
      captureAll(ledger, [
        [member, commission(1, things)],
        [member, inspect(2, things, { disposition: 'stolen' })],
        [member, ship(3, things, to(GAMMA))],
      ]);
    const found = alerts(ledger.capture('gamma', receive(4, [...decoys, SERIAL(1)])));
    expect([found.length, found.at(-1)]).toEqual([101, 'STOLEN acme']);
  });

  it('raises an alert if a shipment has no destination', () => {
    const ledger = createLedger();
    expect(alerts(ledger.capture('acme', ship(4, [SERIAL(1), SERIAL(2)])))).toEqual(['NO_DESTINATION acme']);
    expect(
      alerts(ledger.capture('acme', event(4, { bizStep: 'shipping', quantityList: [amount(LOT('A'), 1)] }))),
    ).toEqual(['NO_DESTINATION acme']);
  });
});

it('raises an alert if a lot that was recorded in pieces is used in another unit', () => {
  const ledger = createSupplyLedger(PREFIXES);
  const some = (quantity: number, uom?: string) => ({ quantityList: [amount(FOREIGN_LOT('F'), quantity, uom)] });
  const destroy = (hour: number, uom?: string) =>
    alerts(ledger.capture('acme', event(hour, { action: 'DELETE', bizStep: 'destroying', ...some(5, uom) })));
  ledger.capture('acme', event(1, { bizStep: 'receiving', ...some(50) }));
  expect([destroy(2), destroy(3, 'KGM'), destroy(4)]).toEqual([[], ['IN_PIECES acme'], []]);
  // From now on there is a balance in kilograms, too.
  ledger.capture('acme', event(5, { bizStep: 'receiving', ...some(50, 'KGM') }));
  expect(destroy(6, 'KGM')).toEqual([]);
});

describe('a receipt that does not list all contents of a container', () => {
  const [inner, other, outer] = [1, 2, 3].map(PALLET) as [string, string, string];
  const some = { childQuantityList: [amount(LOT('A'), 4)] };
  const LOT_A = 'https://id.gs1.org/01/04012345222227/10/A';

  it.each<[string, readonly string[], Fields, string[]]>([
    ['all', [inner, other, SERIAL(3)], some, []],
    ['the contents of the cartons', [SERIAL(1), SERIAL(2), SERIAL(3)], some, []],
    ['one carton less', [inner, SERIAL(3)], some, ['https://id.gs1.org/00/040123450000000023 MISSING acme']],
    ['another thing instead', [inner, other, SERIAL(4)], some, [`${CLASS}/21/3 MISSING acme`]],
    ['none of a lot', [inner, other, SERIAL(3)], {}, [`${LOT_A} MISSING acme`]],
    [
      'less of a lot',
      [inner, other, SERIAL(3)],
      { childQuantityList: [amount(LOT('A'), 3)] },
      [`${LOT_A} MISSING acme`],
    ],
    [
      'a lot in two parts',
      [inner, other, SERIAL(3)],
      { childQuantityList: [amount(LOT('A'), 3), amount(LOT('A'), 1)] },
      [],
    ],
    ['a lot without its amount', [inner, other, SERIAL(3)], { childQuantityList: [amount(LOT('A'))] }, []],
  ])('raises alerts for missing contents if it lists %s', (_, children, more, expected) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', commission(1, [1, 2, 3, 4].map(SERIAL), { quantityList: [amount(LOT('A'), 4)] })],
      ['acme', pack(2, inner, [SERIAL(1)])],
      ['acme', pack(2, other, [SERIAL(2)])],
      ['acme', pack(3, outer, [inner, other, SERIAL(3)], some)],
      ['acme', ship(4, [outer, SERIAL(4)], to(BETA))],
    ]);
    const { emitted } = ledger.capture('beta', observePacked(5, outer, children, { bizStep: 'receiving', ...more }));
    const found = emitted.filter(({ kind }) => kind === 'supply.alert').map(({ attributes }) => attributes);
    expect(found.map(({ id, reason, member }) => `${id} ${reason} ${member}`)).toEqual(expected);
  });

  it('limits the number of alerts, and ignores locations', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const all = Array.from({ length: 50 }, (_, i) => SERIAL(i + 1));
    captureAll(ledger, [
      ['acme', commission(1, all)],
      ['acme', pack(2, outer, all)],
      ['acme', ship(3, [outer], to(BETA))],
    ]);
    expect(alerts(ledger.capture('beta', observePacked(4, outer, [SERIAL(1)], { bizStep: 'receiving' })))).toHaveLength(
      10,
    );
    expect(alerts(ledger.capture('beta', observePacked(4, DOCK, [SERIAL(1)], { bizStep: 'receiving' })))).toEqual([]);
  });
});

describe('stored alerts', () => {
  it('remain with the item, one per reason and member, until their event is declared an error', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const copies = [sell(3, [SERIAL(1)]), sell(4, [SERIAL(1)])] as const;
    const sent = ship(2, [SERIAL(1)], to(OUTSIDER));
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['gamma', copies[0]],
      ['gamma', copies[1]],
      ['acme', sent],
      ['beta', receive(5, [SERIAL(1)])],
    ]);
    const id = parseId(SERIAL(1));
    const kept = () => (id.ok ? itemOf(ledger.reader, id.value)!.alerts : []);
    expect(kept()).toMatchObject([
      { reason: 'FROM_OUTSIDE', member: 'acme', event: hashOf(receive(5, [SERIAL(1)])) },
      { reason: 'NOT_HOLDER', member: 'gamma', event: hashOf(copies[1]) },
    ]);
    captureAll(ledger, [['gamma', declared(copies[1])]]);
    expect(kept().map(({ reason }) => reason)).toEqual(['FROM_OUTSIDE']);
  });
});
