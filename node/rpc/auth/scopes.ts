/** What a caller of the API may do. No scope includes another. */
import type { Fault } from '../../../ledger/types/errors.ts';
import { fault } from '../../errors.ts';

export const SCOPES = ['read', 'submit', 'admin'] as const;
export type Scope = (typeof SCOPES)[number];

/** Returns a fault unless `needed` is among the scopes of a caller. */
export function scopeFault(scopes: readonly Scope[], needed: Scope): Fault | null {
  if (scopes.includes(needed)) return null;
  const hint =
    needed === 'admin'
      ? { hint: 'use a token with that scope; a node without tokens gives it to callers on its own machine' }
      : {};
  const message = `this needs the scope ${needed}, and the caller has ${scopes.join(' and ') || 'none'}`;
  return fault('AUTH_SCOPE_MISSING', message, { ...hint, data: { scope: needed } });
}
