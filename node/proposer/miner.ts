/**
 * Searches for proof-of-work nonces in a worker thread. A search uses a whole processor core and would block the event
 * loop. There is one search at a time. The thread starts with the first one.
 */
import { extname } from 'node:path';
import { Worker } from 'node:worker_threads';
import type { JobId } from '../../consensus/core.ts';
import { blockId } from '../../ledger/crypto/ids.ts';
import { assert } from '../../ledger/types/assert.ts';
import { concatBytes } from '../../ledger/types/bytes.ts';
import { encode } from '../../ledger/types/codec.ts';
import { tagPrefix } from '../../ledger/types/domain-tags.ts';
import { type Header, header as headerCodec } from '../../ledger/types/header.ts';
import type { BlockId } from '../../ledger/types/ids.ts';
import { NONCE_BYTES } from '../../ledger/types/work/seal.ts';
import type { FoundNonce, NonceSearch } from './mining-worker.ts';

export interface MinedHeader {
  readonly id: BlockId;
  readonly header: Header;
}

export interface Miner {
  /**
   * Searches for a nonce with which the block id, as a number, is at most `target`. The nonce is at the end of the
   * header's seal. Resolves to null if the search was cancelled or replaced by another one. Rejects if the thread
   * fails.
   */
  search(job: JobId, header: Header, target: bigint): Promise<MinedHeader | null>;
  /** Cancels the search of this job, if it is the current one. */
  cancel(job: JobId): void;
  /** Cancels the search and stops the thread. */
  stop(): Promise<void>;
}

interface PendingSearch {
  readonly job: JobId;
  readonly number: number;
  readonly header: Header;
  resolve(found: MinedHeader | null): void;
  reject(error: unknown): void;
}

/** The worker's file has the same extension as this one: `.ts` in the sources, `.js` in the compiled program. */
const WORKER = new URL(`./mining-worker${extname(import.meta.filename)}`, import.meta.url);

export function createMiner(): Miner {
  let worker: Worker | null = null;
  let pending: PendingSearch | null = null;
  let searches = 0;
  let stopped = false;

  function startWorker(): Worker {
    const started = new Worker(WORKER);
    started.on('message', found);
    started.on('error', failed);
    // A search must not keep the process alive.
    started.unref();
    return started;
  }

  const sendCommand = (search: NonceSearch | null): void => worker?.postMessage(search);

  function found({ number, bytes }: FoundNonce): void {
    // The search may have been cancelled while the message was on its way.
    if (pending?.number !== number) return;
    const { header, resolve } = pending;
    pending = null;
    const seal = concatBytes(header.seal.subarray(0, -NONCE_BYTES), bytes.subarray(-NONCE_BYTES));
    const mined = { ...header, seal };
    resolve({ id: blockId(mined), header: mined });
  }

  function failed(error: unknown): void {
    pending?.reject(error);
    pending = null;
    worker = null;
  }

  function cancelSearch(): void {
    if (pending === null) return;
    const { resolve } = pending;
    pending = null;
    sendCommand(null);
    resolve(null);
  }

  return {
    search(job, header, target) {
      assert(header.seal.length >= NONCE_BYTES, 'a seal without room for a nonce');
      cancelSearch();
      if (stopped) return Promise.resolve(null);
      worker ??= startWorker();
      const number = searches++;
      const bytes = concatBytes(tagPrefix('quorate/block/1', header.chainId), encode(headerCodec, header));
      return new Promise((resolve, reject) => {
        pending = { job, number, header, resolve, reject };
        sendCommand({ number, bytes, target: target.toString(16).padStart(64, '0') });
      });
    },
    cancel(job) {
      if (pending?.job === job) cancelSearch();
    },
    async stop() {
      stopped = true;
      cancelSearch();
      await worker?.terminate();
      worker = null;
    },
  };
}
