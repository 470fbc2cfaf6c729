/** Tickets of those who wait for a lock, and when it is whose turn. `lock-queue.ts` writes and follows them. */
import { sha256Hex } from '#crypto';
import type { KeyValue, Topics } from '../../../client/api.ts';
import { randomBytes } from '../../../client/wallet/entropy.ts';
import { ownerPart } from '../../../ledger/system/kv/key-value.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { type Height, isMemberId, type Millis } from '../../../ledger/types/ids.ts';
import { OPERATIONS_MAX } from '../../../ledger/types/transaction.ts';
import { isKeyChange } from './changes.ts';

/** Tickets that a waiter keeps track of. */
export const TICKETS_MAX = 2_000;
/**
 * The time that those ahead have to take a free lock, before a waiter takes them for dead. They have as long again each
 * time their number doubles: a thousand waiters that have died cost ten times as long as one.
 */
export const GRACE_MS = 1_000;

/**
 * Returns how the tickets of a lock begin. They belong to the same member or account as the lock, so that no other can
 * get in line. They are not below the lock, where those who watch it would take them for its values.
 */
export function ticketPrefix(key: string): string {
  const owner = ownerPart(key);
  return `${isMemberId(owner) || isAddress(owner) ? `${owner}/` : ''}.waiting/${sha256Hex(utf8(key)).slice(0, 32)}/`;
}

/** Tickets are served in the order of their keys: by the height at which the waiter arrived, then by chance. */
export const newTicket = (key: string, height: Height): string =>
  `${ticketPrefix(key)}${String(height).padStart(16, '0')}-${toHex(randomBytes(8))}`;

/** What follows the prefix of a ticket. */
const TICKET_NAME = /^\d{16}-[0-9a-f]{16}$/;

/** Whether a key has the form of a ticket, of any lock. */
export const isTicketKey = (key: string): boolean =>
  TICKET_NAME.test(/^(?:[^/]+\/)?\.waiting\/[0-9a-f]{32}\/(.+)$/.exec(key)?.[1] ?? '');

/** What a node knows of a lock and its waiters. */
export interface Queue {
  /** The time of the network. The local clock may be wrong. */
  readonly now: Millis;
  readonly tickets: readonly string[];
  readonly lock: Pick<KeyValue, 'until'> | null;
  /** The block at which `lock` was read. */
  readonly lockHeight: Height;
}

/** The place of one ticket in a queue. Times are in ms of a local clock that never jumps. */
export interface Place {
  readonly isLockFree: boolean;
  /** Whether the ticket is on the ledger. A waiter without one keeps its place, but the others do not know it. */
  readonly hasTicket: boolean;
  /** The number of tickets before this one. */
  readonly ahead: number;
  /** When to take a free lock, or when a held one expires. */
  readonly dueAt: number;
  /** Returns this ticket and those before it, as many as fit into the transaction that takes the lock. */
  served(): readonly string[];
  /** Takes note of an event that arrived at the time `at`. The queue may reflect it already. */
  apply(event: Pick<Topics['events'], 'kind' | 'attributes' | 'height' | 'time'>, at: number): void;
}

/** Returns the place of `ticket` in the queue of the lock `key`, which was read at the time `readAt`. */
export function placeIn({ now, tickets, lock, lockHeight }: Queue, key: string, ticket: string, readAt: number): Place {
  const prefix = ticketPrefix(key);
  // The waiter signs the deletion of these keys. A dishonest node must not be able to name any other.
  const isAhead = (name: string) =>
    name.startsWith(prefix) && TICKET_NAME.test(name.slice(prefix.length)) && name < ticket;
  const ahead = new Set(tickets.filter(isAhead));
  let hasTicket = tickets.includes(ticket);
  let isLockFree = lock === null;
  /** When the lock became free, or else when it will. */
  let freeAt = readAt;
  if (lock !== null) freeAt += lock.until === null ? Number.POSITIVE_INFINITY : Date.parse(lock.until) - now;
  return {
    get isLockFree() {
      return isLockFree;
    },
    get hasTicket() {
      return hasTicket;
    },
    get ahead() {
      return ahead.size;
    },
    get dueAt() {
      return freeAt + (isLockFree ? GRACE_MS * Math.log2(1 + ahead.size) : 0);
    },
    served: () => [...(hasTicket ? [ticket] : []), ...ahead].slice(0, OPERATIONS_MAX - 1),
    apply({ kind, attributes: { key: changed = '', until }, height, time }, at) {
      if (!isKeyChange(kind)) return;
      const isDeleted = kind === 'kv.deleted';
      const ttlMs = (Number(until) || Number.POSITIVE_INFINITY) - Date.parse(time);
      // A value that lasts is no ticket: others could not delete it.
      const isTicket = !isDeleted && ttlMs === 0;
      if (changed === key && height > lockHeight) {
        isLockFree = isDeleted;
        freeAt = isDeleted ? at : at + ttlMs;
      } else if (changed === ticket) hasTicket = isTicket;
      else if (!isTicket) ahead.delete(changed);
      else if (isAhead(changed) && ahead.size < TICKETS_MAX) ahead.add(changed);
    },
  };
}
