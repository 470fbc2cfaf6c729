/** Converts blocks, transactions and logs to the JSON of Ethereum's API. */

import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type Fault, FaultError } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { fault } from '../../../server/errors.ts';
import type { ValueOf } from '../../../server/schemas.ts';
import { failureOutputOf } from '../queries/runs.ts';
import { hexOf } from '../rules/addresses.ts';
import { Bloom, bloomText, FULL_BLOOM } from '../rules/bloom.ts';
import { ETHEREUM_GAS_MAX } from '../rules/gas.ts';
import { ethereumHeader, type Summary } from '../rules/headers.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import type { BlockView, PlacedRun } from './block-views.ts';
import type { PaymentLog } from './payment-logs.ts';
import {
  type headerObject,
  type logObject,
  quantityOf,
  type receiptObject,
  type transactionObject,
} from './schemas.ts';

const KEPT_BYTES_MAX = 640;
/** More would not fit into a response. */
const BLOCK_LOGS_MAX = 40_000;
const NO_TRANSACTION = '0'.repeat(64) as TransactionId;

const tooManyLogs = (): Fault =>
  fault('RESPONSE_TOO_LARGE', 'one block has more logs than an answer takes', {
    hint: 'ask for fewer holders by topic, or begin after block 1 with the balances of the genesis',
  });

function* bloomOf(runs: readonly PlacedRun[]): Coroutine<Bytes | null> {
  const bloom = new Bloom();
  for (const run of runs) {
    if (run.recorded === null) return FULL_BLOOM;
    for (const log of run.logs()) {
      bloom.add(log!);
      yield;
    }
  }
  return bloom.bytes;
}

/** For a block from before version 7 of the rules. */
function* summed({ header, number, runs }: BlockView): Coroutine<Summary> {
  const gasUsed = runs.at(-1)?.cumulativeGas ?? 0;
  const bloom = yield* bloomOf(runs);
  return {
    since: number,
    number,
    hasPayments: false,
    parentHash: `0x${header.parent}`,
    bloom,
    gasMax: ETHEREUM_GAS_MAX,
    gasUsed,
    hasRuns: runs.length > 0,
  };
}

const timestampOf = ({ header }: BlockView): Hex => quantityOf(Math.floor(header.time / 1_000));

type HeaderJson = ValueOf<typeof headerObject>;

export function* presentHeader(view: BlockView): Coroutine<HeaderJson> {
  const fields = Object.entries(ethereumHeader(view, view.summary ?? (yield* summed(view))));
  const texts = fields.map(([name, value]) => [name, typeof value === 'number' ? quantityOf(value) : value]);
  return { hash: view.hash, ...Object.fromEntries(texts) };
}

const placeOf = ({ hash, number }: BlockView, { index }: PlacedRun) => ({
  blockNumber: quantityOf(number),
  blockHash: hash,
  transactionIndex: quantityOf(index),
});

export type LogJson = ValueOf<typeof logObject>;

const presentLog = (view: BlockView, run: PlacedRun, log: PaymentLog, at: number): LogJson => ({
  ...log,
  ...placeOf(view, run),
  blockTimestamp: timestampOf(view),
  transactionHash: run.hash,
  logIndex: quantityOf(run.firstLogIndex + at),
  removed: false,
});

/** Yields those logs of a run that are wanted, and null for all others. */
export function* presentLogs(
  view: BlockView,
  run: PlacedRun,
  isWanted: (log: PaymentLog) => boolean,
): Iterable<LogJson | null> {
  let at = 0;
  for (const log of run.logs()) {
    yield log !== null && isWanted(log) ? presentLog(view, run, log, at) : null;
    if (log !== null) at++;
  }
}

/** Throws RESPONSE_TOO_LARGE, which only the opening balances of a large genesis can cause. Stops beyond `wanted`. */
export function* collectLogs(logs: Iterable<LogJson | null>, wanted = Number.POSITIVE_INFINITY): Coroutine<LogJson[]> {
  const all: LogJson[] = [];
  for (const log of logs) {
    if (log !== null && all.push(log) > BLOCK_LOGS_MAX) throw new FaultError(tooManyLogs());
    if (all.length > wanted) break;
    yield;
  }
  return all;
}

export type TransactionJson = ValueOf<typeof transactionObject>;

export function presentPending(transaction: EthereumTransaction): TransactionJson {
  const { hash, type, chainId, nonce, from, to, value, signedGasLimit, fees, accessList, data, signature } =
    transaction;
  return {
    hash,
    type: quantityOf(type),
    chainId: quantityOf(chainId),
    nonce: quantityOf(nonce),
    from,
    to,
    value: quantityOf(value),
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
    blockTimestamp: null,
    transactionIndex: null,
  };
}

export function presentTransaction(view: BlockView, run: PlacedRun): TransactionJson {
  if (run.transaction !== undefined) return run.transaction;
  const transaction = run.signed();
  const presented = Object.assign(presentPending(transaction), placeOf(view, run), {
    hash: run.hash,
    blockTimestamp: timestampOf(view),
  });
  if (transaction.raw.length <= KEPT_BYTES_MAX) run.transaction = presented;
  return presented;
}

export function* presentReceipt(view: BlockView, run: PlacedRun): Coroutine<ValueOf<typeof receiptObject>> {
  const { type } = presentTransaction(view, run);
  run.bloom ??= bloomText(yield* bloomOf([run]));
  const logs = yield* collectLogs(presentLogs(view, run, () => true));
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
    logs,
    logsBloom: run.bloom,
    ...(run.outcome !== 'success' && { revertReason: failureOutputOf(run) }),
    quorateTransaction: run.recorded?.id ?? NO_TRANSACTION,
  };
}
