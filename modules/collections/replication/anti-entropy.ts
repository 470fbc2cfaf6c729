/** Compares hash trees with a random peer, and fetches what only the peer has. The peer does the same in its turn. */
import type { Hash } from '../../../ledger/types/ids.ts';
import { fetch } from './exchange.ts';
import { DEPTH, differingChildren, idsIn, nodeAt } from './hash-tree.ts';
import { decodeFrame, PATHS_MAX, treeNode } from './messages.ts';
import { ask, type Peer, peersOf, type Replica, type Task, type Urgency } from './replica.ts';

/** Bounds a round, so that a peer that makes up differences keeps nobody for long. */
const ROUND_STEPS_MAX = 32;
const REPAIR = { isRepair: true } as const;

/** Returns whether this replica now has all that the peer has shown. */
export function* compareWith(replica: Replica, peer: Peer, collection: string, urgency: Urgency = {}): Task<boolean> {
  const { store } = replica;
  let isComplete = true;
  const open = [''];
  for (let step = 0; step < ROUND_STEPS_MAX && open.length > 0; step++) {
    const paths = open.splice(-PATHS_MAX);
    const frames = yield* ask(peer, { type: 'nodes', collection, paths }, urgency);
    const lacking: Hash[] = [];
    for (const [at, path] of paths.entries()) {
      const own = nodeAt(store, collection, path);
      const theirs = decodeFrame(treeNode, frames[at]);
      if (theirs === null) return false;
      if (path.length === DEPTH) {
        const known = new Set(idsIn(own));
        lacking.push(...idsIn(theirs).filter(id => !known.has(id)));
        continue;
      }
      // From a random child on: differences that last must not use up every round.
      const children = differingChildren(path, own, theirs);
      open.push(...children.splice(replica.random(children.length + 1)), ...children);
    }
    if ((yield* fetch(replica, peer, collection, lacking, urgency)).length < lacking.length) isComplete = false;
  }
  return isComplete && open.length === 0;
}

/** Returns whether it has fetched anything. */
export function* compareOnce(replica: Replica, collection: string): Task<boolean> {
  const peers = peersOf(replica, collection);
  if (peers.length === 0) return false;
  const root = (): string => nodeAt(replica.store, collection, '').join();
  const before = root();
  yield* compareWith(replica, peers[replica.random(peers.length)]!, collection, REPAIR);
  return root() !== before;
}
