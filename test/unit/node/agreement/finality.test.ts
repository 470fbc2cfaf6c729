/** Tests the order in which ledger, pool, store and engine are updated when the head moves. */
import { describe, expect, it } from 'vitest';
import { sourceOf } from '../../../../ledger/build.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { unsignedCertificate } from '../../../../ledger/proof/succession.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, type Certificate } from '../../../../ledger/types/certificate.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { createFinality } from '../../../../node/agreement/finality.ts';
import { createFinalityWaiters } from '../../../../node/intake/finality-waiters.ts';
import { alice, bob, clerk, createTestLedger, key, op, type TestAccount, transaction } from '../../ledger/fixtures.ts';

const pay = (sender: TestAccount, to: TestAccount, amount: bigint) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: to.address, amount })]);

function node(succession: () => Certificate | null = () => null) {
  const { chain, rules, start } = createTestLedger();
  const pool = createMempool(rules);
  const calls: string[] = [];
  const finality = createFinality({
    chain,
    pool,
    succession,
    now: () => 1,
    finalityWaiters: createFinalityWaiters(1),
    store: {
      commit: async ({ block }) => {
        calls.push(`commit ${block.header.height}`);
      },
    },
    certified() {},
    applied: () => void calls.push(`applied, ${pool.transactions} waiting`),
    finalised: ({ block }) => void calls.push(`final ${block.header.height}`),
    fatal: error => expect.fail(String(error)),
  });
  const block = (parent: BlockId, transactions: readonly IdentifiedTransaction[]) => {
    const { time } = chain.stateOf(parent)!.header;
    const request = { parent, time: time + 1_000, proposer: key(100), seal: EMPTY };
    return chain.build(sourceOf(transactions), request)!.block;
  };
  return { chain, pool, genesis: start.id, finality, block, calls };
}

describe('a new head', () => {
  it('stores final blocks once, and before it informs the engine', async () => {
    const { finality, block, genesis, calls } = node();
    const first = block(genesis, [pay(alice, bob, 1n)]);
    const second = block(first.id, []);
    await finality.adopt(second.id, 2, null);
    await finality.adopt(second.id, 2, null);
    expect(calls).toEqual(['commit 1', 'final 1', 'commit 2', 'final 2', 'applied, 0 waiting']);
  });

  it('applies a succession block before it informs the engine of its parent', async () => {
    const { chain, finality, block, genesis, calls } = node(() =>
      chain.final.id === first.id ? unsignedCertificate(second, BYZANTINE_COMMIT) : null,
    );
    const first = block(genesis, []);
    const second = block(first.id, []);
    await finality.adopt(first.id, 1, null);
    expect(calls).toEqual(['commit 1', 'final 1', 'commit 2', 'final 2', 'applied, 0 waiting']);
  });

  it('returns the transactions of an abandoned branch to the pool before it informs the engine', async () => {
    const { chain, pool, finality, block, genesis, calls } = node();
    const [a, b] = [pay(alice, bob, 1n), pay(clerk, bob, 2n)];
    const left = block(genesis, [a, b]);
    const right = block(genesis, [b]);
    await finality.adopt(left.id, 0, null);
    await finality.adopt(right.id, 0, null);
    expect([chain.head.id, pool.has(a.id), pool.has(b.id)]).toEqual([right.id, true, false]);
    expect(calls).toEqual(['applied, 0 waiting', 'applied, 1 waiting']);
  });
});
