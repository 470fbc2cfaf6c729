/** The access control lists that clients send. Gateways enforce them, but the ledger shows them and the data to all. */
import { utf8 } from '../../../../ledger/types/bytes.ts';
import type { Fault } from '../../../../ledger/types/errors.ts';
import {
  ACL_ENTRIES_MAX,
  type AclEntry,
  ALL_PERMISSIONS,
  ANYONE,
  IDENTITY_BYTES_MAX,
  PERMISSIONS,
} from '../../rules/tree.ts';

/** The scheme `auth` stands for the identities of the connection. Null if the list is not valid. */
export function aclOf(given: readonly AclEntry[], identities: readonly string[]): AclEntry[] | null {
  const entries = new Map<string, AclEntry>();
  for (const entry of given) {
    const named = entry.identity.startsWith('auth:') ? identities : [entry.identity];
    const isValid = (each: string): boolean =>
      each === ANYONE || (/^digest:[^:]*:[^:]+$/.test(each) && utf8(each).length <= IDENTITY_BYTES_MAX);
    if (named.length === 0 || !named.every(isValid)) return null;
    const permissions = entry.permissions & ALL_PERMISSIONS;
    for (const identity of named) entries.set(`${permissions} ${identity}`, { permissions, identity });
  }
  return entries.size === 0 || entries.size > ACL_ENTRIES_MAX ? null : [...entries.values()];
}

export const PUBLIC_ACL: Fault = {
  code: 'ACL_IS_PUBLIC',
  message:
    'a client was refused, as no ACL hides data from other members, and they would see the digest of its password',
  hint: 'use ACLs that let world:anyone read, and name nobody else; or accept that with --allow-public-acls',
};

export const hidesData = (acl: readonly AclEntry[]): boolean =>
  !acl.some(({ identity, permissions }) => identity === ANYONE && (permissions & PERMISSIONS.read) !== 0);

export const hasDigest = (acl: readonly AclEntry[]): boolean => acl.some(({ identity }) => identity !== ANYONE);
