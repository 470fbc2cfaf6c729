import { describe, expect, it } from 'vitest';
import { sha256 } from '#crypto';
import type { IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { toHex, utf8 } from '../../../../ledger/types/bytes.ts';
import type { Header } from '../../../../ledger/types/header.ts';
import type { BlockId, PublicKey } from '../../../../ledger/types/ids.ts';
import { createHeldBlocks, HELD_HEIGHTS_MAX } from '../../../../node/agreement/held-blocks.ts';
import { HELD_BLOCKS_MAX, UNSOLICITED_BLOCKS_PER_PEER_MAX } from '../../../../node/limits.ts';

const idOf = (name: string): BlockId => toHex(sha256(utf8(name))) as BlockId;
const blockOf = (name: string, height = 1): IdentifiedBlock => ({
  id: idOf(name),
  header: { height } as Header,
  transactions: [],
});
const [A, B] = ['a', 'b'] as unknown as [PublicKey, PublicKey];

/** Offers as many blocks as the quota of one peer allows. */
const fill = (held: ReturnType<typeof createHeldBlocks>, from: PublicKey, name: string): void => {
  for (let i = 0; i < UNSOLICITED_BLOCKS_PER_PEER_MAX; i++) held.offer(blockOf(`${name} ${i}`), from);
};

describe('held blocks', () => {
  it('lets a peer displace only the blocks that it has sent itself', () => {
    const held = createHeldBlocks();
    for (const peer of [A, B]) held.offer(blockOf('x'), peer);
    fill(held, B, 'b');
    held.offer(blockOf('b more'), B);
    expect([held.get(idOf('x')), held.get(idOf('b 0')), held.get(idOf('b more'))]).toEqual([
      blockOf('x'),
      null,
      blockOf('b more'),
    ]);
  });

  it('keeps wanted blocks, whether they are present or arrive later', () => {
    const held = createHeldBlocks();
    held.offer(blockOf('there'), A);
    expect(held.getOrWant(idOf('there'))).toEqual(blockOf('there'));
    expect(held.getOrWant(idOf('later'))).toBeNull();
    expect([held.isWanted(idOf('there')), held.isWanted(idOf('later'))]).toEqual([false, true]);
    fill(held, A, 'a');
    expect(held.offer(blockOf('later'), A)).toBe(true);
    expect(held.isWanted(idOf('later'))).toBe(false);
    for (let i = 0; i < 10; i++) fill(held, A, `again ${i}`);
    expect([held.get(idOf('there')), held.get(idOf('later'))]).toEqual([blockOf('there'), blockOf('later')]);
  });

  it('drops final blocks, and forgets which blocks were wanted', () => {
    const held = createHeldBlocks();
    held.keep(blockOf('one', 1));
    held.keep(blockOf('two', 2));
    held.offer(blockOf('three', 1), A);
    held.getOrWant(idOf('four'));
    held.prune(1);
    expect(held.size).toBe(1);
    expect(held.isWanted(idOf('four'))).toBe(false);
    expect(held.offer(blockOf('four', 2), A)).toBe(false);
  });

  it('keeps a block far above the final height only until the next prune', () => {
    const held = createHeldBlocks();
    held.keep(blockOf('near', 5 + HELD_HEIGHTS_MAX));
    held.keep(blockOf('far', 6 + HELD_HEIGHTS_MAX));
    expect(held.size).toBe(2);
    held.prune(5);
    expect([held.size, held.get(idOf('far'))]).toEqual([1, null]);
  });

  it('limits the number of kept and wanted blocks', () => {
    const held = createHeldBlocks();
    for (let i = 0; i < 2 * HELD_BLOCKS_MAX; i++) {
      held.keep(blockOf(`kept ${i}`));
      held.getOrWant(idOf(`wanted ${i}`));
    }
    expect(held.size).toBe(HELD_BLOCKS_MAX);
    expect([held.isWanted(idOf('wanted 0')), held.isWanted(idOf(`wanted ${2 * HELD_BLOCKS_MAX - 1}`))]).toEqual([
      false,
      true,
    ]);
  });
});
