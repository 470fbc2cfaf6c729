/** Tests the requests for parts of a proposed block against the real server, with honest and dishonest peers. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { decode, decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { compactBlock, compactOf } from '../../../../ledger/types/compact-block.ts';
import { ok } from '../../../../ledger/types/errors.ts';
import { encodeTransaction } from '../../../../ledger/types/transaction.ts';
import { createBlockCompletion } from '../../../../node/agreement/block-completion.ts';
import { createCompactBlocks } from '../../../../node/agreement/compact-blocks.ts';
import { createHeldBlocks } from '../../../../node/agreement/held-blocks.ts';
import { createIncoming, type IncomingPorts } from '../../../../node/agreement/incoming.ts';
import type { Peer } from '../../../../node/network/ports.ts';
import { FETCH_HEDGE_MS } from '../../../../node/sync/fetch.ts';
import { blockTransactions, type SyncQuestion, syncQuestion } from '../../../../node/sync/messages.ts';
import { framesOf } from '../../../../node/sync/server.ts';
import { alice, applyTransactions, bob, createTestLedger, key, op, transaction } from '../../ledger/fixtures.ts';

beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout'] }));
afterEach(() => void vi.useRealTimers());

const { chain, rules, start } = createTestLedger();
const pay = () => transaction(alice, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })]);
const { block } = applyTransactions(rules, start, Array.from({ length: 12 }, pay));
const MISSING = [0, 7, 8];

type Answer = (question: SyncQuestion) => Promise<Bytes | null> | Bytes | null;

const honest: Answer = question => {
  const source = { blockBytes: () => null, certificate: () => null, recentBlock: () => block };
  return [...framesOf(source, question)][0]!;
};
const silent: Answer = () => new Promise(() => {});
const answering =
  (transactions: readonly Bytes[]): Answer =>
  () =>
    encode(blockTransactions, transactions);

/** A node that wants the block, and has all its transactions but the {@link MISSING} ones. */
function setup(answers: readonly Answer[], hasCompact = true) {
  const held = createHeldBlocks();
  const present = block.transactions.filter((_, index) => !MISSING.includes(index));
  const find = (leaf: string) => present.find(each => leaf.startsWith(each.id)) ?? null;
  const compacts = createCompactBlocks(createMempool(rules), find, held.isWanted, rules.limits);
  const incoming = createIncoming({ held, compacts, chain, post() {} } as unknown as IncomingPorts<never>);
  const peers = answers.map((_, i) => ({ key: key(i), hello: { validator: null } }) as Peer);
  const asked: [peer: number, question: SyncQuestion][] = [];
  const completeBlock = createBlockCompletion({
    held,
    compacts,
    incoming,
    fatal: error => expect.fail(String(error)),
    async *request(node, bytes) {
      const [peer, question] = [peers.findIndex(each => each.key === node), decodeTrusted(syncQuestion, bytes)];
      asked.push([peer, question]);
      const frame = await answers[peer]!(question);
      if (frame !== null) yield ok(frame);
    },
  });
  held.getOrWant(block.id);
  if (hasCompact) incoming.receiveBlock(encode(compactBlock, compactOf(block)), peers[0]!, 'anyone');
  const result = () => held.get(block.id)?.transactions.map(encodeTransaction) ?? null;
  return { asked, result, complete: () => completeBlock(block.id, peers) };
}

const WHOLE = block.transactions.map(encodeTransaction);
const transactionsQuestion = { type: 'transactions', id: block.id, indexes: Uint8Array.of(0x81, 0x01) };

it('requests only the missing transactions, and once for all who want the block', async () => {
  const { asked, result, complete } = setup([honest, honest]);
  await Promise.all([complete(), complete()]);
  expect([asked, result()]).toEqual([[[0, transactionsQuestion]], WHOLE]);
});

it('first requests the compact block if that has not arrived', async () => {
  const { asked, result, complete } = setup([honest], false);
  await complete();
  expect(asked.map(([, question]) => question)).toEqual([{ type: 'compact', id: block.id }, transactionsQuestion]);
  expect(result()).toEqual(WHOLE);
});

it.each<[string, Answer]>([
  ['nothing', () => null],
  ['garbage', () => Uint8Array.of(0xff)],
  ['transactions that do not decode', answering([Uint8Array.of(1)])],
  ['other transactions', answering(MISSING.map(() => encodeTransaction(pay())))],
  ['more than was asked for', answering(WHOLE)],
])('asks the next peer at once if the first sends %s', async (_, answer) => {
  const { asked, result, complete } = setup([answer, honest]);
  await complete();
  expect([asked.map(([peer]) => peer), result()]).toEqual([[0, 1], WHOLE]);
});

it('asks the next peer after a while if the first is silent, and then gives up', async () => {
  const { asked, complete } = setup([silent, silent, honest]);
  const done = vi.fn();
  void complete().then(done);
  await vi.advanceTimersByTimeAsync(FETCH_HEDGE_MS - 1);
  expect(asked).toHaveLength(1);
  await vi.advanceTimersByTimeAsync(1);
  expect([asked.length, done.mock.calls.length]).toEqual([2, 0]);
  await vi.advanceTimersByTimeAsync(FETCH_HEDGE_MS);
  expect(asked).toHaveLength(2);
  expect(done).toHaveBeenCalledWith([0, 1].map(i => expect.objectContaining({ key: key(i) })));
});

it('finds the one validator to which a silent proposer has shown its block', async () => {
  const { result, complete } = setup([silent, () => null, honest], false);
  void complete();
  await vi.advanceTimersByTimeAsync(FETCH_HEDGE_MS);
  expect(result()).toEqual(WHOLE);
});

it('a set of indexes has one encoding', () => {
  const withBitmap = (...bitmap: number[]) =>
    decode(syncQuestion, Uint8Array.of(0x0c, ...new Uint8Array(32), bitmap.length, ...bitmap));
  expect(withBitmap(0x81, 0x01)).toMatchObject({ ok: true });
  expect([withBitmap(0x81, 0x01, 0).ok, withBitmap().ok]).toEqual([false, false]);
});
