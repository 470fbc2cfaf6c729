/** Sends a publication. Each step looks at the ledger first, so it can be repeated at any point. */
import { sha256Hex } from '#crypto';
import type { FinalReceipt } from '../../../client/api.ts';
import { fetchEntries } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { BatchSender, operationCapacity } from '../../../client/transactions/batches.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Fault, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { publish } from '../rules/publish.ts';
import { PART_BYTES_MAX, parts } from '../rules/state.ts';
import { store } from '../rules/store.ts';
import type { Creation } from '../rules/vouching.ts';
import type { Files } from './prepare.ts';

/** Two of these fit into a transaction of the default size. */
const PART_BYTES = PART_BYTES_MAX - 1_024;
const OPERATION_BYTES = 64;

export interface Upload {
  readonly contract: Hex;
  readonly files: Files;
  readonly creation: Creation | null;
  send(operations: readonly Operation[]): Promise<Result<FinalReceipt, Fault>>;
  /** Called before each transaction. */
  onProgress?(sent: number, total: number): void;
}

/** Returns the outcome of the last transaction. */
export async function upload(rpc: Rpc, given: Upload): Promise<Result<FinalReceipt, Fault>> {
  const { contract, files, creation, send, onProgress } = given;
  const capacity = operationCapacity(unwrap(await rpc.call('chain_getStatus', {})).limits);
  const partBytes = Math.min(PART_BYTES, capacity.bytesMax - OPERATION_BYTES);
  const contents = new Map<Hash, Bytes>();
  function split(file: Bytes): Hash[] {
    return Array.from({ length: Math.ceil(file.length / partBytes) }, (_, at) => {
      const part = file.subarray(at * partBytes, (at + 1) * partBytes);
      const id = sha256Hex(part);
      contents.set(id, part);
      return id;
    });
  }
  const last = operationOf(publish, {
    contract,
    metadata: split(files.metadata),
    sources: files.sources.map(split),
    creation,
  });
  const stored = await fetchEntries(rpc, parts, [...contents.keys()]);
  const missing = [...contents].filter(([id]) => stored.get(id) === null);
  const items = [...missing.map(([, part]) => operationOf(store, { part })), last].map(operation => ({ operation }));
  const sender = new BatchSender(capacity, batch => send(batch.map(({ operation }) => operation)));
  for (let sent = 0; ;) {
    onProgress?.(sent, items.length);
    const { batch, outcome } = await sender.sendFirst(items.slice(sent));
    sent += batch.length;
    if (!outcome.ok || sent === items.length) return outcome;
  }
}
