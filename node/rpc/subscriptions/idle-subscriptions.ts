/**
 * Subscriptions that have read all final blocks. Most blocks have no item for most of them, and waking one up costs far
 * more than finding that out. So one loop waits for blocks on behalf of all.
 */

import { onAbort } from '../../../ledger/types/support/on-abort.ts';
import type { Slices } from '../../../server/scheduling/scheduler.ts';
import { sleep } from '../../../server/scheduling/sleep.ts';
import type { ChainReader } from '../ports.ts';

const WAIT_MS = 3_000;
/**
 * Callers take turns only once their subscriptions are awake. So the loop takes no further slice so long after a block,
 * and wakes up those that are left.
 */
const SKIPPING_MS_MAX = 200;

export interface IdleSubscription {
  readonly signal: AbortSignal;
  /**
   * Moves its cursor past new blocks without an item, and returns whether none is left. Must give up when
   * the slice is over.
   */
  skipBlocks(): boolean;
}

/**
 * Resolves once the subscription has a block to read, or has ended. Must not be called if that is so already. Rejects
 * if `skipBlocks` throws.
 */
export type WaitWhileIdle = (subscription: IdleSubscription) => Promise<void>;

export function createIdleSubscriptions(
  chain: Pick<ChainReader, 'finalHeight' | 'waitForBlock'>,
  slices: Slices,
): WaitWhileIdle {
  const idle = new Set<{ readonly signal: AbortSignal; check(): void }>();
  let isFollowing = false;

  /** Waits in both queues, as either may be full of the subscriptions that the loop has just woken up. */
  const nextSlice = () => Promise.race([slices.nextSlice(), slices.nextSlice({ isBackground: true })]);

  async function waitForBlock(): Promise<void> {
    // Uses the signal of any subscription, so that no timer is left when the last one has ended.
    const { signal } = idle.values().next().value!;
    const answer = await chain.waitForBlock(chain.finalHeight + 1, WAIT_MS, signal, null);
    if (answer === 'busy') await sleep(WAIT_MS, signal);
  }

  async function checkAll(): Promise<void> {
    const until = performance.now() + SKIPPING_MS_MAX;
    await nextSlice();
    for (const each of idle) {
      each.check();
      if (slices.shouldYield() && performance.now() < until) await nextSlice();
    }
  }

  async function followChain(): Promise<void> {
    isFollowing = true;
    for (let checked = chain.finalHeight; idle.size > 0;) {
      if (checked === chain.finalHeight) await waitForBlock();
      checked = chain.finalHeight;
      await checkAll();
    }
    isFollowing = false;
  }

  return ({ signal, skipBlocks }) =>
    new Promise((resolve, reject) => {
      const wake = (): void => {
        idle.delete(entry);
        stopListening();
        resolve();
      };
      const check = (): void => {
        try {
          if (skipBlocks()) return;
        } catch (error) {
          reject(error);
        }
        wake();
      };
      const stopListening = onAbort(signal, wake);
      const entry = { signal, check };
      idle.add(entry);
      if (!isFollowing) void followChain();
    });
}
