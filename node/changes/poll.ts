/** Nodes ask each other what keeps them from a change. The ledger has only who is ready, and only after the vote. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { READINESS_DECLARED } from '../../ledger/rules-version.ts';
import type { RegisteredValidator } from '../../ledger/system/validators/active-set.ts';
import { type Change, change as changeCodec } from '../../ledger/system/validators/change.ts';
import { needOf } from '../../ledger/system/validators/readiness.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { bool, decode, encode, oneOf, option, struct, text } from '../../ledger/types/codec.ts';
import type { NodeId } from '../../ledger/types/ids.ts';
import type { Peer } from '../network/ports.ts';
import type { Service, ServicePorts } from '../rpc/services.ts';
import { OBSTACLE_HINTS, type Obstacle, type Obstacles } from './obstacles.ts';

const ANSWER_TIMEOUT_MS = 3_000;
/** An answer waits this long for a trial that is under way. */
const TRIAL_WAIT_MS = 1_000;
const MESSAGE_LENGTH_MAX = 1_000;
const ANSWER_BYTES_MAX = 4_096;

const question = struct({ change: changeCodec, isUnchecked: bool });
const answer = option(
  struct<Obstacle>({ code: oneOf(Object.keys(OBSTACLE_HINTS) as Obstacle['code'][]), message: text(ANSWER_BYTES_MAX) }),
);

export interface Poll {
  /** The power that has to be ready; 0 if the change needs nobody to be. */
  readonly needed: number;
  readonly validators: readonly (RegisteredValidator & { readonly obstacle: (Obstacle & { hint: string }) | null })[];
}

export interface Polling extends Pick<Service, 'answer'> {
  /** Asks each validator that has to be ready for the change. */
  poll(change: Change, isUnchecked: boolean): Promise<Poll>;
}

export interface PollPorts extends Pick<ServicePorts, 'request'> {
  readonly chain: Pick<Chain, 'final' | 'rules'>;
  readonly obstacles: Pick<Obstacles, 'standingOn' | 'settled'>;
  /** The validator that this node acts for. */
  self(): NodeId | null;
  peerOf(validator: NodeId): Peer | null;
}

export const SILENT: Obstacle = { code: 'QUORUM_AWAY', message: 'is not connected to this node, or does not answer' };

/** A release before version 8 of the rules has only its hello to tell. */
function obstacleOfEarlierRelease({ hello }: Peer, change: Change): Obstacle | null {
  if ('key' in change || (change.type === 'rules' && change.version <= hello.rulesVersionMax)) return null;
  return {
    code: 'RELEASE_TOO_OLD',
    message: `runs a release that knows only version ${hello.rulesVersionMax} of the rules`,
  };
}

export function createPolling({ chain, obstacles, self, peerOf, request }: PollPorts): Polling {
  async function ownObstacle(change: Change, isUnchecked: boolean): Promise<Obstacle | null> {
    if (obstacles.standingOn(change, isUnchecked).obstacle?.code === 'UPGRADE_UNTRIED')
      await Promise.race([obstacles.settled(), sleep(TRIAL_WAIT_MS, null, { ref: false })]);
    const { obstacle } = obstacles.standingOn(change, isUnchecked);
    return obstacle && { ...obstacle, message: obstacle.message.slice(0, MESSAGE_LENGTH_MAX).toWellFormed() };
  }

  async function obstacleOf(validator: NodeId, change: Change, isUnchecked: boolean): Promise<Obstacle | null> {
    if (validator === self()) return ownObstacle(change, isUnchecked);
    const peer = peerOf(validator);
    if (!peer) return SILENT;
    if (peer.hello.rulesVersionMax < READINESS_DECLARED) return obstacleOfEarlierRelease(peer, change);
    const asked = encode(question, { change, isUnchecked });
    for await (const frame of request(peer.key, asked, AbortSignal.timeout(ANSWER_TIMEOUT_MS), ANSWER_BYTES_MAX)) {
      const answered = frame.ok ? decode(answer, frame.value) : frame;
      return answered.ok ? answered.value : SILENT;
    }
    return SILENT;
  }

  return {
    async poll(change, isUnchecked) {
      const { final, rules } = chain;
      const need = needOf(final.tree, configAfter(rules, final).engine, change, isUnchecked);
      const polled = (need?.validators ?? []).map(async validator => {
        const obstacle = await obstacleOf(validator.key, change, isUnchecked);
        return { ...validator, obstacle: obstacle && { ...obstacle, hint: OBSTACLE_HINTS[obstacle.code] } };
      });
      return { needed: need?.needed ?? 0, validators: await Promise.all(polled) };
    },
    async *answer(bytes): AsyncGenerator<Bytes> {
      const asked = decode(question, bytes);
      if (!asked.ok) return;
      const obstacle = await ownObstacle(asked.value.change, asked.value.isUnchecked).catch(() => SILENT);
      yield encode(answer, obstacle);
    },
  };
}
