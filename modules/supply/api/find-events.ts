import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import {
  type ChainReader,
  consistencyParam,
  createPageLimiter,
  encodeCursor,
  type Method,
  memberIdText,
  method,
  pageObject,
  pageParams,
  runInTurn,
  runSteps,
} from '../../../node/module.ts';
import {
  anyTimeText,
  countNumber,
  extended,
  heightNumber,
  named,
  note,
  nullable,
  oneOf,
  showing,
  text,
  textLike,
  timeText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { eventIndex } from '../indexes/event-index.ts';
import type { RecordedContent } from '../queries/captured-events.ts';
import { eventOf } from '../queries/events.ts';
import { countRecalled } from '../queries/recall-ends.ts';
import { formatDecimal } from '../rules/epcis/decimal.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import type { Party, Quantity } from '../rules/epcis/event.ts';
import { EVENT_TYPES } from '../rules/epcis/fields.ts';
import { recalled } from '../rules/epcis/vocabulary.ts';
import { itemLot } from '../rules/items/item.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { toEventQuery } from './event-query.ts';
import { type FoundEvent, SEARCH_COST, searchCursor, searchEvents } from './event-search.ts';
import { epcText, eventRecordObject, idOrNull, idText, textOrNull } from './schemas.ts';
import { presentRecord } from './things.ts';

/** Whether a thing is the parent of an event, goes into a transformation, comes out of it, or none of these. */
const THING_ROLES = ['parent', 'object', 'input', 'output'] as const;
type Role = (typeof THING_ROLES)[number];

const partyObject = named(
  'EventParty',
  'A party or a place that an event names.',
  v.object({
    type: note('A URI of the CBV.', textLike('https://ref.gs1.org/cbv/SDT-possessing_party')),
    id: showing('https://id.gs1.org/417/4012345000054', idText),
  }),
);

const thingObject = named(
  'NamedThing',
  'A thing that an event names.',
  v.object({
    id: idText,
    role: note(
      '`input` and `output` are those of a transformation. `parent` is the `parentID`.',
      showing('object', oneOf(...THING_ROLES)),
    ),
    quantity: note('null for items, and where the event does not state one.', textOrNull),
    unit: textOrNull,
    lot: v.optional(note('With `allThings`: the lot of an item.', idOrNull)),
  }),
);

const dispositionText = textLike('https://ref.gs1.org/cbv/Disp-recalled');

const foundObject = named(
  'FoundEvent',
  'An event with the fields that people look for.',
  extended(eventRecordObject, {
    readPoint: idOrNull,
    bizLocation: idOrNull,
    persistentDisposition: note(
      'The conditions that the event begins and ends. A recall can be among them.',
      v.object({ set: v.array(dispositionText), unset: v.array(dispositionText) }),
    ),
    recall: note(
      'If it is a recall: for how many of its things that is in force and has ended, and the time of the last end.',
      nullable(v.object({ inForce: countNumber, ended: countNumber, endedAt: nullable(timeText) })),
    ),
    orders: note(
      'Business transactions of any type: purchase orders, invoices, despatch advices.',
      v.array(v.object({ type: textOrNull, id: textLike('https://orders.example/po/P-700') })),
    ),
    sources: note('From whom and where the things came, as far as the event says so.', v.array(partyObject)),
    destinations: v.array(partyObject),
    things: note(
      'Up to ten of the things that the event names, or all with `allThings`, products before their ingredients.',
      v.array(thingObject),
    ),
    thingsCount: note('How many things the event names.', countNumber),
  }),
);

/** Things that are listed for each event, which can name thousands. */
const THINGS_SHOWN = 10;

const wordText = text('a word or an id of 1 to 512 characters', /^.{1,512}$/su);

/** The number of things that an event names, and some of them: products before their ingredients. */
function thingsOf(
  content: RecordedContent,
  shown: number,
): Pick<ValueOf<typeof foundObject>, 'things' | 'thingsCount'> {
  const inputs = withRole('input', content.inputs, content.inputQuantities);
  const others = [
    ...withRole('parent', content.parent === null ? [] : [content.parent]),
    ...withRole('object', content.epcs, content.quantities),
    ...withRole('output', content.outputs, content.outputQuantities),
  ];
  // A thousand bottles must not hide the lot that they were filled from.
  const shownInputs = inputs.slice(0, Math.max(shown / 2, shown - others.length));
  return {
    things: [...others.slice(0, shown - shownInputs.length), ...shownInputs],
    thingsCount: others.length + inputs.length,
  };
}

function recallIn(reader: Reader, hash: Hash, content: RecordedContent): ValueOf<typeof foundObject>['recall'] {
  if (![content.disposition, ...content.persistentDisposition.set].includes(recalled)) return null;
  const things = thingsOf(content, Number.MAX_SAFE_INTEGER).things.map(({ id }) => id);
  const count = runToCompletion(countRecalled(reader, hash, things));
  return count && { ...count, endedAt: count.endedAt === null ? null : formatTimestamp(count.endedAt) };
}

const presentParty = ({ type, id }: Party) => ({ type, id: id.uri });

const withRole = (role: Role, items: readonly Id[], amounts: readonly Quantity[] = []) => [
  ...items.map(({ uri }) => ({ id: uri, role, quantity: null, unit: null })),
  ...amounts.map(({ class: { uri }, amount, unit }) => ({
    id: uri,
    role,
    quantity: amount && formatDecimal(amount),
    unit: unit === '' ? null : unit,
  })),
];

export function findEvents(chain: ChainReader, reader: Reader): Method {
  const present = ({ hash, content }: FoundEvent, allThings = false): ValueOf<typeof foundObject> => {
    const { things, thingsCount } = thingsOf(content, allThings ? Number.MAX_SAFE_INTEGER : THINGS_SHOWN);
    return {
      ...presentRecord(eventOf(reader, hash)!),
      readPoint: content.readPoint,
      bizLocation: content.bizLocation,
      orders: content.transactions,
      sources: content.sources.map(presentParty),
      destinations: content.destinations.map(presentParty),
      persistentDisposition: content.persistentDisposition,
      recall: recallIn(reader, hash, content),
      things: allThings ? things.map(thing => ({ ...thing, lot: itemLot(reader, thing.id) })) : things,
      thingsCount,
    };
  };
  return method({
    name: 'supply_findEvents',
    summary:
      'Finds the events that match all given conditions, most recently recorded first. A page can be short or ' +
      'empty without being the last. The search covers blocks from height `oldestHeight` on.',
    cost: String(SEARCH_COST),
    example: { order: 'P-700', bizStep: 'shipping' },
    params: {
      bizStep: v.optional(note('A word of the CBV, such as `shipping`, or a URI.', wordText)),
      place: v.optional(
        note(
          'Where it happened, or where the things are after it: an id, or the thirteen digits of a GLN. A GLN ' +
            'includes everything in it, such as its dock doors, and what master data puts within it. A party ' +
            'stands for all places under its GS1 prefix, and for what comes from it or goes to it.',
          wordText,
        ),
      ),
      order: v.optional(
        note(
          'A business transaction of any type, such as an order or an invoice: its URI, or the last part of that.',
          wordText,
        ),
      ),
      epc: v.optional(note('An id that the event names. A GTIN includes all its lots and items.', epcText)),
      lot: v.optional(note('A lot number, which several products can have.', wordText)),
      type: v.optional(oneOf(...EVENT_TYPES)),
      disposition: v.optional(
        note('Like `bizStep`. Also finds events that set it as a `persistentDisposition`.', wordText),
      ),
      member: v.optional(note('The member that recorded it.', memberIdText)),
      void: v.optional(
        note(
          'True: events that were declared errors. False: all others. The declarations themselves are never listed.',
          v.boolean(),
        ),
      ),
      since: v.optional(note('Events that happened from this time on, in any time zone.', anyTimeText)),
      until: v.optional(note('Events that happened before this time.', anyTimeText)),
      readPoint: v.optional(note('Exactly this place in that field.', wordText)),
      bizLocation: v.optional(note('Exactly this place in that field.', wordText)),
      ...pageParams,
      cursor: searchCursor,
      consistency: consistencyParam,
      includeContainers: v.optional(
        note(
          'For an item or lot in `epc`: all its history, as `supply_getEvents` has it with containers, and that of a lot’s items.',
          v.boolean(),
        ),
      ),
      event: v.optional(note('The hash of an event, its URI, or the `eventID` that it was captured with.', wordText)),
      allThings: v.optional(note('Lists all things of each event. Pages then have fewer events.', v.boolean())),
    },
    result: extended(pageObject(foundObject), { oldestHeight: showing(0, heightNumber) }),
    errors: ['NOT_FOUND', 'BAD_ID', 'BAD_CHECK_DIGIT', 'RATE_LIMITED', 'RESPONSE_TOO_LARGE'],
    async handler({ limit, cursor = null, allThings, consistency: _, ...filters }, context) {
      const limited = context.charge(SEARCH_COST - 1);
      if (limited) return err(limited);
      const prepared = await runInTurn('search', context, () =>
        runSteps('search', context, toEventQuery(reader, filters)),
      );
      const eventQuery = prepared.ok ? prepared.value : prepared;
      if (!eventQuery.ok) return eventQuery;
      const show = (event: FoundEvent) => present(event, allThings);
      const page = await searchEvents(chain, eventQuery.value, limit, cursor, show, context, createPageLimiter());
      if (!page.ok) return page;
      const { items, next } = page.value;
      return ok({ items, next: next && encodeCursor(next.join('.')), oldestHeight: chain.index(eventIndex).from });
    },
  });
}
