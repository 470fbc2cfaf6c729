/**
 * Verifies the signatures of consensus messages. The round changes of all validators carry the same prepares: with 128
 * validators, 11,000 copies of 128 signatures. So an attachment that equals its signer's last valid one is not verified
 * again.
 */
import type { Claim } from '../../consensus/certificate.ts';
import { type Bytes, equalBytes } from '../../ledger/types/bytes.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import { VALIDATORS_MAX } from '../../ledger/types/validator.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { Priority, SignatureClaim, Verifier } from '../signatures/verifier.ts';

const SIGNERS_MAX = 2 * VALIDATORS_MAX;

/**
 * Returns whether all claims are valid: that of the envelope, followed by those of the attachments. Null if the
 * verifier has refused them.
 */
export type MessageVerifier = (
  claims: readonly Claim[],
  priority: Priority,
  caller: CallerId,
) => Promise<boolean | null>;

/** A class, because an object literal with a getter is slow to create. */
class Attachment implements SignatureClaim {
  readonly key: NodeId;
  readonly message: Bytes;
  readonly signature: Bytes;
  /** Whether it was found to be valid already. That stays so when its signer's entry is replaced. */
  wasKnown = false;
  readonly #lastValid: ReadonlyMap<NodeId, SignatureClaim>;

  constructor({ signer, signed, signature }: Claim, lastValid: ReadonlyMap<NodeId, SignatureClaim>) {
    this.key = signer;
    this.message = signed;
    this.signature = signature;
    this.#lastValid = lastValid;
  }

  get isStale(): boolean {
    const last = this.#lastValid.get(this.key);
    if (last && equalBytes(last.signature, this.signature) && equalBytes(last.message, this.message))
      this.wasKnown = true;
    return this.wasKnown;
  }
}

export function createMessageVerifier(verifier: Pick<Verifier, 'verify'>): MessageVerifier {
  const lastValid = new Map<NodeId, SignatureClaim>();

  function remember({ key, message, signature }: Attachment): void {
    if (lastValid.size >= SIGNERS_MAX) lastValid.clear();
    // Copies, as a view would keep a whole buffer of the network in memory.
    lastValid.set(key, { key, message: new Uint8Array(message), signature: new Uint8Array(signature) });
  }

  return async (claims, priority, caller) => {
    const { signer: key, signed: message, signature } = claims[0]!;
    // Known ones are queued too, because the length of the queue is what bounds the memory of waiting messages.
    const attachments = claims.slice(1).map(claim => new Attachment(claim, lastValid));
    const verdicts = await verifier.verify([{ key, message, signature }, ...attachments], priority, caller);
    if (verdicts === null) return null;
    if (!verdicts[0] || !attachments.every((attachment, i) => attachment.wasKnown || verdicts[i + 1])) return false;
    for (const attachment of attachments) if (!attachment.wasKnown) remember(attachment);
    return true;
  };
}
