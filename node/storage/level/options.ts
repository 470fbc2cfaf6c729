/** How LevelDB is tuned. It reads its files whatever options they were written with. */
import { withJitter } from '../jitter.ts';

/**
 * Size of LevelDB's write buffer. Up to twice this is in use at once. With a quarter of it, LevelDB would spend two to
 * three times as long on merging tables under a load of new keys.
 */
const WRITE_BUFFER_BYTES = 32 * 1024 * 1024;
/**
 * LevelDB's cache of table blocks. Small, because data that is read often is cached above this layer: the state and the
 * latest blocks.
 */
const CACHE_BYTES = 2 * 1024 * 1024;
/**
 * Size of a block in a table. LevelDB makes a system call for each block that it writes, so the default of 4 KiB makes
 * merges slow. A look-up bisects the block in place if the table is mapped into memory, as a thousand can be.
 */
const TABLE_BLOCK_BYTES = 32 * 1024;

export const levelOptions = () => ({
  blockSize: TABLE_BLOCK_BYTES,
  writeBufferSize: withJitter(WRITE_BUFFER_BYTES),
  cacheSize: CACHE_BYTES,
  // Most data is signatures, keys and hashes, which hardly compress: it would cost 5 µs for each transaction and save
  // a quarter.
  compression: false,
});
