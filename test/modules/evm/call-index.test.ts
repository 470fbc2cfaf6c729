import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import type { ContractCall } from '../../../client/api.ts';
import type { RpcCall } from '../../../explorer/page-handler.ts';
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import { runToCompletion } from '../../../ledger/types/support/coroutine.ts';
import { contractCallMethods, createCallSearch } from '../../../modules/evm/api/contract-calls.ts';
import { callsIn } from '../../../modules/evm/indexes/calls.ts';
import type { Hex } from '../../../modules/evm/rules/port.ts';
import { inProcessClient } from '../../../node/rpc/http/in-process-client.ts';
import type { ChainReader } from '../../../node/rpc/ports.ts';
import { callSlices } from '../../support/scheduler.ts';
import { alice, transaction } from '../../unit/ledger/fixtures.ts';
import { unlimited } from '../../unit/node/rpc/context.ts';
import { calling } from './rules/harness.ts';

const CONTRACT: Hex = `0x${'11'.repeat(20)}`;
const OTHER: Hex = `0x${'22'.repeat(20)}`;

function recordOf(to: Hex | null, outcome: 'success' | 'reverted' | 'refused') {
  const sent = transaction(alice, [calling(to, '0x')]);
  const attributes = { to: to ?? '', created: to === null ? CONTRACT : '', outcome };
  const events = outcome === 'refused' ? [] : [{ kind: 'evm.executed', attributes }];
  const succeeded = outcome !== 'refused';
  const receipt: Receipt = { transaction: sent.id, succeeded, operation: 0, code: '', concerns: '', events };
  return { transaction: sent, receipt, to, outcome };
}
type Recorded = ReturnType<typeof recordOf>;

const DEPLOYMENT = recordOf(null, 'success');
const CALLS = [CONTRACT, OTHER].flatMap(to =>
  (['success', 'reverted', 'refused'] as const).map(outcome => recordOf(to, outcome)),
);

/** A node whose index begins at the height `from`, and which reads `readsMax` older blocks at a time. */
function nodeWith(blocks: readonly (readonly Recorded[])[], from: number, readsMax: number): RpcCall {
  const receipts = (height: number) => blocks[height]!.map(each => each.receipt);
  const lazyTransactions = (height: number) => blocks[height]!.map(each => each.transaction);
  const indexed = blocks.map((_, height) => runToCompletion(callsIn(lazyTransactions(height), receipts(height))));
  const cursor = (key: string) => async (at: number) => {
    const height = indexed.findLastIndex((entries, each) => from <= each && each <= at && entries.has(key));
    return height < 0 ? null : { height, read: () => indexed[height]!.get(key) };
  };
  const chain = {
    finalHeight: blocks.length - 1,
    oldestHeight: 0,
    header: (height: number) => ({ header: { transactionsRoot: blocks[height]!.length === 0 ? EMPTY_ROOT : '' } }),
    receipts,
    lazyTransactions,
    transactionsAt: async (height: number, indexes: readonly number[]) =>
      indexes.map(index => ({ ...blocks[height]![index]!, height, index, time: height })),
    index: () => ({ from, written: async () => {}, cursor }),
  } as unknown as ChainReader;
  const methods = new Map(contractCallMethods({ chain }, createCallSearch(chain, readsMax)).map(m => [m.name, m]));
  const recordError = (_what: string, error: unknown) => expect.unreachable(String(error));
  return inProcessClient({ methods, slices: callSlices(), recordCall() {}, recordError }, unlimited);
}

async function allCalls(call: RpcCall, limit: number): Promise<ContractCall[]> {
  const calls: ContractCall[] = [];
  for (let cursor: string | null | undefined; cursor !== null;) {
    const params: { address: Hex; limit: number; cursor: string | undefined } = { address: CONTRACT, limit, cursor };
    const page = unwrap(await call('evm_listCalls', params));
    calls.push(...page.items);
    cursor = page.next;
  }
  return calls;
}

it('lists each call once, also from the blocks that an earlier release has stored', async () => {
  const someBlocks = fc.array(fc.array(fc.constantFrom(...CALLS), { maxLength: 4 }), { maxLength: 15 });
  const small = fc.integer({ min: 1, max: 8 });
  const property = fc.property(someBlocks, someBlocks, fc.nat(32), small, small, async (...given) => {
    const [before, [beside = [], ...after], from, readsMax, limit] = given;
    const blocks = [[], ...before, [DEPLOYMENT, ...beside], ...after];
    const deployedAt = before.length + 1;
    const expected = blocks
      .flatMap((block, height) => block.map(({ to, outcome }, index) => ({ to, outcome, height, index })))
      .filter(({ to, height }) => to !== OTHER && height >= deployedAt)
      .map(({ to, outcome, ...place }) => ({ ...place, succeeded: outcome === 'success', isDeployment: to === null }))
      .reverse();
    const call = nodeWith(blocks, Math.min(from, blocks.length), readsMax);
    const first = unwrap(await call('evm_getDeployment', { address: CONTRACT }));
    expect(first.isComplete).toBe(first.deployment !== null);
    // Two at once, and then one that finds what those have read.
    const listed = [...(await Promise.all([allCalls(call, limit), allCalls(call, 50)])), await allCalls(call, limit)];
    for (const calls of listed) expect(calls).toMatchObject(expected);
    expect(unwrap(await call('evm_getDeployment', { address: CONTRACT }))).toMatchObject({
      deployment: { height: deployedAt, sender: alice.address },
      isComplete: true,
    });
  });
  await fc.assert(property, { numRuns: 100 });
});
