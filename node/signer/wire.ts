/**
 * What a node and its signer send each other: frames, each a big-endian u32 length and that many bytes. The signer
 * begins with its public key. Then the node sends payloads to sign, and gets one answer for each, in the same order.
 */
import { transactionId, transactionSigningBytes } from '../../ledger/crypto/ids.ts';
import { type Bytes, concatBytes, fromUtf8, utf8 } from '../../ledger/types/bytes.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import { taggedBody, tagPrefix } from '../../ledger/types/domain-tags.ts';
import { err, ok, type Result } from '../../ledger/types/errors.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { type TransactionBody, transactionBody } from '../../ledger/types/transaction.ts';
import { KEY_USES, type KeyUse } from '../home/key-use.ts';
import { encodeFrames } from '../network/framing.ts';

/** Limit of a frame in both directions. The longest payload that a validator signs has about 350 bytes. */
export const FRAME_BYTES_MAX = 1_024;

export const TAKEN = 'another node is connected to the signer';

const DONE = Uint8Array.of(0);
const REFUSED = Uint8Array.of(1);

/** The answer with a signature or, at the start, with the public key. */
export const doneFrame = (value: Bytes): Bytes => encodeFrames([concatBytes(DONE, value)]);
export const refusalFrame = (reason: string): Bytes => encodeFrames([concatBytes(REFUSED, utf8(reason))]);

/** Reads an answer, which must have `length` bytes unless that is null or it is a refusal; null if it is malformed. */
export function readAnswer(frame: Bytes, length: number | null): Result<Bytes, string> | null {
  const value = frame.subarray(1);
  if (frame[0] === REFUSED[0]) return err(fromUtf8(value) ?? 'without a reason');
  return frame[0] === DONE[0] && value.length === (length ?? value.length) ? ok(value) : null;
}

/** Asks whether the key has voted. It looks like bytes to sign, so a signer that does not know it refuses or signs it. */
export const keyUseQuestion = (chainId: ChainId): Bytes => tagPrefix('quorate/signer/key-use/1', chainId);
export const keyUseFrame = (use: KeyUse): Bytes => doneFrame(Uint8Array.of(KEY_USES.indexOf(use)));
export const readKeyUse = (value: Bytes): KeyUse => (value.length === 1 && KEY_USES[value[0]!]) || 'unknown';

const DECLARATION_TAG = 'quorate/signer/declaration/1';

/** Asks for the signature of a transaction. It has the whole body, so that the signer sees what that does. */
export const declarationRequest = (body: TransactionBody): Bytes =>
  concatBytes(tagPrefix(DECLARATION_TAG, body.chainId), encode(transactionBody, body));

/** Returns null if the payload is no such request. */
export function readDeclarationRequest(chainId: ChainId, payload: Bytes): TransactionBody | null {
  const bytes = taggedBody(DECLARATION_TAG, chainId, payload);
  const body = bytes && decode(transactionBody, bytes);
  return body?.ok && body.value.chainId === chainId ? body.value : null;
}

export const signedBytesOf = (body: TransactionBody): Bytes =>
  transactionSigningBytes(body.chainId, transactionId(body));
