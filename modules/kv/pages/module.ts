import { isEmptyList, type ModulePages, memberLink, renderResult } from '../../../explorer/module.ts';
import { key, keyProof } from './key.ts';
import { keys } from './keys.ts';
import { folderLink, keyLink } from './links.ts';
import { operations } from './operations.ts';
import { search } from './search.ts';

export const kvPages: ModulePages = {
  routes: { '/keys': keys, '/key': key, '/key/proof': keyProof },
  navigation: [{ rank: 50, name: 'Shared values', to: '/keys' }],
  search,
  operations,
  concern({ code, concerns }, _transaction, names) {
    if (code === 'UNKNOWN_KEY') return keyLink(concerns);
    return code === 'KEY_RESERVED' || code === 'KEY_HELD' ? memberLink(names, concerns) : null;
  },
  additions: {
    async member(call, member) {
      const folder = `${member}/`;
      const own = await call('kv_list', { prefix: folder, limit: 1 });
      return {
        facts: [['Shared values', renderResult(own, first => (isEmptyList(first) ? 'none' : folderLink(folder)))]],
      };
    },
  },
};
