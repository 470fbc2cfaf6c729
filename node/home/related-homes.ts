/** Homes that accept the same tokens, as a standby and its primary do. A token has to be revoked in all of them. */
import { appendFileSync, cpSync, existsSync, mkdirSync, readFileSync } from 'node:fs';
import { dirname, join, relative, resolve } from 'node:path';
import { authKeyPath, issuedDirectory, revokedDirectory } from '../../server/auth/local-tokens.ts';
import { isUrl } from '../../server/auth/provider-keys.ts';
import type { Config, ConfigValues } from './config.ts';

/** A path on each line, relative to the home. */
const listPath = (home: string): string => join(home, 'auth', 'related', 'homes');

/**
 * Makes `target` admit the callers that `home` admits, and returns the settings for that. They name the files of
 * `home`: a copy would miss a renewed certificate, or an authority that was removed.
 */
export function inheritAccess(home: string, { auth, tls }: Config, target: string): Pick<ConfigValues, 'auth' | 'tls'> {
  if (auth.local) {
    mkdirSync(dirname(authKeyPath(target)), { recursive: true, mode: 0o700 });
    cpSync(authKeyPath(home), authKeyPath(target), { dereference: true });
  }
  for (const directoryOf of [issuedDirectory, revokedDirectory])
    if (existsSync(directoryOf(home)))
      cpSync(directoryOf(home), directoryOf(target), { recursive: true, dereference: true });
  const file = (path: string | null): string => (path === null ? '' : isUrl(path) ? path : resolve(home, path));
  return {
    auth: { ...auth, keys: file(auth.keys), issuer: auth.issuer ?? '', audience: auth.audience ?? '' },
    tls: { certificate: file(tls.certificate), key: file(tls.key), clientAuthorities: file(tls.clientAuthorities) },
  };
}

export function relateHomes(one: string, other: string): void {
  for (const [from, to] of [[one, other] as const, [other, one] as const]) {
    mkdirSync(dirname(listPath(from)), { recursive: true });
    appendFileSync(listPath(from), `${relative(from, to)}\n`, { flush: true });
  }
}

/** Returns `home` and all that are related to it, also those that have moved away. */
export function relatedHomes(home: string): string[] {
  const homes = new Set([resolve(home)]);
  for (const known of homes) {
    const lines = existsSync(listPath(known)) ? readFileSync(listPath(known), 'utf8').split('\n') : [];
    for (const line of lines) homes.add(resolve(known, line));
  }
  return [...homes];
}
