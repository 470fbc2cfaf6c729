/**
 * Idempotency keys. A transaction that must take effect only once also creates the key for its idempotency name, on the
 * condition that the key does not exist yet. The name also tells what a payment is for.
 */
import { type Bytes, HASH_LENGTH, isAddress, type LedgerEvent } from '../../module/contract.ts';

const FOLDER = '/once/';

/**
 * Returns the key that records that an action with this name was done. If `under` is an account's address, only that
 * account can write the key, whichever member it belongs to. If `under` is the key of a lock, write it only in a
 * transaction that also checks that the lock is still held.
 */
export const idempotencyKey = (under: string, name: string): string => under + FOLDER + name;

/** Returns the name in an idempotency key, or null for other keys. */
export function parseIdempotencyKey(key: string): string | null {
  const at = key.indexOf(FOLDER);
  return at < 0 ? null : key.slice(at + FOLDER.length);
}

/** Whether the key is below `<address>/once/`. */
export const isAccountsIdempotencyKey = (key: string): boolean =>
  parseIdempotencyKey(key) !== null && isAddress(key.slice(0, key.indexOf(FOLDER)));

/** Whether an entry records that something was done. Below a lock, only its digest tells it from an ordinary value. */
export const isIdempotencyEntry = (key: string, value: Bytes): boolean =>
  isAccountsIdempotencyKey(key) || (parseIdempotencyKey(key) !== null && value.length === HASH_LENGTH);

/**
 * Returns the idempotency name if the event reports that an idempotency key was written, or null. The name applies to
 * the events that follow in the receipt.
 */
export const eventIdempotencyName = ({ kind, attributes }: LedgerEvent): string | null =>
  kind === 'kv.changed' ? parseIdempotencyKey(attributes.key ?? '') : null;

/** Events of payments between others than the sender of the transaction. */
const BETWEEN_OTHERS: readonly string[] = ['deals.paid', 'deals.returned', 'tokens.transferForced'];

/**
 * Returns whether the idempotency name before an event in the receipt applies to it. It does not apply to the end of a
 * deal, which anyone may bring about, nor to a forced transfer, nor to what a module or a contract pays to a third
 * party: the sender's name says nothing about payments between others. `sender` is null if it is not known.
 */
export function isCoveredByIdempotencyName({ kind, attributes }: LedgerEvent, sender: string | null): boolean {
  if (kind === 'tokens.transferred' && sender !== null) return attributes.from === sender || attributes.to === sender;
  return !BETWEEN_OTHERS.includes(kind);
}
