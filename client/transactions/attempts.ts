/**
 * Attempts: transactions that are kept from before they are sent until their sender has learnt the outcome. A request
 * that is repeated meanwhile sends the same transaction again instead of a new one, and so takes effect once.
 */
import { sha256 } from '#crypto';
import type { Address } from '../../ledger/types/address.ts';
import { concatBytes, toHex, utf8 } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { BoundedMap } from '../../ledger/types/support/bounded-map.ts';
import { type IdentifiedTransaction, type Operation, operation } from '../../ledger/types/transaction.ts';
import { isExpiring, overwrittenBy } from './transaction.ts';

/** What a sender wants done. Two requests with the same content are the same request. */
export interface Request {
  /** Tells the ledger from any other, also from one that was created anew under the same chain id. */
  readonly ledger: string;
  readonly sender: Address;
  /** Without whatever differs each time that they are built, such as the present time. */
  readonly operations: readonly Operation[];
}

export interface Attempt {
  readonly transaction: IdentifiedTransaction;
  /** By the clock of a node. No earlier block contains the transaction. */
  readonly signedAt: Millis;
}

/** An attempt that a caller waits for. Nobody else can claim it meanwhile: simultaneous requests are not repetitions. */
export interface ClaimedAttempt extends Attempt {
  /** The outcome is known: the same request is a new one from here on. */
  forget(): void;
  /** The outcome is not known: the attempt is left to the next such request. */
  release(): void;
}

export interface AttemptStore {
  /** Claims an attempt at the request that was released, or whose process has ended; null if there is none. */
  claim(request: Request): ClaimedAttempt | null;
  /** Keeps a new attempt. It also forgets the attempts that only set what this one sets: see {@link settingsOf}. */
  add(request: Request, attempt: Attempt): Promise<ClaimedAttempt>;
}

export const requestId = ({ ledger, sender, operations }: Request): string =>
  toHex(sha256(concatBytes(utf8(JSON.stringify([ledger, sender])), ...operations.map(one => encode(operation, one)))));

/** The settings that a request overwrites, such as a key. */
export const overwrittenSettings = ({ ledger, sender, operations }: Request): string[] =>
  operations.flatMap(one => overwrittenBy(one, sender) ?? []).map(setting => `${ledger} ${setting}`);

/**
 * The settings of a request that does nothing but overwrite them; empty for any other request. Once another request has
 * set one of them, this one is no repetition any more: it is meant to set the earlier value again.
 */
export function settingsOf(request: Request): string[] {
  const settings = overwrittenSettings(request);
  return settings.length === request.operations.length ? settings : [];
}

/** A request that only writes what expires is repeated to renew that, so its attempts are not kept. */
export const isRenewal = ({ operations }: Request): boolean => operations.every(isExpiring);

/** Keeps nothing: for requests that the ledger itself lets take effect only once, or that may be done twice. */
export const NO_ATTEMPTS: AttemptStore = {
  claim: () => null,
  add: async (_request, attempt) => ({ ...attempt, forget() {}, release() {} }),
};

/** Without this bound, a program that never repeats its requests would fill its memory during an outage. */
const RELEASED_MAX = 10_000;

export interface KeptAttempt extends Attempt {
  readonly request: string;
  readonly settings: readonly string[];
}

/** By transaction id, the oldest first. Usually it is empty, and then no request is hashed. */
const released = new BoundedMap<string, KeptAttempt>(RELEASED_MAX);

const claimed = (request: Request, { transaction, signedAt }: Attempt): ClaimedAttempt => ({
  transaction,
  signedAt,
  forget() {},
  release() {
    released.set(transaction.id, { transaction, signedAt, request: requestId(request), settings: settingsOf(request) });
  },
});

/** The attempts of this program, with whichever client it has sent them. */
export const ATTEMPTS_IN_MEMORY: AttemptStore = {
  claim(request) {
    if (released.size === 0) return null;
    const id = requestId(request);
    for (const attempt of released.values()) {
      if (attempt.request !== id) continue;
      released.delete(attempt.transaction.id);
      return claimed(request, attempt);
    }
    return null;
  },
  async add(request, attempt) {
    const overwritten = released.size === 0 ? [] : overwrittenSettings(request);
    if (overwritten.length > 0)
      for (const [id, { settings }] of released)
        if (settings.some(setting => overwritten.includes(setting))) released.delete(id);
    return claimed(request, attempt);
  },
};

/** Forgets the attempt in memory with this transaction, if there is one: its sender has learnt the outcome. */
export function forgetAttempt(transaction: string): void {
  released.delete(transaction);
}
