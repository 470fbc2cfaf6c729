import type { Certificate } from '../../ledger/types/certificate.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { BlockId, Height, NodeId } from '../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../ledger/types/validator.ts';
import type { Log } from '../log/log.ts';

export interface ForgottenVotesPorts {
  /** The validator key of this node; null for an observer. */
  readonly self: NodeId | null;
  /**
   * Whether the validator started without a record of its votes. It then votes only once it can no longer contradict a
   * forgotten vote.
   */
  readonly hasWaited: boolean;
  /** false while the validator knows that it may have forgotten votes and waits until it cannot contradict them. */
  isVoting(): boolean;
  /** Whether the key is taken for one that has never voted. */
  isNew(): boolean;
  /**
   * Whether this node's log has contained the block, or may have. The block is not final here yet. True for each block
   * that the node has voted for since it started, and for all blocks up to the greatest height that the log had then:
   * the node may have lost some of those, for example because its database was deleted.
   */
  hasBlock(height: Height, block: BlockId): boolean;
  /** The record of votes is incomplete: delete it, so that the validator waits like one without a record. */
  discardVotes(): void;
  fatal(error: unknown): void;
  readonly log: Pick<Log, 'warn'>;
}

export interface ForgottenVotes {
  /**
   * Must be called with each certificate before its block becomes final, and with the validators that decided it. The
   * signatures must be verified, so that only the owner of the key can trigger this.
   */
  certified(certificate: Certificate, validators: ValidatorSet): void;
  /** The signer that has the key refuses a vote, because it contradicts what the key has signed. */
  refused(reason: string): void;
}

/**
 * Detects that this validator has forgotten votes: a certificate contains its vote for a block that it never had, or
 * its signer remembers a vote that contradicts the next one. A validator stores each block and vote before it signs. So
 * either `data/` is an older copy, even one from before the first start, or another process votes with the same key. In
 * both cases the validator could equivocate.
 *
 * The first time, the record of votes is discarded and the validator waits until it cannot contradict a forgotten vote.
 * If it has already done that, the key must be in use elsewhere, and the node stops.
 */
export function detectForgottenVotes(ports: ForgottenVotesPorts): ForgottenVotes {
  const { self, hasWaited, isVoting, isNew, hasBlock, log } = ports;
  let isDone = false;

  function discard(data: Readonly<Record<string, unknown>>, found: string): void {
    log.warn(
      data,
      `${found}: data/ is an old copy, or another process uses the same key; ` +
        'it does not vote until it can no longer contradict a forgotten vote: ' +
        'make sure that no other process uses this key',
    );
    ports.discardVotes();
  }

  return {
    certified({ height, block, signatures }, validators) {
      if (isDone || self === null) return;
      // A single validator has no other one to wait for. It may download its own blocks from observers.
      const isExpected = validators.length === 1 || hasBlock(height, block) || !isVoting();
      // Any vote of a key that looks new shows that the home is an old copy.
      const looksNew = isNew();
      if (isExpected && !looksNew) return;
      if (!signatures.some(({ index }) => validators[index]?.key === self)) return;
      isDone = true;
      if (hasWaited && !looksNew) ports.fatal(keyRunsElsewhere(height, block));
      else discard({ height, block }, 'this validator signed a block that its data does not know');
    },
    refused(reason) {
      if (isDone) return;
      isDone = true;
      if (hasWaited || self === null) ports.fatal(refusedAgain(reason));
      else discard({ reason }, 'the signer refuses a vote that contradicts an earlier one');
    },
  };
}

const refusedAgain = (reason: string): FaultError =>
  new FaultError({
    code: 'SIGNER_REFUSES',
    message: `the signer refuses a vote of this node: ${reason}`,
    hint:
      'find the other process that has used the signer or its key, and stop it: ' +
      'see "A signer that does not sign" in docs/recovery.md; ' +
      'if the node was started with --votes-lost, see "Lost votes" there',
  });

const keyRunsElsewhere = (height: Height, block: BlockId): FaultError =>
  new FaultError({
    code: 'KEY_RUNS_ELSEWHERE',
    message: `block ${height} has a vote of this validator that this node never cast: another process uses the same key`,
    hint:
      'find the other process that uses this key and stop one of the two; if there is none, ' +
      'the key is stolen: have the validator voted out',
    data: { height, block },
  });
