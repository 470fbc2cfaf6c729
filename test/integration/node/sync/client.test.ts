import { setImmediate as turn } from 'node:timers/promises';
import { afterEach, describe, expect, it, onTestFinished, vi } from 'vitest';
import { blockId } from '../../../../ledger/crypto/ids.ts';
import type { Block } from '../../../../ledger/types/block.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { err, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Height } from '../../../../ledger/types/ids.ts';
import { SYNC_BRANCH_BLOCKS_MAX, SYNC_RANGE_BLOCKS_MAX, SYNC_RANGE_MS } from '../../../../node/limits.ts';
import type { RequestFailure } from '../../../../node/network/requests.ts';
import { createSyncClient, type SyncClient, type SyncClientOptions } from '../../../../node/sync/client.ts';
import { branch, certifiedBlock, type SyncQuestion, syncQuestion } from '../../../../node/sync/messages.ts';
import { SYNC_EXTRA_BLOCKS, SYNC_HEDGE_MS } from '../../../../node/sync/range.ts';
import { answerSync, type SnapshotSource } from '../../../../node/sync/server.ts';
import { createScheduler } from '../../../../server/scheduling/scheduler.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { eventually } from '../../../support/wait-until.ts';
import { keyOf, startNode, stopAll, wait } from '../../../unit/node/network/nodes.ts';
import { chainOf, identified, sourceOf, ZERO } from '../../../unit/node/sync/block-chain.ts';

/** The highest block. It takes more than one range to reach it. */
const HEAD = SYNC_RANGE_BLOCKS_MAX + 100;
const CHAIN_BLOCKS = chainOf(HEAD + 1);
const FORK_BLOCKS = chainOf(1_200, 1);

type Answer = (question: Bytes, signal: AbortSignal) => AsyncIterable<Result<Bytes, RequestFailure>>;

async function* honestFrames(
  blocks: readonly Block[],
  question: Bytes,
  signal: AbortSignal,
): AsyncGenerator<Result<Bytes, RequestFailure>> {
  for await (const frame of answerSync(sourceOf(blocks), question, signal, testScheduler())) yield ok(frame);
}
const honest =
  (blocks: readonly Block[] = CHAIN_BLOCKS): Answer =>
  (question, signal) =>
    honestFrames(blocks, question, signal);

const aborted = (signal: AbortSignal): Promise<void> =>
  new Promise(resolve => (signal.aborted ? resolve() : signal.addEventListener('abort', () => resolve())));

/** Sends nothing until the client gives up. */
const silent: Answer = async function* (_question, signal) {
  await aborted(signal);
  yield err('REQUEST_ABORTED');
};
const refusing: Answer = async function* () {
  yield err('REQUEST_REFUSED');
};
const empty: Answer = async function* () {};
const garbage: Answer = async function* () {
  yield ok(new Uint8Array(100).fill(7));
};
const huge: Answer = async function* () {
  yield err('RESPONSE_TOO_LARGE');
};
/** Has the blocks up to height 100, and disconnects after some of them. */
const disconnectingAfter = (after: number): Answer =>
  async function* (question, signal) {
    let sent = 0;
    for await (const frame of honestFrames(CHAIN_BLOCKS.slice(0, 101), question, signal)) {
      if (sent++ === after) return yield err('REQUEST_CUT');
      yield frame;
    }
  };
/** Sends a single block after 100 ms and ends the response. */
const oneBlock: Answer = async function* (question, signal) {
  for await (const frame of honestFrames(CHAIN_BLOCKS, question, signal)) {
    await wait(100);
    return yield frame;
  }
};
/** Sends a valid block of a height that was not requested. */
const wrongHeight: Answer = async function* () {
  yield ok(encode(certifiedBlock, { block: CHAIN_BLOCKS[700]!, certificate: null }));
};
/** Never stops sending. */
const endless: Answer = async function* (question, signal) {
  yield* honestFrames(CHAIN_BLOCKS, question, signal);
  for (;;) yield ok(encode(certifiedBlock, { block: CHAIN_BLOCKS[1]!, certificate: null }));
};

const running: SyncClient[] = [];
afterEach(async () => {
  for (const sync of running.splice(0)) sync.stop();
  await stopAll();
});

/** Fails the test: an invariant is broken. */
const fatal = (error: unknown): never => {
  throw error;
};

/**
 * A sync client for a ledger at height 0 that accepts only `CHAIN_BLOCKS`, with one peer for each entry of `answers`.
 */
function startSync(answers: Record<string, Answer>, options: Partial<SyncClientOptions> = {}) {
  const names = new Map(Object.keys(answers).map(name => [keyOf(name), name]));
  const failures: string[] = [];
  const askedPeers: string[] = [];
  const state = { head: CHAIN_BLOCKS[0]!, applied: 0 };
  const sync = createSyncClient({
    peers: () => [...names.keys()],
    memberOf: peer => peer,
    limitsAbove: () => null,
    request(node, question, signal) {
      askedPeers.push(names.get(node)!);
      return answers[names.get(node)!]!(question, signal);
    },
    height: () => state.head.header.height,
    async apply({ block: next }) {
      if (next.header.parent !== blockId(state.head.header)) return 'bad';
      state.head = next;
      state.applied += 1;
      return 'ok';
    },
    fatal,
    peerFailed: ({ peer, outcome }) => failures.push(`${names.get(peer)} ${outcome}`),
    ...options,
  });
  running.push(sync);
  const keys = Object.keys(answers).map(keyOf);
  return { sync, state, failures, askedPeers, keys, height: () => state.head.header.height };
}

describe('block sync', () => {
  it('replaces a peer that sends single valid blocks with a faster one', async () => {
    const { sync, height, askedPeers, keys, failures } = startSync({ a: oneBlock, b: honest(), c: oneBlock });
    for (const key of keys) sync.setPeerHeight(key, 1_150);
    await eventually('the ledger has reached the target height', () => height() === 1_150 + SYNC_EXTRA_BLOCKS);
    expect(askedPeers.filter(each => each === 'a')).toHaveLength(1);
    expect(askedPeers.filter(each => each === 'c').length).toBeLessThan(2);
    expect(failures).toEqual([]);
  });

  it('syncs to a proven height in ranges', async () => {
    const progress: Height[] = [];
    const { sync, height, askedPeers, keys } = startSync({ a: honest() }, { progress: at => progress.push(at) });
    sync.syncTo(HEAD, keys);
    await eventually('the ledger has reached the target height', () => height() === HEAD);
    expect(askedPeers).toHaveLength(2);
    expect(progress).toEqual(Array.from({ length: HEAD }, (_, i) => i + 1));
    expect(sync.target).toBeNull();
  });

  const liars: Record<string, Answer> = { garbage, huge, wrongHeight, endless, fork: honest(FORK_BLOCKS) };
  it.each(Object.keys(liars))('reports a peer that sends invalid data (%s) and syncs from another', async name => {
    const { sync, height, failures, keys } = startSync({ [name]: liars[name]!, honest: honest() });
    // Only the dishonest peer should have the height, so it is asked first.
    sync.syncTo(600, [keys[0]!]);
    await eventually('the ledger has reached the target height', () => height() === 600 + SYNC_EXTRA_BLOCKS);
    // An endless response is invalid only after its last block, and the server may yield before it goes on.
    await eventually('a peer is reported', () => failures.length > 0);
    expect(failures).toEqual([`${name} lied`]);
  });

  it('syncs although every peer disconnects in the middle of each response', async () => {
    const { sync, height, keys } = startSync({ a: disconnectingAfter(7), b: disconnectingAfter(20), c: refusing });
    sync.syncTo(100, keys);
    await eventually('the ledger has reached the target height', () => height() === 100);
  });

  it('asks a second peer when the first is silent, and prefers it from then on', async () => {
    // Fake time: on a slow machine the ban of the silent peer would end before the first range is complete.
    vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const { sync, height, failures, askedPeers, keys } = startSync({ silent, honest: honest() });
    sync.syncTo(HEAD, [keys[0]!]);
    await vi.advanceTimersByTimeAsync(SYNC_HEDGE_MS - 1);
    expect(askedPeers).toEqual(['silent']);
    await vi.advanceTimersByTimeAsync(1);
    while (height() < HEAD) await turn();
    expect(askedPeers).toEqual(['silent', 'honest', 'honest']);
    expect(failures).toEqual([]);
  });

  it('drops a claimed height once the peer has no more blocks', async () => {
    const { sync, height, askedPeers, keys } = startSync({ boaster: honest(CHAIN_BLOCKS.slice(0, 51)), b: honest() });
    sync.setPeerHeight(keys[0]!, 2 ** 50);
    expect(sync.target).toBe(2 ** 50);
    await eventually('the claimed height is dropped', () => sync.target === null);
    expect(height()).toBe(50);
    await wait(300);
    // The other peer is not asked for a height that only this one claims.
    expect(new Set(askedPeers)).toEqual(new Set(['boaster']));
  });

  it.each(['empty', 'refusing', 'garbage'])('drops the claimed height of a peer whose response is %s', async name => {
    const { sync, keys } = startSync({ [name]: { empty, refusing, garbage }[name]! });
    sync.setPeerHeight(keys[0]!, 1_000);
    if (name === 'refusing') sync.peerDown(keys[0]!);
    await eventually('the claimed height is dropped', () => sync.target === null);
  });

  it('keeps trying to reach a proven height until a peer has the blocks', async () => {
    const blocks = CHAIN_BLOCKS.slice(0, 10);
    const { sync, height, keys } = startSync({
      a: (question, signal) => honestFrames(blocks, question, signal),
    });
    sync.syncTo(30, keys);
    await eventually('all available blocks are applied', () => height() === 9);
    expect(sync.target).toBe(30);
    blocks.push(...CHAIN_BLOCKS.slice(10, 31));
    await eventually('the remaining blocks are applied', () => height() === 30);
  });

  it('skips blocks that consensus has finalised in the meantime', async () => {
    const { sync, state, height, failures, keys } = startSync({ a: honest() });
    sync.syncTo(40, keys);
    await eventually('some blocks are applied', () => height() >= 5);
    state.head = CHAIN_BLOCKS[Math.min(height() + 3, 40 + SYNC_EXTRA_BLOCKS)]!;
    await eventually('all blocks are applied', () => height() === 40 + SYNC_EXTRA_BLOCKS);
    expect(failures).toEqual([]);
  });

  it('applies nothing after stop', async () => {
    const { sync, height, keys } = startSync({ silent });
    sync.syncTo(10, keys);
    await wait(20);
    sync.stop();
    await wait(20);
    expect(height()).toBe(0);
  });
});

describe('fetching a block by id', () => {
  const wanted = CHAIN_BLOCKS[42]!;
  const id = blockId(wanted.header);

  it('asks the peers that should have it first, then all others', async () => {
    const { sync, askedPeers, keys } = startSync({ a: honest(), holder: honest(CHAIN_BLOCKS.slice(0, 50)) });
    expect(await sync.fetch(id, [keys[1]!])).toEqual([identified(wanted)]);
    expect(askedPeers).toEqual(['holder']);
    expect(await sync.fetch(blockId(CHAIN_BLOCKS[60]!.header), [keys[1]!])).toEqual([identified(CHAIN_BLOCKS[60]!)]);
  });

  it('refuses another block or another body', async () => {
    const other: Answer = async function* () {
      yield ok(encode(certifiedBlock, { block: FORK_BLOCKS[42]!, certificate: null }));
    };
    const { sync, failures, keys } = startSync({ other, garbage, honest: honest() });
    expect(await sync.fetch(id, keys)).toEqual([identified(wanted)]);
    expect(failures).toEqual(['other lied', 'garbage lied']);
    const { header } = CHAIN_BLOCKS[43]!;
    const bodiless = { header: { ...header, transactionsRoot: ZERO }, transactions: [] };
    const bent = startSync({ a: honest([bodiless]) });
    expect(await bent.sync.fetch(blockId(bodiless.header), bent.keys)).toEqual([]);
    expect(bent.failures).toEqual(['a lied']);
  });

  it('sends one request per block, and a bounded number in total', async () => {
    const { sync, askedPeers, keys } = startSync({ silent });
    const first = sync.fetch(id, keys);
    expect(sync.fetch(id, keys)).toBe(first);
    const all = Array.from({ length: 500 }, (_, i) => sync.fetch(blockId(CHAIN_BLOCKS[i + 100]!.header), keys));
    await wait(10);
    expect(askedPeers.length).toBeLessThanOrEqual(64);
    sync.stop();
    expect((await Promise.all(all)).flat()).toEqual([]);
  });

  it('resolves to an empty list when no peer has the block', async () => {
    const { sync, keys } = startSync({ empty, refusing });
    expect(await sync.fetch(id, keys)).toEqual([]);
  });
});

describe('the sync server', () => {
  const ask = async (question: Bytes, source = sourceOf(CHAIN_BLOCKS)): Promise<number> => {
    let count = 0;
    for await (const _ of answerSync(source, question, new AbortController().signal, testScheduler())) count += 1;
    return count;
  };

  it('limits the blocks of a response, and answers malformed requests with nothing', async () => {
    expect(await ask(encode(syncQuestion, { type: 'range', from: 0, count: SYNC_RANGE_BLOCKS_MAX }))).toBe(
      SYNC_RANGE_BLOCKS_MAX,
    );
    expect(await ask(encode(syncQuestion, { type: 'range', from: HEAD - 4, count: 100 }))).toBe(5);
    expect(await ask(encode(syncQuestion, { type: 'range', from: HEAD + 1, count: 100 }))).toBe(0);
    expect(await ask(encode(syncQuestion, { type: 'block', id: ZERO }))).toBe(0);
    expect(await ask(new Uint8Array(0))).toBe(0);
    expect(await ask(new Uint8Array(50).fill(255))).toBe(0);
    // A range of zero blocks, and one above the limit.
    expect(await ask(Uint8Array.of(1, 0, 0))).toBe(0);
    expect(await ask(Uint8Array.of(1, 0, 0xff, 0x7f))).toBe(0);
  });

  it('answers a branch request with one message: the block and its ancestors, highest first', async () => {
    const id = blockId(CHAIN_BLOCKS[40]!.header);
    const heightsOf = async (count: number, source = sourceOf(CHAIN_BLOCKS)): Promise<number[][]> => {
      const messages: number[][] = [];
      const question = encode(syncQuestion, { type: 'branch', id, count });
      for await (const bytes of answerSync(source, question, new AbortController().signal, testScheduler())) {
        const decoded = decode(branch, bytes);
        messages.push(decoded.ok ? decoded.value.map(each => each.block.header.height) : []);
      }
      return messages;
    };
    expect(await heightsOf(3)).toEqual([[40, 39, 38]]);
    expect(await heightsOf(SYNC_BRANCH_BLOCKS_MAX)).toEqual([Array.from({ length: 32 }, (_, i) => 40 - i)]);
    expect(await heightsOf(3, sourceOf(CHAIN_BLOCKS.slice(0, 40)))).toEqual([]);
    expect(await heightsOf(3, sourceOf([...CHAIN_BLOCKS.slice(0, 39), ...CHAIN_BLOCKS.slice(40)]))).toEqual([[40]]);
  });

  it('shares one time slice among all requests, however many peers ask', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    let read = 0;
    const { blockBytes } = sourceOf(CHAIN_BLOCKS);
    /** Each read takes one millisecond. */
    const slowly = <T>(value: T): T => {
      vi.advanceTimersByTime(1);
      read++;
      return value;
    };
    const snapshots: SnapshotSource = {
      manifest: () => null,
      async *chunks() {},
      header: height => slowly(CHAIN_BLOCKS[height]!),
      blockBytes: height => slowly(blockBytes(height)),
    };
    const scheduler = createScheduler();
    async function readAnswer(question: SyncQuestion): Promise<void> {
      const source = { ...sourceOf([]), snapshots };
      const request = encode(syncQuestion, question);
      for await (const _ of answerSync(source, request, new AbortController().signal, scheduler, 'acme'));
    }
    const answers = Array.from({ length: 8 }, (_, i) =>
      readAnswer(i % 2 ? { type: 'headers', below: 50 } : { type: 'bodies', from: 1, count: 50 }),
    );
    let most = 0;
    for (let before = 0; read < 8 * 50; before = read) {
      await turn();
      most = Math.max(most, read - before);
    }
    await Promise.all(answers);
    expect(most).toBeLessThan(20);
  });

  it('gives a member with many requests no more turns than one with a single request', async () => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const scheduler = createScheduler();
    const question = encode(syncQuestion, { type: 'range', from: 1, count: 50 });
    const reads: string[] = [];
    async function readAnswer(member: string): Promise<void> {
      const blockBytes = () => {
        vi.advanceTimersByTime(10);
        reads.push(member);
        return new Uint8Array(1);
      };
      const source = { blockBytes, certificate: () => null };
      for await (const _ of answerSync(source, question, new AbortController().signal, scheduler, member));
    }
    await Promise.all([...new Array(20).fill('many'), 'single'].map(readAnswer));
    expect(reads.lastIndexOf('single')).toBeLessThan(3 * 50);
  });

  it('serves single blocks without waiting for peers that download ranges', async () => {
    const scheduler = createScheduler();
    vi.spyOn(scheduler.slicesOf('peerDownload'), 'shouldYield').mockReturnValue(true);
    vi.spyOn(scheduler.slicesOf('peerDownload'), 'nextSlice').mockRejectedValue(new Error('it waits'));
    const id = blockId(CHAIN_BLOCKS[40]!.header);
    for (const request of [{ type: 'block', id } as const, { type: 'branch', id, count: 2 } as const]) {
      const question = encode(syncQuestion, request);
      const answer = answerSync(sourceOf(CHAIN_BLOCKS), question, new AbortController().signal, scheduler, 'acme');
      expect((await answer.next()).done).toBe(false);
    }
  });

  it.each([
    ['8 MiB on a fast line', 0, 17],
    ['2 MiB on a slow line', SYNC_RANGE_MS, 5],
    ['what the line takes in a limited time', SYNC_RANGE_MS / 10, 10],
  ])('limits a response to %s', async (_, msPerBlock, blocks) => {
    vi.useFakeTimers({ toFake: ['performance'] });
    onTestFinished(() => void vi.useRealTimers());
    const large = new Uint8Array(500_000);
    const source = { blockBytes: () => large, certificate: () => null };
    const question = encode(syncQuestion, { type: 'range', from: 0, count: 100 });
    let count = 0;
    for await (const _ of answerSync(source, question, new AbortController().signal, createScheduler(), 'acme')) {
      vi.advanceTimersByTime(msPerBlock);
      count++;
    }
    expect(count).toBe(blocks);
  });
});

describe('over the network', () => {
  it('syncs a chain and fetches a block from real nodes', async () => {
    const server = await startNode('server', {
      handlers: {
        request: (question, _from, signal) => answerSync(sourceOf(CHAIN_BLOCKS), question, signal, testScheduler()),
      },
    });
    const client = await startNode('client', { peers: [server.address] });
    await eventually('connected', () => client.network.peers().length === 1);
    const state: { head: Block } = { head: CHAIN_BLOCKS[0]! };
    const requestedAt: Height[] = [];
    const sync = createSyncClient({
      peers: () => client.network.peers().map(peer => peer.key),
      memberOf: peer => peer,
      limitsAbove: () => null,
      request(...request) {
        requestedAt.push(state.head.header.height);
        return client.network.request(...request);
      },
      height: () => state.head.header.height,
      async apply({ block: next }) {
        if (next.header.parent !== blockId(state.head.header)) return 'bad';
        if (next.header.height === 1) await eventually('the next range is prefetched', () => requestedAt.length === 2);
        state.head = next;
        return 'ok';
      },
      fatal,
    });
    running.push(sync);
    sync.setPeerHeight(server.key, HEAD);
    await eventually('synced', () => state.head.header.height === HEAD);
    expect(requestedAt).toEqual([0, 0]);
    expect(await sync.fetch(blockId(CHAIN_BLOCKS[7]!.header), [server.key])).toEqual([identified(CHAIN_BLOCKS[7]!)]);
  });
});
