/** What clients and replicas agree on about versions. The ledger checks none of it. */
import { sha256, verify } from '#crypto';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { type Bytes, compareText, concatBytes, fromHex, toHex, utf8 } from '../../../ledger/types/bytes.ts';
import { tagPrefix } from '../../../ledger/types/domain-tags.ts';
import type { ChainId, MemberId, Millis } from '../../../ledger/types/ids.ts';
import { formerMembers, memberships, returns } from '../rules/collection.ts';
import { folderOf } from '../rules/folders.ts';
import { CONTEXT_DOTS_MAX, type Dot, type Header, idOf, type Version } from '../rules/version.ts';

/** The most of a body in one call. */
export const PART_BYTES = 1024 * 1024;
/** The slowest transfer of a body that clients and replicas wait for. */
export const BYTES_PER_MS_MIN = 64;
/** The beginning of a session, by which a replica finds versions. A write with a name has the hash of that there. */
export const MARK_BYTES = 6;
/** How far a version may be dated ahead of a replica's clock. */
export const AHEAD_MS_MAX = 5 * 60_000;

export const versionPayload = (chainId: ChainId, of: Header): Bytes =>
  concatBytes(tagPrefix('quorate/collection/signature/1', chainId), fromHex(idOf(chainId, of))!);

/** Says nothing about whose key it is. */
export const isSigned = (chainId: ChainId, { header, key, signature }: Version): boolean =>
  verify(key, versionPayload(chainId, header), signature);

/** The writer contains the author, so nobody can make a dot of another. */
export const dotOf = ({ author, session, time }: Header): Dot => ({
  writer: toHex(sha256(utf8(author), session), 0, 16),
  time,
});

export const markIn = ({ session }: Header): string => toHex(session, 0, MARK_BYTES);

export const isErasing = ({ erasesAt }: Header, now: Millis): boolean => erasesAt !== null && erasesAt <= now;

export const isPurge = ({ erasesAt }: Header): boolean => erasesAt === 0;

/** The context of a write that has read these versions: their own dots, and the latest of those that they have read. */
export function contextOf(read: readonly Header[]): Dot[] {
  const inherited = read.flatMap(({ context }) => context).sort((a, b) => b.time - a.time);
  const times = new Map<string, Millis>();
  for (const { writer, time } of [...read.map(dotOf), ...inherited])
    if (times.has(writer) || times.size < CONTEXT_DOTS_MAX) times.set(writer, Math.max(time, times.get(writer) ?? 0));
  return Array.from(times, ([writer, time]) => ({ writer, time })).sort((a, b) => compareText(a.writer, b.writer));
}

/** In a collection with folders. */
export const mayWrite = (member: string, key: string): boolean => (folderOf(key) ?? member) === member;

/** Whether a member has left the collection, so that every member may purge the keys in its folder. */
export const hasDeparted = (state: StateReader, name: string, member: MemberId): boolean =>
  formerMembers.get(state, name, member) !== null && memberships.get(state, member, name) === null;

/**
 * Whether a purge with this time can be from while the member was out. It has to stay valid after the member's return,
 * or a replica that was away would keep the values. Its time protects what the member writes afterwards.
 */
export const mayBeFromAbsence = (state: StateReader, name: string, member: MemberId, time: Millis): boolean =>
  hasDeparted(state, name, member) || time - AHEAD_MS_MAX <= (returns.get(state, name, member) ?? -Infinity);
