/** Verification of finality proofs by certificates, from the genesis set to the set that decided the block. */

import { blockId, historyLeaf, validatorSetHash } from '../crypto/ids.ts';
import { verifyInclusion } from '../crypto/merkle.ts';
import { type CertificateRule, isUnsigned } from '../types/certificate.ts';
import { type Epoch, isSameEpoch, ruleIn } from '../types/epoch.ts';
import type { Header } from '../types/header.ts';
import type { Hash, Height } from '../types/ids.ts';
import { isSuccessorSet, successionOf } from '../types/succession.ts';
import type { ValidatorSet } from '../types/validator.ts';
import type { FinalHeader, FinalityProof, SetChange } from './bundle.ts';
import { hasMajorityOf, isMinimal } from './certificate.ts';
import { type FinalityRules, verifyFinality } from './succession.ts';
import type { TrustedGenesis } from './trusted-genesis.ts';
import type { CheckResult } from './verdict.ts';

/** Checks that the target is final on this genesis, whose engine has this `rule`. */
export const checkFinality = (proof: FinalityProof, genesis: TrustedGenesis, rule: CertificateRule): CheckResult =>
  checkNetwork(proof, genesis) ?? checkSetChanges(proof, genesis) ?? checkCertificates(proof, genesis, rule);

/**
 * Returns whether a finality proof could begin with these set changes, which must be at least one. Only the first may
 * be a succession, so that the result depends on no other, even if one is listed with a false height.
 */
export const isValidPath = (changes: readonly SetChange[], genesis: TrustedGenesis, rule: CertificateRule): boolean =>
  changes.length > 0 &&
  changes.slice(1).every(change => !isUnsigned(change.certificate)) &&
  changes.every(({ parent, header }) => parent.chainId === genesis.chainId && header.chainId === genesis.chainId) &&
  checkSuccession(changes[0]!, changes.at(-1)!.header.height, genesis) === null &&
  reachedSet(changes[0]!, changes, genesis) !== null &&
  checkChangeCertificates(changes, genesis, rule) === null;

/** Checks that the proof is of this network and that its target descends from this genesis. */
export function checkNetwork(
  { engine, origin, ancestry, changes, target }: FinalityProof,
  genesis: TrustedGenesis,
): CheckResult {
  const headers = [origin, ...[...changes, target].flatMap(certified => [certified.parent, certified.header])];
  if (headers.some(header => header.chainId !== genesis.chainId)) return { code: 'PROOF_OF_OTHER_CHAIN' };
  if (origin.height !== 0 || origin.parent !== genesis.genesisId) return { code: 'PROOF_OF_OTHER_CHAIN' };
  if (engine !== genesis.engine) return { code: 'PROOF_OF_OTHER_ENGINE' };
  const error = checkSuccession(changes[0] ?? target, target.header.height, genesis);
  if (error !== null) return error;
  const ancestors = [{ header: origin, ancestry }, ...changes];
  return ancestors.every(ancestor => isAncestor(ancestor, target.header)) ? null : { code: 'PROOF_ANCESTRY' };
}

/**
 * Checks that the proof begins with the last succession that genesis.json names for the target or a block below it, if
 * there is one. Otherwise the target could be on a branch of the validators that were left out.
 */
function checkSuccession(
  { header, certificate }: FinalHeader,
  height: Height,
  { successions }: TrustedGenesis,
): CheckResult {
  const last = successions.findLast(succession => succession.height <= height);
  const start = isUnsigned(certificate) ? blockId(header) : undefined;
  if (start === last?.block) return null;
  const isUnknown = start !== undefined && !successions.some(succession => succession.height === header.height);
  return isUnknown ? { code: 'UNKNOWN_SUCCESSION', block: start } : { code: 'SUCCESSION_DIFFERS' };
}

const isAncestor = (block: { readonly header: Header; readonly ancestry: readonly Hash[] }, target: Header): boolean =>
  verifyInclusion(target.historyRoot, historyLeaf(blockId(block.header)), {
    index: block.header.height,
    size: target.height,
    path: block.ancestry,
  });

/**
 * Checks that the headers name each validator set, that no set appears twice, and that the last set decided the target.
 */
export function checkSetChanges({ origin, changes, target }: FinalityProof, genesis: TrustedGenesis): CheckResult {
  const { parent, header } = target;
  const isValid =
    origin.nextValidatorsHash === validatorSetHash(genesis.chainId, genesis.validators) &&
    parent.nextValidatorsHash === reachedSet(changes[0] ?? target, changes, genesis) &&
    follows(header, parent) &&
    header.height > (changes.at(-1)?.header.height ?? 0);
  return isValid ? null : { code: 'PROOF_VALIDATORS' };
}

/**
 * Returns the hash of the set to which the changes lead, in a proof that begins with the block `first`. Returns null if
 * the headers do not name each set, or a set appears twice.
 */
function reachedSet(
  first: FinalHeader,
  changes: readonly SetChange[],
  { chainId, validators }: TrustedGenesis,
): Hash | null {
  const genesisHash = validatorSetHash(chainId, validators);
  // The id of a succession determines all blocks before it, so the sets that decided them need no proof.
  const isSuccession = isUnsigned(first.certificate);
  let currentHash = isSuccession ? first.parent.nextValidatorsHash : genesisHash;
  const seen = new Set(isSuccession ? [] : [genesisHash]);
  let height = 0;
  let currentEpoch: Epoch | null = null;
  for (const { parent, header, deciders, validators: next, epoch } of changes) {
    if (deciders !== null) {
      // In the epoch that the proof has reached, so that it cannot skip a change of the engine.
      currentHash = validatorSetHash(chainId, deciders, currentEpoch);
      if (seen.has(currentHash)) return null;
    }
    if (!follows(header, parent) || parent.nextValidatorsHash !== currentHash || header.height <= height) return null;
    currentHash = validatorSetHash(chainId, next, epoch);
    if (header.nextValidatorsHash !== currentHash || seen.has(currentHash)) return null;
    seen.add(currentHash);
    height = header.height;
    currentEpoch = epoch;
  }
  return currentHash;
}

const follows = (header: Header, parent: Header): boolean =>
  header.height === parent.height + 1 && header.parent === blockId(parent);

export const checkCertificates = (
  { changes, target }: FinalityProof,
  genesis: TrustedGenesis,
  rule: CertificateRule,
): CheckResult =>
  checkChangeCertificates(changes, genesis, rule) ??
  checkCertificate(target, null, {
    validators: (changes.at(-1) ?? genesis).validators,
    rule,
    epoch: changes.at(-1)?.epoch ?? null,
    successions: genesis.successions,
  });

function checkChangeCertificates(
  changes: readonly SetChange[],
  genesis: TrustedGenesis,
  rule: CertificateRule,
): CheckResult {
  const { successions } = genesis;
  let currentSet = genesis.validators;
  let previousSet: ValidatorSet | null = null;
  let epoch: Epoch | null = null;
  for (const change of changes) {
    const { certificate, deciders } = change;
    const rules = { validators: deciders ?? currentSet, rule, epoch, successions };
    const error = checkCertificate(change, deciders && currentSet, rules);
    if (error !== null) return error;
    const succession = successionOf(successions, blockId(change.header));
    const keys = change.validators.map(validator => validator.key);
    // Operators agreed to the validators that genesis.json lists next to the block id, so these must match.
    if (succession && !isSuccessorSet(succession.validators, keys)) return { code: 'PROOF_VALIDATORS' };
    // The previous set could have vouched for this change directly, so the change before it was not needed.
    if (deciders && previousSet && hasMajorityOf(previousSet, certificate, deciders))
      return { code: 'PROOF_NOT_MINIMAL' };
    previousSet = succession || !isSameEpoch(epoch, change.epoch) ? null : currentSet;
    currentSet = change.validators;
    epoch = change.epoch;
  }
  return null;
}

/**
 * Checks that a quorum of the deciders has signed the block and, if `known` is given, also a majority of that set,
 * which thereby vouches for them.
 */
function checkCertificate(
  { header, certificate }: FinalHeader,
  known: ValidatorSet | null,
  rules: FinalityRules,
): CheckResult {
  const { validators: deciders } = rules;
  const rule = ruleIn(rules.epoch, rules.rule);
  const result = verifyFinality(header, blockId(header), certificate, rules);
  if (!result.ok) return result.error;
  if (known && !hasMajorityOf(known, certificate, deciders)) return { code: 'PROOF_VALIDATORS' };
  return isMinimal(certificate, deciders, rule, known) ? null : { code: 'PROOF_NOT_MINIMAL' };
}
