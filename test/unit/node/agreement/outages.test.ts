import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { BYZANTINE_COMMIT } from '../../../../ledger/types/certificate.ts';
import {
  createOutages,
  type OutagePorts,
  SUSPICION_DELAY_MS,
  UNCERTAIN_MS,
} from '../../../../node/agreement/outages.ts';
import type { Peer } from '../../../../node/network/ports.ts';
import { key } from '../../ledger/fixtures.ts';

const validators = [1, 2, 3, 4].map(seed => ({ key: key(seed), power: 1 }));
const peerOf = (seed: number) => ({ key: key(100 + seed), hello: { validator: { key: key(seed) } } }) as Peer;

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

/** Validator 1, which is connected to 2 and 3 but not to 4, and has run for long enough to ask them. */
function setup(ports: Partial<OutagePorts> = {}) {
  const world = { now: 0, peers: [peerOf(2), peerOf(3)], reached: new Set([key(2), key(3)]) };
  const post = vi.fn();
  const outages = createOutages({
    rule: BYZANTINE_COMMIT,
    self: () => key(1),
    reachedValidators: () => world.reached,
    validators: () => validators,
    peers: () => world.peers,
    now: () => world.now,
    post,
    ...ports,
  });
  expect(outages.areUnconnectedDown()).toBe(false);
  world.now = UNCERTAIN_MS;
  return { world, outages, post };
}

it('a validator is down only in the eyes of a node that is connected to a quorum', () => {
  const { world, outages } = setup();
  expect(outages.areUnconnectedDown()).toBe(true);
  world.peers = [peerOf(2), peerOf(2), peerOf(9)];
  expect(outages.areUnconnectedDown()).toBe(false);
  expect(setup({ self: () => null }).outages.areUnconnectedDown()).toBe(false);
  expect(setup({ rule: null }).outages.areUnconnectedDown()).toBe(false);
});

it('a validator that is reached through others is not down', () => {
  const { world, outages } = setup();
  world.reached.add(key(4));
  expect(outages.areUnconnectedDown()).toBe(false);
  world.peers.push(peerOf(4));
  expect(outages.areUnconnectedDown()).toBe(true);
});

it('a validator is suspected from shortly after its connection is closed until it connects again', () => {
  const { outages, post } = setup();
  for (const seed of [1, 4, 9]) outages.peerDown(peerOf(seed));
  vi.advanceTimersByTime(SUSPICION_DELAY_MS - 1);
  expect(post).not.toHaveBeenCalled();
  vi.runAllTimers();
  expect(post.mock.calls).toEqual([[{ type: 'suspected', validator: key(4) }]]);
  outages.peerUp(peerOf(4));
  expect(post).toHaveBeenLastCalledWith({ type: 'connected', validator: key(4) });
});

it('a validator that never connects is suspected a while after a quorum has', () => {
  const { world, outages, post } = setup();
  const late = world.peers.pop()!;
  outages.peerUp(peerOf(2));
  vi.advanceTimersByTime(UNCERTAIN_MS - 1);
  post.mockClear();
  world.peers.push(late);
  outages.peerUp(late);
  vi.advanceTimersByTime(UNCERTAIN_MS - 1);
  expect(post.mock.calls).toEqual([[{ type: 'connected', validator: key(3) }]]);
  vi.runAllTimers();
  expect(post.mock.calls.slice(1)).toEqual([[{ type: 'suspected', validator: key(4) }]]);
});

it('one that never connects is not suspected if it is reached through others', () => {
  const { world, outages, post } = setup();
  outages.peerUp(peerOf(3));
  post.mockClear();
  world.reached.add(key(4));
  vi.runAllTimers();
  expect(post).not.toHaveBeenCalled();
});

it.each<[string, (node: ReturnType<typeof setup>) => void]>([
  ['it has connected again', ({ world }) => world.peers.push(peerOf(4))],
  ['the connected validators are no quorum', ({ world }) => world.peers.pop()],
])('it is not suspected if %s', (_, meanwhile) => {
  const node = setup();
  node.outages.peerDown(peerOf(4));
  meanwhile(node);
  vi.runAllTimers();
  expect(node.post).not.toHaveBeenCalled();
});

it('a peer cannot put off the suspicion by connecting again and again', () => {
  const { outages, post } = setup();
  for (let i = 0; i < 100; i++) {
    outages.peerUp(peerOf(3));
    vi.advanceTimersByTime(UNCERTAIN_MS - 1);
  }
  expect(post).toHaveBeenCalledWith({ type: 'suspected', validator: key(4) });
});
