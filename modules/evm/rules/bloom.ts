import { machine } from '#evm';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { bytesOf, hexOf } from './addresses.ts';
import type { Hex, Log } from './port.ts';

export const BLOOM_BYTES = 256;
/** It matches anything, and spares each payment on the ledger the hashes of its log. */
export const FULL_BLOOM: Bytes = new Uint8Array(BLOOM_BYTES).fill(0xff);

/** The filter of logs in section 4.4.1 of the Yellow Paper. */
export class Bloom {
  /** null until a log is added. */
  bytes: Bytes | null = null;
  readonly #items = new Set<Hex>();

  add({ address, topics }: Pick<Log, 'address' | 'topics'>): void {
    this.bytes ??= new Uint8Array(BLOOM_BYTES);
    for (const item of [address, ...topics]) {
      if (this.#items.has(item)) continue;
      this.#items.add(item);
      const hash = machine.keccak256(bytesOf(item));
      for (const at of [0, 2, 4]) {
        const bit = ((hash[at]! << 8) | hash[at + 1]!) % (8 * BLOOM_BYTES);
        this.bytes[BLOOM_BYTES - 1 - (bit >> 3)]! |= 1 << (bit % 8);
      }
    }
  }
}

export const bloomText = (bloom: Bytes | null): Hex => hexOf(bloom ?? new Uint8Array(BLOOM_BYTES));
