/** Sales to consumers: items leave the network, can be returned, and copies raise alerts. */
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
  unpack,
  voidShipping,
} from './event-builders.ts';
import { captureAll, code, createSupplyLedger, event, type Ledger, type Result } from './harness.ts';
import { amount, BETA, GAMMA, LOT, PALLET, PREFIXES, SERIAL, to } from './ids.ts';

const where = (ledger: Ledger, text: string): string => {
  const id = parseId(text);
  const found = id.ok ? itemOf(ledger.reader, id.value) : null;
  if (found?.type === 'lot')
    return found.stock.map(each => `${each.quantity} ${each.status} ${each.member}`).join(', ');
  return found === null ? 'unknown' : `${found.where.status} ${found.where.member} ${found.where.to}`;
};

const alerts = ({ emitted }: Result): (string | undefined)[] =>
  emitted.filter(each => each.kind === 'supply.alert').map(each => each.attributes.reason);

/** A shop (beta) with two bottles on a pallet, one beside it, and some of a lot. */
const shop = (): Ledger => {
  const ledger = createSupplyLedger(PREFIXES);
  captureAll(ledger, [
    ['acme', commission(1, [1, 2, 3, 4].map(SERIAL), { quantityList: [amount(LOT('A'), 10, 'KGM')] })],
    ['acme', pack(2, PALLET(1), [SERIAL(1), SERIAL(2)])],
    ['acme', ship(3, [PALLET(1), SERIAL(3)], { quantityList: [amount(LOT('A'), 6, 'KGM')], ...to(BETA) })],
    ['beta', receive(4, [PALLET(1), SERIAL(3)], { quantityList: [amount(LOT('A'), 6, 'KGM')] })],
  ]);
  return ledger;
};

const dispense = (hour: number, epcs: readonly string[], disposition: string) =>
  event(hour, { bizStep: 'dispensing', disposition, epcList: epcs });

describe('a sale', () => {
  it.each<[string, Bytes]>([
    ['recorded as an observation', sell(5, [SERIAL(3)])],
    ['by a pharmacy', dispense(5, [SERIAL(3)], 'dispensed')],
    ['recorded as a decommissioning', decommission(5, [SERIAL(3)], { bizStep: 'retail_selling' })],
  ])('%s takes the item out of the network until it is returned', (_, sold) => {
    const ledger = shop();
    expect(alerts(ledger.capture('beta', sold))).toEqual([]);
    expect(where(ledger, SERIAL(3))).toBe('leftNetwork beta null');
    expect(code(ledger.capture('beta', ship(6, [SERIAL(3)], to(GAMMA))))).toBe('SOLD');
    expect(code(ledger.capture('beta', voidShipping(6, [SERIAL(3)])))).toBe('NOT_SHIPPED');
    captureAll(ledger, [
      ['beta', receive(7, [SERIAL(3)], { disposition: 'returned' })],
      ['beta', sell(8, [SERIAL(3)])],
    ]);
  });

  it('of a part of an item leaves the item in place', () => {
    const ledger = shop();
    captureAll(ledger, [['beta', dispense(5, [SERIAL(3)], 'partially_dispensed')]]);
    expect(where(ledger, SERIAL(3))).toBe('held beta null');
  });

  it('from a pallet does not require unpacking, and can be recorded in any order and reverted', () => {
    const ledger = shop();
    const things = ledger.dump(/^supply\/(item|contents|inside|held)\//);
    const [late, early] = [sell(8, [SERIAL(1)]), sell(6, [SERIAL(2)])];
    expect([late, early].flatMap(sold => alerts(ledger.capture('beta', sold)))).toEqual([]);
    expect([1, 2].map(serial => where(ledger, SERIAL(serial)))).toEqual([
      'leftNetwork beta null',
      'leftNetwork beta null',
    ]);
    expect(code(ledger.capture('beta', decommission(9, [PALLET(1)])))).toBe('OK');
    captureAll(ledger, [
      ['beta', declared(decommission(9, [PALLET(1)]))],
      ['beta', declared(early)],
      ['beta', declared(late)],
    ]);
    expect(ledger.dump(/^supply\/(item|contents|inside|held)\//)).toEqual(things);
  });

  it('of a container includes its contents', () => {
    const ledger = shop();
    captureAll(ledger, [['beta', observePacked(5, PALLET(1), [SERIAL(1)], { bizStep: 'retail_selling' })]]);
    expect([1, 2].map(serial => where(ledger, SERIAL(serial)))).toEqual([
      'leftNetwork beta null',
      'leftNetwork beta null',
    ]);
    expect(code(ledger.capture('beta', unpack(6, PALLET(1), [])))).toBe('SOLD');
  });

  it('of an amount reduces the stock of the seller, and returns come back to that seller only', () => {
    const ledger = shop();
    const some = (hour: number, bizStep: string, quantity: number, more: object = {}) =>
      event(hour, { bizStep, quantityList: [amount(LOT('A'), quantity, 'KGM')], ...more });
    expect(alerts(ledger.capture('beta', some(5, 'retail_selling', 4)))).toEqual([]);
    expect(alerts(ledger.capture('beta', some(6, 'retail_selling', 3)))).toEqual(['INSUFFICIENT_QUANTITY']);
    // A recall notice must say that more was sold than is counted.
    expect(where(ledger, LOT('A'))).toBe('4 held acme, 2 held beta, 4 leftNetwork beta, null leftNetwork beta');
    // Without the disposition `returned` this may be a delivery whose shipment is not recorded yet.
    expect(code(ledger.capture('beta', some(7, 'receiving', 1)))).toBe('INSUFFICIENT_QUANTITY');
    expect(code(ledger.capture('gamma', some(7, 'receiving', 1, { disposition: 'returned' })))).toBe(
      'INSUFFICIENT_QUANTITY',
    );
    captureAll(ledger, [['beta', some(7, 'receiving', 1, { disposition: 'returned' })]]);
    expect(where(ledger, LOT('A'))).toBe('4 held acme, 3 held beta, 3 leftNetwork beta, null leftNetwork beta');
  });

  it('of an amount from a pallet that was not unpacked is known to a recall', () => {
    const ledger = shop();
    captureAll(ledger, [
      ['acme', pack(5, PALLET(2), [], { childQuantityList: [amount(LOT('A'), 4, 'KGM')] })],
      ['acme', ship(5, [PALLET(2)], to(GAMMA))],
      ['gamma', receive(6, [PALLET(2)])],
      ['gamma', event(7, { bizStep: 'retail_selling', quantityList: [amount(LOT('A'), 1, 'KGM')] })],
    ]);
    expect(where(ledger, LOT('A'))).toBe('6 held beta, 4 held gamma, null leftNetwork gamma');
  });
});

describe('a copy', () => {
  it('raises an alert when it is sold by a member that does not hold the item', () => {
    const ledger = shop();
    const ended = decommission(5, [SERIAL(4)], { bizStep: 'retail_selling' });
    for (const sold of [sell(5, [SERIAL(4)]), ended])
      expect(alerts(ledger.capture('beta', sold))).toEqual(['NOT_HOLDER']);
    expect(where(ledger, SERIAL(4))).toBe('held acme null');
  });

  it('raises an alert when the item was sold before', () => {
    const ledger = shop();
    captureAll(ledger, [['beta', sell(5, [SERIAL(3)])]]);
    expect(
      ['beta', 'gamma'].map(member => alerts(ledger.capture(member, sell(6, [SERIAL(3)], { 'example:by': member })))),
    ).toEqual([['SOLD'], ['SOLD']]);
    expect(
      ['beta', 'gamma'].map(member =>
        alerts(ledger.capture(member, inspect(7, [SERIAL(3)], { 'example:by': member }))),
      ),
    ).toEqual([[], ['SOLD']]);
  });
});
