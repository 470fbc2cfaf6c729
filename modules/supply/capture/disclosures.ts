/**
 * The disclosures of everything that was concealed with this home directory, as files of the folder `disclosures`. They
 * are the only way to show what an event conceals, so they must be on the disk before it is recorded. Each file is
 * named by the group of its events, and has a line of JSON for each event.
 */

import { appendFileSync, existsSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { hideFromGit, listDirectory, readText, syncToDisk } from '../../../cli/module.ts';
import { objectOf, tryParseJson } from '../../../client/rpc/untrusted-json.ts';
import { LIMITS_DEFAULT } from '../../../ledger/genesis/genesis.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { writeJson } from '../../../ledger/types/json.ts';
import { concealEvents, type EventDisclosures, type GroupedDisclosures, wasConcealed } from '../client/conceal.ts';
import { parseDocument } from '../client/epcis.ts';
import type { SplitEvent } from '../client/epcis-document.ts';
import type { DisclosedField } from '../client/reveal.ts';
import type { EpcisEvent } from '../rules/epcis/event.ts';
import { hashUri } from '../rules/epcis/event-hash.ts';
import { namedBy } from '../rules/record.ts';
import { chunkEvent } from './documents/event-chunks.ts';

/** Files of a document that are synced at the same time. Each is open meanwhile. */
const SYNCS_MAX = 64;
/** What the digests of concealed fields may add to an event that just fits into the ledger. */
const DIGESTS_BYTES_MAX = 4 * 1024;

export const disclosuresFolder = (home: string): string => join(home, 'disclosures');
const fileOf = (home: string, group: string): string => join(disclosuresFolder(home), `${group}.jsonl`);

/** Parses the lines of a file with disclosures. Each is null if it is damaged. */
const parseDisclosures = (text: string): readonly (EventDisclosures | null)[] =>
  text
    .split('\n')
    .filter(line => line.trim() !== '')
    .map(line => {
      const { eventID, disclosures } = objectOf(tryParseJson(line));
      const isValid = typeof eventID === 'string' && Array.isArray(disclosures);
      return isValid && disclosures.every(disclosure => typeof disclosure === 'string')
        ? { eventID, disclosures }
        : null;
    });

/** Leaves out a line that a crash has left unfinished: its event was not recorded. */
const readKept = (path: string): readonly EventDisclosures[] =>
  existsSync(path) ? parseDisclosures(readText(path)).filter(line => line !== null) : [];

const divide = (event: SplitEvent): readonly SplitEvent[] =>
  chunkEvent(event, LIMITS_DEFAULT.eventBytesMax - DIGESTS_BYTES_MAX);

/** Tells the originals of what was concealed with this home. Undefined if nothing was. */
export const concealedIn = (home: string): ((event: SplitEvent) => boolean) | undefined =>
  existsSync(disclosuresFolder(home))
    ? event => wasConcealed(divide(event)[0]!, group => readKept(fileOf(home, group)))
    : undefined;

/** Conceals fields of an EPCIS document. Events that were concealed before stay as they are. */
export function concealDocument(bytes: Bytes, fields: readonly string[], home: string) {
  const { events, notices, masterData } = unwrap(parseDocument(bytes));
  const concealed = unwrap(concealEvents(events, fields, { earlier: group => readKept(fileOf(home, group)), divide }));
  const leftOut = 'master data cannot be concealed, and was left out: quorate supply describe records it openly';
  return { ...concealed, notices: masterData === undefined ? notices : [leftOut, ...notices] };
}

/**
 * Keeps disclosures. Call this before anything sends their events: returns once they are on the disk. They are in the
 * files at once, so that an event is recognised if it comes again meanwhile.
 */
export async function keepDisclosures(home: string, disclosures: readonly GroupedDisclosures[]): Promise<void> {
  if (disclosures.length === 0) return;
  const folder = disclosuresFolder(home);
  const isNew = mkdirSync(folder, { recursive: true, mode: 0o700 }) !== undefined;
  if (isNew) hideFromGit(folder);
  const unsynced = new Set<string>();
  for (const { group, ...disclosure } of disclosures) {
    const path = fileOf(home, group);
    unsynced.add(path);
    // The line before may be unfinished.
    if (!readKept(path).some(kept => kept.eventID === disclosure.eventID))
      appendFileSync(path, `\n${JSON.stringify(disclosure)}\n`, { mode: 0o600 });
  }
  const left = [...unsynced, folder, ...(isNew ? [home] : [])];
  while (left.length > 0) await Promise.all(left.splice(0, SYNCS_MAX).map(syncToDisk));
}

/** Conceals fields of a document, and keeps what is needed to read them. Returns the document to capture. */
export type Conceal = (document: Bytes) => Promise<{ readonly document: Bytes; readonly notices: readonly string[] }>;

/**
 * Returns a function for a gateway that conceals fields of documents. It returns when all that is needed to read them
 * is on the disk.
 */
export function createConcealer(fields: readonly string[], home: string): Conceal {
  // Report a field that cannot be concealed now, not to the first sender.
  unwrap(concealEvents([], fields));
  // The parsed document must not be kept while the disk is awaited: those of all requests would be in memory at once.
  function concealAsText(bytes: Bytes) {
    const { document, ...rest } = concealDocument(bytes, fields, home);
    return { ...rest, document: utf8(writeJson(document)) };
  }
  return async bytes => {
    const { document, disclosures, notices } = concealAsText(bytes);
    await keepDisclosures(home, disclosures);
    return { document, notices };
  };
}

/**
 * Finds what was concealed in events, by their ids. Leaves out those of which this home directory has no disclosures.
 */
export function findDisclosures(home: string, eventIDs: readonly string[]): ReadonlyMap<string, EventDisclosures> {
  const missing = new Set(eventIDs);
  const found = new Map<string, EventDisclosures>();
  for (const name of listDirectory(disclosuresFolder(home))) {
    if (missing.size === 0) break;
    for (const kept of readKept(join(disclosuresFolder(home), name)))
      if (missing.delete(kept.eventID)) found.set(kept.eventID, kept);
  }
  return found;
}

/** Reads a file with disclosures that somebody has handed on. */
export function readDisclosures(path: string): readonly EventDisclosures[] {
  const read = parseDisclosures(readText(path));
  const whole = read.filter(line => line !== null);
  if (whole.length > 0 && whole.length === read.length) return whole;
  throw new FaultError({
    code: 'DISCLOSURES_DAMAGED',
    message: `${path} has no disclosures, or one of its lines is damaged`,
    hint: 'ask for the file again: quorate supply disclose writes it',
  });
}

const THINGS_MAX = 10;

/** Describes an event and what was disclosed of it. */
export function disclosedEvent(event: EpcisEvent, fields: readonly DisclosedField[]) {
  const { hash, time, type, action, bizStep } = event;
  const things = [...namedBy(event)];
  return {
    fields: Object.fromEntries(fields.map(({ path, value }) => [path, value])),
    eventID: hashUri(hash),
    type,
    action,
    bizStep,
    eventTime: new Date(time).toISOString(),
    things: things.slice(0, THINGS_MAX),
    thingsCount: things.length,
  };
}
