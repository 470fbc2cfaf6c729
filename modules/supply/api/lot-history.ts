/**
 * Pages of the history of a lot with its containers. Any of these can have the next event, so finding one page takes a
 * walk through all, and a lot is packed in thousands of cases. Each walk therefore serves several pages of one reader.
 */

import { LRUCache } from 'lru-cache';
import type { Page } from '../../../client/api.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { createPageLimiter } from '../../../node/module.ts';
import { type EventAnswer, findMentions, type Mention, readMentions } from '../queries/events.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { newReaderId } from './walk-pager.ts';

const PAGES_PER_WALK = 16;
/** Reading ahead is earned by reading, so that made-up cursors and displaced readers cost no more than their page. */
const AHEAD_PER_EVENT_READ = 3;
/** Further readers displace the one that has paused longest, whose next page then needs a walk. */
const READERS_MAX = 16;

interface ReadAhead {
  readonly mentions: readonly Mention[];
  /** Whether the history ends with these. */
  readonly isComplete: boolean;
}

/** A reader gets every event that was recorded before its first page. It may miss those that are recorded later. */
export function createLotHistory(reader: Reader) {
  const kept = new LRUCache<string, ReadAhead & { readonly read: number }>({ max: READERS_MAX });

  function* walk(lot: Id, after: string | null, limit: number, read: number): Coroutine<ReadAhead> {
    const count = Math.min(limit + AHEAD_PER_EVENT_READ * read, PAGES_PER_WALK * limit) + 1;
    const mentions = yield* findMentions(reader, lot, after, count, true);
    return { mentions, isComplete: mentions.length < count };
  }

  return function* pageOf(lot: Id, cursor: string | null, limit: number): Coroutine<Page<EventAnswer>> {
    const keyAt = (at: string | null) => `${at} ${lot.uri}`;
    const ahead = kept.get(keyAt(cursor));
    kept.delete(keyAt(cursor));
    const read = ahead?.read ?? 0;
    const isEnough = ahead && (ahead.isComplete || ahead.mentions.length > limit);
    const { mentions, isComplete } = isEnough ? ahead : yield* walk(lot, cursor?.split('.')[0] ?? null, limit, read);
    const page = yield* readMentions(reader, mentions, limit, createPageLimiter());
    if (cursor === null || page.next === null) return page;
    const next = `${page.next}.${newReaderId()}`;
    kept.set(keyAt(next), { mentions: mentions.slice(page.items.length), isComplete, read: read + page.items.length });
    return { ...page, next };
  };
}
