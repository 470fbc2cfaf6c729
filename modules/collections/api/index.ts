/** The API of collections, and its methods on what the ledger has of them. Anybody may call those. */
import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { StateReader as StateView } from '../../../ledger/state/overlay.ts';
import { unconfirmed } from '../../../ledger/system/members/confirmation.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import {
  consistencyParam,
  encodeCursor,
  entriesPage,
  findMember,
  type Method,
  type ModuleApi,
  memberIdText,
  memberText,
  method,
  type Page,
  type PageRequest,
  pageObject,
  pageParams,
  type StateEntry,
  type StateReader,
} from '../../../node/module.ts';
import {
  addressText,
  chainIdText,
  extended,
  hashText,
  keyText,
  named,
  note,
  showing,
  text,
  timeText,
  type ValueOf,
} from '../../../server/schemas.ts';
import { anchorIn, anchorIndex, collectionPrefix, versionPrefix } from '../indexes/anchors.ts';
import { anchors, type Collection, collections, consents, memberships } from '../rules/collection.ts';
import { hasFolders } from '../rules/folders.ts';
import { neededFor } from '../rules/membership.ts';
import { type CollectionPorts, unknownCollection } from './admission.ts';
import { type Host, startHost } from './host.ts';
import { listingMethods, readMethods } from './reads.ts';
import { memberList, nameText, quorumText } from './schemas.ts';
import { putMethod } from './writes.ts';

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

function anchorMethods({ state }: CollectionPorts): Method[] {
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

const CONSENTS_PER_READ = 500;

const collectionObject = named(
  'Collection',
  'A private collection: who is in it, and how many of them writes and reads need by default.',
  v.object({
    name: nameText,
    members: memberList,
    writeQuorum: quorumText,
    readQuorum: quorumText,
    memberFolders: note('Whether only a member writes the keys that begin with its id and a slash.', v.boolean()),
  }),
);

const present = (view: StateView, name: string, { members, writeQuorum, readQuorum }: Collection) => ({
  name,
  members,
  writeQuorum,
  readQuorum,
  memberFolders: hasFolders(view, name),
});

interface WaitingChange {
  readonly member: MemberId;
  readonly joins: boolean;
  readonly missing: readonly MemberId[];
}

/** There is at most one entry for each member of the network. Those of earlier epochs stay, and no longer count. */
async function waitingChanges(state: StateReader, name: string, collection: Collection): Promise<WaitingChange[]> {
  const prefix = consents.path(name, '' as MemberId);
  const { newest } = state.range();
  const changes: WaitingChange[] = [];
  for (let after: string | null = null; ;) {
    const entries: readonly StateEntry[] = await state.list(prefix, after, CONSENTS_PER_READ, newest);
    const view = state.newest();
    for (const [path, value] of entries) {
      const member = path.slice(prefix.length) as MemberId;
      const given = decodeTrusted(consents.codec, value);
      if (given.epoch !== collection.epoch) continue;
      const missing = neededFor(view, rulesVersionOf(view), collection, member).filter(
        each => !given.members.includes(each),
      );
      changes.push({ member, joins: !collection.members.includes(member), missing });
    }
    if (entries.length < CONSENTS_PER_READ) return changes;
    after = entries.at(-1)![0];
  }
}

function ledgerMethods({ state, chain, host }: CollectionPorts): Method[] {
  return [
    method({
      name: 'collection_get',
      summary:
        'Returns a collection, the changes of its members that wait for consent, and whether this node keeps it.',
      params: { name: nameText },
      result: extended(collectionObject, {
        changes: v.array(v.object({ member: memberText, joins: v.boolean(), missing: memberList })),
        node: note(
          'What a client needs to sign versions and proofs of access.',
          v.object({ isReplica: v.boolean(), key: keyText, chainId: chainIdText, now: timeText }),
        ),
      }),
      errors: ['NOT_FOUND'],
      async handler({ name }) {
        const collection = collections.get(state.newest(), name);
        if (collection === null) return err(unknownCollection(name));
        const { members } = collection;
        const changes = await waitingChanges(state, name, collection);
        const node = {
          isReplica: members.includes(host().member()!) && unconfirmed.get(state.newest(), host().nodeKey) === null,
          key: publicKeyText(host().nodeKey),
          chainId: chain.status().chainId,
          now: formatTimestamp(Date.now()),
        };
        return ok({ ...present(state.newest(), name, collection), changes, node });
      },
    }),
    method({
      name: 'collection_list',
      summary: 'Lists the collections: all, or those that a member is in.',
      params: { ...pageParams, consistency: consistencyParam, member: v.optional(memberIdText) },
      result: pageObject(collectionObject),
      errors: ['NOT_FOUND'],
      handler({ member, ...page }, context) {
        const found = member === undefined ? null : findMember(state.newest(), member);
        if (found?.ok === false) return found;
        const prefix = found === null ? collections.path('') : memberships.path(found.value, '');
        return entriesPage(
          state,
          prefix,
          page,
          context,
          view => name => present(view, name, collections.get(view, name)!),
        );
      },
    }),
  ];
}

export const collectionsApi: ModuleApi = {
  name: 'collections',
  start: startHost,
  indexes: [anchorIndex],
  methods({ chain, state, services }) {
    const ports = { chain, state, host: () => services.get('collections') as Host };
    return [ledgerMethods, anchorMethods, putMethod, readMethods, listingMethods].flatMap(of => of(ports));
  },
};
