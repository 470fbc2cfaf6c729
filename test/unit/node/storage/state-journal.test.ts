import { join } from 'node:path';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { type Bytes, compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import { BUCKET } from '../../../../node/storage/level/database-keys.ts';
import { openLevel } from '../../../../node/storage/level/level.ts';
import { JOURNAL_LIMITS } from '../../../../node/storage/state-journal.ts';
import type { StateView } from '../../../../node/storage/state-store.ts';
import { sized } from '../../../support/long.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { finalize, makeChain } from './chain.ts';
import { open, stateOf } from './fixtures.ts';

const { blocks } = makeChain(40, { transactions: 0 });
const sorted = (state: ReadonlyMap<string, Bytes>) => [...state].sort(([a], [b]) => compareText(a, b));

/** Most values have the same length, and so go into the journal. */
const length = fc.constantFrom(0, 1, 4, 4, 4, 4, 4, 4, 4, 254, 255, null);
const step = fc.record({
  writes: fc.array(fc.tuple(fc.nat(12), length), { maxLength: 10 }),
  next: fc.constantFrom('gather', 'write', 'write', 'write', 'view', 'view', 'restart'),
});

it('gives every reader the state of one block, whatever is journaled, checkpointed or written meanwhile', async () => {
  const limits = fc.record({
    keys: fc.constantFrom(3, 99),
    batches: fc.constantFrom(2, 7),
    keysPerBatch: fc.constantFrom(1, 9),
  });
  await fc.assert(
    fc.property(fc.array(step, { maxLength: blocks.length, size: 'max' }), limits, async (steps, limits) => {
      const directory = temporaryDirectory();
      const options = { journalLimits: { ...JOURNAL_LIMITS, ...limits } };
      let store = await open(directory, options);
      const state = new Map<string, Bytes>();
      const states: ReturnType<typeof sorted>[] = [];
      const views: StateView[] = [];
      async function readViews(): Promise<void> {
        for (const view of views.splice(0))
          expect((await Array.fromAsync(view.entries())).flat()).toEqual(states[view.final.height]);
      }
      for (const [height, { writes, next }] of steps.entries()) {
        const values = writes.map(
          ([key, size]) => [`k/${key}`, size === null ? null : new Uint8Array(size).fill(height)] as const,
        );
        await store.commit(finalize(blocks[height]!, state, new Map(values)));
        states.push(sorted(state));
        if (next === 'gather') continue;
        const flushed = store.flush();
        if (height > 0) expect(states).toContainEqual(await store.listState('k/', null, 99, 0));
        await flushed;
        expect(await store.listState('k/', null, 99)).toEqual(states[height]);
        if (next === 'view') views.push(store.stateView()!);
        if (next !== 'restart') continue;
        await readViews();
        await store.close();
        store = await open(directory, options);
        expect(await stateOf(store)).toEqual(state);
      }
      await readViews();
      await store.close();
    }),
    { numRuns: sized(15, 40) },
  );
});

it('leaves a busy key in the journal, writes others with a checkpoint, and keeps the journal short', async () => {
  const directory = temporaryDirectory();
  const store = await open(directory, { journalLimits: { ...JOURNAL_LIMITS, batches: 10 } });
  const state = new Map<string, Bytes>();
  for (const [height, block] of blocks.entries()) {
    const keys = height < 5 ? ['busy', 'early'] : ['busy'];
    await store.commit(finalize(block, state, new Map(keys.map(key => [key, utf8(`${100 + height}`)]))));
    await store.flush();
  }
  await store.close();
  const level = await openLevel(join(directory, 'level'));
  const journal = await level.page(Uint8Array.of(BUCKET.journal), null, 99);
  const entries = (await Array.fromAsync(level.scanTexts(BUCKET.state))).flat();
  await level.close();
  expect(journal).toHaveLength(9);
  expect(entries).toEqual([
    ['busy', utf8('100')],
    ['early', utf8('104')],
  ]);
});
