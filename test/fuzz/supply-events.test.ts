/**
 * Fuzzes supply events with random mutations of valid ones, as a hostile member could send them. The ledger must return
 * a code for each and leave a state that can be stored and queried. Equivalent events must have the same hash and
 * effects.
 */
import { describe, expect, it } from 'vitest';
import { below, type Rng, rng } from '../../consensus/rng.ts';
import { hashWrites } from '../../ledger/state/change.ts';
import { STATE_KEY_BYTES_MAX } from '../../ledger/state/overlay.ts';
import { type Bytes, fromHex, utf8 } from '../../ledger/types/bytes.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { runToCompletion } from '../../ledger/types/support/coroutine.ts';
import { trace } from '../../modules/supply/queries/connected-trace.ts';
import { eventsOf } from '../../modules/supply/queries/events.ts';
import { contentsPage, inbound, inventory } from '../../modules/supply/queries/inventory.ts';
import { itemOf } from '../../modules/supply/queries/item.ts';
import { recall } from '../../modules/supply/queries/recall.ts';
import { parseId } from '../../modules/supply/rules/epcis/epc-id.ts';
import {
  commission,
  declared,
  pack,
  receive,
  ship,
  transform,
  unpack,
  voidShipping,
} from '../modules/supply/rules/event-builders.ts';
import {
  captureAll,
  code,
  createSupplyLedger,
  type Fields,
  hashOf,
  type Ledger,
  type Result,
} from '../modules/supply/rules/harness.ts';
import {
  ACME,
  amount,
  BETA,
  FOREIGN,
  FOREIGN_LOT,
  from,
  LOT,
  OUTSIDER,
  PALLET,
  PREFIXES,
  SERIAL,
  to,
} from '../modules/supply/rules/ids.ts';

const SEED = 1n;
const ROUNDS = 2_000;

const FULL: Fields = {
  eventID: 'urn:uuid:1',
  certificationInfo: 'https://example.com/c',
  disposition: 'active',
  persistentDisposition: { set: ['damaged'] },
  readPoint: { id: 'urn:epc:id:sgln:4012345.00011.987' },
  bizTransactionList: [{ type: 'po', bizTransaction: 'urn:x:1' }],
  quantityList: [amount(LOT('A'), 5, 'KGM'), amount(LOT('A'), 1, 'KGM')],
  sensorElementList: [{ sensorReport: [{ type: 'Temperature', value: 1.5 }] }],
  'example:a': { 'example:b': ['1', 2, true] },
  ...to(BETA),
};

const STRANGER = 'urn:epc:id:pgln:0614141.00006';

const EVENTS = [
  commission(5, [SERIAL(5)], { ...FULL, ilmd: { 'cbvmda:lotNumber': 'L' } }),
  ship(5, [SERIAL(1), FOREIGN(1)], FULL),
  receive(5, [FOREIGN(2)], { quantityList: [amount(FOREIGN_LOT('B'), 3, 'KGM')], ...from(OUTSIDER) }),
  voidShipping(5, [SERIAL(2)], { quantityList: [amount(LOT('A'), 1, 'KGM')], ...to(BETA) }),
  declared(ship(5, [SERIAL(1)], FULL), { correctiveEventIDs: ['urn:uuid:2'] }),
  pack(5, PALLET(1), [SERIAL(1)], { childQuantityList: [amount(LOT('A'), 1, 'KGM')] }),
  unpack(5, PALLET(2), []),
  receive(5, [], {
    quantityList: [amount(LOT('A'), 7, 'KGM')],
    sourceList: [OUTSIDER, STRANGER].map(source => ({ type: 'possessing_party', source })),
  }),
  transform(5, [SERIAL(1)], [SERIAL(9)], {
    transformationID: 'urn:x:t',
    inputQuantityList: [amount(LOT('A'), 1, 'KGM')],
  }),
].map(bytes => new TextDecoder().decode(bytes));

/** A ledger with items in every state that events can refer to. */
function createStockedLedger(): Ledger {
  const ledger = createSupplyLedger(PREFIXES, 65_536);
  captureAll(ledger, [
    ['acme', commission(1, [1, 2, 3].map(SERIAL), { quantityList: [amount(LOT('A'), 50, 'KGM')] })],
    ['acme', pack(2, PALLET(2), [SERIAL(3)], { childQuantityList: [amount(LOT('A'), 2, 'KGM')] })],
    ...[BETA, OUTSIDER, STRANGER].map(
      (party, i) =>
        ['acme', ship(3, [SERIAL(2)].slice(i), { quantityList: [amount(LOT('A'), 5, 'KGM')], ...to(party) })] as const,
    ),
  ]);
  return ledger;
}

const pick = <T>(random: Rng, of: readonly T[]): T => of[below(random, of.length)]!;

const WHITESPACE = [' ', '\n', '\t ', ' '.repeat(1_100), ' '.repeat(5_000)];
const WORDS = ['', 'é', '\u{1f600}', '__proto__', 'ADD', 'DELETE', 'shipping', 'receiving', '5'].concat(
  [ACME, SERIAL(1), SERIAL(3), PALLET(1), PALLET(2), LOT('A')],
  ['https://id.gs1.org/01/04012345111118/10/A/21/1', 'https://id.gs1.org/414/4012345000054'],
);
const STARTS = ['', 'urn:x:', 'https://x.example/', 'https://id.gs1.org/8004/4012345', 'example:', 'cbv:'].concat([
  'urn:epc:id:giai:4012345.',
  'urn:epcglobal:cbv:bizstep:',
]);
const NUMBERS = [0, -1, 0.1, 1e20, 1e-30, 1e300, 5e-324, 2 ** 53];
const FIELDS = ['parentID', 'epcList', 'childEPCs', 'inputEPCList', 'inputQuantityList', 'outputEPCList'].concat([
  'quantityList',
  'action',
  'transformationID',
  'ilmd',
  'errorDeclaration',
  'sourceList',
  'eventID',
  'colour',
]);

function hostileValue(random: Rng): unknown {
  switch (below(random, 6)) {
    case 0:
      return pick(random, NUMBERS);
    case 1:
      return pick(random, [null, true, [], {}, [[]], [null], [1]]);
    case 2:
      return [hostileValue(random), pick(random, WORDS)];
    case 3:
      return { [pick(random, FIELDS)]: hostileValue(random) };
    case 4:
      return pick(random, STARTS) + pick(random, ['a', '%', '~', '/', 'é']).repeat(pick(random, [60, 150, 250, 3_000]));
    default:
      return pick(random, WORDS);
  }
}

type Part = Record<string, unknown>;

/** All members of objects and lists within `value`, recursively. */
function members(value: unknown): (readonly [parent: Part, key: string])[] {
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, child]) => [[value as Part, key] as const, ...members(child)]);
}

const pad = (random: Rng, text: string): string =>
  below(random, 2) === 0 ? pick(random, WHITESPACE) + text : text + pick(random, WHITESPACE);

/** Adds whitespace to a text or replaces a value, or redefines a name of the standard in the event's context. */
function mutateEvent(random: Rng, event: Part): void {
  const [parent, key] = pick(random, members(event));
  const value = parent[key];
  const action = below(random, 16);
  if (action === 0) {
    const name = pick(random, FIELDS);
    event['@context'] = [event['@context'], { [name]: `https://example.com/${name}` }].flat();
    event[name] = hostileValue(random);
  } else if (action < 9 && typeof value === 'string') parent[key] = pad(random, value);
  else parent[key] = hostileValue(random);
}

function hostileEvent(random: Rng): Part {
  const event = JSON.parse(pick(random, EVENTS)) as Part;
  for (let changes = 1 + below(random, 3); changes > 0; changes--) mutateEvent(random, event);
  return event;
}

const bytesOf = (event: unknown): Bytes => utf8(JSON.stringify(event));

/** Checks that all keys and values of the state are within the limits of the storage. */
function checkStorable(ledger: Ledger): void {
  for (const [key, value] of Object.entries(ledger.dump(/^/))) {
    expect(utf8(key).length, key.slice(0, 100)).toBeLessThanOrEqual(STATE_KEY_BYTES_MAX);
    hashWrites([[key, fromHex(value)!]]);
  }
}

function runQueries({ reader }: Ledger, text: string): void {
  const id = parseId(text);
  if (!id.ok) return;
  itemOf(reader, id.value);
  runToCompletion(eventsOf(reader, id.value, null, 10));
  contentsPage(reader, id.value.uri, null, 10);
  runToCompletion(recall(reader, id.value).page(null, 10));
  for (const direction of ['upstream', 'downstream'] as const)
    runToCompletion(trace(reader, id.value, direction).page(null, 10));
}

const textsOf = (event: Part): readonly string[] =>
  members(event).flatMap(([parent, key]) => (typeof parent[key] === 'string' ? [parent[key]] : []));

/** An equivalent event: members and lists in another order, with whitespace around texts. */
function reword(random: Rng, value: unknown): unknown {
  if (typeof value === 'string') return below(random, 3) === 0 ? pad(random, value) : value;
  if (Array.isArray(value)) return value.map(each => reword(random, each)).reverse();
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .map(([name, member]) => [name, name === '@context' ? member : reword(random, member)])
      .reverse(),
  );
}

/** The state of items, without the event records, which contain the time of the event. */
const ITEM_STATE = /^supply\/(item|balance|class|contents|inside|held|transit|lot|shippers|history|input|output)\//;

describe('a hostile event', () => {
  it('gets a result code, and leaves a state that can be stored and queried', () => {
    const random = rng(SEED);
    const codes = new Set<string>();
    let ledger = createStockedLedger();
    for (let i = 0; i < ROUNDS; i++) {
      const event = hostileEvent(random);
      const result: Result = ledger.capture('acme', bytesOf(event));
      codes.add(code(result));
      if (!result.ok) {
        expect(result.concerns.isWellFormed() && result.concerns.length <= 1_000).toBe(true);
        continue;
      }
      checkStorable(ledger);
      for (const text of textsOf(event)) runQueries(ledger, text);
      for (const list of [inventory, inbound]) list(ledger.reader, 'acme' as MemberId, null, 100);
      ledger = createStockedLedger();
    }
    for (const expected of ['OK', 'BAD_EVENT', 'BAD_ID', 'BAD_TIME', 'BAD_QUANTITY', 'UNKNOWN_CONTEXT', 'BAD_CONTEXT'])
      expect(codes).toContain(expected);
  });

  it('has the same effect if it is written differently', () => {
    const random = rng(SEED);
    let accepted = 0;
    let [ledger, otherLedger] = [createStockedLedger(), createStockedLedger()];
    for (let i = 0; i < ROUNDS; i++) {
      const event = hostileEvent(random);
      if (!ledger.capture('acme', bytesOf(event)).ok) continue;
      accepted++;
      const rewritten = bytesOf(reword(random, event));
      expect(hashOf(rewritten)).toBe(hashOf(bytesOf(event)));
      captureAll(otherLedger, [['acme', rewritten]]);
      expect(otherLedger.dump(ITEM_STATE)).toEqual(ledger.dump(ITEM_STATE));
      [ledger, otherLedger] = [createStockedLedger(), createStockedLedger()];
    }
    expect(accepted).toBeGreaterThan(100);
  });
});
