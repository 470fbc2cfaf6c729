/** Who has deployed a contract, and who has called it. */

import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import {
  type CallContext,
  type ChainReader,
  encodeCursor,
  historyObject,
  type Method,
  method,
  numericCursor,
  pageParams,
  type RecordedTransaction,
  runSteps,
} from '../../../node/module.ts';
import { cancelled, notFinalYet } from '../../../server/errors.ts';
import {
  addressText,
  countNumber,
  heightNumber,
  named,
  note,
  nullable,
  timeText,
  transactionIdText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { failureIn } from '../client/module.ts';
import { callIndex, callsIn, callsKey, deploymentKey } from '../indexes/calls.ts';
import type { Hex } from '../rules/port.ts';
import type { EvmPorts } from './ports.ts';
import { address, lower } from './schemas.ts';

/** Headers and receipts that one search reads, which takes about a second. */
const READS_MAX = 50_000;
/** The reads that count as one call. */
const READS_PER_CALL = 1_000;
/** Some 20 MB. Blocks beyond are read again by each search that reaches them. */
const REMEMBERED_MAX = 200_000;

export interface BlockCalls {
  readonly height: Height;
  /** The places of the transactions in the block, ascending. */
  readonly indexes: readonly number[];
}

export interface FoundCalls {
  /** Newest first. */
  readonly blocks: readonly BlockCalls[];
  /** The search has given up before it had enough, and has not seen blocks below this height; otherwise null. */
  readonly stoppedAt: Height | null;
}

export interface Wanted {
  readonly key: string;
  /** The last block to include. */
  readonly to: Height;
  /** How many blocks are enough. */
  readonly count: number;
  /** Nothing before its deployment is of interest. */
  readonly contract: Hex;
}

export type CallSearch = (wanted: Wanted, context: CallContext) => Promise<Result<FoundCalls, Fault>>;

/**
 * Searches the index of calls. It begins with the block at which the node first ran a release that has it, so earlier
 * blocks are read instead. What they contain is remembered, and each search takes that further back.
 */
export function createCallSearch(chain: ChainReader, readsMax = READS_MAX): CallSearch {
  /** By key, newest first. It has all blocks from `rememberedFrom` up to the index. */
  const remembered = new Map<string, BlockCalls[]>();
  let rememberedFrom: Height | null = null;
  let rememberedCount = 0;

  function remember(height: Height, entries: ReadonlyMap<string, readonly number[]>): void {
    // Another search may have been here first.
    if (height + 1 !== rememberedFrom || rememberedCount >= REMEMBERED_MAX) return;
    rememberedFrom = height;
    rememberedCount += entries.size;
    for (const [key, indexes] of entries) remembered.getOrInsert(key, []).push({ height, indexes });
  }

  function recall({ key, to, count }: Wanted): BlockCalls[] {
    const all = remembered.get(key) ?? [];
    const start = lowerBound(all.length, at => all[at]!.height > to);
    return all.slice(start, start + count).filter(({ height }) => height >= chain.oldestHeight);
  }

  function* readBlocks(wanted: Wanted, context: CallContext): Coroutine<Result<FoundCalls, Fault>> {
    const blocks = recall(wanted);
    const deployment = deploymentKey(wanted.contract);
    let isAtDeployment = remembered.has(deployment);
    let height = Math.min(wanted.to, rememberedFrom! - 1);
    let reads = 0;
    for (; height >= chain.oldestHeight && blocks.length < wanted.count && !isAtDeployment; height--) {
      if (reads >= readsMax) return ok({ blocks, stoppedAt: height + 1 });
      const isEmpty = chain.header(height)?.header.transactionsRoot === EMPTY_ROOT;
      const receipts = (isEmpty ? null : chain.receipts(height)) ?? [];
      const entries = yield* callsIn(receipts.length === 0 ? [] : chain.lazyTransactions(height)!, receipts);
      remember(height, entries);
      if (entries.has(wanted.key)) blocks.push({ height, indexes: entries.get(wanted.key)! });
      isAtDeployment = entries.has(deployment);
      const charged = Math.floor(reads / READS_PER_CALL);
      reads += 1 + receipts.length;
      const due = Math.floor(reads / READS_PER_CALL) - charged;
      const limited = due > 0 && context.charge(due);
      if (limited) return err(limited);
      yield;
    }
    return ok({ blocks, stoppedAt: null });
  }

  return async (wanted, context) => {
    const index = chain.index(callIndex);
    await index.written(wanted.to);
    const cursor = index.cursor(wanted.key);
    const blocks: BlockCalls[] = [];
    for (let at = wanted.to; blocks.length < wanted.count;) {
      const entry = await cursor(at);
      if (entry === null || entry.height < index.from) break;
      blocks.push({ height: entry.height, indexes: entry.read() });
      at = entry.height - 1;
    }
    if (blocks.length === wanted.count || index.from <= chain.oldestHeight) return ok({ blocks, stoppedAt: null });
    const deployed = await index.cursor(deploymentKey(wanted.contract))(chain.finalHeight);
    if (deployed !== null) return ok({ blocks, stoppedAt: null });
    rememberedFrom ??= index.from;
    const rest = { ...wanted, count: wanted.count - blocks.length };
    const ran = await runSteps('search', context, readBlocks(rest, context));
    const older = ran.ok ? ran.value : ran;
    return older.ok ? ok({ ...older.value, blocks: [...blocks, ...older.value.blocks] }) : older;
  };
}

const callObject = named(
  'ContractCall',
  'A transaction that has deployed or called a contract.',
  v.object({
    transaction: transactionIdText,
    sender: addressText,
    height: heightNumber,
    index: countNumber,
    time: timeText,
    succeeded: note('false if the contract has failed, or the transaction was refused.', v.boolean()),
    isDeployment: v.boolean(),
  }),
);
type ContractCall = ValueOf<typeof callObject>;

interface Position {
  readonly height: number;
  readonly index: number;
}

const OLD_BLOCKS_NOTE = 'Of the blocks from before the node had its index of calls, a call reads only some 50,000.';

const present = ({ transaction, receipt, height, index, time }: RecordedTransaction, contract: Hex): ContractCall => ({
  transaction: transaction.id,
  sender: summaryOf(transaction).sender,
  height,
  index,
  time: formatTimestamp(time),
  succeeded: receipt.succeeded && failureIn(receipt) === null,
  isDeployment: receipt.events.some(
    ({ kind, attributes }) => kind === 'evm.executed' && attributes.created === contract,
  ),
});

export function contractCallMethods(
  { chain }: Pick<EvmPorts, 'chain'>,
  search: CallSearch = createCallSearch(chain),
): Method[] {
  async function read(
    positions: readonly Position[],
    contract: Hex,
    context: CallContext,
  ): Promise<Result<readonly ContractCall[], Fault>> {
    const blocks = Map.groupBy(positions, ({ height }) => height);
    const limited = context.charge(blocks.size);
    if (limited) return err(limited);
    const calls: ContractCall[] = [];
    for (const [height, inBlock] of blocks) {
      const indexes = inBlock.map(({ index }) => index);
      // Others wait for the permit, so this must not queue behind the other calls of its caller.
      const recorded = await chain.transactionsAt(height, indexes, { signal: context.signal });
      calls.push(...recorded.map(each => present(each, contract)));
    }
    return context.isCancelled ? err(cancelled()) : ok(calls);
  }

  return [
    method({
      name: 'evm_listCalls',
      summary:
        'Lists the transactions that have called a contract, also failed ones, newest first, and its deployment.',
      notes: [
        'Calls by other contracts leave no record, apart from their logs.',
        `${OLD_BLOCKS_NOTE} So a page can be short or empty without being the last.`,
      ],
      cost: '1, 1 for every block with a call, and 1 for every 1,000 blocks and transactions that are not indexed',
      params: { address, ...pageParams, cursor: numericCursor(2) },
      result: historyObject(callObject),
      errors: ['NOT_FINAL_YET', 'RATE_LIMITED'],
      work: 'search',
      async handler({ limit, cursor, ...params }, context) {
        const contract = lower(params.address);
        const [to = chain.finalHeight, before = Number.POSITIVE_INFINITY] = cursor ?? [];
        if (to > chain.finalHeight) return err(notFinalYet(to, chain.finalHeight));
        // The first block may have nothing before the cursor, and one more tells whether there is a next page.
        const found = await search({ key: callsKey(contract), to, count: limit + 2, contract }, context);
        if (!found.ok) return found;
        const { blocks, stoppedAt } = found.value;
        const positions = blocks
          .flatMap(({ height, indexes }) => indexes.toReversed().map(index => ({ height, index })))
          .filter(({ height, index }) => height < to || index < before);
        const calls = await read(positions.slice(0, limit), contract, context);
        if (!calls.ok) return calls;
        const { oldestHeight } = chain;
        const first = calls.value.findIndex(({ isDeployment }) => isDeployment);
        if (first >= 0) return ok({ items: calls.value.slice(0, first + 1), next: null, oldestHeight });
        const stop = stoppedAt === null ? null : { height: stoppedAt, index: 0 };
        const last = positions.length > limit ? positions[limit - 1]! : stop;
        return ok({ items: calls.value, next: last && encodeCursor(`${last.height}.${last.index}`), oldestHeight });
      },
    }),
    method({
      name: 'evm_getDeployment',
      summary: 'Returns the transaction that has deployed a contract.',
      notes: [`${OLD_BLOCKS_NOTE} The last page of \`evm_listCalls\` has the deployment, too.`],
      params: { address },
      result: v.object({
        deployment: note(
          'null if another contract or the genesis has created it, or it was not found.',
          nullable(callObject),
        ),
        isComplete: note('Whether all blocks since genesis were searched, or it was found.', v.boolean()),
      }),
      errors: ['RATE_LIMITED'],
      work: 'search',
      async handler(params, context) {
        const contract = lower(params.address);
        const found = await search(
          { key: deploymentKey(contract), to: chain.finalHeight, count: 1, contract },
          context,
        );
        if (!found.ok) return found;
        const positions = found.value.blocks.map(({ height, indexes }) => ({ height, index: indexes[0]! }));
        const calls = await read(positions, contract, context);
        if (!calls.ok) return calls;
        const deployment = calls.value[0] ?? null;
        const isSearched = found.value.stoppedAt === null && chain.oldestHeight <= 1;
        return ok({ deployment, isComplete: deployment !== null || isSearched });
      },
    }),
  ];
}
