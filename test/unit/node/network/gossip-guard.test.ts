import { describe, expect, it } from 'vitest';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import {
  createGossipGuard,
  createRelayAllowance,
  GOSSIP_BURST_MAX,
  GOSSIP_MESSAGES_PER_SECOND_MAX,
  GOSSIP_REJECTED_MAX,
  GOSSIP_RELAYED_MAX,
  GOSSIP_RELAYED_PER_PEER_MAX,
  GOSSIP_VALIDATING_BYTES_MAX,
  GOSSIP_VALIDATING_MESSAGES_MAX,
} from '../../../../node/network/gossip-guard.ts';
import type { Verdict } from '../../../../node/network/transport.ts';

const SMALL = utf8('message');

function createGuard() {
  const clock = { now: 0 };
  const offences: string[] = [];
  return {
    clock,
    offences,
    guard: createGossipGuard(
      () => clock.now,
      code => offences.push(code),
    ),
  };
}

describe('gossip guard', () => {
  it('reports a peer above the message rate, and not one at it', async () => {
    const { clock, offences, guard } = createGuard();
    const accept = async (): Promise<Verdict> => 'accept';
    for (let i = 0; i < GOSSIP_BURST_MAX; i++) await guard.run(SMALL, accept);
    for (let second = 0; second < 10; second++) {
      clock.now += 1_000;
      for (let i = 0; i < GOSSIP_MESSAGES_PER_SECOND_MAX; i++) await guard.run(SMALL, accept);
    }
    expect(offences).toEqual([]);
    expect(await guard.run(SMALL, accept)).toBe('ignore');
    expect(offences).toEqual(['GOSSIP_FLOOD']);
  });

  it.each([
    [10, 10],
    [3_600, 20],
  ])('tolerates after %i s of silence the backlog of %i s, but validates only a burst', async (silent, tolerated) => {
    const { clock, offences, guard } = createGuard();
    const receive = () => guard.run(SMALL, async () => 'accept');
    clock.now += silent * 1_000;
    let validated = 0;
    for (let i = 0; i < tolerated * GOSSIP_MESSAGES_PER_SECOND_MAX; i++)
      if ((await receive()) === 'accept') validated++;
    expect([validated, offences]).toEqual([GOSSIP_BURST_MAX, []]);
    await receive();
    expect(offences).toEqual(['GOSSIP_FLOOD']);
  });

  it('reports a peer whose messages keep being rejected, but tolerates a few', async () => {
    const { clock, offences, guard } = createGuard();
    const reject = async (): Promise<Verdict> => 'reject';
    for (let i = 0; i < GOSSIP_REJECTED_MAX; i++) expect(await guard.run(SMALL, reject)).toBe('reject');
    for (let second = 0; second < 20; second++) {
      clock.now += 1_000;
      await guard.run(SMALL, reject);
    }
    expect(offences).toEqual([]);
    await guard.run(SMALL, reject);
    expect(offences).toEqual(['GOSSIP_INVALID']);
  });

  it('limits the messages and bytes that are validated concurrently', async () => {
    for (const [size, max] of [
      [1, GOSSIP_VALIDATING_MESSAGES_MAX],
      [GOSSIP_VALIDATING_BYTES_MAX / 4, 4],
    ] as const) {
      const { guard } = createGuard();
      const { promise, resolve } = Promise.withResolvers<Verdict>();
      let validating = 0;
      const bytes = new Uint8Array(size);
      const slow = (): Promise<Verdict> => {
        validating += 1;
        return promise;
      };
      const results = Array.from({ length: max + 5 }, () => guard.run(bytes, slow));
      expect(validating).toBe(max);
      resolve('accept');
      await Promise.all(results);
      await guard.run(bytes, slow);
      expect(validating).toBe(max + 1);
    }
  });

  it('relays fewer messages than a peer may send, so that an honest node is not disconnected for relaying', () => {
    const clock = { now: 0 };
    const relay = createRelayAllowance(() => clock.now);
    const peers = Array.from({ length: 20 }, (_, i) => relay(`${i}`));
    const relayed = (mayRelay: () => boolean): number =>
      Array.from({ length: GOSSIP_MESSAGES_PER_SECOND_MAX }, mayRelay).filter(Boolean).length;
    clock.now += 10_000;
    expect(relayed(peers[0]!)).toBe(2 * GOSSIP_RELAYED_PER_PEER_MAX);
    clock.now += 1_000;
    expect(relayed(peers[0]!)).toBe(GOSSIP_RELAYED_PER_PEER_MAX);
    clock.now += 10_000;
    expect(peers.reduce((sum, each) => sum + relayed(each), 0)).toBe(2 * GOSSIP_RELAYED_MAX);
    // An honest node that relays as much as allowed stays below the rate at which its peers disconnect it.
    expect(2 * GOSSIP_RELAYED_MAX).toBeLessThanOrEqual(GOSSIP_BURST_MAX);
  });

  it('relays the messages of a quiet group while other groups flood', () => {
    const clock = { now: 0 };
    const relay = createRelayAllowance(() => clock.now);
    const flood = Array.from({ length: 100 }, (_, i) => relay(`flood ${i % 3}`));
    const mayRelay = relay('honest');
    let honest = 0;
    for (; clock.now < 10_000; clock.now += 10) {
      for (const each of flood) each();
      if (mayRelay()) honest += 1;
    }
    expect(honest).toBe(1_000);
  });

  it('frees the validation slot when a validation throws', async () => {
    const { guard } = createGuard();
    const broken = async (): Promise<Verdict> => {
      throw new Error('broken');
    };
    for (let i = 0; i < GOSSIP_VALIDATING_MESSAGES_MAX + 10; i++) {
      await expect(guard.run(SMALL, broken)).rejects.toThrow('broken');
    }
  });
});
