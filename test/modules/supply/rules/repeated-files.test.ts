/** What keeps an edited file from counting twice. */
import { describe, expect, it } from 'vitest';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { eventsUnderId } from '../../../../modules/supply/queries/events.ts';
import { admitMore } from '../../../../modules/supply/rules/admit.ts';
import { hashUri } from '../../../../modules/supply/rules/epcis/event-hash.ts';
import { commission, declared, inspect, receive } from './event-builders.ts';
import { at, captureAll, code, createSupplyLedger, hashOf, type Ledger, read, stock, uriOf } from './harness.ts';
import { amount, LOT, PREFIXES, SERIAL } from './ids.ts';

const create = (version = 7): Ledger => createSupplyLedger(PREFIXES, 16_384, version);

describe('an eventID', () => {
  const eventID = 'urn:example:harvest';
  const harvest = (quantity: number, id = eventID) =>
    commission(1, [], { quantityList: [amount(LOT('A'), quantity)], eventID: id });

  function hashesUnderId({ reader }: Ledger, member: string): readonly string[] {
    const steps = eventsUnderId(reader, member as MemberId, eventID);
    for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
  }

  it.each(['capture', 'flag'] as const)('names one event of a member, until that is declared an error: %s', send => {
    const ledger = create();
    captureAll(ledger, [['acme', harvest(10)]]);
    expect(ledger[send]('acme', harvest(12))).toMatchObject({ code: 'EVENT_ID_TAKEN', concerns: hashOf(harvest(10)) });
    expect(code(ledger[send]('acme', harvest(10)))).toBe('OK');
    expect(code(ledger[send]('beta', inspect(2, [], { eventID })))).toBe('OK');
    captureAll(ledger, [
      ['acme', declared(harvest(10))],
      ['acme', harvest(12)],
    ]);
    expect(code(ledger[send]('acme', harvest(13)))).toBe('EVENT_ID_TAKEN');
    expect(stock(ledger, LOT('A'))).toEqual(['12 held acme']);
  });

  it('is taken by the event whose hash it is, by an attestation and by a claim', () => {
    const ledger = create();
    const seen = (hour: number) => inspect(hour, [SERIAL(1)], { eventID });
    captureAll(ledger, [
      ['acme', harvest(10)],
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', inspect(2, [SERIAL(1)])],
      ['beta', seen(2)],
    ]);
    expect(code(ledger.capture('acme', harvest(12, hashUri(read(harvest(10)).hash))))).toBe('EVENT_ID_TAKEN');
    expect(code(ledger.capture('beta', seen(3)))).toBe('EVENT_ID_TAKEN');
    expect(code(ledger.flag('gamma', receive(4, [SERIAL(1)], { eventID })))).toBe('OK');
    expect(code(ledger.flag('gamma', receive(5, [SERIAL(1)], { eventID })))).toBe('EVENT_ID_TAKEN');
  });

  it('is shared by the parts of a divided event, which repeat nothing', () => {
    const ledger = create();
    const part = (serials: number[], more = {}) => inspect(2, serials.map(SERIAL), { eventID, ...more });
    captureAll(ledger, [
      ['acme', commission(1, [1, 2, 3].map(SERIAL))],
      ['acme', part([1])],
      ['acme', part([2])],
    ]);
    for (const other of [part([1, 3]), part([3], { bizStep: 'storing' }), part([3], { eventTime: at(3) })])
      expect(code(ledger.capture('acme', other))).toBe('EVENT_ID_TAKEN');
  });

  it('is only an alias in version 6, whose events clients find all the same', () => {
    const ledger = create(6);
    captureAll(ledger, [
      ['acme', harvest(10)],
      ['acme', harvest(12)],
      ['acme', declared(harvest(12))],
    ]);
    ledger.upgrade(7);
    expect([hashesUnderId(ledger, 'acme'), hashesUnderId(ledger, 'beta')]).toEqual([[hashOf(harvest(10))], []]);
  });
});

describe('a lot', () => {
  const amounts = [{ lot: LOT('A'), quantity: '12.5', unit: 'KGM' }];

  it('is admitted once by each member, unless it says that there is more', () => {
    const ledger = create();
    expect(code(ledger.admit('acme', 1, [], amounts))).toBe('OK');
    expect(ledger.admit('acme', 2, [SERIAL(1)], amounts)).toMatchObject({
      code: 'LOT_ADMITTED',
      concerns: uriOf(LOT('A')),
    });
    expect(code(ledger.admit('beta', 1, [], amounts))).toBe('OK');
    expect(code(ledger.run('acme', admitMore, { heldSince: Date.parse(at(1)), ids: [], amounts }))).toBe('OK');
    expect(stock(ledger, LOT('A'))).toEqual(['25 KGM held acme', '12.5 KGM held beta']);
  });

  it('is admitted again after a retraction', () => {
    const ledger = create();
    const { transaction } = ledger.admit('acme', 1, [], amounts).emitted[0]!.attributes;
    ledger.retract('acme', transaction!);
    expect(code(ledger.admit('acme', 1, [], amounts))).toBe('OK');
    expect(code(ledger.admit('acme', 1, [], amounts))).toBe('LOT_ADMITTED');
  });

  it('is added up in version 6', () => {
    const ledger = create(6);
    ledger.admit('acme', 1, [], amounts);
    ledger.admit('acme', 1, [], amounts);
    expect(stock(ledger, LOT('A'))).toEqual(['25 KGM held acme']);
  });
});
