import { expect, it } from 'vitest';
import { BYZANTINE_COMMIT, CRASH_ACK } from '../../../../ledger/types/certificate.ts';
import { capacityOfValidators, trackAbsent } from '../../../../node/agreement/validator-capacity.ts';
import type { Peer } from '../../../../node/network/ports.ts';
import { key } from '../../ledger/fixtures.ts';

const validators = [0, 1, 2, 3].map(each => ({ key: key(each), power: 1 }));
const UNLIMITED = Number.POSITIVE_INFINITY;

/** Peers by the number of their validator, with their capacity. Number 9 is no validator. */
const peers = (capacities: Readonly<Record<number, number>>) =>
  Object.entries(capacities).map(
    ([each, capacity]) => ({ hello: { validator: { key: key(+each) } }, capacity: () => capacity }) as Peer,
  );

it.each([
  ['a validator needs two others', BYZANTINE_COMMIT, 0, { 1: 30, 2: 20, 3: -10 }, 20, -10],
  ['an observer needs three', BYZANTINE_COMMIT, null, { 0: 40, 1: 30, 2: 20, 3: 10 }, 20, 10],
  ['with one behind a relay, another cannot block', BYZANTINE_COMMIT, 0, { 1: 30, 3: -10 }, 30, -10],
  ['other nodes do not count', CRASH_ACK, 0, { 1: 30, 2: 20, 3: 10, 9: -50 }, 20, 10],
  ['without a quorum the best connection counts', BYZANTINE_COMMIT, 0, { 1: 10, 9: 50 }, 50, 10],
  ['as it does under proof of work', null, 0, { 1: 30, 2: 20, 3: 10 }, 30, 10],
  ['a node without peers takes everything', BYZANTINE_COMMIT, 0, {}, UNLIMITED, UNLIMITED],
])('%s', (_, rule, self, capacities, quorum, all) => {
  expect(capacityOfValidators(validators, [], rule, self === null ? null : key(self), peers(capacities))).toEqual({
    quorum,
    all,
  });
});

it.each([
  ['a validator that catches up does not stand in for one that votes', [1], 10, 10],
  ['nobody waits for it', [3], 20, 20],
  ['without a quorum the rest count', [1, 3], 20, 20],
])('%s', (_, absent, quorum, all) => {
  const capacity = capacityOfValidators(
    validators,
    absent.map(key),
    BYZANTINE_COMMIT,
    key(0),
    peers({ 1: 30, 2: 20, 3: 10 }),
  );
  expect(capacity).toEqual({ quorum, all });
});

it('a validator is absent when it has been missing for a while, and no longer once the engine has heard it', () => {
  const world = { now: 0, missing: [key(1)] };
  const absent = trackAbsent(
    () => world.missing,
    { viewTimeoutMs: 1_000 },
    () => world.now,
  );
  const absentAt = (now: number, ...missing: number[]) => {
    Object.assign(world, { now, missing: missing.map(key) });
    return absent();
  };
  expect([absentAt(0, 1, 2), absentAt(500, 1), absentAt(1_000, 1, 2), absentAt(1_050)]).toEqual([[], [], [key(1)], []]);
});
