/** One version of the state tree, in pages that are changed in place. `tree.ts` adds the other versions. */
import { binaryStrings } from '#crypto';
import type { Bytes } from '../types/bytes.ts';
import { Changes, DELETED, headsAt, lengthAt } from './change.ts';
import { ABSENT, CHILDREN, HEAD_BYTES, LEAF_ENTRIES_MAX, leafOf, type Node } from './node.ts';
import {
  findRecord,
  hasChild,
  hashBranch,
  hashLeaf,
  leafStart,
  pageLength,
  RECORDS_AT,
  recordsIn,
  setChildDigest,
  shiftBounds,
  spaceFor,
} from './page.ts';
import { type Branch, Pager } from './pager.ts';
import { DIGEST_BYTES } from './path.ts';
import { bytesIn, comparePrefix, copyBytes, nibbleAt } from './views.ts';

const DIGEST_SPANS = Array.from({ length: CHILDREN }, (_, i) => [DIGEST_BYTES * i, DIGEST_BYTES * (i + 1)]).flat();

const childOf = ({ children }: Branch, slot: number): Branch | null => (children === null ? null : children[slot]!);

export class Trie {
  readonly pager = new Pager();
  readonly #root = this.pager.create(0);
  /** What interrupted an update. The trie then has no valid content. */
  #failure: unknown = null;

  /** Returns the value for the path at the beginning of `path`, or null if there is none. */
  get(path: DataView): Bytes | null {
    if (this.#failure !== null) throw this.#failure;
    let branch = this.#root;
    let slot = nibbleAt(path, 0, 0);
    for (let depth = 1, child = childOf(branch, slot); child !== null; child = childOf(branch, slot)) {
      branch = child;
      slot = nibbleAt(path, 0, depth++);
    }
    const page = this.pager.read(branch);
    const at = findRecord(page, slot, path, 0);
    const value = at < 0 ? null : this.pager.valueAt(page, at);
    this.pager.trim();
    return value;
  }

  /** Returns the node of the entries whose paths begin with the hex digits `prefix`. */
  nodeAt(prefix: string): Node {
    if (this.#failure !== null) throw this.#failure;
    const node = this.#readNode(prefix);
    this.pager.trim();
    return node;
  }

  /** Applies sorted changes with distinct paths. Returns those that undo them, which are sorted too. */
  apply(changes: Changes): Changes {
    if (this.#failure !== null) throw this.#failure;
    const undo = new Changes(changes.length);
    try {
      this.#update(this.#root, 0, changes, changes.starts.length, undo);
    } catch (error) {
      this.#failure = error;
      throw error;
    }
    return undo;
  }

  #readNode(prefix: string): Node {
    let branch = this.#root;
    for (const digit of prefix) {
      const slot = Number.parseInt(digit, CHILDREN);
      const child = childOf(branch, slot);
      if (child === null) return this.#leafAt(branch, slot, slot + 1, prefix);
      branch = child;
    }
    if (branch.size <= LEAF_ENTRIES_MAX) return this.#leafAt(branch, 0, CHILDREN, prefix);
    const page = this.pager.read(branch);
    const digests = binaryStrings(bytesIn(page, 0, RECORDS_AT), DIGEST_SPANS);
    const { size, bytes } = branch;
    return { size, bytes, digests: digests.map((digest, slot) => (hasChild(page, slot) ? digest : ABSENT)) };
  }

  #leafAt(branch: Branch, firstSlot: number, endSlot: number, prefix: string): Node {
    const page = this.pager.read(branch);
    const starts = recordsIn(page, leafStart(page, firstSlot), leafStart(page, endSlot));
    const matching = starts.filter(at => comparePrefix(page, at, prefix) === 0);
    return leafOf(headsAt(page, matching));
  }

  /** Applies the changes up to the index `to` that `undo` does not have yet. All of them belong to `branch`. */
  #update(branch: Branch, depth: number, changes: Changes, to: number, undo: Changes): void {
    const { view, starts } = changes;
    for (let first = undo.starts.length; first < to; first = undo.starts.length) {
      const slot = nibbleAt(view, starts[first]!, depth);
      let end = first + 1;
      while (end < to && nibbleAt(view, starts[end]!, depth) === slot) end++;
      // A leaf is searched from its start, so it must not grow long even for a moment.
      if (end - first > LEAF_ENTRIES_MAX && childOf(branch, slot) === null) this.#split(branch, slot, depth);
      const child = childOf(branch, slot);
      if (child === null) for (let i = first; i < end; i++) this.#change(branch, slot, view, starts[i]!, undo);
      else {
        const { size, bytes } = child;
        this.#update(child, depth + 1, changes, end, undo);
        branch.size += child.size - size;
        branch.bytes += child.bytes - bytes;
      }
      this.#settle(branch, slot, depth);
      if (child !== null || depth === 0) this.pager.trim();
    }
  }

  /** Applies the change at `start` to the leaf in `slot`. */
  #change(branch: Branch, slot: number, view: DataView, start: number, undo: Changes): void {
    const { pager } = this;
    const page = pager.read(branch);
    const found = findRecord(page, slot, view, start);
    const at = found < 0 ? ~found : found;
    const before = found < 0 ? DELETED : lengthAt(page, at);
    const after = lengthAt(view, start);
    const undoAt = undo.add(before);
    if (before === DELETED) copyBytes(view, start, undo.view, undoAt, DIGEST_BYTES);
    else {
      pager.takeRecord(page, at, undo.view, undoAt);
      branch.size--;
      branch.bytes -= HEAD_BYTES + before;
    }
    const removed = before === DELETED ? 0 : spaceFor(before);
    const edited = pager.splice(branch, slot, at, removed, after === DELETED ? 0 : spaceFor(after));
    if (after === DELETED) return;
    pager.putRecord(view, start, edited, at);
    branch.size++;
    branch.bytes += HEAD_BYTES + after;
  }

  /** Gives the child in `slot` the form that its size demands, and stores its digest. */
  #settle(branch: Branch, slot: number, depth: number): void {
    const { pager } = this;
    const child = childOf(branch, slot);
    if (child !== null && child.size <= LEAF_ENTRIES_MAX) this.#collapse(branch, slot, child);
    const ofLeaf = childOf(branch, slot) === null ? hashLeaf(pager.read(branch), slot) : null;
    const digest = ofLeaf ?? hashBranch(pager.read(childOf(branch, slot) ?? this.#split(branch, slot, depth)));
    setChildDigest(pager.edit(branch), slot, digest);
  }

  /** Replaces the leaf in `slot` by a branch with the same entries, and returns that. */
  #split(branch: Branch, slot: number, depth: number): Branch {
    const { pager } = this;
    const page = pager.read(branch);
    const from = leafStart(page, slot);
    const to = leafStart(page, slot + 1);
    const child = pager.create(to - from);
    const childPage = pager.edit(child);
    copyBytes(page, from, childPage, RECORDS_AT, to - from);
    for (const at of recordsIn(page, from, to)) {
      const length = lengthAt(page, at);
      shiftBounds(childPage, nibbleAt(page, at, depth + 1), spaceFor(length));
      child.size++;
      child.bytes += HEAD_BYTES + length;
    }
    pager.splice(branch, slot, from, to - from, 0);
    branch.children ??= new Array<Branch | null>(CHILDREN).fill(null);
    branch.children[slot] = child;
    for (let each = 0; each < CHILDREN; each++) this.#settle(child, each, depth + 1);
    return child;
  }

  /** Replaces a branch that has become small by a leaf. All its children are leaves. */
  #collapse(branch: Branch, slot: number, child: Branch): void {
    const { pager } = this;
    const childPage = pager.read(child);
    const length = pageLength(childPage) - RECORDS_AT;
    const at = leafStart(pager.read(branch), slot);
    copyBytes(childPage, RECORDS_AT, pager.splice(branch, slot, at, 0, length), at, length);
    pager.drop(child);
    branch.children![slot] = null;
  }
}
