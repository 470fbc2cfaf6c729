import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { trace } from '../../../../modules/supply/queries/connected-trace.ts';
import { eventOf, eventsOf } from '../../../../modules/supply/queries/events.ts';
import type { Walk } from '../../../../modules/supply/queries/paged-walk.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { nearestRecalls, recallsOf } from '../../../../modules/supply/queries/recall-answers.ts';
import { conflicts } from '../../../../modules/supply/rules/conflicts/conflict.ts';
import { membersRecalling } from '../../../../modules/supply/rules/custody/recall-statements.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import {
  commission,
  declared,
  decommission,
  inspect,
  pack,
  receive,
  sell,
  ship,
  transform,
  unpack,
} from './event-builders.ts';
import { captureAll, code, createSupplyLedger, hashOf, type Ledger, type Result, uriOf } from './harness.ts';
import { ACME, amount, BETA, BETAS, FOREIGN, GAMMA, LOT, PALLET, PREFIXES, SERIAL, to } from './ids.ts';

const create = (): Ledger => createSupplyLedger(PREFIXES, 16_384, 6);
const kinds = ({ emitted }: Result): string[] => emitted.map(({ kind }) => kind);
const answerOf = (ledger: Ledger, event: Bytes) => eventOf(ledger.reader, hashOf(event) as Hash);
const idOf = (id: string) => unwrap(parseId(id) as never) as Parameters<typeof recall>[1];
/** Everything that says who holds what, or may act on it. */
const CUSTODY =
  /^supply\/(?:item|balance|held|transit|contents|inside|staying|claim|class|lotOf|toAccept|uncounted|moved|added|surplus|shippers|effects|condition|recallStatements|alerts)\//;
const partiesIn = (ledger: Ledger): string[] =>
  Object.keys(ledger.dump(/^supply\/conflicts\//)).map(key => key.split('/')[2]!);

function resultOf<T>(steps: Coroutine<T>): T {
  for (let step = steps.next(); ; step = steps.next()) if (step.done) return step.value;
}
const all = <T>(walk: Walk<T>): readonly T[] => resultOf(walk.page(null, 500))!.items;
const marks = (steps: readonly { id: string; unconfirmed: boolean }[]) =>
  Object.fromEntries(steps.map(({ id, unconfirmed }) => [id, unconfirmed]));

describe('a flagged event', () => {
  const receipt = receive(3, [SERIAL(1)]);
  function withReceipt(): Ledger {
    const ledger = create();
    captureAll(ledger, [['acme', commission(1, [SERIAL(1)])]]);
    expect(code(ledger.capture('beta', receipt))).toBe('NOT_SHIPPED');
    expect(kinds(ledger.flag('beta', receipt))).toEqual(['supply.flagged']);
    return ledger;
  }

  it('is recorded with its conflict, and listed for both parties', () => {
    const ledger = withReceipt();
    const conflict = { code: 'NOT_SHIPPED', concerns: uriOf(SERIAL(1)) };
    expect(answerOf(ledger, receipt)).toMatchObject({ member: 'beta', unconfirmed: true, conflict });
    expect(partiesIn(ledger)).toEqual(['*', 'acme', 'beta']);
    expect(kinds(ledger.flag('beta', receipt))).toEqual(['supply.stillFlagged']);
    expect(code(ledger.capture('beta', receipt))).toBe('NOT_SHIPPED');
    expect(partiesIn(ledger)).toHaveLength(3);
  });

  it.each(['capture', 'flag'] as const)('is confirmed by %s once the conflict is gone', operation => {
    const ledger = withReceipt();
    captureAll(ledger, [['acme', ship(2, [SERIAL(1)], to(BETA))]]);
    expect(kinds(ledger[operation]('beta', receipt))).toEqual(['supply.confirmed']);
    expect(answerOf(ledger, receipt)).toMatchObject({ member: 'beta', unconfirmed: false, conflict: null });
    expect(Object.keys(ledger.dump(/^supply\/held\//))).toEqual([expect.stringContaining('held/beta/')]);
    expect(partiesIn(ledger)).toEqual([]);
    expect(kinds(ledger[operation]('beta', receipt))).toEqual(['supply.alreadyRecorded']);
  });

  it('does not keep the event from the member that it belongs to', () => {
    const ledger = create();
    const made = transform(1, [FOREIGN(1)], [SERIAL(1)], { transformationID: 'urn:example:run' });
    expect(ledger.flag('beta', made).emitted[0]!.attributes.code).toBe('NOT_YOUR_PREFIX');
    expect(kinds(ledger.capture('acme', made))).toEqual(['supply.confirmed']);
    expect(answerOf(ledger, made)).toMatchObject({ member: 'acme', unconfirmed: false, attestedBy: [] });
    expect(Object.keys(ledger.dump(/^supply\/(?:input|output|use|making)\/.*beta/))).toEqual([]);
  });

  it('is void once all that claim it have declared it an error', () => {
    const ledger = withReceipt();
    expect(kinds(ledger.flag('gamma', receipt))).toEqual(['supply.stillFlagged']);
    expect(kinds(ledger.flag('beta', declared(receipt)))).toEqual(['supply.declared']);
    expect(answerOf(ledger, receipt)).toMatchObject({ member: 'gamma', void: null });
    expect(kinds(ledger.capture('gamma', declared(receipt)))).toEqual(['supply.voided', 'supply.attested']);
    expect(answerOf(ledger, receipt)!.void).not.toBeNull();
    expect(partiesIn(ledger)).toEqual([]);
    expect(kinds(ledger.flag('beta', receipt))).toEqual(['supply.alreadyRecorded']);
  });

  it('is withdrawn by an administrator, but by no other member', () => {
    const ledger = withReceipt();
    ledger.capture('acme', declared(receipt));
    expect(conflicts.get(ledger.state, hashOf(receipt) as Hash)).toHaveLength(1);
    ledger.capture('gamma', declared(receipt, { reason: 'did_not_occur' }), { roles: ['submit', 'administer'] });
    expect(partiesIn(ledger)).toEqual([]);
  });

  it('is not what an event without a conflict becomes, nor one that its account may not send', () => {
    const ledger = create();
    expect(code(ledger.flag('acme', commission(1, [SERIAL(1)]), ['submit']))).toBe('NOT_AUTHORISED');
    expect(kinds(ledger.flag('acme', commission(1, [SERIAL(1)])))).toEqual(['supply.recorded']);
  });

  it('is followed by traces and recalls, which mark all that only it leads to', () => {
    const ledger = create();
    captureAll(ledger, [
      ['acme', commission(1, [], { quantityList: [amount(LOT('A'), 10)] })],
      ['acme', transform(2, [], [SERIAL(1)], { inputQuantityList: [amount(LOT('A'), 5)] })],
      ['beta', commission(1, [BETAS(1)])],
      ['beta', transform(4, [BETAS(1)], [BETAS(2)])],
    ]);
    const claim = transform(3, [], [BETAS(1), SERIAL(1)], { inputQuantityList: [amount(LOT('A'), 5)] });
    ledger.flag('beta', claim);
    ledger.flag('beta', pack(5, PALLET(1), [SERIAL(1)]));
    const made = {
      [uriOf(LOT('A'))]: false,
      [uriOf(SERIAL(1))]: false,
      [uriOf(BETAS(1))]: true,
      [uriOf(BETAS(2))]: true,
    };
    expect(marks(all(trace(ledger.reader, idOf(LOT('A')), 'downstream')))).toEqual(made);
    expect(marks(all(recall(ledger.reader, idOf(LOT('A')))))).toEqual({ ...made, [uriOf(PALLET(1))]: true });
    expect(marks(all(recall(ledger.reader, idOf(PALLET(1)))))[uriOf(SERIAL(1))]).toBe(true);
    expect(marks(all(trace(ledger.reader, idOf(BETAS(2)), 'upstream')))).toEqual({
      [uriOf(BETAS(2))]: false,
      [uriOf(BETAS(1))]: false,
      [uriOf(LOT('A'))]: true,
    });
    ledger.capture('beta', declared(claim));
    expect(all(trace(ledger.reader, idOf(LOT('A')), 'downstream'))).toHaveLength(2);
  });

  const recalled = { disposition: 'recalled' };
  const ITS_LOT = 'urn:epc:class:lgtin:4012345.011111.L';
  const recallOfLot = inspect(9, [], { quantityList: [amount(ITS_LOT)], ...recalled });
  it.each([
    ['an ingredient', transform(2, [SERIAL(2)], [SERIAL(1)]), inspect(9, [SERIAL(2)], recalled), SERIAL(1)],
    ['a container', pack(2, PALLET(1), [SERIAL(1)]), inspect(9, [PALLET(1)], recalled), SERIAL(1)],
    ['contents', pack(2, PALLET(1), [SERIAL(1)]), inspect(9, [SERIAL(1)], recalled), PALLET(1)],
    ['a lot', commission(2, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 'L' } }), recallOfLot, SERIAL(1)],
    [
      'an item',
      commission(2, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 'L' } }),
      inspect(9, [SERIAL(1)], recalled),
      ITS_LOT,
    ],
  ])('marks the recall of %s that only it connects with a thing', (_, claim, recallEvent, thing) => {
    const ledger = create();
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), SERIAL(2), PALLET(1)])],
      ['acme', commission(1, [], { quantityList: [amount(ITS_LOT, 1)] })],
      ['acme', recallEvent],
    ]);
    expect(kinds(ledger.flag('beta', claim))).toEqual(['supply.flagged']);
    expect(all(recallsOf(ledger.reader, idOf(thing)))).toMatchObject([{ unconfirmed: true }]);
    expect(resultOf(nearestRecalls(ledger.reader, [uriOf(thing)]))).toEqual(['unconfirmed']);
  });

  it('does not cast doubt on a recall to which confirmed events lead, too', () => {
    const ledger = create();
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1)])],
      ['acme', transform(2, [SERIAL(1)], [SERIAL(2)])],
      ['acme', transform(3, [SERIAL(2)], [SERIAL(3)])],
      ['acme', inspect(9, [SERIAL(1)], recalled)],
    ]);
    ledger.flag('beta', transform(2, [SERIAL(1)], [SERIAL(3)]));
    ledger.flag('beta', receive(4, [SERIAL(1)], recalled));
    expect(all(recallsOf(ledger.reader, idOf(SERIAL(3))))).toMatchObject([{ members: ['acme'], unconfirmed: false }]);
    expect(all(trace(ledger.reader, idOf(SERIAL(1)), 'downstream')).flatMap(step => step.alsoReachedFrom)).toEqual([]);
  });

  it('marks the events of a container into which only it puts a thing', () => {
    const ledger = create();
    captureAll(ledger, [
      ['acme', commission(1, [SERIAL(1), PALLET(1)])],
      ['acme', inspect(3, [PALLET(1)])],
    ]);
    ledger.flag('beta', pack(2, PALLET(1), [SERIAL(1)]));
    expect(resultOf(eventsOf(ledger.reader, idOf(SERIAL(1)), null, 10, true)).items).toMatchObject([
      { container: uriOf(PALLET(1)), unconfirmed: true, conflict: null },
      { type: 'AggregationEvent', unconfirmed: true },
      { action: 'ADD', unconfirmed: false },
    ]);
  });

  it('does not end a recall', () => {
    const ledger = create();
    ledger.capture('acme', commission(1, [SERIAL(1)]));
    ledger.capture('acme', inspect(2, [SERIAL(1)], { disposition: 'recalled' }));
    ledger.flag('acme', inspect(3, [SERIAL(1), SERIAL(2)], { persistentDisposition: { unset: ['recalled'] } }));
    expect(ledger.dump(/^supply\/conflict\//)).not.toEqual({});
    expect(all(recallsOf(ledger.reader, idOf(SERIAL(1))))).toHaveLength(1);
  });

  it('tells of a recall, on which no contract acts', () => {
    const ledger = create();
    ledger.flag('beta', commission(1, [SERIAL(1)], { ilmd: { 'cbvmda:lotNumber': 'L' } }));
    const lot = 'urn:epc:class:lgtin:4012345.011111.L';
    ledger.flag('beta', inspect(2, [], { quantityList: [amount(lot)], disposition: 'recalled' }));
    expect(all(recallsOf(ledger.reader, idOf(SERIAL(1))))).toMatchObject([
      { concern: 'itsLot', members: ['beta'], event: { unconfirmed: true } },
    ]);
    expect(marks(all(recall(ledger.reader, idOf(lot))))[uriOf(SERIAL(1))]).toBe(true);
    expect(membersRecalling(ledger.state, uriOf(lot))).toEqual([]);
  });
});

describe('flagged events, in any order', () => {
  const hour = fc.integer({ min: 1, max: 4 });
  const item = fc.constantFrom(SERIAL(1), SERIAL(2), BETAS(1), FOREIGN(1), PALLET(1));
  const lots = fc.array(
    fc.integer({ min: 1, max: 3 }).map(count => amount(LOT('A'), count)),
    { maxLength: 1 },
  );
  const party = fc.constantFrom(ACME, BETA, GAMMA);
  const anEvent = fc.oneof(
    fc
      .tuple(fc.constantFrom(commission, commission, ship, receive, sell, decommission), hour, item, lots, party)
      .map(([build, at, id, quantityList, other]) => build(at, [id], { quantityList, ...to(other) })),
    fc
      .tuple(fc.constantFrom(pack, unpack), hour, item, lots)
      .map(([build, at, id, childQuantityList]) => build(at, PALLET(1), [id], { childQuantityList })),
    fc
      .tuple(hour, item, item, lots)
      .map(([at, from, made, inputQuantityList]) => transform(at, [from], [made], { inputQuantityList })),
  );
  /** Few events, so that members repeat, copy and withdraw them. */
  const history = fc
    .array(anEvent, { minLength: 3, maxLength: 10 })
    .chain(events =>
      fc.array(
        fc.tuple(
          fc.constantFrom('acme', 'acme', 'beta', 'gamma'),
          fc.oneof(
            { weight: 6, arbitrary: fc.constantFrom(...events) },
            fc.constantFrom(...events.map(each => declared(each))),
          ),
        ),
        { minLength: 10, maxLength: 40 },
      ),
    );

  it('never change who holds what: the ledger ends like one that refused them', async () => {
    const seen = new Set<string>();
    await fc.assert(
      fc.property(history, steps => {
        const [flagging, refusing] = [create(), create()];
        for (const [member, event] of steps) {
          const before = flagging.dump(CUSTODY);
          const emitted = kinds(flagging.flag(member, event));
          for (const kind of emitted) seen.add(kind);
          if (emitted.some(kind => /flagged/i.test(kind))) expect(flagging.dump(CUSTODY)).toEqual(before);
          // A member that has claimed the event to be an error can no longer record it. The other ledger refuses the claim.
          if (code(refusing.capture(member, event)) === 'NOT_RECORDER' && emitted.includes('supply.attested')) return;
          expect(flagging.dump(CUSTODY)).toEqual(refusing.dump(CUSTODY));
        }
        for (const id of [LOT('A'), PALLET(1), SERIAL(1)]) {
          const found = all(recall(flagging.reader, idOf(id))).map(step => step.id);
          const certain = all(trace(refusing.reader, idOf(id), 'downstream')).filter(step => !step.void);
          expect(found).toEqual(expect.arrayContaining(certain.map(step => step.id)));
        }
      }),
      { numRuns: 150, seed: -1622105618 },
    );
    expect([...seen]).toEqual(expect.arrayContaining(['supply.flagged', 'supply.confirmed', 'supply.voided']));
  });
});
