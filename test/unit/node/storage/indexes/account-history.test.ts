import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { accountAddress } from '../../../../../ledger/crypto/keys.ts';
import { type Address, address, addressBytes } from '../../../../../ledger/types/address.ts';
import { BLOCK_TRANSACTIONS_MAX } from '../../../../../ledger/types/block.ts';
import { decodeTrusted } from '../../../../../ledger/types/codec.ts';
import type { PublicKey } from '../../../../../ledger/types/ids.ts';
import { kvHistoryId } from '../../../../../modules/kv/api/methods.ts';
import type { CommittedBlock, Store } from '../../../../../node/storage/store.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { makeChain } from '../chain.ts';
import { open } from '../fixtures.ts';

const PAYEE = accountAddress(1, [`01${'09'.repeat(32)}` as PublicKey]);
const { blocks, finals } = makeChain(9, { transactions: 3 });
const SENDER = blocks[0]!.transactions[0]!.body.sender;

/** Returns the block with a payment to `to` in its last transaction. */
function paying({ receipts, ...rest }: CommittedBlock, to: string = PAYEE): CommittedBlock {
  const events = [{ kind: 'tokens.transferred', attributes: { from: SENDER, to, amount: '1' } }];
  return { ...rest, receipts: receipts.map((each, i) => (i === 2 ? { ...each, events } : each)) };
}

async function commit(store: Store, from: number, to: number): Promise<void> {
  for (const final of finals.slice(from, to)) await store.commit(paying(final));
}

/** Expects the same page before and after the last blocks are written to the database. */
async function positionsOf(store: Store, id = PAYEE, after = { height: 99, index: 0 }, limit = 99) {
  const page = await store.history!.page(id, after, limit);
  await store.flush();
  expect(await store.history!.page(id, after, limit)).toEqual(page);
  return page.map(({ height, index }) => [height, index]);
}

it('lists the transactions that an account sent or that name it, newest first', async () => {
  const store = await open(temporaryDirectory(), { accountHistory: true });
  await commit(store, 0, 4);
  expect(store.history!.from).toBe(0);
  const sent = [3, 2, 1, 0].flatMap(height => [2, 1, 0].map(index => [height, index]));
  expect(await positionsOf(store, SENDER)).toEqual(sent);
  expect(await positionsOf(store)).toEqual(sent.filter(([, index]) => index === 2));
  for (const limit of [1, 2, 5, 12])
    for (const [at, [height, index]] of sent.entries())
      expect(await positionsOf(store, SENDER, { height: height!, index: index! }, limit)).toEqual(
        sent.slice(at + 1, at + 1 + limit),
      );
  await store.close();
});

const BLOCKS = 64;
const ALL = { height: 1_000, index: 0 };
const long = makeChain(2 * BLOCKS + 20, { transactions: 3 }).finals.map(each => paying(each));
const heightsBelow = (end: number) => Array.from({ length: end }, (_, i) => end - 1 - i);
const paidHeights = async (store: Store) => (await positionsOf(store, PAYEE, ALL, 999)).map(([height]) => height);

/** Returns what `node verify` would find in the indexes. */
async function differences(store: Store, stored: readonly CommittedBlock[]): Promise<string[]> {
  await store.flush();
  const comparison = store.compareIndexes();
  const found = stored.flatMap(({ block, receipts }) => comparison.compare(block, receipts));
  return [...found, ...(await comparison.findSurplus())];
}

it('returns any page as a list of all positions would, wherever runs end and the node restarts', async () => {
  const small = makeChain(BLOCKS + 10, { transactions: 3 }).finals;
  const step = fc.record({ paid: fc.subarray([0, 1, 2]), restarts: fc.nat(15).map(each => each === 0) });
  const query = fc.record({
    height: fc.nat(BLOCKS + 12),
    index: fc.nat(3),
    limit: fc.integer({ min: 1, max: 120 }),
  });
  const steps = fc.array(fc.tuple(step, query), { minLength: small.length, maxLength: small.length });
  await fc.assert(
    fc.property(steps, async all => {
      const directory = temporaryDirectory();
      let store = await open(directory, { accountHistory: true });
      const stored: CommittedBlock[] = [];
      const positions: { height: number; index: number }[] = [];
      for (const [height, final] of small.entries()) {
        const [{ paid, restarts }, { limit, ...after }] = all[height]!;
        const events = [{ kind: 'kv.changed', attributes: { key: 'lock', by: PAYEE } }];
        stored.push({
          ...final,
          receipts: final.receipts.map((each, i) => (paid.includes(i) ? { ...each, events } : each)),
        });
        await store.commit(stored[height]!);
        for (const index of paid) positions.unshift({ height, index });
        if (height % 3 === 0) await store.flush();
        if (restarts) {
          await store.close();
          store = await open(directory);
        }
        const older = positions.filter(each => (each.height - after.height || each.index - after.index) < 0);
        for (const id of [PAYEE, kvHistoryId('lock')])
          expect(await store.history!.page(id, after, limit)).toEqual(older.slice(0, limit));
      }
      expect(await differences(store, stored)).toEqual([]);
      await store.close();
    }),
    { numRuns: 4 },
  );
});

it('does not mistake other text, or another address, for an account', async () => {
  const bytes = addressBytes(PAYEE)!;
  const lookalikes = [
    // Only the low bytes of its characters match.
    PAYEE.slice(0, 3) + String.fromCharCode(...Array.from(PAYEE.slice(3), each => each.charCodeAt(0) + 0x100)),
    // Anyone can pay to these, although nobody has their keys.
    ...[2, bytes.length - 1].map(at => decodeTrusted(address, bytes.with(at, bytes[at]! ^ 1))),
  ];
  const stored = long.map((each, height) => (height === 5 ? each : paying(each, lookalikes[height % 3])));
  const store = await open(temporaryDirectory(), { accountHistory: true });
  for (const each of stored) await store.commit(each);
  expect(await paidHeights(store)).toEqual([5]);
  // Text that differs only in its last character has no history.
  expect(await positionsOf(store, `${PAYEE.slice(0, -1)}${PAYEE.endsWith('q') ? 'p' : 'q'}` as Address)).toEqual([]);
  expect(await differences(store, stored)).toEqual([]);
  await store.close();
});

/**
 * Opens a store, commits the blocks below `to`, and returns where its history begins and in which blocks PAYEE was
 * paid.
 */
async function run(directory: string, to: number, accountHistory?: boolean) {
  const store = await open(directory, accountHistory === undefined ? {} : { accountHistory });
  try {
    for (const each of long.slice((store.final?.height ?? -1) + 1, to)) await store.commit(each);
    const found = store.history && [store.history.from, await paidHeights(store)];
    expect(await differences(store, long.slice(0, to))).toEqual([]);
    return found;
  } finally {
    await store.close();
  }
}

const covering = (from: number, to: number) => [from, heightsBelow(to).slice(0, to - from)];

it('starts with the next block when turned on, and stays as it was without a setting', async () => {
  const directory = temporaryDirectory();
  expect(await run(directory, 2)).toBeNull();
  expect(await run(directory, 4, true)).toEqual(covering(2, 4));
  expect(await run(directory, 70)).toEqual(covering(2, 70));
  expect(await run(directory, 71, false)).toBeNull();
  expect(await run(directory, 72)).toBeNull();
  // Entries from before the gap are ignored: they would look like a complete history.
  expect(await run(directory, long.length, true)).toEqual(covering(72, long.length));
});

it('keeps the positions of a run whose first blocks were deleted', async () => {
  const directory = temporaryDirectory();
  const retention = { keptMs: 0, keptBlocks: BLOCKS, stepBlocks: 1 };
  let store = await open(directory, { accountHistory: true, retention });
  for (const each of long) await store.commit(each);
  await store.flush();
  await expect.poll(() => store.oldest).toBe(long.length - BLOCKS);
  await store.close();
  store = await open(directory);
  expect(await paidHeights(store)).toEqual(heightsBelow(long.length).slice(0, BLOCKS));
  await store.close();
});

it('finds the ids that are not ASCII, and every transaction of a full block', async () => {
  const store = await open(temporaryDirectory(), { accountHistory: true });
  const [full] = makeChain(1, { transactions: BLOCK_TRANSACTIONS_MAX }).finals;
  const keys = ['schlüssel', 'ключ', 'key'];
  const receipts = full!.receipts.map((each, i) =>
    i < keys.length ? { ...each, events: [{ kind: 'kv.changed', attributes: { key: keys[i]! } }] } : each,
  );
  await store.commit({ ...full!, receipts });
  for (const [index, key] of keys.entries()) expect(await positionsOf(store, kvHistoryId(key))).toEqual([[0, index]]);
  expect(receipts.filter((each, index) => store.transactionPosition(each.transaction)?.index !== index)).toEqual([]);
  expect(await positionsOf(store, SENDER, { height: 0, index: 2 ** 40 }, 1)).toEqual([[0, BLOCK_TRANSACTIONS_MAX - 1]]);
  await store.close();
});

it('is compared with the blocks, like the index of transactions', async () => {
  const store = await open(temporaryDirectory(), { accountHistory: true });
  await commit(store, 0, 2);
  const names = ['the history of accounts', 'the index of transactions'];
  expect(await differences(store, [paying(finals[0]!)])).toEqual(expect.arrayContaining(names));
  const more = [paying(finals[0]!), paying(finals[1]!), finals[2]!];
  expect(await differences(store, more)).toEqual(expect.arrayContaining(names));
  expect(await differences(store, finals.slice(0, 2))).toEqual([names[0]]);
  await store.close();
});
