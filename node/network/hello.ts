/**
 * The first message on a connection, sent by both nodes: the network, the engine, the height and, for a validator's
 * node, proof that it acts for that validator. The connection is closed unless genesis, engine and protocol version are
 * the same on both sides.
 */
import { sign, verify } from '#crypto';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import { decode, encode, fixed, option, struct, type TypeOf, text, uint } from '../../ledger/types/codec.ts';
import { taggedBody, tagPrefix } from '../../ledger/types/domain-tags.ts';
import { err, ok, type Result } from '../../ledger/types/errors.ts';
import { type ChainId, chainId, hash, height, type NodeId, type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import { SIGNATURE_BYTES } from '../../ledger/types/transaction.ts';
import { HELLO_BYTES_MAX } from '../limits.ts';

export const PROTOCOL_VERSION = 1;

export const binding = struct({ key: publicKey, signature: fixed(SIGNATURE_BYTES) });

export const hello = struct({
  protocolVersion: uint(),
  chainId,
  genesisId: hash,
  /** The engine's name in genesis. */
  engine: text(32),
  /** The sender's height. A hint that nothing proves. */
  height,
  /** The latest version of the ledger's rules that the sender's release knows. */
  rulesVersionMax: uint(),
  /** null if the node is an observer. */
  validator: option(binding),
});
export type Hello = TypeOf<typeof hello>;

/** The bytes that a validator key signs to authorise a node key: tag, chain id, node key. */
export const bindingPayload = (chain: ChainId, nodeKey: PublicKey): Bytes =>
  concatBytes(tagPrefix('quorate/hello/1', chain), encode(publicKey, nodeKey));

/** Whether these are the bytes of such an authorisation. Signing them promises nothing about votes. */
export const isBindingPayload = (chain: ChainId, payload: Bytes): boolean =>
  taggedBody('quorate/hello/1', chain, payload) !== null;

/**
 * The `validator` field of a hello: the signature by which the validator authorises the node with `nodeKey` to act for
 * it.
 */
export function validatorBinding(
  key: SecretKey,
  validator: NodeId,
  chain: ChainId,
  nodeKey: PublicKey,
): NonNullable<Hello['validator']> {
  return { key: validator, signature: sign(key, bindingPayload(chain, nodeKey)) };
}

export type HelloRefusal =
  'HELLO_MALFORMED' | 'PROTOCOL_MISMATCH' | 'GENESIS_MISMATCH' | 'ENGINE_MISMATCH' | 'VALIDATOR_BINDING_INVALID';

/**
 * Checks a hello. `from`: the sender's node key, as proved by the handshake. `own`: this node's hello, which it must
 * match.
 */
export function acceptHello(bytes: Bytes, from: PublicKey, own: Hello): Result<Hello, HelloRefusal> {
  if (bytes.length > HELLO_BYTES_MAX) return err('HELLO_MALFORMED');
  const decoded = decode(hello, bytes);
  if (!decoded.ok) return err(isOtherVersion(bytes) ? 'PROTOCOL_MISMATCH' : 'HELLO_MALFORMED');
  const received = decoded.value;
  if (received.protocolVersion !== own.protocolVersion) return err('PROTOCOL_MISMATCH');
  if (received.chainId !== own.chainId || received.genesisId !== own.genesisId) return err('GENESIS_MISMATCH');
  if (received.engine !== own.engine) return err('ENGINE_MISMATCH');
  if (received.validator) {
    const { key, signature } = received.validator;
    if (!verify(key, bindingPayload(received.chainId, from), signature)) return err('VALIDATOR_BINDING_INVALID');
  }
  return ok(received);
}

/**
 * Whether `bytes` are the hello of another protocol version. Its format may differ, but the version always comes first.
 */
function isOtherVersion(bytes: Bytes): boolean {
  const version = decode(uint(), bytes.subarray(0, Math.max(1, bytes.findIndex(byte => byte < 0x80) + 1)));
  return version.ok && version.value !== PROTOCOL_VERSION;
}
