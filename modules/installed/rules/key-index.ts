/**
 * The keys of a listed entry in ascending order, as a B+ tree in the state. The state tree is ordered by hashes, so it
 * cannot list them. Pages are split when they are full, and deleted when they are empty.
 */
import { entry } from '../../../ledger/module/entry.ts';
import { binaryStoredValue } from '../../../ledger/module/installed.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';

/** `pages` is empty in a leaf. Elsewhere it has one more than `keys`, each of which begins the page after it. */
type Page = { readonly keys: readonly string[]; readonly pages: readonly number[] };

/** A new key rewrites its page, which counts towards the budget of bytes. */
const PAGE_CHARACTERS_MAX = 512;
const PAGE_KEYS_MAX = 32;
/** So that pages of long keys still branch. */
const SPLIT_KEYS_MIN = 5;

const ROOT = 0;
const EMPTY: Page = { keys: [], pages: [] };

const stored = entry(binaryStoredValue, (name: string, page: number | 'last') => `${name}#${page}`);

const isFull = ({ keys }: Page): boolean =>
  keys.length > PAGE_KEYS_MAX || (keys.length >= SPLIT_KEYS_MIN && keys.join('').length > PAGE_CHARACTERS_MAX);

/** How many keys of the page are not greater than `key`. */
const rankIn = ({ keys }: Page, key: string): number => keys.findLastIndex(each => each <= key) + 1;

function halvesOf({ keys, pages }: Page): readonly [left: Page, separator: string, right: Page] {
  const middle = keys.length >> 1;
  const left = { keys: keys.slice(0, middle), pages: pages.slice(0, middle + 1) };
  const right = { keys: keys.slice(pages.length === 0 ? middle : middle + 1), pages: pages.slice(middle + 1) };
  return [left, keys[middle]!, right];
}

export class KeyIndex {
  readonly #state: ModuleState;
  readonly #name: string;

  /** `prefix` is that of the entry's keys, such as `credit/letter/`. The keys of the index leave it out. */
  constructor(state: ModuleState, prefix: string) {
    this.#state = state;
    this.#name = prefix.replace('/', '/.index/');
  }

  /** The key must be new. */
  add(key: string): void {
    const root = this.#withKey(this.#read(ROOT), key);
    if (root !== null) this.#write(ROOT, isFull(root) ? this.#above(root) : root);
  }

  /** The key must be there. */
  remove(key: string): void {
    this.#remove(ROOT, key);
  }

  /** Yields the keys that are not below `first`. */
  *from(first: string, number = ROOT): Generator<string> {
    const page = this.#read(number);
    if (page.pages.length === 0) yield* page.keys.filter(key => key >= first);
    for (const child of page.pages.slice(rankIn(page, first))) yield* this.from(first, child);
  }

  /** Splits the root, and returns the new one. */
  #above(root: Page): Page {
    const [left, separator, right] = halvesOf(root);
    return { keys: [separator], pages: [this.#create(left), this.#create(right)] };
  }

  /** Adds the key below a page. Returns that page if it has changed, and leaves it to the caller to write it. */
  #withKey(page: Page, key: string): Page | null {
    const at = rankIn(page, key);
    const number = page.pages[at];
    if (number === undefined) return { keys: page.keys.toSpliced(at, 0, key), pages: [] };
    const child = this.#withKey(this.#read(number), key);
    if (child === null) return null;
    if (!isFull(child)) {
      this.#write(number, child);
      return null;
    }
    const [left, separator, right] = halvesOf(child);
    this.#write(number, left);
    return { keys: page.keys.toSpliced(at, 0, separator), pages: page.pages.toSpliced(at + 1, 0, this.#create(right)) };
  }

  /** Returns whether the page has become empty. */
  #remove(number: number, key: string): boolean {
    const page = this.#read(number);
    const at = rankIn(page, key);
    const child = page.pages[at];
    if (child !== undefined && !this.#remove(child, key)) return false;
    const rest = { keys: page.keys.toSpliced(Math.max(at - 1, 0), 1), pages: page.pages.toSpliced(at, 1) };
    const isEmpty = rest.keys.length === 0 && rest.pages.length === 0;
    this.#write(number, isEmpty ? null : rest);
    return isEmpty;
  }

  #read(number: number): Page {
    return (stored.get(this.#state, this.#name, number)?.value ?? EMPTY) as Page;
  }

  #write(number: number | 'last', value: Page | number | null): void {
    stored.set(this.#state, value === null ? null : { migrations: 0, value }, this.#name, number);
  }

  #create(page: Page): number {
    const number = Number(stored.get(this.#state, this.#name, 'last')?.value ?? ROOT) + 1;
    this.#write('last', number);
    this.#write(number, page);
    return number;
  }
}
