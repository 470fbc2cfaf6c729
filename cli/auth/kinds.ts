/** The kinds of operations that scopes of the gateway can name. */

import type { AskNode } from '../../client/module-tables.ts';
import { fetchKinds, findModule } from '../../client/reading/declarations.ts';
import { isOfInstalledModule, moduleNameOf } from '../../ledger/module/installed.ts';
import { operationsByKind } from '../../ledger/module/module.ts';
import { closestWord, didYouMean } from '../../ledger/types/support/edit-distance.ts';
import { isKindScope, type Scope } from '../../server/auth/scopes.ts';
import type { Context } from '../context.ts';
import { usageError } from '../fault.ts';
import { unlessDown } from '../ledger/nodes.ts';

const scopesFor = (kinds: readonly string[]): string[] => [
  ...new Set(kinds.flatMap(kind => [`submit:${kind}`, `submit:${moduleNameOf(kind)}.*`])),
];

const unknownAmong = (scopes: readonly Scope[], known: readonly string[]): Scope[] =>
  scopes.filter(scope => isKindScope(scope) && !known.includes(scope));

/** Returns null if no node tells: tokens are also issued where none can be reached, and before a module runs. */
async function installedKinds(call: AskNode, name: string): Promise<readonly string[] | null> {
  const found = await findModule(call, name);
  const kinds = found.ok && found.value !== null ? await fetchKinds(call, found.value, 'operation') : null;
  return kinds?.ok ? kinds.value : null;
}

/** Throws USAGE for a scope that would allow nothing, and warns of one that cannot be checked. */
export async function checkKindScopes(scopes: readonly Scope[], context: Context): Promise<void> {
  const kinds = [...operationsByKind(context.modules.rules).keys()];
  // The gateway takes long to load.
  if (unknownAmong(scopes, scopesFor(kinds)).length === 0) return;
  for (const { loadKinds } of context.modules.clis) if (loadKinds) kinds.push(...(await loadKinds()));
  const builtIn = scopesFor(kinds);
  for (const scope of unknownAmong(scopes, builtIn)) {
    const unknown = `the scope ${scope} names no kind of operation`;
    const module = moduleNameOf(scope.slice('submit:'.length));
    if (!isOfInstalledModule(module))
      throw usageError(unknown, didYouMean(scope, builtIn, 'docs/reference/modules/ lists the operations'));
    const installed = await installedKinds(unlessDown(context.rpc).call, module);
    if (installed === null) {
      const meant = closestWord(
        module,
        context.modules.rules.map(({ name }) => name),
      );
      if (meant !== null)
        throw usageError(unknown, `did you mean ${meant}? If ${module} is installed, give --rpc a node that has it`);
      context.output.warn(`${scope} is not checked, as no node tells of a module ${module}: give one in --rpc`);
    } else if (!scopesFor(installed).includes(scope))
      throw usageError(unknown, didYouMean(scope, scopesFor(installed), `quorate module show ${module} lists them`));
  }
}
