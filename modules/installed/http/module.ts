import { joinPages } from '../../../client/reading/pages.ts';
import type { ModuleHttp } from '../../../gateways/http/module.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Scope } from '../../../server/auth/scopes.ts';
import { translator } from './operations.ts';
import { queryRoute } from './queries.ts';

const mayUse = (scopes: readonly Scope[], module: string): boolean =>
  scopes.some(scope => scope === 'read' || scope === 'submit' || scope.startsWith(`submit:${module}.`));

export const installedHttp: ModuleHttp = {
  routes: gateway => [queryRoute(gateway)],
  tags: { queries: 'What installed modules answer from their state.' },
  translator,
  async declared(ledger, scopes) {
    const { items } = unwrap(await joinPages(page => ledger.read('module_list', page, {})));
    return items.flatMap(({ name, active, declarations }) =>
      declarations && mayUse(scopes, name) ? { id: active!.hash, declarations } : [],
    );
  },
};
