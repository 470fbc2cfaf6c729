import { describe, expect, it } from 'vitest';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { CONTENTS_MAX } from '../../../../modules/supply/rules/items/contents.ts';
import { REFUSALS, type RefusalCode } from '../../../../modules/supply/rules/refusals.ts';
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
  transform,
  unpack,
  voidShipping,
} from './event-builders.ts';
import {
  BLOCK_TIME,
  captureAll,
  code,
  createSupplyLedger,
  event,
  GS1_CONTEXT,
  hashOf,
  type Ledger,
  type Result,
} from './harness.ts';
import { amount, BETA, BETAS, DOCK, FOREIGN, FOREIGN_LOT, GAMMA, LOT, PALLET, PREFIXES, SERIAL, to } from './ids.ts';

/** Two attempts that differ in one detail: the first is refused, the second is accepted. */
interface Pair {
  /** Events before both. */
  readonly given?: readonly (readonly [member: string, event: Bytes])[];
  readonly refused: (ledger: Ledger) => Result;
  readonly accepted: (ledger: Ledger) => Result;
  /** What the refusal must name. */
  readonly concerns?: string;
}

const acme = (bytes: Bytes) => (ledger: Ledger) => ledger.capture('acme', bytes);
const beta = (bytes: Bytes) => (ledger: Ledger) => ledger.capture('beta', bytes);

const made = commission(1, [SERIAL(1)]);
const shipped = ship(2, [SERIAL(1)], to(BETA));
const link = (serial: number) => `https://id.gs1.org/01/04012345111118/21/${serial}`;
const text = (bytes: Bytes) => new TextDecoder().decode(bytes);

/** Nested containers: each SSCC is put into the next, from the inside out. */
const nested = (from: number, levels: number) =>
  Array.from({ length: levels }, (_, i) => ['acme', pack(2 + i, PALLET(from + i + 1), [PALLET(from + i)])] as const);

const many = Array.from({ length: CONTENTS_MAX }, (_, i) => SERIAL(i + 1));

const traders = Array.from({ length: 257 }, (_, i) => `trader-${i}`);
/** Every trader receives some of a lot in the first hour, and ships it later. */
const traded = (trader: string, hour: number) => {
  const bizStep = hour === 1 ? 'receiving' : 'shipping';
  const more = { quantityList: [amount(FOREIGN_LOT('F'), 1)], 'example:by': trader };
  return [trader, event(hour, { bizStep, ...more })] as const;
};

/** Refusals of later versions of the rules: see master-data.test.ts and repeated-files.test.ts. */
const LATER = ['MASTER_DATA_TOO_LARGE', 'EVENT_ID_TAKEN', 'LOT_ADMITTED'] as const;

const PAIRS: Readonly<Record<Exclude<RefusalCode, (typeof LATER)[number]>, Pair>> = {
  NOT_YET_SUPPORTED: { refused: ledger => ledger.commit('acme'), accepted: acme(made) },
  EVENT_TOO_LARGE: {
    refused: acme(commission(1, [SERIAL(1)], { 'example:padding': 'x'.repeat(16_384) })),
    accepted: acme(commission(1, [SERIAL(1)], { 'example:padding': 'x'.repeat(10_000) })),
  },
  BAD_JSON: {
    refused: acme(utf8(text(made).replace('{', '{"type":"ObjectEvent",'))),
    accepted: acme(utf8(text(made).replace('{', '{ '))),
  },
  UNKNOWN_CONTEXT: {
    refused: acme(commission(1, [SERIAL(1)], { '@context': [GS1_CONTEXT, 'https://example.com/context.jsonld'] })),
    accepted: acme(commission(1, [SERIAL(1)], { '@context': GS1_CONTEXT })),
    concerns: 'https://example.com/context.jsonld',
  },
  BAD_CONTEXT: {
    refused: acme(commission(1, [SERIAL(1)], { '@context': [GS1_CONTEXT, { cbvmda: 'https://example.com/' }] })),
    accepted: acme(commission(1, [SERIAL(1)], { '@context': [GS1_CONTEXT, { cbvmda: 'urn:epcglobal:cbv:mda:' }] })),
  },
  BAD_IGNORE_FIELD: {
    refused: ledger => ledger.capture('acme', made, { ignoreFields: ['cbvmda:lotNumber'] }),
    accepted: ledger => ledger.capture('acme', made, { ignoreFields: ['example:note'] }),
  },
  UNKNOWN_EVENT_TYPE: {
    refused: acme(commission(1, [SERIAL(1)], { type: 'QuantityEvent' })),
    accepted: acme(commission(1, [SERIAL(1)], { type: 'ObjectEvent' })),
    concerns: 'QuantityEvent',
  },
  BAD_EVENT: {
    refused: acme(commission(1, [SERIAL(1)], { eventTimeZoneOffset: undefined })),
    accepted: acme(commission(1, [SERIAL(1)], { eventTimeZoneOffset: '-05:00' })),
  },
  BAD_TIME: {
    refused: acme(commission(1, [SERIAL(1)], { eventTime: '2026-02-30T00:00:00Z' })),
    accepted: acme(commission(1, [SERIAL(1)], { eventTime: '2026-02-28T00:00:00Z' })),
  },
  BAD_ID: {
    refused: acme(commission(1, ['urn:epc:id:sgtin:4012345.0111111.1'])),
    accepted: acme(commission(1, ['urn:epc:id:sgtin:4012345.011111.1'])),
  },
  BAD_CHECK_DIGIT: {
    refused: acme(commission(1, ['https://id.gs1.org/01/04012345111119/21/1'])),
    accepted: acme(commission(1, ['https://id.gs1.org/01/04012345111118/21/1'])),
  },
  BAD_QUANTITY: {
    refused: acme(event(1, { action: 'ADD', quantityList: [amount(LOT('A'), -1)] })),
    accepted: acme(event(1, { action: 'ADD', quantityList: [amount(LOT('A'), 1)] })),
  },
  EVENT_IN_FUTURE: {
    refused: acme(commission(1, [SERIAL(1)], { eventTime: new Date(BLOCK_TIME + 300_001).toISOString() })),
    accepted: acme(commission(1, [SERIAL(1)], { eventTime: new Date(BLOCK_TIME + 300_000).toISOString() })),
  },
  EVENT_OUT_OF_ORDER: {
    given: [['acme', commission(5, [SERIAL(1)])]],
    refused: acme(ship(4, [SERIAL(1)])),
    accepted: acme(ship(5, [SERIAL(1)])),
  },
  NOT_AUTHORISED: {
    refused: ledger => ledger.capture('acme', made, { roles: ['submit'] }),
    accepted: ledger => ledger.capture('acme', made, { roles: ['submit', 'commission'] }),
  },
  NOT_YOUR_PREFIX: {
    refused: acme(commission(1, [BETAS(1)])),
    accepted: beta(commission(1, [BETAS(1)])),
    concerns: 'https://id.gs1.org/01/04000001111114/21/1',
  },
  ALREADY_COMMISSIONED: {
    given: [['acme', made]],
    refused: acme(commission(2, [SERIAL(1)])),
    accepted: acme(commission(2, [SERIAL(2)])),
    concerns: link(1),
  },
  NOT_COMMISSIONED: {
    refused: beta(inspect(1, [SERIAL(1)])),
    accepted: beta(inspect(1, [FOREIGN(1)])),
    concerns: link(1),
  },
  DECOMMISSIONED: {
    given: [
      ['acme', made],
      ['acme', decommission(2, [SERIAL(1)])],
    ],
    refused: acme(ship(3, [SERIAL(1)])),
    accepted: acme(inspect(3, [SERIAL(1)])),
    concerns: link(1),
  },
  CONSUMED: {
    given: [
      ['acme', made],
      ['acme', transform(2, [SERIAL(1)], [SERIAL(2)])],
    ],
    refused: acme(ship(3, [SERIAL(1)])),
    accepted: acme(ship(3, [SERIAL(2)])),
    concerns: link(1),
  },
  NOT_HOLDER: { given: [['acme', made]], refused: beta(shipped), accepted: acme(shipped), concerns: link(1) },
  IN_TRANSIT: {
    given: [
      ['acme', made],
      ['acme', shipped],
    ],
    refused: acme(ship(3, [SERIAL(1)], to(GAMMA))),
    accepted: acme(voidShipping(3, [SERIAL(1)])),
    concerns: link(1),
  },
  SOLD: {
    given: [
      ['acme', made],
      ['acme', shipped],
      ['beta', receive(3, [SERIAL(1)])],
      ['beta', sell(4, [SERIAL(1)])],
    ],
    refused: ledger => ledger.capture('gamma', receive(5, [SERIAL(1)])),
    accepted: acme(receive(5, [SERIAL(1)])),
    concerns: link(1),
  },
  NOT_ADDRESSED_TO_YOU: {
    given: [
      ['acme', made],
      ['acme', shipped],
    ],
    refused: ledger => ledger.capture('gamma', receive(3, [SERIAL(1)])),
    accepted: beta(receive(3, [SERIAL(1)])),
    concerns: link(1),
  },
  NOT_SHIPPED: {
    given: [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', shipped],
    ],
    refused: beta(receive(3, [SERIAL(2)])),
    accepted: beta(receive(3, [SERIAL(1)])),
    concerns: link(2),
  },
  AMBIGUOUS_DESTINATION: {
    given: [['acme', made]],
    refused: acme(
      ship(2, [SERIAL(1)], { destinationList: [...to(BETA).destinationList, ...to(GAMMA).destinationList] }),
    ),
    accepted: acme(
      ship(2, [SERIAL(1)], {
        destinationList: [...to(BETA).destinationList, { type: 'owning_party', destination: GAMMA }],
      }),
    ),
  },
  INSIDE_CONTAINER: {
    given: [
      ['acme', made],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
    ],
    refused: acme(ship(3, [SERIAL(1)])),
    accepted: acme(ship(3, [PALLET(1)])),
    concerns: link(1),
  },
  NOT_INSIDE: {
    given: [
      ['acme', commission(1, [SERIAL(1), SERIAL(2)])],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
      ['acme', pack(2, PALLET(2), [SERIAL(2)])],
    ],
    refused: acme(unpack(3, PALLET(1), [SERIAL(2)])),
    accepted: acme(unpack(3, PALLET(1), [SERIAL(1)])),
    concerns: link(2),
  },
  CONTAINER_NOT_EMPTY: {
    given: [
      ['acme', made],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
    ],
    refused: acme(decommission(4, [PALLET(1)])),
    accepted: ledger => {
      captureAll(ledger, [['acme', unpack(3, PALLET(1), [])]]);
      return ledger.capture('acme', decommission(4, [PALLET(1)]));
    },
    concerns: 'https://id.gs1.org/00/040123450000000016',
  },
  CONTAINER_FULL: {
    given: [
      ['acme', commission(1, many)],
      ['acme', commission(1, [SERIAL('last')])],
      ['acme', pack(2, PALLET(1), many)],
    ],
    refused: acme(pack(3, PALLET(1), [SERIAL('last')])),
    accepted: acme(pack(3, PALLET(2), [SERIAL('last')])),
  },
  CONTAINER_TOO_DEEP: {
    given: [['acme', made], ['acme', pack(1, PALLET(10), [SERIAL(1)])], ...nested(10, 7)],
    refused: acme(pack(20, PALLET(18), [PALLET(17)])),
    accepted: ledger => {
      captureAll(ledger, [['acme', unpack(19, PALLET(17), [])]]);
      return ledger.capture('acme', pack(20, PALLET(18), [PALLET(17)]));
    },
  },
  CONTAINER_CYCLE: {
    given: [
      ['acme', made],
      ['acme', pack(2, PALLET(1), [SERIAL(1)])],
      ['acme', pack(3, PALLET(2), [PALLET(1)])],
    ],
    refused: acme(pack(4, PALLET(1), [PALLET(2)])),
    accepted: acme(pack(4, PALLET(3), [PALLET(2)])),
  },
  INSUFFICIENT_QUANTITY: {
    given: [['acme', event(1, { action: 'ADD', quantityList: [amount(LOT('A'), 200.5, 'KGM')] })]],
    refused: acme(event(2, { bizStep: 'shipping', quantityList: [amount(LOT('A'), 200.51, 'KGM')] })),
    accepted: acme(event(2, { bizStep: 'shipping', quantityList: [amount(LOT('A'), 200.5, 'KGM')] })),
    concerns: 'https://id.gs1.org/01/04012345222227/10/A',
  },
  TOO_MANY_SHIPPERS: {
    given: [...traders.map(trader => traded(trader, 1)), ...traders.slice(1).map(trader => traded(trader, 2))],
    refused: ledger => ledger.capture(...traded(traders[0]!, 2)),
    accepted: ledger => {
      captureAll(ledger, [['beta', event(3, { bizStep: 'receiving', quantityList: [amount(FOREIGN_LOT('F'), 1)] })]]);
      return ledger.capture(...traded(traders[0]!, 3));
    },
    concerns: 'https://id.gs1.org/01/00614141777778/10/F',
  },
  ALREADY_ADMITTED: {
    refused: ledger => ledger.admitTwice('acme', SERIAL(7), SERIAL(8)),
    accepted(ledger) {
      ledger.admit('acme', 1, [SERIAL(7)]);
      return ledger.admit('acme', 1, [SERIAL(8)]);
    },
  },
  NOT_ADMITTED: {
    given: [['acme', made]],
    refused: ledger => ledger.retract('acme', hashOf(made)),
    accepted(ledger) {
      const { emitted } = ledger.admit('acme', 1, [SERIAL(7)]);
      return ledger.retract('acme', emitted[0]!.attributes.transaction!);
    },
  },
  NOT_RECORDER: { given: [['acme', made]], refused: beta(declared(made)), accepted: acme(declared(made)) },
  EVENT_HAS_DEPENDANTS: {
    given: [
      ['acme', made],
      ['acme', shipped],
    ],
    refused: acme(declared(made)),
    accepted: ledger => {
      captureAll(ledger, [['acme', declared(shipped)]]);
      return ledger.capture('acme', declared(made));
    },
  },
};

describe('every refusal of the supply module', () => {
  it('has a test here, or with its version of the rules', () =>
    expect([...Object.keys(PAIRS), ...LATER].sort()).toEqual(Object.keys(REFUSALS).sort()));

  it.each(Object.entries(PAIRS))('%s', (expected, { given = [], refused, accepted, concerns }) => {
    const size = expected === 'CONTAINER_FULL' ? 65_536 : 16_384;
    const fresh = (): Ledger => {
      const ledger = createSupplyLedger(PREFIXES, size);
      captureAll(ledger, given);
      return ledger;
    };
    const result = refused(fresh());
    expect(code(result)).toBe(expected);
    if (concerns !== undefined && !result.ok) expect(result.concerns).toBe(concerns);
    const other = accepted(fresh());
    expect(other.ok ? 'OK' : `${other.code} ${other.concerns}`).toBe('OK');
  });

  it('leaves the state unchanged', () => {
    for (const { given = [], refused } of Object.values(PAIRS)) {
      const ledger = createSupplyLedger(PREFIXES, 65_536);
      captureAll(ledger, given);
      const before = ledger.dump(/^supply\//);
      if (!refused(ledger).ok) expect(ledger.dump(/^supply\//)).toEqual(before);
    }
  });

  it('applies to a lot at a full container as to an item', () => {
    const ledger = createSupplyLedger(PREFIXES, 65_536);
    captureAll(ledger, PAIRS.CONTAINER_FULL.given!);
    const more = { childQuantityList: [amount(FOREIGN_LOT('F'), 1)] };
    expect(code(ledger.capture('acme', pack(3, PALLET(1), [], more)))).toBe('CONTAINER_FULL');
  });

  it('names the later event, if there is one', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', made],
      ['acme', shipped],
    ]);
    const late = ledger.capture('acme', observePacked(1, DOCK, [SERIAL(1)], { bizStep: 'shipping' }));
    expect(code(late)).toBe('EVENT_OUT_OF_ORDER');
    const dependants = ledger.capture('acme', declared(made));
    expect(late.ok || dependants.ok ? '' : [late.concerns, dependants.concerns]).toEqual(
      Array(2).fill(
        Object.keys(ledger.dump(/^supply\/history\/01~04012345111118~21~1\//))
          .at(-1)!
          .split('/')
          .at(-1),
      ),
    );
  });

  it('has a code of capital letters', () => {
    for (const name of Object.keys(REFUSALS)) expect(name).toMatch(/^[A-Z_]+$/);
  });
});
