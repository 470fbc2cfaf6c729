import { verify } from '#crypto';
import type { Bytes } from '../../types/bytes.ts';
import { BYZANTINE_COMMIT, votePayload } from '../../types/certificate.ts';
import { fixed, oneOf, struct, uint } from '../../types/codec.ts';
import type { Tag } from '../../types/domain-tags.ts';
import { type BlockId, type ChainId, type Height, hash, height, type NodeId, publicKey } from '../../types/ids.ts';
import { SIGNATURE_BYTES } from '../../types/transaction.ts';

/**
 * Domain tags of the statements about a block that can prove equivocation. An honest validator signs each at most once
 * for every (height, view).
 */
export const EVIDENCE_TAGS = {
  proposal: 'quorate/pbft/proposal/1',
  prepare: 'quorate/pbft/prepare/1',
  commit: BYZANTINE_COMMIT.tag,
} as const satisfies Record<string, Tag>;
export type EvidencePhase = keyof typeof EVIDENCE_TAGS;

/** On the wire, a phase is its index in this list. */
const PHASES: readonly EvidencePhase[] = ['proposal', 'prepare', 'commit'];

export interface SignedBlock {
  readonly block: BlockId;
  readonly signature: Bytes;
}

/** Two statements that one validator has signed for the same (height, view) and phase. */
export interface Equivocation {
  readonly offender: NodeId;
  readonly height: Height;
  readonly view: number;
  readonly phase: EvidencePhase;
  readonly first: SignedBlock;
  readonly second: SignedBlock;
}

const signedBlock = struct<SignedBlock>({ block: hash, signature: fixed(SIGNATURE_BYTES) });

export const equivocation = struct<Equivocation>({
  offender: publicKey,
  height,
  view: uint(2 ** 32 - 1),
  phase: oneOf(PHASES),
  first: signedBlock,
  second: signedBlock,
});

/** Returns whether the offender's key has signed both statements for this chain. */
export function verifyEquivocation(
  chainId: ChainId,
  { offender, height, view, phase, first, second }: Equivocation,
): boolean {
  return [first, second].every(({ block, signature }) =>
    verify(offender, votePayload(EVIDENCE_TAGS[phase], chainId, height, view, block), signature),
  );
}
