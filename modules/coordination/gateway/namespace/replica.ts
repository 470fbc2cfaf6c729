/** A copy of a namespace in memory, with the history that the ledger still has. */
import sortedBtree from 'sorted-btree';
import { type Bytes, compareBytes } from '../../../../ledger/types/bytes.ts';
import { lowerBound } from '../../../../ledger/types/support/lower-bound.ts';
import type { KeyView } from '../../rules/draft.ts';
import {
  type KeyChange,
  type KeyRecord,
  keyOf,
  type Lease,
  type LeaseId,
  type LogEntry,
  type Position,
  type Revision,
} from '../../rules/records.ts';
import type { Head } from '../../rules/state.ts';

const BTree = sortedBtree.default;

export interface Logged extends LogEntry {
  readonly position: Position;
  /** The change of the same key before this one, until that is swept. */
  earlier: Logged | null;
}

export const isOfKey = (entry: Logged): entry is Logged & { readonly change: KeyChange } =>
  entry.change.type === 'put' || entry.change.type === 'delete';

export const recordOf = (entry: Logged | null | undefined): KeyRecord | null =>
  entry?.change.type === 'put' ? entry.change.record : null;

export function recordAt(latest: Logged | undefined, revision: Revision): KeyRecord | null {
  let entry = latest ?? null;
  while (entry !== null && entry.revision > revision) entry = entry.earlier;
  return recordOf(entry);
}

export class Replica {
  /** Its revision and position are those of what is applied, which is always whole revisions. */
  head: Head = { revision: 1, position: 0, compacted: 0, swept: 0, oldest: 0, bytes: 0 };
  /** The last position that has arrived. */
  received: Position = 0;
  readonly leases = new Map<LeaseId, Lease>();
  readonly #keys = new BTree<Bytes, Logged>(undefined, compareBytes);
  /** The entries after `head.swept`. */
  #history: Logged[] = [];
  /** Those of a revision that may continue on the next page. */
  #pending: Logged[] = [];

  /** Whether a page can follow: a sweep of entries that have not arrived may have hidden deletions. */
  canContinue({ swept }: Head): boolean {
    return this.received === 0 || this.received >= swept || swept === this.head.swept;
  }

  /** Takes the next page of the log, and returns the entries that it has applied. */
  add(entries: readonly Logged[], head: Head): Logged[] {
    const all = [...this.#pending, ...entries];
    this.received = all.at(-1)?.position ?? this.received;
    const isComplete = this.received === head.position;
    const whole = isComplete ? all.length : all.findIndex(({ revision }) => revision === all.at(-1)!.revision);
    this.#pending = all.splice(whole);
    for (const entry of all) this.#apply(entry);
    const { revision, position } = isComplete ? head : (all.at(-1) ?? this.head);
    this.head = { ...head, revision, position };
    this.#sweep();
    return all;
  }

  /** `revision` must be from `head.oldest` to `head.revision`. */
  at(revision: Revision = this.head.revision): KeyView {
    return {
      get: key => recordAt(this.#keys.get(key), revision),
      between: (from, before) => {
        const records: KeyRecord[] = [];
        const last = before ?? this.#keys.maxKey();
        if (last !== undefined)
          this.#keys.forRange(from, last, before === null, (_, latest) => {
            const record = recordAt(latest, revision);
            if (record !== null) records.push(record);
          });
        return records;
      },
    };
  }

  /** The entries from a revision on, which must be above `head.oldest`. Do not keep it beyond the next page. */
  *historyFrom(revision: Revision): Generator<Logged, void> {
    const history = this.#history;
    for (let at = lowerBound(history.length, index => history[index]!.revision < revision); at < history.length; at++)
      yield history[at]!;
  }

  #apply(entry: Logged): void {
    const { change } = entry;
    this.#history.push(entry);
    if (isOfKey(entry)) {
      entry.earlier = this.#keys.get(keyOf(entry.change)) ?? null;
      this.#keys.set(keyOf(entry.change), entry);
    } else if (change.type === 'lease') {
      if (change.lease === null) this.leases.delete(change.id);
      else this.leases.set(change.id, change.lease);
    }
  }

  #sweep(): void {
    const history = this.#history;
    const count = lowerBound(history.length, at => history[at]!.position <= this.head.swept);
    for (const entry of history.splice(0, count)) {
      entry.earlier = null;
      const { change } = entry;
      if (change.type === 'delete' && this.#keys.get(change.key) === entry) this.#keys.delete(change.key);
    }
  }
}
