/** Verifies proof bundles of either kind against a genesis, and returns what they prove. */

import { blockId, identify } from '../crypto/ids.ts';
import { leafHash, verifyInclusion } from '../crypto/merkle.ts';
import { hasValidSignatures } from '../crypto/signatures.ts';
import { verifyStateProof } from '../state/proof.ts';
import { type Bytes, equalBytes } from '../types/bytes.ts';
import { CERTIFICATE_RULES, type CertificateRule, isUnsigned } from '../types/certificate.ts';
import { type Codec, decode, encode } from '../types/codec.ts';
import { ruleIn } from '../types/epoch.ts';
import { err, ok, type Result } from '../types/errors.ts';
import type { Header, IdentifiedHeader } from '../types/header.ts';
import type { Hash } from '../types/ids.ts';
import { receipt as receiptCodec } from '../types/receipt.ts';
import { successionOf } from '../types/succession.ts';
import { leafOf } from '../types/transaction.ts';
import { headerFault } from '../types/work/header-rule.ts';
import { WORK_ENGINE } from '../types/work/params.ts';
import { chainWork } from '../types/work/seal.ts';
import {
  type Bundle,
  bundle,
  type Claim,
  isWorkBundle,
  PROOF_BYTES_MAX,
  type WorkBundle,
  workBundle,
} from './bundle.ts';
import { checkCertificates, checkNetwork, checkSetChanges } from './certificate-chain.ts';
import type { TrustedGenesis, WorkTerms } from './trusted-genesis.ts';
import type { CheckResult, ProofError, VerifiedProof } from './verdict.ts';

export interface ProofOptions {
  /** How many blocks must follow a block that is proven by work. By default as many as genesis says. */
  readonly leastDepth?: number;
  /** Whether the signatures of a transaction must be valid by the strict rule, as inside operations. */
  readonly isStrict?: boolean;
}

/**
 * Verifies a bundle against a genesis, without network or clock. Hashes are checked before signatures, so that a
 * damaged bundle costs little.
 *
 * Bundles are canonical: a second encoding of the same proof is refused. The only exception is that headers at the end
 * of a proof-of-work chain may be left out, which proves less.
 *
 * Ledgers use this to decide deals. What it accepts of certificates must therefore never change, like the rule of an
 * operation.
 */
export function verifyProof(
  bytes: Bytes,
  genesis: TrustedGenesis,
  options: ProofOptions = {},
): Result<VerifiedProof, ProofError> {
  if (bytes.length > PROOF_BYTES_MAX) return err({ code: 'PROOF_TOO_LARGE' });
  if (isWorkBundle(bytes)) {
    const proof = decodeCanonical(workBundle, bytes);
    return proof.ok ? verifyWorkBundle(proof.value, genesis, options) : proof;
  }
  const proof = decodeCanonical(bundle, bytes);
  return proof.ok ? verifyCertifiedBundle(proof.value, genesis, options) : proof;
}

function decodeCanonical<T>(codec: Codec<T>, bytes: Bytes): Result<T, ProofError> {
  const decoded = decode(codec, bytes);
  if (!decoded.ok) return err({ code: 'PROOF_MALFORMED', reason: decoded.error.reason });
  return equalBytes(encode(codec, decoded.value), bytes)
    ? decoded
    : err({ code: 'PROOF_MALFORMED', reason: 'not canonical' });
}

/** What must be true for a certified proof to be valid. `start` is what the proof begins with. */
const ASSUMPTIONS: Readonly<Record<CertificateRule['faultModel'], (start: string) => string>> = {
  byzantine: start =>
    `less than a third of the voting power of every validator set since ${start} has signed false statements, ` +
    'at any time',
  crash: start =>
    `crash-fault trust: no validator of any set since ${start} has ever signed a false statement; a single ` +
    'malicious one can make a forged proof possible',
};

function verifyCertifiedBundle(
  proof: Bundle,
  genesis: TrustedGenesis,
  options: ProofOptions,
): Result<VerifiedProof, ProofError> {
  if (genesis.work !== null) return err({ code: 'PROOF_OF_OTHER_ENGINE' });
  const rule = CERTIFICATE_RULES.get(genesis.engine);
  if (rule === undefined) return err({ code: 'PROOF_ENGINE_UNKNOWN' });
  const { header } = proof.target;
  const error =
    checkNetwork(proof, genesis) ??
    checkClaim(proof.claim, header) ??
    checkSetChanges(proof, genesis) ??
    checkCertificates(proof, genesis, rule) ??
    checkSignatures(proof.claim, options);
  if (error !== null) return err(error);
  const start = proof.changes[0] ?? proof.target;
  const succession = isUnsigned(start.certificate) ? successionOf(genesis.successions, blockId(start.header)) : null;
  // A proof is as weak as the weakest engine whose certificates it relies on.
  const later = proof.changes.map(({ epoch }) => ruleIn(epoch, rule));
  const rules = succession !== null && later.length > 0 ? later : [rule, ...later];
  const faultModel = rules.some(each => each.faultModel === 'crash') ? 'crash' : 'byzantine';
  const assume = ASSUMPTIONS[faultModel];
  const assumption =
    succession === null ? assume('genesis') : `${assume('the succession')}; and the members agreed on the succession`;
  const evidence = {
    finality: 'instant',
    faultModel,
    setChanges: proof.changes.length,
    succession,
  } as const;
  const engine = proof.changes.at(-1)?.epoch?.engine ?? genesis.engine;
  return ok({ ...commonResult(proof, header, genesis), engine, assumption, ...evidence });
}

const WORK_ASSUMPTION =
  'proof of work is never certain: anyone who spends as many hashes on another chain, now or later, can undo ' +
  'or forge this; compare the work and the block with what several members report';

/** Checks all headers from the first block on, by the rules of miners: their parents and their difficulty. */
function checkHeaders(headers: readonly Header[], { chainId }: TrustedGenesis, work: WorkTerms): CheckResult {
  if (headers.some(header => header.chainId !== chainId)) return { code: 'PROOF_OF_OTHER_CHAIN' };
  let parent: IdentifiedHeader = { id: blockId(work.origin), header: work.origin };
  if (headers[0]?.parent !== parent.id) return { code: 'PROOF_OF_OTHER_CHAIN' };
  for (const header of headers) {
    const block = { id: blockId(header), header };
    const reason = header.parent === parent.id ? headerFault(work.params, parent, block) : 'WRONG_PARENT';
    if (reason !== null) return { code: 'PROOF_WORK', height: parent.header.height + 1, reason };
    parent = block;
  }
  return null;
}

function verifyWorkBundle(
  proof: WorkBundle,
  genesis: TrustedGenesis,
  options: ProofOptions,
): Result<VerifiedProof, ProofError> {
  if (genesis.engine !== WORK_ENGINE) return err({ code: 'PROOF_OF_OTHER_ENGINE' });
  const { work } = genesis;
  if (work === null) return err({ code: 'PROOF_ENGINE_UNKNOWN' });
  const { headers, height, claim } = proof;
  const header = headers[height - 1];
  if (header === undefined) return err({ code: 'PROOF_ANCESTRY' });
  const depth = headers.length - height;
  const least = options.leastDepth ?? work.params.finalityDepth;
  const error = checkHeaders(headers, genesis, work) ?? checkClaim(claim, header) ?? checkSignatures(claim, options);
  if (error !== null) return err(error);
  if (depth < least) return err({ code: 'PROOF_TOO_SHALLOW', depth, least });
  const evidence = { finality: 'probabilistic', faultModel: 'none', depth, work: chainWork(headers.at(-1)!) } as const;
  return ok({ ...commonResult(proof, header, genesis), assumption: WORK_ASSUMPTION, ...evidence });
}

const commonResult = (
  { claim }: Bundle | WorkBundle,
  header: Header,
  { genesisId, chainId, engine }: TrustedGenesis,
): Pick<VerifiedProof, 'genesisId' | 'chainId' | 'engine' | 'block' | 'height' | 'time' | 'claim'> => ({
  genesisId,
  chainId,
  engine,
  block: blockId(header),
  height: header.height,
  time: header.time,
  claim: verifiedClaim(claim),
});

/** Checks that the claim is covered by the roots in the target's header. */
function checkClaim(claim: Claim, { chainId, transactionsRoot, receiptsRoot, stateRoot }: Header): CheckResult {
  if (claim.type === 'state')
    return verifyStateProof(stateRoot, claim.key, claim.value, claim.proof) ? null : { code: 'PROOF_STATE' };
  const { transaction, receipt, sides, transactionPath, receiptPath } = claim;
  const identified = identify(transaction);
  if (
    transaction.body.chainId !== chainId ||
    !leadsToRoot(transactionsRoot, leafHash(leafOf(identified)), sides, transactionPath)
  )
    return { code: 'PROOF_TRANSACTION' };
  const hasReceipt = leadsToRoot(receiptsRoot, leafHash(encode(receiptCodec, receipt)), sides, receiptPath);
  return hasReceipt && receipt.transaction === identified.id ? null : { code: 'PROOF_RECEIPT' };
}

/**
 * Returns whether `path` leads from the leaf to the root. The tree is treated as complete, where the sides are the bits
 * of the index.
 */
const leadsToRoot = (root: Hash, leaf: Hash, sides: number, path: readonly Hash[]): boolean =>
  verifyInclusion(root, leaf, { index: sides, size: 2 ** path.length, path });

/**
 * Verifies the signatures of a claimed transaction. A valid block contains only valid signatures, but as the claim
 * shows them, the verifier does not need to rely on that. Call {@link checkClaim} first: it checks the transaction id
 * that is used here.
 */
function checkSignatures(claim: Claim, { isStrict = false }: ProofOptions): CheckResult {
  if (claim.type !== 'transaction') return null;
  return hasValidSignatures(claim.transaction, claim.receipt.transaction, !isStrict)
    ? null
    : { code: 'PROOF_TRANSACTION' };
}

function verifiedClaim(claim: Claim): VerifiedProof['claim'] {
  if (claim.type === 'state') return { type: 'state', key: claim.key, value: claim.value };
  const { transaction, receipt } = claim;
  return { type: 'transaction', id: receipt.transaction, transaction, receipt };
}
