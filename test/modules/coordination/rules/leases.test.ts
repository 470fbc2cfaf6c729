import { expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { compact } from '../../../../modules/coordination/rules/compact.ts';
import { adopt, expire, grant, renew, revoke } from '../../../../modules/coordination/rules/leases.ts';
import { check } from '../../../../modules/coordination/rules/locks.ts';
import { multi } from '../../../../modules/coordination/rules/multi.ts';
import { setAccess } from '../../../../modules/coordination/rules/namespace.ts';
import { keepers, leases } from '../../../../modules/coordination/rules/state.ts';
import { txn } from '../../../../modules/coordination/rules/txn.ts';
import { alice, bob, member, op } from '../../../unit/ledger/fixtures.ts';
import { del, granting, id, KEEPER, namespace, put, start, writing } from './ledger.ts';

const expiring = (lease: number, keeper = KEEPER) => op(expire, { namespace, id: id(lease), keeper });
const revoking = (lease: number, keeper: string | null = null) => op(revoke, { namespace, id: id(lease), keeper });
const adopting = (lease: number, keeper: string) => op(adopt, { namespace, id: id(lease), keeper });
const renewing = op(renew, { namespace, keeper: KEEPER });
const checking = (lock: string, sequencer: number) => op(check, { namespace, lock: utf8(lock), sequencer });

it("lets no member end or use another's live lease, or change its keys", () => {
  const { send, wait, value } = start();
  send(bob, granting(1), writing(put('a', 'held', 1)));
  send(alice, op(setAccess, { namespace, writers: [member('org0')], readers: null }));
  wait(10_000);
  send(bob, renewing);
  wait(10_990);
  const attempts = [
    expiring(1),
    revoking(1),
    adopting(1, id(7)),
    granting(1),
    writing(put('b', '', 1)),
    writing(put('a')),
    writing(del('\0', '\0')),
  ];
  expect(attempts.map(attempt => send(alice, attempt))).toEqual([
    'LEASE_LIVE',
    'LEASE_OF_OTHER',
    'LEASE_OF_OTHER',
    'LEASE_EXISTS',
    'LEASE_OF_OTHER',
    'KEY_LEASED',
    'KEY_LEASED',
  ]);
  expect(value('a')).toBe('held');
});

it('lets anyone end the leases of a keeper that has stopped renewing', () => {
  const ledger = start();
  const { send, wait, value, head, events } = ledger;
  send(bob, granting(1), writing(put('a', '', 1), put('b', '', 1)));
  wait(11_001);
  // Only the member's own renewal counts.
  expect(send(alice, renewing, expiring(1))).toBe('ok');
  expect(events('expired')).toEqual([{ namespace, lease: id(1), member: 'org1' }]);
  expect([value('a'), value('b'), head().revision]).toEqual([null, null, 3]);
  expect(keepers.get(ledger.state.tree, namespace, member('org1'), KEEPER)).toBeNull();
  expect([send(bob, expiring(1)), send(bob, writing(put('a', '', 1))), send(bob, granting(0))]).toEqual([
    'NO_LEASE',
    'NO_LEASE',
    'INVALID_REQUEST',
  ]);
});

it('takes a lease that has moved from its former keeper', () => {
  const { send } = start();
  send(bob, granting(1), adopting(1, id(7)));
  expect([expiring(1), revoking(1, KEEPER), expiring(1, id(7))].map(each => send(bob, each))).toEqual([
    'LEASE_LIVE',
    'LEASE_MOVED',
    'ok',
  ]);
});

it('hands a lock on in the order of the queue, and fences off former and waiting holders', () => {
  const { send, holder, events } = start();
  send(alice, granting(1), writing(put('l/z', '', 1)));
  send(bob, granting(2), writing(put('l/a', '', 2)));
  send(alice, writing(put('l/z', 'changed', 1)));
  expect([send(alice, checking('l/', 2)), send(bob, checking('l/', 2)), send(bob, checking('l/', 3))]).toEqual([
    'ok',
    'LOCK_NOT_HELD',
    'LOCK_NOT_HELD',
  ]);
  expect(send(bob, checking('l/a', 3))).toBe('ok');
  send(alice, revoking(1));
  expect(events('released')).toMatchObject([
    { lock: 'l/z' },
    { lock: 'l/', key: 'l/z', member: 'org0', sequencer: '2' },
  ]);
  expect([send(alice, checking('l/', 2)), send(bob, checking('l/', 3))]).toEqual(['LOCK_NOT_HELD', 'ok']);
  send(bob, writing(put('l/a')));
  expect([holder('l/'), holder('l/a')]).toEqual([null, null]);
});

it('keeps the lock of a failed holder for the lock-delay, but not of one that has released it', () => {
  const { send, wait, holder } = start();
  send(alice, granting(1, 5_000), granting(2, 5_000), writing(put('l/1', '', 1)), writing(put('l/2', '', 2)));
  wait(11_001);
  expect(send(alice, checking('l/', 2))).toBe('LOCK_NOT_HELD');
  send(alice, renewing, expiring(1));
  wait(4_998);
  expect([send(bob, expiring(1)), send(alice, checking('l/', 2)), holder('l/')!.sequencer]).toEqual([
    'LEASE_LIVE',
    'LOCK_NOT_HELD',
    2,
  ]);
  expect([send(bob, expiring(1)), holder('l/')!.sequencer]).toEqual(['ok', 3]);
  send(alice, revoking(2));
  expect(holder('l/')).toBeNull();
});

it('ends a lease in several steps if its member has made it heavy', () => {
  const ledger = start();
  const { send, wait, record } = ledger;
  const keyOf = (i: number) => `l/${'k'.repeat(1_000)}${i}`;
  send(bob, granting(1));
  for (let from = 0; from < 400; from += 20)
    expect(send(bob, writing(...Array.from({ length: 20 }, (_, i) => put(keyOf(from + i), '', 1))))).toBe('ok');
  wait(20_000);
  let steps = 0;
  for (; leases.get(ledger.state.tree, namespace, id(1)) !== null; steps++) expect(send(alice, expiring(1))).toBe('ok');
  expect(steps).toBeGreaterThan(1);
  expect(record(keyOf(99))).toBeNull();
});

it('refuses requests for a namespace that is missing, of others, or for the other protocol', () => {
  const { send } = start('zookeeper');
  const fields = { id: id(1), keeper: KEEPER, ttlMs: 1, lockDelayMs: 0, secret: null, revision: null, session: null };
  const lists = { compare: [], success: [], failure: [], nested: [], identities: [], steps: [] };
  const all = (name: string) =>
    [txn, multi, grant, compact, adopt, renew, revoke, expire].map(each =>
      op(each as typeof renew, { namespace: name, ...fields, ...lists }),
    );
  for (const each of all('other')) expect(send(alice, each)).toBe('UNKNOWN_NAMESPACE');
  expect([send(alice, all('n')[0]!), start().send(alice, all('n')[1]!)]).toEqual(['OTHER_PROTOCOL', 'OTHER_PROTOCOL']);
  send(alice, op(setAccess, { namespace, writers: [], readers: null }));
  for (const each of all('n').slice(0, 4)) expect(send(alice, each)).toBe('NOT_A_WRITER');
});
