/** Reads the filters of the page of events as the search field reads a text. */

import { findMatches, type Query, type RpcCall, type Searcher, type SearchMatch } from '../../../explorer/module.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { lotNumberOf } from '../queries/barcode.ts';
import { isPlace } from './parts/labels.ts';
import type { EventFilter } from './parts/links.ts';
import { epcOf, SEARCHERS, search } from './search.ts';

const FILTERS = ['order', 'place', 'epc', 'lot', 'bizStep', 'disposition', 'member', 'since', 'until'] as const;

/** A filter whose text means no single thing. */
export interface Choice {
  readonly field: keyof typeof FIELDS;
  readonly text: string;
  readonly options: readonly { readonly match: SearchMatch; readonly meaning: EventFilter }[];
}

interface Field {
  readonly searchers: readonly Searcher[];
  /** The filter for a text whose form tells what it means; null for any other. */
  readonly byForm: (text: string) => EventFilter | null;
  /** The filter for a match, from the parameters of its address; null if it is of another kind. */
  readonly meaningOf: (parameters: Query) => EventFilter | null;
  /** Whether a text that matches nothing is a filter all the same. */
  readonly isFree?: true;
}

const { lots, items, numbered, documents, places, names } = SEARCHERS;

const FIELDS = {
  epc: {
    searchers: [numbered, lots, items, names],
    byForm(text) {
      const epc = /^\d{8,14} /.test(text) ? null : epcOf(text);
      return epc === null ? null : { epc };
    },
    meaningOf: ({ id, lot }) => (id && !isPlace(id) ? { epc: id } : lot ? { lot } : null),
  },
  place: {
    searchers: [places, names],
    byForm(text) {
      // A number of 13 digits means a place here, not a product.
      const place = /^\d{13}$/.test(text) ? text : epcOf(text);
      return place === null ? null : { place };
    },
    meaningOf: ({ id, place }) => (id && isPlace(id) ? { place: id } : place ? { place } : null),
  },
  lot: {
    searchers: [lots],
    byForm: () => null,
    meaningOf: ({ id = '', lot = lotNumberOf(id) }) => (lot ? { lot } : null),
    isFree: true,
  },
  order: {
    searchers: [documents],
    byForm: () => null,
    meaningOf: ({ order }) => (order ? { order } : null),
    isFree: true,
  },
} as const satisfies Record<string, Field>;

const parametersOf = ({ to }: SearchMatch): Query => Object.fromEntries(new URLSearchParams(to.split('?')[1]));

/** Empty fields of the form are ignored. If there is a `choice`, its field still has the text. */
export async function readFilter(
  call: RpcCall,
  query: Query,
): Promise<Result<{ readonly filter: EventFilter; readonly choice: Choice | null }, Fault>> {
  let filter: EventFilter = Object.fromEntries(
    FILTERS.map(name => [name, query[name]?.trim().replaceAll(/\s+/g, ' ')]).filter(([, value]) => value),
  );
  for (const field of Object.keys(FIELDS) as (keyof typeof FIELDS)[]) {
    const { searchers, byForm, meaningOf, isFree }: Field = FIELDS[field];
    const { [field]: text, ...others } = filter;
    if (text === undefined) continue;
    let meaning = byForm(text);
    if (meaning === null) {
      const matches = await findMatches(call, text, { ...search, searchers });
      if (!matches.ok) return matches;
      const options = matches.value.flatMap(match => {
        const meaning = meaningOf(parametersOf(match));
        return meaning === null ? [] : [{ match, meaning }];
      });
      if (options.length === 0 && isFree) continue;
      const meanings = new Set(options.map(({ meaning }) => JSON.stringify(meaning)));
      const isSure = meanings.size === 1 && (!options[0]!.match.isPartial || options[0]!.meaning[field] === text);
      if (!isSure) return ok({ filter, choice: { field, text, options } });
      ({ meaning } = options[0]!);
      // Only the id of a lot leads to the events of its items.
      const { id } = parametersOf(options[0]!.match);
      if (field === 'lot' && options.length === 1 && id && filter.epc === undefined) meaning = { epc: id };
    }
    filter = { ...(field in meaning ? filter : others), ...meaning };
  }
  return ok({ filter, choice: null });
}
