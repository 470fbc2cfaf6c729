import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { COLLECTIONS_SINCE } from '../../../ledger/rules-version.ts';
import { struct } from '../../../ledger/types/codec.ts';
import { hash } from '../../../ledger/types/ids.ts';
import { anchors, collectionName, collections } from './collection.ts';

/** Records the id of a version, which is a salted hash. Repeating it fails, and with it a payment beside it. */
export const anchor = operation({
  kind: 'collections.anchor',
  since: COLLECTIONS_SINCE,
  schema: struct({ name: collectionName, version: hash }),
  refusals: ['UNKNOWN_COLLECTION', 'NOT_IN_COLLECTION', 'ALREADY_ANCHORED'],
  apply({ state, sender: { address: account, member }, time, emit }, { name, version }) {
    const collection = collections.get(state, name);
    if (collection === null) return refuse('UNKNOWN_COLLECTION', name);
    if (!collection.members.includes(member)) return refuse('NOT_IN_COLLECTION', member);
    if (anchors.get(state, account, version) !== null) return refuse('ALREADY_ANCHORED', version);
    anchors.set(state, { collection: name, account, member, time }, account, version);
    emit('collections.anchored', { collection: name, version });
    return done;
  },
});
