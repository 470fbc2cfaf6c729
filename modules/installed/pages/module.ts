import type { InstalledModule } from '../../../client/api.ts';
import {
  html,
  itemsOf,
  type ModulePages,
  NAMED_MAX,
  nameSearcher,
  type RpcCall,
  type Searcher,
} from '../../../explorer/module.ts';
import { moduleAccount } from '../rules/calls.ts';
import { bundleUrl, moduleLink, moduleUrl } from './links.ts';
import { bundle, entries, module, modules } from './modules.ts';
import { additionToTransaction, describeOperation, whyOnlySigned } from './transaction.ts';

const listed = async (call: RpcCall): Promise<readonly InstalledModule[]> =>
  itemsOf(await call('module_list', { limit: NAMED_MAX }));

const namesOf = ({ name, declarations }: InstalledModule): readonly string[] => [
  name,
  ...(declarations?.operations.map(({ kind }) => kind) ?? []),
  ...Object.keys(declarations?.events ?? {}),
];

const searcher: Searcher = {
  ...nameSearcher(84, async (call, hasName) =>
    (await listed(call))
      .filter(each => hasName(...namesOf(each)))
      .map(({ name }) => ({ to: moduleUrl(name), name, about: 'an installed module' })),
  ),
  words: /^module$/,
};

export const installedPages: ModulePages = {
  routes: { '/modules': modules, '/module/:name': module, '/module/:name/entries': entries, '/bundle/:hash': bundle },
  navigation: [{ rank: 54, name: 'Modules', to: '/modules' }],
  search: {
    searchers: [searcher],
    async addressOfHash(call, hash) {
      const isKnown = (await listed(call)).some(
        ({ active, scheduled }) => active?.hash === hash || scheduled?.hash === hash,
      );
      return isKnown ? bundleUrl(hash) : null;
    },
  },
  describe: describeOperation,
  outcome: ({ events }) => (whyOnlySigned(events) === null ? null : 'Signed'),
  remark({ events }) {
    const why = whyOnlySigned(events);
    return why === null ? null : html`<span class="doubt">${why}</span>`;
  },
  async keylessAccount(call, { address, member }) {
    const owner =
      member === null ? (await listed(call)).find(({ name }) => moduleAccount(name) === address) : undefined;
    if (owner === undefined) return null;
    const about = html`Only the rules of the module ${moduleLink(owner.name)} can spend these tokens.`;
    return { owner: `the module ${owner.name}`, about, signer: null };
  },
  additions: { transaction: additionToTransaction },
};
