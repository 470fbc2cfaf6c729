/**
 * The places, steps and dispositions that events name. The ledger has no list of them, so the gateway reads each event
 * once, when somebody asks for a list.
 */
import { withTimeout } from '../../../../client/rpc/timer.ts';
import type { Millis } from '../../../../ledger/types/ids.ts';
import type { JsonObject } from '../../../../ledger/types/json.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import { expandCompact, readContext } from '../../rules/epcis/json-ld-context.ts';
import { BIZ_STEP, DISPOSITION, type Vocabulary, wordUri } from '../../rules/epcis/vocabulary.ts';
import { unavailable } from '../http/answer.ts';
import { PER_PAGE_MAX } from '../http/pages.ts';
import type { Store } from '../store.ts';
import type { EventFeed } from './follow.ts';
import { objectAt } from './repository.ts';

interface List {
  /** Its words are members even if no event has them. */
  readonly vocabulary: Vocabulary | null;
  valueIn(event: JsonObject): unknown;
}

const LISTS = {
  bizSteps: { vocabulary: BIZ_STEP, valueIn: event => event.get('bizStep') },
  dispositions: { vocabulary: DISPOSITION, valueIn: event => event.get('disposition') },
  readPoints: { vocabulary: null, valueIn: event => objectAt(event, 'readPoint').get('id') },
  bizLocations: { vocabulary: null, valueIn: event => objectAt(event, 'bizLocation').get('id') },
} satisfies Record<string, List>;

export type ListName = keyof typeof LISTS;
export const LIST_NAMES = Object.keys(LISTS) as readonly ListName[];

/** Returns up to `limit` members of a list that come after `after`. */
export type Catalogue = (name: ListName, after: string | null, limit: number) => Promise<readonly string[]>;

const WAIT_MS = 20_000;

function membersIn(event: JsonObject, { vocabulary, valueIn }: List): readonly string[] {
  const value = valueIn(event);
  if (typeof value !== 'string') return [];
  const uri = expandCompact(value.trim(), readContext(event.get('@context')));
  if (vocabulary === null) return [canonicalUri(uri)];
  const word = wordUri(vocabulary, uri);
  return word === null || word.startsWith(vocabulary.base) ? [] : [word];
}

export function createCatalogue(store: Store, ledger: EventFeed, stopped: AbortSignal): Catalogue {
  const progress = store.table<Millis>('progress');
  const everything = { params: new URLSearchParams({ perPage: String(PER_PAGE_MAX) }), extensions: '' };
  let reading: Promise<void> | null = null;
  const readUntil = (): Millis => progress.get('catalogue') ?? 0;

  async function read(until: Millis): Promise<void> {
    for await (const { events, resumeAt } of ledger.batches(everything, readUntil(), until, stopped)) {
      for (const name of LIST_NAMES) {
        const table = store.table<true>(name);
        const members = [...new Set(events.flatMap(event => membersIn(event, LISTS[name])))];
        table.set(...members.filter(member => table.get(member) === null).map(member => [member, true] as const));
      }
      progress.set(['catalogue', resumeAt]);
    }
  }

  async function catchUp(): Promise<true> {
    const { horizon } = await ledger.newest();
    // A reading that another request has begun may end before this horizon.
    while (readUntil() < horizon) {
      reading ??= read(horizon).finally(() => {
        reading = null;
      });
      await reading;
    }
    return true;
  }

  return async (name, after, limit) => {
    if ((await withTimeout(catchUp(), WAIT_MS)) === null)
      throw unavailable('the gateway is still reading the events for this list', 'try again later');
    const words = [...(LISTS[name].vocabulary?.words ?? [])].filter(word => after === null || word > after);
    const seen = store.table<true>(name).list(after, limit);
    return [...words, ...seen.map(([member]) => member)].sort().slice(0, limit);
  };
}
