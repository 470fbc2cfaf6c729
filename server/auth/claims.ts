/** Reads what a verified token allows. Few providers follow RFC 9068, so each has its own signs. */
import type { JWTPayload, JWTVerifyResult } from 'jose';
import { isKindScope, SCOPES, type Scope } from './scopes.ts';

/** The claim `typ` of Keycloak's tokens that are not for calls. */
const OTHER_TYPES: readonly unknown[] = ['ID', 'Refresh', 'Offline', 'Logout'];

/** An ID token is signed with the same key, and is known to every application to which a person signs in. */
export function isAccessToken({ protectedHeader, payload }: JWTVerifyResult): boolean {
  const { typ, token_use: use, scp, nonce, at_hash: accessHash, c_hash: codeHash } = payload;
  const type = protectedHeader.typ?.toLowerCase().replace(/^application\//, '');
  if (OTHER_TYPES.includes(typ) || use === 'id' || type?.startsWith('id')) return false;
  if (type === 'at+jwt' || typ === 'Bearer' || use === 'access') return true;
  // Some providers that write `scp` copy the nonce into their access tokens.
  return (accessHash ?? codeHash) === undefined && (nonce === undefined || scp !== undefined);
}

/** Entra writes `roles` into the ID tokens of people too. Those are addressed to the client that has asked for them. */
function isOfService({ idtyp, sub, oid, aud, azp, appid }: JWTPayload): boolean {
  const client = azp ?? appid;
  return idtyp === undefined
    ? sub === oid || (client !== undefined && ![aud].flat().includes(String(client)))
    : idtyp === 'app';
}

/** Providers write `scope` or `scp`, as a list or with spaces. Entra writes `roles` for a service. */
export function scopesOf(claims: JWTPayload): readonly Scope[] {
  const { scope, scp, roles } = claims;
  const granted = (scope ?? scp) === undefined && isOfService(claims) ? [roles] : [scope, scp];
  const named = granted.flat().flatMap(value => (typeof value === 'string' ? value.split(' ') : []));
  return [...SCOPES.filter(known => named.includes(known)), ...new Set(named.filter(isKindScope))];
}
