/** Goods under an unregistered prefix. Nobody can vouch for their holder, and several members may claim them. */
import { describe, expect, it } from 'vitest';
import { registerPrefix } from '../../../../ledger/system/members/prefixes.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { itemOf } from '../../../../modules/supply/queries/item.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import {
  accept,
  attach,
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
import { captureAll, code, createSupplyLedger, event, type Ledger, type Result } from './harness.ts';
import { ACME, amount, BETA, BETAS, CRATE, FOREIGN, FOREIGN_LOT, GAMMA, GAMMAS, PREFIXES, SERIAL, to } from './ids.ts';

const THINGS = /^supply\/(item|balance|added|contents|inside|held|transit|lots?|lotOf)\//;

const where = (ledger: Ledger, text: string): string => {
  const id = parseId(text);
  const found = id.ok ? itemOf(ledger.reader, id.value) : null;
  return found?.type === 'item'
    ? [found.where.status, found.where.member, found.where.to].filter(Boolean).join(' ')
    : '';
};

const alerts = ({ emitted }: Result): string[] =>
  emitted
    .filter(each => each.kind === 'supply.alert')
    .map(({ attributes }) => `${attributes.reason} ${attributes.member}`);

const BETA_LOT = 'urn:epc:class:lgtin:4000001.022222.B';
const SSCC = 'urn:epc:id:sscc:0614141.0000000001';

const lotNumber = (lot: string) => ({ ilmd: { 'cbvmda:lotNumber': lot } });
const L9 = 'https://id.gs1.org/01/10614141073464/10/L9';
const lotOf = (ledger: Ledger, text: string): string | null => {
  const id = parseId(text);
  const found = id.ok ? itemOf(ledger.reader, id.value) : null;
  return found?.type === 'item' ? found.lot : null;
};
/** The items that belong to a lot according to its recall, each with the lot to name in the notice. */
const recalled = (ledger: Ledger, lot: string): (readonly [string, string | null])[] => {
  const id = parseId(lot);
  if (!id.ok) throw new Error(id.error.code);
  const { items } = runToCompletion(recall(ledger.reader, id.value).page(null, 50))!;
  return items.filter(({ reason }) => reason === 'belongsTo').map(step => [step.id, step.lot]);
};

describe('goods under an unregistered prefix', () => {
  it.each<[string, Bytes]>([
    ['inspected', inspect(5, [FOREIGN(1)])],
    ['transported', event(5, { bizStep: 'transporting', epcList: [FOREIGN(1)] })],
    ['seen in a container', observePacked(5, SSCC, [FOREIGN(1)])],
    ['seen at a location', attach(5, 'urn:epc:id:sgln:0614141.00025.0', [FOREIGN(1)])],
  ])('are not in custody after they were %s, but after they were received, even earlier', (_, seen) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['gamma', seen]]);
    expect(where(ledger, FOREIGN(1))).toBe('unknown');
    expect(where(ledger, 'urn:epc:id:sgln:0614141.00025.0')).toBe('');
    expect(alerts(ledger.capture('beta', receive(3, [FOREIGN(1)])))).toEqual([]);
    expect(where(ledger, FOREIGN(1))).toBe('held beta');
    captureAll(ledger, [['gamma', declared(seen)]]);
  });

  it.each<[string, Bytes, string, string]>([
    ['received', receive(1, [FOREIGN(1)]), 'held beta', 'NOT_HOLDER'],
    ['accepted', accept(1, [FOREIGN(1)]), 'held beta', 'NOT_HOLDER'],
    ['shipped', ship(1, [FOREIGN(1)], to(GAMMA)), 'transit beta gamma', 'NOT_HOLDER'],
    ['packed', pack(1, SSCC, [FOREIGN(1)]), 'held beta', 'INSIDE_CONTAINER'],
    ['unpacked', unpack(1, SSCC, [FOREIGN(1)]), 'held beta', 'NOT_HOLDER'],
    ['sold', sell(1, [FOREIGN(1)]), 'leftNetwork beta', 'SOLD'],
  ])('are in the custody of the member that first %s them', (_, bytes, expected, refused) => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['beta', bytes]]);
    expect(where(ledger, FOREIGN(1))).toBe(expected);
    expect(code(ledger.capture('acme', ship(2, [FOREIGN(1)])))).toBe(refused);
  });

  const taken = receive(2, [FOREIGN(1)]);
  const other = receive(3, [FOREIGN(1)]);
  const crate = 'urn:epc:id:sscc:9521321.0000000001';

  /** What gamma recorded about a thing that beta received, using its number. */
  const CLAIMS: readonly (readonly [string, readonly Bytes[]])[] = [
    ['received', [taken]],
    ['packed', [taken, pack(4, crate, [FOREIGN(1)])]],
    ['shipped', [taken, ship(4, [FOREIGN(1)], to(ACME))]],
    ['sold', [taken, sell(4, [FOREIGN(1)])]],
    ['destroyed', [taken, event(4, { action: 'DELETE', epcList: [FOREIGN(1)] })]],
  ];

  for (const [receipt, name] of [
    [other, 'another receipt'],
    [taken, 'the same receipt, which the other had copied'],
  ] as const)
    it.each(CLAIMS)(
      `that another member has %s can be used by the member with ${name}, which raises an alert`,
      (_, done) => {
        const ledger = createSupplyLedger(PREFIXES);
        captureAll(
          ledger,
          done.map(each => ['gamma', each] as const),
        );
        expect(code(ledger.capture('beta', ship(5, [FOREIGN(1)], to(GAMMA))))).not.toBe('OK');
        expect(alerts(ledger.capture('beta', receipt))).toEqual(['DISPUTED gamma']);
        const things = ledger.dump(/^supply\/(item|contents|inside|held|transit)\//);
        const sent = ship(5, [FOREIGN(1)], to(BETA));
        expect(alerts(ledger.capture('beta', sent))).toEqual(['DISPUTED gamma']);
        expect(where(ledger, FOREIGN(1))).toBe('transit beta beta');
        captureAll(ledger, [['beta', declared(sent)]]);
        expect(ledger.dump(/^supply\/(item|contents|inside|held|transit)\//)).toEqual(things);
      },
    );

  it('stay with their holder when another member reports a receipt, and the holder can always use them', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['beta', taken],
      ['gamma', taken],
    ]);
    expect(where(ledger, FOREIGN(1))).toBe('held beta');
    captureAll(ledger, [['gamma', ship(9, [FOREIGN(1)], to(GAMMA))]]);
    expect(alerts(ledger.capture('beta', transform(5, [FOREIGN(1)], ['urn:epc:id:sgtin:4000001.011111.1'])))).toEqual([
      'DISPUTED gamma',
    ]);
    expect(code(ledger.capture('acme', ship(9, [FOREIGN(1)])))).toBe('CONSUMED');
  });

  it('cannot be claimed back after they were shipped, unless the shipment was an error', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const sent = ship(4, [FOREIGN(1)], to(ACME));
    captureAll(ledger, [
      ['beta', taken],
      ['gamma', other],
      ['gamma', sent],
      ['gamma', declared(sent)],
      ['gamma', ship(5, [FOREIGN(1)], to(ACME))],
      ['acme', receive(6, [FOREIGN(1)])],
    ]);
    expect(code(ledger.capture('gamma', ship(7, [FOREIGN(1)])))).toBe('NOT_HOLDER');
  });

  it('can be unpacked by the holder of the container, even if another member recorded that before', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['gamma', receive(1, [SSCC])],
      ['gamma', unpack(2, SSCC, [FOREIGN(1)])],
      ['beta', receive(3, [SSCC])],
      ['beta', unpack(4, SSCC, [FOREIGN(1)])],
      ['beta', ship(5, [FOREIGN(1)], to(GAMMA))],
    ]);
    expect([where(ledger, SSCC), where(ledger, FOREIGN(1))]).toEqual(['held beta', 'transit beta gamma']);
  });

  it('can be claimed by naming them when unpacking a container that the same event takes over', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['beta', receive(1, [SSCC, FOREIGN(1)])],
      ['beta', pack(2, SSCC, [FOREIGN(1)])],
      ['gamma', receive(3, [SSCC])],
    ]);
    expect(alerts(ledger.capture('gamma', unpack(4, SSCC, [FOREIGN(1)])))).toEqual(['DISPUTED beta', 'DISPUTED beta']);
    expect([where(ledger, SSCC), where(ledger, FOREIGN(1))]).toEqual(['held gamma', 'held beta']);
    expect(alerts(ledger.capture('gamma', ship(5, [FOREIGN(1)], to(ACME))))).toEqual(['DISPUTED beta']);
    expect(where(ledger, FOREIGN(1))).toBe('transit gamma acme');
  });

  it.each<[string, string, (ledger: Ledger) => Result, string, Bytes]>([
    ['a claim', SSCC, ledger => ledger.capture('gamma', receive(3, [SSCC])), 'gamma', unpack(4, SSCC, [])],
    ['its maker', CRATE, ledger => ledger.capture('acme', commission(3, [CRATE])), 'acme', unpack(4, CRATE, [])],
  ])(
    'are taken over by %s without the contents that another member has packed into them',
    (_, container, claim, member, emptied) => {
      const ledger = createSupplyLedger(PREFIXES);
      const stock = { quantityList: [amount(BETA_LOT, 5)] };
      captureAll(ledger, [['beta', commission(1, [BETAS(1)], stock)]]);
      ledger.admit('beta', 1, [container]);
      captureAll(ledger, [['beta', pack(2, container, [BETAS(1)], { childQuantityList: stock.quantityList })]]);
      const packed = ledger.dump(THINGS);
      const claimed = claim(ledger);
      expect([code(claimed), code(ledger.capture(member, emptied))]).toEqual(['OK', 'OK']);
      expect([where(ledger, container), where(ledger, BETAS(1))]).toEqual([`held ${member}`, 'held beta']);
      expect(code(ledger.capture('beta', ship(2, [BETAS(1)], { ...stock, ...to(ACME) })))).toBe('OK');
      captureAll(ledger, [
        ['beta', declared(ship(2, [BETAS(1)], { ...stock, ...to(ACME) }))],
        [member, declared(emptied)],
        ...(member === 'acme' ? [['acme', declared(commission(3, [CRATE]))] as const] : []),
      ]);
      expect(ledger.dump(THINGS)).toEqual(packed);
    },
  );

  it('that are received at the location of a member are in its custody, whoever records it first', () => {
    const at = { readPoint: { id: 'urn:epc:id:sgln:4000001.00025.0' }, quantityList: [amount(FOREIGN_LOT('F'), 5)] };
    const got = receive(2, [FOREIGN(1)], at);
    const ledger = createSupplyLedger(PREFIXES);
    for (const member of ['gamma', 'beta', 'acme']) expect(alerts(ledger.capture(member, got))).toEqual([]);
    expect(where(ledger, FOREIGN(1))).toBe('held beta');
    expect(Object.keys(ledger.dump(/^supply\/balance\//)).map(key => key.split('/').at(-1))).toEqual(['beta']);
    // The addressee of a shipment gets custody, wherever it was received.
    const later = receive(4, [FOREIGN(1)], at);
    captureAll(ledger, [
      ['beta', ship(3, [FOREIGN(1)], to(GAMMA))],
      ['gamma', later],
    ]);
    expect(where(ledger, FOREIGN(1))).toBe('held gamma');
  });

  it('can be passed on by their receiver even if another member recorded a copy of the receipt first', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const moved = (hour: number, bizStep: string, quantity: number, more = {}) =>
      event(hour, { bizStep, quantityList: [amount(FOREIGN_LOT('F'), quantity, 'KGM')], ...more });
    const receipt = moved(3, 'receiving', 50);
    captureAll(ledger, [
      ['beta', moved(1, 'receiving', 10)],
      ['beta', moved(2, 'shipping', 10, to(ACME))],
      ['gamma', receipt],
    ]);
    expect(code(ledger.capture('beta', moved(4, 'shipping', 50, to(ACME))))).toBe('INSUFFICIENT_QUANTITY');
    captureAll(ledger, [
      ['beta', receipt],
      ['beta', moved(4, 'shipping', 50, to(ACME))],
    ]);
  });

  it('are not registered by an attestation', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const got = receive(3, [BETAS(1), FOREIGN(1)], { readPoint: { id: 'urn:epc:id:sgln:4000001.00025.0' } });
    captureAll(ledger, [
      ['beta', commission(1, [BETAS(1)])],
      ['beta', ship(2, [BETAS(1)], to(ACME))],
      ['acme', got],
      ['beta', got],
    ]);
    expect([where(ledger, BETAS(1)), where(ledger, FOREIGN(1))]).toEqual(['held acme', 'unknown']);
  });

  const commissioned = commission(1, [FOREIGN(1), SSCC], {
    ...lotNumber('L9'),
    quantityList: [amount(FOREIGN_LOT('F'), 10), amount('urn:epc:idpat:sgtin:0614141.107346.*', 9)],
  });

  it('get their lot from a commissioning event passed on by any member, without custody', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const before = ledger.dump(THINGS);
    expect(alerts(ledger.capture('beta', commissioned, { roles: ['submit'] }))).toEqual([]);
    expect([where(ledger, FOREIGN(1)), lotOf(ledger, FOREIGN(1))]).toEqual(['unknown', L9]);
    const found = [['https://id.gs1.org/01/10614141073464/21/1', L9]];
    expect(recalled(ledger, L9)).toEqual(found);
    expect(ledger.dump(/^supply\/(item|balance|held)\//)).toEqual({});
    captureAll(ledger, [['gamma', receive(0, [FOREIGN(1)])]]);
    expect([where(ledger, FOREIGN(1)), lotOf(ledger, FOREIGN(1))]).toEqual(['held gamma', L9]);
    expect(recalled(ledger, L9)).toEqual(found);
    captureAll(ledger, [
      ['gamma', declared(receive(0, [FOREIGN(1)]))],
      ['beta', declared(commissioned)],
    ]);
    expect(ledger.dump(THINGS)).toEqual(before);
  });

  it('belong to every lot that is stated for them', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['gamma', commission(1, [FOREIGN(1)], lotNumber('L1'))]]);
    expect(alerts(ledger.capture('beta', commissioned))).toEqual(['OTHER_LOT beta']);
    captureAll(ledger, [['beta', receive(3, ['https://id.gs1.org/01/10614141073464/10/L3/21/1'])]]);
    for (const lot of ['L1', 'L9', 'L3']) expect(recalled(ledger, L9.replace('L9', lot))).toHaveLength(1);
  });
});

describe('opening stock that was admitted by a member other than its maker', () => {
  const admitByGamma = (ledger: Ledger, hour = 1) => ledger.admit('gamma', hour, [SERIAL(1)]);
  const made = (hour: number) => commission(hour, [SERIAL(1), SERIAL(2)], lotNumber('L1'));

  it.each<[string, readonly (readonly [string, Bytes])[]]>([
    ['admitted', []],
    ['packed', [['gamma', pack(2, 'urn:epc:id:sscc:9521321.0000000001', [SERIAL(1)])]]],
    ['sold', [['gamma', sell(2, [SERIAL(1)])]]],
  ])('belongs to its maker if it was made after the other member %s it', (_, done) => {
    const ledger = createSupplyLedger(PREFIXES);
    admitByGamma(ledger);
    captureAll(ledger, done);
    const before = ledger.dump(THINGS);
    expect(alerts(ledger.capture('acme', made(3)))).toEqual(['ADMITTED gamma']);
    expect([where(ledger, SERIAL(1)), lotOf(ledger, SERIAL(1))]).toEqual([
      'held acme',
      'https://id.gs1.org/01/04012345111118/10/L1',
    ]);
    expect(code(ledger.capture('gamma', ship(4, [SERIAL(1)])))).toBe('NOT_HOLDER');
    expect(code(ledger.capture('acme', commission(4, [SERIAL(1)])))).toBe('ALREADY_COMMISSIONED');
    captureAll(ledger, [['acme', declared(made(3))]]);
    expect(ledger.dump(THINGS)).toEqual(before);
  });

  it('belongs to its maker even if that had admitted it by mistake before registering the prefix', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const { emitted } = ledger.admit('gamma', 1, [FOREIGN(1)]);
    expect(code(ledger.retract('gamma', emitted[0]!.attributes.transaction!))).toBe('OK');
    captureAll(ledger, [['beta', receive(2, [FOREIGN(1)])]]);
    registerPrefix(ledger.state, 'gamma' as MemberId, '0614141');
    expect(alerts(ledger.capture('gamma', commission(3, [FOREIGN(1)])))).toEqual(['ADMITTED beta']);
  });

  it('stays with the other member if it was made before, and its maker can still use it', () => {
    const ledger = createSupplyLedger(PREFIXES);
    admitByGamma(ledger, 3);
    expect(alerts(ledger.capture('acme', made(2)))).toEqual(['ADMITTED gamma']);
    expect([where(ledger, SERIAL(1)), lotOf(ledger, SERIAL(1))]).toEqual([
      'held gamma',
      'https://id.gs1.org/01/04012345111118/10/L1',
    ]);
    expect(code(ledger.capture('acme', commission(3, [SERIAL(1)])))).toBe('ALREADY_COMMISSIONED');
    // According to the records, it had gone to gamma before this event.
    expect(code(ledger.capture('acme', ship(2, [SERIAL(1)], to(BETA))))).toBe('EVENT_OUT_OF_ORDER');
    expect(alerts(ledger.capture('acme', ship(4, [SERIAL(1)], to(BETA))))).toEqual(['ADMITTED gamma']);
    expect(code(ledger.capture('gamma', ship(5, [SERIAL(1)])))).toBe('NOT_HOLDER');
    expect(alerts(ledger.capture('beta', receive(5, [SERIAL(1)])))).toEqual([]);
  });

  it('cannot be claimed twice by its maker, nor by others once the prefix is registered', () => {
    const ledger = createSupplyLedger(PREFIXES);
    admitByGamma(ledger, 3);
    captureAll(ledger, [
      ['acme', made(2)],
      ['acme', ship(4, [SERIAL(1)], to(BETA))],
      ['beta', receive(5, [SERIAL(1)])],
      ['beta', receive(1, [FOREIGN(1)])],
      ['gamma', receive(2, [FOREIGN(1)])],
    ]);
    expect(code(ledger.capture('acme', ship(6, [SERIAL(1)])))).toBe('NOT_HOLDER');
    captureAll(ledger, [['acme', declared(made(2))]]);
    expect(code(ledger.capture('acme', commission(6, [SERIAL(1)])))).toBe('ALREADY_COMMISSIONED');
    registerPrefix(ledger.state, 'delta' as MemberId, '0614141');
    expect(code(ledger.capture('gamma', ship(3, [FOREIGN(1)])))).toBe('NOT_HOLDER');
  });

  it('raises alerts when others receive or unpack it, until its maker has commissioned it', () => {
    const ledger = createSupplyLedger(PREFIXES);
    ledger.admit('gamma', 1, [SERIAL(1), SERIAL(2), GAMMAS(1)]);
    const crate = 'urn:epc:id:sscc:9521321.0000000001';
    captureAll(ledger, [
      ['gamma', pack(2, crate, [SERIAL(2)])],
      ['gamma', ship(3, [SERIAL(1), GAMMAS(1), crate], to(BETA))],
    ]);
    expect(alerts(ledger.capture('beta', receive(4, [SERIAL(1), GAMMAS(1), crate])))).toEqual(['ADMITTED gamma']);
    expect(alerts(ledger.capture('beta', unpack(5, crate, [])))).toEqual(['ADMITTED gamma']);
    captureAll(ledger, [
      ['acme', made(0)],
      ['beta', ship(6, [SERIAL(1)], to(GAMMA))],
    ]);
    expect(alerts(ledger.capture('gamma', receive(7, [SERIAL(1)])))).toEqual([]);
  });
});
