/** Writes and reads for a client. Quorums count members, however many nodes each has. */
import type { MemberId } from '../../../ledger/types/ids.ts';
import { dotOf, isPurge } from '../protocol/versions.ts';
import type { Header } from '../rules/version.ts';
import { compareWith } from './anti-entropy.ts';
import { eraseKeys } from './erasure.ts';
import { accept, currentIds, fetch, offer } from './exchange.ts';
import { decodeFrame, ids as idList } from './messages.ts';
import { type Current, currentOf } from './queries.ts';
import { ask, gather, type Peer, peersOf, type Replica, type Task } from './replica.ts';
import { type Incoming, versionAt } from './store.ts';

/** A node refuses a client's write that would add a sibling beyond this. Writes through several nodes can exceed it. */
export const SIBLINGS_MAX = 16;

/** Of the connected nodes of a member: the first that succeeds, any once all have ended, or all must succeed. */
type Needed = 'first' | 'any' | 'all';

/**
 * Runs a task for each connected node of the collection, and returns the members that count once there are enough. This
 * node counts for its own member, unless all nodes are needed.
 */
function* withMembers(
  replica: Replica,
  collection: string,
  { quorum, nodes }: { readonly quorum: number; readonly nodes: Needed },
  task: (peer: Peer) => Task<boolean>,
): Task<MemberId[]> {
  const own = replica.member()!;
  const peers = peersOf(replica, collection);
  function* ofMember(member: MemberId): Task<boolean> {
    const tasks = peers.filter(peer => peer.member === member).map(task);
    const isOwn = member === own;
    const awaited = isOwn && nodes !== 'all' ? 0 : nodes === 'first' ? 1 : tasks.length;
    const { length } = yield* gather(tasks, awaited);
    return (isOwn || length > 0) && (nodes !== 'all' || length === tasks.length);
  }
  const counted = (yield* ofMember(own)) ? [own] : [];
  const others = replica.membersOf(collection).filter(member => member !== own);
  return [...counted, ...(yield* gather(others.map(ofMember), quorum - counted.length)).map(at => others[at]!)];
}

/** Whether all that its author had read is purged. Such a write could bring the purged value back. */
const buildsOnPurged = ({ context }: Header, floor: Current['floor']): boolean =>
  floor !== null && context.length > 0 && context.every(({ time }) => time <= floor.time);

function supersedes(header: Header, other: Header): boolean {
  const { writer, time } = dotOf(other);
  return [dotOf(header), ...header.context].some(dot => dot.writer === writer && dot.time >= time);
}

/** Returns the members that hold the version durably, or why this replica does not take it. */
export function* write(
  replica: Replica,
  incoming: Incoming,
  quorum: number,
): Task<MemberId[] | 'crowded' | 'erased' | 'full'> {
  const { header } = incoming.version;
  const { collection, key } = header;
  const erases = isPurge(header);
  const { siblings, floor } = yield* currentOf(replica, collection, key);
  if (!erases && buildsOnPurged(header, floor) && versionAt(replica.store, collection, incoming.id) === null)
    return 'erased';
  const others = siblings.filter(({ version }) => !supersedes(header, version.header));
  // One that supersedes any must pass, or a crowd could never be resolved.
  if (!erases && others.length >= SIBLINGS_MAX && others.length === siblings.length) return 'crowded';
  const [result] = yield* accept(replica, [incoming]);
  if (result === 'erased' || result === 'full') return result;
  if (erases) yield* eraseKeys(replica, [[collection, key]]);
  return yield* withMembers(replica, collection, { quorum, nodes: erases ? 'all' : 'first' }, peer =>
    offer(replica, peer, collection, [incoming.id]),
  );
}

/** Takes what `quorum` members have of a key into this replica, and gives those that are stale what they lack. */
export function* read(
  replica: Replica,
  collection: string,
  key: string,
  quorum: number,
): Task<Current & { readonly members: MemberId[] }> {
  const answers = new Map<Peer, readonly string[]>();
  function* repair(peer: Peer, theirs: readonly string[]): Task<boolean> {
    const lacking = (yield* currentIds(replica, collection, key)).filter(id => !theirs.includes(id));
    return lacking.length === 0 || (yield* offer(replica, peer, collection, lacking));
  }
  let isOver = false;
  function* consult(peer: Peer): Task<boolean> {
    const theirs = decodeFrame(idList, (yield* ask(peer, { type: 'current', collection, key }))[0]);
    if (theirs === null) return false;
    const held = yield* fetch(replica, peer, collection, theirs);
    if (isOver) yield* repair(peer, theirs);
    else answers.set(peer, theirs);
    if (held.length === theirs.length) return true;
    // It may have erased one since it answered, for a purge that this replica then needs.
    const later = decodeFrame(idList, (yield* ask(peer, { type: 'current', collection, key }))[0]);
    return later !== null && (yield* fetch(replica, peer, collection, later)).length === later.length;
  }
  const members = yield* withMembers(replica, collection, { quorum, nodes: 'any' }, consult);
  isOver = true;
  yield* gather(
    Array.from(answers, ([peer, theirs]) => repair(peer, theirs)),
    0,
  );
  return { ...(yield* currentOf(replica, collection, key)), members };
}

/** Takes what `quorum` members have of all keys into this replica, for a listing. Returns the members that count. */
export function* readAll(replica: Replica, collection: string, quorum: number): Task<MemberId[]> {
  if (quorum === 1) return [replica.member()!];
  return yield* withMembers(replica, collection, { quorum, nodes: 'any' }, function* (peer) {
    // The peer may have erased a version since it has shown it.
    return (yield* compareWith(replica, peer, collection)) || (yield* compareWith(replica, peer, collection));
  });
}
