/**
 * Checks what a member has disclosed of the concealed fields of an event against the event that the ledger recorded.
 */

import { lookUpAll } from '../../../client/reading/lookups.ts';
import { fetchEntries } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { err, type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import {
  isJsonArray,
  isJsonNumber,
  isJsonObject,
  type Json,
  type JsonObject,
  parseJson,
} from '../../../ledger/types/json.ts';
import { canonicalDecimal } from '../rules/epcis/decimal.ts';
import { type EpcisEvent, hasHash } from '../rules/epcis/event.ts';
import { parseEventHash } from '../rules/epcis/event-hash.ts';
import { fieldIri, readContext, type Terms } from '../rules/epcis/json-ld-context.ts';
import { eventRecords, witnesses } from '../rules/record.ts';
import type { EventDisclosures } from './conceal.ts';
import { bindingIn, bindingOf, DIGESTS, ownFieldIri, readJsonEvent, replaceFields } from './concealed-event.ts';
import { disclosureDigest, parseDisclosure } from './disclosure.ts';
import { type SentEvent, sentEvents } from './epcis.ts';

/** A concealed field that was disclosed. */
export interface DisclosedField {
  /** Its name, after those of the fields that it is in, such as `ilmd.alta:recipe`. */
  readonly path: string;
  readonly name: string;
  /** Numbers with more digits than JavaScript can represent are texts. */
  readonly value: unknown;
}

/** A recorded event, and what was disclosed of its concealed fields. */
export interface RevealedEvent {
  readonly event: EpcisEvent;
  readonly fields: readonly DisclosedField[];
  /** The member that recorded the event, followed by others that recorded the same. */
  readonly members: readonly string[];
  readonly recordTime: string;
  readonly transaction: TransactionId;
  /** Whether the event was declared an error. */
  readonly isVoid: boolean;
}

/**
 * Fetches the event that was disclosed, and checks the disclosures as {@link disclosedFields} does. The node cannot
 * change the event, but could name another member or time, or invent that it was recorded. To rely on none of that,
 * verify a proof of the transaction.
 *
 * Returns the faults of {@link disclosedFields}, NO_SUCH_EVENT, and those of the node.
 */
export async function revealFields(rpc: Rpc, given: EventDisclosures): Promise<Result<RevealedEvent, Fault>> {
  try {
    return ok((await revealAll(rpc, [given]))[0]!);
  } catch (error) {
    if (error instanceof FaultError) return err(error.toJSON());
    throw error;
  }
}

/** Like {@link revealFields} for many events, but throws its faults. Fetches and reads each transaction once. */
export async function revealAll(rpc: Rpc, given: readonly EventDisclosures[]): Promise<readonly RevealedEvent[]> {
  const hashes = given.flatMap(({ eventID }) => parseEventHash(eventID) ?? []);
  const records = await fetchEntries(rpc, eventRecords, hashes);
  const ids = new Set([...records.values()].flatMap(record => record?.transaction ?? []));
  const events = new Map(
    await lookUpAll([...ids], async id => {
      const { operations } = unwrap(await fetchTransaction(rpc, id)).body;
      return [
        id,
        sentEvents(operations).filter(({ event }) =>
          [event.hash, ...event.otherHashes].some(hash => records.has(hash)),
        ),
      ] as const;
    }),
  );
  const attested = await fetchEntries(rpc, witnesses, hashes);
  return given.map(({ eventID, disclosures }) => {
    const hash = parseEventHash(eventID);
    const record = hash && records.get(hash);
    const sent = record && events.get(record.transaction)!.find(({ event }) => hasHash(event, hash));
    if (!hash || !record || !sent)
      throw new FaultError({
        code: 'NO_SUCH_EVENT',
        message: `the ledger has no event ${eventID}`,
        hint: 'perhaps it is not recorded yet, or on another network: ask whoever gave you the disclosures',
      });
    return {
      event: { ...sent.event, hash },
      fields: unwrap(disclosedFields(sent, disclosures)),
      members: [...new Set([record.member, ...(attested.get(hash)?.members ?? [])])],
      recordTime: new Date(record.recordTime).toISOString(),
      transaction: record.transaction,
      isVoid: record.void !== null,
    };
  });
}

/**
 * Returns the fields that `disclosures` show of an event, which must come from a recorded transaction, or from its
 * proof.
 *
 * Returns the fault DISCLOSURE_MALFORMED, DISCLOSURE_NOT_IN_EVENT if a disclosure was changed or belongs to another
 * event, DISCLOSURE_COPIED if its digest was copied from another event, or DISCLOSURE_AMBIGUOUS if a field has two
 * values.
 */
export function disclosedFields(
  { json, ignoreFields, event: { prehash } }: SentEvent,
  disclosures: readonly string[],
): Result<readonly DisclosedField[], Fault> {
  const parsed = parseJson(json, json.length);
  const event: JsonObject = parsed.ok && isJsonObject(parsed.value) ? parsed.value : new Map();
  const visible = readJsonEvent(
    replaceFields(event, name => (name === DIGESTS ? null : undefined)),
    ignoreFields,
  );
  if (!visible.ok)
    return err({
      code: visible.error.code,
      message: 'this is not a recorded event',
      hint: 'pass an event of a transaction',
    });
  const terms = readContext(event.get('@context'));
  const bindings = [visible.value.hash, ...visible.value.otherHashes].map(hash => bindingOf({ hash }));
  const places = placesOf(event, '', terms);
  const fields: DisclosedField[] = [];
  for (const text of new Set(disclosures)) {
    const disclosure = parseDisclosure(text);
    const iri = disclosure && ownFieldIri(disclosure.name, terms);
    // Otherwise, somebody could disclose another lot number or time than the one that the ledger used.
    if (!disclosure || !iri)
      return refuse(
        'MALFORMED',
        'this discloses no field of an event',
        'copy all of it, without spaces or line breaks',
      );
    const { name, value } = disclosure;
    const digest = disclosureDigest(text);
    const place = places.get(digest);
    // Another member can record the same event with other digests where its hash leaves them out.
    if (place === undefined || !prehash.includes(digest))
      return refuse(
        'NOT_IN_EVENT',
        `the event does not contain the disclosed field ${name}: ` +
          'the disclosure was changed, or belongs to another event',
        'do not rely on it; ask the member that recorded the event for its disclosures',
      );
    if (!bindings.includes(bindingIn(disclosure)))
      return refuse(
        'COPIED',
        `the disclosed field ${name} was made for another event, from which this one has copied its digest`,
        'do not rely on it: whoever recorded this event may not even have known the value',
      );
    if (place.iris.has(iri))
      return refuse(
        'AMBIGUOUS',
        `the event has two values for ${name}`,
        'do not rely on either; ask the member that recorded the event',
      );
    place.iris.add(iri);
    fields.push({ path: place.path + name, name, value: plainValue(value) });
  }
  return ok(fields);
}

const refuse = (code: string, message: string, hint: string) => err({ code: `DISCLOSURE_${code}`, message, hint });

/** An object of an event that has concealed fields. */
interface Place {
  /** What precedes the names of its fields in their paths. */
  readonly path: string;
  /** The IRIs of the fields that it has already. */
  readonly iris: Set<string>;
}

/** Finds the place of each digest in `json`. */
function placesOf(json: Json, path: string, terms: Terms): ReadonlyMap<string, Place> {
  if (isJsonArray(json))
    return new Map(json.flatMap((item, i) => [...placesOf(item, `${path.slice(0, -1)}[${i}].`, terms)]));
  if (!isJsonObject(json)) return new Map();
  const place = { path, iris: new Set([...json.keys()].map(name => fieldIri(name, terms))) };
  return new Map(
    [...json].flatMap(([name, value]) =>
      name === DIGESTS
        ? [value].flat().flatMap(digest => (typeof digest === 'string' ? [[digest, place] as const] : []))
        : [...placesOf(value, `${path}${name}.`, terms)],
    ),
  );
}

function plainValue(json: Json): unknown {
  if (isJsonArray(json)) return json.map(plainValue);
  if (isJsonObject(json)) return Object.fromEntries([...json].map(([name, value]) => [name, plainValue(value)]));
  if (!isJsonNumber(json)) return json;
  const number = Number(json.decimal);
  const exact = canonicalDecimal(json.decimal);
  return exact !== null && canonicalDecimal(String(number)) === exact ? number : json.decimal;
}
