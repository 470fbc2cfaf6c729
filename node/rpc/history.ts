/** Reads the past: the state at a recent height, periods of time, and the transactions that concern an id. */

import * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import { parseTime } from '../../ledger/types/timestamp.ts';
import { cancelled, type ErrorCode, fault, invalidValue, notFinalYet } from '../../server/errors.ts';
import type { Requester } from '../../server/scheduling/scheduler.ts';
import { anyTimeText, extended, heightNumber, note, showing } from '../../server/schemas.ts';
import { createPageLimiter } from '../json.ts';
import { prunedState } from '../state/past-versions.ts';
import type { TransactionPosition } from '../storage/block-store.ts';
import type { HistoryId } from '../storage/indexes/transaction-names.ts';
import type { CallContext } from './method.ts';
import { encodeCursor, numericCursor, type Page, pageObject, pageParams } from './pagination.ts';
import type { ChainReader, RecordedTransaction, StateReader, StateVersion } from './ports.ts';

/**
 * Reads the state at the height `wanted`, or the newest one by default. Returns NOT_FINAL_YET or PRUNED if this node
 * does not have it.
 */
export async function resolveVersion(
  state: StateReader,
  wanted: Height | undefined,
  requester: Requester,
): Promise<Result<{ readonly height: Height; readonly version: StateVersion }, Fault>> {
  const { oldest, newest } = state.range();
  const height = wanted ?? newest;
  if (height > newest) return err(notFinalYet(height, newest));
  const version = height < oldest ? null : await state.at(height, requester);
  if (version !== null) return ok({ height, version });
  return err(requester.isCancelled ? cancelled() : prunedState(height, state.range().oldest));
}

/** Like {@link resolveVersion}, but passes the state to `read` once a slice has time for it. */
export async function readVersion<T>(
  state: StateReader,
  wanted: Height | undefined,
  context: CallContext,
  read: (version: StateVersion, height: Height) => Result<T, Fault>,
): Promise<Result<T, Fault>> {
  const at = await resolveVersion(state, wanted, context);
  if (!at.ok) return at;
  // All calls of a batch get here in the same step, and each can read megabytes from the disk.
  const step = (): Result<T, Fault> =>
    context.isCancelled ? err(cancelled()) : read(at.value.version, at.value.height);
  return context.scheduler.runStep('call', step, context);
}

/** A period from `from` (inclusive) to `before` (exclusive), in ms of Unix time. */
export type Period = readonly [from: Millis, before: Millis];

/** Parses an RFC 3339 time in any time zone; `fallback` if there is none. */
function parseTimeOr(text: string | undefined, parameter: string, fallback: Millis): Result<Millis, Fault> {
  const time = text === undefined ? fallback : parseTime(text);
  return time === null
    ? invalidValue(parameter, text!, 'write it like 2027-12-31T08:00:00Z or 2027-12-31T08:00:00+01:00')
    : ok(time);
}

/**
 * Parses the two ends of a period. `from` is inclusive, `before` exclusive; both are optional. `first` and `second` are
 * the names of the parameters.
 */
export function parsePeriod(
  from: string | undefined,
  before: string | undefined,
  [first, second]: readonly [string, string],
): Result<Period, Fault> {
  const start = parseTimeOr(from, first, 0);
  if (!start.ok) return start;
  const end = parseTimeOr(before, second, Number.MAX_SAFE_INTEGER);
  return end.ok ? ok([start.value, end.value]) : end;
}

export const recentHeight = v.optional(
  note(
    'Reads the state after this block, one of the last 128, instead of the newest. `PRUNED` means that this node ' +
      'cannot go back so far, and `NOT_FINAL_YET` that it has not reached it.',
    heightNumber,
  ),
);

export const historyParams = {
  since: v.optional(note('Only blocks from this time on, in any time zone.', anyTimeText)),
  until: v.optional(note('Only blocks before this time.', anyTimeText)),
  height: v.optional(note('The last block to include.', heightNumber)),
  ...pageParams,
  /** The height and index of the last item of the page before. */
  cursor: numericCursor(2),
};

type HistoryRequest = v.InferOutput<v.ObjectSchema<typeof historyParams, undefined>>;

/** A page of a history that starts at block `oldestHeight`. */
type HistoryPage<T> = Page<T> & { readonly oldestHeight: Height };

export const historyObject = <T extends v.GenericSchema>(item: T) =>
  extended(pageObject(item), {
    oldestHeight: note(
      'The history starts at this height: the node has no earlier blocks, or has not indexed them.',
      showing(0, heightNumber),
    ),
  });

export const HISTORY_COST = '1, and 1 for every block that is read';
export const HISTORY_NOTE =
  '`NOT_FINAL_YET` means that this node has not reached `height`, or the block where the page before ended. ' +
  'Another node may have. `HISTORY_NOT_KEPT` means that it keeps no histories.';
export const HISTORY_ERRORS: readonly ErrorCode[] = ['HISTORY_NOT_KEPT', 'NOT_FINAL_YET', 'RATE_LIMITED'];

/** Reads the transactions at the given positions, block by block. */
async function* readTransactions(
  chain: ChainReader,
  blocks: ReadonlyMap<Height, readonly TransactionPosition[]>,
  signal: AbortSignal,
): AsyncGenerator<RecordedTransaction, void> {
  for (const [height, positions] of blocks)
    yield* await chain.transactionsAt(
      height,
      positions.map(position => position.index),
      // Others wait for the permit, so the page must not queue behind the other calls of its caller.
      { signal },
    );
}

/**
 * Returns a page of the history of an id, newest first. Returns NOT_FINAL_YET if this node is behind the caller: it
 * would miss what another node has already shown.
 */
export async function historyPage<T>(
  chain: ChainReader,
  of: HistoryId,
  { since, until, height, limit, cursor: [afterHeight, afterIndex] = [] }: HistoryRequest,
  context: CallContext,
  present: (transaction: RecordedTransaction) => T,
): Promise<Result<HistoryPage<T>, Fault>> {
  const { history } = chain;
  if (history === null)
    return err(fault('HISTORY_NOT_KEPT', 'this node does not keep the history of accounts and keys'));
  const period = parsePeriod(since, until, ['since', 'until']);
  if (!period.ok) return period;
  const { finalHeight } = chain.status();
  // The caller may have a page or a balance from another node that is further ahead.
  const seenHeight = Math.max(afterHeight ?? 0, height ?? 0);
  if (seenHeight > finalHeight) return err(notFinalYet(seenHeight, finalHeight));
  const end = (height ?? finalHeight) + 1;
  const first = since === undefined ? 0 : chain.heightAtTime(period.value[0], history.from, end);
  const last = until === undefined ? end : chain.heightAtTime(period.value[1], history.from, end);
  // Read one more than the limit, to find out whether there is a next page.
  const positions = await context.scheduler.withPermit('index', context, () =>
    history.page(of, { height: afterHeight ?? last, index: afterIndex ?? 0 }, limit + 1),
  );
  if (positions === null) return err(cancelled());
  const found = positions.filter(position => position.height >= first);
  const shown = found.slice(0, limit);
  const blocks = Map.groupBy(shown, each => each.height);
  const limited = context.charge(blocks.size);
  if (limited) return err(limited);
  const items: T[] = [];
  const isFullWith = createPageLimiter();
  await context.scheduler.withPermit('history', context, async () => {
    for await (const each of readTransactions(chain, blocks, context.signal)) {
      const item = present(each);
      items.push(item);
      if (isFullWith(item)) break;
    }
  });
  if (context.isCancelled) return err(cancelled());
  // Undefined if retention has deleted the blocks meanwhile. Everything after them is older, and deleted too.
  const lastShown = shown[items.length - 1];
  const next = lastShown && found.length > items.length ? encodeCursor(`${lastShown.height}.${lastShown.index}`) : null;
  return ok({ items, next, oldestHeight: history.from });
}
