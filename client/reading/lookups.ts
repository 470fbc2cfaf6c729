import { readAhead } from './read-ahead.ts';

/** Lookups under way. With many more, some would not get a turn in time on a node that limits the calls per second. */
const LOOKUPS_MAX = 8;

/** Asks a node about several items at a time. Returns the results in order, or throws the first error in that order. */
export async function lookUpAll<Item, T>(items: readonly Item[], lookUp: (item: Item) => Promise<T>): Promise<T[]> {
  async function* open(): AsyncGenerator<Item, void> {
    yield* items;
  }
  return Array.fromAsync(readAhead(open, lookUp, () => LOOKUPS_MAX));
}
