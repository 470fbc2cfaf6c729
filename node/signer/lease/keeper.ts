/** The signer's side of a standby pair: it signs only for the holder of the lease, and keeps that one's record of votes. */

import type { Records, Write } from '../../../consensus/core.ts';
import { recordOf } from '../../../consensus/record.ts';
import { type Bytes, EMPTY, equalBytes } from '../../../ledger/types/bytes.ts';
import { decode, encode, option } from '../../../ledger/types/codec.ts';
import type { ChainId, Millis } from '../../../ledger/types/ids.ts';
import type { Log } from '../../log/log.ts';
import { createLogThrottle } from '../../log/log-throttle.ts';
import { isBindingPayload } from '../../network/hello.ts';
import { isOfCrashEngine } from '../judgement.ts';
import { doneFrame, keyUseQuestion, refusalFrame, TAKEN } from '../wire.ts';
import { createLease } from './lease.ts';
import { type Claim, type ClaimAnswer, claimAnswer, isLeaseFrame, leaseRequest, votes } from './wire.ts';

/** A primary, its standbys, and connections of theirs that have not timed out yet. */
const JOINED_MAX = 8;

const NO_STANDBY =
  'a standby pair gets no signatures under raft or paxos: stop the standby, and remove validator.standby from the primary';

const { recordIn, writeOf } = recordOf('standby', option(votes));

export interface KeeperPorts {
  readonly chainId: ChainId;
  readonly leaseMs: Millis;
  readonly records: Records;
  /** Answers bytes to sign. If that promises something new, it makes what `writes` returns durable with the promise. */
  sign(payload: Bytes, writes: () => readonly Write[]): Promise<Bytes>;
  readonly log: Pick<Log, 'info' | 'error'>;
}

export interface Keeper {
  /** Answers a frame; null: close the connection. Must not run twice at a time. */
  answer(connection: object, frame: Bytes): Promise<Bytes | null>;
  /** Whether the connection is that of a standby pair. Any other has the signer to itself. */
  hasJoined(connection: object): boolean;
  closed(connection: object): void;
}

export function createKeeper({ chainId, leaseMs, records, sign, log }: KeeperPorts): Keeper {
  const lease = createLease<object>(leaseMs, performance.now());
  const joined = new Set<object>();
  /** What a former holder still sends may be outdated, so it has to connect again. */
  const holders = new WeakSet<object>();
  let kept = recordIn(records);
  let saved = kept;
  const shouldLog = createLogThrottle();

  /** A record that no signature depends on may be lost: no vote of it has left the node. */
  function unsaved(): readonly Write[] {
    if (saved === kept) return [];
    saved = kept;
    return [writeOf(kept)];
  }

  function answerClaim(connection: object, claim: Claim): ClaimAnswer {
    const type = lease.claim(performance.now(), connection, claim, kept !== null);
    if (type === 'renewed') return { type };
    if (type === 'denied') return { type, isSuperseded: kept !== null && saved !== null };
    holders.add(connection);
    log.info({ height: claim.height }, 'a node has got the lease');
    return { type, votes: kept };
  }

  function answerLease(connection: object, frame: Bytes): Bytes | null {
    const decoded = decode(leaseRequest, frame.subarray(1));
    if (!decoded.ok) return null;
    const request = decoded.value;
    if (request.type === 'join' && joined.size < JOINED_MAX) joined.add(connection);
    if (!joined.has(connection)) return refusalFrame(TAKEN);
    if (request.type === 'join') return doneFrame(EMPTY);
    if (request.type === 'claim') return doneFrame(encode(claimAnswer, answerClaim(connection, request.claim)));
    if (request.type === 'release') lease.release(performance.now(), connection);
    if (request.type === 'release' || !lease.isHeldBy(connection)) return null;
    kept = request.votes;
    return doneFrame(EMPTY);
  }

  return {
    async answer(connection, frame) {
      if (holders.has(connection) && !lease.isHeldBy(connection)) return null;
      if (isLeaseFrame(frame)) return answerLease(connection, frame);
      // Their elections are not guarded, and a standby has not stored the blocks that its primary has acknowledged.
      if (joined.has(connection) && isOfCrashEngine(frame)) {
        if (shouldLog('engine')) log.error({ code: 'SIGNER_ENGINE' }, NO_STANDBY);
        return null;
      }
      if (joined.has(connection)) {
        const needsLease = !isBindingPayload(chainId, frame) && !equalBytes(frame, keyUseQuestion(chainId));
        return !needsLease || lease.isHeldBy(connection) ? sign(frame, unsaved) : null;
      }
      if (joined.size > 0) return refusalFrame(TAKEN);
      // A node without a standby does not keep the record up to date.
      return sign(frame, () => {
        kept = null;
        return unsaved();
      });
    },
    hasJoined: connection => joined.has(connection),
    closed(connection) {
      joined.delete(connection);
      lease.forget(connection);
    },
  };
}
