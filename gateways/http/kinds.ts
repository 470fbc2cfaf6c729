/** The kinds of operations that scopes of the gateway can name. */
import { usageError } from '../../cli/fault.ts';
import { operationsByKind } from '../../ledger/module/module.ts';
import { didYouMean } from '../../ledger/types/support/edit-distance.ts';
import { MODULES } from '../../modules/rules.ts';
import { isKindScope, type Scope } from '../../node/rpc/auth/scopes.ts';

/** Not an operation of the ledger: the gateway makes an `evm.call` or `evm.callWithValue` of it. */
export const CALL_BY_NAME = 'evm.callByName';
export const PRIVATE_PUT = 'collections.put';
export const PRIVATE_DELETE = 'collections.delete';

/** Throws USAGE for a scope that would allow nothing. */
export function checkKindScopes(scopes: readonly Scope[]): void {
  const kinds = [...operationsByKind(MODULES).keys(), CALL_BY_NAME, PRIVATE_PUT, PRIVATE_DELETE];
  const known = [...new Set(kinds.flatMap(kind => [`submit:${kind}`, `submit:${kind.split('.')[0]}.*`]))];
  const unknown = scopes.find(scope => isKindScope(scope) && !known.includes(scope));
  if (unknown === undefined) return;
  const hint = didYouMean(unknown, known, 'docs/reference/modules/ lists the operations');
  throw usageError(`the scope ${unknown} names no kind of operation`, hint);
}
