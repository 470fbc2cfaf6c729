/**
 * Finds the version that an earlier call has written under the same name. The name is kept as the beginning of the
 * version's session, so nothing about a private write reaches the ledger.
 */
import { sha256, sha256Hex } from '#crypto';
import type { Address } from '../../../ledger/types/address.ts';
import { type Bytes, concatBytes, equalBytes, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { MARK_BYTES, markIn } from '../protocol/versions.ts';
import { type Kind, SALT_BYTES } from '../rules/version.ts';
import type { Listings } from './listings.ts';
import type { ReplicaNode } from './replica-node.ts';
import { fetchBody, sendVersion, type VersionInfo } from './versions.ts';

const markOf = (name: string): Bytes => sha256(utf8(name)).subarray(0, MARK_BYTES);

/** The rest of a session stays random, so that two attempts in the same millisecond have different dots. */
export const namedSession = (name: string, random: Bytes): Bytes =>
  concatBytes(markOf(name), random.subarray(MARK_BYTES));

/** Of versions that were written concurrently, it returns the oldest. */
export async function findNamed(
  listings: Listings,
  key: string,
  author: Address,
  name: string,
): Promise<VersionInfo | null> {
  const mark = toHex(markOf(name));
  let found: VersionInfo | null = null;
  for await (const version of listings.history(key, { mark }))
    if (version.author === author && markIn(version.signed.header) === mark) found = version;
  return found;
}

interface Wanted {
  readonly kind: Kind;
  /** With a salt of its own. */
  readonly body: Bytes;
  readonly ttlMs: number | undefined;
}

/** Sends an earlier version again, as it may not have reached its quorum. Returns the members that hold it. */
export async function completeNamed(
  node: ReplicaNode,
  earlier: VersionInfo,
  { kind, body, ttlMs }: Wanted,
  quorum: string | undefined,
): Promise<Result<readonly string[], Fault>> {
  const hint = 'use another name to write this as well';
  const taken = err({ code: 'NAME_TAKEN', message: 'that name was used for another write of this key', hint });
  const erasesAt = ttlMs === undefined ? null : earlier.time + Math.ceil(ttlMs);
  if (earlier.kind !== kind || earlier.erasesAt !== erasesAt || earlier.signed.header.size !== body.length)
    return taken;
  if (earlier.isErased) return ok([]);
  const stored = await fetchBody(node, earlier);
  if (!stored.ok) return stored;
  if (!equalBytes(stored.value.subarray(SALT_BYTES), body.subarray(SALT_BYTES))) return taken;
  return sendVersion(node, earlier.signed, stored.value, quorum);
}

const ttlOf = ({ erasesAt, time }: VersionInfo): number | null => (erasesAt === null ? null : erasesAt - time);

const mayRepeat = (one: VersionInfo, other: VersionInfo): boolean =>
  [one, other].every(({ kind }) => kind === 'value') &&
  one.author === other.author &&
  markIn(one.signed.header) === markIn(other.signed.header) &&
  ttlOf(one) === ttlOf(other) &&
  one.signed.header.size === other.signed.header.size;

/**
 * Attempts of one write that have missed each other leave concurrent versions, which are no conflict. Keeps the oldest
 * of them. `versions` are newest first. Their salts differ, so only their values tell that they are the same.
 */
export async function withoutRepetitions(node: ReplicaNode, versions: readonly VersionInfo[]): Promise<VersionInfo[]> {
  const digests = new Map<VersionInfo, string>();
  for (const version of versions) {
    if (!versions.some(other => other !== version && mayRepeat(version, other))) continue;
    const body = await fetchBody(node, version);
    // One that cannot be compared stays, and shows as a conflict.
    if (body.ok) digests.set(version, sha256Hex(body.value.subarray(SALT_BYTES)));
  }
  const repeats = (one: VersionInfo, other: VersionInfo): boolean =>
    digests.has(one) && digests.get(one) === digests.get(other) && mayRepeat(one, other);
  return versions.filter((version, at) => !versions.slice(at + 1).some(older => repeats(version, older)));
}
