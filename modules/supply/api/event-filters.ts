/**
 * Parses the filters of event searches: words in any spelling that events may use, and ids of places, orders and
 * things.
 */

import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import { invalidValue, refusalFault } from '../../../server/errors.ts';
import { parseScannedId } from '../queries/barcode.ts';
import { companyIds, eventUri } from '../queries/search-terms.ts';
import { CANONICAL_DOMAIN, canonicalUri } from '../rules/epcis/epc-id.ts';
import { EVENT_TYPES } from '../rules/epcis/fields.ts';
import {
  anyWordUri,
  BIZ_STEP,
  DISPOSITION,
  ERROR_REASON,
  MEASUREMENT,
  unlistedWordUri,
  type Vocabulary,
} from '../rules/epcis/vocabulary.ts';
import type { EventQuery } from './event-search.ts';

/**
 * Parses a filter value to the value of a search term, or to a pattern that matches the beginning of such a value.
 * `parameter` is named in the fault.
 */
export type ParseValue<T = string | RegExp> = (text: string, parameter: string) => Result<T, Fault>;

/** A filter for events that have a value in any of the terms `names`. */
export interface TermFilter {
  readonly names: readonly string[];
  readonly parse: ParseValue;
}

export const termFilter = (parse: ParseValue, ...names: string[]): TermFilter => ({ names, parse });

/** Resolves a filter with alternative `values` to search terms. An event matches if it has at least one of them. */
export function resolveTerms(
  { names, parse }: TermFilter,
  values: readonly string[],
  parameter: string,
): Result<EventQuery['terms'][number], Fault> {
  const terms: (string | RegExp)[] = [];
  const patterns: string[] = [];
  for (const text of values) {
    const value = parse(text, parameter);
    if (!value.ok) return value;
    const parsed = value.value;
    if (typeof parsed === 'string') terms.push(...names.map(name => `${name} ${parsed}`));
    else patterns.push(parsed.source);
  }
  // A single pattern, because each one is tried on all terms of an event, which can be tens of thousands.
  if (patterns.length > 0) terms.push(new RegExp(`^(?:${names.join('|')}) (?:${patterns.join('|')})`));
  return ok(terms);
}

const unknownWord = (parameter: string, text: string, words: readonly string[]): Result<never, Fault> =>
  invalidValue(parameter, text, didYouMean(text.slice(0, 64), words, `it is one of ${words.join(', ')}`));

/** Accepts one of a few words. */
export const wordParser =
  (words: readonly string[]): ParseValue<string> =>
  (text, parameter) =>
    words.includes(text) ? ok(text) : unknownWord(parameter, text, words);

/** Accepts a word of a vocabulary in any spelling that events may use. */
const vocabularyParser =
  (vocabulary: Vocabulary): ParseValue<string> =>
  (text, parameter) => {
    const uri = anyWordUri(vocabulary, text) ?? unlistedWordUri(vocabulary, text);
    return uri === null ? unknownWord(parameter, text, [...vocabulary.words]) : ok(uri);
  };

export const parseEventType = wordParser(EVENT_TYPES);
export const parseBizStep = vocabularyParser(BIZ_STEP);
export const parseDisposition = vocabularyParser(DISPOSITION);
export const parseErrorReason = vocabularyParser(ERROR_REASON);
export const parseMeasurement = vocabularyParser(MEASUREMENT);

/** Accepts the hash of an event, the URI of the hash, or the `eventID` that the event was captured with. */
export const parseEventId: ParseValue<string> = text => ok(eventUri(text));

/** Accepts an id in any spelling, including as it is printed on a label. */
export const parseEpcId: ParseValue<string> = (text, parameter) => {
  const read = parseScannedId(text);
  if (read.ok) return ok(read.value.uri);
  const { data, ...refused } = refusalFault(read.error);
  return err({ ...refused, data: { ...data, parameter } });
};

/** Accepts an id, or a pattern for all ids of a company. */
export const parseIdOrCompany: ParseValue = (text, parameter) => {
  const ids = companyIds(text);
  return ids === null ? parseEpcId(text, parameter) : ok(ids);
};

/** Accepts the id of a place, or the thirteen digits of its GLN. */
export const parsePlace: ParseValue<string> = (text, parameter) =>
  parseEpcId(/^\d{13}$/.test(text) ? `${CANONICAL_DOMAIN}414/${text}` : text, parameter);

/**
 * Accepts the URI of an order, or the last part of it, which is what people call the order. In a URI, `2027/0815` is
 * escaped as `2027%2F0815`.
 */
export const parseOrder: ParseValue = text =>
  ok(text.includes(':') ? canonicalUri(text) : text.replace(/[/ ]/g, encodeURIComponent));

/** Accepts a lot number. Lots of different products can have the same one. */
export const parseLot: ParseValue = text => ok(text);
