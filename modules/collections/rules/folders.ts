/** Folders that only one member writes. Replicas enforce that, because the ledger sees no key. */
import { entry } from '../../../ledger/module/entry.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { bool } from '../../../ledger/types/codec.ts';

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
