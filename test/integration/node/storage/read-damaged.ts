/** Reads stores that may be damaged. */
import assert from 'node:assert/strict';
import { MODULE_APIS } from '../../../../app/api.ts';
import { block as blockCodec } from '../../../../ledger/types/block.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { FaultError } from '../../../../ledger/types/errors.ts';
import { indexesOf } from '../../../../node/rpc/module-api.ts';
import { BLOB_BYTES_MIN } from '../../../../node/storage/level/level.ts';
import { openStore, type Store } from '../../../../node/storage/store.ts';
import { GENESIS, makeChain } from '../../../unit/node/storage/chain.ts';

export const { blocks, finals } = makeChain(60, { transactions: 30, payloadBytes: Math.ceil(BLOB_BYTES_MIN / 30) });

export const tryOpen = (directory: string): Promise<FaultError | Store> =>
  openStore(directory, { genesisId: GENESIS, indexes: indexesOf(MODULE_APIS), failed() {} }).catch(error => error);

/** Replays the store, and reads its 50 decided blocks. Returns whether they are all there, and throws at wrong data. */
export async function readBack(store: Store): Promise<string> {
  try {
    for (const { block } of store.recovered.replay) await store.commit(finals[block.header.height]!);
    await store.flush();
    const stored = blocks.slice(0, 50).map((_, height) => store.blockBytes(height));
    for (const [height, bytes] of stored.entries())
      assert(bytes === null || Buffer.compare(bytes, encode(blockCodec, blocks[height]!)) === 0, `block ${height}`);
    assert.deepEqual(store.receipts(49), finals[49]!.receipts);
    for await (const page of store.stateEntries()) assert(page.length > 0);
    assert.deepEqual(store.final, { height: 49, id: blocks[49]!.id });
    return stored.includes(null) ? 'incomplete' : 'whole';
  } catch (error) {
    if ((error as FaultError).code !== 'STORE_DAMAGED') throw error;
    return 'STORE_DAMAGED';
  } finally {
    await store.close().catch(() => {});
  }
}
