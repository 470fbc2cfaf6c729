import { describe, expect, it } from 'vitest';
import { publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';
import { peerGroupOf } from '../../../../../node/composition/peers.ts';
import { CONNECTIONS_MAX } from '../../../../../node/limits.ts';
import { BAN_MS, createAdmission, SIMULTANEOUS_DIAL_MS } from '../../../../../node/network/peers/gate.ts';
import type { Direction, PendingConnection } from '../../../../../node/network/transport.ts';
import { createTestLedger, key } from '../../../ledger/fixtures.ts';

const SELF = '01bb' as PublicKey;
const SMALLER = '01aa' as PublicKey;
const LARGER = '01cc' as PublicKey;

function candidate(key: PublicKey, direction: Direction): PendingConnection & { aborted: boolean } {
  const { promise, resolve } = Promise.withResolvers<void>();
  const made = { key, direction, closed: promise, aborted: false, abort: () => {} };
  made.abort = () => {
    made.aborted = true;
    resolve();
  };
  return made;
}

function setup(listed: readonly PublicKey[] = [SMALLER, LARGER]) {
  const clock = { now: 1_000 };
  const twice: PublicKey[] = [];
  return {
    clock,
    twice,
    admission: createAdmission({
      self: SELF,
      isAllowed: ({ key }) => listed.includes(key),
      peerGroupOf: name => ({ name, reserved: 0 }),
      runsTwice: key => twice.push(key),
      now: () => clock.now,
    }),
  };
}

describe('admission', () => {
  it('refuses nodes that are not listed, and this node itself', () => {
    const { admission } = setup([SELF]);
    expect(admission.admit(candidate(SMALLER, 'inbound'))).toBe('NOT_ADMITTED');
    expect(admission.admit(candidate(SELF, 'inbound'))).toBe('NOT_ADMITTED');
  });

  it('refuses a banned key until the ban is over', () => {
    const { admission, clock } = setup();
    admission.ban(SMALLER);
    expect(admission.admit(candidate(SMALLER, 'outbound'))).toBe('BANNED');
    expect(admission.admit(candidate(LARGER, 'inbound'))).toBeNull();
    clock.now += BAN_MS;
    expect(admission.admit(candidate(SMALLER, 'outbound'))).toBeNull();
  });

  it('keeps a bounded number of bans', () => {
    const { admission } = setup();
    admission.ban(SMALLER);
    for (let i = 0; i < 999; i++) admission.ban(`01${i}` as PublicKey);
    expect(admission.admit(candidate(SMALLER, 'inbound'))).toBe('BANNED');
    admission.ban(LARGER);
    expect(admission.admit(candidate(SMALLER, 'inbound'))).toBeNull();
    expect(admission.admit(candidate(LARGER, 'inbound'))).toBe('BANNED');
  });

  // Title, peer, direction of the first connection, direction of the second, and which one is kept.
  const duplicates: [string, PublicKey, Direction, Direction, 'first' | 'second'][] = [
    ['dialled by this node, which has the smaller key', LARGER, 'inbound', 'outbound', 'second'],
    ['dialled by this node, which has the smaller key, if it came first', LARGER, 'outbound', 'inbound', 'first'],
    ['dialled by the peer, which has the smaller key', SMALLER, 'outbound', 'inbound', 'second'],
    ['dialled by the peer, which has the smaller key, if it came first', SMALLER, 'inbound', 'outbound', 'first'],
    ['that came last in the same direction', SMALLER, 'inbound', 'inbound', 'second'],
  ];
  it.each(duplicates)('keeps, of two simultaneous connections, the one %s', (_title, key, first, second, kept) => {
    const { admission } = setup();
    const one = candidate(key, first);
    const two = candidate(key, second);
    expect(admission.admit(one)).toBeNull();
    expect(admission.admit(two)).toBe(kept === 'second' ? null : 'ALREADY_CONNECTED');
    expect(one.aborted).toBe(kept === 'second');
  });

  it('keeps the same connection on both sides when two nodes dial each other, in any order of arrival', () => {
    const a = '01aa' as PublicKey;
    const b = '01bb' as PublicKey;
    for (const orderAtA of [
      ['outbound', 'inbound'],
      ['inbound', 'outbound'],
    ] as const) {
      for (const orderAtB of [
        ['outbound', 'inbound'],
        ['inbound', 'outbound'],
      ] as const) {
        const kept = ([self, other, order]: readonly [PublicKey, PublicKey, readonly Direction[]]): Direction => {
          const admission = createAdmission({
            self,
            isAllowed: () => true,
            runsTwice: () => {},
            now: () => 0,
            peerGroupOf: name => ({ name, reserved: 0 }),
          });
          const candidates = order.map(direction => candidate(other, direction));
          const admitted = candidates.filter(each => admission.admit(each) === null);
          return admitted.find(each => !each.aborted)!.direction;
        };
        expect([kept([a, b, orderAtA]), kept([b, a, orderAtB])]).toEqual(['outbound', 'inbound']);
      }
    }
  });

  it('reports a key whose connections keep replacing each other, but not a node that loses one now and then', () => {
    const { admission, clock, twice } = setup();
    const connect = (key: PublicKey, everyMs: number) => {
      for (let i = 0; i < 12; i++) {
        expect(admission.admit(candidate(key, 'inbound'))).toBeNull();
        clock.now += everyMs;
      }
    };
    connect(SMALLER, 20_000);
    expect(twice).toEqual([]);
    connect(LARGER, 1_000);
    expect(twice).toEqual([LARGER, LARGER]);
  });

  it('replaces an old connection with a new one, because the peer must have lost the old one', () => {
    const { admission, clock } = setup();
    const old = candidate(SMALLER, 'inbound');
    admission.admit(old);
    clock.now += SIMULTANEOUS_DIAL_MS + 1;
    expect(admission.admit(candidate(SMALLER, 'outbound'))).toBeNull();
    expect(old.aborted).toBe(true);
  });

  it('admits every validator and one node per member, however many nodes other members have', () => {
    const crowd = ['crowd0', 'crowd1', 'crowd2', 'crowd3'];
    const { chain } = createTestLedger(json => {
      const node = (seed: number, id: string, role: string) =>
        json.nodes.push({ name: 'box', nodeKey: publicKeyText(key(seed)), member: id, role });
      for (const id of [...crowd, 'small'])
        json.members.push({ id, name: id, roles: ['submit'], accounts: [], gs1Prefixes: [] });
      // Members can register any number of nodes as their validator's.
      for (let i = 0; i < CONNECTIONS_MAX; i++) node(1_000 + i, crowd[i % 4]!, 'validator');
      node(2_000, 'small', 'observer');
    });
    const admission = createAdmission({
      self: SELF,
      isAllowed: () => true,
      runsTwice: () => {},
      now: () => 0,
      peerGroupOf: each => peerGroupOf(chain.final, each),
    });
    const nodes = Array.from({ length: CONNECTIONS_MAX }, (_, i) => candidate(key(1_000 + i), 'inbound'));
    for (const each of nodes) expect(admission.admit(each)).toBeNull();
    const honest = [200, 201, 202, 203, 2_000].map(seed => candidate(key(seed), 'inbound'));
    expect(honest.map(admission.admit)).toEqual(honest.map(() => null));
    const displaced = nodes.filter(each => each.aborted);
    expect(displaced).toHaveLength(honest.length);
    expect(displaced.map(({ key: each }) => admission.admit(candidate(each, 'inbound')))).toEqual(
      displaced.map(() => 'NO_PLACE'),
    );
    expect(honest.some(each => each.aborted)).toBe(false);
  });

  it('frees the slot of a closed connection', async () => {
    const { admission } = setup();
    const closed = candidate(LARGER, 'outbound');
    admission.admit(closed);
    closed.abort();
    await Promise.resolve();
    expect(admission.admit(candidate(LARGER, 'inbound'))).toBeNull();
  });
});
