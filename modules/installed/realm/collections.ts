/**
 * `Map` and `Set`, with the behaviour of V8's, but in constant time whatever the keys. V8 hashes numbers without a
 * seed, a bigint by its lowest 64 bits and a long text by its length, and it walks past deleted keys.
 */
import { sha256Hex } from '#crypto';
import type { Owner } from './absent.ts';
import { adopt, type Callable, type Cost, free, metered, real, restrict, type Untyped } from './context.ts';
import { from } from './lists.ts';
import { bounded, charge, compared, HASHED_LENGTH_MAX, OBJECT_STEPS } from './meter.ts';

interface Link {
  readonly key: unknown;
  value: unknown;
  /** It stays in a deleted link, so that an iterator finds its way back. */
  previous: Link | null;
  next: Link | null;
  isDeleted: boolean;
}

/** Odd, so that multiplying by it maps the integers of 32 bits onto themselves. No result depends on it. */
const SECRET = crypto.getRandomValues(new Int32Array(1))[0]! | 1;

/** Stands for a key, and has a hash that nobody can predict. Objects have one, and so do texts that are no numbers. */
function tagOf(key: unknown): unknown {
  if (typeof key === 'number') return (key | 0) === key ? Math.imul(key, SECRET) : `#n${key}`;
  if (typeof key === 'bigint') return `#b${key.toString(32)}`;
  if (typeof key !== 'string') return key;
  if (key.length > HASHED_LENGTH_MAX - 2) return `#h${sha256Hex(Buffer.from(key, 'utf16le'))}`;
  return key > ':' ? key : `#t${key}`;
}

/** Keys with their values, in the order in which they were added. */
class Table {
  /** Nothing is deleted from it. Each link was paid for. */
  readonly #links = new Map<unknown, Link>();
  readonly start: Link = { key: null, value: null, previous: null, next: null, isDeleted: false };
  #last: Link = this.start;
  size = 0;

  find(key: unknown): Link | null {
    const link = this.#links.get(tagOf(key));
    return link === undefined || link.isDeleted ? null : link;
  }

  put(key: unknown, value: unknown): void {
    const tag = tagOf(key);
    const known = this.#links.get(tag);
    if (known !== undefined && !known.isDeleted) {
      known.value = value;
      return;
    }
    const link = { key: key === 0 ? 0 : key, value, previous: this.#last, next: null, isDeleted: false };
    this.#links.set(tag, link);
    this.#last.next = link;
    this.#last = link;
    this.size++;
  }

  remove(link: Link): void {
    link.isDeleted = true;
    link.previous!.next = link.next;
    if (link.next === null) this.#last = link.previous!;
    else link.next.previous = link.previous;
    this.size--;
  }
}

function linkAfter(link: Link): Link | null {
  let kept = link;
  while (kept.isDeleted) kept = kept.previous!;
  return kept.next;
}

const keyed: Cost = (_, [key]) => void compared(key);
const added: Cost = (self, args) => {
  keyed(self, args);
  charge(OBJECT_STEPS);
};

export interface CollectionClass {
  readonly prototype: object;
  create(items: unknown): object;
}

/** Each call makes classes of its own, so that the methods of one refuse the objects of the other. */
function collectionClass(owner: Owner & ('a Map' | 'a Set')): CollectionClass {
  const isMap = owner === 'a Map';
  const keyOf = (link: Link): unknown => link.key;
  const valueIn = isMap ? (link: Link): unknown => link.value : keyOf;
  const entryOf = (link: Link): unknown => real.pair(link.key, valueIn(link));

  class Cursor {
    #link: Link | null;
    readonly #itemOf: typeof keyOf;

    constructor(table: Table, itemOf: typeof keyOf) {
      this.#link = table.start;
      this.#itemOf = itemOf;
    }

    next(): unknown {
      this.#link &&= linkAfter(this.#link);
      return this.#link === null ? real.step(undefined, true) : real.step(this.#itemOf(this.#link), false);
    }
  }

  class Collection {
    readonly #table = new Table();

    get size(): number {
      return this.#table.size;
    }

    has(key: unknown): boolean {
      return this.#table.find(key) !== null;
    }

    get(key: unknown): unknown {
      return this.#table.find(key)?.value;
    }

    set(key: unknown, value: unknown): this {
      this.#table.put(key, value);
      return this;
    }

    add(key: unknown): this {
      this.#table.put(key, null);
      return this;
    }

    delete(key: unknown): boolean {
      const link = this.#table.find(key);
      if (link !== null) this.#table.remove(link);
      return link !== null;
    }

    clear(): void {
      const table = this.#table;
      while (table.start.next !== null) table.remove(table.start.next);
    }

    forEach(visit: Callable, self: unknown): void {
      const { start } = this.#table;
      if (typeof visit !== 'function') throw new TypeError('forEach takes a function');
      for (let link = start.next; link !== null; link = linkAfter(link))
        Reflect.apply(visit, self, [valueIn(link), link.key, this]);
    }

    entries(): Cursor {
      return new Cursor(this.#table, entryOf);
    }

    keys(): Cursor {
      return new Cursor(this.#table, keyOf);
    }

    values(): Cursor {
      return new Cursor(this.#table, valueIn);
    }

    [Symbol.iterator](): Cursor {
      return new Cursor(this.#table, isMap ? entryOf : keyOf);
    }
  }

  adopt(Cursor.prototype.next);
  restrict(Object.setPrototypeOf(Cursor.prototype, real.Iterator.prototype), null, { kept: ['next'] });
  const methods = metered(Collection.prototype, {
    [isMap ? 'get has delete' : 'has delete']: keyed,
    [isMap ? 'set' : 'add']: added,
    'clear entries keys values': free,
    forEach: self => charge(bounded(self?.size)),
  });
  restrict(Object.setPrototypeOf(Collection.prototype, real.Object.prototype), owner, { methods, kept: ['size'] });

  function create(items: unknown): object {
    const collection = new Collection();
    for (const item of items === undefined || items === null ? [] : (from(items) as Untyped[])) {
      if (isMap && Object(item) !== item) throw new TypeError('a Map is made of pairs');
      if (isMap) collection.set(item[0], item[1]);
      else collection.add(item);
    }
    return collection;
  }

  return { prototype: Collection.prototype, create };
}

export const MAP: CollectionClass = collectionClass('a Map');
export const SET: CollectionClass = collectionClass('a Set');
