import { verify } from '#crypto';
import { entry } from '../../module/entry.ts';
import type { ModuleState } from '../../module/operation.ts';
import type { StateReader } from '../../state/overlay.ts';
import { type Address, address } from '../../types/address.ts';
import { type Bytes, compareText, concatBytes } from '../../types/bytes.ts';
import { ascending, encode, fixed, struct, uint } from '../../types/codec.ts';
import { tagPrefix } from '../../types/domain-tags.ts';
import { type ChainId, type MemberId, type Millis, memberId, publicKey, timestamp } from '../../types/ids.ts';
import { type KeySignature, SIGNATURE_BYTES, SIGNATURES_MAX } from '../../types/transaction.ts';
import type { Account } from './account.ts';

/** How often an account has moved from one member to another. No entry if it never has. */
export const moves = entry(uint(), (address: Address) => `members/moves/${address}`);

export const moveCountOf = (state: StateReader, address: Address): number => moves.get(state, address) ?? 0;

export const incrementMoveCount = (state: ModuleState, address: Address): void =>
  moves.set(state, moveCountOf(state, address) + 1, address);

/** A move of an account to another member, to which the keys of the account consent. */
export interface Move {
  readonly account: Address;
  readonly to: MemberId;
  /**
   * How often the account has moved before. Without this, a consent could be used again after the account has moved
   * back.
   */
  readonly moves: number;
  readonly until: Millis;
}

const move = struct<Move>({ account: address, to: memberId, moves: uint(), until: timestamp });

/** Returns the bytes that a key signs to consent: tag, chain id, the move. */
export const consentPayload = (chainId: ChainId, agreed: Move): Bytes =>
  concatBytes(tagPrefix('quorate/consent/1', chainId), encode(move, agreed));

/** The consent of one key. Each has its own expiry, because people may sign on different days. */
export interface Consent extends KeySignature {
  readonly until: Millis;
}

export const consent = struct<Consent>({ key: publicKey, until: timestamp, signature: fixed(SIGNATURE_BYTES) });

export const consents = ascending(consent, SIGNATURES_MAX, (a, b) => compareText(a.key, b.key));

/**
 * Returns whether enough keys of the account for its threshold have consented to its move to `to`. All given consents
 * must be valid.
 */
export const verifyConsents = (
  { state, chainId, time }: { readonly state: ModuleState; readonly chainId: ChainId; readonly time: Millis },
  address: Address,
  account: Account,
  to: MemberId,
  given: readonly Consent[],
): boolean =>
  given.length >= account.threshold &&
  given.every(
    ({ key, until, signature }) =>
      account.keys.includes(key) &&
      until >= time &&
      verify(
        key,
        consentPayload(chainId, { account: address, to, moves: moveCountOf(state, address), until }),
        signature,
      ),
  );
