import { describe, expect, it } from 'vitest';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { blockId, identify } from '../../../../ledger/crypto/ids.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { rootOfLeaves } from '../../../../ledger/transactions-root.ts';
import type { IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { concatBytes, EMPTY } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { compactBlock, compactOf } from '../../../../ledger/types/compact-block.ts';
import type { BlockId, TransactionId } from '../../../../ledger/types/ids.ts';
import { type IdentifiedTransaction, LEAF_BYTES, leavesOf } from '../../../../ledger/types/transaction.ts';
import { createCompactBlocks } from '../../../../node/agreement/compact-blocks.ts';
import type { BlockSender } from '../../../../node/agreement/held-blocks.ts';
import { UNSOLICITED_BLOCKS_PER_PEER_MAX } from '../../../../node/limits.ts';
import { alice, applyTransactions, bob, createTestLedger, key, op, transaction } from '../../ledger/fixtures.ts';

const net = createTestLedger();
const [ANN, BEN] = [key(7), key(8)] as const;
const pay = () => transaction(alice, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })]);

/** A pool, the compact blocks that are completed from it, and a function that makes blocks. */
function setup() {
  const pool = createMempool(net.rules);
  const completed: [BlockId, BlockSender][] = [];
  const wanted = new Set<BlockId>();
  const lookups: TransactionId[] = [];
  const get = (id: TransactionId) => {
    lookups.push(id);
    return pool.get(id);
  };
  const compacts = createCompactBlocks(
    { get },
    () => null,
    id => wanted.has(id),
    net.rules.limits,
  );
  return {
    compacts,
    completed,
    wanted,
    lookups,
    complete: (...transactions: readonly IdentifiedTransaction[]) =>
      compacts.complete(transactions, (block, from) => completed.push([block.id, from])),
    admit(transaction: IdentifiedTransaction) {
      expect(pool.admit(0, createAdmissionContext(net.start, net.start.header.time + 1), transaction).ok).toBe(true);
    },
    block: (count = 3): IdentifiedBlock =>
      applyTransactions(net.rules, net.start, Array.from({ length: count }, pay)).block,
  };
}

describe('a compact block', () => {
  it('round-trips through its encoding', () => {
    const compact = compactOf(setup().block());
    expect(decode(compactBlock, encode(compactBlock, compact))).toEqual({ ok: true, value: compact });
  });

  it('is complete immediately if the pool has all transactions, and reuses the pool’s objects', () => {
    const { compacts, admit, block } = setup();
    const proposed = block();
    proposed.transactions.forEach(admit);
    const complete = compacts.offer(compactOf(proposed), ANN) as IdentifiedBlock;
    expect(complete).toEqual(proposed);
    expect(complete.transactions.every((each, i) => each === proposed.transactions[i])).toBe(true);
    expect(compacts.missingIndexes(proposed.id)).toBeNull();
  });

  it('is complete when the last missing transaction arrives, and is reported once', () => {
    const { compacts, completed, complete, admit, block } = setup();
    const proposed = block();
    const [first, second, third] = proposed.transactions as [IdentifiedTransaction, ...IdentifiedTransaction[]];
    admit(second!);
    expect(compacts.offer(compactOf(proposed), ANN)).toBe('incomplete');
    expect([compacts.missingIndexes(proposed.id), compacts.isStuck(proposed.id)]).toEqual([[0, 2], false]);
    admit(first);
    complete(first, second!);
    expect([completed, compacts.missingIndexes(proposed.id)]).toEqual([[], [2]]);
    admit(third!);
    complete(third!);
    complete(first, third!);
    expect([completed, compacts.missingIndexes(proposed.id)]).toEqual([[[proposed.id, ANN]], null]);
  });

  it('is stored once if two peers send it, and reported with the first of them', () => {
    const { compacts, completed, complete, admit, block } = setup();
    const proposed = block(1);
    expect(compacts.offer(compactOf(proposed), ANN)).toBe('incomplete');
    expect(compacts.offer(compactOf(proposed), BEN)).toBe('incomplete');
    proposed.transactions.forEach(admit);
    complete(...proposed.transactions);
    expect(completed).toEqual([[proposed.id, ANN]]);
  });

  it('is completed together with other blocks that lack the same transaction', () => {
    const { compacts, completed, complete, admit, block } = setup();
    const { header, transactions } = block(1);
    const proposed = [1, 2, 3].map(later => {
      const other = { ...header, time: header.time + later };
      return { id: blockId(other), header: other, transactions };
    });
    for (const each of proposed) expect(compacts.offer(compactOf(each), ANN)).toBe('incomplete');
    transactions.forEach(admit);
    complete(...transactions);
    expect(completed).toEqual(proposed.map(({ id }) => [id, ANN]));
  });

  it('causes no pool lookups for unrelated transactions or after it was dropped', () => {
    const { compacts, lookups, complete, admit, block } = setup();
    const proposed = block();
    expect(compacts.offer(compactOf(proposed), ANN)).toBe('incomplete');
    lookups.length = 0;
    const others = [pay(), pay()];
    others.forEach(admit);
    complete(...others);
    expect(lookups).toEqual([]);
    compacts.prune(proposed.header.height);
    complete(...proposed.transactions);
    expect(lookups).toEqual([]);
  });

  it('is not completed by the same transaction with other signatures', () => {
    const { compacts, completed, complete, admit, block } = setup();
    const proposed = block(1);
    const { body, signatures } = proposed.transactions[0]!;
    const forged = signatures.map(({ key }) => ({ key, signature: new Uint8Array(64).fill(1) }));
    const other = identify({ body, signatures: forged });
    admit(other);
    expect(compacts.offer(compactOf(proposed), ANN)).toBe('incomplete');
    complete(other);
    expect([completed, compacts.missingIndexes(proposed.id), compacts.isStuck(proposed.id)]).toEqual([[], [0], true]);
  });

  it('is refused if its leaves do not match its header', () => {
    const { compacts, block } = setup();
    const { header, leaves } = compactOf(block());
    const [first, rest] = [leaves.slice(0, LEAF_BYTES), leaves.slice(LEAF_BYTES)];
    for (const wrong of [EMPTY, rest, concatBytes(rest, first), concatBytes(leaves, first)])
      expect(compacts.offer({ header, leaves: wrong }, ANN)).toBe('mismatch');
  });

  it('is refused if it contains a transaction twice, whether the pool has it or not', () => {
    const { compacts, admit, block } = setup();
    const { header, leaves } = compactOf(block(1));
    const twice = concatBytes(
      leaves,
      leaves.map((byte, i) => (i < 32 ? byte : byte ^ 1)),
    );
    const compact = { header: { ...header, transactionsRoot: rootOfLeaves(twice) }, leaves: twice };
    expect(compacts.offer(compact, ANN)).toBe('mismatch');
    const held = block(1).transactions[0]!;
    admit(held);
    const known = leavesOf([held, held]);
    expect(compacts.offer({ header: { ...header, transactionsRoot: rootOfLeaves(known) }, leaves: known }, ANN)).toBe(
      'mismatch',
    );
  });

  it('is not examined if its peer has sent too many, unless it was requested', () => {
    const { compacts, wanted, block } = setup();
    const proposed = Array.from({ length: UNSOLICITED_BLOCKS_PER_PEER_MAX }, () => compactOf(block(1)));
    for (const each of proposed) expect(compacts.offer(each, ANN)).toBe('incomplete');
    const next = block(1);
    const falsified = { ...compactOf(next), leaves: EMPTY };
    expect([compacts.offer(falsified, ANN), compacts.offer(falsified, BEN)]).toEqual(['excess', 'mismatch']);
    wanted.add(next.id);
    expect([compacts.offer(compactOf(next), ANN), compacts.offer(falsified, ANN)]).toEqual(['incomplete', 'excess']);
    compacts.prune(0);
    expect(compacts.offer(falsified, ANN)).toBe('mismatch');
  });

  it('can be examined later if it is among the latest of a peer that has sent too many', () => {
    const { compacts, admit, block } = setup();
    const proposed = Array.from({ length: 2 * UNSOLICITED_BLOCKS_PER_PEER_MAX + 1 }, () => block(1));
    for (const each of proposed) {
      each.transactions.forEach(admit);
      compacts.offer(compactOf(each), ANN);
    }
    const examineAll = () => proposed.flatMap(({ id }) => compacts.examineDeferred(id) ?? []);
    expect(examineAll()).toEqual(proposed.slice(-UNSOLICITED_BLOCKS_PER_PEER_MAX));
    compacts.prune(1);
    expect(examineAll()).toEqual([]);
  });

  it('that was deferred is not displaced by copies of another', () => {
    const { compacts, admit, block } = setup();
    const [first, second] = [block(1), block(1)];
    first.transactions.forEach(admit);
    compacts.defer(compactOf(first), ANN);
    for (let i = 0; i < UNSOLICITED_BLOCKS_PER_PEER_MAX; i++) compacts.defer(compactOf(second), ANN);
    expect(compacts.examineDeferred(first.id)).toEqual(first);
  });

  it('that was deferred must match its header, and waits for missing transactions like any other', () => {
    const { compacts, complete, completed, block } = setup();
    const proposed = block();
    compacts.defer({ ...compactOf(proposed), leaves: EMPTY }, ANN);
    compacts.defer(compactOf(proposed), BEN);
    expect([compacts.examineDeferred(proposed.id), compacts.examineDeferred(proposed.id)]).toEqual([null, null]);
    complete(...proposed.transactions);
    expect(completed).toEqual([[proposed.id, BEN]]);
  });

  it('displaces the oldest unrequested one of its peer if that has too many incomplete blocks', () => {
    const { compacts, wanted, block } = setup();
    const [requested, other] = [block(1), block(1)];
    const proposed = Array.from({ length: UNSOLICITED_BLOCKS_PER_PEER_MAX + 1 }, () => block(1));
    wanted.add(requested.id);
    compacts.offer(compactOf(other), BEN);
    for (const each of [requested, ...proposed]) {
      compacts.offer(compactOf(each), ANN);
      compacts.prune(0);
    }
    const dropped = [requested, other, ...proposed].filter(({ id }) => compacts.missingIndexes(id) === null);
    expect(dropped).toEqual([proposed[0]]);
  });

  it('is dropped once the ledger has reached its height', () => {
    const { compacts, block } = setup();
    const proposed = block(1);
    const { height } = proposed.header;
    expect(compacts.offer(compactOf(proposed), ANN)).toBe('incomplete');
    compacts.prune(height - 1);
    expect(compacts.missingIndexes(proposed.id)).toEqual([0]);
    compacts.prune(height);
    expect(compacts.missingIndexes(proposed.id)).toBeNull();
  });
});
