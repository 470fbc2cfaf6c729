/** Finds what is recorded of a thing, of everything that it was made from, and of everything that was made from it. */

import type { SupplyEvent } from '../../../../client/api.ts';
import { isUnanswered } from '../../../../client/rpc/node-faults.ts';
import { everyPage, PAGE_SIZE, type RpcCall, withinRateLimit } from '../../../../explorer/module.ts';
import { err, type Fault, ok, type Result } from '../../../../ledger/types/errors.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { eventIn } from '../operations.ts';
import type { EventSummary } from './event.ts';

/** A thing, and an event that concerns it. */
export interface HistoryEntry {
  readonly id: string;
  /** The lot of an item. */
  readonly lot: string | null;
  /** Whether only flagged events lead to the thing. */
  readonly unconfirmed: boolean;
  readonly event: SupplyEvent;
  /** Null if the node cannot show the event as it was sent. */
  readonly sent: EventSummary | null;
  /** The event that made the thing, which then got its id; null if that is not recorded. */
  readonly madeBy: SupplyEvent | null;
  readonly madeAt: readonly string[];
}

type Entries = AsyncGenerator<Result<readonly HistoryEntry[], Fault>, void>;

/** Things on a page of a trace, and events on a page of a history: as many as a node returns at once. */
const ITEMS = 500;

/** Lists the events of the thing itself, then those of each other thing, the newest first. */
export async function* historyOf(call: RpcCall, epc: string): Entries {
  // What a container has held is found in both directions. A spreadsheet has room for a million of them.
  const upstream = new Set<string>();
  const fetchEvents = createEventReader(call);
  for (const direction of ['upstream', 'downstream'] as const)
    for await (const steps of everyPage(cursor => call('supply_trace', { epc, direction, limit: ITEMS, cursor }))) {
      if (!steps.ok) return yield steps;
      for (const { id, void: isVoid, unconfirmed } of steps.value) {
        if (isVoid || upstream.has(id)) continue;
        if (direction === 'upstream') upstream.add(id);
        yield* entriesOf(call, fetchEvents, id, unconfirmed);
      }
    }
}

async function* entriesOf(call: RpcCall, fetchEvents: FetchEvents, id: string, unconfirmed: boolean): Entries {
  const fetchPage = (cursor?: string) =>
    call('supply_getEvents', { epc: id, includeContainers: true, limit: ITEMS, cursor });
  // Most things have a single page, which is read twice below.
  const first = await withinRateLimit(fetchPage);
  const pages = () => everyPage(async cursor => (cursor === undefined ? first : fetchPage(cursor)));
  const found = await withinRateLimit(() => call('supply_getItem', { epc: id }));
  if (!found.ok && isUnanswered(found.error)) return yield found;
  const state = found.ok ? found.value : null;
  // Read all events first, because the newest come first and there can be too many to keep.
  let madeBy: SupplyEvent | null = null;
  if (state?.origin === 'commissioned')
    for await (const page of pages()) {
      if (!page.ok) return yield page;
      madeBy = page.value.findLast(canMake) ?? madeBy;
    }
  const made = await fetchEvents(madeBy ? [madeBy] : []);
  if (!made.ok) return yield made;
  const making = madeBy && made.value.get(madeBy.hash);
  const thing = {
    id,
    unconfirmed,
    lot: state?.type === 'item' ? state.lot : null,
    madeBy,
    madeAt: making?.places ?? [],
  };
  for await (const page of pages()) {
    if (!page.ok) return yield page;
    for (let i = 0; i < page.value.length; i += PAGE_SIZE) {
      const events = page.value.slice(i, i + PAGE_SIZE);
      const sent = await fetchEvents(events);
      if (!sent.ok) return yield sent;
      yield ok(events.map(event => ({ ...thing, event, sent: sent.value.get(event.hash) ?? null })));
    }
  }
}

const canMake = ({ type, action, container, voidedBy, unconfirmed }: SupplyEvent): boolean =>
  !unconfirmed &&
  container === null &&
  voidedBy === null &&
  (type === 'TransformationEvent' || `${type} ${action}` === 'ObjectEvent ADD');

type FetchEvents = (events: readonly SupplyEvent[]) => Promise<Result<ReadonlyMap<Hash, EventSummary>, Fault>>;

/** Events that are kept. Without this bound, they could fill the memory. */
const KEPT_MAX = 4 * PAGE_SIZE;

/** Keeps the latest events: a thousand bottles are filled, packed and shipped by the same few. */
function createEventReader(call: RpcCall): FetchEvents {
  let kept: ReadonlyMap<Hash, EventSummary> = new Map();
  return async events => {
    const { sent, fault } = await fetchSent(
      call,
      events.filter(({ hash }) => !kept.has(hash)),
    );
    if (fault) return err(fault);
    const known = new Map([...kept, ...sent]);
    kept = new Map([...known].slice(-KEPT_MAX));
    return ok(known);
  };
}

/**
 * Fetches events as they were sent: only they say where something happened. `fault` is set if one is missing for
 * another reason than that the node lacks it. Waits for a busy node until `isDue` returns true.
 */
export async function fetchSent(
  call: RpcCall,
  events: readonly SupplyEvent[],
  isDue?: () => boolean,
): Promise<{ readonly sent: ReadonlyMap<Hash, EventSummary>; readonly fault: Fault | null }> {
  const sent = new Map<Hash, EventSummary>();
  const byTransaction = [...Map.groupBy(events, event => event.transaction)];
  const faults = await Promise.all(
    byTransaction.map(async ([id, recorded]) => {
      const known = await withinRateLimit(() => call('tx_get', { id }), isDue);
      if (!known.ok) return known.error.code === 'NOT_FOUND' ? null : known.error;
      for (const { hash } of recorded) {
        const event = eventIn(known.value, hash);
        if (event !== null) sent.set(hash, event);
      }
      return null;
    }),
  );
  return { sent, fault: faults.find(fault => fault !== null) ?? null };
}
