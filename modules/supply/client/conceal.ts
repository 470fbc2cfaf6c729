/**
 * Conceals fields that members add to EPCIS events: the ledger gets a digest in place of each, and the member hands its
 * disclosure to whoever may read the field.
 */
import { base64urlnopad } from '@scure/base';
import { refusalText } from '../../../client/transactions/refusals.ts';
import { type Entropy, randomBytes } from '../../../client/wallet/entropy.ts';
import { concatBytes, fromHex, utf8 } from '../../../ledger/types/bytes.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import {
  isJsonArray,
  isJsonObject,
  type Json,
  type JsonObject,
  parseJson,
  writeJson,
} from '../../../ledger/types/json.ts';
import { lastPart } from '../queries/search-terms.ts';
import type { EpcisEvent } from '../rules/epcis/event.ts';
import { hashUri, parseEventHash } from '../rules/epcis/event-hash.ts';
import { readContext, SCHEMES, type Terms } from '../rules/epcis/json-ld-context.ts';
import {
  bindingIn,
  bindingOf,
  DIGESTS,
  ownFieldIri,
  type Replacement,
  readJsonEvent,
  replaceFields,
} from './concealed-event.ts';
import { disclosureDigest, disclosureText, parseDisclosure } from './disclosure.ts';
import { parseDocument } from './epcis.ts';
import { QUORATE_NAMESPACE, type SplitEvent } from './epcis-document.ts';

const CONTEXT = 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld';
const SALT_BYTES = 16;
/**
 * Begins the `eventID` of an event that has none of its own. The rest is its group, and its place among the events of
 * that. With other salts or fields the event gets another hash, but this id, so that it is not recorded twice.
 */
const CONCEALED_ID = 'urn:quorate:concealed:';

/** Disclosures of the concealed fields of one event: all of them, or those that somebody may read. */
export interface EventDisclosures {
  /** The `eventID` that the ledger gives to the event. */
  readonly eventID: string;
  readonly disclosures: readonly string[];
}

/** The names of the fields that are disclosed. */
export const disclosedNames = ({ disclosures }: EventDisclosures): readonly string[] =>
  disclosures.flatMap(text => parseDisclosure(text)?.name ?? []);

export interface GroupedDisclosures extends EventDisclosures {
  /** The {@link bindingOf} the event without any field of its member, which does not depend on what is concealed. */
  readonly group: string;
}

/** An EPCIS document to record, and the disclosures of what it conceals. */
export interface Concealed<Document, Disclosures = EventDisclosures> {
  readonly document: Document;
  readonly disclosures: readonly Disclosures[];
}

export interface ConcealOptions {
  readonly entropy?: Entropy;
  /**
   * Returns the disclosures that are kept of the events of a group, oldest first. An event that is concealed again then
   * gets the same salts, and stays the same event. With it, events get a {@link CONCEALED_ID}.
   */
  readonly earlier?: (group: string) => readonly EventDisclosures[];
  /** Divides an event that is too long for the ledger. Each part has disclosures of its own. */
  readonly divide?: (event: SplitEvent) => readonly SplitEvent[];
}

/**
 * Conceals `fields` in all events of an EPCIS document, wherever they are. Each is named as in the document, such as
 * `alta:price`, or by its IRI. Store the result before you record it: the salts are random, so if the same event is
 * concealed again, the ledger takes it for another one.
 *
 * Returns the faults of `captureOperations`, and CANNOT_CONCEAL if a field has to stay readable or an event is not
 * valid.
 */
export function concealFields(document: object, fields: readonly string[]): Result<Concealed<object>, Fault> {
  const split = parseDocument(utf8(JSON.stringify(document)));
  const concealed = split.ok ? concealEvents(split.value.events, fields) : split;
  if (!concealed.ok) return concealed;
  const disclosures = concealed.value.disclosures.map(({ eventID, disclosures }) => ({ eventID, disclosures }));
  return ok({ disclosures, document: JSON.parse(writeJson(concealed.value.document)) });
}

/** Like {@link concealFields}, for the events of a document. */
export function concealEvents(
  events: readonly SplitEvent[],
  fields: readonly string[],
  { entropy = randomBytes, earlier, divide = event => [event] }: ConcealOptions = {},
): Result<Concealed<Json, GroupedDisclosures>, Fault> {
  try {
    // Refuse a wrong field even if no event has it yet.
    namesOf(fields, readContext(CONTEXT));
    const made = new Map<Hash, ConcealedEvent>();
    const byGroup = new Map<string, ConcealedEvent[]>();
    const madeIn = (group: string): readonly ConcealedEvent[] => byGroup.get(group) ?? [];
    const concealed = events.flatMap((event, i) =>
      divide(event).map(part => {
        const each = concealEvent(part, `event ${i + 1}`, fields, made, { entropy, earlier, madeIn });
        made.set(each.plainHash, each);
        if (each.disclosures.length > 0) byGroup.set(each.group, [...madeIn(each.group), each]);
        return each;
      }),
    );
    const ignoreFields = events[0]?.ignoreFields ?? [];
    if (events.some(event => event.ignoreFields.join('\n') !== ignoreFields.join('\n')))
      throw cannotConceal('the events have ignoreFields of their own', 'record such a document as it is');
    const eventList = concealed.map(({ json }) => withRecordedIds(json, made));
    const disclosures = concealed.map(({ eventID, disclosures, group }) => ({ eventID, disclosures, group }));
    return ok({
      document: documentOf(eventList, ignoreFields),
      disclosures: disclosures.filter(disclosure => disclosure.disclosures.length > 0),
    });
  } catch (error) {
    if (error instanceof FaultError) return err(error.toJSON());
    throw error;
  }
}

/** Whether this is the original of an event whose disclosures are kept. */
export function wasConcealed(split: SplitEvent, earlier: NonNullable<ConcealOptions['earlier']>): boolean {
  const parsed = parseJson(split.json, split.json.length);
  const event = parsed.ok && isJsonObject(parsed.value) ? parsed.value : new Map<string, Json>();
  const terms = readContext(event.get('@context'));
  const standard = readJsonEvent(
    replaceNamed(
      event,
      written => ownFieldIri(written, terms) ?? undefined,
      () => null,
    ),
    split.ignoreFields,
  );
  return (
    standard.ok &&
    earlier(bindingOf(standard.value)).some(kept => {
      const again = concealEvents([split], disclosedNames(kept), { earlier });
      return again.ok && again.value.disclosures[0]?.eventID === kept.eventID;
    })
  );
}

const documentOf = (eventList: readonly JsonObject[], ignoreFields: readonly string[]): JsonObject =>
  new Map<string, Json>([
    ...(ignoreFields.length === 0
      ? [['@context', CONTEXT] as const]
      : [
          ['@context', [CONTEXT, new Map([['quorate', QUORATE_NAMESPACE]])]] as const,
          ['quorate:ignoreFields', ignoreFields] as const,
        ]),
    ['type', 'EPCISDocument'],
    ['schemaVersion', '2.0'],
    ['creationDate', new Date().toISOString()],
    ['epcisBody', new Map([['eventList', eventList]])],
  ]);

interface Sources {
  readonly entropy: Entropy;
  readonly earlier: ConcealOptions['earlier'];
  /** The earlier events of the document that have concealed fields. */
  madeIn(group: string): readonly EventDisclosures[];
}

interface ConcealedEvent extends GroupedDisclosures {
  readonly json: JsonObject;
  /** The hash that the event would have without concealed fields. Whoever knows it can guess them. */
  readonly plainHash: Hash;
}

/**
 * `at` names the event in errors. `made` are the earlier events of the document by their `plainHash`: the same event
 * again is still one event.
 */
function concealEvent(
  { json: bytes, ignoreFields }: SplitEvent,
  at: string,
  fields: readonly string[],
  made: ReadonlyMap<Hash, ConcealedEvent>,
  { entropy, earlier, madeIn }: Sources,
): ConcealedEvent {
  const read = (json: JsonObject): EpcisEvent => {
    const event = readJsonEvent(json, ignoreFields);
    if (event.ok) return event.value;
    const { code, concerns } = event.error;
    throw cannotConceal(`${at} is not valid: ${code} (${concerns})`, refusalText(code));
  };
  const parsed = parseJson(bytes, bytes.length);
  const event = parsed.ok && isJsonObject(parsed.value) ? parsed.value : new Map<string, Json>();
  const plainHash = read(event).hash;
  const terms = readContext(event.get('@context'));
  const nameOf = namesOf(fields, terms);
  checkReadable(event, ignoreFields, at, nameOf);
  if (countNamed(event, nameOf) === 0)
    return { json: event, plainHash, group: '', eventID: hashUri(plainHash), disclosures: [] };
  if (writeJson(event).includes(DIGESTS))
    throw cannotConceal(`${at} has concealed fields already`, 'conceal all its fields at once, in the original file');

  /** Whether the disclosures are those of this event, if the fields that `named` selects are concealed. */
  function isOfThisEvent({ disclosures }: EventDisclosures, named: NameOf): boolean {
    const first = parseDisclosure(disclosures[0] ?? '');
    if (first === null || disclosures.length !== countNamed(event, named)) return false;
    const take = takerOf(disclosures);
    const restored = replaceNamed(event, named, (name, value) => ({
      value: parseDisclosure(take(name, value) ?? '')?.value ?? null,
    }));
    const same = readJsonEvent(restored, ignoreFields);
    return same.ok && same.value.hash === plainHash && bindingIn(first) === bindingWithout(named);
  }
  const bindingWithout = (named: NameOf): string => bindingOf(read(replaceNamed(event, named, () => null)));
  const binding = bindingWithout(nameOf);
  const group = bindingWithout(written => ownFieldIri(written, terms) ?? undefined);
  const alike = earlier?.(group) ?? [];
  // Older folders have them under the binding.
  const kept = group === binding ? alike : [...alike, ...(earlier?.(binding) ?? [])];
  const known = made.get(plainHash) ?? kept.find(each => isOfThisEvent(each, nameOf));
  const take = takerOf(known?.disclosures ?? []);
  const newSalt = () => base64urlnopad.encode(concatBytes(entropy(SALT_BYTES), fromHex(binding)!));
  const disclosures: string[] = [];
  const concealed = replaceNamed(event, nameOf, (name, value) => {
    const text = take(name, value) ?? disclosureText({ salt: newSalt(), name, value });
    disclosures.push(text);
    return { digest: disclosureDigest(text) };
  });
  const json = new Map([...concealed, ['@context', withoutTerms(event.get('@context')!, nameOf)]]);
  const result = { json, plainHash, group, eventID: hashUri(read(json).hash), disclosures };
  const id = event.get('eventID');
  if (earlier === undefined || (id !== undefined && !isHashId(id))) return result;
  const all = [...new Map([...alike, ...madeIn(group), result].map(each => [each.eventID, each])).values()];
  const number = all.findIndex(
    each => each.eventID === result.eventID || isOfThisEvent(each, namesOf(disclosedNames(each), terms)),
  );
  json.set('eventID', `${CONCEALED_ID}${group}:${number}`);
  return result;
}

/** Like {@link replaceFields}, for the fields to conceal. */
const replaceNamed = (
  object: JsonObject,
  nameOf: NameOf,
  replace: (name: string, value: Json) => Replacement,
): JsonObject =>
  replaceFields(object, (written, value) => {
    const name = nameOf(written);
    return name === undefined ? undefined : replace(name, value);
  });

function countNamed(object: JsonObject, nameOf: NameOf): number {
  let count = 0;
  replaceNamed(object, nameOf, () => {
    count += 1;
    return null;
  });
  return count;
}

/** Throws CANNOT_CONCEAL if a field to conceal is named where nothing can take its place. */
function checkReadable(event: JsonObject, ignoreFields: readonly string[], at: string, nameOf: NameOf): void {
  const declaration = event.get('errorDeclaration');
  const place = ignoreFields.some(nameOf)
    ? 'ignoreFields of its document'
    : isJsonObject(declaration) && countNamed(declaration, nameOf) > 0
      ? 'errorDeclaration'
      : null;
  if (place !== null)
    throw cannotConceal(`${at} has a field to conceal in the ${place}, which everybody can read`, 'leave it out there');
}

/**
 * Returns a function that takes a disclosure of a name that was not taken yet, preferably one with the same value: a
 * document can have another order when it comes again. Prefixes do not matter, because it can have others, too.
 */
function takerOf(disclosures: readonly string[]): (name: string, value: Json) => string | undefined {
  const left = disclosures.map(text => {
    const { name = '', value = null } = parseDisclosure(text) ?? {};
    return { text, name: lastPart(name), json: writeJson(value) };
  });
  return (name, value) => {
    const wanted = lastPart(name);
    const json = writeJson(value);
    const same = left.findIndex(candidate => candidate.name === wanted && candidate.json === json);
    const at = same < 0 ? left.findIndex(candidate => candidate.name === wanted) : same;
    return at < 0 ? undefined : left.splice(at, 1)[0]!.text;
  };
}

/** Returns the name under which a field is to be concealed, however an event writes it; undefined for other fields. */
type NameOf = (written: string) => string | undefined;

/**
 * Throws CANNOT_CONCEAL. If `terms` do not define the prefix of a field, it may be in the event under another one, as
 * in exports from other software. So every field of a member with the rest of the name is concealed, under its IRI.
 */
function namesOf(fields: readonly string[], terms: Terms): NameOf {
  const names = new Map<string, string>();
  const lastParts = new Set<string>();
  for (const name of fields) {
    const iri = ownFieldIri(name, terms);
    if (iri === null)
      throw cannotConceal(
        `${name} must stay readable: the ledger and other members use the fields of EPCIS and GS1`,
        'conceal fields of your own, whose names have a prefix of your own, such as alta:price',
      );
    names.set(iri, name);
    if (iri === name && !SCHEMES.has(name.split(':')[0]!)) lastParts.add(lastPart(name));
  }
  return written => {
    const iri = ownFieldIri(written, terms);
    if (iri === null) return undefined;
    // A namespace does not have to end with a separator.
    const isNamed = [written, iri].some(form => lastParts.has(lastPart(form)));
    return names.get(iri) ?? (isNamed ? iri : undefined);
  };
}

/** Removes the definitions of concealed fields from a context, which would tell their names. */
function withoutTerms(context: Json, nameOf: NameOf): Json {
  if (isJsonArray(context)) return context.map(item => withoutTerms(item, nameOf));
  return isJsonObject(context) ? new Map([...context].filter(([term]) => nameOf(term) === undefined)) : context;
}

const isHashId = (id: Json): id is string => typeof id === 'string' && /^ni:/i.test(id);

/**
 * Removes or replaces ids that software has computed from the content of an event before it was concealed: they would
 * let others try out values until the hash is the same.
 */
function withRecordedIds(event: JsonObject, made: ReadonlyMap<Hash, ConcealedEvent>): JsonObject {
  const recorded = (id: Json): readonly Json[] => {
    if (!isHashId(id)) return [id];
    const hash = parseEventHash(id);
    const known = hash && made.get(hash);
    return known ? [known.eventID] : [];
  };
  const result = new Map(event);
  const id = event.get('eventID');
  if (id !== undefined && recorded(id)[0] !== id) result.delete('eventID');
  const declaration = event.get('errorDeclaration');
  const correctives = isJsonObject(declaration) ? declaration.get('correctiveEventIDs') : undefined;
  if (isJsonObject(declaration) && correctives !== undefined) {
    const ids = (isJsonArray(correctives) ? correctives : [correctives]).flatMap(recorded);
    result.set('errorDeclaration', new Map([...declaration, ['correctiveEventIDs', ids]]));
  }
  return result;
}

const cannotConceal = (message: string, hint: string): FaultError =>
  new FaultError({ code: 'CANNOT_CONCEAL', message, hint });
