/**
 * Decides which nodes may connect. It is asked after the handshake has proved a node's key and before any stream is
 * open. Nodes that are banned, already connected or not allowed are refused. When all connections are in use, a new
 * node can displace one of the peer group that most exceeds its reservation.
 */

import type { Millis, PublicKey } from '../../../ledger/types/ids.ts';
import { BoundedMap } from '../../../ledger/types/support/bounded-map.ts';
import { BANS_MAX, CONNECTIONS_MAX } from '../../limits.ts';
import type { Direction, PendingConnection } from '../transport.ts';

/** How long a peer that was disconnected for what it sent is refused. Without it, it reconnects and sends it again. */
export const BAN_MS = 10_000;
/**
 * Two connections between the same nodes within this time count as dialled simultaneously, and one rule on both sides
 * picks the one to keep. A later one means that the peer has lost the first, which then has to give way.
 */
export const SIMULTANEOUS_DIAL_MS = 3_000;
/**
 * So many connections with one node, each replacing the one before within the time, mean that two processes use its
 * key. A node that has lost its connection replaces it once.
 */
const REPLACEMENTS_MAX = 5;
const REPLACEMENTS_MS = 60_000;

export type AdmissionRefusal = 'NOT_ADMITTED' | 'BANNED' | 'ALREADY_CONNECTED' | 'NO_PLACE';

/** Nodes that share a quota of connections, such as those of one member. */
export interface PeerGroup {
  readonly name: string;
  /**
   * The number of connections that are guaranteed to the group. The sum over all groups must not exceed
   * {@link CONNECTIONS_MAX}.
   */
  readonly reserved: number;
}

export interface AdmissionOptions {
  readonly self: PublicKey;
  /** Whether the ledger lists the node, or may list it without this node knowing yet. */
  isAllowed(node: Pick<PendingConnection, 'key' | 'direction'>): boolean;
  peerGroupOf(key: PublicKey): PeerGroup;
  /** Two processes seem to use this node key: their connections keep replacing each other. */
  runsTwice(key: PublicKey): void;
  /** A monotonic clock. */
  now(): Millis;
}

export interface Admission {
  /** Returns null if the node may connect, or the reason why not. May close another connection to free a place. */
  admit(candidate: PendingConnection): AdmissionRefusal | null;
  /** Refuses the node for {@link BAN_MS}. */
  ban(key: PublicKey): void;
}

interface AdmittedConnection {
  readonly connection: PendingConnection;
  readonly since: Millis;
  readonly group: PeerGroup;
  /** When this node's connections were replaced lately, oldest first. */
  readonly replacedAt: readonly Millis[];
}

export function createAdmission({ self, isAllowed, peerGroupOf, runsTwice, now }: AdmissionOptions): Admission {
  const admitted = new Map<PublicKey, AdmittedConnection>();
  const bannedUntil = new BoundedMap<PublicKey, Millis>(BANS_MAX);

  /**
   * When two nodes dial each other at the same time, both keep the connection that was dialled by the node with the
   * smaller key.
   */
  const preferredDirection = (key: PublicKey): Direction => (self < key ? 'outbound' : 'inbound');

  /**
   * Whether a second connection with a node replaces the first. A node does not dial a peer that it is connected to. A
   * second connection in the same direction, or after {@link SIMULTANEOUS_DIAL_MS}, therefore means that the node that
   * dialled has lost the first one, which can stay half open on the other side after a crash.
   */
  function replaces(next: PendingConnection, current: AdmittedConnection): boolean {
    if (next.direction === current.connection.direction) return true;
    return next.direction === preferredDirection(next.key) || now() - current.since > SIMULTANEOUS_DIAL_MS;
  }

  /**
   * The connection to close for a new node of `group`: the latest one of the group that exceeds its reservation by the
   * most. null if that group would then exceed it by less than `group`.
   */
  function displacedBy(group: PeerGroup): AdmittedConnection | null {
    const counts = new Map<string, number>();
    for (const entry of admitted.values()) counts.set(entry.group.name, (counts.get(entry.group.name) ?? 0) + 1);
    const excess = ({ name, reserved }: PeerGroup): number => (counts.get(name) ?? 0) - reserved;
    const last = [...admitted.values()].reduce((most, entry) =>
      excess(entry.group) >= excess(most.group) ? entry : most,
    );
    return excess(last.group) > excess(group) + 1 ? last : null;
  }

  function noteReplacement({ connection, replacedAt }: AdmittedConnection): readonly Millis[] {
    const recent = [...replacedAt.filter(at => now() - at < REPLACEMENTS_MS), now()];
    if (recent.length < REPLACEMENTS_MAX) return recent;
    runsTwice(connection.key);
    return [];
  }

  function admit(candidate: PendingConnection): AdmissionRefusal | null {
    const { key } = candidate;
    if (key === self || !isAllowed(candidate)) return 'NOT_ADMITTED';
    if (now() < (bannedUntil.get(key) ?? Number.NEGATIVE_INFINITY)) return 'BANNED';
    const current = admitted.get(key);
    if (current && !replaces(candidate, current)) return 'ALREADY_CONNECTED';
    const group = peerGroupOf(key);
    const displaced = current ?? (admitted.size < CONNECTIONS_MAX ? undefined : displacedBy(group));
    if (displaced === null) return 'NO_PLACE';
    if (displaced) admitted.delete(displaced.connection.key);
    const entry = { connection: candidate, since: now(), group, replacedAt: current ? noteReplacement(current) : [] };
    admitted.set(key, entry);
    void candidate.closed.then(() => {
      if (admitted.get(key) === entry) admitted.delete(key);
    });
    displaced?.connection.abort();
    return null;
  }

  return { admit, ban: key => void bannedUntil.set(key, now() + BAN_MS) };
}
