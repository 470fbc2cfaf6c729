import { once } from 'node:events';
import { expect } from 'vitest';
import { blockId } from '../../../../../ledger/crypto/ids.ts';
import { buildFinality } from '../../../../../ledger/proof/build.ts';
import { manifest } from '../../../../../ledger/snapshot.ts';
import { type ChunkEntries, chunkFinder, cutTree } from '../../../../../ledger/state/outline.ts';
import { treeFrom, treeRoot } from '../../../../../ledger/state/tree.ts';
import { block as blockCodec, HIGHEST_BLOCK_LIMITS } from '../../../../../ledger/types/block.ts';
import type { Bytes } from '../../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../../../ledger/types/certificate.ts';
import { decodeTrusted, encode } from '../../../../../ledger/types/codec.ts';
import { err, ok, type Result } from '../../../../../ledger/types/errors.ts';
import type { Height, MemberId, PublicKey } from '../../../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../../../ledger/types/support/coroutine.ts';
import type { RequestFailure } from '../../../../../node/network/requests.ts';
import { openBlockStore } from '../../../../../node/storage/block-store.ts';
import { BUCKET } from '../../../../../node/storage/level/database-keys.ts';
import { openLevel } from '../../../../../node/storage/level/level.ts';
import { FINAL, readMeta, SNAPSHOT_BASE } from '../../../../../node/storage/metadata.ts';
import { installSnapshot, type SnapshotStage, withStage } from '../../../../../node/storage/snapshot-stage.ts';
import { chunkEntries, type SyncQuestion, syncQuestion } from '../../../../../node/sync/messages.ts';
import { answerSync, type SnapshotSource } from '../../../../../node/sync/server.ts';
import { fetchSnapshot, type SnapshotFetchPorts } from '../../../../../node/sync/snapshot/fetch.ts';
import { testScheduler } from '../../../../support/scheduler.ts';
import { makeChain, setOf, stateKey } from '../../../ledger/proof/proof-chain.ts';

const LENGTH = 12;
export const LIMITS = { ...HIGHEST_BLOCK_LIMITS, windowMs: 3_000 };

export const chain = makeChain({
  length: LENGTH,
  validators: setOf({ a: 1, b: 1, c: 1, d: 1 }),
  changes: new Map([[5, setOf({ b: 1, c: 1, d: 1, e: 1 })]]),
});

function entriesAt(height: Height): ChunkEntries {
  const { tree } = chain.block(height);
  const keys = Array.from({ length: 200 }, (_, i) => stateKey(i));
  return keys.flatMap(key => {
    const value = tree.get(key);
    return value === null ? [] : [[key, value] as const];
  });
}

export const cutAt = (height: Height, bytesMax: number) =>
  runToCompletion(cutTree(chain.block(height).tree, bytesMax))!;

/** The data of an honest peer that offers a snapshot of `height`. */
export function honest(height: Height, chunkBytesMax = 500): SnapshotSource {
  const { outline: state, chunks } = cutAt(height, chunkBytesMax);
  const find = chunkFinder(chunks);
  const headerAt = (at: Height) => (at === 0 ? chain.block(1).parent : chain.block(at).header);
  return {
    manifest: () => encode(manifest, { finality: buildFinality(chain.evidence(height)), state }),
    async *chunks(of, first, count) {
      if (of !== height) return;
      for (let index = first; index < first + count; index++)
        for (const entry of entriesAt(height)) if (find([entry])[0] === index) yield encode(chunkEntries, [entry]);
    },
    header: at => (at <= LENGTH ? { header: headerAt(at) } : null),
    blockBytes(at) {
      const { header, transactions } = chain.block(at);
      return encode(blockCodec, { header, transactions });
    },
  };
}

/**
 * Changes a frame of a response. `cut`: the connection is lost. `end`: the response ends before this frame. `silent`:
 * nothing more arrives.
 */
export type Tamper = (question: SyncQuestion, frame: Bytes, index: number) => Bytes | 'cut' | 'end' | 'silent';

export interface Peer {
  readonly source: SnapshotSource;
  readonly tamper?: Tamper;
}

interface Run {
  readonly height: Height | null;
  readonly failures: { readonly peer: string; readonly outcome: string; readonly what: string }[];
  /** All requests with the peer they were sent to. */
  readonly requests: readonly (readonly [peer: string, question: SyncQuestion, bytesMax?: number | undefined])[];
}

export async function run(
  directory: string,
  peers: Readonly<Record<string, Peer>>,
  changed: (stage: SnapshotStage) => Partial<SnapshotFetchPorts> = () => ({}),
): Promise<Run> {
  const failures: Run['failures'] = [];
  const requests: Run['requests'][number][] = [];
  async function* request(
    name: string,
    bytes: Bytes,
    signal: AbortSignal,
    onBytes: (bytes: number) => void,
    bytesMax?: number,
  ): AsyncGenerator<Result<Bytes, RequestFailure>> {
    const { source: snapshots, tamper } = peers[name]!;
    const question = decodeTrusted(syncQuestion, bytes);
    requests.push([name, question, bytesMax]);
    let index = 0;
    for await (const frame of answerSync(
      { blockBytes: () => null, certificate: () => null, snapshots },
      bytes,
      signal,
      testScheduler(),
    )) {
      const sent = tamper?.(question, frame, index++) ?? frame;
      if (sent === 'cut') return void (yield err('REQUEST_CUT'));
      if (sent === 'end') return;
      if (sent === 'silent')
        return void (yield await once(signal, 'abort').then(() => err('REQUEST_ABORTED' as const)));
      onBytes(sent.length);
      yield signal.aborted ? err('REQUEST_ABORTED') : ok(sent);
    }
  }
  const ports: Omit<SnapshotFetchPorts, 'stage'> = {
    genesis: chain.genesis,
    rule: BYZANTINE_COMMIT,
    limits: LIMITS,
    heightMin: () => 2,
    async checkSpace() {},
    fetchStarted() {},
    fetchFailed() {},
    request,
    peers: () => Object.keys(peers) as PublicKey[],
    memberOf: peer => peer.split(' ')[0] as MemberId,
    progress: { chunks() {}, headers() {}, bodies() {} },
    peerFailed: it => void failures.push(it),
    signal: AbortSignal.timeout(30_000),
  };
  const height = await withStage(directory, chain.genesis.genesisId, stage =>
    fetchSnapshot({ ...ports, stage, ...changed(stage) }),
  );
  return { height, failures, requests };
}

/**
 * Installs the snapshot and checks the state at `height`, all headers below and the blocks of the deduplication window.
 */
export async function expectInstalled(directory: string, height: Height): Promise<void> {
  await installSnapshot(directory);
  const level = await openLevel(`${directory}/level`);
  const { header } = chain.block(height);
  expect(readMeta(level, FINAL)).toEqual({ height, id: blockId(header), logged: 0 });
  expect(readMeta(level, SNAPSHOT_BASE)).toEqual({ height, id: blockId(header) });
  const entries: (readonly [string, Bytes])[] = [];
  for await (const page of level.scanTexts(BUCKET.state)) entries.push(...page);
  expect(treeRoot(treeFrom(entries))).toBe(header.stateRoot);
  const blocks = openBlockStore(level, () => height + 1);
  for (let at = 1; at <= height; at++) expect(blocks.header(at)!.header).toEqual(chain.block(at).header);
  expect(blocks.header(0)!.header).toEqual(chain.block(1).parent);
  for (let at = height - 3; at <= height; at++)
    expect(blocks.block(at)!.transactions.map(each => each.id)).toEqual(
      chain.block(at).transactions.map(each => each.id),
    );
  expect(blocks.block(height - 4)).toBeNull();
  expect(blocks.certificate(height)).not.toBeNull();
  expect(blocks.certificate(5)).not.toBeNull();
  await level.close();
}

export const requestedChunks = ({ requests }: Run): number[] =>
  requests.flatMap(([, each]) => {
    if (each.type === 'chunks') return Array.from({ length: each.count }, (_, i) => each.index + i);
    return each.type === 'chunk' ? [each.index] : [];
  });
