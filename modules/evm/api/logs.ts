/** Searches the logs of contracts. */

import type * as v from 'valibot';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Height } from '../../../ledger/types/ids.ts';
import { type CallContext, type ModulePorts, runInTurn, runSteps } from '../../../node/module.ts';
import { cancelled, fault } from '../../../server/errors.ts';
import { PAYMENTS_NAME } from '../indexes/past.ts';
import { ANY_LOG, ascendingBlocksWith, blocksWith, runIndex, type Step, topicTerm } from '../indexes/runs.ts';
import { isBuiltIn } from '../queries/addresses.ts';
import type { RecordedLog } from '../rules/events.ts';
import { TRANSFER_TOPIC } from '../rules/native/token.ts';
import type { Hex } from '../rules/port.ts';
import { heightOf, isTagOfNewest, numberOf, prunedHistory } from './block-names.ts';
import type { BlockView } from './block-views.ts';
import { OPENING_TOPIC } from './payment-logs.ts';
import type { EvmPorts } from './ports.ts';
import { collectLogs, type LogJson, presentLogs } from './presentation.ts';
import { evmFault, type logFilterObject, lower, quantityOf } from './schemas.ts';

/** Bounds of an answer, which is in memory as a whole. */
const LOGS_MAX = 10_000;
const DATA_LENGTH_MAX = 8 * 1024 * 1024;
/** The blocks of a search that count as one call. */
const BLOCKS_PER_CALL = 10;

export type LogFilter = v.InferOutput<typeof logFilterObject>;

/** An empty list matches anything. */
export interface Criteria {
  readonly addresses: readonly Hex[];
  readonly topics: readonly (readonly Hex[])[];
}

function choicesIn(given: string | readonly (string | null)[] | null = null): Hex[] {
  const choices = [given].flat();
  return choices.every(choice => choice !== null) ? choices.map(lower) : [];
}

export const criteriaOf = ({ address, topics }: LogFilter): Criteria => ({
  addresses: choicesIn(address),
  topics: (topics ?? []).map(each => choicesIn(each)),
});

const isAmong = (choices: readonly Hex[], value?: Hex): boolean => choices.length === 0 || choices.includes(value!);

const matches = ({ addresses, topics }: Criteria, log: RecordedLog): boolean =>
  isAmong(addresses, log.address) &&
  topics.length <= log.topics.length &&
  topics.every((choices, at) => isAmong(choices, log.topics[at]));

/** Whether the logs that report payments can match. They take long to make. */
export function wantsPayments({ state }: ModulePorts, { addresses, topics: [kinds = []] }: Criteria): boolean {
  const hasKind = [TRANSFER_TOPIC, OPENING_TOPIC].some(topic => isAmong(kinds, topic as Hex));
  return hasKind && (addresses.length === 0 || addresses.some(at => isBuiltIn(state.newest(), at)));
}

/** Yields the logs of a block that match, and null for all else that it reads. */
export function* logsIn(view: BlockView, criteria: Criteria, hasPayments: boolean): Iterable<LogJson | null> {
  for (const run of view.runs) {
    yield null;
    if (hasPayments || run.recorded !== null) yield* presentLogs(view, run, log => matches(criteria, log));
  }
}

/** Adds the blocks that report payments to those that the index of runs names, in ascending order. */
async function* withPayments(
  { state }: ModulePorts,
  steps: AsyncIterable<Step>,
  [from, to]: Range,
): AsyncGenerator<Step> {
  const nextFrom = (height: Height): Height => state.past.heightOf(PAYMENTS_NAME, height) ?? Number.POSITIVE_INFINITY;
  let next = nextFrom(from);
  let yielded = -1;
  function* paymentsUpTo(height: Height): Generator<Step> {
    for (; next <= height; next = nextFrom(next + 1)) {
      yielded = next;
      yield { height: next, isCandidate: true };
    }
  }
  for await (const step of steps) {
    yield* paymentsUpTo(step.height);
    if (step.height !== yielded) yield step;
  }
  yield* paymentsUpTo(to);
}

function termsOf({ addresses, topics }: Criteria): (readonly string[])[] {
  const lists = [addresses, ...topics.map((choices, at) => choices.map(topic => topicTerm(topic, at)))];
  const given = lists.filter(list => list.length > 0);
  return given.length === 0 ? [[ANY_LOG]] : given;
}

export type Range = readonly [from: Height, to: Height];

/** Indexers look for these words of go-ethereum, and for the number of the error. */
const rangeFault = (message: string, hint: string): Fault => fault('INVALID_PARAMS', message, { hint });

/** The blocks that a filter names. An end that is missing, or a tag such as `latest`, is taken from `open`. */
export function boundsOf(ports: ModulePorts, filter: LogFilter, open: Range): Result<Range, Fault> {
  const { blockHash, fromBlock, toBlock } = filter;
  if (blockHash && (fromBlock || toBlock))
    return err(rangeFault('cannot specify both BlockHash and FromBlock/ToBlock', 'give one or the other'));
  const [from, to] = [fromBlock, toBlock].map((end, at) =>
    isTagOfNewest(blockHash ?? end) ? open[at]! : heightOf(ports, blockHash ?? end),
  ) as [Height | null, Height | null];
  if (from === null || to === null) return err(evmFault('unknown block', 'name a block that this node has reached'));
  return from > to
    ? err(rangeFault('invalid block range params', 'fromBlock must not be after toBlock, which is latest by default'))
    : ok([from, to]);
}

/** The bounds of a filter for blocks that are yet to come. */
export const OPEN_RANGE: Range = [0, Number.POSITIVE_INFINITY];

export interface Found {
  /** Oldest first. */
  readonly logs: LogJson[];
  /** null if there are no more; otherwise the block in which the search has stopped, whose logs are left out. */
  readonly stoppedAt: Height | null;
}

/**
 * Searches until it has more logs than an answer takes. With `latestCount` it begins at the end, stops at so many, and
 * leaves out the logs that report payments.
 */
export function searchLogs(
  ports: EvmPorts,
  criteria: Criteria,
  [from, to]: Range,
  context: CallContext,
  latestCount?: number,
): Promise<Result<Found, Fault>> {
  const { chain, viewAt } = ports;
  const hasPayments = latestCount === undefined && wantsPayments(ports, criteria);
  const search = latestCount === undefined ? ascendingBlocksWith : blocksWith;
  return runInTurn('search', context, async () => {
    const blocks: LogJson[][] = [];
    const found = (stoppedAt: Height | null) =>
      ok({ logs: (search === blocksWith ? blocks.reverse() : blocks).flat(), stoppedAt });
    let steps = 0;
    let count = 0;
    let length = 0;
    const last = Math.min(to, chain.finalHeight);
    const ofRuns = search(chain.index(runIndex), termsOf(criteria), Math.max(0, from), last);
    for await (const { height, isCandidate } of hasPayments ? withPayments(ports, ofRuns, [from, last]) : ofRuns) {
      if (context.isCancelled) return err(cancelled());
      steps++;
      const limited = steps % BLOCKS_PER_CALL === 0 && context.charge(1);
      if (limited) return err(limited);
      const view = isCandidate ? viewAt(height) : null;
      if (view === null) continue;
      if (latestCount !== undefined && count >= latestCount) return found(height);
      const room = blocks.length > 0 ? LOGS_MAX - count : Number.POSITIVE_INFINITY;
      const logs = await runSteps('search', context, collectLogs(logsIn(view, criteria, hasPayments), room));
      if (!logs.ok) return logs;
      count += logs.value.length;
      length = logs.value.reduce((sum, log) => sum + log.data.length, length);
      if (blocks.length > 0 && (count > LOGS_MAX || length > DATA_LENGTH_MAX)) return found(height);
      blocks.push(logs.value);
    }
    return found(null);
  });
}

/** The oldest logs of a range, without a gap. An answer that lacked some would look complete, so that is a fault. */
export async function firstLogs(
  ports: EvmPorts,
  criteria: Criteria,
  range: Range,
  context: CallContext,
): Promise<Result<Found, Fault>> {
  if (range[0] < 0) return err(prunedHistory(ports, 0));
  const found = await searchLogs(ports, criteria, range, context);
  // Blocks can be pruned during the search.
  const first = Math.max(1, range[0]);
  return first <= range[1] && first < ports.chain.oldestHeight
    ? err(prunedHistory(ports, ports.chain.oldestHeight))
    : found;
}

export async function allLogs(
  ports: EvmPorts,
  filter: LogFilter,
  context: CallContext,
): Promise<Result<LogJson[], Fault>> {
  const head = ports.chain.finalHeight;
  const range = boundsOf(ports, filter, [head, head]);
  if (!range.ok) return range;
  const [from, to] = range.value;
  if (to > head)
    return err(
      rangeFault(
        'block range extends beyond current head block',
        `this node has reached block ${numberOf(ports, head)}`,
      ),
    );
  const found = await firstLogs(ports, criteriaOf(filter), range.value, context);
  if (!found.ok) return found;
  const { logs, stoppedAt } = found.value;
  if (stoppedAt === null) return ok(logs);
  // Indexers read this range, and go on after its end.
  const fitting = `[${quantityOf(numberOf(ports, from))}, ${quantityOf(numberOf(ports, stoppedAt - 1))}]`;
  return err(evmFault(`query returned more than ${LOGS_MAX} results. Try with this block range ${fitting}.`));
}
