/** The code of a verification thread: answers each batch in order, with one message. */
import { parentPort } from 'node:worker_threads';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { type CheckResult, checkClaims } from './claims.ts';

/** A batch of claims, in a form that is cheap to copy between threads. */
export interface Batch {
  /** The key of each claim. */
  readonly keys: readonly PublicKey[];
  readonly areCofactored: readonly boolean[];
  /** The message and the signature of each claim, concatenated. */
  readonly bytes: Bytes;
  /** The lengths of these messages and signatures in bytes: two for each claim. */
  readonly lengths: readonly number[];
}

/** A verdict for each claim of a batch, in order. The first answer is empty and says that the thread is ready. */
export type Answer = readonly CheckResult[];

function verdictsOn({ keys, areCofactored, bytes, lengths }: Batch): Answer {
  let at = 0;
  const cut = (length: number): Bytes => {
    at += length;
    return bytes.subarray(at - length, at);
  };
  return checkClaims(
    keys.map((key, i) => ({
      key,
      message: cut(lengths[2 * i]!),
      signature: cut(lengths[2 * i + 1]!),
      isCofactored: areCofactored[i]!,
    })),
  );
}

parentPort!.on('message', (batch: Batch) => parentPort!.postMessage(verdictsOn(batch)));
parentPort!.postMessage([] satisfies Answer);
