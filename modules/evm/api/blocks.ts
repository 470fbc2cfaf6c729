import * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type Method, method } from '../../../node/module.ts';
import { nullable, type ValueOf } from '../../../server/schemas.ts';
import { type BlockReference, finalHeightOf, heightOf, numberOf, prunedHistory } from './block-names.ts';
import type { BlockView, PlacedRun } from './block-views.ts';
import type { EvmPorts } from './ports.ts';
import { presentHeader, presentReceipt, presentTransaction, type TransactionJson } from './presentation.ts';
import {
  blockObject,
  blockReference,
  blockTag,
  hash,
  quantity,
  quantityOf,
  receiptObject,
  transactionObject,
} from './schemas.ts';

function* eachRun<T>(view: BlockView, present: (view: BlockView, run: PlacedRun) => Coroutine<T>): Coroutine<T[]> {
  const all: T[] = [];
  for (const run of view.runs) all.push(yield* present(view, run));
  return all;
}

function* transaction(view: BlockView, run: PlacedRun): Coroutine<TransactionJson> {
  yield;
  return presentTransaction(view, run);
}

function* presentBlock(view: BlockView, isFull: boolean): Coroutine<ValueOf<typeof blockObject>> {
  const transactions = isFull ? yield* eachRun(view, transaction) : view.runs.map(run => run.hash);
  return { ...(yield* presentHeader(view)), size: '0x0', uncles: [], withdrawals: [], transactions };
}

export function blockMethods(ports: EvmPorts): Method[] {
  const { chain, viewAt } = ports;

  /** Answers null for an unknown block. */
  function viewOf(reference: BlockReference): Result<BlockView | null, Fault> {
    const height = heightOf(ports, reference);
    if (height === null || height > chain.finalHeight) return ok(null);
    const view = viewAt(height);
    return view === null ? err(prunedHistory(ports, chain.oldestHeight)) : ok(view);
  }

  function read<T>(reference: BlockReference, get: (view: BlockView) => T): Result<T | null, Fault> {
    const view = viewOf(reference);
    return view.ok ? ok(view.value && get(view.value)) : view;
  }

  const byNumberAndHash = [
    ['Number', blockTag],
    ['Hash', hash],
  ] as const;

  return [
    method({
      name: 'eth_blockNumber',
      summary: 'Returns the number of the newest final block.',
      params: {},
      result: quantity,
      handler: () => ok(quantityOf(numberOf(ports, chain.finalHeight))),
    }),
    ...byNumberAndHash.flatMap(([by, reference]) => [
      method({
        name: `eth_getBlockBy${by}`,
        summary: 'Returns a final block.',
        params: { block: reference, full: v.optional(v.boolean()) },
        result: nullable(blockObject),
        errors: ['PRUNED'],
        work: 'search',
        *handler(params) {
          const view = viewOf(params.block);
          return view.ok ? ok(view.value && (yield* presentBlock(view.value, params.full ?? false))) : view;
        },
      }),
      method({
        name: `eth_getBlockTransactionCountBy${by}`,
        summary: 'Returns how many transactions a block lists.',
        params: { block: reference },
        result: nullable(quantity),
        errors: ['PRUNED'],
        handler: params => read(params.block, view => quantityOf(view.runs.length)),
      }),
      method({
        name: `eth_getTransactionByBlock${by}AndIndex`,
        summary: 'Returns one of those transactions.',
        params: { block: reference, index: quantity },
        result: nullable(transactionObject),
        errors: ['PRUNED'],
        handler: params =>
          read(params.block, view => {
            const run = view.runs[Number(params.index)];
            return run ? presentTransaction(view, run) : null;
          }),
      }),
      method({
        name: `eth_getUncleCountByBlock${by}`,
        summary: 'Returns 0 for a final block: there are no uncles.',
        params: { block: reference },
        result: nullable(quantity),
        handler: params => ok(finalHeightOf(ports, params.block).ok ? '0x0' : null),
      }),
      method({
        name: `eth_getUncleByBlock${by}AndIndex`,
        summary: 'Returns null.',
        params: { block: reference, index: quantity },
        result: nullable(blockObject),
        handler: () => ok(null),
      }),
    ]),
    method({
      name: 'eth_getBlockReceipts',
      summary: 'Returns the receipts of a block.',
      params: { block: blockReference },
      result: nullable(v.array(receiptObject)),
      errors: ['PRUNED'],
      work: 'search',
      *handler(params) {
        const view = viewOf(params.block);
        return view.ok ? ok(view.value && (yield* eachRun(view.value, presentReceipt))) : view;
      },
    }),
  ];
}
