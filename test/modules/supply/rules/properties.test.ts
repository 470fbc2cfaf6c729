/** Random series of events. Accepted events must leave a consistent state; refused ones must change nothing. */
import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { RecallStep } from '../../../../client/api.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { fromHex } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { isRecorded } from '../../../../modules/supply/queries/item.ts';
import { recall } from '../../../../modules/supply/queries/recall.ts';
import { recallsOf } from '../../../../modules/supply/queries/recall-answers.ts';
import {
  addDecimals,
  type Decimal,
  formatDecimal,
  parseDecimal,
  ZERO,
} from '../../../../modules/supply/rules/epcis/decimal.ts';
import { type Id, parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import { contents, eachContent, links } from '../../../../modules/supply/rules/items/contents.ts';
import { item } from '../../../../modules/supply/rules/items/item.ts';
import { placePath } from '../../../../modules/supply/rules/items/place.ts';
import { total } from '../../../../modules/supply/rules/lots/arrivals.ts';
import { balance } from '../../../../modules/supply/rules/lots/balances.ts';
import { segment, thingOfPath, thingPath, uriOfSegment } from '../../../../modules/supply/rules/state-keys.ts';
import { LONG } from '../../../support/long.ts';
import { declared } from './event-builders.ts';
import { createSupplyLedger, event, hashOf, type Ledger, transformation } from './harness.ts';
import { ACME, amount, BETA, FOREIGN, LOT, OUTSIDER, PALLET, SERIAL, to } from './ids.ts';

const THINGS = /^supply\/(item|balance|added|surplus|contents|inside|staying|held|transit|lot|shippers)\//;
const PREFIXES = { acme: ['4012345'], beta: ['4000001'] };

/** Some are under an unregistered prefix, so several members may claim to have them. */
const ITEMS = [...[1, 2, 3, 4].map(SERIAL), ...[1, 2].map(FOREIGN)];
const PALLETS = [...[1, 2].map(PALLET), 'urn:epc:id:sscc:0614141.0000000001'];
const member = fc.constantFrom('acme', 'acme', 'acme', 'beta');
const other = fc.constantFrom('beta', 'beta', 'acme');
const things = fc.uniqueArray(fc.constantFrom(...ITEMS, ...PALLETS), { minLength: 1, maxLength: 2 });
const items = fc.uniqueArray(fc.constantFrom(...ITEMS), { minLength: 1, maxLength: 2 });
const pallet = fc.constantFrom(...PALLETS);
const quantity = fc
  .tuple(fc.constantFrom('A', 'B'), fc.constantFrom(0.5, 1, 2.25))
  .map(([lot, number]) => amount(LOT(lot), number, lot === 'A' ? 'KGM' : undefined));
const some = fc.oneof(
  { weight: 3, arbitrary: fc.constant([]) },
  { weight: 1, arbitrary: quantity.map(each => [each]) },
);
const party = fc.constantFrom({}, to(BETA), to(BETA), to(ACME), to(OUTSIDER));

type Step = (hour: number) => readonly [member: string, event: Bytes];

const observed = (who: fc.Arbitrary<string>, bizStep: string): fc.Arbitrary<Step> =>
  fc.tuple(who, things, some, party).map(([signer, epcList, quantityList, more]) => hour => [
    signer,
    event(hour, { bizStep, epcList, quantityList, ...more }),
  ]);
const counted = (who: fc.Arbitrary<string>, action: string, bizStep: string): fc.Arbitrary<Step> =>
  fc.tuple(who, quantity, party).map(([signer, each, more]) => hour => [
    signer,
    event(hour, { action, bizStep, quantityList: [each], ...more }),
  ]);
const parented = (action: string, children: fc.Arbitrary<readonly string[]>): fc.Arbitrary<Step> =>
  fc.tuple(member, pallet, children, some).map(([signer, parentID, childEPCs, childQuantityList]) => hour => [
    signer,
    event(hour, { type: 'AggregationEvent', action, bizStep: 'receiving', parentID, childEPCs, childQuantityList }),
  ]);
const retired: fc.Arbitrary<Step> = fc.tuple(member, things).map(([signer, epcList]) => hour => [
  signer,
  event(hour, { action: 'DELETE', epcList }),
]);
const turned: fc.Arbitrary<Step> = fc
  .tuple(items, quantity, quantity, fc.integer({ min: 1, max: 99 }))
  .map(([inputEPCList, input, output, serial]) => hour => [
    'acme',
    transformation(hour, {
      inputEPCList,
      inputQuantityList: [input],
      outputQuantityList: [output],
      outputEPCList: [SERIAL(serial)],
    }),
  ]);

/** Inputs and outputs of one long transformation. Inputs may be used again, and outputs may go in again. */
const processed: fc.Arbitrary<Step> = fc
  .tuple(fc.boolean(), items, quantity, some, fc.integer({ min: 1, max: 99 }))
  .map(([isOutput, inputEPCList, each, more, serial]) => hour => [
    'acme',
    transformation(hour, {
      transformationID: 'urn:epc:id:gdti:4012345.55555.7',
      ...(isOutput
        ? { outputQuantityList: [each, ...more], outputEPCList: [SERIAL(serial)] }
        : { inputQuantityList: [each, ...more], inputEPCList: more.length > 0 ? inputEPCList : [] }),
    }),
  ]);

const later = fc.array(
  fc.oneof(
    observed(member, 'shipping'),
    observed(other, 'receiving'),
    observed(other, 'accepting'),
    observed(member, 'void_shipping'),
    observed(member, 'inspecting'),
    observed(member, 'retail_selling'),
    counted(member, 'OBSERVE', 'shipping'),
    counted(other, 'OBSERVE', 'receiving'),
    counted(member, 'OBSERVE', 'void_shipping'),
    counted(member, 'ADD', 'commissioning'),
    counted(member, 'DELETE', 'destroying'),
    parented('ADD', things),
    parented('ADD', things),
    parented('DELETE', fc.constant([])),
    parented('DELETE', items),
    parented('OBSERVE', items),
    turned,
    retired,
  ),
  { minLength: 5, maxLength: 25 },
);
/** Every series begins by commissioning things. */
const opening: Step = hour => [
  'acme',
  event(hour, {
    action: 'ADD',
    epcList: [...ITEMS, ...PALLETS],
    quantityList: [amount(LOT('A'), 20, 'KGM'), amount(LOT('B'), 20)],
  }),
];
const steps = later.map(rest => [opening, ...rest]);

const isBad = ({ reason, void: isVoid }: RecallStep): boolean =>
  !isVoid && ['bad', 'madeFrom', 'belongsTo', 'wasIn'].includes(reason);

function toId(text: string): Id {
  const id = parseId(text);
  if (!id.ok) throw new Error(text);
  return id.value;
}

const value = (hex: string): Bytes => fromHex(hex)!;

/** Amounts of each lot and unit over all places. */
function totals(ledger: Ledger): Readonly<Record<string, string>> {
  const sums = new Map<string, Decimal>();
  for (const [key, hex] of Object.entries(ledger.dump(/^supply\/balance\//))) {
    const [, , lot, unit] = key.split('/');
    sums.set(
      `${lot}/${unit}`,
      addDecimals(sums.get(`${lot}/${unit}`) ?? ZERO, total(decodeTrusted(balance, value(hex)).arrivals)),
    );
  }
  return Object.fromEntries([...sums].map(([key, sum]) => [key, formatDecimal(sum)]));
}

interface EventJson {
  readonly type: string;
  readonly action?: string;
  readonly quantityList?: readonly ReturnType<typeof amount>[];
  readonly outputQuantityList?: readonly ReturnType<typeof amount>[];
}

/** The amounts that the accepted events have commissioned. */
function issued(accepted: readonly Bytes[]): Readonly<Record<string, string>> {
  const sums = new Map<string, Decimal>();
  for (const bytes of accepted) {
    const json = JSON.parse(new TextDecoder().decode(bytes)) as EventJson;
    const lists =
      json.type === 'TransformationEvent'
        ? json.outputQuantityList
        : json.type === 'ObjectEvent' && json.action === 'ADD'
          ? json.quantityList
          : [];
    for (const { epcClass, quantity, uom } of lists ?? []) {
      const lot = epcClass.split('.').at(-1)!;
      const key = `01~04012345222227~10~${lot}/${uom ?? '-'}`;
      sums.set(key, addDecimals(sums.get(key) ?? ZERO, parseDecimal(String(quantity))!));
    }
  }
  return Object.fromEntries([...sums].map(([key, sum]) => [key, formatDecimal(sum)]));
}

/** The event time of each step, which may differ from the order of recording. */
const hours = fc.array(fc.integer({ min: 1, max: 12 }), { minLength: 26, maxLength: 26 });

/** Checks that the indexes for queries agree with the entries. */
function checkIndexes(ledger: Ledger): void {
  const expected = new Set<string>();
  const inside = new Map<string, Set<string>>();
  const note = (container: string, path: string) =>
    inside.set(container, (inside.get(container) ?? new Set()).add(path));
  for (const [key, hex] of Object.entries(ledger.dump(/^supply\/item\//))) {
    const { place } = decodeTrusted(item, value(hex));
    const path = key.slice('supply/item/'.length);
    if (place.type === 'held' || place.type === 'transit') expected.add(`supply/${placePath(place)}/${path}`);
    if (place.type === 'inside') note(segment(place.container), path);
  }
  for (const [key, hex] of Object.entries(ledger.dump(/^supply\/balance\//))) {
    if (decodeTrusted(balance, value(hex)).arrivals.length === 0) continue;
    const [, , lot, unit, type, ...at] = key.split('/') as [string, string, string, string, string, ...string[]];
    if (type === 'held' || type === 'transit') expected.add(`supply/${type}/${at.join('/')}/${lot}/${unit}`);
    if (type === 'inside') note(at[0]!, `${lot}/${unit}`);
  }
  expect(Object.keys(ledger.dump(/^supply\/(held|transit)\//)).sort()).toEqual([...expected].sort());
  const containers = Object.keys(ledger.dump(/^supply\/contents\//)).map(key => key.slice('supply/contents/'.length));
  expect(containers.sort()).toEqual([...inside.keys()].sort());
  for (const container of containers) {
    const chain = [...eachContent(ledger.state, uriOfSegment(container))].map(thingPath);
    expect(chain.toSorted()).toEqual([...inside.get(container)!].sort());
    expect(contents.get(ledger.state, uriOfSegment(container))!.count).toBe(chain.length);
    for (const path of chain)
      expect(links.get(ledger.state, uriOfSegment(container), thingPath(thingOfPath(path)))).not.toBeNull();
  }
}

describe('any series of events', () => {
  it('conserves quantities, keeps indexes consistent, and leaves no trace of refused events', async () => {
    let accepted = 0;
    await fc.assert(
      fc.property(steps, story => {
        const ledger = createSupplyLedger(PREFIXES);
        const taken: Bytes[] = [];
        story.forEach((step, hour) => {
          const [who, bytes] = step(hour);
          const before = ledger.dump(/^supply\//);
          if (ledger.capture(who, bytes).ok) taken.push(bytes);
          else expect(ledger.dump(/^supply\//)).toEqual(before);
          checkIndexes(ledger);
        });
        accepted += taken.length;
        expect(totals(ledger)).toEqual(issued(taken));
      }),
      { numRuns: 80 },
    );
    // A test in which everything is refused would prove nothing.
    expect(accepted).toBeGreaterThan(300);
  });

  it('conserves quantities in any order of recording, and with declared errors', async () => {
    let accepted = 0;
    let voided = 0;
    await fc.assert(
      fc.property(steps, hours, fc.iterator(fc.nat(5), { minLength: Infinity }), (story, times, picks) => {
        const ledger = createSupplyLedger(PREFIXES);
        const taken: (readonly [string, Bytes])[] = [];
        for (const [i, step] of story.entries()) {
          const captured = step(i === 0 ? 0 : times[i]!);
          const { emitted } = ledger.capture(...captured);
          // The same event is recorded only once.
          if (emitted.some(each => each.kind === 'supply.recorded')) taken.push(captured);
          if (picks.next().value === 0) {
            const at = taken.length - 1 - (picks.next().value! % taken.length);
            const [who, bytes] = taken[at]!;
            if (ledger.capture(who, declared(bytes)).ok) {
              taken.splice(at, 1);
              voided += 1;
            }
          }
          if (taken.length === 0) return;
          checkIndexes(ledger);
          expect(totals(ledger)).toEqual(issued(taken.map(([, bytes]) => bytes)));
        }
        accepted += taken.length;
      }),
      { numRuns: 80 },
    );
    expect(accepted).toBeGreaterThan(150);
    expect(voided).toBeGreaterThan(30);
  });

  it('can be reverted exactly, newest first', async () => {
    let declaredCount = 0;
    await fc.assert(
      fc.property(steps, story => {
        const ledger = createSupplyLedger(PREFIXES);
        const states: [string, Bytes, Readonly<Record<string, string>>][] = [];
        story.forEach((step, hour) => {
          const [who, bytes] = step(hour);
          const before = ledger.dump(THINGS);
          if (ledger.capture(who, bytes).ok) states.push([who, bytes, before]);
        });
        for (const [who, bytes, before] of states.toReversed()) {
          expect(ledger.capture(who, declared(bytes))).toMatchObject({ ok: true });
          expect(ledger.dump(THINGS)).toEqual(before);
          declaredCount += 1;
        }
      }),
      { numRuns: 50 },
    );
    expect(declaredCount).toBeGreaterThan(150);
  });

  it(
    'has recalls of a thing that agree with what each recall finds, also after errors were declared',
    LONG,
    async () => {
      const all = [
        ...PALLETS,
        'urn:epc:idpat:sgtin:4012345.011111.*',
        LOT('A'),
        LOT('B'),
        ...Array.from({ length: 99 }, (_, i) => SERIAL(i + 1)),
      ].map(toId);
      const processes = fc.array(processed, { maxLength: 6 });
      let found = 0;
      await fc.assert(
        fc.property(steps, processes, fc.iterator(fc.nat(), { minLength: Infinity }), (story, process, picks) => {
          const ledger = createSupplyLedger(PREFIXES);
          for (const step of process) story.splice(1 + (picks.next().value! % story.length), 0, step);
          const captured = story.map((step, hour) => step(hour));
          for (const each of captured) {
            ledger.capture(...each);
            const [who, bytes] = captured[picks.next().value! % captured.length]!;
            if (picks.next().value! % 3 === 0) ledger.capture(who, declared(bytes));
          }
          const ids = all.filter(id => isRecorded(ledger.reader, id));
          const bad = ids.filter(({ uri }) => {
            const named = /\/10\/|\d{14}$/.test(uri) ? { quantityList: [{ epcClass: uri }] } : { epcList: [uri] };
            return ledger.capture('acme', event(50, { disposition: 'recalled', ...named })).ok;
          });
          const recalled = new Map(
            bad.map(id => [
              id.uri,
              runToCompletion(recall(ledger.reader, id).page(null, 500))!
                .items.filter(isBad)
                .map(each => each.id),
            ]),
          );
          for (const id of ids) {
            const { items } = runToCompletion(recallsOf(ledger.reader, id).page(null, 500))!;
            const causes = items
              .filter(({ concern }) => !/^(contain|items|perhaps)/.test(concern))
              .map(each => each.id);
            const expected = bad.filter(({ uri }) => recalled.get(uri)!.includes(id.uri)).map(({ uri }) => uri);
            expect(causes.sort()).toEqual(expected.sort());
            found += expected.filter(uri => uri !== id.uri).length;
          }
        }),
        { numRuns: 50 },
      );
      expect(found).toBeGreaterThan(30);
    },
  );

  it('allows errors to be declared in any order, or names the dependent events', async () => {
    const processes = fc.array(processed, { maxLength: 6 });
    await fc.assert(
      fc.property(steps, processes, fc.iterator(fc.nat(), { minLength: Infinity }), (story, process, picks) => {
        const ledger = createSupplyLedger(PREFIXES);
        const records = new Map<string, readonly [string, Bytes]>();
        for (const step of process) story.splice(1 + (picks.next().value! % story.length), 0, step);
        story.forEach((step, hour) => {
          const [who, bytes] = step(hour);
          if (ledger.capture(who, bytes).ok) records.set(hashOf(bytes), [who, bytes]);
        });
        while (records.size > 0) {
          const inTheWay = new Set([[...records.keys()][picks.next().value! % records.size]!]);
          const declare = (hash: string, administrator: string | null): boolean => {
            const [who, bytes] = records.get(hash)!;
            const result =
              administrator === null
                ? ledger.capture(who, declared(bytes))
                : ledger.capture(administrator, declared(bytes), { roles: ['administer'] });
            if (result.ok) return records.delete(hash);
            expect(result.code).toBe('EVENT_HAS_DEPENDANTS');
            for (const named of result.concerns.split(' ')) inTheWay.add(named);
            return false;
          };
          const isDeclared =
            inTheWay.values().some(hash => declare(hash, null)) ||
            inTheWay.values().some(hash => declare(hash, 'other'));
          expect(isDeclared).toBe(true);
          checkIndexes(ledger);
        }
      }),
      { numRuns: 40 },
    );
  });
});
