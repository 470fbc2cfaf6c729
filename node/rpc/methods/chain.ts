import * as v from 'valibot';
import { RESPONSE_BYTES_MAX } from '../../../client/rpc/response-size.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { receiptBytes } from '../../../ledger/budget/measure.ts';
import { LIMITS_DEFAULT } from '../../../ledger/genesis/genesis.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { BlockId, Height } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { totalSize } from '../../../ledger/types/transaction.ts';
import { fault, notFinalYet } from '../../../server/errors.ts';
import {
  certificateObject,
  chainIdText,
  countNumber,
  extended,
  finalityDepthNumber,
  hashText,
  headerObject,
  heightNumber,
  named,
  note,
  nullable,
  oneOf,
  receiptObject,
  showing,
  successionObject,
  textLike,
  timeoutNumber,
  timeText,
  transactionIdText,
  transactionObject,
  type ValueOf,
} from '../../../server/schemas.ts';
import { VERSION } from '../../../server/version.ts';
import { UNINDEXED_MAX } from '../../storage/indexes/non-empty-blocks.ts';
import { historyObject } from '../history.ts';
import { tooLarge } from '../json-rpc.ts';
import type { Lag } from '../lag.ts';
import { type CallContext, type Method, method } from '../method.ts';
import { encodeCursor, numericCursor, pageObject, pageParams } from '../pagination.ts';
import type { BlockSummary, ChainReader, StoredBlock } from '../ports.ts';
import type { KnownOperations } from '../presentation.ts';
import { presentCertificate, presentHeader, presentTransaction } from '../presentation.ts';
import { resumeCall, runInTurn, runWork } from '../work.ts';

const limitsObject = named(
  'Limits',
  'The limits on transactions and blocks that are in force.',
  v.object({
    blockTransactionsMax: countNumber,
    blockBytesMax: countNumber,
    senderTransactionsMax: note('Transactions of one sender in one block.', countNumber),
    transactionBytesMax: countNumber,
    operationsMax: countNumber,
    eventBytesMax: countNumber,
    windowMs: note('How far ahead of block time the `validUntil` of an ordinary transaction may be.', countNumber),
    offlineWindowMs: note('The same for one that is signed offline or by several people.', countNumber),
    offlineTransactionsMax: note('Transactions of one account beyond the ordinary window at a time.', countNumber),
  }),
);

const statusObject = named(
  'ChainStatus',
  'The status of a node and of its ledger.',
  v.object({
    chainId: chainIdText,
    genesisId: hashText,
    engine: textLike('pbft'),
    faultModel: note(
      'The faults against which a certificate of the engine is a proof.',
      oneOf('byzantine', 'crash', 'none'),
    ),
    finalityDescription: note(
      'What "final" means with this consensus engine, as a sentence for people.',
      textLike('at once'),
    ),
    finalityDepth: finalityDepthNumber,
    height: note('The height of `head`. It is above `finalHeight` only if `finalityDepth` is above 0.', heightNumber),
    finalHeight: heightNumber,
    head: note('The id of the newest block, final or not.', hashText),
    time: note('The time of `head`.', timeText),
    now: note(
      'The time that a block would get now. Compute `validUntil` from it: the local clock may be wrong.',
      timeText,
    ),
    current: note('false if the node knows that it is behind or cut off.', showing(true, v.boolean())),
    syncing: v.boolean(),
    blocksBehind: showing(0, countNumber),
    validators: note('The number of validators.', countNumber),
    rulesVersion: note('The version of the ledger’s rules that the network follows.', countNumber),
    driftMs: note('How far the time of a block may be ahead of a validator’s clock.', countNumber),
    limits: showing(LIMITS_DEFAULT, limitsObject),
    successions: note('Those that the node’s genesis.json names.', showing([], v.array(successionObject))),
    version: textLike(VERSION),
  }),
);

/** Transactions of a full block that count as one call. As many headers of a list count as one. */
const ITEMS_PER_CALL = 10;
/**
 * Bytes of transactions that count as one call: presenting a large one takes as long as hundreds of small ones. With
 * the default limits, a caller can read about one block of the largest size in a second.
 */
const BYTES_PER_CALL = 2 * 1024;

const recordedObject = named(
  'RecordedTransaction',
  'A transaction of a full block.',
  extended(transactionObject, {
    receipt: note('null if the node no longer has it.', nullable(receiptObject)),
  }),
);

const blockObject = named(
  'Block',
  'A final block.',
  v.object({
    id: hashText,
    header: headerObject,
    transactions: note(
      'Their ids, or whole transactions if the call asked for a `full` block.',
      v.array(v.union([transactionIdText, recordedObject])),
    ),
    certificate: note('null for block 0, and under an engine without certificates.', nullable(certificateObject)),
  }),
);

export function chainMethods(chain: ChainReader, lag: Lag, operations: KnownOperations): Method[] {
  return [
    method({
      name: 'chain_getStatus',
      summary: 'Returns the status of this node and of its ledger.',
      params: {},
      result: statusObject,
      handler() {
        const status = chain.status();
        return ok({
          ...status,
          ...chain.syncStatus(),
          current: lag.isCurrent(),
          time: formatTimestamp(status.time),
          now: formatTimestamp(status.now),
          version: VERSION,
        });
      },
    }),
    getBlock(chain, operations),
    getBlocks(chain),
    getNonEmptyBlocks(chain),
  ];
}

function getBlock(chain: ChainReader, operations: KnownOperations): Method {
  type Answer = Result<ValueOf<typeof blockObject>, Fault>;

  const present = (
    { id, header, certificate }: Omit<BlockSummary, 'transactions'>,
    transactions: ValueOf<typeof blockObject>['transactions'],
  ): Answer =>
    ok({
      id,
      header: presentHeader(header),
      transactions,
      certificate: certificate && presentCertificate(certificate),
    });

  function read(heightOrId: Height | BlockId): Answer {
    const summary = chain.blockSummary(heightOrId);
    return summary ? present(summary, summary.transactions) : err(noBlock(heightOrId, chain));
  }

  function* readFull(heightOrId: Height | BlockId, context: CallContext): Coroutine<Answer> {
    yield;
    const stored = chain.block(heightOrId);
    if (!stored) return err(noBlock(heightOrId, chain));
    const { transactions } = stored.block;
    const bytes = totalSize(transactions);
    const refusal = context.charge(Math.floor(Math.max(transactions.length / ITEMS_PER_CALL, bytes / BYTES_PER_CALL)));
    if (refusal) return err(refusal);
    const presented = yield* presentTransactions(chain, stored, operations);
    return presented ? present({ ...stored.block, certificate: stored.certificate }, presented) : err(tooLarge());
  }

  return method({
    name: 'chain_getBlock',
    summary:
      'Returns a final block by its height or id, or the newest one. With `full`, it contains transactions and ' +
      'receipts. With `timeoutMs`, the call waits for a height to become final.',
    notes: [
      'If the height is not final when the time is over, the call returns `NOT_FOUND`. To follow the ledger, ask ' +
        'for one height after the other.',
      'If a full block is `RESPONSE_TOO_LARGE`, ask for it without `full`, and for each of its transactions with ' +
        '`tx_get`.',
    ],
    cost: '1; with `full` also 1 for every ten transactions or for every 2 KiB of them, whichever is more',
    example: { height: 7 },
    params: {
      height: v.optional(heightNumber),
      id: v.optional(hashText),
      full: v.optional(v.pipe(v.boolean(), v.description('true or false'))),
      timeoutMs: timeoutNumber(0),
    },
    positions: [['height', 'id'], ['full'], ['timeoutMs']],
    result: blockObject,
    errors: ['NOT_FOUND', 'PRUNED', 'RATE_LIMITED', 'BUSY', 'RESPONSE_TOO_LARGE'],
    handler({ height, id, full = false, timeoutMs }, context) {
      if (height !== undefined && id !== undefined)
        return err(fault('INVALID_PARAMS', 'give either height or id, not both'));
      const { finalHeight } = chain.status();
      const answer = (heightOrId: Height | BlockId) =>
        full ? runWork('fullBlock', context, readFull(heightOrId, context)) : read(heightOrId);
      if (height === undefined || height <= finalHeight || timeoutMs === 0)
        return answer((id as BlockId | undefined) ?? height ?? finalHeight);
      return chain
        .waitForBlock(height, timeoutMs, context.signal, context.caller)
        .then(waited =>
          waited === 'busy'
            ? err(fault('BUSY', 'too many calls wait already'))
            : resumeCall(context, () => answer(height)),
        );
    },
  });
}

/**
 * The fault for a block that this node does not have: PRUNED if it is older than the blocks that are kept, otherwise
 * NOT_FOUND.
 */
export function noBlock(heightOrId: Height | BlockId, { oldestHeight, status }: ChainReader): Fault {
  const what = typeof heightOrId === 'number' ? `at height ${heightOrId}` : heightOrId;
  if (typeof heightOrId === 'number' && heightOrId < oldestHeight)
    return fault('PRUNED', `no block ${what} here: this node has blocks from height ${oldestHeight} on`, {
      hint: 'ask another node, or for data.oldestHeight or later',
      data: { oldestHeight },
    });
  return notFoundFault(`no final block ${what}`, oldestHeight, { finalHeight: status().finalHeight });
}

/**
 * A NOT_FOUND fault. If this node does not have the oldest blocks, the fault says so: they may contain what was
 * requested.
 */
export function notFoundFault(message: string, oldest: Height, data: Readonly<Record<string, unknown>> = {}): Fault {
  if (oldest === 0) return fault('NOT_FOUND', message, { data });
  return fault('NOT_FOUND', `${message}; this node has blocks from height ${oldest} on`, {
    hint: 'ask another node for what was recorded before',
    data: { ...data, oldestHeight: oldest },
  });
}

/**
 * Lets other work run between transactions, which can have tens of thousands of operations together. Returns null as
 * soon as it is clear that no response can hold them.
 */
function* presentTransactions(chain: ChainReader, { block }: StoredBlock, operations: KnownOperations) {
  const receipts = chain.receipts(block.header.height);
  const presented = [];
  let length = 0;
  for (const [i, transaction] of block.transactions.entries()) {
    yield;
    const receipt = receipts?.[i];
    presented.push({
      ...presentTransaction(transaction, operations),
      receipt: receipt ? chain.outcomeOf(receipt) : null,
    });
    // Measuring small transactions would slow down ordinary blocks.
    if (transaction.size >= BYTES_PER_CALL) length += JSON.stringify(presented.at(-1)).length;
    else if (receipt) length += receiptBytes(receipt);
    if (length > RESPONSE_BYTES_MAX) return null;
  }
  return presented;
}

function getBlocks(chain: ChainReader): Method {
  return method({
    name: 'chain_getBlocks',
    summary:
      'Lists the headers of final blocks from height `from` to height `to` in ascending order. `to` is the newest ' +
      'final block by default.',
    notes: ['`from` is 0 by default. Every node has all headers, even if it has dropped old blocks.'],
    cost: '1, and 1 for every ten headers',
    example: { from: 7, limit: 20 },
    params: { from: v.optional(heightNumber), to: v.optional(heightNumber), ...pageParams, cursor: numericCursor(1) },
    result: pageObject(v.object({ id: hashText, header: headerObject })),
    errors: ['RATE_LIMITED'],
    handler({ from = 0, to, limit, cursor: [start = from] = [] }, { charge }) {
      const last = Math.min(to ?? Number.MAX_SAFE_INTEGER, chain.status().finalHeight);
      const refusal = charge(Math.floor(Math.min(limit, Math.max(0, last - start)) / ITEMS_PER_CALL));
      if (refusal) return err(refusal);
      const items = [];
      let height = start;
      for (; height <= last && items.length < limit; height++) {
        const found = chain.header(height);
        if (!found) return err(noBlock(height, chain));
        items.push({ id: found.id, header: presentHeader(found.header) });
      }
      return ok({ items, next: height <= last ? encodeCursor(String(height)) : null });
    },
  });
}

/** Headers that count as one call if they are only read, and not returned. */
const SEARCHED_PER_CALL = 200;

function getNonEmptyBlocks(chain: ChainReader): Method {
  return method({
    name: 'chain_getNonEmptyBlocks',
    summary:
      'Lists the heights of the final blocks that have transactions, from height `to` down. `to` is the newest final ' +
      'block by default.',
    notes: [
      `Of the blocks that a release without this method has stored, a call searches at most ${UNINDEXED_MAX}. So a page can ` +
        'be short or empty although there is more. The node remembers what it finds there, from the newest down.',
    ],
    cost: `1, 1 for every ten of \`limit\`, and 1 for every ${SEARCHED_PER_CALL} blocks that are searched`,
    example: { limit: 20 },
    params: { to: v.optional(heightNumber), ...pageParams, cursor: numericCursor(1) },
    result: extended(historyObject(heightNumber), {
      searchedFrom: note('The page has all such blocks from this height on.', showing(0, heightNumber)),
    }),
    errors: ['NOT_FINAL_YET', 'RATE_LIMITED'],
    handler({ to = chain.finalHeight, limit, cursor: [start = to] = [] }, context) {
      if (start > chain.finalHeight) return err(notFinalYet(start, chain.finalHeight));
      const refusal = context.charge(Math.floor(limit / ITEMS_PER_CALL));
      if (refusal) return err(refusal);
      return runInTurn('search', context, async () => {
        const { heights, next, headersRead } = await chain.nonEmptyHeights(start, limit);
        const limited = context.charge(Math.floor(headersRead / SEARCHED_PER_CALL));
        if (limited) return err(limited);
        const { oldestHeight } = chain;
        return ok({
          items: heights,
          next: next === null ? null : encodeCursor(String(next)),
          oldestHeight,
          searchedFrom: next === null ? oldestHeight : next + 1,
        });
      });
    },
  });
}
