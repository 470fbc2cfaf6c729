import { assert } from '../../../../ledger/types/assert.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { createKeyPages, type KeyPages } from '../../../../node/state/ordered/key-pages.ts';

/** Pages for tests that cannot open a file. By default few fit, so that the others are encoded and decoded again. */
export function keyPagesInMemory(bytesMax = 256 * 1024): KeyPages {
  const written = new Map<number, Bytes>();
  let offset = 0;
  return createKeyPages(
    {
      write(bytes) {
        written.set(++offset, bytes.slice());
        return { offset, bytes: bytes.length, checksum: 0 };
      },
      read: pointer => written.get(pointer.offset)!.slice(),
      free: pointer => assert(written.delete(pointer.offset), 'a page is freed once'),
    },
    {
      didRead() {},
      failed(error) {
        throw error;
      },
    },
    bytesMax,
  );
}
