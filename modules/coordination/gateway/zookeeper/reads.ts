/** Answers reads from the replica, and sets their watches. */
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { type KeyView, prefixRange, recordsIn } from '../../rules/draft.ts';
import type { LeaseId } from '../../rules/records.ts';
import { type AclEntry, allows, childrenOf, isPath, PERMISSIONS, pathOf } from '../../rules/tree.ts';
import { shownNode } from './config-node.ts';
import { type Jute, juteList, sizeOf } from './jute.ts';
import { END_OF_MULTI, failedStep, OPCODES, type Reply, statOf } from './protocol.ts';
import type { Read } from './requests.ts';
import type { Watcher, Watches } from './watches.ts';

/** A short request could read one large node thousands of times. */
const MULTI_BYTES_MAX = 16 * 1024 * 1024;

export const schemeAndId = (identity: string): [string, string] => [
  identity.slice(0, identity.indexOf(':')),
  identity.slice(identity.indexOf(':') + 1),
];

/** Only an administrator of the node sees the digests. */
function aclJute({ permissions, identity }: AclEntry, isAdmin: boolean): Jute {
  const [scheme, id] = schemeAndId(identity);
  return [permissions, scheme, scheme === 'digest' && !isAdmin ? id.replace(/:.*/s, ':x') : id];
}

export function read(view: KeyView, watches: Watches, watcher: Watcher, { op, path, isWatching }: Read): Reply {
  if (!isPath(path)) return 'noNode';
  const node = shownNode(view, path);
  if (node === null && op === 'exists' && isWatching) watches.add(watcher, 'data', path);
  if (node === null) return 'noNode';
  const may = (permissions: number): boolean => allows(node, watcher.identities, permissions);
  if (!may(op === 'getAcl' ? PERMISSIONS.read | PERMISSIONS.admin : PERMISSIONS.read)) return 'noAuth';
  if (isWatching) watches.add(watcher, op === 'exists' || op === 'getData' ? 'data' : 'children', path);
  switch (op) {
    case 'exists':
      return [statOf(node)];
    case 'getData':
      return [node.hasData ? node.record.value : null, statOf(node)];
    case 'getChildren':
      return [juteList(childrenOf(view, path))];
    case 'getChildren2':
      return [juteList(childrenOf(view, path)), statOf(node)];
    case 'getAcl':
      return [juteList(node.acl.map(each => aclJute(each, may(PERMISSIONS.admin)))), statOf(node)];
    case 'getAllChildrenNumber':
      return [recordsIn(view, prefixRange(utf8(path === '/' ? path : `${path}/`))).length - Number(path === '/')];
  }
}

/** As in ZooKeeper, it sets no watches. */
export function readMany(view: KeyView, watches: Watches, watcher: Watcher, steps: readonly Read[]): Reply {
  const results: Jute[] = [];
  let bytes = 0;
  for (const step of steps) {
    const reply = read(view, watches, watcher, { ...step, isWatching: false });
    results.push(typeof reply === 'string' ? failedStep(reply) : [OPCODES[step.op], false, 0, reply]);
    bytes += sizeOf(results.at(-1)!);
    if (bytes > MULTI_BYTES_MAX) return 'badArguments';
  }
  return [results, END_OF_MULTI];
}

export const ephemeralsOf = (view: KeyView, session: LeaseId, prefix: string): Reply => [
  juteList(
    recordsIn(view, prefixRange(utf8(prefix || '/'))).flatMap(({ key, lease }) =>
      lease === session ? pathOf(key) : [],
    ),
  ),
];
