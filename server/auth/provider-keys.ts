/** The public keys of an OAuth 2 or OpenID Connect provider, from a file or from its JWKS URL. */
import { createPublicKey, type webcrypto } from 'node:crypto';
import { resolve } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import {
  createLocalJWKSet,
  createRemoteJWKSet,
  customFetch,
  decodeProtectedHeader,
  errors,
  type FetchImplementation,
  type JWTVerifyGetKey,
  type JWTVerifyOptions,
  type JWTVerifyResult,
  jwtVerify,
} from 'jose';
import { followChanges, type Watching, watch } from '../../client/follow-changes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { fault } from '../errors.ts';
import { invalidFile, readNamedFile } from './files.ts';
import { pemBlocks } from './pem.ts';

/** A token of an unknown key makes the node fetch the keys again, but not more often than this. */
const FETCH_PAUSE_MS = 2_000;
/** The longest pause that a provider can ask for. Its new keys do not count until then. */
const FETCH_PAUSE_MS_MAX = 60_000;
/** A provider tells nobody that it has withdrawn a key. */
const REFRESH_MS = 10_000;
/** How long the keys count while the provider is down. */
const FETCHED_KEYS_KEPT_MS = 5 * 60_000;

/** Rejects with an error of the library, or with AUTH_UNAVAILABLE. */
export type Verify = (token: string, options: JWTVerifyOptions) => Promise<JWTVerifyResult>;

export const isUrl = (source: string): boolean => /^https?:\/\//i.test(source);

/** `changed` is called when the keys have been replaced. */
export async function openProviderKeys(
  home: string,
  source: string,
  changed: () => void,
  watching: Watching,
): Promise<Verify> {
  if (isUrl(source)) return remoteKeys(new URL(source), changed, watching);
  let keys: JWTVerifyGetKey;
  function apply(text: string): void {
    keys = parseKeys(text);
    changed();
  }
  await watch(() => readNamedFile('auth.keys', resolve(home, source)), apply, watching);
  return (token, options) => verifyWithAny(token, keys, options);
}

/** Several keys fit a token that does not name one, and the library leaves it to its caller to try them. */
async function verifyWithAny(
  token: string,
  keys: JWTVerifyGetKey,
  options: JWTVerifyOptions,
): Promise<JWTVerifyResult> {
  try {
    return await jwtVerify(token, keys, options);
  } catch (error) {
    if (!(error instanceof errors.JWKSMultipleMatchingKeys)) throw error;
    for await (const key of error)
      try {
        return await jwtVerify(token, key, options);
      } catch (inner) {
        if (!(inner instanceof errors.JWSSignatureVerificationFailed)) throw inner;
      }
    throw new errors.JWSSignatureVerificationFailed();
  }
}

function parseKeys(text: string): JWTVerifyGetKey {
  try {
    if (text.includes('-----BEGIN ')) {
      const blocks = pemBlocks(text);
      if (blocks.length < text.match(/-----BEGIN /g)!.length) throw new Error('a key in it has no end');
      const keys = createLocalJWKSet({
        keys: blocks.map(pem => createPublicKey(pem).export({ format: 'jwk' })),
      } as never);
      // A PEM file does not say by which name the provider knows a key.
      return ({ kid: _, ...header }, token) => keys(header, token);
    }
    const parsed: webcrypto.JsonWebKey & { keys?: webcrypto.JsonWebKey[] } = JSON.parse(text);
    const keys = parsed.keys ?? [parsed];
    if (keys.length === 0) throw new Error('it has no key');
    for (const key of keys) createPublicKey({ key, format: 'jwk' });
    return createLocalJWKSet({ keys } as never);
  } catch (error) {
    const hint = 'give the public keys of the provider: a JWK set, a JWK, or a PEM file with keys or certificates';
    throw invalidFile('auth.keys', `the file cannot be used: ${(error as Error).message}`, hint);
  }
}

const unavailable = (): FaultError =>
  new FaultError(fault('AUTH_UNAVAILABLE', 'the keys of the provider of tokens cannot be fetched'));

const isOfToken = (error: unknown): boolean =>
  [errors.JWKSNoMatchingKey, errors.JWKSMultipleMatchingKeys, errors.JOSENotSupported].some(
    type => error instanceof type,
  );

function remoteKeys(url: URL, changed: () => void, { signal, onFault }: Watching): Verify {
  // The library pauses only after a fetch that has succeeded.
  let pausedUntil = 0;
  function pause(ms: number): void {
    pausedUntil = Math.max(pausedUntil, performance.now() + Math.min(ms, FETCH_PAUSE_MS_MAX));
  }

  const fetchUnlessPaused: FetchImplementation = async (address, init) => {
    if (performance.now() < pausedUntil) throw unavailable();
    const response = await fetch(address, init);
    if (response.status === 200) return response;
    pause(1_000 * Number(response.headers.get('retry-after')) || 0);
    await response.body?.cancel();
    throw new Error(`HTTP status ${response.status}`);
  };

  function rethrow(error: Error): never {
    if (error instanceof FaultError || isOfToken(error)) throw error;
    pause(FETCH_PAUSE_MS);
    const reason = (error.cause as NodeJS.ErrnoException | undefined)?.code ?? error.message;
    onFault(
      new FaultError({
        code: 'AUTH_UNAVAILABLE',
        message: `the keys at ${url.origin}${url.pathname} cannot be fetched: ${reason}`,
        hint: 'check auth.keys: it is the jwks_uri in /.well-known/openid-configuration of the provider',
      }),
    );
    throw unavailable();
  }

  const set = createRemoteJWKSet(url, {
    cooldownDuration: FETCH_PAUSE_MS,
    cacheMaxAge: FETCHED_KEYS_KEPT_MS,
    [customFetch]: fetchUnlessPaused,
  });
  // A fetch of `set` would begin its pause, in which tokens of a new key are refused.
  const probe = createRemoteJWKSet(url, { [customFetch]: fetchUnlessPaused });
  async function refresh(): Promise<unknown> {
    try {
      if (set.jwks() === undefined) return undefined;
      await probe.reload();
      if (!isDeepStrictEqual(probe.jwks(), set.jwks())) await set.reload();
    } catch {
      // That is reported once a token needs the keys.
    }
    return set.jwks();
  }
  followChanges(undefined, refresh, changed, { signal, onFault }, REFRESH_MS);
  const keys: JWTVerifyGetKey = (header, token) => set(header, token).catch(rethrow);
  return async (token, options) => {
    try {
      return await verifyWithAny(token, keys, options);
    } catch (error) {
      // Without a name, a new key shows only by a signature that none of the known ones has made.
      const mayBeNew = error instanceof errors.JWSSignatureVerificationFailed && !decodeProtectedHeader(token).kid;
      if (!mayBeNew || set.coolingDown) throw error;
      await set.reload().catch(rethrow);
      return await verifyWithAny(token, keys, options);
    }
  };
}
