import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { createAdmissionContext } from '../../../ledger/admission.ts';
import { appendHistory, type BlockState } from '../../../ledger/block-state.ts';
import { sourceOf } from '../../../ledger/build.ts';
import { CANDIDATES_MAX, type Chain, createChain } from '../../../ledger/chain.ts';
import { blockId } from '../../../ledger/crypto/ids.ts';
import { EMPTY_FRONTIER, frontierRoot } from '../../../ledger/crypto/merkle.ts';
import { type BlockTransactionIds, createDedupWindow, isRecorded } from '../../../ledger/dedup-window.ts';
import { genesisBlock } from '../../../ledger/genesis/block.ts';
import { createMempool } from '../../../ledger/mempool/mempool.ts';
import { resumeState, windowStart } from '../../../ledger/restore.ts';
import { treeFrom, treeRoot } from '../../../ledger/state/tree.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { identifyBlock, rememberTransactionsRoot, transactionsRoot } from '../../../ledger/transactions-root.ts';
import type { IdentifiedBlock } from '../../../ledger/types/block.ts';
import { EMPTY, fromHex } from '../../../ledger/types/bytes.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { BlockId, ChainId, Hash } from '../../../ledger/types/ids.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { type IdentifiedTransaction, leafOf } from '../../../ledger/types/transaction.ts';
import { productRoot } from './crypto/merkle-reference.ts';
import {
  alice,
  applyTransactions,
  board,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  op,
  readGenesis,
  type TestAccount,
  type TestLedger,
  transaction,
} from './fixtures.ts';

const pay = (sender: TestAccount, to: TestAccount, amount: bigint, salt?: number) =>
  transaction(sender, [op(transfer, { token: 'QRT', to: to.address, amount })], {
    validUntil: GENESIS_TIME + 600_000,
    ...(salt === undefined ? {} : { salt }),
  });
const next = (net: TestLedger, parent: BlockState, transactions: IdentifiedTransaction[] = [], time?: number) =>
  applyTransactions(net.rules, parent, transactions, time).block;
const code = (chain: Chain, block: IdentifiedBlock) => {
  const result = chain.validate(block);
  return result.ok ? 'ok' : `${result.error.code} ${result.error.concerns}`;
};
const wrong = 'f'.repeat(64) as Hash;
const forged = (block: IdentifiedBlock, change: Partial<Header>): IdentifiedBlock => {
  const header = { ...block.header, ...change };
  return { ...block, header, id: blockId(header) };
};

describe('a header', () => {
  it.each<[string, Partial<Header>]>([
    [`UNKNOWN_PARENT ${wrong}`, { parent: wrong }],
    ['WRONG_VERSION 0', { version: 0 }],
    ['WRONG_CHAIN other', { chainId: 'other' as ChainId }],
    ['WRONG_HEIGHT 2', { height: 2 }],
    ['WRONG_HEIGHT 0', { height: 0 }],
    [`TIME_NOT_AFTER_PARENT ${GENESIS_TIME}`, { time: GENESIS_TIME }],
    ['WRONG_ROOT transactionsRoot', { transactionsRoot: wrong }],
    ['WRONG_ROOT receiptsRoot', { receiptsRoot: wrong }],
    ['WRONG_ROOT stateRoot', { stateRoot: wrong }],
    ['WRONG_ROOT historyRoot', { historyRoot: wrong }],
    ['WRONG_ROOT nextValidatorsHash', { nextValidatorsHash: wrong }],
    ['ok', { proposer: key(103), seal: Uint8Array.of(1), time: GENESIS_TIME + 1 }],
    ['ok', { time: GENESIS_TIME + 365 * 24 * 3_600_000 }],
  ])('%s', (expected, change) => {
    const net = createTestLedger();
    expect(code(net.chain, forged(next(net, net.start), change))).toBe(expected);
  });

  it('is refused with the code of an invalid transaction', () => {
    const net = createTestLedger();
    const block = next(net, net.start, [pay(clerk, alice, 1n)]);
    expect(code(net.chain, { ...block, transactions: [...block.transactions, ...block.transactions] })).toContain(
      'DUPLICATE',
    );
  });

  it('commits to the ids of all previous blocks', () => {
    const net = createTestLedger();
    const a = next(net, net.start);
    net.chain.validate(a);
    const state = net.chain.stateOf(a.id)!;
    const b = next(net, state);
    expect(b.header.historyRoot).toBe(productRoot([net.start.id, a.id].map(id => fromHex(id)!)));
    expect(b.header.historyRoot).toBe(frontierRoot(state.history));
  });
});

describe('identification of a block', () => {
  it('refuses a body that its header does not commit to', () => {
    const net = createTestLedger();
    const { header, transactions } = next(net, net.start, [pay(clerk, alice, 1n)]);
    expect(identifyBlock({ header, transactions })).toMatchObject({ ok: true, value: { id: blockId(header) } });
    expect(identifyBlock({ header, transactions: [] })).toEqual({
      ok: false,
      error: { code: 'WRONG_TRANSACTIONS_ROOT' },
    });
  });

  it('does not apply a cached root to another list with the same transactions', () => {
    const net = createTestLedger();
    const block = next(net, net.start, [pay(clerk, alice, 1n), pay(alice, clerk, 1n)]);
    expect(code(net.chain, { ...block, transactions: [...block.transactions].reverse() })).toContain('WRONG_ROOT');
    expect(code(net.chain, { ...block, transactions: block.transactions.slice(1) })).toBe(
      'WRONG_ROOT transactionsRoot',
    );
    expect(code(net.chain, block)).toBe('ok');
  });

  it('accepts a root that the caller has computed', () => {
    const list = [pay(clerk, alice, 1n), pay(alice, clerk, 1n)];
    const root = productRoot(list.map(leafOf));
    expect(transactionsRoot([...list])).toBe(root);
    rememberTransactionsRoot(list, root);
    expect(transactionsRoot(list)).toBe(root);
  });
});

describe('a chain', () => {
  it('prunes branches that do not contain the final block', () => {
    const net = createTestLedger();
    const [left, right] = [next(net, net.start), next(net, net.start, [pay(clerk, alice, 1n)])];
    for (const each of [left, right]) net.chain.validate(each);
    const above = next(net, net.chain.stateOf(right.id)!);
    net.chain.validate(above);
    net.chain.adopt(left.id, 1);
    expect([left, right, above].map(each => net.chain.stateOf(each.id) !== null)).toEqual([true, false, false]);
    expect(code(net.chain, above)).toContain('UNKNOWN_PARENT');
  });

  it('validates in steps, and returns the result for the chain as it is at the end', () => {
    const net = createTestLedger();
    const payments = Array.from({ length: 50 }, (_, i) => pay(clerk, alice, BigInt(1 + i)));
    const [long, other] = [next(net, net.start, payments), next(net, net.start)];
    const known = net.chain.validateInSteps(long);
    expect(known.next().done).toBe(false);
    expect(code(net.chain, long)).toBe('ok');
    expect(runToCompletion(known)).toEqual({ ok: true, value: net.chain.stateOf(long.id) });
    const anew = createTestLedger();
    const late = anew.chain.validateInSteps(long);
    expect(late.next().done).toBe(false);
    anew.chain.validate(other);
    anew.chain.adopt(other.id, 1);
    // The execution is abandoned once the parent was pruned.
    expect(late.next()).toMatchObject({ done: true, value: { ok: false, error: { code: 'UNKNOWN_PARENT' } } });
    expect(anew.chain.stateOf(long.id)).toBeNull();
  });

  it('evicts the oldest candidate that is not on the head’s branch when there are too many', () => {
    const net = createTestLedger();
    const block = (i: number) => next(net, net.start, [], GENESIS_TIME + 1 + i);
    for (let i = 0; i < CANDIDATES_MAX; i++) net.chain.validate(block(i));
    net.chain.adopt(block(0).id, 0);
    net.chain.validate(block(CANDIDATES_MAX));
    const held = [0, 1, 2, CANDIDATES_MAX].map(i => net.chain.stateOf(block(i).id) !== null);
    expect(held).toEqual([true, false, true, true]);
    expect(code(net.chain, block(1))).toBe('ok');
  });

  it('keeps the ancestors of a new block when there are too many candidates, so that the block can be adopted', () => {
    const net = createTestLedger();
    const block = (i: number) => next(net, net.start, [], GENESIS_TIME + 1 + i);
    for (let i = 0; i < CANDIDATES_MAX; i++) net.chain.validate(block(i));
    const child = next(net, net.chain.stateOf(block(0).id)!);
    expect(code(net.chain, child)).toBe('ok');
    expect(net.chain.adopt(child.id, 1).map(each => each.block.id)).toEqual([block(0).id]);
  });

  it('builds a block that it accepts, and skips invalid transactions', () => {
    const net = createTestLedger();
    const pool = createMempool(net.rules);
    const place = createAdmissionContext(net.start, GENESIS_TIME + 1);
    const good = [pay(clerk, alice, 1n), pay(alice, board, 1n), pay(board, clerk, 1_000n)];
    for (const each of good) expect(pool.admit(0, place, each)).toEqual({ ok: true, value: null });
    const request = { parent: net.start.id, time: GENESIS_TIME + 5, proposer: key(100), seal: EMPTY };
    const { block } = net.chain.build(pool, request)!;
    expect(block.transactions.map(each => each.id).sort()).toEqual(good.map(each => each.id).sort());
    expect(code(createTestLedger().chain, block)).toBe('ok');
    expect(net.chain.build(pool, request)!.block.id).toBe(block.id);
    expect(net.chain.build(pool, { ...request, parent: wrong })).toBeNull();
    net.chain.adopt(block.id, 1);
    expect(net.chain.build(pool, { ...request, parent: block.id, time: GENESIS_TIME + 6 })!.block.transactions).toEqual(
      [],
    );
  });

  it('builds in steps while the pool and the chain change', () => {
    const net = createTestLedger();
    const pool = createMempool(net.rules);
    const place = createAdmissionContext(net.start, GENESIS_TIME + 1);
    const payments = [1n, 2n, 3n].flatMap(amount => [pay(clerk, alice, amount), pay(alice, board, amount)]);
    for (const each of payments) pool.admit(0, place, each);
    const request = { parent: net.start.id, time: GENESIS_TIME + 5, proposer: key(100), seal: EMPTY };
    const made = net.chain.buildInSteps(pool, request);
    for (let i = 0; i < 3; i++) expect(made.next().done).toBe(false);
    // Another block has recorded the transactions offered so far, and the next ones.
    pool.onBlockFinal(
      0,
      place,
      payments.slice(0, 4).map(each => each.id),
    );
    const { block } = runToCompletion(made)!;
    expect(block.transactions.length).toBeGreaterThanOrEqual(3);
    expect(code(createTestLedger().chain, block)).toBe('ok');
    const late = net.chain.buildInSteps(pool, { ...request, time: GENESIS_TIME + 6 });
    expect(late.next().done).toBe(false);
    net.chain.adopt(block.id, 1);
    expect(late.next()).toEqual({ done: true, value: null });
  });
});

const people = [alice, clerk, board];
/** Only a few payments, so that blocks on the same branch often contain the same ones. */
const payments = Array.from({ length: 12 }, (_, i) =>
  pay(people[i % 3]!, people[(i >> 1) % 3]!, BigInt(1 + 40 * i), 1_000_000 + i),
);

/** Blocks with the index of their parent among genesis and the blocks before. */
const forks = fc.array(
  fc.record({ parent: fc.nat(100), wanted: fc.array(fc.constantFrom(...payments), { maxLength: 4 }) }),
  {
    minLength: 1,
    maxLength: 14,
  },
);

describe('random forks', () => {
  it('have the same roots as executing the branch alone from genesis', async () => {
    const net = createTestLedger();
    let repeated = 0;
    await fc.assert(
      fc.property(forks, steps => {
        const chain = createChain(net.rules, genesisBlock(readGenesis()).state);
        const blocks: (IdentifiedBlock | null)[] = [null];
        for (const { parent: index, wanted } of steps) {
          const parent = blocks[index % blocks.length]!;
          const state = parent === null ? chain.final : chain.stateOf(parent.id)!;
          const request = { parent: state.id, time: state.header.time + 1, proposer: key(100), seal: EMPTY };
          const { block } = chain.build(sourceOf(wanted), request)!;
          repeated += wanted.length - block.transactions.length;
          blocks.push(block);
        }
        for (const tip of blocks.slice(1)) {
          const branch: IdentifiedBlock[] = [];
          for (
            let at: IdentifiedBlock | undefined = tip!;
            at;
            at = blocks.find(each => each?.id === at!.header.parent) ?? undefined
          )
            branch.unshift(at);
          const fresh = createTestLedger().chain;
          for (const block of branch) expect(code(fresh, block)).toBe('ok');
          fresh.adopt(tip!.id, tip!.header.height);
          expect(treeRoot(fresh.final.tree)).toBe(treeRoot(chain.stateOf(tip!.id)!.tree));
        }
      }),
      { numRuns: 40, seed: 7 },
    );
    expect(repeated).toBeGreaterThan(20);
  });
});

describe('a chain that resumes', () => {
  /** Three final blocks in the form that storage holds. */
  function stored() {
    const net = createTestLedger();
    const entries = new Map(genesisBlock(readGenesis()).changes);
    const headers = [net.start.header];
    const recorded: BlockTransactionIds[] = [];
    const paid: IdentifiedTransaction[] = [];
    for (let i = 0; i < 3; i++) {
      const payment = pay(clerk, alice, BigInt(i + 1));
      const block = next(net, net.chain.head, [payment]);
      net.chain.validate(block);
      const [final] = net.chain.adopt(block.id, block.header.height);
      for (const [key, value] of final!.changes) value === null ? entries.delete(key) : entries.set(key, value);
      headers.push(block.header);
      recorded.push({ time: block.header.time, ids: [payment.id] });
      paid.push(payment);
    }
    const ids = headers.map(blockId);
    const header = headers[3]!;
    return { net, entries, header, headers, recorded, paid, ids: ids.slice(0, 3) };
  }
  const historyOf = (ids: readonly BlockId[]) => ids.reduce(appendHistory, EMPTY_FRONTIER);
  const all = (value: ReturnType<typeof stored>) => value.entries as unknown as Map<string, Uint8Array>;

  it('validates blocks like before', () => {
    const value = stored();
    const { net, header, recorded: windowBlocks, paid } = value;
    const history = historyOf(value.ids);
    const resumed = resumeState(net.rules, {
      header,
      tree: treeFrom(all(value)),
      history,
      dedupWindow: createDedupWindow(windowBlocks),
    });
    expect(resumed.ok).toBe(true);
    if (!resumed.ok) return;
    const chain = createChain(net.rules, resumed.value);
    expect(treeRoot(chain.final.tree)).toBe(header.stateRoot);
    expect(chain.final.id).toBe(net.chain.final.id);
    const block = next(net, net.chain.head, [pay(clerk, alice, 9n)]);
    expect(code(chain, block)).toBe('ok');
    expect(() => next(net, chain.head, [paid[0]!])).toThrow('DUPLICATE');
    expect(windowStart(net.rules, header)).toBe(header.time - 600_000);
  });

  it('refuses inconsistent stored data', () => {
    const value = stored();
    const { net, header, recorded, ids } = value;
    const tree = treeFrom(all(value));
    const history = historyOf(ids);
    const fault = (change: object) => {
      const result = resumeState(net.rules, {
        header,
        tree,
        history,
        dedupWindow: createDedupWindow(recorded),
        ...change,
      });
      return result.ok ? 'ok' : result.error.code;
    };
    const { proposer: _, ...rest } = header;
    expect([
      fault({}),
      fault({ tree: treeFrom([...all(value)].slice(1)) }),
      fault({ history: historyOf(ids.slice(1)) }),
      fault({ history: historyOf(ids.toReversed()) }),
      fault({ header: { ...rest, proposer: key(1), nextValidatorsHash: wrong } }),
    ]).toEqual([
      'ok',
      'STORED_STATE_DIFFERS',
      'STORED_HISTORY_DIFFERS',
      'STORED_HISTORY_DIFFERS',
      'STORED_VALIDATORS_DIFFER',
    ]);
  });

  it('forgets exactly the ids that have left the window', () => {
    const net = createTestLedger();
    const { windowMs } = net.rules.limits;
    const payment = pay(clerk, alice, 1n);
    const first = next(net, net.start, [payment]);
    net.chain.validate(first);
    net.chain.adopt(first.id, 1);
    const remembered = () => net.chain.final.dedupWindow.base.size;
    for (const [time, expected] of [
      [first.header.time + windowMs, 1],
      [first.header.time + windowMs + 1, 0],
    ] as const) {
      const block = next(net, net.chain.head, [], time);
      net.chain.validate(block);
      net.chain.adopt(block.id, block.header.height);
      expect(remembered()).toBe(expected);
    }
    expect(isRecorded(net.chain.final.dedupWindow, payment.id, 0, windowMs)).toBe(false);
  });
});
