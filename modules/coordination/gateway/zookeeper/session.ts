/** Opens and resumes sessions. A session is a lease, so any gateway of its member can resume it. */
import { randomBytes } from 'node:crypto';
import { sha256Hex } from '#crypto';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { LeaseId } from '../../rules/records.ts';
import type { Backend } from '../namespace/gateway.ts';
import { randomId } from '../namespace/keeper.ts';
import type { Outcome } from '../namespace/writer.ts';
import type { Connect } from './requests.ts';

/** ZooKeeper's defaults. */
const TIMEOUT_MS_MIN = 4_000;
const TIMEOUT_MS_MAX = 40_000;
export const PASSWORD_BYTES = 16;

export interface Session {
  readonly id: LeaseId;
  readonly timeoutMs: number;
  readonly password: Buffer;
  /** False for a member that may only read, or whose budget is spent. Such a session ends with its connection. */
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
    if (!isOnLedger) return session;
    const granted = await withinBudget(keeper.grant(session.id, timeoutMs, sha256Hex(session.password)));
    if (granted !== null) return granted.decline === null ? session : 'elsewhere';
    // The protocol has no errors for connecting. This way the client can read, and its writes are told the cause.
    await namespace.follower.sync();
    return { ...session, isOnLedger: false };
  }
  if (keeper.lease(id) === null) await namespace.follower.sync();
  const lease = keeper.lease(id);
  if (lease === null || lease.secret !== sha256Hex(password)) return 'expired';
  if (lease.member !== namespace.member) return 'elsewhere';
  // Adopt it even if this gateway has it already: that waits for the writes of the former connection.
  const adopted = await withinBudget(keeper.adopt(id, { order: id }));
  return adopted?.decline === null ? { id, timeoutMs: lease.ttlMs, password, isOnLedger: true } : 'expired';
}

/** Resolves to null if the budget of the member is spent. */
const withinBudget = (sent: Promise<Outcome>): Promise<Outcome | null> =>
  sent.catch(error => {
    if (error instanceof FaultError && error.code === 'OVER_BUDGET') return null;
    throw error;
  });
