/**
 * Encodes and decodes signed consensus messages. An envelope contains the sender's validator key, the message in the
 * engine's encoding, and the signature over the payload that the engine defines. Opening an envelope does not verify
 * signatures.
 */
import type { Claim } from '../../consensus/certificate.ts';
import { ATTACHMENTS_UNVERIFIED, type ConsensusCore, type CoreModule } from '../../consensus/core.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { bytes, decode, encode, fixed, struct } from '../../ledger/types/codec.ts';
import { type ChainId, type NodeId, publicKey } from '../../ledger/types/ids.ts';
import { SIGNATURE_BYTES } from '../../ledger/types/transaction.ts';

export interface Opened<M> {
  readonly from: NodeId;
  readonly message: M;
  readonly signature: Bytes;
  /** The signatures to verify before the engine may handle the message. The first one is that of the envelope. */
  readonly claims: readonly Claim[];
  /** Whether the message has further signatures, which the engine does not need. It must not be relayed then. */
  readonly hasUnverified: boolean;
}

export interface Envelopes<M> {
  /** Returns the bytes that the sender of `message` signs. */
  signed(message: M): Bytes;
  /** Encodes `message` and its signature for the wire. */
  seal(message: M, from: NodeId, signature: Bytes): Bytes;
  /** Decodes an envelope. `malformed`: no honest peer sends it. `useless`: the engine does not need the message now. */
  open(wire: Bytes): Opened<M> | 'malformed' | 'useless';
}

export function createEnvelopes<M>(
  chainId: ChainId,
  module: CoreModule<M>,
  core: Pick<ConsensusCore<M>, 'claims'>,
): Envelopes<M> {
  const { messageBytesMax } = module.spec;
  const codec = struct({ from: publicKey, message: bytes(messageBytesMax), signature: fixed(SIGNATURE_BYTES) });
  return {
    signed: message => module.signed(chainId, message),
    seal: (message, from, signature) => encode(codec, { from, message: encode(module.codec, message), signature }),
    open(wire) {
      const outer = decode(codec, wire);
      if (!outer.ok) return 'malformed';
      const { from, signature } = outer.value;
      const inner = decode(module.codec, outer.value.message);
      if (!inner.ok) return 'malformed';
      const claims = core.claims(inner.value);
      if (claims === null) return 'useless';
      const own = { signer: from, signed: module.signed(chainId, inner.value), signature };
      const hasUnverified = claims === ATTACHMENTS_UNVERIFIED;
      return { from, message: inner.value, signature, claims: [own, ...claims], hasUnverified };
    },
  };
}
