import { type ModulePages, memberLink } from '../../../explorer/module.ts';
import { anchor } from './anchor.ts';
import { collection } from './collection.ts';
import { collections, collectionsOfMember } from './collections.ts';
import { collectionLink, versionLink } from './links.ts';
import { operations } from './operations.ts';
import { search } from './search.ts';

/** The explorer has no key, so it shows only what is on the ledger. */
export const collectionsPages: ModulePages = {
  routes: { '/collections': collections, '/collection/:name': collection, '/anchor/:version': anchor },
  navigation: [{ rank: 52, name: 'Collections', to: '/collections' }],
  search,
  operations,
  concern({ code, concerns }, _transaction, names) {
    if (code === 'NOT_IN_COLLECTION' || code === 'ALREADY_IN_COLLECTION') return memberLink(names, concerns);
    if (code === 'ALREADY_ANCHORED') return versionLink(concerns);
    return code === 'COLLECTION_EXISTS' || code === 'COLLECTION_SIZE' ? collectionLink(concerns) : null;
  },
  additions: { member: collectionsOfMember },
};
