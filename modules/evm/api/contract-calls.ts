/** Who has deployed a contract, and who has called it. */

import * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import {
  addressText,
  type CallContext,
  cancelled,
  countNumber,
  encodeCursor,
  formatTimestamp,
  heightNumber,
  historyObject,
  type Method,
  method,
  named,
  note,
  notFinalYet,
  nullable,
  numericCursor,
  pageParams,
  type RecordedTransaction,
  timeText,
  transactionIdText,
  type ValueOf,
} from '../../../node/module.ts';
import { failureIn } from '../client/module.ts';
import { callsKey, deploymentKey } from '../indexes/calls.ts';
import type { Hex } from '../rules/port.ts';
import { type CallSearch, createCallSearch } from './call-search.ts';
import type { EvmPorts } from './ports.ts';
import { address, lower } from './schemas.ts';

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
