/** The service Watch. A watcher is a cursor into the replica's history, so one that is slow needs no buffer. */
import { once } from 'node:events';
import { compareBytes } from '../../../../ledger/types/bytes.ts';
import { isIn, type KeyRange } from '../../rules/draft.ts';
import { keyOf, type Revision } from '../../rules/records.ts';
import type { Namespace } from '../namespace/namespace.ts';
import { isOfKey, recordAt, recordOf } from '../namespace/replica.ts';
import type { Stream } from './call.ts';
import { headerAt, keyValueOf, rangeOf } from './convert.ts';
import { etcdError } from './errors.ts';
import type { Keys } from './schema.ts';

/** Of a gateway. Each is compared with each change. */
const WATCHERS_MAX = 20_000;
/** A response ends with the revision that reaches this size. */
const RESPONSE_BYTES = 512 * 1024;
const EVENT_BYTES = 64;
const PROGRESS_MS = 5_000;
const NO_WATCHER = -1;
const SMALLEST_KEY = Uint8Array.of(0);
const PUT = 0;
const DELETE = 1;

interface Creation extends Keys {
  readonly start_revision: string;
  readonly progress_notify: boolean;
  /** The types of events to leave out. */
  readonly filters: readonly number[];
  readonly prev_kv: boolean;
  readonly watch_id: string;
}

interface WatchRequest {
  readonly create_request: Creation | null;
  readonly cancel_request: { readonly watch_id: string } | null;
  readonly progress_request: object | null;
}

interface Watcher {
  readonly creation: Creation;
  readonly range: KeyRange;
  next: Revision;
  isQuiet: boolean;
}

class Watchers {
  readonly #namespace: Namespace;
  readonly #stream: Stream<WatchRequest>;
  readonly #total: { count: number };
  readonly #byId = new Map<string, Watcher>();
  #nextId = 0;
  #isBlocked = false;

  constructor(namespace: Namespace, stream: Stream<WatchRequest>, total: { count: number }) {
    this.#namespace = namespace;
    this.#stream = stream;
    this.#total = total;
  }

  handle({ create_request: creation, cancel_request: cancellation, progress_request: progress }: WatchRequest): void {
    if (creation) this.#create(creation.key.length > 0 ? creation : { ...creation, key: SMALLEST_KEY });
    else if (cancellation) this.#cancel(cancellation.watch_id);
    else if (progress && [...this.#byId.values()].every(each => this.#isCurrent(each))) this.#send(NO_WATCHER);
  }

  /** Sends each watcher what it has not seen, as long as the client reads. */
  readonly advance = (): void => {
    for (const [id, watcher] of this.#byId)
      while (!this.#isBlocked && this.#byId.has(id) && watcher.next <= this.#namespace.replica.head.revision) {
        this.#sendEvents(id, watcher);
        const drained = this.#stream.drained();
        this.#isBlocked = drained !== null;
        drained?.then(() => {
          this.#isBlocked = false;
          // The others go first, so that one busy watcher does not starve them.
          if (this.#byId.delete(id)) this.#byId.set(id, watcher);
          this.advance();
        });
      }
  };

  readonly notifyProgress = (): void => {
    for (const [id, watcher] of this.#byId) {
      if (watcher.creation.progress_notify && watcher.isQuiet && !this.#isBlocked && this.#isCurrent(watcher))
        this.#send(id);
      watcher.isQuiet = true;
    }
  };

  close(): void {
    this.#total.count -= this.#byId.size;
    this.#byId.clear();
  }

  #isCurrent({ next }: Watcher): boolean {
    return next === this.#namespace.replica.head.revision + 1;
  }

  #send(id: string | number, fields: object = {}, revision: Revision = this.#namespace.replica.head.revision): void {
    this.#stream.send({ header: headerAt(revision), watch_id: id, ...fields });
  }

  #problemOf({ key, range_end: end, watch_id: id, start_revision: start }: Creation): string | null {
    if (Number(start) < 0) return etcdError('REVISION_COMPACTED').message;
    if (end.length > 0 && !(end.length === 1 && end[0] === 0) && compareBytes(key, end) >= 0)
      return 'mvcc: watcher range is empty';
    if (id !== '0' && this.#byId.has(id)) return 'mvcc: duplicate watch ID provided on the WatchStream';
    return this.#total.count < WATCHERS_MAX ? null : 'etcdserver: too many requests';
  }

  #create(creation: Creation): void {
    const problem = this.#problemOf(creation);
    if (problem !== null) {
      this.#send(NO_WATCHER, { created: true, canceled: true, cancel_reason: problem });
      return;
    }
    while (this.#byId.has(String(this.#nextId))) this.#nextId++;
    const id = creation.watch_id === '0' ? String(this.#nextId++) : creation.watch_id;
    const { revision, compacted } = this.#namespace.replica.head;
    const next = Number(creation.start_revision) || revision + 1;
    this.#byId.set(id, { creation, range: rangeOf(creation), next, isQuiet: true });
    this.#total.count++;
    this.#send(id, { created: true });
    if (next < compacted) this.#cancelCompacted(id);
    this.advance();
  }

  #cancel(id: string, fields?: object): void {
    if (!this.#byId.delete(id)) return;
    this.#total.count--;
    this.#send(id, { canceled: true, ...fields });
  }

  #cancelCompacted(id: string): void {
    const { compacted, oldest } = this.#namespace.replica.head;
    this.#cancel(id, { compact_revision: Math.max(compacted, oldest + 1) });
  }

  #sendEvents(id: string, watcher: Watcher): void {
    const { replica } = this.#namespace;
    const { creation, range, next } = watcher;
    if (next <= replica.head.oldest) {
      this.#cancelCompacted(id);
      return;
    }
    const events: object[] = [];
    let through = replica.head.revision;
    let last = 0;
    let bytes = 0;
    for (const entry of replica.historyFrom(next)) {
      if (bytes >= RESPONSE_BYTES && entry.revision > last) {
        through = entry.revision - 1;
        break;
      }
      if (!isOfKey(entry) || !isIn(range, keyOf(entry.change))) continue;
      const key = keyOf(entry.change);
      const record = recordOf(entry);
      // Kubernetes tells by a missing previous value that the revision before is compacted.
      const hasEarlier = creation.prev_kv && entry.revision > replica.head.compacted && record?.version !== 1;
      const earlier = hasEarlier ? recordAt(entry, entry.revision - 1) : null;
      const type = record === null ? DELETE : PUT;
      if (creation.filters.includes(type)) continue;
      const kv = record === null ? { key, mod_revision: entry.revision } : keyValueOf(record);
      events.push({ type, kv, prev_kv: earlier && keyValueOf(earlier) });
      bytes += EVENT_BYTES + key.length + (record?.value.length ?? 0) + (earlier?.value.length ?? 0);
      last = entry.revision;
    }
    watcher.next = through + 1;
    if (events.length === 0) return;
    watcher.isQuiet = false;
    this.#send(id, { events }, through);
  }
}

export function watchService(namespace: Namespace): (stream: Stream<WatchRequest>) => Promise<void> {
  const total = { count: 0 };
  return async stream => {
    const { follower } = namespace;
    const watchers = new Watchers(namespace, stream, total);
    const timer = setInterval(watchers.notifyProgress, PROGRESS_MS);
    follower.on('update', watchers.advance);
    try {
      for await (const request of stream.requests) {
        if (!follower.isRecent) await follower.sync();
        watchers.handle(request);
        await stream.drained();
      }
      if (!stream.signal.aborted) await once(stream.signal, 'abort');
    } finally {
      clearInterval(timer);
      follower.off('update', watchers.advance);
      watchers.close();
    }
  };
}
