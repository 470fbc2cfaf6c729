/**
 * What replication needs of its host. Its procedures are pure generators: they yield effects, and are resumed with the
 * results. A node performs those with LevelDB and libp2p, the simulator with maps. README.md has the protocol.
 */
import type { ModuleState } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { ChainId, Hash, MemberId, Millis, PublicKey } from '../../../ledger/types/ids.ts';
import type { Header } from '../rules/version.ts';
import type { Question } from './messages.ts';

export interface Peer {
  readonly key: PublicKey;
  readonly member: MemberId;
}

export interface Replica {
  readonly chainId: ChainId;
  /** What is durable. */
  readonly store: StateReader;
  /** The most that the versions of one member may take, in all collections. */
  readonly memberBytesMax: number;
  now(): Millis;
  /** A whole number from 0 to `bound`, exclusive. */
  random(bound: number): number;
  /** Of this node; null if the ledger does not list it. */
  member(): MemberId | null;
  /** By the ledger; empty if there is no such collection. */
  membersOf(collection: string): readonly MemberId[];
  /** Whether a member was in the collection, and is not any more. */
  hasLeft(collection: string, member: MemberId): boolean;
  /** The connected nodes of all members, without those that their member has not confirmed. */
  peers(collection: string): readonly Peer[];
  /** The member of an account, if that key can or could sign for it alone. */
  memberOfSigner(account: Address, key: PublicKey): MemberId | null;
  hasFolders(collection: string): boolean;
  /** Whether the account is or was a confirmed one of the member. This never becomes false again. */
  hasBelongedTo(account: Address, member: MemberId): boolean;
  /** Whether a purge by others with this time is valid in the member's folder. */
  mayBeFromAbsence(collection: string, member: MemberId, time: Millis): boolean;
  /** A version has become durable. */
  stored(id: Hash, header: Header): void;
}

export type Entries = readonly (readonly [key: string, value: Bytes])[];

/** `bytes`: how much the peer has to fetch before it answers. Repairs have a limited rate. */
export interface Urgency {
  readonly bytes?: number;
  readonly isRepair?: boolean;
}

export type Effect =
  | { readonly type: 'list'; readonly prefix: string; readonly after: string | null; readonly limit: number }
  | { readonly type: 'commit'; readonly change: (draft: ModuleState) => unknown }
  | { readonly type: 'shred'; readonly prefixes: readonly string[] }
  | ({ readonly type: 'ask'; readonly peer: PublicKey; readonly question: Question } & Urgency)
  | { readonly type: 'gather'; readonly tasks: readonly Task<boolean>[]; readonly enough: number };

export type Task<T> = Generator<Effect, T, unknown>;

function* perform<T>(effect: Effect): Task<T> {
  return (yield effect) as T;
}

/** Entries in the order of their keys. Fewer than `limit` are all. */
export const list = (prefix: string, after: string | null, limit: number): Task<Entries> =>
  perform({ type: 'list', prefix, after, limit });

/** Runs `change` alone on the latest state, and returns its result once its writes are durable, all or none. */
export const commit = <T>(change: (draft: ModuleState) => T): Task<T> => perform({ type: 'commit', change });

/** Removes from the files what was deleted below these prefixes. */
export const shred = (prefixes: readonly string[]): Task<void> => perform({ type: 'shred', prefixes });

/** Returns the frames of the answer; none if the peer has refused, failed or taken too long. */
export const ask = ({ key }: Peer, question: Question, urgency: Urgency = {}): Task<readonly Bytes[]> =>
  perform({ type: 'ask', peer: key, question, ...urgency });

/** Runs tasks at once. Returns the indexes of those that have returned true, once `enough` have or all have ended. */
export const gather = (tasks: readonly Task<boolean>[], enough: number): Task<readonly number[]> =>
  perform({ type: 'gather', tasks, enough });

/** The nodes with which this one may exchange a collection. */
export function peersOf(replica: Replica, collection: string): Peer[] {
  const members = replica.membersOf(collection);
  return members.includes(replica.member()!)
    ? replica.peers(collection).filter(({ member }) => members.includes(member))
    : [];
}
