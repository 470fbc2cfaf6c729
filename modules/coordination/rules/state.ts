/** The entries of the state. */
import { entry } from '../../../ledger/module/entry.ts';
import type { Context } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { type Bytes, compareText } from '../../../ledger/types/bytes.ts';
import { ascending, type Codec, oneOf, option, struct, text, uint } from '../../../ledger/types/codec.ts';
import { type MemberId, type Millis, memberId, timestamp } from '../../../ledger/types/ids.ts';
import {
  type KeeperId,
  type KeyRecord,
  key,
  keyRecord,
  type Lease,
  type LeaseId,
  lease,
  leaseId,
  logEntry,
  type Position,
  type Revision,
} from './records.ts';

export const NAME_FORM = 'up to 64 lower-case letters, digits and hyphens, beginning with a letter';
export const NAME_PATTERN = /^[a-z][a-z0-9-]{0,63}$/;
export const isNamespaceName = (name: string): boolean => NAME_PATTERN.test(name);
export const namespaceName: Codec<string> = text(64, isNamespaceName, NAME_FORM);

export const PROTOCOLS = ['etcd', 'zookeeper'] as const;
export type Protocol = (typeof PROTOCOLS)[number];

export const MEMBERS_MAX = 64;

/** Null stands for every member of the network. */
export interface Access {
  readonly writers: readonly MemberId[] | null;
  /** Has no effect, as every member's node has all keys. Give null. */
  readonly readers: readonly MemberId[] | null;
}

const memberSet = option(ascending(memberId, MEMBERS_MAX, compareText));
export const accessFields = { writers: memberSet, readers: memberSet };

export const mayWrite = ({ writers }: Pick<Access, 'writers'>, member: MemberId): boolean =>
  writers?.includes(member) ?? true;

export interface Namespace extends Access {
  readonly protocol: Protocol;
  readonly owner: MemberId;
}

export const namespaces = entry(
  struct<Namespace>({ protocol: oneOf(PROTOCOLS), owner: memberId, ...accessFields }),
  (name: string) => `coordination/namespace/${name}`,
);
export const createdCounts = entry(uint(), (member: MemberId) => `coordination/created/${member}`);

/** The context of an operation on a namespace that exists. */
export interface Scope extends Context {
  readonly namespace: string;
  readonly protocol: Protocol;
}

export interface Head {
  readonly revision: Revision;
  readonly position: Position;
  /** Earlier revisions cannot be read. */
  readonly compacted: Revision;
  /** Up to here, the log has only what was still current at the revision `oldest`. */
  readonly swept: Position;
  readonly oldest: Revision;
  /** The size of the log. */
  readonly bytes: number;
}

export const heads = entry(
  struct<Head>({ revision: uint(), position: uint(), compacted: uint(), swept: uint(), oldest: uint(), bytes: uint() }),
  (namespace: string) => `coordination/head/${namespace}`,
  { writesLazily: true },
);

export const logPrefix = (namespace: string): string => `coordination/log/${namespace}/`;
export const log = entry(
  logEntry,
  (namespace: string, position: Position) => logPrefix(namespace) + String(position).padStart(16, '0'),
);

export interface StoredKey {
  readonly record: KeyRecord;
  readonly position: Position;
  /** The revision at which it got its lease, or 0. */
  readonly leased: Revision;
}

export const keys = entry(
  struct<StoredKey>({ record: keyRecord, position: uint(), leased: uint() }),
  (namespace: string, name: string) => `coordination/key/${namespace}/${name}`,
);

export const leases = entry(
  struct<{ readonly lease: Lease; readonly position: Position }>({ lease, position: uint() }),
  (namespace: string, id: LeaseId) => `coordination/lease/${namespace}/${id}`,
);

export const keepers = entry(
  struct<{ readonly renewed: Millis; readonly leases: number }>({ renewed: timestamp, leases: uint() }),
  (namespace: string, member: MemberId, id: KeeperId) => `coordination/keeper/${namespace}/${member}/${id}`,
);

export interface Holder {
  readonly key: Bytes;
  /** The revision at which the key got its lease. That of a later holder is not lower. */
  readonly sequencer: Revision;
  readonly lease: LeaseId;
  readonly member: MemberId;
  readonly since: Millis;
}

export const holders = entry(
  struct<Holder>({ key, sequencer: uint(), lease: leaseId, member: memberId, since: timestamp }),
  (namespace: string, lock: string) => `coordination/holder/${namespace}/${lock}`,
);

/** A keeper may confirm keep-alives for this long after its last renewal. */
export const GRACE_MS = 1_000;

/** Up to this time, only its own member can end a lease. */
export const guaranteedUntil = ({ since, ttlMs }: Lease, renewed: Millis): Millis =>
  Math.max(since, renewed) + ttlMs + GRACE_MS;

export const isLive = (state: StateReader, namespace: string, of: Lease, time: Millis): boolean =>
  of.freedAt === null && time <= guaranteedUntil(of, keepers.get(state, namespace, of.member, of.keeper)!.renewed);
