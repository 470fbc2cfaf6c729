/**
 * The proof bundle (docs/protocol/proofs.md). It proves that a transaction was recorded, or what value a
 * state key had at some height, to anyone who trusts the genesis. No other trust is needed.
 */

import { PATH_MAX } from '../crypto/merkle.ts';
import { STATE_KEY_BYTES_MAX } from '../state/overlay.ts';
import { type StateProof, stateProof } from '../state/proof.ts';
import { type Bytes, equalBytes } from '../types/bytes.ts';
import { type Certificate, certificate } from '../types/certificate.ts';
import { bytes, type Codec, encode, flags, list, mapped, option, struct, text, uint, union } from '../types/codec.ts';
import type { Tag } from '../types/domain-tags.ts';
import { type Epoch, epoch } from '../types/epoch.ts';
import { type Header, header } from '../types/header.ts';
import { type Hash, type Height, hash, height } from '../types/ids.ts';
import { type Receipt, receipt } from '../types/receipt.ts';
import { type Transaction, transaction } from '../types/transaction.ts';
import { type ValidatorSet, validatorSet } from '../types/validator.ts';

const TAG = 'quorate/proof/1' satisfies Tag;
const WORK_TAG = 'quorate/work-proof/1' satisfies Tag;

/** Verifiers refuse larger bundles. It holds the largest receipt of any version of the rules. */
export const PROOF_BYTES_MAX = 64 * 1024 * 1024;
export const SET_CHANGES_MAX = 1_000;
/**
 * These headers take at most about 11 MB. With a value and its proof, and encoded in base64, this still fits into a
 * response of a node's API.
 */
export const WORK_HEADERS_MAX = 25_000;
export const STATE_VALUE_BYTES_MAX = 1024 * 1024;

/** A final block, with what proves that it is final. */
export interface FinalHeader {
  readonly header: Header;
  /** The header of the previous block, which contains the hash of the validator set that decided this one. */
  readonly parent: Header;
  readonly certificate: Certificate;
}

/** A final block that changes the validator set, or the engine. */
export interface SetChange extends FinalHeader {
  /**
   * The set that decided this block, if changes before it were skipped. Null if it is the set that the proof has
   * reached already.
   */
  readonly deciders: ValidatorSet | null;
  /** The set from the next height on. */
  readonly validators: ValidatorSet;
  /** The epoch of the next height. */
  readonly epoch: Epoch | null;
}

/** A set change with proof that its block is an ancestor of the target. */
export interface SetChangeProof extends SetChange {
  /** Path from this block to the target's history root. */
  readonly ancestry: readonly Hash[];
}

export type Claim =
  | {
      readonly type: 'transaction';
      readonly transaction: Transaction;
      readonly receipt: Receipt;
      /**
       * Bit i is set if the i-th sibling of either path is on the left. The claim contains this instead of the index
       * and the number of transactions, because the root does not commit to these, and several pairs of them would
       * match the same path.
       */
      readonly sides: number;
      /** From the leaf up. */
      readonly transactionPath: readonly Hash[];
      readonly receiptPath: readonly Hash[];
    }
  /** The value of `key` in the state after the block; null if there was none. */
  | { readonly type: 'state'; readonly key: string; readonly value: Bytes | null; readonly proof: StateProof };

/** Proves that a block is final to anyone who trusts the genesis. For engines with certificates. */
export interface FinalityProof {
  /** The engine in genesis. */
  readonly engine: string;
  /** Block 0. Its parent is the genesis id. */
  readonly origin: Header;
  /** Path from block 0 to the target's history root. */
  readonly ancestry: readonly Hash[];
  /**
   * From the genesis set to the set that decided the target, without any set appearing twice. If there was a succession
   * before the target, the last one comes first, and no changes before it are needed.
   */
  readonly changes: readonly SetChangeProof[];
  readonly target: FinalHeader;
}

/** A bundle of an engine with certificates. */
export interface Bundle extends FinalityProof {
  readonly tag: typeof TAG;
  readonly claim: Claim;
}

/** A bundle of proof of work. */
export interface WorkBundle {
  readonly tag: typeof WORK_TAG;
  /** Headers of the blocks from height 1 on, without gaps: up to the target, and all known ones on top of it. */
  readonly headers: readonly Header[];
  /** Height of the target. */
  readonly height: Height;
  readonly claim: Claim;
}

const path: Codec<readonly Hash[]> = list(hash, PATH_MAX);

const finalHeader = struct<FinalHeader>({ header, parent: header, certificate });

/** Which optional fields of a set change follow. Without an epoch, this is the encoding of an optional `deciders`. */
const optionalFields = flags(['deciders', 'epoch'] as const);

const setChange: Codec<SetChange> = {
  write(writer, value) {
    finalHeader.write(writer, value);
    optionalFields.write(
      writer,
      (['deciders', 'epoch'] as const).filter(field => value[field] !== null),
    );
    if (value.deciders !== null) validatorSet.write(writer, value.deciders);
    if (value.epoch !== null) epoch.write(writer, value.epoch);
    validatorSet.write(writer, value.validators);
  },
  read(reader) {
    const block = finalHeader.read(reader);
    const present = optionalFields.read(reader);
    return {
      ...block,
      deciders: present.includes('deciders') ? validatorSet.read(reader) : null,
      epoch: present.includes('epoch') ? epoch.read(reader) : null,
      validators: validatorSet.read(reader),
    };
  },
};

const setChangeProof: Codec<SetChangeProof> = {
  write(writer, value) {
    setChange.write(writer, value);
    path.write(writer, value.ancestry);
  },
  read: reader => ({ ...setChange.read(reader), ancestry: path.read(reader) }),
};

/** Set changes as in a bundle, but without a target, and therefore without their paths to it. */
export const setChanges: Codec<readonly SetChange[]> = list(setChange, SET_CHANGES_MAX);

const claim: Codec<Claim> = union({
  transaction: [1, struct({ transaction, receipt, sides: uint(), transactionPath: path, receiptPath: path })],
  state: [
    2,
    struct({ key: text(STATE_KEY_BYTES_MAX), value: option(bytes(STATE_VALUE_BYTES_MAX)), proof: stateProof }),
  ],
});

const tagOf = <T extends Tag>(tag: T): Codec<T> =>
  mapped(
    text(64, value => value === tag),
    () => tag,
    value => value,
  );

const finality = {
  engine: text(32),
  origin: header,
  ancestry: path,
  changes: list(setChangeProof, SET_CHANGES_MAX),
  target: finalHeader,
};

export const finalityProof: Codec<FinalityProof> = struct(finality);

export const bundle: Codec<Bundle> = struct({ tag: tagOf(TAG), ...finality, claim });

export const workBundle: Codec<WorkBundle> = struct({
  tag: tagOf(WORK_TAG),
  headers: list(header, WORK_HEADERS_MAX),
  height,
  claim,
});

const WORK_PREFIX = encode(tagOf(WORK_TAG), WORK_TAG);

/** Returns whether a bundle is a {@link WorkBundle}, by its tag. */
export const isWorkBundle = (encoded: Bytes): boolean =>
  equalBytes(encoded.subarray(0, WORK_PREFIX.length), WORK_PREFIX);
