/** Makes a proof of one ledger fit into an operation on another: docs/decisions/deals.md. */

import type { Rpc } from '../../../client/rpc/rpc.ts';
import { blockId } from '../../../ledger/crypto/ids.ts';
import { type Bundle, bundle, type SetChange, type SetChangeProof, setChanges } from '../../../ledger/proof/bundle.ts';
import { CHECKPOINTS_SINCE, CONFIG_VOTED } from '../../../ledger/rules-version.ts';
import { CERTIFICATE_RULES, isUnsigned } from '../../../ledger/types/certificate.ts';
import { decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { areAllowedUnder, checkpoints, REMOTE_PROOF_BYTES_MAX, type RemoteProof } from '../rules/remote-ledgers.ts';

/** Bytes of a transaction besides its proof: enough for the other fields and a dozen signatures. */
const OVERHEAD_BYTES = 2 * 1024;
/**
 * A checkpoint is due when set changes fill this share of the maximum size of a proof. In a bundle, their Merkle paths
 * can more than double that, and the claim must fit too.
 */
const CHECKPOINT_SHARE = 1 / 4;

export interface FittedProof {
  /** If true, `remote` is the payload of a `deals.checkpoint` that must be recorded first. */
  readonly isCheckpoint: boolean;
  readonly remote: RemoteProof;
}

/**
 * Returns a proof as the ledger of `recipient` can accept it: as it is, or from a checkpoint on. If a checkpoint is
 * missing there, returns that instead: record it and call this again. `whole` must have a bundle that decodes.
 *
 * Throws the fault of the node, REMOTE_ENGINE_CHANGED or REMOTE_PROOF_TOO_LARGE.
 */
export async function fitProof(whole: RemoteProof, recipient: Rpc): Promise<FittedProof> {
  const { chainId, rulesVersion, limits } = unwrap(await recipient.call('chain_getStatus', {}));
  const bytesMax = Math.min(REMOTE_PROOF_BYTES_MAX, limits.transactionBytesMax - OVERHEAD_BYTES);
  const { ledger, proof } = whole;
  const decoded = decodeTrusted(bundle, proof);
  if (!areAllowedUnder(decoded.changes, rulesVersion))
    throw new FaultError({
      code: 'REMOTE_ENGINE_CHANGED',
      message: `${ledger} has changed its engine, and ${chainId} follows rules that cannot verify its proofs since`,
      hint:
        `try again once the validators of ${chainId} have adopted version ${CONFIG_VOTED} of the rules: ` +
        'see "New rules" in docs/operations.md',
      data: { ledger },
    });
  if (proof.length <= bytesMax) return { isCheckpoint: false, remote: whole };
  const { segments, rest } = splitAtCheckpoints(decoded, CHECKPOINT_SHARE * bytesMax);
  const shortened = encode(bundle, { ...decoded, changes: rest });
  // With fewer signatures it may still fit.
  const limitBytes = Math.min(REMOTE_PROOF_BYTES_MAX, limits.transactionBytesMax);
  const isShortEnough = shortened.length <= limitBytes;
  if (!isShortEnough || rulesVersion < CHECKPOINTS_SINCE) {
    if (proof.length <= limitBytes) return { isCheckpoint: false, remote: whole };
    throw new FaultError({
      code: 'REMOTE_PROOF_TOO_LARGE',
      message: `a proof of ${ledger} has ${proof.length} bytes, but ${chainId} accepts at most ${bytesMax}`,
      hint: isShortEnough
        ? `try again once the validators of ${chainId} have adopted version ${CHECKPOINTS_SINCE} of the rules: ` +
          'see "New rules" in docs/operations.md'
        : 'ask another node; if a long transaction has opened the deal, call it off and offer it again',
      data: { ledger },
    });
  }
  let next = segments.length;
  while (next > 0 && !(await hasCheckpoint(recipient, decoded, segments[next - 1]!.at(-1)!))) next--;
  const missing = segments[next];
  return missing
    ? { isCheckpoint: true, remote: { ledger, proof: encode(setChanges, missing) } }
    : { isCheckpoint: false, remote: { ledger, proof: shortened } };
}

/**
 * Each segment ends with a checkpoint, with which the next one or the rest begins. The division does not depend on the
 * target, so that later proofs and other clients use the same checkpoints.
 */
function splitAtCheckpoints(
  { engine, changes }: Bundle,
  intervalBytes: number,
): { segments: SetChangeProof[][]; rest: SetChangeProof[] } {
  const { phase } = CERTIFICATE_RULES.get(engine)!;
  const segments: SetChangeProof[][] = [];
  let rest: SetChangeProof[] = [];
  let bytes = 0;
  for (const change of changes) {
    rest.push(change);
    bytes += encode(setChanges, [change]).length;
    if (bytes < intervalBytes) continue;
    segments.push(rest);
    rest = [{ ...change, deciders: null, certificate: { ...change.certificate, view: 0, phase, signatures: [] } }];
    bytes = 0;
  }
  return { segments, rest };
}

async function hasCheckpoint(rpc: Rpc, { origin, changes: [first] }: Bundle, { header }: SetChange): Promise<boolean> {
  const succession = first && isUnsigned(first.certificate) ? blockId(first.header) : null;
  const key = checkpoints.path({ genesisId: origin.parent, succession, block: blockId(header) });
  return unwrap(await rpc.call('state_get', { key })).value !== null;
}
