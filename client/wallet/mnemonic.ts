/** BIP-39 mnemonics: the words that people write down. They are the only backup of a wallet. */
import { entropyToMnemonic, mnemonicToSeed, validateMnemonic } from '@scure/bip39';
import { wordlist } from '@scure/bip39/wordlists/english.js';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { closestWord } from '../../ledger/types/support/edit-distance.ts';
import type { Entropy } from './entropy.ts';

/** 256 bits, which makes 24 words. */
const ENTROPY_BYTES = 32;
const WORD_COUNTS: readonly number[] = [12, 15, 18, 21, 24];
const KNOWN = new Set(wordlist);
/** A number in front of a word, as in a numbered list, or an empty string. */
const NUMBER = /^\d*$/;

/** Generates a new mnemonic of 24 words. */
export function generateMnemonic(entropy: Entropy): string {
  return entropyToMnemonic(entropy(ENTROPY_BYTES), wordlist);
}

/** Whether a text has a mnemonic anywhere in it, such as in the saved output of a command. */
export function containsMnemonic(text: string): boolean {
  const words = text.toLowerCase().match(/\p{L}+/gu) ?? [];
  let run = 0;
  return words.some((word, i) => {
    run = KNOWN.has(word) ? run + 1 : 0;
    return WORD_COUNTS.some(
      count => count <= run && validateMnemonic(words.slice(i + 1 - count, i + 1).join(' '), wordlist),
    );
  });
}

/**
 * Parses a mnemonic as people type it, and returns its words in lower case with single spaces. Case, separators and
 * numbers in front of the words do not matter.
 *
 * Returns one of these faults, checked in this order: MNEMONIC_LENGTH; MNEMONIC_WORD, with the position of the wrong
 * word in `data`, counted from 1; MNEMONIC_CHECKSUM. The wrong word itself is part of the message, which gives nothing
 * away since it is not in the word list.
 */
export function parseMnemonic(text: string): Result<string, Fault> {
  const words = text
    .normalize('NFKD')
    .toLowerCase()
    .split(/[^\p{L}\p{M}\p{N}]+/u)
    .filter(word => !NUMBER.test(word));
  if (!WORD_COUNTS.includes(words.length))
    return err({
      code: 'MNEMONIC_LENGTH',
      message: `a mnemonic has 12, 15, 18, 21 or 24 words, not ${words.length}`,
      hint: 'enter every word, in the order in which they were written down',
      data: { words: words.length },
    });
  const wrong = words.findIndex(word => !KNOWN.has(word));
  if (wrong >= 0) return err(unknownWord(words[wrong]!, wrong + 1));
  const mnemonic = words.join(' ');
  if (validateMnemonic(mnemonic, wordlist)) return ok(mnemonic);
  return err({
    code: 'MNEMONIC_CHECKSUM',
    message: 'every word is in the list, but together they are not a valid mnemonic',
    hint:
      'check the order of the words, and compare each with what was written down: ' +
      'one may be a different word of the list',
  });
}

function unknownWord(word: string, position: number): Fault {
  const shown = word.slice(0, 20);
  const meant = closestWord(word, wordlist);
  return {
    code: 'MNEMONIC_WORD',
    message: `word ${position}, "${shown}", is not in the list of BIP-39`,
    hint: meant === null ? 'the words are English, of three to eight letters' : `did you mean "${meant}"?`,
    data: { position, word: shown, nearest: meant },
  };
}

/** Derives the 64-byte seed for `deriveKey` from a mnemonic that {@link parseMnemonic} returned. */
export function mnemonicSeed(mnemonic: string, passphrase = ''): Promise<Uint8Array> {
  return mnemonicToSeed(mnemonic, passphrase);
}
