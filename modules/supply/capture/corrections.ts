/**
 * Finds corrections that must be held back because the declaration of the error was refused: otherwise the wrong event
 * and its correction would both count.
 */

import { utf8 } from '../../../ledger/types/bytes.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { isJsonObject, parseJson, writeJson } from '../../../ledger/types/json.ts';
import { type EpcisEvent, readEvent } from '../rules/epcis/event.ts';
import { hashUri } from '../rules/epcis/event-hash.ts';
import { namedBy } from '../rules/record.ts';

/** An event that another event, at `position` of its document, declares an error. */
export interface DeclaredError {
  readonly position: number;
  readonly event: EpcisEvent;
}

/**
 * Returns the event that a malformed declaration declares an error; null if it is no declaration, or if other fields
 * are malformed, too.
 */
export function declaredErrorIn(json: Uint8Array, ignoreFields: readonly string[]): EpcisEvent | null {
  const read = parseJson(json, json.length);
  if (!read.ok || !isJsonObject(read.value) || !read.value.has('errorDeclaration')) return null;
  const bare = utf8(writeJson(new Map([...read.value].filter(([name]) => name !== 'errorDeclaration'))));
  const event = readEvent(bare, ignoreFields, bare.length);
  return event.ok ? event.value : null;
}

const actionsOn = (event: EpcisEvent): readonly string[] =>
  [...namedBy(event)].map(uri => `${event.type} ${event.action} ${uri}`);

/**
 * Returns a function that finds the wrong event which an event corrects. `declared` are wrong events whose error
 * declaration did not take effect. A declaration lists its corrections in `correctiveEventIDs`; if it lists none, any
 * event that does the same to the same thing is taken for one.
 *
 * @returns the position of the declaration, or null
 */
export function createCorrectionLookup(declared: readonly DeclaredError[]): (event: EpcisEvent) => number | null {
  const errors = new Set<Hash>();
  const positions = new Map<string | null, number>();
  for (const { position, event } of declared) {
    errors.add(event.hash);
    const named = event.declaration?.correctives ?? [];
    for (const name of named.length > 0 ? named : actionsOn(event)) positions.set(name, position);
  }
  return event => {
    if (positions.size === 0 || errors.has(event.hash)) return null;
    const names = [event.alias, hashUri(event.hash), ...actionsOn(event)];
    return positions.get(names.find(name => positions.has(name)) ?? null) ?? null;
  };
}
