/** Moves versions between two replicas. Whoever stores a version fetches it, and checks it. */
import { type Bytes, concatBytes } from '../../../ledger/types/bytes.ts';
import { encode } from '../../../ledger/types/codec.ts';
import { type Hash, isMemberId, type MemberId } from '../../../ledger/types/ids.ts';
import { AHEAD_MS_MAX, isErasing, isPurge, isSigned } from '../protocol/versions.ts';
import { folderOf } from '../rules/folders.ts';
import { idOf, isBodyOf, type Version } from '../rules/version.ts';
import { eraseKeys } from './erasure.ts';
import { nodeAt } from './hash-tree.ts';
import { answerKept } from './leaving.ts';
import { decodeFrame, IDS_MAX, ids as idList, type Question, sentVersion, treeNode } from './messages.ts';
import { currentOf } from './queries.ts';
import { ask, commit, type Peer, peersOf, type Replica, type Task, type Urgency } from './replica.ts';
import { type Incoming, type Insertion, insert, partsOf, versionAt } from './store.ts';
import { STORED_PART_BYTES, versions } from './tables.ts';

/** An answer takes no further version beyond this. */
const ANSWER_BYTES = 1024 * 1024;

/**
 * The member in whose name a version is written; null if its signer may not write it. A folder takes the versions of
 * former accounts too: otherwise a replica that gets one after its author has moved would refuse what others hold.
 */
function memberBehind(replica: Replica, { header, key }: Version): MemberId | null {
  const member = replica.memberOfSigner(header.author, key);
  const folder = folderOf(header.key);
  if (member === null || folder === null || !replica.hasFolders(header.collection)) return member;
  if (!isMemberId(folder)) return null;
  if (replica.hasBelongedTo(header.author, folder)) return folder;
  return isPurge(header) && replica.mayBeFromAbsence(header.collection, folder, header.time) ? member : null;
}

/** Returns null for a version that no replica may store, or not yet. */
export function check(replica: Replica, version: Version, body: Bytes | null): Incoming | null {
  const { header } = version;
  const payer = memberBehind(replica, version);
  const now = replica.now();
  if (payer === null || !isSigned(replica.chainId, version) || header.time > now + AHEAD_MS_MAX) return null;
  const isWhole = body === null ? isErasing(header, now) : isBodyOf(header, body);
  return isWhole ? { id: idOf(replica.chainId, header), version, body, payer } : null;
}

export function* accept(replica: Replica, all: readonly Incoming[]): Task<Insertion[]> {
  if (all.length === 0) return [];
  const results = yield* commit(draft => all.map(each => insert(draft, each, replica.now(), replica.memberBytesMax)));
  for (const [at, { id, version }] of all.entries()) if (results[at] === 'stored') replica.stored(id, version.header);
  return results;
}

function* versionsIn(frames: readonly Bytes[]): Generator<readonly [Version, Bytes | null], void> {
  for (let at = 0; at < frames.length;) {
    const sent = decodeFrame(sentVersion, frames[at++]);
    if (sent === null) return;
    const parts = frames.slice(at, sent.hasBody ? at + Math.ceil(sent.version.header.size / STORED_PART_BYTES) : at);
    at += parts.length;
    yield [sent.version, sent.hasBody ? concatBytes(...parts) : null];
  }
}

/** Fetches those of the versions that this replica lacks. Returns the ids that it now has, or knows to be erased. */
export function* fetch(
  replica: Replica,
  peer: Peer,
  collection: string,
  ids: readonly Hash[],
  urgency?: Urgency,
): Task<Hash[]> {
  const held = new Set(ids.filter(id => versions.get(replica.store, collection, id) !== null));
  let wanted = [...new Set(ids)].filter(id => !held.has(id));
  while (wanted.length > 0) {
    const asked = wanted.slice(0, IDS_MAX);
    const frames = yield* ask(peer, { type: 'fetch', collection, ids: asked }, urgency);
    const sent = [...versionsIn(frames)].slice(0, asked.length);
    const last = Math.max(-1, ...sent.map(([{ header }]) => asked.indexOf(idOf(replica.chainId, header))));
    const valid = sent.flatMap(
      ([version, body]) => (version.header.collection === collection && check(replica, version, body)) || [],
    );
    const results = yield* accept(replica, valid);
    for (const [at, { id }] of valid.entries()) if (results[at] !== 'full') held.add(id);
    if (last < 0) break;
    wanted = wanted.slice(last + 1);
  }
  return ids.filter(id => held.has(id));
}

/** Returns whether the peer says that it holds them all durably. */
export function* offer({ store }: Replica, peer: Peer, collection: string, ids: readonly Hash[]): Task<boolean> {
  const bytes = ids.reduce((sum, id) => sum + (versions.get(store, collection, id)?.version.header.size ?? 0), 0);
  const held = decodeFrame(idList, (yield* ask(peer, { type: 'offer', collection, ids }, { bytes }))[0]);
  return ids.every(id => held?.includes(id));
}

export function* currentIds(replica: Replica, collection: string, key: string): Task<Hash[]> {
  const { siblings, expired, floor } = yield* currentOf(replica, collection, key);
  return [...siblings, ...expired, ...(floor ? [floor] : [])].map(({ id }) => id);
}

function* framesOf({ store }: Replica, collection: string, ids: readonly Hash[]): Generator<Bytes, void> {
  let bytes = 0;
  for (const id of ids) {
    const stored = versionAt(store, collection, id);
    if (stored === null) continue;
    const { version, hasBody } = stored;
    yield encode(sentVersion, { version, hasBody });
    if (hasBody) yield* partsOf(store, id, version.header);
    bytes += version.header.size;
    if (bytes > ANSWER_BYTES) return;
  }
}

/** Returns the frames of the answer, which are read as they are taken. A node outside the collection gets no data. */
export function* answer(replica: Replica, from: Peer['key'], question: Question): Task<Iterable<Bytes>> {
  if (question.type === 'kept') return answerKept(replica, from, question);
  const { collection } = question;
  const peer = peersOf(replica, collection).find(({ key }) => key === from);
  if (peer === undefined) return [];
  switch (question.type) {
    case 'current':
      return [encode(idList, yield* currentIds(replica, collection, question.key))];
    case 'currents': {
      const frames: Bytes[] = [];
      for (const key of question.keys) frames.push(encode(idList, yield* currentIds(replica, collection, key)));
      return frames;
    }
    case 'fetch':
      return framesOf(replica, collection, question.ids);
    case 'nodes':
      return question.paths.map(path => encode(treeNode, nodeAt(replica.store, collection, path)));
    case 'offer': {
      const held = yield* fetch(replica, peer, collection, question.ids);
      // A purge is acknowledged only once it is done.
      const headers = held.flatMap(id => versions.get(replica.store, collection, id)?.version.header ?? []);
      const purged = headers.filter(isPurge);
      yield* eraseKeys(
        replica,
        purged.map(({ key }) => [collection, key]),
      );
      return [encode(idList, held)];
    }
  }
}
