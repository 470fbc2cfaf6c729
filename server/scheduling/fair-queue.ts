/**
 * A queue in which callers take turns, so that one with many items delays the others no more than one with few. The
 * items of a caller keep their order. The queue has no clock: its owner decides when to take the next item.
 */
import { assert } from '../../ledger/types/assert.ts';
import { append, type Linked, type LinkedList, moveToEnd, remove } from '../../ledger/types/support/linked-list.ts';
import { onAbort } from '../../ledger/types/support/on-abort.ts';
import type { CallerId } from './caller.ts';

/** An item in the queue. */
export interface Entry<T> extends Linked<Entry<T>> {
  readonly item: T;
  readonly lane: Lane<T>;
  stopListening: (() => void) | null;
}

/** The entries of one caller, oldest first. */
interface Lane<T> extends LinkedList<Entry<T>>, Linked<Lane<T>> {
  readonly caller: CallerId | undefined;
  size: number;
  /** Items that were started and have not finished. */
  running: number;
  /** What the caller has not used of its turns. */
  deficit: number;
  /** Whether it is among the lanes that take turns. */
  isReady: boolean;
}

/** `sizeMax` and `runningMax` exclude each other. */
export interface FairQueueOptions<T> {
  /**
   * The most items that wait. Beyond it, the caller with the most loses its newest: longest queue drop (McKenney,
   * "Stochastic Fairness Queueing", 1990). Finding that caller takes a step for each, so keep the bound small.
   */
  readonly sizeMax?: number | undefined;
  /** A caller gets no turn while this many of its items have started and not finished. */
  readonly runningMax?: number;
  /** Called with an item that leaves without its turn: it was cancelled, or exceeded `sizeMax`. Must not throw. */
  readonly onDrop?: (item: T) => void;
}

export class FairQueue<T> {
  readonly #lanes = new Map<CallerId | undefined, Lane<T>>();
  /** The lanes that can be served, in the order of their turns. */
  readonly #ready: LinkedList<Lane<T>> = { first: null, last: null };
  readonly #sizeMax: number;
  readonly #runningMax: number;
  readonly #onDrop: ((item: T) => void) | undefined;
  #size = 0;

  constructor({ sizeMax, runningMax, onDrop }: FairQueueOptions<T> = {}) {
    assert(sizeMax === undefined || runningMax === undefined, 'a caller without turns could not lose an item');
    this.#sizeMax = sizeMax ?? Number.POSITIVE_INFINITY;
    this.#runningMax = runningMax ?? Number.POSITIVE_INFINITY;
    this.#onDrop = onDrop;
  }

  /** How many items wait. */
  get size(): number {
    return this.#size;
  }

  /** Stands for the caller whose turn it is, for as long as that has items. null if there is none. */
  get turn(): object | null {
    return this.#ready.first;
  }

  /** Adds an item. Without a caller, it takes turns as one of its own. `signal` cancels it, and must not be aborted. */
  push(caller: CallerId | undefined, item: T, signal?: AbortSignal): void {
    const lane = this.#laneOf(caller);
    const entry: Entry<T> = { item, lane, stopListening: null, previous: null, next: null };
    if (signal) entry.stopListening = onAbort(signal, () => this.#drop(entry));
    append(lane, entry);
    lane.size++;
    this.#update(lane);
    if (++this.#size > this.#sizeMax) this.#drop(this.#longest().last!);
  }

  /** Takes the next item of the caller whose turn it is, which keeps its turn. */
  shiftInTurn(): T | undefined {
    const lane = this.#ready.first;
    return lane === null ? undefined : this.remove(lane.first!);
  }

  /** Sends the caller whose turn it is to the back. */
  endTurn(): void {
    if (this.#ready.first !== null) moveToEnd(this.#ready, this.#ready.first);
  }

  /** Takes the next item, one of each caller in turn. */
  shift(): T | undefined {
    const lane = this.#ready.first;
    this.endTurn();
    return lane === null ? undefined : this.remove(lane.first!);
  }

  /**
   * Gives the next caller a turn of deficit round robin (Shreedhar and Varghese, 1995), in which callers get equal
   * costs instead of equal numbers of items. `serve` is called for as long as the caller can pay for its oldest entry.
   * It removes that entry, or serves the part of it that `costOf` has named.
   */
  serveTurn(quantum: number, costOf: (item: T) => number, serve: (entry: Entry<T>) => void): void {
    const lane = this.#ready.first;
    if (lane === null) return;
    this.endTurn();
    lane.deficit += quantum;
    while (lane.first !== null) {
      const cost = costOf(lane.first.item);
      if (cost > lane.deficit) return;
      lane.deficit -= cost;
      serve(lane.first);
    }
  }

  /** Takes the item of the lowest rank among the oldest of each caller, out of turn. Takes a step for each caller. */
  shiftLowest(rankOf: (item: T) => number): T | undefined {
    let lowest = this.#ready.first;
    if (lowest === null) return undefined;
    for (let lane = lowest.next; lane !== null; lane = lane.next)
      if (rankOf(lane.first!.item) < rankOf(lowest.first!.item)) lowest = lane;
    return this.remove(lowest.first!);
  }

  /** Like {@link shift}, but the item counts against `runningMax` until {@link finish}. */
  start(): T | undefined {
    if (this.#ready.first !== null) this.#ready.first.running++;
    return this.shift();
  }

  /** Counts an item that has not waited against `runningMax`. Returns false if the caller has reached that. */
  tryStart(caller: CallerId): boolean {
    const lane = this.#laneOf(caller);
    if (lane.running >= this.#runningMax) return false;
    lane.running++;
    this.#update(lane);
    return true;
  }

  finish(caller: CallerId): void {
    const lane = this.#lanes.get(caller)!;
    lane.running--;
    this.#update(lane);
  }

  /** Visits the entries of the callers that can be served. `visit` may remove the entry that it is given. */
  forEach(visit: (entry: Entry<T>) => void): void {
    for (let lane = this.#ready.first; lane !== null;) {
      let entry = lane.first;
      lane = lane.next;
      while (entry !== null) {
        const { next } = entry;
        visit(entry);
        entry = next;
      }
    }
  }

  /** Takes an entry out of the queue, in which it must be. */
  remove(entry: Entry<T>): T {
    entry.stopListening?.();
    remove(entry.lane, entry);
    entry.lane.size--;
    this.#size--;
    this.#update(entry.lane);
    return entry.item;
  }

  #drop(entry: Entry<T>): void {
    const item = this.remove(entry);
    this.#onDrop?.(item);
  }

  #laneOf(caller: CallerId | undefined): Lane<T> {
    let lane = this.#lanes.get(caller);
    if (lane !== undefined) return lane;
    lane = {
      caller,
      size: 0,
      running: 0,
      deficit: 0,
      isReady: false,
      first: null,
      last: null,
      previous: null,
      next: null,
    };
    if (caller !== undefined) this.#lanes.set(caller, lane);
    return lane;
  }

  /** Lets a lane take turns exactly while it can be served, and forgets it once it is unused. */
  #update(lane: Lane<T>): void {
    const isReady = lane.size > 0 && lane.running < this.#runningMax;
    if (isReady && !lane.isReady) append(this.#ready, lane);
    if (!isReady && lane.isReady) remove(this.#ready, lane);
    lane.isReady = isReady;
    if (lane.size === 0 && lane.running === 0) this.#lanes.delete(lane.caller);
  }

  /** Of equally long lanes, the one whose turn is last. */
  #longest(): Lane<T> {
    let longest = this.#ready.first!;
    for (let lane = longest.next; lane !== null; lane = lane.next) if (lane.size >= longest.size) longest = lane;
    return longest;
  }
}
