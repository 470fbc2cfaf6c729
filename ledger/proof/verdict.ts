/** The result of verifying a bundle: what it proves, or why it is invalid. */

import type { Bytes } from '../types/bytes.ts';
import type { CertificateRule } from '../types/certificate.ts';
import type { BlockId, ChainId, Hash, Height, Millis, TransactionId } from '../types/ids.ts';
import type { Receipt } from '../types/receipt.ts';
import type { SuccessionSummary } from '../types/succession.ts';
import type { Transaction } from '../types/transaction.ts';
import type { HeaderFault } from '../types/work/header-rule.ts';
import type { FinalityError } from './succession.ts';

export type VerifiedProof = Proved & (InstantFinality | ProbabilisticFinality);

interface Proved {
  /** Compare this with the genesis id that others know. Everything else follows from it, except for a succession. */
  readonly genesisId: Hash;
  readonly chainId: ChainId;
  /** The engine that decided the block. */
  readonly engine: string;
  /** What must be true for the proof to be valid. */
  readonly assumption: string;
  readonly block: BlockId;
  readonly height: Height;
  /** The block's time. */
  readonly time: Millis;
  readonly claim:
    | {
        readonly type: 'transaction';
        readonly id: TransactionId;
        readonly transaction: Transaction;
        readonly receipt: Receipt;
      }
    | { readonly type: 'state'; readonly key: string; readonly value: Bytes | null };
}

/** Validators have signed that the block is final. */
export interface InstantFinality {
  readonly finality: 'instant';
  /** `crash` if any engine on the way to the block tolerates only crashes. */
  readonly faultModel: CertificateRule['faultModel'];
  /**
   * Number of validator sets that the proof leads through after the genesis set, including the set that decided the
   * block.
   */
  readonly setChanges: number;
  /**
   * The last succession up to the block; null if there was none. It is accepted because genesis.json names it, not
   * because of signatures. Whoever writes that file can invent it, and everything that builds on it. Its id determines
   * the genesis and all blocks before it, so compare it with what others know.
   */
  readonly succession: SuccessionSummary | null;
}

/**
 * The block is part of a chain that took work to create. It stays there unless someone presents a chain with more work.
 */
export interface ProbabilisticFinality {
  readonly finality: 'probabilistic';
  readonly faultModel: 'none';
  /** Number of blocks on top of the block in the bundle. */
  readonly depth: number;
  /** Expected number of hashes for the whole chain, from the first block to the last one in the bundle. */
  readonly work: bigint;
}

/** Why a bundle proves nothing. Every reason is permanent. */
export type ProofError =
  /** `UNKNOWN_SUCCESSION`: the genesis.json that the verifier uses does not name this succession. */
  | FinalityError
  /** The block does not descend from the succession that genesis.json names: the network has abandoned its branch. */
  | { readonly code: 'SUCCESSION_DIFFERS' }
  /** Not a bundle of this version, or not in canonical encoding. */
  | { readonly code: 'PROOF_MALFORMED'; readonly reason: string }
  | { readonly code: 'PROOF_TOO_LARGE' }
  /** The bundle is of another network than the genesis. */
  | { readonly code: 'PROOF_OF_OTHER_CHAIN' }
  | { readonly code: 'PROOF_OF_OTHER_ENGINE' }
  /** The engine has no proofs for third parties, or the engine or one of its parameters in genesis is unknown. */
  | { readonly code: 'PROOF_ENGINE_UNKNOWN' }
  /** The block does not descend from this genesis, from these set changes, or from this chain of headers. */
  | { readonly code: 'PROOF_ANCESTRY' }
  /** The validator sets do not lead from the genesis set to the set that decided the block. */
  | { readonly code: 'PROOF_VALIDATORS' }
  /** A certificate has more signatures than necessary, or the bundle more validator sets. */
  | { readonly code: 'PROOF_NOT_MINIMAL' }
  /** A header does not follow from the previous one, or its block id does not meet the required difficulty. */
  | { readonly code: 'PROOF_WORK'; readonly height: Height; readonly reason: HeaderFault | 'WRONG_PARENT' }
  /** The block has fewer blocks on top of it than required. */
  | { readonly code: 'PROOF_TOO_SHALLOW'; readonly depth: number; readonly least: number }
  | { readonly code: 'PROOF_TRANSACTION' }
  | { readonly code: 'PROOF_RECEIPT' }
  | { readonly code: 'PROOF_STATE' };

export type CheckResult = ProofError | null;
