/**
 * The accounts and contracts that a genesis takes over from an Ethereum network. They are in a file of their own, so
 * that those who only verify proofs need not read them. docs/protocol/genesis.md describes its form.
 */
import { STATE_KEY_BYTES_MAX } from '../state/overlay.ts';
import { CODE_BYTES_LIMIT } from '../system/validators/parameters.ts';
import { type Address, address } from '../types/address.ts';
import { type Bytes, compareText } from '../types/bytes.ts';
import { ascending, bytes, type Decoder, encode, uninternedText } from '../types/codec.ts';
import { ACCOUNTS_MAX } from './genesis.ts';

export type ImportedEntry = readonly [key: string, value: Bytes];

export interface ImportedState {
  /** The accounts of the addresses that may send, in ascending order. */
  readonly accounts: readonly Address[];
  /** In ascending order of key. */
  readonly entries: Iterable<ImportedEntry>;
}

/** A node has all of block 0 in memory while it builds it. */
export const IMPORTED_ENTRIES_MAX = 4_000_000;

/** The file must not be able to give roles, tokens or allowances: those who agree on a genesis read them in genesis.json. */
const isImportedKey = (text: string): boolean =>
  /^evm\/(account|code|slot|sender|tokenAddress|tokenAt)\/[!-~]+$/.test(text);

const accounts = ascending(address, ACCOUNTS_MAX, compareText);
const key = uninternedText(STATE_KEY_BYTES_MAX, isImportedKey, 'a key of contracts');
const value = bytes(CODE_BYTES_LIMIT + 3);

export const importedState: Decoder<ImportedState> = {
  read(reader) {
    const senders = accounts.read(reader);
    const entries: ImportedEntry[] = [];
    while (reader.remaining > 0) {
      const next = key.read(reader);
      if (next <= (entries.at(-1)?.[0] ?? '')) reader.fail('keys are not in ascending order');
      if (entries.length === IMPORTED_ENTRIES_MAX) reader.fail(`more than ${IMPORTED_ENTRIES_MAX} entries`);
      entries.push([next, value.read(reader)]);
    }
    return { accounts: senders, entries };
  },
};

const ENTRIES_PER_PIECE = 4_096;

/** Yields the encoding in pieces, so that it is never in memory as a whole. */
export function* encodeImportedState(state: ImportedState): Generator<Bytes> {
  yield encode(accounts, state.accounts);
  let piece: ImportedEntry[] = [];
  for (const entry of state.entries) {
    if (piece.push(entry) < ENTRIES_PER_PIECE) continue;
    yield encodeEntries(piece);
    piece = [];
  }
  yield encodeEntries(piece);
}

function encodeEntries(entries: readonly ImportedEntry[]): Bytes {
  return encode(
    {
      write(writer) {
        for (const entry of entries) {
          key.write(writer, entry[0]);
          value.write(writer, entry[1]);
        }
      },
    },
    null,
  );
}
