import { hash } from 'node:crypto';
import { expect, it } from 'vitest';
import { accountAddress } from '../../../../ledger/crypto/keys.ts';
import { type Address, addressBytes } from '../../../../ledger/types/address.ts';
import { type Bytes, toHex } from '../../../../ledger/types/bytes.ts';
import type { PublicKey } from '../../../../ledger/types/ids.ts';
import { putHistory } from '../../../../node/storage/account-history.ts';
import type { CommittedBlock, Store } from '../../../../node/storage/store.ts';
import { temporaryDirectory } from '../../../temporary-directory.ts';
import { makeChain } from './chain.ts';
import { open } from './fixtures.ts';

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

const positionsOf = async (store: Store, id = PAYEE, after = { height: 99, index: 0 }, limit = 99) =>
  (await store.history!.page(id, after, limit)).map(({ height, index }) => [height, index]);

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
  // An address that differs only in its last character has no history. Anyone can pay to such an address.
  expect(await positionsOf(store, `${PAYEE.slice(0, -1)}${PAYEE.endsWith('q') ? 'p' : 'q'}` as Address)).toEqual([]);
  await store.close();
});

it('does not mistake text for an address if only the low bytes of its characters match', async () => {
  const store = await open(temporaryDirectory(), { accountHistory: true });
  const similar =
    PAYEE.slice(0, 3) + String.fromCharCode(...Array.from(PAYEE.slice(3), each => each.charCodeAt(0) + 0x100));
  await store.commit(paying(finals[0]!, similar));
  expect(await positionsOf(store)).toEqual([]);
  await store.close();
});

it('writes the entries that existing databases have, in ascending order', () => {
  const { block, receipts } = paying(finals[1]!);
  // A key may look like an address.
  const events = [PAYEE, 'lock', 'lock'].map(key => ({ kind: 'kv.changed', attributes: { key } }));
  const written: string[] = [];
  const batch = { put: (key: Bytes, value: Bytes) => written.push(`${toHex(key)} ${toHex(value)}`), delete() {} };
  putHistory(batch, block, receipts.with(1, { ...receipts[1]!, events }));
  const ofAccount = (address: Address) => toHex(addressBytes(address)!).slice(-40);
  const ofKey = (key: string) => hash('sha256', `kv/${key}`).slice(0, 40);
  const entries = [
    [ofAccount(SENDER), '03000102'],
    [ofAccount(PAYEE), '020102'],
    [ofKey(PAYEE), '0101'],
    [ofKey('lock'), '0101'],
  ];
  expect(written).toEqual(entries.map(([id, indexes]) => `0d${id}fffffffffffe ${indexes}`).sort());
});

it('starts with the next block when turned on, and stays as it was without a setting', async () => {
  const directory = temporaryDirectory();
  const run = async (from: number, to: number, accountHistory?: boolean) => {
    const store = await open(directory, accountHistory === undefined ? {} : { accountHistory });
    await commit(store, from, to);
    const found = store.history && [store.history.from, (await positionsOf(store)).map(([height]) => height)];
    await store.close();
    return found;
  };
  expect(await run(0, 2)).toBeNull();
  expect(await run(2, 4, true)).toEqual([2, [3, 2]]);
  expect(await run(4, 5)).toEqual([2, [4, 3, 2]]);
  expect(await run(5, 6, false)).toBeNull();
  expect(await run(6, 7)).toBeNull();
  // Entries from before the gap are ignored: they would look like a complete history.
  expect(await run(7, 9, true)).toEqual([7, [8, 7]]);
});
