/** The ledger with an engine whose head is above the final block and can move between branches. */
import { describe, expect, it } from 'vitest';
import { createAdmissionContext } from '../../../ledger/admission.ts';
import { sourceOf } from '../../../ledger/build.ts';
import type { FinalBlock } from '../../../ledger/chain.ts';
import { createMempool } from '../../../ledger/mempool/mempool.ts';
import { reinjectTransactions } from '../../../ledger/mempool/reorg.ts';
import { treeRoot, update } from '../../../ledger/state/tree.ts';
import { balanceOf } from '../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import type { BlockId, TransactionId } from '../../../ledger/types/ids.ts';
import { PackedTransaction } from '../../../ledger/types/packed-transaction.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import {
  alice,
  bob,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  type Options,
  op,
  type TestAccount,
  transaction,
} from './fixtures.ts';

const pay = (sender: TestAccount, to: TestAccount, amount: bigint, options: Options = {}) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: to.address, amount })], {
    validUntil: GENESIS_TIME + 600_000,
    ...options,
  });

/** A chain with a mempool that is updated like in a node, whenever blocks become final. */
function ledger() {
  const { chain, rules, start } = createTestLedger();
  const pool = createMempool(rules);
  let now = 0;
  /** The transactions that were readmitted when the head last moved. */
  let readmitted: TransactionId[] = [];
  /** Builds a block with exactly these transactions on `parent`. */
  function block(parent: BlockId, transactions: readonly IdentifiedTransaction[], seal = EMPTY): IdentifiedBlock {
    const { time } = chain.stateOf(parent)!.header;
    const made = chain.build(sourceOf(transactions), { parent, time: time + 1_000, proposer: key(100), seal })!;
    expect(made.block.transactions.length).toBe(transactions.length);
    return made.block;
  }
  function adopt(head: IdentifiedBlock, final: number): readonly FinalBlock[] {
    const before = chain.blocksAboveFinal();
    const finals = chain.adopt(head.id, final);
    for (const { block: each } of finals) {
      const ids = each.transactions.map(({ id }) => id);
      pool.onBlockFinal(++now, createAdmissionContext(chain.final, each.header.time + 1), ids);
    }
    readmitted = reinjectTransactions(chain, pool, ++now, before);
    return finals;
  }
  /** The transactions that a new block on the head would contain. */
  function offeredIds(): TransactionId[] {
    const { id: parent, header } = chain.head;
    const made = chain.build(pool, { parent, time: header.time + 1_000, proposer: key(101), seal: EMPTY })!;
    return made.block.transactions.map(each => each.id);
  }
  function admit(...transactions: readonly IdentifiedTransaction[]): void {
    for (const each of transactions) {
      const place = createAdmissionContext(chain.final, chain.head.header.time + 1);
      expect(pool.admit(++now, place, each)).toEqual({ ok: true, value: null });
    }
  }
  const balance = (holder: TestAccount) => balanceOf(chain.head.tree, 'QRT', holder.address);
  return { chain, pool, start, block, adopt, offeredIds, admit, balance, readmitted: () => readmitted };
}

describe('a head above the final block', () => {
  it('provides the current state without finalising any block', () => {
    const { chain, start, block, adopt, balance } = ledger();
    const first = block(start.id, [pay(alice, bob, 10n)]);
    const second = block(first.id, [pay(bob, clerk, 4n)]);
    expect(adopt(second, 0)).toEqual([]);
    expect([chain.head.id, chain.final.id]).toEqual([second.id, start.id]);
    expect([balance(alice), balance(bob), balance(clerk)]).toEqual([990n, 6n, 504n]);
    expect(balanceOf(chain.final.tree, 'QRT', alice.address)).toBe(1000n);
  });

  it('moves between branches, each with its own state, receipts and recorded ids', () => {
    const { chain, start, block, adopt, balance } = ledger();
    const shared = block(start.id, [pay(alice, bob, 100n)]);
    // On one branch, Bob has already spent what he wants to spend on the other.
    const spend = pay(bob, clerk, 80n);
    const left = block(shared.id, [pay(bob, alice, 50n), spend]);
    const right = block(shared.id, [spend]);
    const above = block(right.id, [pay(clerk, bob, 1n)]);
    const seen: bigint[][] = [];
    for (const head of [left, above, left, right, above]) {
      expect(adopt(head, 0)).toEqual([]);
      expect(chain.head.id).toBe(head.id);
      expect(treeRoot(chain.head.tree)).toBe(head.header.stateRoot);
      seen.push([balance(alice), balance(bob), balance(clerk)]);
    }
    expect(seen).toEqual([
      [950n, 50n, 500n],
      [900n, 21n, 579n],
      [950n, 50n, 500n],
      [900n, 20n, 580n],
      [900n, 21n, 579n],
    ]);
    expect(chain.candidate(left.id)!.receipts.map(each => each.code)).toEqual(['', 'INSUFFICIENT_BALANCE']);
    expect(chain.candidate(right.id)!.receipts.map(each => each.code)).toEqual(['']);
  });

  it('returns the blocks that become final, with changes that lead from one state root to the next', () => {
    const { chain, start, block, adopt } = ledger();
    const left = block(start.id, [pay(alice, bob, 1n)]);
    const path = [block(start.id, [pay(alice, bob, 2n)])];
    for (let i = 0; i < 4; i++) path.push(block(path.at(-1)!.id, [pay(alice, bob, BigInt(3 + i))]));
    adopt(left, 0);
    let { tree } = start;
    const finalIds: BlockId[] = [];
    for (const [head, final] of [
      [2, 0],
      [3, 1],
      [4, 4],
    ] as const) {
      for (const each of adopt(path[head]!, final)) {
        const before = treeRoot(tree);
        tree = update(tree, each.changes);
        expect(treeRoot(tree)).toBe(each.block.header.stateRoot);
        expect(treeRoot(update(tree, each.undo))).toBe(before);
        expect(each.receipts.map(({ succeeded }) => succeeded)).toEqual([true]);
        finalIds.push(each.block.id);
      }
    }
    expect(finalIds).toEqual(path.slice(0, 4).map(each => each.id));
    expect(chain.stateOf(left.id)).toBeNull();
    expect(chain.head.id).toBe(path[4]!.id);
  });

  it('cannot move to a branch without the final block, nor lower the final height', () => {
    const { start, block, adopt } = ledger();
    const left = [block(start.id, [pay(alice, bob, 1n)])];
    left.push(block(left[0]!.id, []));
    const right = block(start.id, [pay(alice, bob, 2n)]);
    adopt(left[1]!, 1);
    expect(() => adopt(right, 1)).toThrow('does not descend from the final block');
    expect(() => adopt(left[1]!, 0)).toThrow('below the current one');
  });

  it('can return to an abandoned branch and extend it until another block on it becomes final', () => {
    const { chain, start, block, adopt } = ledger();
    const left = block(start.id, [pay(alice, bob, 1n)]);
    const right = block(start.id, [pay(alice, bob, 2n)]);
    adopt(left, 0);
    adopt(right, 0);
    const again = block(left.id, [pay(alice, bob, 2n)]);
    expect(chain.validate(again).ok).toBe(true);
    adopt(again, 1);
    expect(chain.stateOf(right.id)).toBeNull();
    expect(chain.final.id).toBe(left.id);
  });
});

describe('the mempool when the head moves', () => {
  it('does not offer transactions recorded on the head’s branch, but again those of an abandoned branch', () => {
    const { start, block, adopt, offeredIds, admit, pool } = ledger();
    const [a, b, c] = [pay(alice, bob, 1n), pay(alice, bob, 2n), pay(clerk, bob, 3n)];
    admit(a, b, c);
    const left = block(start.id, [a, b]);
    const right = block(start.id, [c]);
    adopt(left, 0);
    expect(offeredIds()).toEqual([c.id]);
    adopt(right, 0);
    expect(new Set(offeredIds())).toEqual(new Set([a.id, b.id]));
    // No transaction is final yet.
    expect(pool.transactions).toBe(3);
    const above = block(right.id, [b]);
    adopt(above, 1);
    expect(offeredIds()).toEqual([a.id]);
    expect([pool.has(a.id), pool.has(b.id), pool.has(c.id)]).toEqual([true, true, false]);
  });

  it('admits transactions that it knows only from an abandoned block', () => {
    const { start, block, adopt, offeredIds, pool, readmitted } = ledger();
    const [a, b, c] = [pay(alice, bob, 1n), pay(alice, bob, 2n), pay(clerk, bob, 3n)];
    const left = [block(start.id, [a, c])];
    left.push(block(left[0]!.id, [b]));
    const right = [block(start.id, [c])];
    right.push(block(right[0]!.id, []));
    adopt(left[0]!, 0);
    adopt(left[1]!, 0);
    expect([readmitted(), pool.transactions]).toEqual([[], 0]);
    // This also works if the other branch has become final in the meantime.
    adopt(right[1]!, 1);
    expect(readmitted()).toEqual([a.id, b.id]);
    expect(offeredIds()).toEqual([a.id, b.id]);
    expect(pool.has(c.id)).toBe(false);
  });

  it('readmits the transactions of the abandoned blocks only, also when the head moves back down its branch', () => {
    const { start, block, adopt, admit, offeredIds, readmitted } = ledger();
    const [a, b] = [pay(alice, bob, 1n), pay(alice, bob, 2n)];
    admit(b);
    const first = block(start.id, [a]);
    const second = block(first.id, [b]);
    adopt(second, 0);
    adopt(first, 0);
    expect([readmitted(), offeredIds()]).toEqual([[b.id], [b.id]]);
    adopt(second, 1);
    expect([readmitted(), offeredIds()]).toEqual([[], []]);
  });

  it('readmits transactions packed, because the pool counts only their size', () => {
    const { start, block, adopt, pool } = ledger();
    const payment = pay(alice, bob, 1n);
    adopt(block(start.id, [payment]), 0);
    adopt(block(start.id, [], Uint8Array.of(1)), 0);
    expect(pool.get(payment.id)).toBeInstanceOf(PackedTransaction);
    const { body, signatures, signaturesHash, size } = payment;
    expect(pool.get(payment.id)).toMatchObject({ body, signatures, signaturesHash, size });
  });

  it('does not readmit expired transactions', () => {
    const { start, block, adopt, pool, readmitted } = ledger();
    const shortLived = pay(alice, bob, 1n, { validUntil: GENESIS_TIME + 1_500 });
    adopt(block(start.id, [shortLived]), 0);
    const other = block(start.id, [], Uint8Array.of(1));
    const above = block(other.id, []);
    adopt(above, 2);
    expect([readmitted(), pool.transactions]).toEqual([[], 0]);
  });

  it('counts a transaction as waiting until it is final', () => {
    const { start, block, adopt, admit, pool } = ledger();
    const payment = pay(alice, bob, 1n);
    admit(payment);
    const since = pool.oldestWaitingSince();
    const first = block(start.id, [payment]);
    const second = block(first.id, []);
    adopt(second, 0);
    expect(pool.oldestWaitingSince()).toBe(since);
    adopt(second, 1);
    expect(pool.oldestWaitingSince()).toBeNull();
  });

  it('offers new transactions of a sender that has many in blocks that are not final', () => {
    const { start, block, adopt, offeredIds, admit } = ledger();
    const recorded = Array.from({ length: 40 }, () => pay(alice, bob, 1n));
    const fresh = Array.from({ length: 5 }, () => pay(alice, bob, 1n));
    admit(...recorded, ...fresh);
    adopt(block(start.id, recorded), 0);
    expect(offeredIds()).toEqual(fresh.map(each => each.id));
  });

  it('offers a transaction whose dependency is recorded above the final block', () => {
    const { start, block, adopt, offeredIds, admit } = ledger();
    const first = pay(alice, bob, 1n);
    const second = pay(bob, clerk, 1n, { after: first.id });
    admit(first, second);
    adopt(block(start.id, [first]), 0);
    expect(offeredIds()).toEqual([second.id]);
  });

  it('keeps a transaction that has expired on the head’s branch until that is final, as it may be valid on another', () => {
    const { chain, start, block, adopt, offeredIds, admit, pool } = ledger();
    const shortLived = pay(alice, bob, 1n, { validUntil: GENESIS_TIME + 1_500 });
    admit(shortLived);
    const first = block(start.id, []);
    const second = block(first.id, []);
    adopt(second, 0);
    expect(chain.head.header.time).toBe(GENESIS_TIME + 2_000);
    expect(offeredIds()).toEqual([]);
    expect(pool.has(shortLived.id)).toBe(true);
    adopt(block(start.id, [], Uint8Array.of(1)), 0);
    adopt(first, 0);
    adopt(second, 2);
    expect(pool.has(shortLived.id)).toBe(false);
  });
});
