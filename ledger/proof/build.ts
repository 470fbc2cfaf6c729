import { evenSpans, type Inclusion, inclusionProver } from '../crypto/merkle.ts';
import { proveState } from '../state/proof.ts';
import type { Tree } from '../state/tree.ts';
import { assert } from '../types/assert.ts';
import type { Bytes } from '../types/bytes.ts';
import type { CertificateRule } from '../types/certificate.ts';
import { encode, encodeList } from '../types/codec.ts';
import { ruleIn } from '../types/epoch.ts';
import type { Header } from '../types/header.ts';
import type { Hash, Height } from '../types/ids.ts';
import { type Receipt, receipt } from '../types/receipt.ts';
import { type IdentifiedTransaction, LEAF_BYTES, leavesOf } from '../types/transaction.ts';
import type { ValidatorSet } from '../types/validator.ts';
import {
  bundle,
  type Claim,
  type FinalHeader,
  type FinalityProof,
  type SetChange,
  type SetChangeProof,
  WORK_HEADERS_MAX,
  workBundle,
} from './bundle.ts';
import { minimalCertificate } from './certificate.ts';

/** Proves that a block is final, for any claim about the block. */
export interface FinalityEvidence {
  /** The engine in genesis, and its rule. */
  readonly engine: string;
  readonly rule: CertificateRule;
  /** The genesis set. */
  readonly validators: ValidatorSet;
  /** The header of block 0. */
  readonly origin: Header;
  /**
   * Returns the path of a block in the tree over the ids of the blocks below the target: `inclusionOf(height, …).path`.
   */
  readonly ancestry: (height: Height) => readonly Hash[];
  /**
   * The set changes that lead from the genesis set to the set that decided the target; see `findSkippingPath`. None if
   * the target is a succession, which is accepted for its id.
   */
  readonly changes: readonly SetChange[];
  /** The final block, at height 1 or above. Block 0 needs no proof, as anyone can compute it from genesis. */
  readonly target: FinalHeader;
}

/** Proves the work that protects a block, for any claim about the block. */
export interface WorkEvidence {
  /** Headers of the blocks from height 1 on, at most `WORK_HEADERS_MAX`: up to the target, and those on top of it. */
  readonly headers: readonly Header[];
  /** Height of the target. */
  readonly height: Height;
}

export type ChainEvidence = FinalityEvidence | WorkEvidence;

/** The Merkle trees of a block, which prove its transactions and receipts by index. */
export interface BlockTrees {
  transaction(index: number): Inclusion;
  receipt(index: number): Inclusion;
}

/** Hashes a whole block. The result serves any number of proofs, and does not keep the block. */
export function blockTrees(transactions: readonly IdentifiedTransaction[], receipts: readonly Receipt[]): BlockTrees {
  const { bytes, spans } = encodeList(receipt, receipts.length, receipts);
  return {
    transaction: inclusionProver(leavesOf(transactions), evenSpans(transactions.length, LEAF_BYTES)),
    receipt: inclusionProver(bytes, spans),
  };
}

/** A transaction with its receipt, and the index of both in their block. */
export interface RecordedTransaction {
  readonly transaction: IdentifiedTransaction;
  readonly receipt: Receipt;
  readonly index: number;
}

/** Returns a bundle that proves a transaction of the target, and its receipt. `trees` are those of the target. */
export function buildTransactionProof(
  evidence: ChainEvidence,
  trees: BlockTrees,
  { transaction: { body, signatures }, receipt: result, index }: RecordedTransaction,
): Bytes {
  const { size, path } = trees.transaction(index);
  return build(evidence, {
    type: 'transaction',
    transaction: { body, signatures },
    receipt: result,
    sides: sidesOf(index, size),
    transactionPath: path,
    receiptPath: trees.receipt(index).path,
  });
}

/**
 * Returns the `sides` of a {@link Claim}: for each sibling on the path from the leaf at `index` to the root of a tree
 * with `size` leaves, whether the node is the right one of the two.
 */
function sidesOf(index: number, size: number): number {
  let sides = 0;
  let bit = 1;
  let position = index;
  for (let width = size; width > 1; width = Math.ceil(width / 2)) {
    const isRight = position % 2 === 1;
    if (isRight) sides += bit;
    if (isRight || position + 1 < width) bit *= 2;
    position = Math.floor(position / 2);
  }
  return sides;
}

/**
 * Returns a bundle that proves the value of `key`, or that there is none. `tree` must be the state after the target.
 * `key` has at most `STATE_KEY_BYTES_MAX`.
 */
export function buildStateProof(evidence: ChainEvidence, tree: Tree, key: string): Bytes {
  return build(evidence, { type: 'state', key, value: tree.get(key), proof: proveState(tree, key) });
}

const build = (evidence: ChainEvidence, claim: Claim): Bytes =>
  'headers' in evidence
    ? buildWorkBundle(evidence, claim)
    : encode(bundle, { tag: 'quorate/proof/1', ...buildFinality(evidence), claim });

function buildWorkBundle({ headers, height }: WorkEvidence, claim: Claim): Bytes {
  assert(height > 0 && height <= headers.length && headers.length <= WORK_HEADERS_MAX, 'no such chain of headers');
  return encode(workBundle, { tag: 'quorate/work-proof/1', headers, height, claim });
}

/** Returns a minimal proof that the target is final and belongs to its chain. */
export function buildFinality(evidence: FinalityEvidence): FinalityProof {
  const { engine, rule, validators, origin, ancestry, changes, target } = evidence;
  assert(target.header.height > 0, 'block 0 needs no proof');
  const changeProofs: SetChangeProof[] = [];
  let currentSet = validators;
  let currentRule = rule;
  for (const change of changes) {
    const { deciders } = change;
    const certificate = minimalCertificate(
      change.certificate,
      deciders ?? currentSet,
      currentRule,
      deciders && currentSet,
    );
    changeProofs.push({ ...change, certificate, ancestry: ancestry(change.header.height) });
    currentSet = change.validators;
    currentRule = ruleIn(change.epoch, rule);
  }
  return {
    engine,
    origin,
    ancestry: ancestry(0),
    changes: changeProofs,
    target: { ...target, certificate: minimalCertificate(target.certificate, currentSet, currentRule) },
  };
}
