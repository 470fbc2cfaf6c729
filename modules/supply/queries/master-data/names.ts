/**
 * The search for names. Each node derives its keys from the state: what a word is, and its lower case, depend on the
 * version of Unicode, and so must not be a rule.
 */

import type { NameMatch, Page } from '../../../../client/api.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../../ledger/types/support/coroutine.ts';
import { digitsOf } from '../../rules/epcis/epc-id.ts';
import { issuerOf } from '../../rules/items/registration.ts';
import { type Description, descriptions, MASTER_DATA_PREFIX } from '../../rules/master-data/describe.ts';
import { keysUnder, type Reader } from '../../rules/recall/reader.ts';
import { uriOfSegment } from '../../rules/state-keys.ts';
import { namesIn } from './lookup.ts';

/** Followed by `<word>/<id>/<member>`. */
const BY_WORD = 'name/word/';
/** Followed by `<id>/<member>/<word>`, to find the keys of a description that has changed. */
const BY_ID = 'name/of/';
/** These bound the keys of one description, and their length. */
const WORDS_MAX = 32;
const WORD_LENGTH_MAX = 24;
/** Keys that are read for one page. */
const READ_MAX = 5_000;

/** Scripts without spaces have a word for each character. */
const WORD =
  /[\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}]|(?:(?![\p{sc=Han}\p{sc=Hiragana}\p{sc=Katakana}])[\p{L}\p{N}])+/gu;

/** The words of a text without case and accents, escaped for keys. */
function wordsIn(text: string): readonly string[] {
  const folded = text.normalize('NFKD').toUpperCase().toLowerCase().replaceAll('ς', 'σ').replace(/\p{M}/gu, '');
  return (folded.match(WORD) ?? []).map(word => encodeURIComponent([...word].slice(0, WORD_LENGTH_MAX).join('')));
}

/** A text does not end within a number: pallet 10 is not pallet 1. */
const begins = (word: string, start: string): boolean =>
  word.startsWith(start) && !(/\d$/.test(decodeURIComponent(start)) && /^\d/.test(word.slice(start.length)));

const wordsOf = (described: Description): readonly string[] =>
  [...new Set(namesIn(described).flatMap(wordsIn))].slice(0, WORDS_MAX);

/** Returns a function that takes new or changed entries of the state, and keeps `keys` up to date. */
export const createNameIndex =
  (reader: Reader, keys: Record<'add' | 'delete', (key: string) => void>) =>
  (entries: readonly (readonly [key: string, value: Bytes | null])[]): void => {
    for (const [key, value] of entries) {
      if (!key.startsWith(MASTER_DATA_PREFIX)) continue;
      const path = key.slice(MASTER_DATA_PREFIX.length);
      const keysOf = (word: string) => [`${BY_WORD}${word}/${path}`, `${BY_ID}${path}/${word}`];
      for (const old of [...keysUnder(reader, `${BY_ID}${path}/`)].flatMap(keysOf)) keys.delete(old);
      const words = value === null ? [] : wordsOf(decodeTrusted(descriptions.codec, value));
      for (const added of words.flatMap(keysOf)) keys.add(added);
    }
  };

/** Finds the descriptions with names in which each word of `text` begins a word. */
export function* findByName(
  reader: Reader,
  text: string,
  cursor: string | null,
  limit: number,
): Coroutine<Page<NameMatch>> {
  const wanted = wordsIn(text).toSorted((a, b) => b.length - a.length);
  const [longest] = wanted;
  const items: NameMatch[] = [];
  if (longest === undefined) return { items, next: null };
  const hasAll = (words: readonly string[]) => wanted.every(start => words.some(word => begins(word, start)));
  const prefix = BY_WORD + longest;
  let read = 0;
  for (const rest of keysUnder(reader, prefix, cursor && prefix + cursor)) {
    const [end, path, member] = rest.split('/') as [string, string, MemberId];
    const id = uriOfSegment(path);
    const described = descriptions.get(reader, id, member);
    const words = described === null ? [] : wordsOf(described);
    // A name is listed under only one of its words that match.
    if (hasAll(words) && words.find(word => begins(word, longest)) === longest + end) {
      const names = namesIn(described!);
      const name = names.find(each => hasAll(wordsIn(each))) ?? names[0]!;
      const isClaim = issuerOf(reader, { digits: digitsOf(id) }) !== member;
      items.push({ id, name, member, isClaim, vocabularies: described!.vocabularies });
    }
    if (items.length === limit || ++read === READ_MAX) return { items, next: rest };
    yield;
  }
  return { items, next: null };
}
