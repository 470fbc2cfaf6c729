/** The numbers of ZooKeeper's client protocol, and its record Stat. */
import type { TreeNode } from '../../rules/tree.ts';
import { type Jute, juteId } from './jute.ts';

export const OPCODES = {
  create: 1,
  delete: 2,
  exists: 3,
  getData: 4,
  setData: 5,
  getAcl: 6,
  setAcl: 7,
  getChildren: 8,
  sync: 9,
  ping: 11,
  getChildren2: 12,
  check: 13,
  multi: 14,
  create2: 15,
  checkWatches: 17,
  removeWatches: 18,
  createContainer: 19,
  createTtl: 21,
  multiRead: 22,
  auth: 100,
  setWatches: 101,
  getEphemerals: 103,
  getAllChildrenNumber: 104,
  setWatches2: 105,
  addWatch: 106,
  whoAmI: 107,
  closeSession: -11,
} as const;

export type OpName = keyof typeof OPCODES;

export const ERRORS = {
  ok: 0,
  runtimeInconsistency: -2,
  unimplemented: -6,
  badArguments: -8,
  noNode: -101,
  noAuth: -102,
  badVersion: -103,
  noChildrenForEphemerals: -108,
  nodeExists: -110,
  notEmpty: -111,
  sessionExpired: -112,
  invalidAcl: -114,
  authFailed: -115,
  sessionMoved: -118,
  noWatcher: -121,
  quotaExceeded: -125,
} as const;

export type ErrorName = keyof typeof ERRORS;

/** The body of a reply, or its error. No body is a text by itself. */
export type Reply = readonly Jute[] | ErrorName;

export const EVENTS = { created: 1, deleted: 2, dataChanged: 3, childrenChanged: 4 } as const;
export type EventName = keyof typeof EVENTS;

/** The header that ends the steps of a multi, and its results. */
export const END_OF_MULTI: Jute = [-1, true, -1];

export const failedStep = (error: ErrorName): Jute => [-1, false, ERRORS[error], ERRORS[error]];

export const statOf = ({ record, createdAt, creations, children, aclVersion, childrenChanged }: TreeNode): Jute => [
  [record.created, record.modified, createdAt, record.time].map(BigInt),
  record.version - 1,
  // Creations and deletions of children.
  2 * creations - children,
  aclVersion,
  juteId(record.lease),
  record.value.length,
  children,
  BigInt(childrenChanged),
];
