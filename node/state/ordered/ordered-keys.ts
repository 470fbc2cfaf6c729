/**
 * An ordered set of state keys. With it a query of a module can read many keys in one synchronous step, during
 * which the state does not change; the database can list keys only asynchronously. It is a B+ tree whose pages are
 * freed when they are empty, and never merged (Johnson and Shasha, 1993).
 */
import { type Child, KeyBranch } from './key-branch.ts';
import { KeyLeaf } from './key-leaf.ts';
import type { KeyPage, KeyPages } from './key-pages.ts';

/** Keys are ASCII text. Those that only limit a list can be any text. All methods can throw SWAP_READ_FAILED. */
export interface OrderedKeys {
  readonly size: number;
  /** Adding a key that is there, or deleting one that is not, changes nothing. */
  add(key: string): void;
  delete(key: string): void;
  /** Returns the first `limit` keys (at least 1) that begin with `prefix` and come after `after`, ascending. */
  list(prefix: string, after: string | null, limit: number): string[];
  /** Returns the last `limit` keys (at least 1) that begin with `prefix` and come before `before`, descending. */
  listBack(prefix: string, before: string | null, limit: number): string[];
}

type Change = 'add' | 'delete';
type Direction = 'ascend' | 'descend';

export function orderedKeys(pages: KeyPages): OrderedKeys {
  let root = pages.create(new KeyLeaf());
  let size = 0;

  /** Returns what takes the place of a child that has become full or empty; null if it is neither. */
  function splitOrFree(child: Child<KeyPage>): Child<KeyPage>[] | null {
    const node = pages.read(child.page);
    if (node.isEmpty) {
      pages.free(child.page);
      return [];
    }
    if (!node.isFull) return null;
    const [start, last] = node.split();
    pages.markChanged(child.page);
    return [child, { start, page: pages.create(last) }];
  }

  /** Returns whether anything has changed. The caller then has to split or free the page if necessary. */
  function changePage(page: KeyPage, change: Change, key: string): boolean {
    const node = pages.read(page);
    const hasChanged = node instanceof KeyLeaf ? node[change](key) : changeBranch(node, change, key);
    if (hasChanged) pages.markChanged(page);
    return hasChanged;
  }

  function changeBranch(branch: KeyBranch<KeyPage>, change: Change, key: string): boolean {
    const at = branch.indexOf(key);
    const child = branch.children[at]!;
    if (!changePage(child.page, change, key)) return false;
    const replacement = splitOrFree(child);
    if (replacement !== null) branch.splice(at, 1, ...replacement);
    return true;
  }

  function changeTree(change: Change, key: string): void {
    if (changePage(root, change, key)) {
      size += change === 'add' ? 1 : -1;
      const children = splitOrFree({ start: '', page: root });
      if (children !== null) root = pages.create(children.length === 0 ? new KeyLeaf() : new KeyBranch(children));
    }
    pages.evict();
  }

  /** Like {@link KeyLeaf.ascend} and {@link KeyLeaf.descend}. */
  function walk(page: KeyPage, direction: Direction, from: string, visit: (key: string) => boolean): boolean {
    const node = pages.read(page);
    if (node instanceof KeyLeaf) return node[direction](from, visit);
    const { children } = node;
    for (let at = node.indexOf(from); at >= 0 && at < children.length; at += direction === 'ascend' ? 1 : -1)
      if (!walk(children[at]!.page, direction, from, visit)) return false;
    return true;
  }

  function collect(direction: Direction, from: string, prefix: string, limit: number): string[] {
    const found: string[] = [];
    walk(root, direction, from, key => key.startsWith(prefix) && found.push(key) < limit);
    pages.evict();
    return found;
  }

  return {
    get size() {
      return size;
    },
    add: key => changeTree('add', key),
    delete: key => changeTree('delete', key),
    list: (prefix, after, limit) =>
      collect('ascend', after !== null && after >= prefix ? `${after}\0` : prefix, prefix, limit),
    listBack(prefix, before, limit) {
      const prefixEnd = `${prefix}\uffff`;
      return collect('descend', before !== null && before < prefixEnd ? before : prefixEnd, prefix, limit);
    },
  };
}
