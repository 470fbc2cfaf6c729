/** Lists anchors. They are on the ledger, so anybody may. */
import * as v from 'valibot';
import { err, ok } from '../../../ledger/types/errors.ts';
import {
  addressText,
  encodeCursor,
  formatTimestamp,
  hashText,
  type Method,
  memberText,
  method,
  named,
  note,
  type Page,
  type PageRequest,
  pageObject,
  pageParams,
  showing,
  text,
  timeText,
  type ValueOf,
} from '../../../node/module.ts';
import { anchorIn, anchorIndex, collectionPrefix, versionPrefix } from '../indexes/anchors.ts';
import { anchors, collections } from '../rules/collection.ts';
import { type CollectionPorts, unknownCollection } from './admission.ts';
import { nameText } from './schemas.ts';

const anchorObject = named(
  'CollectionAnchor',
  'The id of a version in a private collection, as an account has recorded it. It reveals neither key nor value.',
  v.object({
    collection: nameText,
    version: hashText,
    account: addressText,
    member: note('Of that account, at that time.', memberText),
    time: timeText,
  }),
);

export function anchorMethods({ state }: CollectionPorts): Method[] {
  function pageOf(prefix: string, { limit, cursor }: PageRequest): Page<ValueOf<typeof anchorObject>> {
    const reader = state.index(anchorIndex);
    const rows = reader.listBack(prefix, cursor === undefined ? null : prefix + cursor, limit + 1);
    const items = rows.slice(0, limit).map(({ key }) => {
      const { account, version } = anchorIn(key);
      const { collection, member, time } = anchors.get(reader, account, version)!;
      return { collection, version, account, member, time: formatTimestamp(time) };
    });
    return { items, next: rows.length > limit ? encodeCursor(rows[limit - 1]!.key.slice(prefix.length)) : null };
  }

  return [
    method({
      name: 'collection_listAnchors',
      summary: 'Lists the anchors of a collection, newest first.',
      params: { name: nameText, ...pageParams },
      result: pageObject(anchorObject),
      errors: ['NOT_FOUND'],
      work: 'list',
      handler: ({ name, ...page }) =>
        collections.get(state.newest(), name) === null
          ? err(unknownCollection(name))
          : ok(pageOf(collectionPrefix(name), page)),
    }),
    method({
      name: 'collection_findAnchors',
      summary: 'Finds the anchors of a version, by its id or the beginning of that.',
      params: {
        version: showing('5a5a5a5a', text('8 to 64 hex digits in lower case', /^[\da-f]{8,64}$/)),
        ...pageParams,
      },
      result: pageObject(anchorObject),
      work: 'list',
      handler: ({ version, ...page }) => ok(pageOf(versionPrefix(version), page)),
    }),
  ];
}
