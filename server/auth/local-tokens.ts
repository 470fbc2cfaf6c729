/**
 * Tokens without a provider. They are signed with `keys/auth.key`. `auth/issued/` has a record of each, and
 * `auth/revoked/` an empty file for each token that has been ended, also those of a provider.
 */

import { createPublicKey, hash, type KeyObject, randomUUID } from 'node:crypto';
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { compactVerify } from 'jose/jws/compact/verify';
import { SignJWT } from 'jose/jwt/sign';
import { opensslKeyOf } from '../../ledger/crypto/native.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { loadKey } from '../key-file.ts';
import type { Scope } from './scopes.ts';

export const LOCAL_ISSUER = 'urn:quorate:local';
export const LOCAL_AUDIENCE = 'quorate';
export const LOCAL_ALGORITHM = 'EdDSA';

export const authKeyPath = (home: string): string => join(home, 'keys', 'auth.key');
export const issuedDirectory = (home: string): string => join(home, 'auth', 'issued');
export const revokedDirectory = (home: string): string => join(home, 'auth', 'revoked');

/** Throws the faults of `loadKey`. */
export const loadAuthKey = (home: string): KeyObject => opensslKeyOf(loadKey(authKeyPath(home)));

/** Names a token without giving it away. It leaves out the signature, of which a token can have several valid forms. */
export const tokenId = (token: string): string => hash('sha256', token.slice(0, token.lastIndexOf('.'))).slice(0, 24);

export interface Grant {
  readonly subject: string;
  readonly scopes: readonly Scope[];
  readonly expiresAt: Millis;
}

export const signToken = (key: KeyObject, { subject, scopes, expiresAt }: Grant): Promise<string> =>
  new SignJWT({ scope: scopes.join(' ') })
    .setProtectedHeader({ alg: LOCAL_ALGORITHM, typ: 'at+jwt' })
    .setIssuer(LOCAL_ISSUER)
    .setAudience(LOCAL_AUDIENCE)
    .setSubject(subject)
    .setJti(randomUUID())
    .setIssuedAt()
    .setExpirationTime(Math.ceil(expiresAt / 1_000))
    .sign(key);

/** Whether a token is signed with the key of this home. */
export const isOwnToken = (home: string, token: string): Promise<boolean> =>
  compactVerify(token, createPublicKey(loadAuthKey(home))).then(
    () => true,
    () => false,
  );

export const namesLocalIssuer = (token: string): boolean =>
  Buffer.from(token.split('.')[1] ?? '', 'base64url').includes(`"iss":"${LOCAL_ISSUER}"`);

/** The names in a directory, in order; none if it does not exist. */
export const namesIn = (directory: string): Promise<string[]> =>
  readdir(directory).then(
    names => names.sort(),
    (error: NodeJS.ErrnoException) => (error.code === 'ENOENT' ? [] : Promise.reject(error)),
  );
