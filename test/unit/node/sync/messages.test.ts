/** Tests how block sync reads blocks from peers: what it refuses, and what it keeps in memory. */
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { blockId, identifyAll } from '../../../../ledger/crypto/ids.ts';
import { transactionsRoot } from '../../../../ledger/transactions-root.ts';
import type { Block, BlockLimits } from '../../../../ledger/types/block.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { outline, PackedTransaction } from '../../../../ledger/types/packed-transaction.ts';
import { encodeTransaction, totalSize } from '../../../../ledger/types/transaction.ts';
import { branch, certifiedBlock } from '../../../../node/sync/messages.ts';
import type { SyncEffect, SyncEvent } from '../../../../node/sync/state.ts';
import { createSync } from '../../../../node/sync/sync.ts';
import { alice, key, transaction } from '../../ledger/fixtures.ts';
import { chainOf } from './block-chain.ts';

const PEER = key(7);
const TRANSACTIONS = Array.from({ length: 20 }, (_, i) =>
  transaction(alice, [{ kind: 'a.b', payload: Uint8Array.of(i) }]),
);
const HEADER = { ...chainOf(2)[1]!.header, transactionsRoot: transactionsRoot(TRANSACTIONS), seal: Uint8Array.of(1) };
/** The block reaches each of them exactly. */
const LIMITS: BlockLimits = {
  blockTransactionsMax: TRANSACTIONS.length,
  blockBytesMax: totalSize(TRANSACTIONS),
  transactionBytesMax: TRANSACTIONS[0]!.size,
};

const blocksIn = (effect: SyncEffect): readonly Block[] =>
  effect.type === 'apply' ? [effect.block.block] : effect.type === 'found' ? effect.blocks : [];

/** Answers the request that `event` causes with a block. Overwrites the frame afterwards. */
function answer(event: SyncEvent, limits: BlockLimits | null = LIMITS, header = HEADER) {
  const sync = createSync(
    peer => peer,
    parent => (parent === header.parent ? limits : null),
  );
  const view = { now: 0, height: 0, peers: [PEER] };
  const { request } = sync.step(view, event).find(each => each.type === 'ask')!;
  const bytes = encode(certifiedBlock, { block: { header, transactions: TRANSACTIONS }, certificate: null }).slice();
  const effects = sync.step(view, { type: 'frame', request, bytes });
  bytes.fill(0);
  return { blocks: effects.flatMap(blocksIn), isBlamed: effects.some(each => each.type === 'peer-failed') };
}

const CLAIMED: SyncEvent = { type: 'claimed', peer: PEER, height: 1 };
const WANTED: SyncEvent = { type: 'wanted', id: blockId(HEADER), from: [PEER], count: 1 };

describe.each([
  ['in a range', CLAIMED],
  ['that was fetched', WANTED],
])('a block %s', (_, event) => {
  it('has packed transactions, and does not refer to its frame', () => {
    const { header, transactions } = answer(event).blocks[0]!;
    expect(transactions.every(each => each instanceof PackedTransaction)).toBe(true);
    expect([header, transactions.map(encodeTransaction)]).toEqual([HEADER, TRANSACTIONS.map(encodeTransaction)]);
    expect(transactions).toMatchObject(TRANSACTIONS.map(({ id, body, signatures }) => ({ id, body, signatures })));
  });

  it('is not read at all if it has another header', () => {
    const read = vi.spyOn(outline, 'read');
    onTestFinished(() => read.mockRestore());
    expect(answer(event, LIMITS, { ...HEADER, height: 2 ** 40 })).toEqual({ blocks: [], isBlamed: true });
    expect(read).not.toHaveBeenCalled();
  });
});

describe('the limits above the parent', () => {
  const names = Object.keys(LIMITS) as (keyof BlockLimits)[];

  it.each(names)('refuse a fetched block above %s', name => {
    expect(answer(WANTED, { ...LIMITS, [name]: LIMITS[name] - 1 })).toEqual({ blocks: [], isBlamed: false });
  });

  it('are left to the ledger if the parent is not known', () => {
    expect(answer(WANTED, null).blocks).toHaveLength(1);
  });

  it('end the reading of a fetched block as soon as it exceeds one', () => {
    const read = vi.spyOn(outline, 'read');
    onTestFinished(() => read.mockRestore());
    answer(WANTED, { ...LIMITS, blockTransactionsMax: 1 });
    expect(read).not.toHaveBeenCalled();
    answer(WANTED, { ...LIMITS, blockBytesMax: LIMITS.transactionBytesMax });
    expect(read).toHaveBeenCalledTimes(2);
  });

  it.each(names)('leave %s of a range to the ledger, as a block before it may have raised that', name => {
    expect(answer(CLAIMED, { ...LIMITS, [name]: LIMITS[name] - 1 }).blocks).toHaveLength(1);
  });
});

describe('a peer that answers a fetch with an oversized block', () => {
  const OTHER = key(8);
  const valid: Block = { header: HEADER, transactions: TRANSACTIONS };
  const padded: Block = { header: HEADER, transactions: [...TRANSACTIONS, TRANSACTIONS[0]!] };
  const oversized: Block = {
    ...padded,
    header: { ...HEADER, transactionsRoot: transactionsRoot(identifyAll(padded.transactions)) },
  };
  const childOf = ({ header }: Block): Block => ({
    ...valid,
    header: { ...HEADER, height: 2, parent: blockId(header) },
  });

  const limitsAbove = vi.fn<() => BlockLimits | null>(() => LIMITS);

  /** Two peers answer a fetch in turn. Returns those that are blamed, and the one that the next fetch asks first. */
  function fetchFrom(...responses: readonly (readonly Block[])[]) {
    const sync = createSync(peer => peer, limitsAbove);
    const view = { now: 0, height: 0, peers: [PEER, OTHER] };
    const asked = responses[0]!;
    const wanted: SyncEvent = { type: 'wanted', id: blockId(asked[0]!.header), from: [PEER], count: asked.length };
    const effects = [...sync.step(view, wanted)];
    for (const blocks of responses) {
      const { request } = effects.findLast(each => each.type === 'ask')!;
      const bytes = encode(
        branch,
        blocks.map(block => ({ block, certificate: null })),
      );
      effects.push(...sync.step(view, { type: 'frame', request, bytes }));
    }
    return {
      blamed: effects.flatMap(each => (each.type === 'peer-failed' ? [[each.peer, each.outcome]] : [])),
      next: sync.step(view, wanted).find(each => each.type === 'ask')!.peer,
    };
  }

  it.each([
    ['that block', []],
    ['a branch with that block', [childOf(valid)]],
  ])('is banned when another peer delivers %s within the limits', (_, above) => {
    expect(fetchFrom([...above, padded], [...above, valid])).toEqual({ blamed: [[PEER, 'lied']], next: OTHER });
  });

  it('is not banned if another peer delivers the same block once its limits are no longer known', () => {
    onTestFinished(() => void limitsAbove.mockReset());
    limitsAbove.mockReturnValueOnce(LIMITS).mockReturnValue(null);
    expect(fetchFrom([oversized], [oversized]).blamed).toEqual([]);
  });

  it('is not banned if the block really is oversized, even if another peer delivers its child', () => {
    expect(fetchFrom([oversized], [oversized])).toEqual({ blamed: [], next: PEER });
    expect(fetchFrom([childOf(oversized), oversized], [childOf(oversized)])).toEqual({ blamed: [], next: PEER });
  });
});
