/** Remembers the highest final height that was seen, below which nothing may be read as the present. */
import type { Fault } from '../../ledger/types/errors.ts';
import { type Height, isHash, type Millis } from '../../ledger/types/ids.ts';
import { BoundedMap } from '../../ledger/types/support/bounded-map.ts';
import type { ChainStatus } from '../api.ts';
import type { Consistency } from './consistency.ts';
import type { Post } from './http-post.ts';
import { singleCall } from './messages.ts';
import { objectOf } from './untrusted-json.ts';

export interface Sighting {
  readonly height: Height;
  /** When the height was first reported, by the local clock. */
  readonly at: Millis;
}

/** Keeps sightings beyond the life of a process. */
export interface SightingStore {
  load(genesisId: string): Sighting | null;
  /** `refuted` is a height that has turned out to be false. */
  save(genesisId: string, sighting: Sighting, refuted?: Height): void;
}

export class SeenHeight {
  #sighting: Sighting;
  readonly #onChange: ((sighting: Sighting, refuted?: Height) => void) | undefined;

  constructor(sighting: Sighting | null = null, onChange?: (sighting: Sighting, refuted?: Height) => void) {
    this.#sighting = sighting ?? { height: 0, at: 0 };
    this.#onChange = onChange;
  }

  get height(): Height {
    return this.#sighting.height;
  }

  note(height: Height): void {
    if (!Number.isSafeInteger(height) || height <= this.height) return;
    this.#sighting = { height, at: Date.now() };
    this.#onChange?.(this.#sighting);
  }

  /** Whether a node with this final height is below the one that was seen, also after {@link verifyWith} it. */
  async isAbove(finalHeight: Height, post: Post, signal: AbortSignal): Promise<boolean> {
    if (finalHeight < this.height) await this.verifyWith(post, signal);
    return finalHeight < this.height;
  }

  /**
   * A height is only the word of one node, and a false one would bar all honest nodes for ever. Asks a node that is
   * below it for evidence, and forgets the height if it cannot have been final. Returns whether the height is lower now.
   */
  async verifyWith(post: Post, signal: AbortSignal): Promise<boolean> {
    const claim = this.#sighting;
    const status = (await statusOf(post, 'linearizable', signal)) ?? (await statusAfter(claim, post, signal));
    if (status !== null && status.height < claim.height && this.#sighting === claim) {
      this.#sighting = { height: status.finalHeight, at: Date.now() };
      this.#onChange?.(this.#sighting, claim.height);
    }
    return this.height < claim.height;
  }
}

async function statusOf(post: Post, consistency: Consistency, signal: AbortSignal): Promise<ChainStatus | null> {
  const body = JSON.stringify({ jsonrpc: '2.0', method: 'chain_getStatus', params: { consistency }, id: 0 });
  const reply = await post(body, signal).catch(() => null);
  const status = singleCall('chain_getStatus', {}, []).parse('', objectOf(reply).json);
  return status.ok ? status.value : null;
}

/**
 * The status of a node whose newest block was made after a claim, and so is above all that was final then. It is the
 * evidence of nodes that cannot ask a quorum.
 */
async function statusAfter(claim: Sighting, post: Post, signal: AbortSignal): Promise<ChainStatus | null> {
  const status = await statusOf(post, 'local', signal);
  if (status === null) return null;
  const blockAgeMs = Date.parse(status.now) - Date.parse(status.time);
  return blockAgeMs + 2 * status.driftMs < Date.now() - claim.at ? status : null;
}

/** A faulty node could name another network in each answer. */
const NETWORKS_MAX = 64;

const networks = new BoundedMap<string, SeenHeight>(NETWORKS_MAX);
let store: SightingStore | null = null;

/** Call it before the first request. */
export function keepSightingsIn(given: SightingStore): void {
  store = given;
}

/**
 * What all clients and streams of this process have seen of a network, since a program often writes with one and
 * reads with another. Of a node that does not name its network, nothing is remembered.
 */
export function seenOf(genesisId: string | null): SeenHeight {
  if (genesisId === null || !isHash(genesisId)) return new SeenHeight();
  let seen = networks.get(genesisId);
  if (seen === undefined) {
    seen = new SeenHeight(store?.load(genesisId), (sighting, refuted) => store?.save(genesisId, sighting, refuted));
    networks.set(genesisId, seen);
  }
  return seen;
}

export const behindFault = (url: string, finalHeight: Height, minHeight: Height): Fault => ({
  code: 'NOT_CURRENT',
  message: `${url} has the ledger up to height ${finalHeight}, but height ${minHeight} is needed or was seen before`,
  hint: 'try again, or ask another node; to read old state, use --allow-stale, or a new client with consistency "local"',
  data: { url, finalHeight, minHeight },
});
