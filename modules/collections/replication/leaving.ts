/**
 * A node whose member is not in a collection erases its copy. It gives up a version only once a member has said that it
 * keeps it. So it never erases the last copy, also not while it replays blocks from before it has joined.
 */

import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { decodeFrame, ids as idList, KEPT_MAX, type Question } from './messages.ts';
import { ask, commit, type Entries, list, type Peer, type Replica, shred, type Task } from './replica.ts';
import { remove } from './store.ts';
import { floors, leaving, versions } from './tables.ts';

const PAGE = 256;
/** The tables that have entries of a collection without a version. */
const DERIVED_TABLES = ['p', 'h', 'c', 'f', 'e'];
/** Those that have values or keys. */
const SHREDDED_TABLES = ['b', 'v', 't', ...DERIVED_TABLES];

/** A node that does not know the members is not out. */
function isOut(replica: Replica, collection: string): boolean {
  const members = replica.membersOf(collection);
  return members.length > 0 && !members.includes(replica.member()!);
}

/** Answers only a former member: others could find out which keys were purged. */
export function answerKept(
  replica: Replica,
  from: Peer['key'],
  { collection, versions: asked }: Extract<Question, { type: 'kept' }>,
): Bytes[] {
  const { store } = replica;
  const asker = replica.peers(collection).find(({ key }) => key === from);
  const isMember = replica.membersOf(collection).includes(replica.member()!);
  if (asker === undefined || !isMember || !replica.hasLeft(collection, asker.member)) return [];
  const kept = asked.filter(
    ({ id, key, time }) =>
      versions.get(store, collection, id) !== null || time <= (floors.get(store, collection, key)?.time ?? -1),
  );
  const ids = kept.map(({ id }) => id);
  return [encode(idList, ids)];
}

/** Removes the versions that the peer keeps. */
function* giveUp(replica: Replica, peer: Peer, collection: string): Task<void> {
  const prefix = versions.path(collection, '' as Hash);
  for (let after: string | null = null; ;) {
    const page: Entries = yield* list(prefix, after, KEPT_MAX);
    if (page.length === 0) return;
    const asked = page.map(([path, value]) => {
      const { key, time } = decodeTrusted(versions.codec, value).version.header;
      return { id: path.slice(prefix.length) as Hash, key, time };
    });
    const kept = decodeFrame(idList, (yield* ask(peer, { type: 'kept', collection, versions: asked }))[0]);
    if (kept === null) return;
    yield* commit(draft => {
      if (kept.length === 0 || !isOut(replica, collection)) return;
      leaving.set(draft, true, collection);
      for (const { id } of asked) if (kept.includes(id)) remove(draft, collection, id);
    });
    after = page.at(-1)![0];
  }
}

function* clearTable(replica: Replica, table: string, collection: string): Task<void> {
  while (isOut(replica, collection)) {
    const page = yield* list(`${table}${collection}/`, null, PAGE);
    if (page.length === 0) return;
    yield* commit(draft => {
      for (const [path] of isOut(replica, collection) ? page : []) draft.set(path, null);
    });
  }
}

/** One round with a random member. */
export function* leave(replica: Replica, collection: string): Task<void> {
  const members = replica.membersOf(collection);
  const peers = isOut(replica, collection)
    ? replica.peers(collection).filter(({ member }) => members.includes(member))
    : [];
  if (peers.length > 0) yield* giveUp(replica, peers[replica.random(peers.length)]!, collection);
  if (!leaving.get(replica.store, collection)) return;
  const hasVersions = (yield* list(versions.path(collection, '' as Hash), null, 1)).length > 0;
  for (const table of hasVersions ? [] : DERIVED_TABLES) yield* clearTable(replica, table, collection);
  // Without the slash, so that the range has the keys beyond ASCII too.
  yield* shred(SHREDDED_TABLES.map(table => table + collection));
  yield* commit(draft => leaving.set(draft, null, collection));
}

/** The collections of which the store has anything. */
export function* storedCollections(): Task<string[]> {
  const names = (yield* list(leaving.path(''), null, PAGE)).map(([path]) => path.slice(1));
  for (let after: string | null = null; ;) {
    const [first]: Entries = yield* list('v', after, 1);
    if (first === undefined) return [...new Set(names)];
    names.push(first[0].slice(1, first[0].indexOf('/')));
    after = `v${names.at(-1)}/~`;
  }
}
