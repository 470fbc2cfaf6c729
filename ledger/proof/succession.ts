/**
 * Blocks that are final without a quorum's signatures, because so many validators are permanently lost that the others
 * are no quorum. Instead of collecting signatures, every operator adds the id of such a block to genesis.json.
 */

import { verifyEach } from '#crypto';
import type { Crypto } from '../crypto/port.ts';
import { hasValidSignatures } from '../crypto/signatures.ts';
import type { ExecutionResult } from '../execute.ts';
import { succeed } from '../system/validators/succeed.ts';
import { identifyBlock } from '../transactions-root.ts';
import { block, type IdentifiedBlock } from '../types/block.ts';
import { type Certificate, type CertificateRule, isUnsigned } from '../types/certificate.ts';
import { decode } from '../types/codec.ts';
import { type Epoch, ruleIn } from '../types/epoch.ts';
import { err, ok, type Result } from '../types/errors.ts';
import type { Header, IdentifiedHeader } from '../types/header.ts';
import type { BlockId } from '../types/ids.ts';
import { type Succession, type SuccessionSummary, successionOf } from '../types/succession.ts';
import type { ValidatorSet } from '../types/validator.ts';
import { type CertificateError, verifyCertificate } from './certificate.ts';

/** The certificate of a succession block. It has no signatures, so there is only one for each block. */
export const unsignedCertificate = ({ id, header }: IdentifiedHeader, { phase }: CertificateRule): Certificate => ({
  height: header.height,
  block: id,
  view: 0,
  phase,
  signatures: [],
});

/** Decodes the block of a succession. Returns null if its id or height is not what the succession says. */
export function successionBlock({ height, block: id, encoded }: Succession): IdentifiedBlock | null {
  const decoded = decode(block, encoded);
  const identified = decoded.ok ? identifyBlock(decoded.value) : decoded;
  return identified.ok && identified.value.id === id && identified.value.header.height === height
    ? identified.value
    : null;
}

export type FinalityError = CertificateError | { readonly code: 'UNKNOWN_SUCCESSION'; readonly block: BlockId };

export interface FinalityRules {
  readonly validators: ValidatorSet;
  /** That of the engine in genesis. A succession has its phase in every epoch, which its proof need not show. */
  readonly rule: CertificateRule;
  /** The epoch of the block's height. */
  readonly epoch: Epoch | null;
  readonly successions: readonly SuccessionSummary[];
}

/**
 * Returns whether `certificate` makes the block final: either {@link verifyCertificate} accepts it, or it has no
 * signatures and the block is one of `successions`.
 */
export function verifyFinality(
  header: Header,
  id: BlockId,
  certificate: Certificate,
  { validators, rule: first, epoch, successions }: FinalityRules,
  verifyClaims: Crypto['verifyEach'] = verifyEach,
): Result<void, FinalityError> {
  const rule = isUnsigned(certificate) ? first : ruleIn(epoch, first);
  const certified = verifyCertificate(header, id, certificate, validators, rule, verifyClaims);
  const mayBeSuccession = isUnsigned(certificate) && certificate.view === 0;
  if (certified.ok || certified.error.code !== 'CERTIFICATE_QUORUM' || !mayBeSuccession) return certified;
  return successionOf(successions, id) === null ? err({ code: 'UNKNOWN_SUCCESSION', block: id }) : ok(undefined);
}

/**
 * Returns whether a block contains a single successful `validators.succeed` operation with valid signatures, and
 * nothing else. No quorum has agreed on the block or verified its signatures, so anything more in it would be recorded
 * without consent.
 */
export function isSuccession({ transactions, receipts }: ExecutionResult): boolean {
  const operations = transactions.flatMap(transaction => transaction.body.operations);
  if (operations.length !== 1 || operations[0]!.kind !== succeed.kind) return false;
  return receipts[0]!.succeeded && hasValidSignatures(transactions[0]!, transactions[0]!.id);
}
