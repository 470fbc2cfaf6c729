/** Folders that only one member writes. Replicas enforce that, because the ledger sees no key. */
import { entry } from '../../../ledger/module/entry.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { bool } from '../../../ledger/types/codec.ts';
import type { MemberId, Millis } from '../../../ledger/types/ids.ts';
import { formerMembers, memberships, returns } from './collection.ts';
import { AHEAD_MS_MAX } from './version.ts';

/** Not a field of the collection, whose encoding is released. */
export const withFolders = entry(bool, (name: string) => `collections/folders/${name}`);

export const hasFolders = (state: StateReader, name: string): boolean => withFolders.get(state, name) !== null;

/**
 * In a collection with folders: the id of the member that alone writes a key; null if all do. A folder that is named
 * after no member is nobody's, so none can be filled before its member exists, or be made to look like another's.
 */
export function folderOf(key: string): string | null {
  const end = key.indexOf('/');
  return end < 0 ? null : key.slice(0, end);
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
