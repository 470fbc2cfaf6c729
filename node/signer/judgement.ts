/**
 * What a signer signs, under any engine. It has no ledger, so it cannot know which engine is in force: that changes by
 * vote. The tag of a payload selects its rules, and what was promised under one engine still binds under the next.
 *
 * Under `raft` and `paxos` it guards only the acknowledgements, of which certificates consist. A vote in an election
 * does not name its candidate, so those are left to the node's own record, as they are with a key file.
 */

import { judgeSigning as judgeStatement } from '../../consensus/bft/signing.ts';
import { roundChangeBody } from '../../consensus/bft/statement.ts';
import type { JudgeSigning } from '../../consensus/core.ts';
import { MOVED_TAG } from '../../consensus/handover/messages.ts';
import { type Bytes, equalBytes } from '../../ledger/types/bytes.ts';
import { CRASH_ACK, voteBody } from '../../ledger/types/certificate.ts';
import { type Codec, decode, type TypeOf } from '../../ledger/types/codec.ts';
import { type Tag, taggedBody, tagOf } from '../../ledger/types/domain-tags.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import type { ChainId, Height } from '../../ledger/types/ids.ts';

/**
 * Acknowledgements are kept for this many heights, and older heights are over. A new leader of Raft has its whole log
 * acknowledged again, which has at most this many entries.
 */
export const OPEN_HEIGHTS = 32;
/** The acknowledgements, and one statement for each of the four phases of PBFT. */
export const PROMISES_MAX = OPEN_HEIGHTS + 4;

const CRASH_MESSAGE = /^quorate\/(raft|paxos)\/[a-z-]+\/1$/;

const isAck = (payload: Bytes): boolean => tagOf(payload) === CRASH_ACK.tag;

/** Whether a payload belongs to `raft` or `paxos`. */
export const isOfCrashEngine = (payload: Bytes): boolean => isAck(payload) || CRASH_MESSAGE.test(tagOf(payload));

/** Whether a payload of `raft` or `paxos` comes from a validator that takes part, such as a vote in an election. */
export const isOfCrashVoter = (payload: Bytes): boolean =>
  isOfCrashEngine(payload) && !/\/(status|status-request|decision)\/1$/.test(tagOf(payload));

export const judgeAnyEngine: JudgeSigning = (chainId, promises, payload) => {
  if (tagOf(payload) === MOVED_TAG || (!isAck(payload) && isOfCrashEngine(payload)))
    return taggedBody(tagOf(payload) as Tag, chainId, payload) === null ? FOREIGN : ok(promises);
  const judge = isAck(payload) ? judgeAck : judgeStatement;
  const alike = promises.filter(each => isAck(each) === isAck(payload));
  const verdict = judge(chainId, alike, payload);
  if (!verdict.ok) return verdict;
  if (verdict.value === alike) return ok(promises);
  const all = [...promises.filter(each => !alike.includes(each)), ...verdict.value];
  const heights = all.map(each => heightOf(chainId, each));
  const greatest = Math.max(...heights);
  const height = heightOf(chainId, payload);
  if (height <= greatest - OPEN_HEIGHTS) return err(`height ${height} is over: the key has signed at ${greatest}`);
  return ok(all.filter((_, at) => heights[at]! > greatest - OPEN_HEIGHTS));
};

const FOREIGN = err('it is no message of a validator of this network');

/** Keeps the acknowledgement of the latest term or round for each height. */
const judgeAck: JudgeSigning = (chainId, acks, payload) => {
  if (acks.some(each => equalBytes(each, payload))) return ok(acks);
  const next = bodyOf(voteBody, chainId, payload);
  if (next === null) return FOREIGN;
  const earlier = acks.find(each => heightOf(chainId, each) === next.height);
  const signed = earlier && bodyOf(voteBody, chainId, earlier);
  if (!signed || next.view > signed.view) return ok([...acks.filter(each => each !== earlier), payload]);
  const reason = next.view === signed.view ? 'that is another block' : 'it has left that term';
  return err(`${describe(next)} contradicts ${describe(signed)}: ${reason}`);
};

function bodyOf<T>(codec: Codec<T>, chainId: ChainId, payload: Bytes): T | null {
  const body = taggedBody(tagOf(payload) as Tag, chainId, payload);
  const decoded = body && decode(codec, body);
  return decoded?.ok ? decoded.value : null;
}

/** Only for what has been accepted as a promise. */
const heightOf = (chainId: ChainId, promise: Bytes): Height =>
  (bodyOf(voteBody, chainId, promise) ?? bodyOf(roundChangeBody, chainId, promise))!.height;

const describe = ({ height, view }: TypeOf<typeof voteBody>): string =>
  `an acknowledgement at height ${height}, term ${view}`;
