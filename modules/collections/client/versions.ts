/** Sends versions to a node, and checks those that it returns. */

import type { PrivateVersion } from '../../../client/api.ts';
import { toBase64 } from '../../../client/transactions/transaction-file.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Bytes, concatBytes, EMPTY } from '../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../ledger/types/codec.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash, Millis } from '../../../ledger/types/ids.ts';
import { BYTES_PER_MS_MIN, isPurge, isSigned, mayWrite, PART_BYTES } from '../protocol/versions.ts';
import { version as codec, idOf, isBodyOf, type Kind, SALT_BYTES, type Version } from '../rules/version.ts';
import { badAnswer, type ReplicaNode } from './replica-node.ts';

/** The node waits this long for other members, and longer by the time that a slow link takes for the body. */
export const QUORUM_WAIT_MS = 20_000;

/** A version without its value. */
export interface VersionInfo {
  readonly id: Hash;
  readonly key: string;
  readonly kind: Kind;
  readonly author: Address;
  readonly member: string;
  /** As its author states it. */
  readonly time: Millis;
  /** When it erases the key: 0 for a purge, null if never. */
  readonly erasesAt: Millis | null;
  readonly isErased: boolean;
  readonly bytes: number;
  readonly signed: Version;
  /** The salt and the value, if they are short enough to come along. */
  readonly body: Bytes | null;
}

export function readVersions(
  node: ReplicaNode,
  collection: string,
  key: string | null,
  all: readonly PrivateVersion[],
): Result<VersionInfo[], Fault> {
  const read: VersionInfo[] = [];
  for (const { signed, member, isErased, body } of all) {
    const decoded = decode(codec, fromBase64(signed) ?? EMPTY);
    if (!decoded.ok || !isSigned(node.chainId, decoded.value)) return err(badAnswer('a version that is not signed'));
    const { header } = decoded.value;
    if (header.collection !== collection || header.key !== (key ?? header.key))
      return err(badAnswer('a version of another key'));
    // Others purge the folder of a member that has left.
    if (node.hasFolders && !mayWrite(member, header.key) && !isPurge(header))
      return err(badAnswer('a version that one member has written in the folder of another'));
    const { kind, author, time, erasesAt, size } = header;
    const own = { id: idOf(node.chainId, header), key: header.key, kind, author, member, time, erasesAt, isErased };
    read.push({
      ...own,
      bytes: Math.max(0, size - SALT_BYTES),
      signed: decoded.value,
      body: body === null ? null : fromBase64(body),
    });
  }
  return ok(read);
}

export async function fetchBody(
  { rpc, access }: ReplicaNode,
  { id, signed, body }: VersionInfo,
): Promise<Result<Bytes, Fault>> {
  const parts = body === null ? [] : [body];
  for (let part = 0; body === null && part * PART_BYTES < signed.header.size; part++) {
    const got = await rpc.call('private_getBody', { access, id, part });
    if (!got.ok) return got;
    parts.push(fromBase64(got.value) ?? EMPTY);
  }
  const whole = concatBytes(...parts);
  return isBodyOf(signed.header, whole) ? ok(whole) : err(badAnswer('another value than its author has signed'));
}

/** Returns the members that hold it. */
export async function sendVersion(
  { rpc }: ReplicaNode,
  version: Version,
  body: Bytes,
  quorum?: string,
): Promise<Result<readonly string[], Fault>> {
  const signed = toBase64(encode(codec, version));
  const longPollMs = QUORUM_WAIT_MS + Math.ceil(body.length / BYTES_PER_MS_MIN);
  for (let offset = 0; ; offset += PART_BYTES) {
    const part = toBase64(body.subarray(offset, offset + PART_BYTES));
    const sent = await rpc.call(
      'private_put',
      { signed, body: part, offset, ...(quorum && { quorum }) },
      { longPollMs },
    );
    if (!sent.ok) return sent;
    if (offset + PART_BYTES >= body.length) return ok(sent.value.members);
  }
}

export const isOfDocument = ({ kind }: VersionInfo): boolean => kind === 'changes' || kind === 'state';

export const documentFault = (key: string): Fault => ({
  code: 'IS_A_DOCUMENT',
  message: `${key} is a document`,
  hint: 'read and change it as one, such as with quorate doc',
});
