/** Hands out the results of a long walk page by page. */
import { sha256Text } from '#crypto';
import type { Page } from '../../../client/api.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';

/** Yielded repeatedly at the end of a walk that stopped because it had reached its limit. */
export const TRUNCATED = Symbol('truncated');

/**
 * The results of a walk. Yields undefined whenever it has read an entry without finding a result, so that callers can
 * bound and interrupt the work.
 */
export type Findings<T> = Generator<T | typeof TRUNCATED | undefined, void>;

/** Its checksums tell whether another walk, perhaps of another state, has found the same things up to a cursor. */
interface WalkPage<T> extends Page<T> {
  /** Of the things before the page; null if the walk has not found that many. */
  readonly checksumBefore: number | null;
  /** Of all things found so far. */
  readonly checksumAfter: number;
}

const CHECKSUM_BYTES = 6;

/** What a caller that has read a step relies on: the thing, and whether it is affected. */
interface Identified {
  readonly id: string;
  readonly reason?: string;
  readonly void?: boolean;
}

/** The order of the steps does not matter: whoever has read the same things in another order has missed none. */
function addToChecksum(checksum: number, step: Identified): number {
  const digest = sha256Text(`${step.id} ${step.reason} ${step.void}`);
  let sum = checksum;
  for (let i = 0; i < CHECKSUM_BYTES; i++) sum += digest.charCodeAt(i) * 256 ** i;
  return sum % 256 ** CHECKSUM_BYTES;
}

/** An answer that continues from page to page instead of starting again for each. */
export interface Walk<T> {
  /**
   * Reads the page that starts at a cursor. The cursor must not be before the pages that were read already, and only
   * one page can be read at a time. Returns null if the walk reached its limit before this page. The page ends after
   * the first item for which `isFullWith` returns true, or once `isDue` returns true: a walk can read thousands of
   * links between two items. Such a page can be empty, and have the same cursor as the next one.
   */
  page(
    cursor: string | null,
    limit: number,
    isFullWith?: (item: T) => boolean,
    isDue?: () => boolean,
  ): Coroutine<WalkPage<T> | null>;
}

/** Splits a walk into pages. The cursor is a number of steps. `present` is called only for steps on a page. */
export function pagedWalk<S extends Identified, T>(steps: Findings<S>, present: (step: S) => T): Walk<T> {
  let position = 0;
  let checksum = 0;
  let next = steps.next();
  return {
    *page(cursor, limit, isFullWith = () => false, isDue = () => false) {
      const start = cursor !== null && /^\d{1,7}$/.test(cursor) ? Number(cursor) : 0;
      let end = start + limit;
      const items: T[] = [];
      let checksumBefore = position === start ? checksum : null;
      const pageUntil = (after: string | null) => ({ items, next: after, checksumBefore, checksumAfter: checksum });
      for (; next.done !== true; next = steps.next()) {
        yield;
        if (next.value === undefined) {
          if (!isDue()) continue;
          next = steps.next();
          return pageUntil(String(Math.max(position, start)));
        }
        if (next.value === TRUNCATED) return items.length === 0 ? null : pageUntil(String(position));
        if (position === end) return pageUntil(String(end));
        position += 1;
        checksum = addToChecksum(checksum, next.value);
        if (position === start) checksumBefore = checksum;
        if (position <= start) continue;
        const item = present(next.value);
        items.push(item);
        if (isFullWith(item)) end = position;
      }
      return pageUntil(null);
    },
  };
}
