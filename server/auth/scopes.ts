/** What a caller of the API may do. No scope includes another. */
import type { Fault } from '../../ledger/types/errors.ts';
import { fault } from '../errors.ts';

export const SCOPES = ['read', 'submit', 'admin'] as const;

/**
 * In place of `submit`, it lets a caller of the HTTP gateway send one kind of operation, as `submit:tokens.transfer`
 * does, or those of one module, as `submit:kv.*` does. It allows nothing on any other server.
 */
type KindScope = `submit:${string}`;
export type Scope = (typeof SCOPES)[number] | KindScope;

export const isKindScope = (text: string): text is KindScope => /^submit:[a-z]+\.([a-zA-Z]+|\*)$/.test(text);

/** Returns a fault unless a caller with these scopes may have the gateway sign an operation of this kind. */
export function kindFault(scopes: readonly Scope[], kind: string): Fault | null {
  if (scopes.includes('submit') || scopes.includes(`submit:${kind.split('.')[0]}.*`)) return null;
  return scopeFault(scopes, `submit:${kind}`);
}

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
