/** Reads and changes a namespace in the state. Each change also goes into its log, which gateways follow. */
import { weigh } from '../../../ledger/module/operation.ts';
import { compareBytes } from '../../../ledger/types/bytes.ts';
import { Draft, type KeyView } from './draft.ts';
import { joinLocks, leaveLocks } from './locks.ts';
import { OrderedSet } from './ordered-set.ts';
import { type Change, type KeyChange, type KeyRecord, keyOf, type LeaseId, nameOf, type Position } from './records.ts';
import { type Head, heads, keys, log, type Scope } from './state.ts';

/** Of the log. Every gateway has it in memory. */
export const QUOTA_BYTES = 256 * 1024 * 1024;
const ENTRY_BYTES = 256;
/** The payload does not bound what a request stores: it can copy a value. */
const STORED_BYTES_PER_WEIGHT = 16;

export function sizeOf(change: Change): number {
  if (change.type === 'put') return ENTRY_BYTES + change.record.key.length + change.record.value.length;
  return ENTRY_BYTES + (change.type === 'delete' ? change.key.length : 0);
}

export const headOf = ({ state, namespace }: Scope): Head => heads.get(state, namespace)!;

export function updateHead(scope: Scope, fields: Partial<Head>): void {
  heads.set(scope.state, { ...headOf(scope), ...fields }, scope.namespace);
}

export const beginRevision = (scope: Scope): void => updateHead(scope, { revision: headOf(scope).revision + 1 });

export function append(scope: Scope, change: Change, replaces: Position = 0): Position {
  const { state, namespace, time } = scope;
  const head = headOf(scope);
  const position = head.position + 1;
  const size = sizeOf(change);
  weigh(scope, Math.floor(size / STORED_BYTES_PER_WEIGHT));
  log.set(state, { revision: head.revision, time, replaces, change }, namespace, position);
  heads.set(state, { ...head, position, bytes: head.bytes + size }, namespace);
  return position;
}

const allKeys = ({ state, namespace }: Scope): OrderedSet => new OrderedSet(state, `${namespace}/keys`);

export const keysOfLease = ({ state, namespace }: Scope, id: LeaseId): OrderedSet =>
  new OrderedSet(state, `${namespace}/lease/${id}`);

export function viewOf(scope: Scope): KeyView {
  const get: KeyView['get'] = key => keys.get(scope.state, scope.namespace, nameOf(key))?.record ?? null;
  return {
    get,
    between(from, before) {
      const records: KeyRecord[] = [];
      for (const key of allKeys(scope).from(from)) {
        if (before !== null && compareBytes(key, before) >= 0) break;
        records.push(get(key)!);
      }
      return records;
    },
  };
}

export const draftOf = (scope: Scope, revision: number = headOf(scope).revision + 1): Draft =>
  new Draft(viewOf(scope), { revision, member: scope.sender.member, time: scope.time });

/** Applies a change of a draft whose revision has begun. */
export function store(scope: Scope, change: KeyChange): void {
  const { state, namespace } = scope;
  const key = keyOf(change);
  const name = nameOf(key);
  const before = keys.get(state, namespace, name);
  const position = append(scope, change, before?.position);
  const record = change.type === 'put' ? change.record : null;
  const from = before?.record.lease ?? null;
  const to = record?.lease ?? null;
  const leased = to === null ? 0 : to === from ? before!.leased : record!.modified;
  const after = record && { record, position, leased };
  keys.set(state, after, namespace, name);
  if (before === null) allKeys(scope).add(key);
  if (after === null) allKeys(scope).delete(key);
  if (from === to) return;
  if (from !== null) {
    keysOfLease(scope, from).delete(key);
    leaveLocks(scope, before!);
  }
  if (to !== null) {
    keysOfLease(scope, to).add(key);
    joinLocks(scope, after!);
  }
}

export function commit(scope: Scope, { changes }: Draft): void {
  if (changes.length > 0) beginRevision(scope);
  for (const change of changes) store(scope, change);
}
