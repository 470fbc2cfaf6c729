/**
 * Versions of the state share one trie, which holds the version that was made last. Every other one is a list of
 * changes against a neighbour that is closer to the trie (Baker, Shallow Binding Makes Functional Arrays Fast, 1991).
 * So a version keeps all later changes in memory: never hold on to one while the ledger goes on.
 */
import { type Bytes, compareText } from '../types/bytes.ts';
import type { Coroutine } from '../types/support/coroutine.ts';
import { type Changes, DELETED, headsAt, lengthAt } from './change.ts';
import {
  CHILDREN,
  childDigest,
  HEAD_BYTES,
  isBranch,
  LEAF_ENTRIES_MAX,
  type LeafNode,
  leafOf,
  type Node,
  nodeOf,
  valueLengthOf,
} from './node.ts';
import { DIGEST_BYTES, HEX_DIGITS, pathOf } from './path.ts';
import type { Trie } from './trie.ts';
import { copyOf, nibbleAt, setDigest } from './views.ts';

/** A version is `base` with these sorted `changes`. */
interface Difference {
  readonly base: Version;
  readonly changes: Changes;
}

const path = new DataView(new ArrayBuffer(DIGEST_BYTES));

/** Its content never changes. */
export class Version {
  readonly trie: Trie;
  /** Null while the trie holds this version. */
  #difference: Difference | null;
  /** The nodes that are known, by prefix. */
  readonly #nodes = new Map<string, Node>();

  /** Without `difference`, it is the present content of the trie, which must have no version for that yet. */
  constructor(trie: Trie, difference: Difference | null = null) {
    this.trie = trie;
    this.#difference = difference;
    if (difference === null) this.#nodes.set('', trie.nodeAt(''));
  }

  get isInTrie(): boolean {
    return this.#difference === null;
  }

  /** Returns the value of a key, or null if there is none. */
  readonly get = (key: string): Bytes | null => {
    setDigest(path, 0, pathOf(key));
    for (let difference = this.#difference; difference !== null; difference = difference.base.#difference) {
      const { changes } = difference;
      const at = changes.find(path);
      if (at < 0) continue;
      const length = lengthAt(changes.view, at);
      return length === DELETED ? null : copyOf(changes.view, at + HEAD_BYTES, length);
    }
    return this.trie.get(path);
  };

  /** Returns the version after sorted changes, and makes the trie hold it. */
  apply(changes: Changes): Version {
    for (const version of this.#wayToTrie().reverse()) {
      const { base, changes: back } = version.#difference!;
      base.#difference = { base: version, changes: this.trie.apply(back) };
      version.#difference = null;
    }
    const undo = this.trie.apply(changes);
    const after = new Version(this.trie);
    this.#difference = { base: after, changes: undo };
    return after;
  }

  /**
   * Returns the node of the entries whose paths begin with the hex digits `prefix`. Outside of the trie that means
   * hashing all changes under it once, which {@link prepareNodes} does in steps.
   */
  nodeAt(prefix: string): Node {
    const changed: Version[] = [];
    let version: Version = this;
    for (; version.#difference !== null && !version.#nodes.has(prefix); version = version.#difference.base)
      if (version.#difference.changes.startsUnder(prefix).length > 0) changed.push(version);
    let node = version.#nodes.get(prefix) ?? this.trie.nodeAt(prefix);
    for (const each of changed.reverse()) {
      node = each.#derive(prefix, node);
      each.#nodes.set(prefix, node);
    }
    return node;
  }

  *prepareNodes(): Coroutine<void> {
    const way = this.#wayToTrie();
    const prepared = way.findIndex(version => version.#nodes.has(HEX_DIGITS.at(-1)!));
    for (const version of way.slice(0, prepared < 0 ? way.length : prepared).reverse())
      for (const digit of HEX_DIGITS) {
        version.#nodes.set(digit, version.nodeAt(digit));
        yield;
      }
  }

  /** Returns this version and its bases, without the one in the trie. */
  #wayToTrie(): Version[] {
    const way: Version[] = [];
    for (let version: Version = this; version.#difference !== null; version = version.#difference.base)
      way.push(version);
    return way;
  }

  /** Computes a node from the one that the base has at the same prefix. */
  #derive(prefix: string, ofBase: Node): Node {
    const { base, changes } = this.#difference!;
    const starts = changes.startsUnder(prefix);
    if (!isBranch(ofBase)) {
      const heads = new Map([...ofBase.heads, ...headsAt(changes.view, starts)].map(head => [pathIn(head), head]));
      const kept = [...heads.values()].filter(head => valueLengthOf(head) !== DELETED);
      return nodeOf(kept.sort(compareText), prefix.length);
    }
    let { size, bytes } = ofBase;
    const digests = [...ofBase.digests];
    for (const slot of new Set(starts.map(start => nibbleAt(changes.view, start, prefix.length)))) {
      const childPrefix = prefix + HEX_DIGITS[slot];
      const before = base.nodeAt(childPrefix);
      const after = this.#nodes.get(childPrefix) ?? this.#derive(childPrefix, before);
      this.#nodes.set(childPrefix, after);
      size += after.size - before.size;
      bytes += after.bytes - before.bytes;
      digests[slot] = childDigest(after);
    }
    if (size > LEAF_ENTRIES_MAX) return { size, bytes, digests };
    const children = Array.from({ length: CHILDREN }, (_, slot) => this.nodeAt(prefix + HEX_DIGITS[slot]) as LeafNode);
    return leafOf(children.flatMap(child => child.heads));
  }
}

const pathIn = (head: string): string => head.slice(0, DIGEST_BYTES);
