/**
 * An ordered set of byte strings in the state, which an operation cannot list: a B+ tree whose pages are entries. Pages
 * are split, and deleted when empty, but never merged.
 */

import { entry } from '../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import { type Bytes, compareBytes, equalBytes } from '../../../ledger/types/bytes.ts';
import { bytes, list, struct, uint } from '../../../ledger/types/codec.ts';
import { lowerBound } from '../../../ledger/types/support/lower-bound.ts';
import { KEY_BYTES_MAX } from './records.ts';

const ITEMS_MAX = 32;
const PAGE_BYTES_MAX = 2_048;
/** So that both halves of a page of long items have some. */
const ITEMS_TO_SPLIT = 4;
const ROOT = 0;

/** In a page with children, child i has the items below `items[i]`, and from `items[i - 1]` on. */
interface Page {
  readonly items: readonly Bytes[];
  readonly children: readonly number[];
}

export const pages = entry(
  struct<Page>({ items: list(bytes(KEY_BYTES_MAX + 8), ITEMS_MAX), children: list(uint(), ITEMS_MAX + 1) }),
  (set: string, page: number) => `coordination/page/${set}/${page}`,
);
export const lastPages = entry(uint(), (set: string) => `coordination/pages/${set}`);

/** How many items are not above this one. */
const rankOf = (items: readonly Bytes[], item: Bytes): number =>
  lowerBound(items.length, at => compareBytes(items[at]!, item) <= 0);

const inserted = <T>(all: readonly T[], at: number, one: T): T[] => [...all.slice(0, at), one, ...all.slice(at)];
const without = <T>(all: readonly T[], at: number): T[] => all.filter((_, index) => index !== at);

const isOverfull = ({ items }: Page): boolean =>
  items.length > ITEMS_MAX ||
  (items.length >= ITEMS_TO_SPLIT && items.reduce((sum, { length }) => sum + length, 0) > PAGE_BYTES_MAX);

export class OrderedSet {
  readonly #state: ModuleState;
  readonly #name: string;

  constructor(state: ModuleState, name: string) {
    this.#state = state;
    this.#name = name;
  }

  /** The item must not be in the set. */
  add(item: Bytes): void {
    this.#add(ROOT, item);
  }

  /** The item must be in the set. */
  delete(item: Bytes): void {
    if (this.#delete(ROOT, item)) lastPages.set(this.#state, null, this.#name);
  }

  /** The items from `first` on, in order. The set must not change meanwhile. */
  *from(first: Bytes, id: number = ROOT): Generator<Bytes, void> {
    const { items, children } = this.#read(id);
    const at = rankOf(items, first);
    if (children.length > 0) for (const child of children.slice(at)) yield* this.from(first, child);
    else yield* items.slice(at > 0 && equalBytes(items[at - 1]!, first) ? at - 1 : at);
  }

  first(): Bytes | null {
    return this.from(new Uint8Array()).next().value ?? null;
  }

  #read(id: number): Page {
    return pages.get(this.#state, this.#name, id) ?? { items: [], children: [] };
  }

  #write(id: number, page: Page | null): void {
    pages.set(this.#state, page, this.#name, id);
  }

  #create(page: Page): number {
    const id = (lastPages.get(this.#state, this.#name) ?? ROOT) + 1;
    lastPages.set(this.#state, id, this.#name);
    this.#write(id, page);
    return id;
  }

  /** If the page was split, returns the least item and the id of its upper half. */
  #add(id: number, item: Bytes): readonly [Bytes, number] | null {
    const { items, children } = this.#read(id);
    const at = rankOf(items, item);
    if (children.length === 0) return this.#store(id, { items: inserted(items, at, item), children });
    const split = this.#add(children[at]!, item);
    return (
      split && this.#store(id, { items: inserted(items, at, split[0]), children: inserted(children, at + 1, split[1]) })
    );
  }

  #store(id: number, page: Page): readonly [Bytes, number] | null {
    if (!isOverfull(page)) {
      this.#write(id, page);
      return null;
    }
    const { items, children } = page;
    const middle = items.length >>> 1;
    const lower = { items: items.slice(0, middle), children: children.slice(0, middle + 1) };
    const upper = this.#create({
      items: items.slice(children.length === 0 ? middle : middle + 1),
      children: children.slice(middle + 1),
    });
    this.#write(id, id === ROOT ? { items: [items[middle]!], children: [this.#create(lower), upper] } : lower);
    return [items[middle]!, upper];
  }

  /** Returns whether the page is gone. */
  #delete(id: number, item: Bytes): boolean {
    const { items, children } = this.#read(id);
    const at = rankOf(items, item);
    if (children.length > 0 && !this.#delete(children[at]!, item)) return false;
    const isGone = (children.length > 0 ? children : items).length === 1;
    this.#write(id, isGone ? null : { items: without(items, Math.max(0, at - 1)), children: without(children, at) });
    return isGone;
  }
}
