/**
 * Decides what a signer is asked, and when. A request cannot be taken back, and engines repeat their messages and move on
 * without waiting. If it were asked for everything, a slow signer would only ever sign what nobody needs any longer.
 */
import type { JudgeSigning } from '../../consensus/core.ts';
import { type Bytes, toHex } from '../../ledger/types/bytes.ts';
import type { ChainId } from '../../ledger/types/ids.ts';

export type Sign = (payload: Bytes, signed: (signature: Bytes) => void) => void;

export interface SigningQueuePorts {
  readonly chainId: ChainId;
  /** Without it, every payload counts as a vote, and none supersedes another. */
  readonly judgeSigning: JudgeSigning | undefined;
  /** Each asks the signer, and calls back with null if that refuses. Information is what promises nothing. */
  readonly askVote: Ask;
  readonly askInformation: Ask;
}

export type Ask = (payload: Bytes, answered: (signature: Bytes | null) => void) => void;

/** Those of one block, so that a distant signer needs no more round trips for them. */
const VOTES_ASKED_MAX = 3;
/** Peers can request any amount of information. A vote waits for no more of it than this. */
const INFORMATION_ASKED_MAX = 1;
/** Payloads of a kind that wait, and callers for each. Further ones are lost like a message on the way. */
export const WAITING_MAX = 100;
/** More than an engine repeats at a time. */
const SIGNATURES_KEPT = 16;
const NO_PROMISES: readonly Bytes[] = [];

/** Votes reach the signer in the order of the calls. One that still waits is dropped when a later one supersedes it. */
export function createSigningQueue({ chainId, judgeSigning, askVote, askInformation }: SigningQueuePorts): Sign {
  const votes = createLane(askVote, VOTES_ASKED_MAX);
  const information = createLane(askInformation, INFORMATION_ASKED_MAX);
  return (payload, signed) => {
    const promises = judgeSigning?.(chainId, NO_PROMISES, payload);
    if (promises?.ok) {
      if (promises.value === NO_PROMISES) return information.sign(payload, signed);
      votes.drop(earlier => !judgeSigning!(chainId, promises.value, earlier).ok);
    }
    votes.sign(payload, signed);
  };
}

interface Request {
  readonly payload: Bytes;
  readonly callers: Parameters<Sign>[1][];
}

/** Asks for up to `askedMax` signatures at a time, and only once for a payload that is repeated. */
function createLane(ask: Ask, askedMax: number): { sign: Sign; drop(isObsolete: (payload: Bytes) => boolean): void } {
  /** All three are by payload in hex, oldest first. */
  const waiting = new Map<string, Request>();
  const asked = new Map<string, Request>();
  const signatures = new Map<string, Bytes>();

  function askNext(): void {
    for (const [key, request] of waiting) {
      if (asked.size === askedMax) return;
      waiting.delete(key);
      asked.set(key, request);
      ask(request.payload, signature => {
        asked.delete(key);
        if (signature !== null) {
          if (signatures.size === SIGNATURES_KEPT) signatures.delete(signatures.keys().next().value!);
          signatures.set(key, signature);
          for (const signed of request.callers) signed(signature);
        }
        askNext();
      });
    }
  }

  return {
    sign(payload, signed) {
      const key = toHex(payload);
      const signature = signatures.get(key);
      if (signature !== undefined) return signed(signature);
      const same = asked.get(key) ?? waiting.get(key);
      if ((same?.callers.length ?? waiting.size) === WAITING_MAX) return;
      if (same !== undefined) same.callers.push(signed);
      else waiting.set(key, { payload, callers: [signed] });
      askNext();
    },
    drop(isObsolete) {
      for (const [key, { payload }] of waiting) if (isObsolete(payload)) waiting.delete(key);
    },
  };
}
