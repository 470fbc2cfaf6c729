/** Reads one account of a dump. The programs agree on the names of its fields, but not on how they write numbers. */
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { didYouMean } from '../../../../ledger/types/support/edit-distance.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../../rules/addresses.ts';
import type { Hex } from '../../rules/port.ts';
import { badDump, noPreimages, shown } from './faults.ts';
import { eachMember, type Reading, scan, type Token, textOf } from './json-stream.ts';
import { isEmpty, keyPart, type Slot, slotKey, slotOf } from './storage.ts';

export interface DumpedAccount {
  readonly address: Hex;
  readonly nonce: bigint;
  readonly balance: bigint;
  readonly codeHash: Hex | null;
  /** In ascending order, without those that are 0. */
  readonly slots: readonly Slot[];
  /** Only geth and its forks state it. */
  readonly storageRoot: Hex | null;
}

export const EMPTY_CODE_HASH: Hex = hexOf(keccak256(new Uint8Array()));

/** In lower case, as geth and Besu ignore the case of these names. */
const FIELDS: readonly string[] = ['address', 'key', 'nonce', 'balance', 'code', 'codehash', 'storage', 'root'];
/** What genesis files say about an account besides its state. Any other field may be state under a wrong name. */
const NOTE = /^(.*comment.*|(private|public|secret)key|(contract)?name|description|note)$/;
const ADDRESS = /^(?:0x)?([\da-f]{40})$/i;
const HASH = /^(?:0x)?([\da-f]{64})$/i;
const WORD = /^(?:0x)?([\da-f]{0,64})$/i;
const CODE = /^(?:0x)?([\da-f]*)$/i;
const NUMBER = /^(0x[\da-f]{0,80}|\d{1,80})$/i;

const hexIn = (pattern: RegExp, text: string): Hex | null => {
  const digits = pattern.exec(text)?.[1];
  // A slice would keep the piece of the file in memory.
  return digits === undefined || digits.length % 2 === 1 ? null : hexOf(Buffer.from(digits, 'hex'));
};

export const addressIn = (text: string): Hex | null => hexIn(ADDRESS, text);
export const hashIn = (text: string): Hex | null => hexIn(HASH, text);

const keyOf = (address: Hex): Hex => hexOf(keccak256(bytesOf(address)));

/** What is wrong with an account, and what to do. */
type Problem = readonly [what: string, hint?: string];
type Invalid = (...problem: Problem) => FaultError;

/** The fields of an object, which are collected before it is known whether it is an account. */
export class AccountFields {
  readonly #tokens = new Map<string, Token>();
  readonly #slots: Slot[] = [];
  readonly #countSlot: () => void;
  /** The first one. It is reported later, because a line of geth has its address last. */
  #problem: Problem | null = null;

  constructor(countSlot: () => void) {
    this.#countSlot = countSlot;
  }

  /** A genesis has a nonce too, and a dump a root. */
  get isAccount(): boolean {
    return this.#tokens.keys().some(name => name !== 'nonce' && name !== 'root');
  }

  text(name: string): string | null {
    const token = this.#tokens.get(name);
    return token === undefined ? null : textOf(token);
  }

  /** `onSkipped` gets the names of the values within a member that is no field of an account. */
  *read(written: string, first: Token, onSkipped?: (name: string) => void): Reading {
    const name = written.toLowerCase();
    if (!FIELDS.includes(name)) {
      const hint = didYouMean(name, FIELDS, 'an account has balance, nonce, code and storage; put notes into comment');
      if (!NOTE.test(name)) this.#problem ??= [`it has the unknown field ${shown(written)}`, hint];
      return yield* scan(first, onSkipped);
    }
    if (this.#tokens.has(name)) this.#problem ??= [`it has ${name} twice`, 'keep the one that the old chain has used'];
    this.#tokens.set(name, first);
    if (first.name === 'nullValue') return;
    if (name === 'storage' && first.name === 'startObject')
      return yield* eachMember((key, value) => this.#readSlot(key, value));
    if (name === 'storage') this.#problem ??= ['its storage is not an object'];
    if (textOf(first) === null) this.#problem ??= [`its ${name} is neither a text nor a number`];
    yield* scan(first);
  }

  *#readSlot(name: string, first: Token): Reading {
    const key = WORD.exec(name)?.[1];
    const value = first.name === 'stringValue' ? WORD.exec(first.value)?.[1] : undefined;
    if (key === undefined || value === undefined) {
      this.#problem ??= [`its slot ${shown(name)} needs a key and a value of up to 64 hex digits, in quotation marks`];
      return yield* scan(first);
    }
    this.#countSlot();
    this.#slots.push(slotOf(key, value));
  }

  /** `name` is that of the account in its list, if it is in one. The code is added to `codes`. */
  toAccount(name: string | null, isOfGenesis: boolean, codes: Map<Hex, Bytes>): DumpedAccount {
    const own = this.text('address');
    const address = this.#address(name ?? own);
    const invalid: Invalid = (what, hint) => badDump(`the account ${address}: ${what}`, hint);
    if (this.#problem !== null) throw invalid(...this.#problem);
    if (own !== null && addressIn(own) !== address) throw invalid(`it has the other address ${shown(own)} too`);
    const slots = this.#slots.sort();
    const repeated = slots.find((slot, i) => i > 0 && slots[i - 1]!.startsWith(keyPart(slot)));
    if (repeated !== undefined) throw invalid(`it has the slot ${slotKey(repeated)} twice`);
    const root = this.text('root');
    const storageRoot = root === null ? null : hashIn(root);
    if (root !== null && storageRoot === null) throw invalid('its root is not a hash');
    return {
      address,
      nonce: this.#nonce(isOfGenesis, invalid),
      balance: this.#number('balance', 256, invalid),
      codeHash: this.#codeHash(address, codes, invalid),
      slots: slots.filter(slot => !isEmpty(slot)),
      storageRoot,
    };
  }

  #address(name: string | null): Hex {
    const key = this.text('key');
    // GoQuorum and older releases of geth leave out the address 0. Such a dump has a state root, which proves it.
    const isZero = key === null ? this.text('root') !== null : hashIn(key) === keyOf(ZERO_ADDRESS);
    if (name === null && isZero) return ZERO_ADDRESS;
    const address = name === null ? null : addressIn(name);
    // In place of an address that it does not know, geth writes nothing, `pre(…)` or zeros, depending on its release.
    const isUnknown = address === null ? !name || name.startsWith('pre(') : hashIn(key ?? '') !== keyOf(address);
    if (key !== null && isUnknown) throw noPreimages(`the address of the account with the key ${shown(key)}`);
    if (address !== null) return address;
    throw badDump(name === null ? 'an account has no address' : `${shown(name)} is not an address of 40 hex digits`);
  }

  #number(name: string, bits: number, invalid: Invalid): bigint {
    const text = this.text(name) ?? '0';
    const value = NUMBER.test(text) ? BigInt(text.replace(/^0x/i, '0x0')) : null;
    if (value !== null && value >> BigInt(bits) === 0n) return value;
    throw invalid(`its ${name} ${shown(text)} is not a whole number below 2^${bits}, in decimal or after 0x`);
  }

  /**
   * Without 0x, geth reads a nonce as decimal and Besu as hex, even if it is a JSON number. Dumps have it in decimal.
   */
  #nonce(isOfGenesis: boolean, invalid: Invalid): bigint {
    const nonce = this.#number('nonce', 64, invalid);
    const text = this.text('nonce') ?? '';
    const isDumped = !isOfGenesis && this.#tokens.get('nonce')?.name === 'numberValue';
    if (isDumped || nonce <= 9n || /^0x/i.test(text)) return nonce;
    throw invalid(
      `its nonce ${text} could be decimal or hex`,
      `write "0x${nonce.toString(16)}" if the file is for geth or GoQuorum, and "0x${text}" if it is for Besu`,
    );
  }

  #codeHash(address: Hex, codes: Map<Hex, Bytes>, invalid: Invalid): Hex | null {
    const hex = hexIn(CODE, this.text('code') ?? '');
    if (hex === null) throw invalid('its code is not whole bytes in hex');
    const code = bytesOf(hex);
    const hash = hexOf(keccak256(code));
    const stated = this.text('codehash');
    if (stated !== null && hashIn(stated) !== hash)
      throw code.length > 0
        ? invalid('its code does not have its codeHash')
        : new FaultError({
            code: 'DUMP_INCOMPLETE',
            message: `the dump lacks the code of ${address}`,
            hint: 'run geth dump without --nocode',
          });
    if (code.length === 0) return null;
    codes.set(hash, code);
    return hash;
  }
}
