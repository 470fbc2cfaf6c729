/** The parents of an id in master data. The state has the children of each, from which nodes derive these keys. */
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../../ledger/types/codec.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { descriptions, MASTER_DATA_PREFIX } from '../../rules/master-data/describe.ts';
import { keysUnder, type Reader } from '../../rules/recall/reader.ts';
import { segment, uriOfSegment } from '../../rules/state-keys.ts';

/** Followed by `<child>/<member>/<parent>`. */
const BY_CHILD = 'parent/of/';
/** Followed by `<parent>/<member>/<child>`, to find the keys of a description that has changed. */
const BY_PARENT = 'parent/with/';
/** Bounds an answer, which has hundreds of ids. */
const PARENTS_MAX = 32;

/** Returns a function that takes new or changed entries of the state, and keeps `keys` up to date. */
export const createParentIndex =
  (reader: Reader, keys: Record<'add' | 'delete', (key: string) => void>) =>
  (entries: readonly (readonly [key: string, value: Bytes | null])[]): void => {
    for (const [key, value] of entries) {
      if (!key.startsWith(MASTER_DATA_PREFIX)) continue;
      const [parent, member] = key.slice(MASTER_DATA_PREFIX.length).split('/');
      const ofParent = `${BY_PARENT}${parent}/${member}/`;
      const keysOf = (child: string): string[] => [`${BY_CHILD}${child}/${member}/${parent}`, ofParent + child];
      for (const old of [...keysUnder(reader, ofParent)].flatMap(keysOf)) keys.delete(old);
      const children = value === null ? [] : decodeTrusted(descriptions.codec, value).children;
      for (const added of children.map(segment).flatMap(keysOf)) keys.add(added);
    }
  };

/** The ids in whose description by `member` this one is a child. */
export const parentsOf = (reader: Reader, uri: string, member: MemberId): readonly string[] =>
  [...keysUnder(reader, `${BY_CHILD}${segment(uri)}/${member}/`).take(PARENTS_MAX)].map(uriOfSegment);
