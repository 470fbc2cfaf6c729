/**
 * ZooKeeper's tree in the keys of a namespace. A node has two: its path, with its data, and one with all else. So a
 * change of its children does not write its data again, and the children of a node are a range of keys.
 */
import { SYSTEM_NODES_UNCOUNTED } from '../../../ledger/rules-version.ts';
import { type Bytes, EMPTY, fromUtf8, utf8 } from '../../../ledger/types/bytes.ts';
import {
  bool,
  type Codec,
  decodeTrusted,
  encode,
  list,
  oneOf,
  option,
  struct,
  text,
  uint,
} from '../../../ledger/types/codec.ts';
import { type Millis, timestamp } from '../../../ledger/types/ids.ts';
import { type Draft, type KeyView, prefixRange, recordsIn } from './draft.ts';
import type { KeyRecord, LeaseId, Revision } from './records.ts';

export const PATH_BYTES_MAX = 1_000;
export const ACL_ENTRIES_MAX = 32;
export const IDENTITY_BYTES_MAX = 256;

export const PERMISSIONS = { read: 1, write: 2, create: 4, delete: 8, admin: 16 } as const;
export const ALL_PERMISSIONS = 31;
export const ANYONE = 'world:anyone';

/** `identity` is a scheme, a colon and an id. */
export interface AclEntry {
  readonly permissions: number;
  readonly identity: string;
}

export const identity: Codec<string> = text(IDENTITY_BYTES_MAX);
export const acl = list(struct<AclEntry>({ permissions: uint(ALL_PERMISSIONS), identity }), ACL_ENTRIES_MAX);

export const MODES = ['persistent', 'ephemeral', 'container'] as const;

export interface Details {
  readonly mode: (typeof MODES)[number];
  readonly ttlMs: number | null;
  readonly createdAt: Millis;
  /** ZooKeeper tells null from no bytes. */
  readonly hasData: boolean;
  readonly acl: readonly AclEntry[];
  readonly aclVersion: number;
  readonly children: number;
  /** How many children were ever created: the number of the next sequential one. */
  readonly creations: number;
  readonly childrenChanged: Revision;
}

const details = struct<Details>({
  mode: oneOf(MODES),
  ttlMs: option(uint()),
  createdAt: timestamp,
  hasData: bool,
  acl,
  aclVersion: uint(),
  children: uint(),
  creations: uint(),
  childrenChanged: uint(),
});

export interface TreeNode extends Details {
  readonly path: string;
  readonly record: KeyRecord;
}

/** The characters are those that ZooKeeper allows. */
export const isPath = (path: string): boolean =>
  path === '/' ||
  (/^(\/(?!\.\.?(\/|$))[ -.0-~\u00a0-\ud7ff\uf900-\uffef]+)+$/.test(path) && utf8(path).length <= PATH_BYTES_MAX);

export const parentOf = (path: string): string => path.slice(0, path.lastIndexOf('/')) || '/';

/** No path has a NUL. The root is no child of itself. */
const detailsKey = (path: string): Bytes =>
  utf8(path === '/' ? '\0' : `\0${parentOf(path)}\0${path.slice(path.lastIndexOf('/') + 1)}`);

/** The path whose data or details a key has. */
export function pathOf(key: Bytes): string {
  const [path, parent = '', name = ''] = fromUtf8(key)!.split('\0');
  return path || `${parent === '/' ? '' : parent}/${name}`;
}

export function nodeAt(view: KeyView, path: string): TreeNode | null {
  const record = view.get(utf8(path));
  return record && { ...decodeTrusted(details, view.get(detailsKey(path))!.value), path, record };
}

export function childrenOf(view: KeyView, path: string): string[] {
  const prefix = utf8(`\0${path}\0`);
  return recordsIn(view, prefixRange(prefix)).map(({ key }) => fromUtf8(key.subarray(prefix.length))!);
}

export const allows = ({ acl }: Details, identities: readonly string[], permissions: number): boolean =>
  acl.some(
    each => (each.permissions & permissions) !== 0 && (each.identity === ANYONE || identities.includes(each.identity)),
  );

/** Whether the time of a container, or of a node with a time to live, is over. */
export const isSpent = ({ mode, ttlMs, children, creations, record }: TreeNode, time: Millis): boolean =>
  children === 0 && (mode === 'container' ? creations > 0 : ttlMs !== null && time - record.time > ttlMs);

export function updateDetails(
  draft: Draft,
  node: Details & { readonly path: string },
  fields: Partial<Details> = {},
): void {
  draft.put(detailsKey(node.path), encode(details, { ...node, ...fields }), null);
}

type NewNode = Pick<Details, 'mode' | 'ttlMs' | 'acl'> & { readonly data: Bytes | null };

export function addNode(draft: Draft, path: string, { mode, ttlMs, acl, data }: NewNode, lease: LeaseId | null): void {
  const { revision: childrenChanged, time: createdAt } = draft.stamp;
  const parent = path === '/' ? null : nodeAt(draft, parentOf(path))!;
  draft.put(utf8(path), data ?? EMPTY, lease);
  const counts = { aclVersion: 0, children: 0, creations: 0 };
  updateDetails(draft, { path, mode, ttlMs, createdAt, hasData: data !== null, acl, ...counts, childrenChanged });
  if (parent)
    updateDetails(draft, parent, { children: parent.children + 1, creations: parent.creations + 1, childrenChanged });
}

export function removeNode(draft: Draft, path: string): void {
  const parent = nodeAt(draft, parentOf(path))!;
  draft.delete(utf8(path));
  draft.delete(detailsKey(path));
  updateDetails(draft, parent, { children: parent.children - 1, childrenChanged: draft.stamp.revision });
}

/** The nodes that clients expect of an ensemble. */
export const SYSTEM_PATHS: readonly string[] = ['/', '/zookeeper', '/zookeeper/config', '/zookeeper/quota'];

export function plantTree(draft: Draft, rulesVersion: number): void {
  const open = [{ permissions: ALL_PERMISSIONS, identity: ANYONE }];
  for (const path of SYSTEM_PATHS)
    addNode(draft, path, { mode: 'persistent', ttlMs: null, acl: open, data: EMPTY }, null);
  if (rulesVersion >= SYSTEM_NODES_UNCOUNTED)
    for (const path of ['/', '/zookeeper']) updateDetails(draft, nodeAt(draft, path)!, { creations: 0 });
}
