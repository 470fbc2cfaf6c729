/**
 * Clients such as Curator take their servers from /zookeeper/config. As on a standalone server, it is empty and
 * read-only, whatever another member's gateway has recorded under that path.
 */
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { KeyView } from '../../rules/draft.ts';
import type { TreeStep } from '../../rules/multi.ts';
import { ANYONE, nodeAt, PERMISSIONS, parentOf, type TreeNode } from '../../rules/tree.ts';

export const CONFIG_PATH = '/zookeeper/config';

const READ_ONLY = [{ permissions: PERMISSIONS.read, identity: ANYONE }];

/** A node as clients see it. */
export function shownNode(view: KeyView, path: string): TreeNode | null {
  const node = nodeAt(view, path);
  if (node === null || path !== CONFIG_PATH) return node;
  const record = { ...node.record, value: EMPTY, version: 1, modified: node.record.created, time: node.createdAt };
  return { ...node, record, hasData: true, acl: READ_ONLY, aclVersion: -1 };
}

export const changesConfig = ({ type, path }: TreeStep): boolean =>
  type !== 'check' && (type === 'create' || type === 'delete' ? parentOf(path) : path) === CONFIG_PATH;
