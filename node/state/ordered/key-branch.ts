/** An inner node of the B+ tree of `ordered-keys.ts`. */
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';

/** Some fifty children with usual keys, and a dozen with the longest. */
const BRANCH_MEMORY_MAX = 16 * 1024;
/** The objects that stand for a child, also while it is on the disk. */
const CHILD_MEMORY = 224;

export interface Child<T> {
  /** No key of the child is before this one, unless it is the first child. */
  readonly start: string;
  readonly page: T;
}

const memoryOf = (children: readonly Child<unknown>[]): number =>
  children.reduce((sum, { start }) => sum + CHILD_MEMORY + start.length, 0);

export class KeyBranch<T> {
  readonly #children: Child<T>[];
  #memoryBytes: number;

  constructor(children: Child<T>[]) {
    this.#children = children;
    this.#memoryBytes = memoryOf(children);
  }

  get children(): readonly Child<T>[] {
    return this.#children;
  }

  /** Without the contents of the children. */
  get memoryBytes(): number {
    return this.#memoryBytes;
  }

  get isEmpty(): boolean {
    return this.#children.length === 0;
  }

  get isFull(): boolean {
    return this.#memoryBytes > BRANCH_MEMORY_MAX;
  }

  /** The index of the child to which a key belongs. */
  indexOf(key: string): number {
    return lowerBound(this.#children.length - 1, i => this.#children[i + 1]!.start <= key);
  }

  /** Like the method of arrays. */
  splice(at: number, count: number, ...added: Child<T>[]): Child<T>[] {
    const removed = this.#children.splice(at, count, ...added);
    this.#memoryBytes += memoryOf(added) - memoryOf(removed);
    return removed;
  }

  /** Moves the last children to a new branch. */
  split(): readonly [start: string, last: KeyBranch<T>] {
    const { length } = this.#children;
    const moved = this.splice(length >>> 1, length);
    return [moved[0]!.start, new KeyBranch(moved)];
  }
}
