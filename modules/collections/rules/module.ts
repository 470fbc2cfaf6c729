import { ledgerModule } from '../../../ledger/module/module.ts';
import { anchor } from './anchor.ts';
import {
  anchors,
  consents,
  createdCounts,
  formerMembers,
  memberships,
  collections as records,
  returns,
} from './collection.ts';
import { withFolders } from './folders.ts';
import { consent, create, createWithFolders } from './membership.ts';

/** The members of private collections, and hashes of what is in them. */
export const collections = ledgerModule({
  name: 'collections',
  uses: ['members', 'tokens'],
  operations: [create, consent, anchor, createWithFolders],
  state: {
    'collections/collection/<name>': { entry: records, text: 'A collection. `epoch` counts changes of its members.' },
    'collections/folders/<name>': { entry: withFolders, text: 'Since version 7: the collection has member folders.' },
    'collections/member/<member>/<name>': { entry: memberships, text: 'Index of the collections of a member.' },
    'collections/former/<name>/<member>': {
      entry: formerMembers,
      text: 'Since version 7: the member has left the collection at some time.',
    },
    'collections/returned/<name>/<member>': {
      entry: returns,
      text: 'Since version 8: when the member last joined again after it had left.',
    },
    'collections/created/<member>': { entry: createdCounts, text: 'How many collections a member has created.' },
    'collections/consent/<name>/<member>': {
      entry: consents,
      text: 'Who has consented to add or remove the member. It counts while the collection has that epoch.',
    },
    'collections/anchor/<address>/<version>': { entry: anchors, text: 'An account has anchored a version.' },
  },
  events: {
    'collections.joined': { collection: 'text', member: 'member' },
    'collections.left': { collection: 'text', member: 'member' },
    'collections.consented': { collection: 'text', member: 'member', by: 'member', missing: 'number' },
    'collections.withdrawn': { collection: 'text', member: 'member', by: 'member' },
    'collections.anchored': { collection: 'text', version: 'hash' },
  },
  refusals: {
    UNKNOWN_COLLECTION: { text: 'there is no such collection', concerns: 'the name in the payload' },
    COLLECTION_EXISTS: { text: 'a collection has that name', concerns: 'the name in the payload' },
    NOT_IN_COLLECTION: { text: 'the member is not in the collection', concerns: 'that member' },
    NOT_CONFIRMED: { text: 'the member has not confirmed the account as its own', concerns: "the sender's address" },
    ALREADY_IN_COLLECTION: { text: 'the member is in the collection already', concerns: 'that member' },
    COLLECTION_SIZE: { text: 'a collection has 1 to 32 members', concerns: 'the name in the payload' },
    QUORUM_TOO_LARGE: { text: 'the quorum is larger than the number of members', concerns: 'that quorum' },
    TOO_MANY_COLLECTIONS: { text: 'the member has created 256 collections', concerns: "the sender's member" },
    ALREADY_ANCHORED: { text: 'the account has anchored that version before', concerns: 'the version in the payload' },
  },
});
