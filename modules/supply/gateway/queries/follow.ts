/** Reads events in the order in which they were recorded. Each block has a record time of its own. */
import { Follower } from '../../../../cli/module-server.ts';
import { RETRY_TIMEOUT_MS, type Rpc } from '../../../../client/rpc/rpc.ts';
import { pause } from '../../../../client/rpc/timer.ts';
import type { Height, Millis } from '../../../../ledger/types/ids.ts';
import type { JsonObject } from '../../../../ledger/types/json.ts';
import type { EventsPage, Repository } from './repository.ts';

export interface BlockMark {
  readonly height: Height;
  readonly id: string;
}

interface Newest {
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

export const timeText = (time: Millis): string => new Date(time).toISOString();

export const recordTimeOf = (event: JsonObject): Millis => Date.parse(event.get('recordTime') as string);

/**
 * The recorded events that match a standing query, in order. All subscriptions share one feed,
 * and with it their requests to the nodes.
 */
export class EventFeed {
  readonly #follower: Follower;
  readonly #repository: Repository;
  #known: Newest | null = null;
  /** Subscriptions that keep up ask for the same block. */
  #compared: { readonly key: string; readonly done: Promise<void> } | null = null;
  #waiting: Promise<void> | null = null;

  constructor(follower: Follower, repository: Repository) {
    this.#follower = follower;
    this.#repository = repository;
  }

  async newest(): Promise<Newest> {
    const { id, header } = await this.#follower.refresh();
    const { height, time } = header;
    this.#repository.require(height);
    this.#known = { genesisId: this.#follower.genesisId, block: { height, id }, horizon: Date.parse(time) + 1 };
    return this.#known;
  }

  /** Throws OTHER_HISTORY unless a block that was read comes before `newest`, is that one, or is pruned. */
  async checkHistory({ height, id }: BlockMark, newest: BlockMark): Promise<void> {
    const key = `${id} ${newest.id}`;
    if (this.#compared?.key !== key)
      this.#compared = { key, done: this.#follower.checkHistory(height, id, 'subscribe again') };
    await this.#compared.done.catch(error => {
      this.#compared = null;
      throw error;
    });
  }

  /** Resolves when the horizon is past `time`, or after some seconds. */
  async waitPast(time: Millis): Promise<void> {
    if (this.#known !== null && this.#known.horizon > time) return;
    this.#waiting ??= this.#waitForBlock().finally(() => {
      this.#waiting = null;
    });
    await this.#waiting;
  }

  async #waitForBlock(): Promise<void> {
    // Before the first look there is nothing to wait for.
    if (this.#known !== null) await this.#follower.waitFor(this.#known.block.height + 1);
    await pause(LOOK_PAUSE_MS, this.#follower.callOptions.signal);
    // Look once for all who wait. Otherwise each of them would have the follower check the network.
    await this.newest();
  }

  /** The events of a query that were recorded in a period, oldest first. There is at least one batch, maybe empty. */
  async *batches(query: StandingQuery, from: Millis, until: Millis, signal: AbortSignal): AsyncGenerator<Batch, void> {
    const { params, extensions } = query;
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
      return this.#repository.events('events', paged, { extensions, signal });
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
      if (tokenAfter(page) !== token) return yield* this.batches(query, resumeAt, until, signal);
    }
  }
}

/** The nodes answer the queries, so the gateway can follow rules that it does not know. */
export function followLedger(rpc: Rpc, repository: Repository, signal: AbortSignal): EventFeed {
  const follower = new Follower({ rpc, follow: true, signal, retryTimeoutMs: RETRY_TIMEOUT_MS, acceptsAnyRules: true });
  return new EventFeed(follower, repository);
}
