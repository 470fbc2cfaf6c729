import type { StateIndex } from '../../../node/module.ts';
import { createNameIndex } from '../queries/master-data/names.ts';
import { createParentIndex } from '../queries/master-data/parents.ts';
import { createTimelines } from '../rules/recall/timelines.ts';
import { listedKeys } from '../rules/recall/uncounted.ts';

/** The keys that the queries of queries/ and rules/recall/ list. */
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
