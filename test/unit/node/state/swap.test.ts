import { closeSync, ftruncateSync, readdirSync, writeSync } from 'node:fs';
import * as fc from 'fast-check';
import { describe, expect, it, onTestFinished } from 'vitest';
import type { SwapPointer } from '../../../../ledger/state/pager.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { openSwap, type Swap } from '../../../../node/state/swap.ts';
import { LINUX } from '../../../support/needs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { openUnnamedFile } from '../storage/fixtures.ts';

async function scene(): Promise<{ swap: Swap; directory: string }> {
  const directory = temporaryDirectory();
  const swap = await openSwap(directory);
  onTestFinished(() => swap.close());
  return { swap, directory };
}

const bytes = fc.uint8Array({ maxLength: 9_000, size: 'max' });

describe('the swap', () => {
  it('reads back what was written, whatever was freed and written meanwhile', async () => {
    await fc.assert(
      fc.property(fc.array(fc.array(bytes, { maxLength: 4 }), { maxLength: 12 }), fc.nat(), async (rounds, seed) => {
        const { swap } = await scene();
        const held = new Map<SwapPointer, Bytes>();
        for (const [i, lists] of rounds.entries()) {
          const pointers = lists.map(swap.write);
          for (const [at, pointer] of pointers.entries()) held.set(pointer, lists[at]!);
          const freed = [...held.keys()][(seed + i) % Math.max(1, held.size)];
          if (freed !== undefined && held.delete(freed)) swap.free(freed);
          for (const [pointer, content] of held) expect(swap.read(pointer)).toEqual(content);
        }
      }),
      { numRuns: 40 },
    );
  });

  it('does not grow while as much is freed as is written', async () => {
    const { swap } = await scene();
    const of = (length: number) => new Uint8Array(length);
    const sizes = [1, 4_000, 5_000, 9_999, 30_000];
    let pointers = sizes.map(of).map(swap.write);
    const { bytes } = swap;
    for (let i = 0; i < 10; i++) {
      for (const pointer of pointers) swap.free(pointer);
      pointers = sizes.map(size => swap.write(of(size - (i % 2))));
    }
    expect(swap.bytes).toBe(bytes);
    expect(bytes).toBeLessThan(1.3 * (sizes.reduce((sum, size) => sum + size) + 4_096));
  });

  it('stays below twice its content while all pages grow together', async () => {
    const { swap } = await scene();
    const pointers: SwapPointer[] = [];
    for (let length = 4_000; length < 64_000; length *= 1.1) {
      for (let i = 0; i < 50; i++) {
        const old = pointers[i];
        pointers[i] = swap.write(new Uint8Array(Math.floor(length * (1 + i / 200))));
        if (old) swap.free(old);
      }
      expect(swap.bytes).toBeLessThan(2 * pointers.reduce((sum, each) => sum + each.bytes, 0));
    }
  });

  it('uses an unnamed file, which disappears when it is closed', async () => {
    const { swap, directory } = await scene();
    swap.write(utf8('something'));
    expect(readdirSync(directory)).toEqual([]);
  });

  it('detects data that is not as it was written', LINUX, async () => {
    const { swap, directory } = await scene();
    const pointer = swap.write(utf8('something'));
    const file = openUnnamedFile(directory);
    writeSync(file, 'X', pointer.offset + 6);
    expect(() => swap.read(pointer)).toThrow(expect.objectContaining({ code: 'SWAP_READ_FAILED' }));
    ftruncateSync(file, 3);
    expect(() => swap.read(pointer)).toThrow(expect.objectContaining({ code: 'SWAP_READ_FAILED' }));
    closeSync(file);
  });
});
