/** Opens and resumes sessions. A session is a lease, so any gateway of its member can resume it. */
import { randomBytes } from 'node:crypto';
import { sha256Hex } from '#crypto';
import type { LeaseId } from '../../rules/records.ts';
import type { Backend } from '../namespace/gateway.ts';
import { randomId } from '../namespace/keeper.ts';
import type { Connect } from './requests.ts';

/** ZooKeeper's defaults. */
const TIMEOUT_MS_MIN = 4_000;
const TIMEOUT_MS_MAX = 40_000;
export const PASSWORD_BYTES = 16;

export interface Session {
  readonly id: LeaseId;
  readonly timeoutMs: number;
  readonly password: Buffer;
  /** False for a member that may only read. Its sessions end with their connection. */
  readonly isOnLedger: boolean;
}

/** `elsewhere`: the client should try its next server. */
export async function openSession(
  { namespace, keeper }: Backend,
  { session: id, password, lastZxid, timeoutMs: wanted }: Connect,
): Promise<Session | 'expired' | 'elsewhere'> {
  const isOnLedger = namespace.mayWrite();
  if (id === null) {
    const timeoutMs = Math.min(Math.max(wanted, TIMEOUT_MS_MIN), TIMEOUT_MS_MAX);
    const session = { id: randomId(), timeoutMs, password: randomBytes(PASSWORD_BYTES), isOnLedger };
    if (!isOnLedger) await namespace.follower.sync();
    // A client must never see an older state than it has seen. One of another ensemble gets no session at all.
    else if (lastZxid > namespace.replica.head.revision) await namespace.follower.sync();
    if (lastZxid > namespace.replica.head.revision) return 'elsewhere';
    return isOnLedger && (await keeper.grant(session.id, timeoutMs, sha256Hex(session.password))).decline
      ? 'elsewhere'
      : session;
  }
  if (keeper.lease(id) === null) await namespace.follower.sync();
  const lease = keeper.lease(id);
  if (lease === null || lease.secret !== sha256Hex(password)) return 'expired';
  if (lease.member !== namespace.member) return 'elsewhere';
  // Also at the same gateway: it comes after the writes of the former connection.
  const { decline } = await keeper.adopt(id, { order: id });
  return decline === null ? { id, timeoutMs: lease.ttlMs, password, isOnLedger: true } : 'expired';
}
