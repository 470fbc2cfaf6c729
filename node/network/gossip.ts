/**
 * Gossip reaches nodes that are not connected directly. A node receives a copy of each message from several peers. It
 * validates the message once and relays it once. A copy that is ignored, for example because its sender is above its
 * limits, does not suppress the copies of other peers.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { sha256Hex } from '#crypto';
import { type Bytes, concatBytes } from '../../ledger/types/bytes.ts';
import type { Hash, Millis } from '../../ledger/types/ids.ts';
import { GOSSIP_MESSAGE_BYTES_MAX, GOSSIP_RELAY_DELAY_MS, GOSSIP_SEEN_MS } from '../limits.ts';
import { createGossipGuard, createRelayAllowance, type GossipOffence } from './gossip-guard.ts';
import type { Verdict } from './transport.ts';

/** A vote relayed within this time is not relayed again. Without it, votes that engines resend arrive in bursts. */
export const GOSSIP_VOTE_REPEAT_MS = 400;
/**
 * How long a copy of a message waits for the verdict on the first one. Without it, a peer whose messages queue for
 * validation delays every message that it is the first to deliver.
 */
const GOSSIP_DUPLICATE_WAIT_MS = 100;

/** Transaction batches, proposed blocks in compact form, votes, and what `node/feed/` sends. */
export type Topic = 'transactions' | 'blocks' | 'votes' | 'feed';
const TOPICS: readonly Topic[] = ['transactions', 'blocks', 'votes', 'feed'];
export const topicName = (topic: Topic): string => `quorate/${topic}/1`;
const topicsByName = new Map(TOPICS.map(topic => [topicName(topic), topic]));

/** The topics by their names on the wire, with the delay before a message is relayed. */
export const GOSSIP_TOPICS: ReadonlyMap<string, Millis> = new Map(
  TOPICS.map(topic => [topicName(topic), topic === 'votes' ? 0 : GOSSIP_RELAY_DELAY_MS]),
);

/**
 * Length of the sequence number in front of a gossiped vote. The gossip library drops repeated messages, but an engine
 * must be able to send the same vote again. The number makes each transmission a new message.
 */
const VOTE_SEQUENCE_BYTES = 8;

/**
 * Handles a message from one peer. `name`: the topic's name on the wire. The verdict decides whether the message is
 * relayed.
 */
export type GossipHandler = (name: string, message: Bytes) => Promise<Verdict>;

export interface Gossip {
  /**
   * Creates the handler for the messages of one peer. `group`: the name of its peer group. `ready` resolves when the
   * peer's hello was accepted; gossip can arrive before it. `validate` is called for messages that were not received
   * before. `offence` is called when the peer must be disconnected.
   */
  peerHandler(
    group: string,
    ready: Promise<unknown>,
    validate: (topic: Topic, bytes: Bytes) => Promise<Verdict>,
    offence: (code: GossipOffence) => void,
  ): GossipHandler;
  /** Returns the topic's name and the message to publish, or null if the message would be too large. */
  wrap(topic: Topic, bytes: Bytes): { readonly name: string; readonly message: Bytes } | null;
}

/** The validation of a message, shared by all of its copies. */
interface Validation {
  readonly verdict: Promise<Verdict>;
  isRelayed: boolean;
}

export function createGossip(now: () => Millis): Gossip {
  const relayAllowance = createRelayAllowance(now);
  /**
   * Messages that were relayed or published, by the hash of their bytes on the wire. The gossip library would drop a
   * further copy, so it must not use up any allowance.
   */
  const relayed = createExpiringMap<true>(now, GOSSIP_SEEN_MS);
  /**
   * Pending validations and accepted messages, by the hash of their content. An engine that has not decided yet sends
   * its vote again. The repeated vote must be relayed too, but only after {@link GOSSIP_VOTE_REPEAT_MS}.
   */
  const validations = createExpiringMap<Validation>(now, GOSSIP_VOTE_REPEAT_MS);
  let voteSequence = BigInt(Date.now()) << 20n;

  /**
   * Validates a message, or waits for the validation of an earlier copy. Starts its own if the earlier copy was not
   * accepted or takes longer than {@link GOSSIP_DUPLICATE_WAIT_MS}: the peer that sent it may have many messages in
   * validation.
   */
  async function validateOnce(id: Hash, validate: () => Promise<Verdict>): Promise<Validation> {
    let timeout: Promise<'timeout'> | null = null;
    for (let earlier = validations.get(id); earlier; earlier = validations.get(id)) {
      timeout ??= sleep(GOSSIP_DUPLICATE_WAIT_MS, 'timeout', { ref: false });
      const verdict = await Promise.race([earlier.verdict, timeout]);
      if (verdict === 'accept') return earlier;
      if (verdict === 'timeout') break;
    }
    const validation = { verdict: validate(), isRelayed: false };
    validations.set(id, validation);
    if ((await validation.verdict) !== 'accept' && validations.get(id) === validation) validations.delete(id);
    return validation;
  }

  return {
    peerHandler(group, ready, validate, offence) {
      const guard = createGossipGuard(now, offence);
      const mayRelay = relayAllowance(group);
      return async (name, message) => {
        const topic = topicsByName.get(name);
        if (!topic) return 'ignore';
        const messageId = sha256Hex(message);
        const content = topic === 'votes' ? message.subarray(VOTE_SEQUENCE_BYTES) : message;
        const contentId = topic === 'votes' ? sha256Hex(content) : messageId;
        if (relayed.get(messageId) || validations.get(contentId)?.isRelayed) return 'ignore';
        return guard.run(message, async () => {
          await ready;
          const validation = await validateOnce(contentId, () => validate(topic, content));
          const verdict = await validation.verdict;
          if (verdict !== 'accept') return verdict;
          // If this peer has used up its relay allowance, a copy from another peer or a later transmission is relayed
          // instead.
          if (validation.isRelayed || relayed.get(messageId) || !mayRelay()) return 'ignore';
          validation.isRelayed = true;
          relayed.set(messageId, true);
          return 'accept';
        });
      };
    },
    wrap(topic, bytes) {
      let message = bytes;
      if (topic === 'votes') {
        const sequence = new Uint8Array(VOTE_SEQUENCE_BYTES);
        new DataView(sequence.buffer).setBigUint64(0, voteSequence++);
        message = concatBytes(sequence, bytes);
      }
      if (message.length > GOSSIP_MESSAGE_BYTES_MAX) return null;
      relayed.set(sha256Hex(message), true);
      if (topic === 'votes') validations.set(sha256Hex(bytes), { verdict: Promise.resolve('accept'), isRelayed: true });
      return { name: topicName(topic), message };
    },
  };
}

/** A map whose entries expire after `lifetimeMs`. Its size is bounded by the rate limits of validation and relaying. */
function createExpiringMap<T>(now: () => Millis, lifetimeMs: Millis) {
  const entries = new Map<Hash, { readonly value: T; readonly at: Millis }>();
  const isExpired = (at: Millis): boolean => now() - at >= lifetimeMs;
  return {
    get(id: Hash): T | undefined {
      const entry = entries.get(id);
      return entry && !isExpired(entry.at) ? entry.value : undefined;
    },
    set(id: Hash, value: T): void {
      entries.delete(id);
      entries.set(id, { value, at: now() });
      // Entries are in order of time, oldest first.
      for (const [oldest, { at }] of entries) {
        if (!isExpired(at)) break;
        entries.delete(oldest);
      }
    },
    delete: (id: Hash): void => void entries.delete(id),
  };
}
