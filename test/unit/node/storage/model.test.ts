import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { type Bytes, compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import type { LazyList } from '../../../../node/storage/block-store.ts';
import type { CommittedBlock, Store } from '../../../../node/storage/store.ts';
import { sized } from '../../../support/long.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { finalize, GENESIS, makeBlock } from './chain.ts';
import { open, stateOf, write } from './fixtures.ts';

type Step =
  | { readonly type: 'persist'; readonly key: string; readonly value: string | null; readonly blocks: number }
  | { readonly type: 'commit'; readonly fresh: boolean; readonly keys: readonly (readonly [string, string | null])[] }
  | { readonly type: 'flush' }
  | { readonly type: 'reopen'; readonly isAllKept: boolean };

const stateKey = fc.constantFrom('a/1', 'a/2', 'ab/1', 'b/1', 'b/2', 'b/3', 'c');
const step: fc.Arbitrary<Step> = fc.oneof(
  fc.record({
    type: fc.constant('persist' as const),
    key: fc.constantFrom('vote', 'lock', 'proposal'),
    value: fc.option(fc.string({ maxLength: 20 })),
    blocks: fc.nat(2),
  }),
  fc.record({
    type: fc.constant('commit' as const),
    fresh: fc.boolean(),
    keys: fc.uniqueArray(fc.tuple(stateKey, fc.option(fc.string({ maxLength: 5 }))), { selector: ([key]) => key }),
  }),
  fc.record({ type: fc.constant('flush' as const) }),
  fc.record({ type: fc.constant('reopen' as const), isAllKept: fc.boolean() }),
);

/** Deletes old blocks much more often than a real node. */
const SHORT = { keptMs: 0, keptBlocks: 3, stepBlocks: 2 };

/** A model of the store in plain maps. */
class Model {
  readonly records = new Map<string, Bytes>();
  readonly state = new Map<string, Bytes>();
  readonly finals: CommittedBlock[] = [];
  pending: IdentifiedBlock[] = [];
  private blocks = 0;

  next(): IdentifiedBlock {
    const parent: BlockId = this.finals.at(-1)?.block.id ?? GENESIS;
    return makeBlock(this.finals.length, parent, { transactions: 1, time: 1_000 * this.finals.length + this.blocks++ });
  }

  persist(key: string, value: string | null, blocks: readonly IdentifiedBlock[]): void {
    if (value === null) this.records.delete(key);
    else this.records.set(key, utf8(value));
    this.pending.push(...blocks);
  }

  commit(block: IdentifiedBlock, keys: readonly (readonly [string, string | null])[]): CommittedBlock {
    const changes = new Map(keys.map(([key, value]) => [key, value === null ? null : utf8(value)]));
    const final = finalize(block, this.state, changes);
    this.finals.push(final);
    this.pending = [];
    return final;
  }
}

const itemsOf = <T>(list: LazyList<T> | null) => list && Array.from({ length: list.length }, (_, i) => list.at(i));

async function compare(store: Store, model: Model): Promise<void> {
  const { oldest } = store;
  expect(oldest).toBeLessThanOrEqual(Math.max(0, model.finals.length - SHORT.keptBlocks));
  for (const { block, certificate, receipts } of model.finals) {
    const { height } = block.header;
    const isKept = height >= oldest;
    expect(store.certificate(height)).toEqual(certificate);
    expect(store.block(height)).toEqual(isKept ? block : null);
    expect(store.receipts(height)).toEqual(isKept ? receipts : null);
    expect(itemsOf(store.lazyTransactions(height))).toEqual(isKept ? block.transactions : null);
    expect(itemsOf(store.lazyReceipts(height))).toEqual(isKept ? receipts : null);
    expect(itemsOf(store.receiptIds(height))).toEqual(isKept ? block.transactions.map(({ id }) => id) : null);
    expect(store.transactionPosition(block.transactions[0]!.id)).toEqual(isKept ? { height, index: 0 } : null);
  }
  expect((await store.headers(0, 1000)).map(({ id }) => id)).toEqual(model.finals.map(({ block }) => block.id));
  expect(model.finals.map((_, height) => store.undo(height))).toEqual(model.finals.map(({ undo }) => undo));
  const below = [...model.state].filter(([key]) => key.startsWith('a')).sort(([a], [b]) => compareText(a, b));
  expect(await store.listState('a', null, 10)).toEqual(below);
  expect(await store.listState('a', 'a/1', 1)).toEqual(below.filter(([key]) => key > 'a/1').slice(0, 1));
  expect(await stateOf(store)).toEqual(model.state);
}

describe('a store after any steps', () => {
  it('equals a model of plain maps, at each opening and at the end', async () => {
    await fc.assert(
      fc.property(fc.array(step, { minLength: 1, maxLength: 40, size: 'max' }), async steps => {
        const directory = temporaryDirectory();
        const model = new Model();
        let store = await open(directory, { segmentBytesMax: 1_500, accountHistory: true, retention: SHORT });
        const reopen = async (isAllKept = false) => {
          const { oldest } = store;
          await store.close();
          store = await open(directory, { segmentBytesMax: 1_500, ...(isAllKept ? {} : { retention: SHORT }) });
          expect(store.oldest).toBeGreaterThanOrEqual(oldest);
          expect(store.recovered.records).toEqual(model.records);
          expect(store.recovered.pending).toEqual(model.pending);
          expect(store.recovered.replay).toEqual([]);
          expect(store.final?.id).toBe(model.finals.at(-1)?.block.id);
        };
        for (const each of steps) {
          if (each.type === 'persist') {
            const blocks = Array.from({ length: each.blocks }, () => model.next());
            model.persist(each.key, each.value, blocks);
            await store.persist([write(each.key, each.value)], blocks);
          } else if (each.type === 'commit') {
            const block = each.fresh ? model.next() : (model.pending[0] ?? model.next());
            await store.commit(model.commit(block, each.keys));
          } else if (each.type === 'flush') {
            await store.flush();
          } else {
            await reopen(each.isAllKept);
          }
        }
        await compare(store, model);
        await store.flush();
        await compare(store, model);
        await reopen();
        await compare(store, model);
        await store.close();
      }),
      { numRuns: sized(8, 20) },
    );
  });
});
