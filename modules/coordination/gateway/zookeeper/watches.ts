/** The watches of all connections. Their events are sent before any reply can show the change. */
import { keyOf } from '../../rules/records.ts';
import { allows, isPath, nodeAt, PERMISSIONS, parentOf, pathOf } from '../../rules/tree.ts';
import type { Namespace } from '../namespace/namespace.ts';
import { isOfKey, type Logged, recordOf } from '../namespace/replica.ts';
import { CONFIG_PATH, shownNode } from './config-node.ts';
import type { EventName } from './protocol.ts';

/** Of a gateway. */
const WATCHES_MAX = 1_000_000;
/** Of a connection. */
const OWN_WATCHES_MAX = 200_000;

/** Of an event that a session has missed while it was away. */
const NO_ZXID = -1;

export type WatchKind = 'data' | 'children' | 'persistent' | 'recursive';

export interface Watcher {
  readonly identities: readonly string[];
  notify(event: EventName, path: string, zxid: number): void;
  close(): void;
}

/** The kinds of the watches of a path that an event sets off. */
const TRIGGERED: Readonly<Record<EventName, readonly WatchKind[]>> = {
  created: ['data', 'persistent'],
  dataChanged: ['data', 'persistent'],
  deleted: ['data', 'children', 'persistent'],
  childrenChanged: ['children', 'persistent'],
};

const nameOf = (kind: WatchKind, path: string): string => kind + path;

export class Watches {
  readonly #namespace: Namespace;
  readonly #byName = new Map<string, Set<Watcher>>();
  readonly #byWatcher = new Map<Watcher, Set<string>>();
  count = 0;

  constructor(namespace: Namespace) {
    this.#namespace = namespace;
    namespace.follower.on('changes', entries => {
      if (this.count > 0) for (const entry of entries) this.#trigger(entry);
    });
  }

  /** Closes a connection that has too many: the protocol has no error for that. */
  add(watcher: Watcher, kind: WatchKind, path: string): void {
    const name = nameOf(kind, path);
    const own = this.#byWatcher.get(watcher) ?? new Set<string>();
    if (own.has(name)) return;
    if (own.size >= OWN_WATCHES_MAX || this.count >= WATCHES_MAX) {
      watcher.close();
      return;
    }
    this.#byWatcher.set(watcher, own.add(name));
    this.#byName.set(name, (this.#byName.get(name) ?? new Set()).add(watcher));
    this.count++;
  }

  has(watcher: Watcher, kind: WatchKind, path: string): boolean {
    return this.#byWatcher.get(watcher)?.has(nameOf(kind, path)) ?? false;
  }

  remove(watcher: Watcher, kind: WatchKind, path: string): void {
    this.#remove(watcher, nameOf(kind, path));
  }

  removeAll(watcher: Watcher): void {
    for (const name of this.#byWatcher.get(watcher) ?? []) this.#remove(watcher, name);
    this.#byWatcher.delete(watcher);
  }

  /** Sets the watches of a session that resumes. Those that a change since `zxid` would have set off fire at once. */
  restore(watcher: Watcher, zxid: number, lists: readonly (readonly string[])[]): void {
    const view = this.#namespace.replica.at();
    const [data = [], absent = [], children = [], persistent = [], recursive = []] = lists.map(paths =>
      paths.filter(isPath),
    );
    const set = (kind: WatchKind, path: string, missed: EventName | false): void =>
      missed ? watcher.notify(missed, path, NO_ZXID) : this.add(watcher, kind, path);
    for (const path of data) {
      const node = shownNode(view, path);
      set('data', path, node === null ? 'deleted' : node.record.modified > zxid && 'dataChanged');
    }
    for (const path of absent) set('data', path, nodeAt(view, path) !== null && 'created');
    for (const path of children) {
      const node = nodeAt(view, path);
      set('children', path, node === null ? 'deleted' : node.childrenChanged > zxid && 'childrenChanged');
    }
    for (const path of persistent) set('persistent', path, false);
    for (const path of recursive) set('recursive', path, false);
  }

  #remove(watcher: Watcher, name: string): void {
    const watchers = this.#byName.get(name);
    if (!watchers?.delete(watcher)) return;
    if (watchers.size === 0) this.#byName.delete(name);
    this.#byWatcher.get(watcher)!.delete(name);
    this.count--;
  }

  #trigger(entry: Logged): void {
    // The other keys have the details of nodes.
    if (!isOfKey(entry) || keyOf(entry.change)[0] === 0) return;
    const path = pathOf(keyOf(entry.change));
    const record = recordOf(entry);
    if (path === CONFIG_PATH) return;
    const event = record === null ? 'deleted' : record.version === 1 ? 'created' : 'dataChanged';
    this.#fire(event, path, entry.revision);
    if (event !== 'dataChanged') this.#fire('childrenChanged', parentOf(path), entry.revision);
  }

  #fire(event: EventName, path: string, revision: number): void {
    const due = new Set<Watcher>();
    const names = TRIGGERED[event].map(kind => nameOf(kind, path));
    for (let above = path; event !== 'childrenChanged'; above = parentOf(above)) {
      names.push(nameOf('recursive', above));
      if (above === '/') break;
    }
    for (const name of names)
      for (const watcher of this.#byName.get(name) ?? []) {
        due.add(watcher);
        if (/^(data|children)/.test(name)) this.#remove(watcher, name);
      }
    if (due.size === 0) return;
    const { replica } = this.#namespace;
    const node = nodeAt(replica.at(revision), path) ?? nodeAt(replica.at(revision - 1), path);
    for (const watcher of due)
      if (node === null || allows(node, watcher.identities, PERMISSIONS.read)) watcher.notify(event, path, revision);
  }
}
