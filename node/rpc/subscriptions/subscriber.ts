/** The subscriptions of a WebSocket connection. */

import type { Quota } from '../../../server/http/quota.ts';
import { createPermits } from '../../../server/scheduling/scheduler.ts';
import { LOCAL_WORK } from '../../../server/scheduling/work.ts';

/** Readers of old blocks can have a long wait, which must not hold up those of recent ones. */
export type BlockAge = 'recent' | 'old';

/** The connection of a subscription, as the subscription uses it. */
export interface Subscriber extends Quota {
  /** Aborted when the subscription or the connection ends. */
  readonly signal: AbortSignal;
  /** Resolves once the text is written to the connection, or the connection is closed. */
  send(text: string): Promise<void>;
  /** Closes the connection, because this node no longer has the next blocks. Another node may have them. */
  disconnect(): void;
  /**
   * Runs `work` when no other subscription of the connection is sending blocks of this age, so that only two hold data
   * in memory at a time. Resolves without it as soon as the subscription ends.
   */
  runExclusive(age: BlockAge, work: () => Promise<void>): Promise<void>;
}

/** Sends the items of a subscription until it ends. */
export type Feed = (subscription: number, to: Subscriber) => Promise<void>;

/** Makes the notification of an item. */
export type Frame = (subscription: number, result: unknown) => object;

export interface Subscriptions {
  /**
   * Starts a subscription, once the response to the call that requested it has been sent. Returns its number, or null
   * if the connection has too many.
   */
  add(feed: Feed): number | null;
  /** Ends a subscription. Returns false if there is none with that number. */
  remove(subscription: number): boolean;
}

/** Subscriptions of one connection. Each of them reads every final block. */
export const SUBSCRIPTIONS_MAX = 16;

/**
 * Manages the subscriptions of a connection. Returns a function that creates the view of a call, whose response has
 * been sent when `answered` resolves. `failed` is called with unexpected errors.
 */
export function createSubscriptions(
  connection: Omit<Subscriber, 'runExclusive'>,
  failed: (error: unknown) => void,
): (answered: Promise<void>) => Subscriptions {
  const running = new Map<number, AbortController>();
  let count = 0;
  const oneOfEachAge = createPermits(LOCAL_WORK.feed);
  const endAll = (): void => {
    for (const each of running.values()) each.abort();
  };
  connection.signal.addEventListener('abort', endAll, { once: true });
  return answered => ({
    add(feed) {
      if (running.size >= SUBSCRIPTIONS_MAX) return null;
      const subscription = ++count;
      const controller = new AbortController();
      running.set(subscription, controller);
      if (connection.signal.aborted) endAll();
      const { signal } = controller;
      const runExclusive: Subscriber['runExclusive'] = async (age, work) =>
        void (await oneOfEachAge({ caller: age, signal }, work));
      answered.then(() => feed(subscription, { ...connection, signal, runExclusive })).catch(failed);
      return subscription;
    },
    remove(subscription) {
      running.get(subscription)?.abort();
      return running.delete(subscription);
    },
  });
}
