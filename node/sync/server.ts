/** Answers the requests of other nodes. The work for a request is proportional to the size of its response. */
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import type { Certificate } from '../../ledger/types/certificate.ts';
import { type Decoder, decode, decodeTrusted, encode } from '../../ledger/types/codec.ts';
import { compactBlock, compactOf } from '../../ledger/types/compact-block.ts';
import { type Header, header } from '../../ledger/types/header.ts';
import { type BlockId, type Height, height as heightCodec, type Millis, millis } from '../../ledger/types/ids.ts';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import type { Scheduler } from '../../server/scheduling/scheduler.ts';
import { SNAPSHOT_HEADERS_PER_FRAME, SYNC_RANGE_BYTES, SYNC_RANGE_BYTES_MAX, SYNC_RANGE_MS } from '../limits.ts';
import {
  blockTransactions,
  certifiedBlockBytes,
  hasBit,
  headersBelow,
  type SyncQuestion,
  syncQuestion,
} from './messages.ts';

/** The data that this node can serve. Requests for what it lacks get an empty response. */
export interface BlockSource {
  /** A final block by height, or a final or proposed block by id. null if this node does not have it. */
  blockBytes(at: Height | BlockId): Bytes | null;
  certificate(height: Height): Certificate | null;
  /** A proposed block, or the newest final one. null for others. */
  recentBlock?(id: BlockId): IdentifiedBlock | null;
  /** The response to a `peers` request. */
  peersAnswer?(): Bytes;
  readonly finalHeight?: (() => Height) | undefined;
  /** The response to a `progress` request; null unless this node votes. */
  progressAnswer?(): Bytes | null;
  /** null if the engine makes no certificates, because a snapshot could not be verified then. */
  readonly snapshots?: SnapshotSource | null;
}

export interface SnapshotSource {
  /** The manifest of the snapshot that this node currently offers; null if there is none yet. */
  manifest(): Bytes | null;
  /**
   * The messages of up to `count` whole chunks, from the one with this index upwards. None if this node does not offer
   * a snapshot at `height`.
   */
  chunks(height: Height, index: number, count: number): AsyncIterable<Bytes>;
  /** An encoded final block; null if this node does not have it. */
  blockBytes(height: Height): Bytes | null;
  /** The header of a final block; null if this node does not have it. */
  header(height: Height): { readonly header: Header } | null;
}

type Question<Type extends SyncQuestion['type']> = Extract<SyncQuestion, { readonly type: Type }>;

/**
 * The frames of the response to any question but those for chunks, which are read from a file. Yields null where there
 * is none yet, so that other work can run. {@link answerSync} limits their total size.
 */
export function* framesOf(source: BlockSource, question: SyncQuestion): Generator<Bytes | null, void> {
  const { snapshots } = source;
  switch (question.type) {
    case 'range':
      for (const [height, bytes] of blocksInRange(source, question))
        yield certifiedBlockBytes(bytes, source.certificate(height));
      break;
    case 'block': {
      const bytes = source.blockBytes(question.id);
      yield bytes && certifiedBlockBytes(bytes, null);
      break;
    }
    case 'branch':
      yield branchOf(source, question);
      break;
    case 'compact':
    case 'transactions':
      yield partOf(source.recentBlock?.(question.id) ?? null, question);
      break;
    case 'clock':
      yield encode(millis, Date.now());
      break;
    case 'height':
      yield source.finalHeight ? encode(heightCodec, source.finalHeight()) : null;
      break;
    case 'progress':
      yield source.progressAnswer?.() ?? null;
      break;
    case 'peers':
      yield source.peersAnswer?.() ?? null;
      break;
    case 'manifest':
      yield snapshots?.manifest() ?? null;
      break;
    case 'headers':
      if (snapshots) yield* headersOf(snapshots, question.below);
      break;
    case 'bodies':
      if (snapshots) for (const [, bytes] of blocksInRange(snapshots, question)) yield bytes;
  }
}

function partOf(block: IdentifiedBlock | null, question: Question<'compact' | 'transactions'>): Bytes | null {
  if (block === null) return null;
  if (question.type === 'compact') return encode(compactBlock, compactOf(block));
  const transactions = block.transactions.filter((_, index) => hasBit(question.indexes, index));
  return encode(blockTransactions, transactions.map(encodeTransaction));
}

/**
 * A block and its ancestors, as many as this node has and as fit into one message. null if it does not have the block.
 */
function branchOf({ blockBytes }: BlockSource, { id, count }: Question<'branch'>): Bytes | null {
  const blocks: Bytes[] = [];
  let size = 0;
  for (let next = id; blocks.length < count;) {
    const bytes = blockBytes(next);
    if (!bytes || (size > 0 && size + bytes.length > SYNC_RANGE_BYTES)) break;
    blocks.push(certifiedBlockBytes(bytes, null));
    size += bytes.length;
    next = decodeTrusted(headerFirst, bytes).parent;
  }
  return blocks.length > 0 ? concatBytes(...blocks) : null;
}

/** Reads the header at the start of an encoded block and skips the rest. */
const headerFirst: Decoder<Header> = {
  read(reader) {
    const first = header.read(reader);
    reader.view(reader.remaining);
    return first;
  },
};

/** The final blocks of a range, in order. Stops at the first block that this node does not have. */
function* blocksInRange(
  source: { blockBytes(height: Height): Bytes | null },
  { from, count }: Question<'range' | 'bodies'>,
): Generator<readonly [height: Height, bytes: Bytes], void> {
  for (let height = from; height < from + count; height++) {
    const bytes = source.blockBytes(height);
    if (!bytes) return;
    yield [height, bytes];
  }
}

/** Messages of headers below a height, highest first. Yields null after each header that is read. */
function* headersOf(source: SnapshotSource, below: Height): Generator<Bytes | null, void> {
  for (let top = below; top > 0; top -= SNAPSHOT_HEADERS_PER_FRAME) {
    const headers: Header[] = [];
    for (let height = top - 1; height >= Math.max(0, top - SNAPSHOT_HEADERS_PER_FRAME); height--) {
      const stored = source.header(height);
      if (!stored) return;
      headers.push(stored.header);
      yield null;
    }
    yield encode(headersBelow, headers);
  }
}

const LONG_RESPONSES: readonly SyncQuestion['type'][] = ['range', 'headers', 'bodies'];

const BULK_RESPONSES: readonly SyncQuestion['type'][] = [...LONG_RESPONSES, 'chunk', 'chunks'];

/** Whether a request comes from a node that catches up. No vote waits for the response. */
export function isBulk(request: Bytes): boolean {
  const question = decode(syncQuestion, request);
  return question.ok && BULK_RESPONSES.includes(question.value.type);
}

const isLongEnough = (bytes: number, elapsedMs: Millis): boolean =>
  bytes >= (elapsedMs < SYNC_RANGE_MS ? SYNC_RANGE_BYTES_MAX : SYNC_RANGE_BYTES);

/**
 * Yields the frames of the response to a request until `signal` aborts, which it does when the peer has disconnected.
 * None if the request is malformed. Lets other work run between two reads when the time slice of the scheduler is used
 * up: database reads are synchronous, so votes would otherwise wait for a whole response. The requests of one `member`
 * share a turn, or its many nodes could keep those of others from syncing.
 */
export async function* answerSync(
  source: BlockSource,
  request: Bytes,
  signal: AbortSignal,
  scheduler: Scheduler,
  member?: string,
): AsyncGenerator<Bytes> {
  const decoded = decode(syncQuestion, request);
  if (!decoded.ok) return;
  const question = decoded.value;
  if (question.type === 'chunk' || question.type === 'chunks') {
    yield* source.snapshots?.chunks(question.height, question.index, 'count' in question ? question.count : 1) ?? [];
    return;
  }
  const slices = scheduler.slicesOf(LONG_RESPONSES.includes(question.type) ? 'peerDownload' : 'peerMessage');
  const frames = framesOf(source, question);
  const began = performance.now();
  for (let sent = 0; !signal.aborted && !isLongEnough(sent, performance.now() - began);) {
    while (slices.shouldYield()) await slices.nextSlice({ caller: member });
    const { done, value } = frames.next();
    if (done) return;
    if (!value) continue;
    sent += value.length;
    yield value;
  }
}
