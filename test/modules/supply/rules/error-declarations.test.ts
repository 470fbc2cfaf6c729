import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { eventOf, eventsOf, heightsOf } from '../../../../modules/supply/queries/events.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { type Id, parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import {
  commission,
  declared,
  inspect,
  pack,
  receive,
  sell,
  ship,
  transform,
  unpack,
  voidShipping,
} from './event-builders.ts';
import { captureAll, code, createSupplyLedger, event, hashOf, type Ledger } from './harness.ts';
import { amount, BETA, FOREIGN, FOREIGN_LOT, GAMMA, LOT, PALLET, PREFIXES, SERIAL, to } from './ids.ts';

/** The state entries that events change and that error declarations revert. */
const THINGS = /^supply\/(item|balance|added|surplus|contents|inside|staying|held|transit|lot|shippers)\//;

function idOf(text: string): Id {
  const id = parseId(text);
  if (!id.ok) throw new Error(text);
  return id.value;
}

const lots = (hour: number, action: string, quantity: number, more: object = {}) =>
  event(hour, { action, quantityList: [amount(LOT('A'), quantity, 'KGM')], ...more });

const BEFORE: readonly (readonly [string, Bytes])[] = [
  ['acme', commission(1, [SERIAL(1), SERIAL(2), SERIAL(3)], { ilmd: { 'cbvmda:lotNumber': 'L1' } })],
  ['acme', lots(1, 'ADD', 105)],
  ['acme', pack(2, PALLET(1), [SERIAL(1), SERIAL(2)], { childQuantityList: [amount(LOT('A'), 30, 'KGM')] })],
  ['acme', lots(3, 'OBSERVE', 20, { bizStep: 'shipping', ...to(BETA) })],
  ['acme', lots(3, 'OBSERVE', 5, { bizStep: 'shipping', ...to(GAMMA) })],
  ['gamma', lots(4, 'OBSERVE', 5, { bizStep: 'receiving' })],
];

const EVENTS: readonly (readonly [what: string, member: string, event: Bytes])[] = [
  ['commissioning', 'acme', commission(5, [SERIAL(8)], { ilmd: { 'cbvmda:lotNumber': 'L1' } })],
  ['commissioning a quantity', 'acme', lots(5, 'ADD', 7)],
  ['a new lot', 'acme', event(5, { action: 'ADD', quantityList: [amount(LOT('B'), 7, 'KGM')] })],
  ['decommissioning', 'acme', event(5, { action: 'DELETE', epcList: [SERIAL(3)] })],
  ['decommissioning a quantity', 'acme', lots(5, 'DELETE', 50)],
  ['shipping', 'acme', ship(5, [PALLET(1), SERIAL(3)], to(BETA))],
  ['shipping a quantity', 'acme', lots(5, 'OBSERVE', 50, { bizStep: 'shipping', ...to(BETA) })],
  ['shipping all of a quantity', 'acme', lots(5, 'OBSERVE', 50, { bizStep: 'shipping' })],
  ['shipping where all was received', 'acme', lots(5, 'OBSERVE', 5, { bizStep: 'shipping', ...to(GAMMA) })],
  ['receiving a quantity', 'beta', lots(5, 'OBSERVE', 20, { bizStep: 'receiving' })],
  ['packing', 'acme', pack(5, PALLET(1), [SERIAL(3)], { childQuantityList: [amount(LOT('A'), 5, 'KGM')] })],
  ['packing in a new container', 'acme', pack(5, PALLET(2), [SERIAL(3)])],
  ['nesting', 'acme', pack(5, PALLET(2), [PALLET(1)])],
  ['unpacking one', 'acme', unpack(5, PALLET(1), [SERIAL(1)])],
  ['unpacking all', 'acme', unpack(5, PALLET(1), [])],
  [
    'a transformation',
    'acme',
    transform(5, [SERIAL(3)], [SERIAL(9)], {
      inputQuantityList: [amount(LOT('A'), 50, 'KGM')],
      outputQuantityList: [amount(LOT('C'), 50)],
    }),
  ],
  ['first sight', 'beta', receive(5, [FOREIGN(1)])],
  ['first sight of a lot', 'beta', event(5, { bizStep: 'receiving', quantityList: [amount(FOREIGN_LOT('F'), 5)] })],
];

const preparedLedger = (): Ledger => {
  const ledger = createSupplyLedger(PREFIXES);
  captureAll(ledger, BEFORE);
  return ledger;
};

describe('a declared error', () => {
  it.each(EVENTS)('reverts %s byte for byte', (_, member, bytes) => {
    const ledger = preparedLedger();
    const before = ledger.dump(THINGS);
    captureAll(ledger, [[member, bytes]]);
    expect(ledger.dump(THINGS)).not.toEqual(before);
    captureAll(ledger, [[member, declared(bytes)]]);
    expect(ledger.dump(THINGS)).toEqual(before);
    expect(ledger.dump(/^supply\/effects\//)).toEqual(preparedLedger().dump(/^supply\/effects\//));
    expect(eventOf(ledger.reader, hashOf(bytes) as Hash)?.void).not.toBeNull();
  });

  it('can revert a series of events, newest first only', () => {
    const ledger = preparedLedger();
    const before = ledger.dump(THINGS);
    const series: [string, Bytes][] = [
      ['acme', ship(5, [PALLET(1)], to(BETA))],
      ['beta', receive(6, [PALLET(1)])],
      ['beta', unpack(7, PALLET(1), [])],
      [
        'beta',
        transform(8, [SERIAL(1)], [], { outputQuantityList: [amount('urn:epc:class:lgtin:4000001.055555.X', 3)] }),
      ],
    ];
    captureAll(ledger, series);
    expect(code(ledger.capture('acme', declared(series[0]![1])))).toBe('EVENT_HAS_DEPENDANTS');
    captureAll(
      ledger,
      series.toReversed().map(([member, bytes]) => [member, declared(bytes)] as const),
    );
    expect(ledger.dump(THINGS)).toEqual(before);
  });

  it('releases the items of the event for its correction', () => {
    const ledger = preparedLedger();
    const wrong = ship(5, [SERIAL(3)], to(BETA));
    const right = ship(5, [SERIAL(3)], { ...to('urn:epc:id:pgln:9521321.00005'), eventID: 'urn:uuid:right' });
    captureAll(ledger, [
      ['acme', wrong],
      ['acme', declared(wrong, { correctiveEventIDs: ['urn:uuid:right'] })],
      ['acme', right],
    ]);
    expect(eventOf(ledger.reader, hashOf(wrong) as Hash)?.correctedBy).toEqual([hashOf(right)]);
    captureAll(ledger, [['gamma', receive(6, [SERIAL(3)])]]);
  });

  it('is shown in the history, and stands if the event is captured again', () => {
    const ledger = preparedLedger();
    const seen = inspect(5, [SERIAL(1)]);
    captureAll(ledger, [
      ['beta', seen],
      ['beta', declared(seen)],
    ]);
    const again = ledger.capture('beta', seen);
    expect(again.emitted.map(({ kind }) => kind)).toEqual(['supply.alreadyRecorded']);
    const history = runToCompletion(eventsOf(ledger.reader, idOf(SERIAL(1)), null, 50)).items;
    expect(history.map(each => [each.bizStep?.split('-')[1], each.void !== null])).toEqual([
      ['inspecting', true],
      [undefined, false],
      ['commissioning', false],
    ]);
  });

  it('can be recorded before its event, by the recorder or an administrator', () => {
    const late = ship(5, [SERIAL(3)], to(BETA));
    for (const [who, roles, expected] of [
      ['acme', ['submit'], true],
      ['gamma', ['submit', 'administer'], true],
      ['beta', ['submit'], false],
    ] as const) {
      const ledger = preparedLedger();
      const before = ledger.dump(THINGS);
      expect(code(ledger.capture(who, declared(late), { roles }))).toBe('OK');
      captureAll(ledger, [['acme', late]]);
      expect(eventOf(ledger.reader, hashOf(late) as Hash)?.void !== null).toBe(expected);
      if (expected) expect(ledger.dump(THINGS)).toEqual(before);
    }
  });

  it('can be recorded by an administrator for the event of another member', () => {
    const ledger = preparedLedger();
    const before = ledger.dump(THINGS);
    const sent = ship(5, [SERIAL(3)], to(BETA));
    captureAll(ledger, [['acme', sent]]);
    expect(code(ledger.capture('gamma', declared(sent)))).toBe('NOT_RECORDER');
    const voided = ledger.capture('gamma', declared(sent), { roles: ['submit', 'administer'] });
    expect(voided.emitted.map(({ kind }) => kind)).toEqual(['supply.voided', 'supply.declared']);
    expect(ledger.dump(THINGS)).toEqual(before);
  });

  it('takes effect when the recorder repeats a declaration that had none', () => {
    const ledger = preparedLedger();
    const late = ship(5, [SERIAL(3)], to(BETA));
    captureAll(ledger, [
      ['beta', declared(late)],
      ['acme', late],
    ]);
    expect(code(ledger.capture('gamma', declared(late)))).toBe('NOT_RECORDER');
    captureAll(ledger, [['acme', declared(late)]]);
    expect(eventOf(ledger.reader, hashOf(late) as Hash)?.void).not.toBeNull();
  });

  it('is refused with the hashes of dependent events', () => {
    const ledger = preparedLedger();
    const sent = ship(5, [SERIAL(3)], to(BETA));
    const got = receive(6, [SERIAL(3)]);
    captureAll(ledger, [
      ['acme', sent],
      ['beta', got],
    ]);
    expect(ledger.capture('acme', declared(sent))).toMatchObject({
      code: 'EVENT_HAS_DEPENDANTS',
      concerns: hashOf(got),
    });
    expect(code(ledger.capture('acme', voidShipping(7, [SERIAL(3)])))).toBe('NOT_SHIPPED');
  });

  it('does not revert an amount after some of it was moved', () => {
    const ledger = preparedLedger();
    const brewed = event(5, { action: 'ADD', quantityList: [amount(LOT('B'), 7, 'KGM')] });
    const later = event(6, { bizStep: 'shipping', quantityList: [amount(LOT('B'), 2, 'KGM')] });
    captureAll(ledger, [
      ['acme', brewed],
      ['acme', later],
    ]);
    const refused = ledger.capture('acme', declared(brewed));
    expect(refused).toMatchObject({ code: 'EVENT_HAS_DEPENDANTS', concerns: hashOf(later) });
  });

  const bad = { inputQuantityList: [amount(LOT('A'), 4, 'KGM')] };
  const own = { transformationID: 'urn:epc:id:gdti:4012345.55555.7' };
  const [used, made] = [transform(5, [], [], { ...bad, ...own }), transform(6, [], [SERIAL(9)], own)];

  const bakedWith = transform(6, [], [SERIAL(8)], { ...bad, ...own });

  it.each([
    ['before them', used, [used, made]],
    ['after them', used, [made, used]],
    ['with a product of its own', bakedWith, [made, bakedWith]],
  ])(
    'of inputs recorded %s leaves delivered products in a recall, except one by an administrator',
    (_, wrong, events) => {
      const ledger = preparedLedger();
      captureAll(
        ledger,
        [...events, ship(7, [SERIAL(9)])].map(each => ['acme', each] as const),
      );
      const found = () =>
        runToCompletion(recall(ledger.reader, idOf(LOT('A'))).page(null, 50))!
          .items.filter(step => step.reason === 'madeFrom' && !step.void)
          .map(step => step.id);
      // The member is an administrator itself, but not for its own events.
      expect(code(ledger.capture('acme', declared(wrong), { roles: ['administer'] }))).toBe('OK');
      captureAll(ledger, [['acme', transform(8, [], [SERIAL('later')], own)]]);
      expect(found()).toEqual([idOf(SERIAL(9)).uri]);
      expect(code(ledger.capture('beta', declared(wrong), { roles: ['administer'] }))).toBe('OK');
      expect(found()).toEqual([]);
    },
  );

  it.each<[string, number | undefined, number | undefined]>([
    ['no amount', undefined, 3],
    ['an amount of nothing', 0, 3],
    ['no amount, and without an amount in the shipment,', undefined, undefined],
  ])('does not revert the making of a lot with %s after some was shipped', (_, quantity, shipped) => {
    const ledger = preparedLedger();
    const some = (each?: number) => [amount(LOT('B'), each, each === undefined ? undefined : 'KGM')];
    const brewed = transform(5, [], [], { ...bad, outputQuantityList: some(quantity) });
    const later = event(7, { bizStep: 'shipping', quantityList: some(shipped) });
    captureAll(ledger, [
      ['acme', brewed],
      ['acme', event(6, { action: 'ADD', quantityList: some(100) })],
      ['acme', later],
    ]);
    const refused = ledger.capture('acme', declared(brewed));
    expect(refused).toMatchObject({ code: 'EVENT_HAS_DEPENDANTS', concerns: hashOf(later) });
  });
});

describe('a lot', () => {
  const LINK = 'https://id.gs1.org/01/04012345111118/10/L1';
  const recalled = event(9, { bizStep: 'holding', disposition: 'recalled', quantityList: [amount(LINK)] });

  it('remains known when its first event is declared an error', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const made = (hour: number, serial: number) =>
      commission(hour, [SERIAL(serial)], { ilmd: { 'cbvmda:lotNumber': 'L1' } });
    expect(code(ledger.capture('acme', recalled))).toBe('NOT_COMMISSIONED');
    captureAll(ledger, [
      ['acme', made(1, 1)],
      ['acme', made(2, 2)],
      ['acme', declared(made(1, 1))],
      ['acme', recalled],
    ]);
  });
});

describe('capturing the same event again', () => {
  const made = commission(1, [SERIAL(1)]);

  it('by the same member changes nothing, however the event is spelled', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['acme', made]]);
    const before = ledger.dump(/^supply\//);
    const spelled = commission(1, ['https://id.gs1.org/01/04012345111118/21/1'], {
      eventID: 'urn:uuid:other',
      recordTime: '2026-01-01T00:00:00Z',
    });
    const again = ledger.capture('acme', spelled);
    expect(again).toMatchObject({
      ok: true,
      emitted: [{ kind: 'supply.alreadyRecorded', attributes: { hash: hashOf(made), height: '1' } }],
    });
    expect(ledger.dump(/^supply\//)).toEqual(before);
  });

  it('by another member is an attestation without effect', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [['acme', made]]);
    const things = ledger.dump(THINGS);
    expect(ledger.capture('beta', made).emitted.map(({ kind }) => kind)).toEqual(['supply.attested']);
    expect(ledger.capture('beta', made).emitted.map(({ kind }) => kind)).toEqual(['supply.alreadyRecorded']);
    expect(ledger.dump(THINGS)).toEqual(things);
    expect(eventOf(ledger.reader, hashOf(made) as Hash)).toMatchObject({ member: 'acme', attestedBy: ['beta'] });
  });

  it('does not help a member that copies an event it has no right to record', () => {
    const ledger = createSupplyLedger(PREFIXES);
    expect(code(ledger.capture('beta', made))).toBe('NOT_YOUR_PREFIX');
    captureAll(ledger, [['acme', made]]);
  });

  const recorded = (ledger: Ledger, bytes: Bytes) => eventOf(ledger.reader, hashOf(bytes) as Hash);

  it('takes the event over if it has an effect only for this member', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const sold = sell(2, [SERIAL(1)]);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['beta', sold],
    ]);
    const held = ledger.dump(THINGS);
    expect(ledger.capture('gamma', sold).emitted.map(({ kind }) => kind)).toEqual(['supply.attested']);
    expect(ledger.dump(THINGS)).toEqual(held);
    captureAll(ledger, [['acme', sold]]);
    expect(ledger.dump(THINGS)).not.toEqual(held);
    expect(recorded(ledger, sold)).toMatchObject({ member: 'acme', attestedBy: ['beta', 'gamma'] });
    expect(code(ledger.capture('beta', declared(sold)))).toBe('NOT_RECORDER');
    captureAll(ledger, [['acme', declared(sold)]]);
    expect(ledger.dump(THINGS)).toEqual(held);
    // The observation by beta remains valid.
    expect(recorded(ledger, sold)).toMatchObject({ member: 'beta', void: null, attestedBy: ['gamma'] });
  });

  it('does not take over an observation by another member', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const seen = inspect(2, [SERIAL(1)], { disposition: 'damaged' });
    const named = inspect(2, ['https://id.gs1.org/01/04012345111118/10/ZZ/21/1'], { disposition: 'damaged' });
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['beta', seen],
      ['acme', named],
    ]);
    expect(hashOf(named)).toBe(hashOf(seen));
    expect(recorded(ledger, seen)).toMatchObject({ member: 'beta', void: null, attestedBy: ['acme'] });
  });

  it('keeps the event valid if its recorder declares it an error, but not if an administrator does', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const seen = inspect(2, [SERIAL(1)]);
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['beta', seen],
      ['acme', seen],
      ['gamma', seen],
    ]);
    const height = recorded(ledger, seen)!.height;
    expect(ledger.capture('beta', declared(seen)).emitted.map(({ kind }) => kind)).toEqual(['supply.declared']);
    expect(recorded(ledger, seen)).toMatchObject({
      member: 'acme',
      height: height + 1,
      void: null,
      attestedBy: ['gamma'],
    });
    expect(runToCompletion(heightsOf(ledger.reader, [hashOf(seen)]))).toEqual([height + 3, height]);
    captureAll(ledger, [
      ['acme', declared(seen)],
      ['gamma', declared(seen)],
    ]);
    expect(recorded(ledger, seen)).toMatchObject({ member: 'gamma', attestedBy: [] });
    expect(recorded(ledger, seen)!.void).not.toBeNull();
    captureAll(ledger, [['acme', seen]]);
    expect(recorded(ledger, seen)).toMatchObject({ member: 'acme', void: null });
    ledger.capture('gamma', declared(seen, { reason: 'did_not_occur' }), { roles: ['administer'] });
    expect(ledger.capture('beta', seen).emitted.map(({ kind }) => kind)).toEqual(['supply.attested']);
    expect(code(ledger.capture('acme', declared(seen, { declarationTime: '2026-06-02T00:00:00Z' })))).toBe('OK');
    expect(recorded(ledger, seen)!.void).not.toBeNull();
  });

  it('has no effect for a member that had declared the event an error before', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const sold = sell(2, [SERIAL(1)]);
    captureAll(ledger, [
      ['acme', made],
      ['acme', declared(sold)],
      ['beta', sold],
    ]);
    expect(ledger.capture('acme', sold).emitted.map(({ kind }) => kind)).toEqual(['supply.alreadyRecorded']);
    expect(recorded(ledger, sold)).toMatchObject({ member: 'beta', void: null });
    captureAll(ledger, [
      ['gamma', sold],
      ['beta', declared(sold)],
    ]);
    expect(recorded(ledger, sold)).toMatchObject({ member: 'gamma', void: null });
  });

  it('does not revive an event that an administrator has voided', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const got = receive(2, [FOREIGN(1)]);
    captureAll(ledger, [['beta', got]]);
    ledger.capture('acme', declared(got), { roles: ['administer'] });
    expect(ledger.capture('gamma', got).emitted.map(({ kind }) => kind)).toEqual(['supply.attested']);
    expect(recorded(ledger, got)).toMatchObject({ member: 'beta' });
    expect(recorded(ledger, got)!.void).not.toBeNull();
  });

  it('does not revive an event if an administrator repeats the declaration of its recorder', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const seen = inspect(2, [FOREIGN(1)]);
    captureAll(ledger, [
      ['beta', seen],
      ['beta', declared(seen)],
    ]);
    expect(code(ledger.capture('acme', declared(seen), { roles: ['administer'] }))).toBe('OK');
    captureAll(ledger, [['gamma', seen]]);
    expect(recorded(ledger, seen)).toMatchObject({ member: 'beta' });
    expect(recorded(ledger, seen)!.void).not.toBeNull();
  });

  it('passes the event on to a witness only if that member could have recorded it', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const got = receive(2, [FOREIGN(1)]);
    const sent = ship(3, [SERIAL(1)], to(GAMMA));
    captureAll(ledger, [
      ['beta', got],
      ['acme', got],
      ['beta', declared(got)],
      ['acme', ship(3, [FOREIGN(1)], to(GAMMA))],
    ]);
    for (const [bytes, ...members] of [
      [made, 'acme', 'beta'],
      [sent, 'acme', 'beta'],
    ] as const)
      captureAll(
        ledger,
        members.map(member => [member, bytes] as const),
      );
    for (const bytes of [sent, made]) {
      captureAll(ledger, [['acme', declared(bytes)]]);
      expect(recorded(ledger, bytes)).toMatchObject({ member: 'acme', attestedBy: ['beta'] });
      expect(recorded(ledger, bytes)!.void).not.toBeNull();
    }
    expect(ledger.dump(/^supply\/item\/01~04012345/)).toEqual({});
  });

  it('distinguishes error declarations by their content', () => {
    const ledger = createSupplyLedger(PREFIXES);
    captureAll(ledger, [
      ['acme', made],
      ['acme', declared(made)],
    ]);
    expect(ledger.capture('acme', declared(made)).emitted.map(({ kind }) => kind)).toEqual(['supply.alreadyRecorded']);
    expect(ledger.capture('acme', declared(made, { reason: 'did_not_occur' })).emitted.map(({ kind }) => kind)).toEqual(
      ['supply.declared'],
    );
  });

  it('succeeds after a refusal once the conditions are met', () => {
    const ledger = createSupplyLedger(PREFIXES);
    const sent = ship(2, [SERIAL(1)], to(BETA));
    expect(code(ledger.capture('acme', sent))).toBe('NOT_COMMISSIONED');
    captureAll(ledger, [
      ['acme', made],
      ['acme', sent],
    ]);
  });
});
