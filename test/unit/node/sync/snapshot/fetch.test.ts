import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { blockId } from '../../../../../ledger/crypto/ids.ts';
import { manifest } from '../../../../../ledger/snapshot.ts';
import { chunkFinder } from '../../../../../ledger/state/outline.ts';
import { block as blockCodec } from '../../../../../ledger/types/block.ts';
import { type Bytes, utf8 } from '../../../../../ledger/types/bytes.ts';
import { decode, decodeTrusted, encode } from '../../../../../ledger/types/codec.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';
import { SNAPSHOT_CHUNK_ENTRIES_MAX, SNAPSHOT_FETCHES } from '../../../../../node/limits.ts';
import { openLevel } from '../../../../../node/storage/level/level.ts';
import { FINAL, putMeta, readMeta, SNAPSHOT_BASE } from '../../../../../node/storage/metadata.ts';
import { installSnapshot, type SnapshotStage } from '../../../../../node/storage/snapshot-stage.ts';
import { chunkEntries, headersBelow, type SyncQuestion } from '../../../../../node/sync/messages.ts';
import type { SnapshotSource } from '../../../../../node/sync/server.ts';
import {
  SNAPSHOT_HEDGE_MS,
  SNAPSHOT_PEER_TIMEOUT_MS,
  SNAPSHOT_RESPONSE_MS,
  SNAPSHOT_STALLS_MAX,
} from '../../../../../node/sync/snapshot/fetch.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { open } from '../../storage/fixtures.ts';

import {
  chain,
  cutAt,
  expectInstalled,
  honest,
  LIMITS,
  type Peer,
  requestedChunks,
  run,
  type Tamper,
} from './peers.ts';

test('downloads a complete snapshot', async () => {
  const directory = temporaryDirectory();
  expect(await run(directory, { peer: { source: honest(10) } })).toMatchObject({ height: 10, failures: [] });
  await expectInstalled(directory, 10);
});

test('allows only responses of chunks to be as large as a leaf of 16 journals', async () => {
  const { requests } = await run(temporaryDirectory(), { peer: { source: honest(10) } });
  for (const [, { type }, bytesMax = 0] of requests)
    expect(bytesMax > 16 * 4 * 2 ** 20, type).toBe(type === 'chunk' || type === 'chunks');
});

test('reports the progress of each part up to its end', async () => {
  const shares: Record<string, number> = {};
  const record = (part: string) => (done: number, total: number) => (shares[part] = done / total);
  await run(temporaryDirectory(), { peer: { source: honest(10) } }, () => ({
    progress: { chunks: record('chunks'), headers: record('headers'), bodies: record('bodies') },
  }));
  expect(shares).toEqual({ chunks: 1, headers: 1, bodies: 1 });
});

test.each([
  ['more and more chunks at once on a fast line, because each request takes round trips', 0, 2],
  ['single chunks on a slow line, where long responses would hold up the others', SNAPSHOT_RESPONSE_MS, 1],
])('requests %s', async (_, responseMs, most) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const source = honest(10);
  async function* chunks(...question: Parameters<SnapshotSource['chunks']>): AsyncGenerator<Bytes> {
    yield* source.chunks(...question);
    vi.advanceTimersByTime(responseMs);
  }
  const { height, requests } = await run(temporaryDirectory(), { peer: { source: { ...source, chunks } } });
  expect(height).toBe(10);
  expect(Math.max(...requests.map(([, each]) => (each.type === 'chunks' ? each.count : 1)))).toBe(most);
});

test.each<[string, Peer['tamper'], number]>([
  ['sends fewer chunks than it is asked for', undefined, 2],
  ['knows only the request for a single chunk', ({ type }, frame) => (type === 'chunks' ? 'end' : frame), 1],
])('downloads a snapshot from a peer that %s', async (_, tamper = (_, frame) => frame, countMax) => {
  const directory = temporaryDirectory();
  const source = honest(10);
  const chunks: SnapshotSource['chunks'] = (of, index, count) => source.chunks(of, index, Math.min(count, countMax));
  const peer = { source: { ...source, chunks }, tamper };
  expect(await run(directory, { peer })).toMatchObject({ height: 10, failures: [] });
  await expectInstalled(directory, 10);
});

test.each([
  ['more chunks than it is asked for', 0, 1],
  ['other chunks than it is asked for', 1, 0],
])('excludes a peer that sends %s', async (_, skipped, added) => {
  const source = honest(10);
  const chunks: SnapshotSource['chunks'] = (of, index, count) => source.chunks(of, index + skipped, count + added);
  const { height, failures } = await run(temporaryDirectory(), { liar: { source: { ...source, chunks } } });
  expect([height, failures]).toEqual([null, [{ peer: 'liar', outcome: 'lied', what: 'chunk' }]]);
});

test.each([
  [9, 10],
  [10, 10],
  [11, 11],
])(
  'if the database has reached height %i in the meantime, the next start continues from height %i',
  async (height, found) => {
    const directory = temporaryDirectory();
    await run(directory, { peer: { source: honest(10) } });
    const before = await openLevel(`${directory}/level`);
    const id = blockId(chain.block(height).header);
    await before.write(batch => putMeta(batch, FINAL, { height, id, logged: 3 }), true);
    await before.close();
    await installSnapshot(directory);
    const after = await openLevel(`${directory}/level`);
    expect(readMeta(after, FINAL)?.height).toBe(found);
    expect(readMeta(after, SNAPSHOT_BASE)).toEqual(
      height < 10 ? { height: 10, id: blockId(chain.block(10).header) } : null,
    );
    await after.close();
    expect(readdirSync(directory)).toEqual(['level']);
  },
);

test('does not download a snapshot below the minimum height', async () => {
  expect((await run(temporaryDirectory(), { peer: { source: honest(1) } })).height).toBeNull();
});

test('refuses a snapshot of a chain without the succession block that genesis.json names', async () => {
  const successions = [{ height: 3, block: blockId(chain.block(2).header), validators: [] }];
  const genesis = { ...chain.genesis, successions };
  const lied = { peer: 'a', outcome: 'lied', what: 'manifest' };
  expect(await run(temporaryDirectory(), { a: { source: honest(10) } }, () => ({ genesis }))).toMatchObject({
    height: null,
    failures: [lied],
  });
});

test.each(['chunk', 'bodies'])('drops a snapshot that block sync has overtaken during a request for %s', async type => {
  const directory = temporaryDirectory();
  let fetched = 0;
  const tamper: Tamper = (question, frame) => {
    if (question.type === type) fetched++;
    return frame;
  };
  const { height, failures, requests } = await run(directory, { peer: { source: honest(10), tamper } }, () => ({
    heightMin: () => (fetched > 0 ? 11 : 2),
  }));
  expect([height, failures]).toEqual([null, []]);
  expect(requests.some(([, each]) => each.type === 'headers')).toBe(type === 'bodies');
  expect(readdirSync(directory)).not.toContain('level.ready');
});

const LIES: readonly (readonly [what: SyncQuestion['type'], lie: string, tamper: Tamper])[] = [
  [
    'manifest',
    'of another state',
    (_, frame) => {
      const offered = decode(manifest, frame);
      if (!offered.ok) return frame;
      return encode(manifest, { ...offered.value, state: cutAt(3, 500).outline });
    },
  ],
  [
    'manifest',
    'with too few signatures',
    (_, frame) => {
      const offered = decode(manifest, frame);
      if (!offered.ok) return frame;
      const { finality } = offered.value;
      const { certificate } = finality.target;
      const fewer = { ...certificate, signatures: certificate.signatures.slice(1) };
      return encode(manifest, {
        ...offered.value,
        finality: { ...finality, target: { ...finality.target, certificate: fewer } },
      });
    },
  ],
  [
    'manifest',
    'with a missing change of the validator set',
    (_, frame) => {
      const offered = decode(manifest, frame);
      if (!offered.ok) return frame;
      return encode(manifest, { ...offered.value, finality: { ...offered.value.finality, changes: [] } });
    },
  ],
  [
    'chunks',
    'with another value',
    (_, frame, index) => {
      const entries = decode(chunkEntries, frame);
      if (!entries.ok || index > 0) return frame;
      return encode(
        chunkEntries,
        entries.value.map(([key]) => [key, utf8('a lie')] as const),
      );
    },
  ],
  [
    'chunks',
    'with an extra entry',
    (_, frame, index) => (index > 0 ? frame : Buffer.concat([frame, encode(chunkEntries, [['more', utf8('x')]])])),
  ],
  ['chunks', 'that do not decode', () => new Uint8Array([0xff])],
  ['chunks', 'that end in the middle of one', (_, frame, index) => (index > 0 ? 'end' : frame)],
  [
    'headers',
    'of another chain',
    (_, frame) => {
      const headers = decode(headersBelow, frame);
      if (!headers.ok) return frame;
      return encode(
        headersBelow,
        headers.value.map(each => ({ ...each, time: each.time + 1 })),
      );
    },
  ],
  ['headers', 'that are empty', () => encode(headersBelow, [])],
  [
    'bodies',
    'of another block',
    () => encode(blockCodec, { header: chain.block(2).header, transactions: chain.block(2).transactions }),
  ],
  [
    'bodies',
    'without its transactions',
    (question, frame) =>
      question.type === 'bodies'
        ? encode(blockCodec, { header: chain.block(question.from).header, transactions: [] })
        : frame,
  ],
];

describe('detects invalid data, excludes the peer, and downloads the rest from another one:', () => {
  test.each(LIES)('%s %s', async (what, _, tamper) => {
    const directory = temporaryDirectory();
    const liar: Peer = {
      source: honest(10),
      tamper: (question, frame, index) => (question.type === what ? tamper(question, frame, index) : frame),
    };
    const { height, failures, requests } = await run(directory, { liar, other: { source: honest(10) } });
    expect(height).toBe(10);
    expect(failures).toEqual([{ peer: 'liar', outcome: 'lied', what }]);
    const after = requests.findIndex(([peer]) => peer === 'other');
    expect(requests.slice(after).some(([peer]) => peer === 'liar')).toBe(false);
    await expectInstalled(directory, 10);
  });

  test('and fails if there is no other peer', async () => {
    const tamper: Tamper = (question, frame) => (question.type === 'chunks' ? new Uint8Array([1]) : frame);
    expect((await run(temporaryDirectory(), { liar: { source: honest(10), tamper } })).height).toBeNull();
  });
});

test.each(['blockTransactionsMax', 'blockBytesMax', 'transactionBytesMax'])(
  'excludes a peer that sends a block above the %s of genesis',
  async name => {
    const limits = { ...LIMITS, [name]: 0 };
    const { height, failures } = await run(temporaryDirectory(), { liar: { source: honest(10) } }, () => ({ limits }));
    expect([height, failures]).toEqual([null, [{ peer: 'liar', outcome: 'lied', what: 'bodies' }]]);
  },
);

test.each(['chunk', 'headers', 'bodies'] as const)(
  'treats a peer that no longer has the %s as stalled, and does not ask it endlessly',
  async what => {
    let times = 0;
    const tamper: Tamper = (question, frame) => {
      if (!question.type.startsWith(what)) return frame;
      if (++times > 2 * SNAPSHOT_FETCHES) throw new Error('asked again and again');
      return 'end';
    };
    const peers = { forgetful: { source: honest(10), tamper }, other: { source: honest(10) } };
    const { height, failures } = await run(temporaryDirectory(), peers);
    expect([height, failures]).toEqual([10, [{ peer: 'forgetful', outcome: 'stalled', what }]]);
  },
);

test('asks another member after a limited time if the nodes of one send slowly', async () => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const tamper: Tamper = (question, frame) => {
    const headers = decode(headersBelow, frame);
    if (question.type !== 'headers' || !headers.ok) return frame;
    vi.advanceTimersByTime(SNAPSHOT_PEER_TIMEOUT_MS / 2);
    return encode(headersBelow, headers.value.slice(0, 1));
  };
  const liar = { source: honest(10), tamper };
  const { height, requests } = await run(temporaryDirectory(), {
    liar,
    'liar too': liar,
    other: { source: honest(10) },
  });
  expect([height, [...new Set(requests.map(([peer]) => peer))]]).toEqual([10, ['liar', 'other']]);
});

test.each([
  ['putBody', ['performance', 'setTimeout', 'clearTimeout']],
  // The other requests for chunks go on receiving during the write, so their timers must not jump.
  ['putChunk', ['performance']],
] as const)('does not hold the time that its own disk takes against the peer: %s', async (write, faked) => {
  vi.useFakeTimers({ toFake: [...faked] });
  onTestFinished(() => void vi.useRealTimers());
  const slowly = (stage: SnapshotStage): SnapshotStage => ({
    ...stage,
    [write](...data: unknown[]) {
      vi.advanceTimersByTime(2 * SNAPSHOT_PEER_TIMEOUT_MS);
      return Reflect.apply(stage[write], stage, data);
    },
  });
  const outcome = await run(temporaryDirectory(), { peer: { source: honest(10) } }, stage => ({
    stage: slowly(stage),
  }));
  expect(outcome).toMatchObject({ height: 10, failures: [] });
});

test('does not wait for the other responses of a peer once one of them is a lie', async () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] });
  onTestFinished(() => void vi.useRealTimers());
  let responses = 0;
  const tamper: Tamper = ({ type }, frame) => {
    if (type !== 'chunk') return frame;
    return ++responses < SNAPSHOT_FETCHES ? 'silent' : Uint8Array.of(0xff);
  };
  const peers = { liar: { source: honest(10), tamper }, other: { source: honest(10) } };
  const { height, failures } = await run(temporaryDirectory(), peers);
  expect([height, failures]).toEqual([10, [{ peer: 'liar', outcome: 'lied', what: 'chunk' }]]);
});

test.each<[string, Record<string, string>, string]>([
  ['only that one is asked', { a: 'creates creates', b: '' }, 'a a a'],
  ['one more is asked if it takes too long', { a: 'creates delays creates', b: 'creates', c: '' }, 'a a b a b'],
  [
    'all are asked once three have taken too long',
    { a: 'delays', b: 'delays', c: 'delays', d: 'creates', e: '' },
    'a b c d e',
  ],
  ['the next is asked at once if it disconnects', { a: 'leaves', b: '' }, 'a b'],
  ['the next is asked at once if it fails', { a: 'creates fails', b: '' }, 'a a b'],
  ['one that has failed is asked again, as its chunks may be stored', { a: 'fails', b: 'creates', c: '' }, 'a b a'],
])('while a peer creates its snapshot, %s', async (_, scripts, order) => {
  vi.useFakeTimers({ toFake: ['performance'] });
  onTestFinished(() => void vi.useRealTimers());
  const connected = new Set(Object.keys(scripts));
  const peers = Object.entries(scripts).map(([name, script]) => {
    const steps = script.split(' ');
    const tamper: Tamper = (_, frame) => {
      const step = steps.shift();
      if (!step) return frame;
      if (step === 'delays') vi.advanceTimersByTime(SNAPSHOT_HEDGE_MS);
      if (step === 'leaves') connected.delete(name);
      return step === 'fails' ? 'cut' : 'end';
    };
    return [name, { source: honest(10), tamper }];
  });
  const { height, requests } = await run(temporaryDirectory(), Object.fromEntries(peers), () => ({
    peers: () => [...connected] as PublicKey[],
  }));
  const asked = requests.flatMap(([peer, { type }]) => (type === 'manifest' ? peer : []));
  expect([height, asked.join(' ')]).toEqual([10, order]);
});

test('continues the search while a peer creates its snapshot, although other peers abort every response', async () => {
  const source = honest(10);
  let isMade = false;
  const manifest = () => {
    const made = isMade ? source.manifest() : null;
    isMade = true;
    return made;
  };
  const liars = Array.from({ length: SNAPSHOT_STALLS_MAX }, (_, i) => [`liar ${i}`, { source, tamper: () => 'cut' }]);
  const peers = { ...Object.fromEntries(liars), other: { source: { ...source, manifest } } };
  expect((await run(temporaryDirectory(), peers)).height).toBe(10);
});

test.each([
  ['in one message', SNAPSHOT_CHUNK_ENTRIES_MAX + 1, 1],
  ['in many messages', SNAPSHOT_CHUNK_ENTRIES_MAX / 8, 9],
])('stops reading when a peer sends too many entries for a chunk, %s', async (_, count, framesMax) => {
  const source = honest(10);
  let sent = 0;
  async function* flood(): AsyncGenerator<Bytes> {
    for (let i = 0; i < 20; i++) {
      sent++;
      yield new Uint8Array(2 * count);
    }
  }
  const { height, failures } = await run(temporaryDirectory(), { liar: { source: { ...source, chunks: flood } } });
  expect(height).toBeNull();
  expect(failures).toEqual([{ peer: 'liar', outcome: 'lied', what: 'chunk' }]);
  expect(sent).toBeLessThanOrEqual(SNAPSHOT_FETCHES * framesMax);
});

test('lets other work run while it verifies a large chunk', async () => {
  let now = 0;
  // Every step uses up a time slice, however fast the machine is.
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => (now += 10));
  onTestFinished(() => clock.mockRestore());
  const order: string[] = [];
  async function* chunks(): AsyncGenerator<Bytes> {
    yield encode(
      chunkEntries,
      Array.from({ length: 10_000 }, (_, i) => [`${i}`, utf8('a lie')] as const),
    );
    setImmediate(() => order.push('other work'));
  }
  const source = { ...honest(10, Number.POSITIVE_INFINITY), chunks };
  await run(temporaryDirectory(), { liar: { source } }, () => ({ peerFailed: ({ outcome }) => order.push(outcome) }));
  expect(order).toEqual(['other work', 'lied']);
});

test('installs the correct state, whatever byte of the data one peer changes', async () => {
  await fc.assert(
    fc.property(fc.nat(40), fc.nat(), fc.integer({ min: 1, max: 255 }), async (which, at, flip) => {
      let frames = 0;
      const tamper: Tamper = (_, frame) => {
        if (frames++ !== which || frame.length === 0) return frame;
        const changed = frame.slice();
        changed[at % frame.length]! ^= flip;
        return changed;
      };
      const directory = temporaryDirectory();
      const { height } = await run(directory, { liar: { source: honest(9), tamper }, other: { source: honest(9) } });
      expect(height).toBe(9);
      await expectInstalled(directory, 9);
    }),
    { numRuns: 25 },
  );
});

describe('data from an earlier attempt', () => {
  test('is not downloaded again', async () => {
    const directory = temporaryDirectory();
    const { chunks } = cutAt(10, 500);
    const chunksOf = chunkFinder(chunks);
    // Each response of two chunks is cut after the first message of the second.
    const cut = new Set<SyncQuestion>();
    const tamper: Tamper = (question, frame) => {
      if (question.type !== 'chunks') return frame;
      if (cut.has(question)) return 'cut';
      if (chunksOf(decodeTrusted(chunkEntries, frame))[0]! > question.index) cut.add(question);
      return frame;
    };
    let stored = 0;
    const aborted = await run(directory, { peer: { source: honest(10), tamper } }, () => ({
      heightMin: () => (cut.size > 0 ? 11 : 2),
      progress: { chunks: () => stored++, headers() {}, bodies() {} },
    }));
    expect(aborted.height).toBeNull();
    expect(stored).toBeGreaterThan(SNAPSHOT_FETCHES);
    const again = await run(directory, { peer: { source: honest(10) } });
    expect(again.height).toBe(10);
    expect(requestedChunks(again).length).toBe(chunks.length - stored);
    await expectInstalled(directory, 10);
  });

  test('is discarded if it is damaged, and downloaded again', async () => {
    const directory = temporaryDirectory();
    const tamper: Tamper = (question, frame) => (question.type === 'headers' ? new Uint8Array([1]) : frame);
    await run(directory, { liar: { source: honest(10), tamper } });
    const staged = `${directory}/level.staged`;
    // Reopening moves the data from the log to a table file.
    await (await openLevel(staged)).close();
    for (const name of readdirSync(staged).filter(each => each.endsWith('.ldb'))) {
      const bytes = new Uint8Array(readFileSync(`${staged}/${name}`));
      bytes[bytes.length >> 1]! ^= 0x10;
      writeFileSync(`${staged}/${name}`, bytes);
    }
    expect((await run(directory, { peer: { source: honest(10) } })).height).toBe(10);
    await expectInstalled(directory, 10);
  });

  test('of an older snapshot is reused for the chunks that have not changed', async () => {
    const directory = temporaryDirectory();
    const tamper: Tamper = (question, frame) => (question.type === 'headers' ? new Uint8Array([1]) : frame);
    const first = await run(directory, { liar: { source: honest(9), tamper } });
    expect(first.height).toBeNull();
    const second = await run(directory, { peer: { source: honest(11) } });
    expect(second.height).toBe(11);
    expect(requestedChunks(second).length).toBeLessThan(requestedChunks(first).length);
    await expectInstalled(directory, 11);
  });

  test('of a newer snapshot leaves nothing in an older one that was completed instead', async () => {
    const directory = temporaryDirectory();
    const { genesisId } = chain.genesis;
    await (await open(directory, { genesisId })).close();
    const tamper: Tamper = (question, frame) => (question.type === 'bodies' ? new Uint8Array([1]) : frame);
    const peers = { liar: { source: honest(11), tamper }, peer: { source: honest(9) } };
    expect((await run(directory, peers)).height).toBe(9);
    const store = await open(directory, { genesisId });
    expect(store.final?.height).toBe(9);
    expect(store.header(10)).toBeNull();
    await store.close();
  });
});
