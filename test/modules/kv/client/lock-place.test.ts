import { expect, it } from 'vitest';
import { isKey } from '../../../../ledger/system/kv/key-value.ts';
import { OPERATIONS_MAX } from '../../../../ledger/types/transaction.ts';
import {
  GRACE_MS,
  newTicket,
  placeIn,
  type Queue,
  TICKETS_MAX,
  ticketPrefix,
} from '../../../../modules/kv/client/lock-place.ts';

const LOCK = 'org0/job';
const NOW = Date.parse('2026-12-26T00:00:00Z');
const ticket = (number: number) => `${ticketPrefix(LOCK)}${String(number).padStart(16, '0')}-${'0'.repeat(16)}`;
const heldFor = (ms: number) => ({ until: new Date(NOW + ms).toISOString() });
const placeOf = (number: number, tickets: readonly number[], lock: Queue['lock']) =>
  placeIn({ now: NOW, tickets: tickets.map(ticket), lock, lockHeight: 10 }, LOCK, ticket(number), 0);
const event = (kind: string, key: string, height: number, until = '') => ({
  kind,
  height,
  time: new Date(NOW).toISOString(),
  attributes: { key, until },
});
const written = (key: string, ttlMs = key === LOCK ? 5_000 : 0) => event('kv.changed', key, 11, String(NOW + ttlMs));
const deleted = (key: string, height = 11) => event('kv.deleted', key, height);

it('follows a queue until it is first', () => {
  const place = placeOf(5, [1, 2, 3, 5, 6], heldFor(1_000));
  // What happens, when, and then: the tickets ahead, whether the lock is free, and when to act.
  const steps = [
    ['a release that the queue reflects already', deleted(LOCK, 10), 1, 3, false, 1_000],
    ['the holder renews', written(LOCK), 10, 3, false, 5_010],
    ['a key that begins like the lock is deleted', deleted(`${LOCK}s`), 15, 3, false, 5_010],
    ['a key that begins like the lock is written', written(`${LOCK}s`), 15, 3, false, 5_010],
    ['the holder releases', deleted(LOCK), 20, 3, true, 20 + 2 * GRACE_MS],
    ['the first takes the lock', written(LOCK), 30, 3, false, 5_030],
    ['and deletes its ticket', deleted(ticket(1)), 30, 2, false, 5_030],
    ['a later waiter arrives', written(ticket(7)), 40, 2, false, 5_030],
    ['an earlier ticket is recorded late', written(ticket(4)), 50, 3, false, 5_030],
    ['a ticket that the queue has already', written(ticket(3)), 50, 3, false, 5_030],
    ['a waiter gives up', deleted(ticket(3)), 60, 2, false, 5_030],
    ['a ticket is replaced by a value that lasts', written(ticket(4), 1), 60, 1, false, 5_030],
    ['the holder releases', deleted(LOCK), 70, 1, true, 70 + GRACE_MS],
    ['the last one ahead gives up', deleted(ticket(2)), 80, 0, true, 70],
    ['somebody writes the key without an expiry', event('kv.changed', LOCK, 11), 90, 0, false, Infinity],
  ] as const;
  for (const [what, happened, at, ...expected] of steps) {
    place.apply(happened, at);
    expect([place.ahead, place.isLockFree, place.dueAt], what).toEqual(expected);
  }
});

it('deletes its own ticket if that exists, and those before it, as far as a transaction has room', () => {
  const own = 3 * TICKETS_MAX;
  const place = placeOf(own, [1, own, own + 1], null);
  expect(place.served()).toEqual([ticket(own), ticket(1)]);
  place.apply(deleted(ticket(own)), 0);
  expect([place.hasTicket, place.served()]).toEqual([false, [ticket(1)]]);
  place.apply(written(ticket(own)), 0);
  for (let i = 0; i < 2 * TICKETS_MAX; i++) place.apply(written(ticket(i)), 0);
  expect(place.ahead).toBe(TICKETS_MAX);
  expect(place.served()).toHaveLength(OPERATIONS_MAX - 1);
  expect(place.served()).toContain(ticket(own));
});

it('takes no other key for a ticket, whatever a node says', () => {
  const others = ['config/db', `${ticketPrefix(LOCK)}0`, ticket(1).replace('org0', 'org'), `${ticket(1)}/more`];
  const place = placeIn({ now: NOW, tickets: others, lock: null, lockHeight: 10 }, LOCK, ticket(2), 0);
  for (const key of others) place.apply(written(key), 0);
  expect(place.served()).toEqual([]);
});

it('names tickets by their order, below the owner of the lock but not below the lock', () => {
  expect(newTicket(LOCK, 99) < newTicket(LOCK, 100)).toBe(true);
  expect(newTicket(LOCK, 99)).not.toBe(newTicket(LOCK, 99));
  expect(ticketPrefix(LOCK)).toMatch(/^org0\/\.waiting\//);
  expect(ticketPrefix(LOCK)).not.toBe(ticketPrefix(`${LOCK}s`));
  for (const key of ['job', `${'x'.repeat(198)}/y`]) {
    expect(ticketPrefix(key)).toMatch(/^\.waiting\//);
    expect(isKey(newTicket(key, Number.MAX_SAFE_INTEGER))).toBe(true);
  }
});
