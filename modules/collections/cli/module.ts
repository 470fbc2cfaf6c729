import { type ModuleCli, matching, type ProvableEntry } from '../../../cli/module.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isHash } from '../../../ledger/types/ids.ts';
import { parseProofFile } from '../client/proof.ts';
import { anchors } from '../rules/collection.ts';
import { verifyVersion } from './proof.ts';

export const collectionsCli: ModuleCli = {
  name: 'collections',
  commands: [
    { word: 'collection', after: 'kv', load: async () => (await import('./commands.ts')).registerCollection },
    { word: 'doc', after: 'collection', load: async () => (await import('./doc.ts')).registerDoc },
  ],
  hints: {
    UNKNOWN_COLLECTION: 'see quorate collection list',
    COLLECTION_EXISTS: 'choose another name',
    NOT_IN_COLLECTION: 'see quorate collection show; a new one must have your own member',
    NOT_CONFIRMED: 'a manager that the member has confirmed runs quorate collection confirm with that address',
    ALREADY_IN_COLLECTION: 'see quorate collection show',
    COLLECTION_SIZE: 'the last member cannot leave, and a full collection takes nobody',
    QUORUM_TOO_LARGE: 'give a lower one',
    TOO_MANY_COLLECTIONS: 'use prefixes of keys in a collection that exists',
    ALREADY_ANCHORED: 'nothing was done or paid again; quorate collection proof writes its proof',
  },
  provable: [
    {
      entry: anchors as ProvableEntry['entry'],
      parts: { account: matching(isAddress), version: matching(isHash) },
      command: 'quorate collection proof',
    },
  ],
  verify: verifyVersion,
  bundleIn: text => parseProofFile(text)?.bundle ?? null,
};
