/** Signs versions and proofs of access. */
import { publicKeyFor, type Signed, type SigningKey, withSignatureOf } from '../../../client/wallet/signing-key.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { ChainId, PublicKey } from '../../../ledger/types/ids.ts';
import { access, accessPayload, type Claim } from '../protocol/access.ts';
import { versionPayload } from '../protocol/versions.ts';
import type { Header, Version } from '../rules/version.ts';

export const signAccess = <K extends SigningKey>(chainId: ChainId, claim: Claim, key: K): Signed<K, Bytes> =>
  withSignatureOf(key, accessPayload(chainId, claim), signature =>
    encode(access, { claim, key: publicKeyFor(key), signature }),
  );

export const signVersion = <K extends SigningKey>(
  chainId: ChainId,
  header: Header,
  key: K,
  signer: PublicKey = publicKeyFor(key),
): Signed<K, Version> =>
  withSignatureOf(key, versionPayload(chainId, header), signature => ({ header, key: signer, signature }));
