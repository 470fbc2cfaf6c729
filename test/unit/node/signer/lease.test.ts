import { expect, it } from 'vitest';
import { createLease } from '../../../../node/signer/lease/lease.ts';
import type { Claim } from '../../../../node/signer/lease/wire.ts';

const LEASE_MS = 1_000;
const FIT: Claim = { height: 5, hasQuorum: true, hasVotes: true, isUrgent: false };

/** The node `a` has had the lease for a while. */
function setup(keepsVotes = true, held: Partial<Claim> = {}) {
  const lease = createLease<string>(LEASE_MS, -10_000);
  const claim = (now: number, node: string, changes: Partial<Claim> = {}) =>
    lease.claim(now, node, { ...FIT, ...changes }, keepsVotes);
  expect([claim(-5_000, 'a', held), claim(0, 'a', held)]).toEqual(['granted', 'renewed']);
  /** Both claim every 200 ms, `b` in between. Returns when `a` is denied; null if it never is. */
  function deposedAt(a: (now: number) => Partial<Claim>, b: (now: number) => Partial<Claim>): number | null {
    for (let now = 200; now < 20_000; now += 200) {
      expect(claim(now - 100, 'b', b(now - 100))).toBe('denied');
      if (claim(now, 'a', a(now)) === 'denied') return now;
    }
    return null;
  }
  return { lease, claim, deposedAt };
}

it('a signer that has just started grants nothing, as an earlier lease may still run', () => {
  const lease = createLease<string>(LEASE_MS, 0);
  expect([999, 1_000].map(now => lease.claim(now, 'a', FIT, true))).toEqual(['denied', 'granted']);
});

it('another node gets the lease only when it has run out, even if the holder has disconnected', () => {
  const { lease, claim } = setup();
  lease.forget('a');
  expect([claim(999, 'b', { isUrgent: true }), claim(1_000, 'b')]).toEqual(['denied', 'granted']);
  expect(['a', 'b'].map(lease.isHeldBy)).toEqual([false, true]);
});

it('a holder that is late keeps the lease if nobody has taken it', () => {
  expect(setup().claim(60_000, 'a')).toBe('renewed');
});

it('a promoted node gets it as soon as the holder has let go, and no other node does', () => {
  const { lease, claim } = setup();
  expect([claim(10, 'b', { isUrgent: true }), claim(20, 'a'), claim(30, 'b')]).toEqual(['denied', 'denied', 'denied']);
  lease.release(40, 'a');
  expect([claim(50, 'c'), claim(60, 'b')]).toEqual(['denied', 'granted']);
});

it('a node that is behind or lacks a quorum cannot be promoted over a holder that is well', () => {
  for (const lack of [{ height: 4 }, { hasQuorum: false }])
    expect(
      setup().deposedAt(
        () => ({}),
        () => ({ ...lack, isUrgent: true }),
      ),
    ).toBeNull();
});

it('a successor that freezes or disconnects does not leave the validator without a node', () => {
  const frozen = setup();
  frozen.claim(10, 'b', { isUrgent: true });
  frozen.lease.release(20, 'a');
  expect(frozen.claim(1_020, 'a again')).toBe('granted');
  const gone = setup();
  gone.claim(10, 'b', { isUrgent: true });
  gone.lease.forget('b');
  expect(gone.claim(20, 'a')).toBe('renewed');
});

it('a holder is deposed after it has lacked a block, or a quorum, for a lease', () => {
  expect(
    setup().deposedAt(
      () => ({}),
      () => ({ height: 6 }),
    ),
  ).toBe(1_200);
  expect(
    setup().deposedAt(
      () => ({ hasQuorum: false }),
      () => ({}),
    ),
  ).toBe(1_400);
});

it('it is not deposed for being a little behind, or while neither has a quorum', () => {
  expect(
    setup().deposedAt(
      now => ({ height: now }),
      now => ({ height: now + 500 }),
    ),
  ).toBeNull();
  expect(
    setup().deposedAt(
      () => ({ hasQuorum: false }),
      () => ({ hasQuorum: false }),
    ),
  ).toBeNull();
});

it('while the signer has no votes, the node that has them is preferred', () => {
  const without = () => ({ hasVotes: false });
  expect(setup(false, without()).deposedAt(without, () => ({}))).toBe(200);
  expect(setup(true, without()).deposedAt(without, () => ({}))).toBeNull();
});
