/** Adds versions to a replica's store and removes them. The result does not depend on the order in which they come. */
import { changeCount } from '../../../ledger/module/entry.ts';
import type { ModuleState } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Hash, MemberId, Millis } from '../../../ledger/types/ids.ts';
import { dotOf, isErasing, isPurge, markIn } from '../protocol/versions.ts';
import type { Header, Version } from '../rules/version.ts';
import { hasRoomFor, updateTree } from './hash-tree.ts';
import {
  covered,
  evidence,
  expiries,
  type Floor,
  floors,
  heads,
  history,
  marked,
  partKey,
  STORED_PART_BYTES,
  type Stored,
  unerased,
  usage,
  versions,
} from './tables.ts';

/** About what a version takes in the tables besides its body and its context. */
const VERSION_BYTES = 1_024;
const DOT_BYTES = 256;

const costOf = ({ size, context }: Header, hasBody: boolean): number =>
  VERSION_BYTES + DOT_BYTES * context.length + (hasBody ? size : 0);

const partKeys = (id: Hash, { collection, key, size }: Header): string[] =>
  Array.from({ length: Math.ceil(size / STORED_PART_BYTES) }, (_, index) => partKey(collection, key, id, index));

/** Ends early if the body is erased meanwhile. */
export function* partsOf(store: StateReader, id: Hash, header: Header): Generator<Bytes, void> {
  for (const key of partKeys(id, header)) {
    const part = store.get(key);
    if (part === null) return;
    yield part;
  }
}

const isAbove = (one: Floor, other: Floor | null): boolean =>
  other === null || one.time > other.time || (one.time === other.time && one.id > other.id);

/** A version as it may be shown or sent: the floor counts at once, although erasing takes several steps. */
export function versionAt(store: StateReader, collection: string, id: Hash): Stored | null {
  const stored = versions.get(store, collection, id);
  const floor = stored && floors.get(store, collection, stored.version.header.key);
  if (floor === null || stored!.version.header.time > floor.time) return stored;
  return floor.id === id ? { ...stored!, hasBody: false } : null;
}

/** A version that was checked. Its body is null only if it erases that. */
export interface Incoming {
  readonly id: Hash;
  readonly version: Version;
  readonly body: Bytes | null;
  readonly payer: MemberId;
}

export type Insertion = 'stored' | 'known' | 'erased' | 'full';

export function insert(draft: ModuleState, incoming: Incoming, now: Millis, bytesMax: number): Insertion {
  const { id, version, payer } = incoming;
  const { header } = version;
  const { collection, key, time, erasesAt } = header;
  const floor = floors.get(draft, collection, key);
  const purges = isPurge(header);
  const hasBody = incoming.body !== null && !isErasing(header, now);
  if (versionAt(draft, collection, id) !== null) return 'known';
  const isBelow = purges ? !isAbove({ time, id }, floor) : time <= (floor?.time ?? -1);
  if (isBelow && floor!.id !== id) return 'erased';
  // It is erased, but not removed yet. It must not be counted twice.
  remove(draft, collection, id);
  const cost = costOf(header, hasBody);
  // A member that is full must be able to purge.
  const isFull = (usage.get(draft, payer) ?? 0) + cost > (purges ? 2 : 1) * bytesMax;
  if (isFull || !hasRoomFor(draft, collection, id)) return 'full';
  changeCount(usage, draft, payer, cost);
  versions.set(draft, { version, payer, hasBody }, collection, id);
  updateTree(draft, collection, id, true);
  addToHistory(draft, id, version);
  if (purges) raiseFloor(draft, id, header);
  else updateHeads(draft, id, header);
  if (hasBody) {
    for (const [at, path] of partKeys(id, header).entries())
      draft.set(path, incoming.body!.subarray(at * STORED_PART_BYTES, (at + 1) * STORED_PART_BYTES));
    if (erasesAt !== null) expiries.set(draft, true, erasesAt, collection, id);
  }
  return 'stored';
}

export function setHistory(draft: ModuleState, header: Header, ids: readonly Hash[] | null): void {
  const dot = dotOf(header);
  history.set(draft, ids, header.collection, header.key, dot);
  marked.set(draft, ids, header.collection, header.key, markIn(header), dot);
}

function addToHistory(draft: ModuleState, id: Hash, version: Version): void {
  const { collection, key, author } = version.header;
  const same = history.get(draft, collection, key, dotOf(version.header)) ?? [];
  setHistory(draft, version.header, [...same, id]);
  if (same.length > 0 && evidence.get(draft, collection, author) === null)
    evidence.set(draft, [versions.get(draft, collection, same[0]!)!.version, version], collection, author);
}

/** A version supersedes what its context covers, and the earlier versions of its own writer. */
function updateHeads(draft: ModuleState, id: Hash, header: Header): void {
  const { collection, key, context } = header;
  for (const { writer, time } of context) {
    if (time <= (covered.get(draft, collection, key, writer) ?? -1)) continue;
    covered.set(draft, time, collection, key, writer);
    const head = heads.get(draft, collection, key, writer);
    if (head !== null && head.time <= time) heads.set(draft, null, collection, key, writer);
  }
  const { writer, time } = dotOf(header);
  const own = heads.get(draft, collection, key, writer);
  if (time <= (covered.get(draft, collection, key, writer) ?? -1) || time < (own?.time ?? 0)) return;
  heads.set(draft, { time, ids: own?.time === time ? [...new Set([...own.ids, id])] : [id] }, collection, key, writer);
}

function raiseFloor(draft: ModuleState, id: Hash, { collection, key, time }: Header): void {
  if (!isAbove({ time, id }, floors.get(draft, collection, key))) return;
  floors.set(draft, { time, id }, collection, key);
  unerased.set(draft, true, collection, key);
}

export function removeBody(draft: ModuleState, collection: string, id: Hash): void {
  const stored = versions.get(draft, collection, id);
  if (!stored?.hasBody) return;
  const { header } = stored.version;
  for (const path of partKeys(id, header)) draft.set(path, null);
  if (header.erasesAt !== null) expiries.set(draft, null, header.erasesAt, collection, id);
  changeCount(usage, draft, stored.payer, -header.size);
  versions.set(draft, { ...stored, hasBody: false }, collection, id);
}

/** For a version below the floor, or of a collection that the node leaves. What its context covers stays covered. */
export function remove(draft: ModuleState, collection: string, id: Hash): void {
  const stored = versions.get(draft, collection, id);
  if (stored === null) return;
  const { header } = stored.version;
  removeBody(draft, collection, id);
  changeCount(usage, draft, stored.payer, -costOf(header, false));
  versions.set(draft, null, collection, id);
  updateTree(draft, collection, id, false);
  const others = history.get(draft, collection, header.key, dotOf(header))!.filter(other => other !== id);
  setHistory(draft, header, others.length === 0 ? null : others);
}
