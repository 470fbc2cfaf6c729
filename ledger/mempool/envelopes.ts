/** Finds the envelopes in the mempool by their sender and nonce, and by their hash. */
import { nonceName } from '../admission.ts';
import type { Envelope } from '../module/operation.ts';
import type { Address } from '../types/address.ts';
import type { Waiting } from './queues.ts';

/** Arrivals that are remembered, also when they have left the pool: a few seconds of a busy network. */
const ARRIVALS_MAX = 16_384;

export interface EnvelopeReader {
  withHash(hash: string): Envelope | null;
  hasNonce(sender: Address, nonce: bigint): boolean;
  /** One for each sender and nonce. The pool may change while they are read. */
  all(): Iterable<Envelope>;
  /** How many have arrived so far. */
  readonly arrivals: number;
  /** The hashes of those that have arrived since there were `arrivals`, as far as they are remembered. */
  arrivedSince(arrivals: number): string[];
}

type Index = Map<string, readonly Waiting[]>;

function change(index: Index, key: string, waiting: Waiting, isAdded: boolean): void {
  const others = (index.get(key) ?? []).filter(each => each !== waiting);
  if (isAdded) others.push(waiting);
  if (others.length > 0) index.set(key, others);
  else index.delete(key);
}

/** A key can have several: the same content with another expiry, and rivals that were not verified. */
export class Envelopes implements EnvelopeReader {
  arrivals = 0;
  readonly #byName: Index = new Map();
  readonly #byHash: Index = new Map();
  readonly #arrived: string[] = [];

  add(waiting: Waiting, { hash }: Envelope): void {
    if (!this.#byHash.has(hash)) this.#arrived[this.arrivals++ % ARRIVALS_MAX] = hash;
    change(this.#byName, waiting.name, waiting, true);
    change(this.#byHash, hash, waiting, true);
  }

  remove(waiting: Waiting, { hash }: Envelope): void {
    change(this.#byName, waiting.name, waiting, false);
    change(this.#byHash, hash, waiting, false);
  }

  /** Those with the same sender and nonce, and another content. */
  rivalsOf(name: string, { hash }: Envelope): readonly Waiting[] {
    return (this.#byName.get(name) ?? []).filter(({ envelope }) => envelope!.hash !== hash);
  }

  withHash(hash: string): Envelope | null {
    return this.#byHash.get(hash)?.[0]?.envelope ?? null;
  }

  hasNonce(sender: Address, nonce: bigint): boolean {
    return this.#byName.has(nonceName(sender, nonce));
  }

  all(): Iterable<Envelope> {
    // A copy is quick, and does not grow with what arrives.
    return [...this.#byName.values()].values().map(([first]) => first!.envelope!);
  }

  arrivedSince(arrivals: number): string[] {
    const first = Math.max(arrivals, this.arrivals - ARRIVALS_MAX);
    return Array.from({ length: this.arrivals - first }, (_, at) => this.#arrived[(first + at) % ARRIVALS_MAX]!);
  }
}
