import { appendFileSync, readdirSync, rmSync, statSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import type { Bytes } from '../../../../../ledger/types/bytes.ts';
import { BUCKET, heightKey } from '../../../../../node/storage/level/database-keys.ts';
import { BLOB_BYTES_MIN, openLevel, UNDO_BLOCKS } from '../../../../../node/storage/level/level.ts';
import { LINUX } from '../../../../support/needs.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock, makeChain } from '../chain.ts';
import { open } from '../fixtures.ts';

const { blocks, finals } = makeChain(5, { transactions: 100, payloadBytes: Math.ceil(BLOB_BYTES_MIN / 100) });

describe('long values of blocks', () => {
  it('are stored in a file and read back unchanged, also after a restart', async () => {
    const directory = temporaryDirectory();
    let store = await open(directory);
    for (const [height, final] of finals.entries()) {
      await store.commit(final);
      await store.flush();
      if (height === 2) {
        await store.close();
        // What a crash can leave after the last value that LevelDB has a pointer to.
        appendFileSync(join(directory, 'level', 'blobs', 'blocks-0000000000'), 'half of a value');
        store = await open(directory);
      }
      for (const [at, block] of blocks.slice(0, height + 1).entries()) {
        expect(store.block(at)).toEqual(block);
        expect(store.receipts(at)).toEqual(finals[at]!.receipts);
      }
    }
    expect(readdirSync(join(directory, 'level', 'blobs'))).toEqual(['blocks-0000000000']);
    await store.close();
  });

  it('of undo records are deleted with old blocks', async () => {
    const directory = temporaryDirectory();
    const store = await open(directory);
    const state = new Map<string, Bytes>();
    const undone = [];
    let parent = GENESIS as string;
    for (let height = 0; height < 4 * UNDO_BLOCKS; height++) {
      const block = makeBlock(height, parent as never, { transactions: 0 });
      const final = finalize(block, state, new Map([['a', new Uint8Array(BLOB_BYTES_MIN).fill(height)]]));
      await store.commit(final);
      undone.push(final.undo);
      parent = block.id;
    }
    await store.flush();
    expect(readdirSync(join(directory, 'level', 'blobs'))).toEqual(['undo-0000000002', 'undo-0000000003']);
    const first = 3 * UNDO_BLOCKS;
    expect(undone.slice(first).map((_, i) => store.undo(first + i))).toEqual(undone.slice(first));
    expect(store.undo(first - 1)).toBeNull();
    await store.close();
  });

  it.each([
    [64, BLOB_BYTES_MIN],
    [63, undefined],
  ])('of %i small blocks in one batch make a file of %s bytes', async (count, fileBytes) => {
    const directory = temporaryDirectory();
    const level = await openLevel(directory);
    const lengths = [
      [BUCKET.body, 1_024],
      [BUCKET.receipts, 100],
      [BUCKET.undo, 1_000],
    ] as const;
    const entries = [...Array(count).keys()].flatMap(height =>
      lengths.map(([bucket, length]) => [heightKey(bucket, height), new Uint8Array(length).fill(height)] as const),
    );
    await level.write(batch => {
      for (const [key, value] of entries) batch.put(key, value);
    });
    const sizeOf = (name: string) => statSync(join(directory, 'blobs', name), { throwIfNoEntry: false })?.size;
    expect(['blocks-0000000000', 'undo-0000000000'].map(sizeOf)).toEqual([fileBytes, undefined]);
    expect(entries.map(([key]) => [key, level.get(key)])).toEqual(entries);
    await level.close();
  });

  it('can be written concurrently', async () => {
    const level = await openLevel(temporaryDirectory());
    const values = Array.from({ length: 20 }, (_, height) => new Uint8Array(BLOB_BYTES_MIN + height).fill(height));
    const put = (value: Bytes, height: number) =>
      level.write(batch => batch.put(heightKey(BUCKET.body, height), value));
    await Promise.all(values.map(put));
    for (const [height, value] of values.entries()) expect(level.get(heightKey(BUCKET.body, height))).toEqual(value);
    await level.close();
  });

  it('count as damaged if the disk cannot read them', LINUX, async () => {
    const directory = temporaryDirectory();
    const first = await open(directory);
    for (const final of finals) await first.commit(final);
    await first.close();
    const store = await open(directory);
    const file = join(directory, 'level', 'blobs', 'blocks-0000000000');
    rmSync(file);
    // Reading address 0 of a process fails like reading a bad sector, with EIO.
    symlinkSync('/proc/self/mem', file);
    expect(() => store.block(0)).toThrow(expect.objectContaining({ code: 'STORE_DAMAGED' }));
    await store.close();
  });
});
