/**
 * The worker thread that searches for nonces. Runs one search at a time, in chunks, and handles commands between two
 * chunks. It does not know about blocks: it gets bytes that end with an eight-byte nonce, and the maximum value of
 * their hash.
 */
import { hash } from 'node:crypto';
import { parentPort } from 'node:worker_threads';
import type { Bytes } from '../../ledger/types/bytes.ts';

export interface NonceSearch {
  readonly number: number;
  /** The bytes to hash. The last eight are the nonce. */
  readonly bytes: Bytes;
  /** 64 hex digits, so that hashes can be compared as text. */
  readonly target: string;
}

/** The result of a search. `bytes`: the bytes of the search with the nonce that was found. */
export interface FoundNonce {
  readonly number: number;
  readonly bytes: Bytes;
}

const NONCE_BYTES = 8;
/**
 * The hashes that are tried in one go. Takes some ten milliseconds, which is how long a cancelled search may continue.
 */
const CHUNK_HASHES = 5_000;
const WORD = 2 ** 32;

let current: NonceSearch | null = null;

/** Tries one chunk of nonces, beginning with `from`, and schedules the next. */
function step(search: NonceSearch, from: number): void {
  if (current !== search) return;
  const { number, bytes, target } = search;
  const nonce = new DataView(bytes.buffer, bytes.byteOffset + bytes.length - NONCE_BYTES, NONCE_BYTES);
  for (let n = from; n < from + CHUNK_HASHES; n++) {
    nonce.setUint32(0, Math.floor(n / WORD));
    nonce.setUint32(4, n % WORD);
    if (hash('sha256', bytes, 'hex') > target) continue;
    current = null;
    parentPort!.postMessage({ number, bytes } satisfies FoundNonce);
    return;
  }
  setImmediate(step, search, from + CHUNK_HASHES);
}

// A message replaces the current search, and null cancels it.
parentPort!.on('message', (search: NonceSearch | null) => {
  current = search;
  if (search !== null) step(search, 0);
});
