/** Final blocks as Ethereum's tools see them: the transactions that have run a contract, and then one for payments. */
import { EMPTY_ROOT } from '../../../ledger/crypto/merkle.ts';
import type { Height, TransactionId } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import { type ModulePorts, recentValues } from '../../../node/module.ts';
import type { ValueOf } from '../../../server/schemas.ts';
import { decodeEnvelope } from '../client/envelope.ts';
import { standInForCall, standInForPayments } from '../indexes/stand-in.ts';
import { type RecordedRun, runIn } from '../rules/events.ts';
import { ETHEREUM_GAS_MAX } from '../rules/gas.ts';
import type { EthereumTransaction, Hex } from '../rules/port.ts';
import { type NamedBlock, namedBlockAt } from './block-names.ts';
import { type Logs, type PaymentLog, paymentLogs } from './payment-logs.ts';
import type { transactionObject } from './schemas.ts';

export interface PlacedRun extends Omit<RecordedRun, 'logs'> {
  /** The transaction on the ledger, with its place among all of the block; null for the one that reports payments. */
  readonly recorded: { readonly id: TransactionId; readonly index: number } | null;
  readonly index: number;
  readonly firstLogIndex: number;
  readonly cumulativeGas: number;
  logs(): Logs;
  signed(): EthereumTransaction;
  /** These are kept once they were asked for; a transaction only if it is short. */
  bloom?: Hex;
  transaction?: ValueOf<typeof transactionObject>;
}

export interface BlockView extends NamedBlock {
  readonly runs: readonly PlacedRun[];
  readonly bytes: number;
}

/** Returns null for a block that is not final, or pruned. */
export type BlockViews = (height: Height) => BlockView | null;

const VIEW_BYTES = 1_024;
const EVENT_BYTES = 512;
const RUN_BYTES = 3_072;

const eventBytesOf = (receipts: readonly Receipt[]): number =>
  receipts.reduce(
    (sum, { events }) =>
      events.reduce((all, { attributes }) => all + EVENT_BYTES + (attributes.data?.length ?? 0), sum),
    0,
  );

type Place = Pick<PlacedRun, 'index' | 'firstLogIndex' | 'cumulativeGas'>;

function paymentsOf(ports: ModulePorts, block: NamedBlock, receipts: readonly Receipt[], place: Place): PlacedRun {
  const transaction = standInForPayments(block);
  const { hash, from, to } = transaction;
  let known: readonly PaymentLog[] | undefined;
  // The size of a view counts its events. Opening balances can be far more, and are not kept.
  const keptMax = receipts.reduce((sum, { events }) => sum + events.length, 0);
  function* logs(): Logs {
    if (known !== undefined) return yield* known;
    const kept: PaymentLog[] = [];
    for (const log of paymentLogs(ports, block.header.height, receipts)) {
      if (log !== null && kept.length <= keptMax) kept.push(log);
      yield log;
    }
    if (kept.length <= keptMax) known = kept;
  }
  const result = { created: null, outcome: 'success', output: '0x', gasUsed: 0 } as const;
  return { ...result, ...place, hash, from, to, recorded: null, logs, signed: () => transaction };
}

function runsOf(ports: ModulePorts, block: NamedBlock, receipts: readonly Receipt[]): PlacedRun[] {
  const runs: PlacedRun[] = [];
  const gasMax = block.summary?.gasMax ?? ETHEREUM_GAS_MAX;
  let firstLogIndex = 0;
  let cumulativeGas = 0;
  for (const [index, { transaction: id, events }] of receipts.entries()) {
    const run = runIn(events);
    if (run === null) continue;
    const isCall = run.hash.endsWith(id);
    const signed = (): EthereumTransaction => {
      const transaction = ports.chain.lazyTransactions(block.header.height)!.at(index)!;
      return isCall ? standInForCall(transaction, gasMax) : decodeEnvelope(transaction);
    };
    const hash = isCall && block.summary !== null ? signed().hash : run.hash;
    cumulativeGas += run.gasUsed;
    const place = { index: runs.length, firstLogIndex, cumulativeGas };
    runs.push({ ...run, ...place, hash, recorded: { id, index }, logs: () => run.logs, signed });
    firstLogIndex += run.logs.length;
  }
  if (block.summary?.hasPayments)
    runs.push(paymentsOf(ports, block, receipts, { index: runs.length, firstLogIndex, cumulativeGas }));
  return runs;
}

export const createBlockViews = (ports: ModulePorts): BlockViews =>
  recentValues(
    height => {
      const block = namedBlockAt(ports, height);
      if (block === null) return null;
      const { header, summary } = block;
      const isEmpty = summary ? !summary.hasRuns && !summary.hasPayments : header.transactionsRoot === EMPTY_ROOT;
      // Blocks that the node has no longer must not appear empty.
      if (!isEmpty && height < ports.chain.oldestHeight) return null;
      const receipts = isEmpty ? [] : ports.chain.receipts(height)!;
      const runs = runsOf(ports, block, receipts);
      return { ...block, runs, bytes: VIEW_BYTES + RUN_BYTES * runs.length + eventBytesOf(receipts) };
    },
    view => view.bytes,
  );
