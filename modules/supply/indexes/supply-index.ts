import type { StateIndex } from '../../../node/module.ts';
import { createNameIndex } from '../queries/master-data/names.ts';
import { createParentIndex } from '../queries/master-data/parents.ts';
import { uncountedPrefix } from '../rules/recall/reader.ts';
import { createTimelines } from './timelines.ts';

const MOVED = 'supply/moved/';

/** A third of all entries, or more. Queries never list them, so that nodes need not keep their keys in order. */
const UNLISTED = /^supply\/(?:effects|event|item)\//;

/** The keys under which an entry of the state is listed: mostly its own, but see {@link uncountedPrefix}. */
export function listedKeys(key: string): readonly string[] {
  if (UNLISTED.test(key)) return [];
  if (!key.startsWith(MOVED)) return [key];
  const [lot, ...place] = key.slice(MOVED.length).split('/');
  const hash = place.pop();
  return [key, `${uncountedPrefix(place.join('/'))}${lot}/${hash}`];
}

/** The keys that queries list. */
export const supplyIndex: StateIndex = {
  type: 'state',
  name: 'supply index',
  prefix: 'supply/',
  listedKeys,
  derive(reader, keys) {
    const timelines = createTimelines(reader, keys);
    const indexNames = createNameIndex(reader, keys);
    const indexParents = createParentIndex(reader, keys);
    return {
      load(entries) {
        timelines.load(entries);
        indexNames(entries);
        indexParents(entries);
      },
      apply(changes) {
        timelines.apply(changes);
        indexNames(changes);
        indexParents(changes);
      },
    };
  },
};
