/** Checks bearer tokens: JSON Web Tokens (RFC 7519) with scopes, as in RFC 9068. */

import { createPublicKey } from 'node:crypto';
import { decodeJwt, errors, type JWTVerifyOptions, jwtVerify } from 'jose';
import { LRUCache } from 'lru-cache';
import { type Watching, watch } from '../../client/follow-changes.ts';
import { err, type Fault, FaultError, ok, type Result } from '../../ledger/types/errors.ts';
import type { Millis } from '../../ledger/types/ids.ts';
import { fault } from '../errors.ts';
import type { ServerSettings } from '../settings.ts';
import { isAccessToken, scopesOf } from './claims.ts';
import {
  LOCAL_ALGORITHM,
  LOCAL_AUDIENCE,
  LOCAL_ISSUER,
  loadAuthKey,
  namesIn,
  revokedDirectory,
  tokenId,
} from './local-tokens.ts';
import { openProviderKeys, type Verify } from './provider-keys.ts';
import type { Scope } from './scopes.ts';

/** How long a valid token is remembered. A signature takes longer to verify than most calls take. */
const VERIFIED_MS = 60_000;
const VERIFIED_TOKENS_MAX = 2_000;
/** How far the clock of a provider may be ahead, for a token that is valid from its creation. */
const NOT_BEFORE_TOLERANCE_S = 60;

export type Verdict = Result<readonly Scope[], Fault>;

export interface Tokens {
  /** The verdict on a token that was verified lately; null for any other. */
  recall(token: string): Verdict | null;
  verify(token: string): Promise<Verdict>;
}

interface Issuer extends JWTVerifyOptions {
  readonly verify: Verify;
}

interface Verified {
  readonly scopes: readonly Scope[];
  readonly expiresAt: Millis;
  readonly verifiedAt: Millis;
}

/** Returns null if the settings ask for no tokens. Throws the faults of the files that they name. */
export async function openTokens(
  home: string,
  settings: ServerSettings['auth'],
  watching: Watching,
): Promise<Tokens | null> {
  const verified = new LRUCache<string, Verified>({ max: VERIFIED_TOKENS_MAX });
  /** Counts the changes of keys and revocations, so that a verification that overlaps one is not remembered. */
  let changes = 0;
  function forgetAll(): void {
    changes++;
    verified.clear();
  }
  const issuers = await openIssuers(home, settings, forgetAll, watching);
  if (issuers.size === 0) return null;
  let revoked: ReadonlySet<string>;
  function setRevoked(ids: readonly string[]): void {
    revoked = new Set(ids);
    forgetAll();
  }
  await watch(() => namesIn(revokedDirectory(home)), setRevoked, watching);

  return {
    recall(token) {
      const known = verified.get(token);
      return known === undefined || performance.now() - known.verifiedAt > VERIFIED_MS ? null : unlessExpired(known);
    },
    async verify(token) {
      const before = changes;
      const checked = await verifySignedClaims(token, issuers);
      if (!checked.ok) return checked;
      if (revoked.has(tokenId(token))) return err(fault('AUTH_TOKEN_REVOKED', 'the token has been revoked'));
      if (changes === before) verified.set(token, checked.value);
      return unlessExpired(checked.value);
    },
  };
}

async function openIssuers(
  home: string,
  { local, keys, issuer, audience, algorithms }: ServerSettings['auth'],
  changed: () => void,
  watching: Watching,
): Promise<ReadonlyMap<string, Issuer>> {
  const issuers = new Map<string, Issuer>();
  if (local) {
    const key = createPublicKey(loadAuthKey(home));
    const verify: Verify = (token, options) => jwtVerify(token, key, options);
    issuers.set(LOCAL_ISSUER, { verify, audience: LOCAL_AUDIENCE, algorithms: [LOCAL_ALGORITHM] });
  }
  if (keys !== null) {
    const verify = await openProviderKeys(home, keys, changed, watching);
    issuers.set(issuer!, { verify, audience: audience!, algorithms: [...algorithms] });
  }
  return issuers;
}

async function verifySignedClaims(
  token: string,
  issuers: ReadonlyMap<string, Issuer>,
): Promise<Result<Verified, Fault>> {
  try {
    const issuer = issuers.get(decodeJwt(token).iss ?? '');
    if (issuer === undefined) return err(invalid('this node does not know its issuer'));
    const { verify, ...expected } = issuer;
    const options = { ...expected, requiredClaims: ['exp'], clockTolerance: NOT_BEFORE_TOLERANCE_S };
    const verified = await verify(token, options);
    if (!isAccessToken(verified)) return err(invalid('it is no access token, but an ID token or the like'));
    const { payload } = verified;
    return ok({ scopes: scopesOf(payload), expiresAt: payload.exp! * 1_000, verifiedAt: performance.now() });
  } catch (error) {
    return err(error instanceof FaultError ? error : faultOf(error));
  }
}

const expired = (): Fault => fault('AUTH_TOKEN_EXPIRED', 'the token has expired');
const invalid = (reason: string): Fault => fault('AUTH_TOKEN_INVALID', `the token is not valid: ${reason}`);

const unlessExpired = ({ scopes, expiresAt }: Verified): Verdict =>
  Date.now() < expiresAt ? ok(scopes) : err(expired());

const CLAIM_FAULTS: Readonly<Record<string, string>> = {
  aud: 'it is for another audience',
  exp: 'it has no time of expiry',
  nbf: 'its time has not begun',
};

/** Never with the library's message, which can quote the token. */
function faultOf(error: unknown): Fault {
  if (error instanceof errors.JWTExpired) return expired();
  if (error instanceof errors.JWTClaimValidationFailed) return invalid(CLAIM_FAULTS[error.claim] ?? 'a claim is wrong');
  if (error instanceof errors.JOSEAlgNotAllowed) return invalid('its algorithm is not allowed');
  const isMalformed = error instanceof errors.JWTInvalid || error instanceof errors.JWSInvalid;
  return invalid(isMalformed ? 'it is no JSON Web Token' : 'no key that this node trusts has signed it');
}
