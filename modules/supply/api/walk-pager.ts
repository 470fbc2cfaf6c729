/** Answers with pages of a trace or recall, which can find a million things. */

import { randomBytes } from 'node:crypto';
import { LRUCache } from 'lru-cache';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import {
  type CallContext,
  createPageLimiter,
  encodeCursor,
  type Page,
  type PageRequest,
  runInTurn,
  runSteps,
} from '../../../node/module.ts';
import { type ErrorCode, fault } from '../../../server/errors.ts';
import type { ModuleWork } from '../../../server/scheduling/work.ts';
import type { Walk } from '../queries/paged-walk.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import type { Reader } from '../rules/recall/reader.ts';

/** The number of calls that a page of a trace or recall counts as: it may follow thousands of links. */
export const WALK_COST = 20;

/** Things that all kept walks may have found together. Each takes about 150 bytes. */
const THINGS_KEPT_MAX = 2_000_000;
/** What a short walk counts as, because it may have read much more than it found. */
const THINGS_COUNTED_MIN = 50_000;

/** Things in the pages that a pager keeps, at some 500 bytes each. */
const THINGS_ANSWERED_MAX = 20_000;

/** Keeps pages until the records change. Everyone whom a recall concerns asks for the same ones, within minutes. */
function createKeptPages(reader: Reader) {
  const pages = new LRUCache<string, Page<unknown>>({
    maxSize: THINGS_ANSWERED_MAX,
    sizeCalculation: ({ items }) => items.length + 1,
  });
  let keptFor = reader.revision;
  return async <U>(name: string, find: () => Promise<Result<Page<U>, Fault>>): Promise<Result<Page<U>, Fault>> => {
    const { revision } = reader;
    if (revision !== keptFor) pages.clear();
    keptFor = revision;
    const kept = pages.get(name) as Page<U> | undefined;
    if (kept !== undefined) return ok(kept);
    const found = await find();
    if (found.ok && revision !== undefined && reader.revision === revision) pages.set(name, found.value);
    return found;
  };
}

/**
 * Part of a cursor. Readers of the same recall take turns, so they are at the same position, and each needs its walk.
 */
export const newReaderId = (): string => randomBytes(6).toString('base64url');

/** How long a page may take. Clients do not wait much longer for an answer. */
const PAGE_MS_MAX = 2_000;

/** Where a walk begins. */
type Start = Pick<Id, 'uri'>;

/** What all pagers share. */
export interface WalkPorts {
  readonly reader: Reader;
  readonly parse: (epc: string) => Result<Start, Fault>;
  /**
   * Unfinished walks, for their next page: started from its beginning each time, every page of a large recall would take
   * longer than the one before. If they become too large, those that were used longest ago are dropped.
   */
  readonly kept: LRUCache<string, Walk<unknown>>;
}

export const createWalkPorts = (reader: Reader, parse: WalkPorts['parse']): WalkPorts => ({
  reader,
  parse,
  kept: new LRUCache({ maxSize: THINGS_KEPT_MAX }),
});

/** The parameters of a method that follows what is recorded of a thing. */
type WalkRequest = PageRequest & { readonly epc: string };

export const WALK_NOTE =
  'A node keeps a limited number of these lists between their pages. If it has to begin one again, or gets the ' +
  'cursor of another node, and events have changed the earlier pages, it answers `LIST_CHANGED`: discard those ' +
  'pages and begin again. `everyItem` of the client library does that up to twice.';

const oneAtATime = (name: string): ModuleWork => ({ name: `supply.${name}`, total: 1, perCaller: 1 });

/** Each walk along links can find a million things. One kind does not wait for another. */
export const WALKS = {
  backward: oneAtATime('backwardWalk'),
  forward: oneAtATime('forwardWalk'),
  wide: oneAtATime('wideWalk'),
  /** Checks given things. It takes as long for a list of them as a full answer about one. */
  check: oneAtATime('check'),
} as const;

export const WALK_ERRORS: readonly ErrorCode[] = [
  'NOT_FOUND',
  'BAD_ID',
  'BAD_CHECK_DIGIT',
  'RATE_LIMITED',
  'RESPONSE_TOO_LARGE',
  'LIST_CHANGED',
];

/**
 * Returns a handler that answers with pages of the walks that `begin` creates. Each pager needs its own class of
 * `work`, whose walks run one after the other because of the memory that each takes. A page can end after `pageMsMax`
 * without any item.
 *
 * A walk that is not kept begins again on the newest state, and skips as many things as the caller has read. If those
 * are not the same things, the caller would miss some: it gets LIST_CHANGED.
 */
export function createWalkPager<T, U>(
  { reader, parse, kept }: WalkPorts,
  work: ModuleWork,
  begin: (reader: Reader, id: Start) => Walk<T>,
  present: (step: T) => U,
  pageMsMax = PAGE_MS_MAX,
) {
  const keptPages = createKeptPages(reader);

  async function continueWalk(
    id: Start,
    { limit, cursor }: PageRequest,
    context: CallContext,
  ): Promise<Result<Page<U>, Fault>> {
    const nameAt = (at: string) => `${work.name} ${at} ${id.uri}`;
    const walk = (kept.get(nameAt(cursor ?? '')) as Walk<T> | undefined) ?? begin(reader, id);
    kept.delete(nameAt(cursor ?? ''));
    const [from = null, readerId = newReaderId(), expected = ''] = cursor?.split('.') ?? [];
    const endsAt = performance.now() + pageMsMax;
    const isDue = () => performance.now() > endsAt;
    const page = walk.page(from, limit, createPageLimiter(), isDue);
    const found = await runSteps(work, context, page);
    if (!found.ok) return found;
    if (found.value === null) return err(walkTooLarge(id));
    const { items, next, checksumBefore, checksumAfter } = found.value;
    const isSkipping = checksumBefore === null && next !== null;
    // The first page has no checksum to compare.
    if (!isSkipping && expected !== '' && expected !== String(checksumBefore))
      return err(fault('LIST_CHANGED', `what is recorded of ${id.uri} has changed since the pages before were read`));
    // Clients give up on a node that repeats a cursor.
    const after =
      next && `${next}.${next === from ? newReaderId() : readerId}.${isSkipping ? expected : checksumAfter}`;
    if (after !== null) kept.set(nameAt(after), walk, { size: Math.max(Number(next), THINGS_COUNTED_MIN) });
    return ok({ items: items.map(present), next: after && encodeCursor(after) });
  }

  return async ({ epc, ...request }: WalkRequest, context: CallContext): Promise<Result<Page<U>, Fault>> => {
    const id = parse(epc);
    if (!id.ok) return id;
    const limited = context.charge(WALK_COST - 1);
    if (limited) return err(limited);
    const name = `${request.limit} ${request.cursor} ${id.value.uri}`;
    return runInTurn(work, context, () => keptPages(name, () => continueWalk(id.value, request, context)));
  };
}

const walkTooLarge = ({ uri }: Start): Fault =>
  fault('RESPONSE_TOO_LARGE', `finding everything for ${uri} takes more work than a node does for one answer`, {
    hint: 'query each lot that it contains, was made from or was made into by itself: supply_trace lists those first',
  });
