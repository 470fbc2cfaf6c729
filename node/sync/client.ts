/**
 * Hosts the block sync state machine (`sync.ts`) in a node: performs its effects with real requests and timers and the
 * real ledger.
 */
import type { IdentifiedBlock } from '../../ledger/types/block.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type Decoder, decode, encode } from '../../ledger/types/codec.ts';
import type { Result } from '../../ledger/types/errors.ts';
import type { BlockId, Height, Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { Network } from '../network/network.ts';
import type { OnBytes, RequestFailure } from '../network/requests.ts';
import { type CertifiedBlock, type SyncQuestion, syncQuestion } from './messages.ts';
import type { MemberOf } from './peer-scores.ts';
import { SYNC_FRAME_TIMEOUT_MS } from './request.ts';
import type { ApplyVerdict, LimitsAbove, RequestId, SyncEffect, SyncEvent } from './state.ts';
import { createSync } from './sync.ts';

type EffectOf<Type extends SyncEffect['type']> = Extract<SyncEffect, { type: Type }>;

export interface SyncClientOptions {
  /** The connected peers. */
  peers(): readonly PublicKey[];
  readonly memberOf: MemberOf;
  /** A block that exceeds them is not found. */
  readonly limitsAbove: LimitsAbove;
  readonly request: Network['request'];
  /** The final height of this node's ledger. */
  height(): Height;
  /** Verifies the certificate of a block, executes the block and appends it to the ledger. */
  apply(block: CertifiedBlock, from: PublicKey): Promise<ApplyVerdict>;
  progress?(height: Height, target: Height): void;
  /** A peer stalled or sent invalid data. */
  peerFailed?(effect: EffectOf<'peer-failed'>): void;
  /** An invariant is broken: the node must stop. */
  fatal(error: unknown): void;
}

export interface SyncClient {
  /** Syncs to `height`, which consensus has proved to exist. `from`: the peers that should have it. */
  syncTo(height: Height, from: readonly PublicKey[]): void;
  /** Records the height that a peer claims to be at. */
  setPeerHeight(peer: PublicKey, height: Height): void;
  /** The peer has disconnected. */
  peerDown(peer: PublicKey): void;
  /**
   * Fetches a block by id, with up to `count - 1` of its ancestors (`count` is 1 by default). Resolves to the blocks,
   * highest first, or to an empty list if no peer has the block. Asks the peers in `from` first, then all others. A
   * second call for the same block while the first is pending adds its `from` and gets the same result.
   */
  fetch(id: BlockId, from: readonly PublicKey[], count?: number): Promise<readonly IdentifiedBlock[]>;
  /** The height that sync is heading for; null if the ledger is up to date. */
  readonly target: Height | null;
  /** Requests no further ranges until {@link resume}. Pending ranges continue. */
  pause(): void;
  resume(): void;
  stop(): void;
}

/**
 * Asks a question whose response has one message, and decodes that; null if it is malformed, or there is none in time.
 * A node answers a question that it does not know with none.
 */
export async function askOnce<T>(
  request: Network['request'],
  peer: PublicKey,
  question: SyncQuestion,
  decoder: Decoder<T>,
  timeoutMs: Millis = SYNC_FRAME_TIMEOUT_MS,
): Promise<T | null> {
  for await (const frame of request(peer, encode(syncQuestion, question), AbortSignal.timeout(timeoutMs))) {
    const answer = frame.ok ? decode(decoder, frame.value) : frame;
    return answer.ok ? answer.value : null;
  }
  return null;
}

/** A response that is being read. */
interface PendingResponse {
  readonly frames: AsyncIterator<Result<Bytes, RequestFailure>>;
  readonly abort: AbortController;
}

/** Sends requests, and posts each frame of their responses when it is asked for. */
function createResponses({ request, fatal }: SyncClientOptions, post: (event: SyncEvent) => void) {
  const responses = new Map<RequestId, PendingResponse>();

  function ask({ request: id, peer, question }: EffectOf<'ask'>): void {
    const abort = new AbortController();
    const onBytes: OnBytes = (bytes, frameCount) => post({ type: 'received', request: id, bytes, frameCount });
    const frames = request(peer, encode(syncQuestion, question), abort.signal, onBytes)[Symbol.asyncIterator]();
    responses.set(id, { frames, abort });
    read(id);
  }

  function read(id: RequestId): void {
    const response = responses.get(id);
    response?.frames.next().then(item => {
      if (!responses.has(id)) return;
      if (!item.done && item.value.ok) return post({ type: 'frame', request: id, bytes: item.value.value });
      close(id);
      post({ type: 'ended', request: id, failure: item.done || item.value.ok ? null : item.value.error });
    }, fatal);
  }

  function close(id: RequestId): void {
    const response = responses.get(id);
    responses.delete(id);
    response?.abort.abort();
    response?.frames.return?.().catch(fatal);
  }

  return { ask, read, close };
}

export function createSyncClient(options: SyncClientOptions): SyncClient {
  const { peers, height, apply, fatal } = options;
  const sync = createSync(options.memberOf, options.limitsAbove);
  const { ask, read, close } = createResponses(options, post);
  const fetches = new Map<BlockId, PromiseWithResolvers<readonly IdentifiedBlock[]>>();
  const events: SyncEvent[] = [];
  let timer: NodeJS.Timeout | undefined;
  let running = false;

  /** Queues an event. Performs all effects of one event before it handles the next. */
  function post(event: SyncEvent): void {
    events.push(event);
    if (running) return;
    running = true;
    try {
      for (let next = events.shift(); next; next = events.shift()) {
        const view = { now: performance.now(), height: height(), peers: peers() };
        for (const effect of sync.step(view, next)) perform(effect);
      }
    } catch (error) {
      fatal(error);
    } finally {
      running = false;
    }
  }

  function perform(effect: SyncEffect): void {
    switch (effect.type) {
      case 'ask':
        ask(effect);
        break;
      case 'next':
        read(effect.request);
        break;
      case 'cancel':
        close(effect.request);
        break;
      case 'apply':
        apply(effect.block, effect.from).then(verdict => post({ type: 'verdict', verdict }), fatal);
        break;
      case 'found':
        fetches.get(effect.id)?.resolve(effect.blocks);
        fetches.delete(effect.id);
        break;
      case 'progress':
        options.progress?.(effect.height, effect.target);
        break;
      case 'peer-failed':
        options.peerFailed?.(effect);
        break;
      case 'timer':
        clearTimeout(timer);
        if (effect.after !== null) timer = setTimeout(() => post({ type: 'timeout' }), effect.after);
    }
  }

  return {
    syncTo: (target, from) => post({ type: 'proven', height: target, from }),
    setPeerHeight: (peer, claimed) => post({ type: 'claimed', peer, height: claimed }),
    peerDown: peer => post({ type: 'disconnected', peer }),
    fetch(id, from, count = 1) {
      const fetching = fetches.getOrInsertComputed(id, () => Promise.withResolvers());
      post({ type: 'wanted', id, from, count });
      return fetching.promise;
    },
    get target() {
      return sync.target(height());
    },
    pause: () => post({ type: 'paused' }),
    resume: () => post({ type: 'resumed' }),
    stop: () => post({ type: 'stopped' }),
  };
}
