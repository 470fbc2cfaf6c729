/** Reads events in the order in which they were recorded. Each block has a record time of its own. */
import { checkSameBlock, Follower } from '../../../../cli/module-server.ts';
import { RETRY_TIMEOUT_MS, type Rpc } from '../../../../client/rpc/rpc.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Height, Millis } from '../../../../ledger/types/ids.ts';
import type { JsonObject } from '../../../../ledger/types/json.ts';
import type { EventsPage, Repository } from './repository.ts';

export interface Ledger {
  newest(): Promise<Newest>;
  /** Throws OTHER_HISTORY unless a block that was read comes before `newest`, or is that one. */
  checkHistory(read: BlockMark, newest: BlockMark): Promise<void>;
  /** Resolves when the horizon is past `time`, or after some seconds. All callers share one request to a node. */
  waitPast(time: Millis): Promise<void>;
  /** The events of a query that were recorded in a period, oldest first. There is at least one batch, maybe empty. */
  batches(query: StandingQuery, from: Millis, until: Millis, signal: AbortSignal): AsyncIterable<Batch>;
}

export interface BlockMark {
  readonly height: Height;
  readonly id: string;
}

export interface Newest {
  readonly genesisId: string;
  readonly block: BlockMark;
  /** The record time before which all events are final. */
  readonly horizon: Millis;
}

export interface StandingQuery {
  /** Without those for order and count. */
  readonly params: URLSearchParams;
  readonly extensions: string;
}

export interface Batch extends EventsPage {
  /** Where to go on if the next batch is not read. That may repeat events of the last block, but skips none. */
  readonly resumeAt: Millis;
}

/** Lets blocks gather: each look costs every subscription a query. */
const LOOK_PAUSE_MS = 200;
const LONG_POLL_MS = 10_000;

const timeText = (time: Millis): string => new Date(time).toISOString();

export const recordTimeOf = (event: JsonObject): Millis => Date.parse(event.get('recordTime') as string);

export function followLedger(rpc: Rpc, repository: Repository, stopped: AbortSignal): Ledger {
  let opened: Promise<Follower> | null = null;
  let known: Newest | null = null;
  /** Subscriptions that keep up ask for the same block, and share the call. */
  let compared: { readonly key: string; readonly done: Promise<void> } | null = null;
  let waiting: Promise<void> | null = null;

  /** The gateway starts while nodes are down. */
  function open(): Promise<Follower> {
    const options = { rpc, follow: true, signal: stopped, retryTimeoutMs: RETRY_TIMEOUT_MS };
    opened ??= Follower.open({ ...options, acceptsAnyRules: true }).catch(error => {
      opened = null;
      throw error;
    });
    return opened;
  }

  async function newest(): Promise<Newest> {
    const follower = await open();
    const { id, header } = await follower.refresh();
    const { height, time } = header;
    repository.require(height);
    known = { genesisId: follower.genesisId, block: { height, id }, horizon: Date.parse(time) + 1 };
    return known;
  }

  async function blockAt(height: Height, timeoutMs: number): Promise<{ readonly id: string } | 'NOT_FOUND' | 'PRUNED'> {
    const { callOptions } = await open();
    const block = await rpc.call('chain_getBlock', { height, timeoutMs }, { ...callOptions, longPollMs: timeoutMs });
    const code = block.ok ? null : block.error.code;
    return code === 'NOT_FOUND' || code === 'PRUNED' ? code : unwrap(block);
  }

  async function compare({ height, id }: BlockMark): Promise<void> {
    const block = await blockAt(height, 0);
    // A dropped block cannot be compared. The subscriber is told of the period that is lost with it.
    if (block !== 'PRUNED') checkSameBlock(height, id, block === 'NOT_FOUND' ? null : block.id, 'subscribe again');
  }

  async function checkHistory(read: BlockMark, newest: BlockMark): Promise<void> {
    const key = `${read.id} ${newest.id}`;
    if (compared?.key !== key) compared = { key, done: compare(read) };
    await compared.done.catch(error => {
      compared = null;
      throw error;
    });
  }

  async function waitForBlock(): Promise<void> {
    // While none is known, the newest block is news too.
    if (known !== null) await blockAt(known.block.height + 1, LONG_POLL_MS);
    await pause(LOOK_PAUSE_MS, stopped);
    // Once for all who wait, or each would have the follower check the network.
    await newest();
  }

  async function* batches(
    { params, extensions }: StandingQuery,
    from: Millis,
    until: Millis,
    signal: AbortSignal,
  ): AsyncGenerator<Batch, void> {
    const bound = (name: string, otherwise: Millis) => (params.has(name) ? Date.parse(params.get(name)!) : otherwise);
    const start = Math.max(from, bound('GE_recordTime', from));
    const end = Math.min(until, bound('LT_recordTime', until));
    const inPeriod = new URLSearchParams(params);
    // An empty period still needs a document, and nothing was recorded in the first millisecond of 1970.
    inPeriod.set('GE_recordTime', timeText(start < end ? start : 0));
    inPeriod.set('LT_recordTime', timeText(start < end ? end : 1));
    const read = (token: string | null): Promise<EventsPage> => {
      const paged = new URLSearchParams(inPeriod);
      if (token !== null) paged.set('nextPageToken', token);
      return repository.events('events', paged, { extensions, signal });
    };
    const tokenAfter = ({ next }: EventsPage): string | null => next?.get('nextPageToken') ?? null;
    // Nodes page from the newest event backwards. So find the pages first, and keep only their tokens.
    const tokens: (string | null)[] = [null];
    let page = await read(null);
    while (page.next !== null) {
      tokens.push(tokenAfter(page));
      page = await read(tokenAfter(page));
    }
    for (let resumeAt = from, token = tokens.pop(); ; token = tokens.pop()) {
      const events = page.events.toReversed();
      if (events.length > 0) resumeAt = recordTimeOf(events.at(-1)!);
      yield { ...page, events, resumeAt: tokens.length === 0 ? Math.max(from, until) : resumeAt };
      if (tokens.length === 0) return;
      page = await read(tokens.at(-1)!);
      // A query that depends on the state can end its pages elsewhere by now, which would leave a gap.
      if (tokenAfter(page) !== token) return yield* batches({ params, extensions }, resumeAt, until, signal);
    }
  }

  return {
    newest,
    checkHistory,
    batches,
    async waitPast(time) {
      if (known !== null && known.horizon > time) return;
      waiting ??= waitForBlock().finally(() => {
        waiting = null;
      });
      await waiting;
    },
  };
}
