/** Erases what a purge or a time to live demands. Each step is durable, so a crash only delays it. */
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { commit, list, type Replica, shred, type Task } from './replica.ts';
import { remove, removeBody } from './store.ts';
import {
  covered,
  floors,
  heads,
  history,
  newestFirst,
  partsPrefix,
  prefixOf,
  sortable,
  unerased,
  unshredded,
  versions,
} from './tables.ts';

const PAGE = 128;
/** The keys that share a pass over the files. */
const KEYS_AT_ONCE = 32;

/** Removes the bodies of the versions whose time to live has ended. Reads do this first. */
export function* expire(replica: Replica): Task<void> {
  for (;;) {
    const end = `x${sortable(replica.now() + 1)}`;
    const due = (yield* list('x', null, PAGE)).filter(([path]) => path < end);
    if (due.length === 0) return;
    yield* commit(draft => {
      for (const [path] of due) {
        const [, collection, id] = path.split('/') as [string, string, Hash];
        const stored = versions.get(draft, collection, id);
        if (stored !== null) unshredded.set(draft, true, collection, stored.version.header.key, id);
        removeBody(draft, collection, id);
        draft.set(path, null);
      }
    });
  }
}

function* forEach(prefix: string, from: string | null, change: (draft: ModuleState, path: string) => void): Task<void> {
  for (let after = from; ;) {
    const page = yield* list(prefix, after, PAGE);
    if (page.length === 0) return;
    yield* commit(draft => {
      for (const [path] of page) if (draft.get(path) !== null) change(draft, path);
    });
    after = page.at(-1)![0];
  }
}

/** Returns the id of the floor up to which it has removed everything. */
function* removeErased({ store }: Replica, collection: string, key: string): Task<Hash | null> {
  // A node that has left the collection removes its floors.
  const floor = floors.get(store, collection, key);
  if (floor === null) return null;
  const { time } = floor;
  const prefix = prefixOf('t', collection, key);
  yield* forEach(prefix, prefix + newestFirst(time), (draft, path) => {
    const kept = floors.get(draft, collection, key)?.id;
    for (const id of decodeTrusted(history.codec, draft.get(path)!))
      (id === kept ? removeBody : remove)(draft, collection, id);
  });
  yield* forEach(prefixOf('h', collection, key), null, (draft, path) => {
    if (decodeTrusted(heads.codec, draft.get(path)!).time <= time) draft.set(path, null);
  });
  yield* forEach(prefixOf('c', collection, key), null, (draft, path) => {
    if (decodeTrusted(covered.codec, draft.get(path)!) <= time) draft.set(path, null);
  });
  return floor.id;
}

/** Returns once the erased values of these keys are in no file. */
export function* eraseKeys(
  replica: Replica,
  keys: readonly (readonly [collection: string, key: string])[],
): Task<void> {
  const due = keys.filter(key => unerased.get(replica.store, ...key));
  if (due.length === 0) return;
  const reached: (Hash | null)[] = [];
  for (const key of due) reached.push(yield* removeErased(replica, ...key));
  yield* shred(due.map(key => partsPrefix(...key)));
  yield* commit(draft => {
    for (const [at, key] of due.entries())
      if ((floors.get(draft, ...key)?.id ?? null) === reached[at]) unerased.set(draft, null, ...key);
  });
}

/** Returns whether there may be more. */
function* shredExpired(): Task<boolean> {
  const paths = (yield* list('s', null, KEYS_AT_ONCE)).map(([path]) => path);
  if (paths.length === 0) return false;
  yield* shred(paths.map(path => path.slice(1)));
  yield* commit(draft => {
    for (const path of paths) draft.set(path, null);
  });
  return paths.length === KEYS_AT_ONCE;
}

/** Call it regularly. Returns whether there is more to do. */
export function* eraseDue(replica: Replica): Task<boolean> {
  yield* expire(replica);
  const page = yield* list('p', null, KEYS_AT_ONCE);
  const keys = page.map(([path]) => [path.slice(1, path.indexOf('/')), path.slice(path.indexOf('/') + 1)] as const);
  yield* eraseKeys(replica, keys);
  return (yield* shredExpired()) || page.length === KEYS_AT_ONCE;
}
