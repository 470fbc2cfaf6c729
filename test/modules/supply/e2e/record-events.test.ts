import { expect, it } from 'vitest';
import { startTestNetwork } from '../../../../app/testing.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { parseTransactionFile } from '../../../../client/transactions/transaction-file.ts';
import { addPrefix } from '../../../../ledger/system/members/add-prefix.ts';
import { err, unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { recordEvents } from '../../../../modules/supply/client/record-events.ts';
import { LONG } from '../../../support/long.ts';

const START = Date.now() - 60 * 60 * 1_000;
const pallet = (number: number) => `urn:epc:id:sscc:9521001.${String(number).padStart(10, '0')}`;

const scan = (bizStep: string, number: number, second: number, more: object = {}) => ({
  '@context': 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld',
  type: 'ObjectEvent',
  action: bizStep === 'commissioning' ? 'ADD' : 'OBSERVE',
  bizStep,
  eventTime: new Date(START + second * 1_000).toISOString(),
  eventTimeZoneOffset: '+00:00',
  epcList: [pallet(number)],
  ...more,
});

const SHOP = { destinationList: [{ type: 'possessing_party', destination: 'urn:epc:id:pgln:9521003.00000' }] };

it('records events in order, and holds back those that depend on a refused one', async () => {
  const { rpc, createAccount, administrator } = await startTestNetwork();
  const prefixes = ['9521001', '9521003'].map(digits => operationOf(addPrefix, { member: 'org0' as MemberId, digits }));
  unwrap(await sendOperations(rpc, administrator, prefixes));
  const [device, other] = [await createAccount(1n), await createAccount(1n)];

  const made = Array.from({ length: 250 }, (_, i) => scan('commissioning', i, i));
  // Each of these is a third of what fits into a transaction.
  const long = [300, 301, 302, 303].map(i => scan('commissioning', i, i, { 'cbvmda:note': 'x'.repeat(40_000) }));
  const tooLong = scan('commissioning', 304, 304, { 'cbvmda:note': 'x'.repeat(200_000) });
  const first = await recordEvents(rpc, device, [tooLong, ...made, ...long]);
  expect(first.recorded).toEqual(new Set([...made, ...long]));
  expect([...first.refused].map(([event, { code }]) => [event, code])).toEqual([[tooLong, 'TRANSACTION_TOO_LARGE']]);

  const shipped = scan('shipping', 1, 1_000, SHOP);
  expect((await recordEvents(rpc, other, [shipped])).recorded).toEqual(new Set([shipped]));
  const late = scan('shipping', 1, 1_001, SHOP);
  // Without the shipment before it, this would take back that of the other device.
  const undone = scan('void_shipping', 1, 1_002, SHOP);
  const packed = {
    ...scan('packing', 1, 1_003),
    type: 'AggregationEvent',
    action: 'ADD',
    epcList: undefined,
    parentID: pallet(2),
    childEPCs: [pallet(1)],
  };
  const independent = scan('shipping', 3, 1_005, SHOP);
  const scans = [
    made[0]!,
    scan('storing', 1, 999.5),
    late,
    undone,
    packed,
    scan('shipping', 2, 1_004, SHOP),
    independent,
  ];
  const sent = await recordEvents(rpc, device, scans);
  expect(sent.recorded).toEqual(new Set([scans[0], scans[1], independent]));
  expect([...sent.refused].map(([event, { code }]) => [event, code])).toEqual([[late, 'IN_TRANSIT']]);
  expect(sent.fault).toBeNull();

  // The ledger cannot read the first, and no operation has space for the second.
  const unreadable = scan('shipping', 4, 1_006, {
    destinationList: [{ type: 'possessing_party', destination: 'SHOP' }],
  });
  const longest = scan('storing', 5, 1_007, { 'cbvmda:note': 'x'.repeat(300_000) });
  expect((await recordEvents(rpc, other, [scan('shipping', 4, 1_000, SHOP)])).refused).toEqual(new Map());
  const last = scan('storing', 6, 1_009);
  const rest = await recordEvents(rpc, device, [unreadable, longest, scan('void_shipping', 4, 1_008, SHOP), last]);
  expect(rest.recorded).toEqual(new Set([last]));
  expect([...rest.refused].map(([event, { code }]) => [event, code])).toEqual([
    [unreadable, 'BAD_ID'],
    [longest, 'TRANSACTION_TOO_LARGE'],
  ]);
});

it('needs few transactions although some events are malformed, or too much', LONG, async () => {
  const { rpc, createAccount, administrator } = await startTestNetwork();
  unwrap(
    await sendOperations(rpc, administrator, [
      operationOf(addPrefix, { member: 'org0' as MemberId, digits: '9521001' }),
    ]),
  );
  const device = await createAccount(1n);
  /** `sizes` are the numbers of events in the transactions, of which the first `tooMuch` are not accepted. */
  async function record(events: readonly object[], tooMuch = 0, code = 'TRANSACTION_TOO_LARGE') {
    const sizes = new Map<string, number>();
    const node: Rpc = {
      ...rpc,
      async call(method, params, options) {
        if ('tx' in params) {
          sizes.set(params.tx, unwrap(parseTransactionFile(params.tx)).body.operations.length);
          if (sizes.size <= tooMuch) return err({ code, message: '', hint: '' });
        }
        return rpc.call(method, params, options);
      },
    };
    const { refused } = await recordEvents(node, device, events);
    return { sizes: [...sizes.values()], codes: [...refused.values()].map(({ code }) => code) };
  }
  const malformed = { epcList: ['pallet'] };
  const mixed = Array.from({ length: 20 }, (_, i) => scan('commissioning', i, i, i % 5 === 4 ? malformed : {}));
  expect.soft(await record(mixed)).toEqual({ sizes: [16], codes: new Array(4).fill('BAD_ID') });
  const held = await record([scan('storing', 50, 50), scan('storing', 50, 51, { eventTime: 'x' })]);
  expect(held.codes, 'a malformed event waits like any other').toEqual(['NOT_COMMISSIONED']);

  const many = Array.from({ length: 225 }, (_, i) => scan('commissioning', 100 + i, i));
  expect((await record(many, 2)).sizes).toEqual([100, 50, 25, 25, 50, 100, 25]);
  expect((await record(many.slice(0, 10), 1, 'TOO_MUCH_WORK')).sizes).toEqual([10, 5, 5]);
});
