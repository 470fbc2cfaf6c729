/**
 * Decides what a signer is asked, and when. A request cannot be taken back, and engines repeat their messages and move
 * on without waiting. If it were asked for everything, a slow signer would only ever sign what nobody needs any longer.
 */

import { LRUCache } from 'lru-cache';
import { type Bytes, toHex } from '../../ledger/types/bytes.ts';
import { tagOf } from '../../ledger/types/domain-tags.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { VALIDATORS_MAX } from '../../ledger/types/validator.ts';
import { judgeAnyEngine } from './judgement.ts';

/**
 * `audience` identifies the recipients, unless the message is for all. No peer may be able to pose as many audiences.
 */
export type Sign = (payload: Bytes, signed: (signature: Bytes) => void, audience?: string) => void;

export interface SigningQueuePorts {
  readonly chainId: ChainId;
  /** Each asks the signer, and calls back with null if that refuses. Information is what promises nothing. */
  readonly askVote: Ask;
  readonly askInformation: Ask;
}

export type Ask = (payload: Bytes, answered: (signature: Bytes | null) => void) => void;

/** Those of one block, so that a distant signer needs no more round trips for them. */
const VOTES_ASKED_MAX = 3;
/** Peers can keep requesting information. A vote waits for no more of it than this. */
const INFORMATION_ASKED_MAX = 1;
/** Enough for each kind of information to each validator. Further requests are lost like a message on the way. */
export const WAITING_MAX = 4 * VALIDATORS_MAX;
/** More than an engine repeats at a time. */
const SIGNATURES_KEPT = 16;
const NO_PROMISES: readonly Bytes[] = [];

/**
 * Votes reach the signer in the order of the calls. One that still waits is dropped when a later one supersedes it. Any
 * request takes the place of a waiting one with the same tag and audience, so that no peer can crowd out the others.
 */
export function createSigningQueue({ chainId, askVote, askInformation }: SigningQueuePorts): Sign {
  const votes = createLane(askVote, VOTES_ASKED_MAX);
  const information = createLane(askInformation, INFORMATION_ASKED_MAX);
  return (payload, signed, audience = 'all') => {
    const promises = judgeAnyEngine(chainId, NO_PROMISES, payload);
    const lane = promises.ok && promises.value === NO_PROMISES ? information : votes;
    if (promises.ok && lane === votes) votes.drop(earlier => !judgeAnyEngine(chainId, promises.value, earlier).ok);
    lane.add(`${tagOf(payload)} ${audience}`, { payload, hex: toHex(payload), signed });
  };
}

interface Request {
  readonly payload: Bytes;
  readonly hex: string;
  signed(signature: Bytes): void;
}

/** Asks for up to `askedMax` signatures at a time, and only once for a payload that is repeated. */
function createLane(ask: Ask, askedMax: number) {
  /** By place, in the order of their turns. */
  const waiting = new Map<string, Request>();
  /** Both by payload in hex. */
  const asked = new Set<string>();
  const signatures = new LRUCache<string, Bytes>({ max: SIGNATURES_KEPT });

  function advance(): void {
    for (const [place, request] of waiting) {
      const signature = signatures.get(request.hex);
      if (signature === undefined && (asked.size === askedMax || asked.has(request.hex))) continue;
      waiting.delete(place);
      if (signature === undefined) send(request);
      else request.signed(signature);
    }
  }

  function send({ payload, hex, signed }: Request): void {
    asked.add(hex);
    ask(payload, signature => {
      asked.delete(hex);
      if (signature !== null) {
        signatures.set(hex, signature);
        signed(signature);
      }
      advance();
    });
  }

  return {
    add(place: string, request: Request): void {
      if (waiting.size < WAITING_MAX || waiting.has(place)) waiting.set(place, request);
      advance();
    },
    drop(isObsolete: (payload: Bytes) => boolean): void {
      for (const [place, { payload }] of waiting) if (isObsolete(payload)) waiting.delete(place);
    },
  };
}
