/** Converts blocks, transactions and logs to the JSON of Ethereum's API. */

import { machine } from '#evm';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import type { ChainReader, ValueOf } from '../../../node/module.ts';
import { bytesOf, hexOf, numericChainId, ZERO_ADDRESS, ZERO_HASH } from '../rules/addresses.ts';
import { call } from '../rules/call.ts';
import { failureOutputOf, type RecordedLog } from '../rules/events.ts';
import { BLOCK_GAS_MAX, TRANSACTION_GAS_MAX } from '../rules/gas.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { transact } from '../rules/transact.ts';
import type { BlockView, PlacedRun } from './block-views.ts';
import {
  type headerObject,
  type logObject,
  quantityOf,
  type receiptObject,
  type transactionObject,
} from './schemas.ts';

const BLOOM_BYTES = 256;
const KEPT_DATA_BYTES_MAX = 512;
/** The hash of an empty list in RLP. */
const NO_UNCLES = '0x1dcc4de8dec75d7aab85b567b6ccd41ad312451b948a7413f0a142fd40d49347';
/** The root of Ethereum's trie without entries. Go's client demands it of exactly the blocks that list no transaction. */
const EMPTY_TRIE = '0x56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421';

/** Section 4.4.1 of the Yellow Paper. */
function* bloomOf(logs: readonly RecordedLog[]): Coroutine<Hex> {
  const bloom = new Uint8Array(BLOOM_BYTES);
  for (const item of new Set(logs.flatMap(({ address, topics }) => [address, ...topics]))) {
    const hash = keccak256(bytesOf(item));
    for (const at of [0, 2, 4]) {
      const bit = ((hash[at]! << 8) | hash[at + 1]!) % (8 * BLOOM_BYTES);
      bloom[BLOOM_BYTES - 1 - (bit >> 3)]! |= 1 << (bit % 8);
    }
    yield;
  }
  return hexOf(bloom);
}

const timestampOf = ({ header }: BlockView): Hex => quantityOf(Math.floor(header.time / 1_000));

export function* presentHeader(view: BlockView): Coroutine<ValueOf<typeof headerObject>> {
  const { hash, header, runs } = view;
  view.bloom ??= yield* bloomOf(runs.flatMap(run => run.logs));
  return {
    number: quantityOf(header.height),
    hash,
    parentHash: `0x${header.parent}`,
    timestamp: timestampOf(view),
    stateRoot: `0x${header.stateRoot}`,
    transactionsRoot: runs.length === 0 ? EMPTY_TRIE : `0x${header.transactionsRoot}`,
    receiptsRoot: runs.length === 0 ? EMPTY_TRIE : `0x${header.receiptsRoot}`,
    logsBloom: view.bloom,
    gasLimit: quantityOf(BLOCK_GAS_MAX),
    gasUsed: quantityOf(runs.at(-1)?.cumulativeGas ?? 0),
    baseFeePerGas: '0x0',
    miner: ZERO_ADDRESS,
    difficulty: '0x0',
    nonce: `0x${'0'.repeat(16)}`,
    mixHash: ZERO_HASH,
    sha3Uncles: NO_UNCLES,
    extraData: '0x',
    excessBlobGas: '0x0',
    blobGasUsed: '0x0',
    parentBeaconBlockRoot: ZERO_HASH,
  };
}

const placeOf = ({ hash, header }: BlockView, { index }: PlacedRun) => ({
  blockNumber: quantityOf(header.height),
  blockHash: hash,
  transactionIndex: quantityOf(index),
});

export type LogJson = ValueOf<typeof logObject>;

export const presentLog = (view: BlockView, run: PlacedRun, at: number): LogJson => ({
  ...run.logs[at]!,
  ...placeOf(view, run),
  blockTimestamp: timestampOf(view),
  transactionHash: run.hash,
  logIndex: quantityOf(run.firstLogIndex + at),
  removed: false,
});

export type BlockBody = NonNullable<ReturnType<ChainReader['lazyTransactions']>>;
type Shown = Omit<EthereumTransaction, 'recoverable'>;

/** A call by an account of the ledger is given the form of a transaction without a signature. */
function transactionOf(body: BlockBody, { header }: BlockView, run: PlacedRun): Shown {
  const { operations } = summaryOf(body.at(run.ledgerIndex)!);
  const { kind, payload } = operations.find(each => each.kind === call.kind || each.kind === transact.kind)!;
  if (kind === transact.kind)
    return machine.decodeTransaction(decodeTrusted(transact.schema, payload).raw, run.from) as EthereumTransaction;
  return {
    ...decodeTrusted(call.schema, payload),
    hash: run.hash,
    from: run.from,
    type: 2,
    chainId: BigInt(numericChainId(header.chainId)),
    nonce: 0n,
    value: 0n,
    gasLimit: TRANSACTION_GAS_MAX,
    signedGasLimit: BigInt(TRANSACTION_GAS_MAX),
    fees: [0n, 0n],
    accessList: [],
    signature: { v: 0n, r: 0n, s: 0n },
  };
}

type TransactionJson = ValueOf<typeof transactionObject>;

export function presentPending(transaction: Shown): TransactionJson {
  const { hash, type, chainId, nonce, from, to, signedGasLimit, fees, accessList, data, signature } = transaction;
  return {
    hash,
    type: quantityOf(type),
    chainId: quantityOf(chainId),
    nonce: quantityOf(nonce),
    from,
    to,
    value: '0x0',
    gas: quantityOf(signedGasLimit),
    gasPrice: quantityOf(type === 2 ? 0 : fees[0]!),
    ...(type === 2 && { maxFeePerGas: quantityOf(fees[0]!), maxPriorityFeePerGas: quantityOf(fees[1]!) }),
    ...(type !== 0 && { accessList, yParity: quantityOf(signature.v) }),
    input: hexOf(data),
    v: quantityOf(signature.v),
    r: quantityOf(signature.r),
    s: quantityOf(signature.s),
    blockNumber: null,
    blockHash: null,
    transactionIndex: null,
  };
}

export function presentTransaction(body: BlockBody, view: BlockView, run: PlacedRun): TransactionJson {
  if (run.transaction !== undefined) return run.transaction;
  const transaction = transactionOf(body, view, run);
  const presented = Object.assign(presentPending(transaction), placeOf(view, run));
  if (transaction.data.length <= KEPT_DATA_BYTES_MAX && transaction.accessList.length === 0)
    run.transaction = presented;
  return presented;
}

export function* presentReceipt(
  body: BlockBody,
  view: BlockView,
  run: PlacedRun,
): Coroutine<ValueOf<typeof receiptObject>> {
  const { type } = presentTransaction(body, view, run);
  run.bloom ??= yield* bloomOf(run.logs);
  yield;
  return {
    transactionHash: run.hash,
    ...placeOf(view, run),
    type,
    from: run.from,
    to: run.to,
    contractAddress: run.created,
    status: run.outcome === 'success' ? '0x1' : '0x0',
    gasUsed: quantityOf(run.gasUsed),
    cumulativeGasUsed: quantityOf(run.cumulativeGas),
    effectiveGasPrice: '0x0',
    logs: run.logs.map((_, at) => presentLog(view, run, at)),
    logsBloom: run.bloom,
    ...(run.outcome !== 'success' && { revertReason: failureOutputOf(run) }),
    quorateTransaction: run.id,
  };
}
