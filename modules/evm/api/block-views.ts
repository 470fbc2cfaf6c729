/** Final blocks as Ethereum's tools see them: only the transactions that have run a contract, numbered among those. */
import type * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { BlockId, Height, TransactionId } from '../../../ledger/types/ids.ts';
import { type ChainReader, recentValues, type ValueOf } from '../../../node/module.ts';
import { type RecordedRun, runIn } from '../rules/events.ts';
import type { Hex } from '../rules/port.ts';
import { type blockReference, evmFault, type transactionObject } from './schemas.ts';

export interface PlacedRun extends RecordedRun {
  readonly id: TransactionId;
  /** Among all transactions of the block. */
  readonly ledgerIndex: number;
  readonly index: number;
  readonly firstLogIndex: number;
  readonly cumulativeGas: number;
  /** These are kept once they were asked for; a transaction only if it is short. */
  bloom?: Hex;
  transaction?: ValueOf<typeof transactionObject>;
}

export interface BlockView {
  readonly hash: Hex;
  readonly header: Header;
  readonly runs: readonly PlacedRun[];
  /** Computed when it is first asked for. */
  bloom?: Hex;
}

/** Returns null for a block that is not final. One of which the node has only the header appears empty. */
export type BlockViews = (height: Height) => BlockView | null;

const VIEW_BYTES = 1_024;
const LOG_BYTES = 512;
const RUN_BYTES = 3_072;

const sizeOf = ({ runs }: BlockView): number =>
  runs.reduce(
    (sum, { logs }) => logs.reduce((all, log) => all + LOG_BYTES + log.data.length, sum + RUN_BYTES),
    VIEW_BYTES,
  );

export const createBlockViews = (chain: ChainReader): BlockViews =>
  recentValues(height => {
    const stored = height > chain.finalHeight ? null : chain.header(height);
    if (stored === null) return null;
    const runs: PlacedRun[] = [];
    let firstLogIndex = 0;
    let cumulativeGas = 0;
    for (const [ledgerIndex, { transaction: id, events }] of (chain.receipts(height) ?? []).entries()) {
      const run = runIn(events);
      if (run === null) continue;
      cumulativeGas += run.gasUsed;
      runs.push({ ...run, id, ledgerIndex, index: runs.length, firstLogIndex, cumulativeGas });
      firstLogIndex += run.logs.length;
    }
    return { hash: `0x${stored.id}`, header: stored.header, runs };
  }, sizeOf);

export type BlockReference = v.InferOutput<typeof blockReference>;

/** Whether a reference follows the newest block, as `latest` does, instead of naming one. */
export function isTagOfNewest(reference: BlockReference | null = null): boolean {
  const tag = tagIn(reference ?? 'latest');
  return !tag.startsWith('0x') && tag !== 'earliest';
}

const tagIn = (given: BlockReference): string =>
  typeof given === 'string' ? given : 'blockHash' in given ? given.blockHash : given.blockNumber;

/** The height that a reference names, which may be yet to come; null for an unknown hash. */
export function heightOf(chain: ChainReader, reference: BlockReference | null = null): Height | null {
  const tag = tagIn(reference ?? 'latest');
  if (!tag.startsWith('0x')) return tag === 'earliest' ? 0 : chain.finalHeight;
  if (tag.length < 66) return Number(tag);
  return chain.blockSummary(tag.slice(2).toLowerCase() as BlockId)?.header.height ?? null;
}

export function finalHeightOf(chain: ChainReader, reference?: BlockReference | null): Result<Height, Fault> {
  const height = heightOf(chain, reference);
  return height !== null && height <= chain.finalHeight
    ? ok(height)
    : err(evmFault('header not found', 'name a block that this node has reached, or latest'));
}
