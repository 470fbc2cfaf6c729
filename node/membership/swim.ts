/**
 * Membership by gossip, as a pure state machine: events come in through `step`, which returns the messages to send.
 * README.md has the protocol and its sources. A node hosts it in `membership.ts`, and the simulator in virtual time.
 */

import type { Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { Message } from './messages.ts';
import { gossip, learn, reincarnate, sendReports } from './news.ts';
import { advanceProbes, onAck, onPing, onReceipt, probeNow } from './probes.ts';
import { type Member, PERIOD_TICKS, type Send, State, type SwimPorts } from './state.ts';

export type SwimEvent =
  /** Every `TICK_MS`. */
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly from: PublicKey; readonly message: Message }
  /** All nodes that the ledger lists now. */
  | { readonly type: 'registered'; readonly nodes: readonly PublicKey[] }
  | { readonly type: 'linked' | 'unlinked'; readonly node: PublicKey }
  /** The host wants to know soon whether these nodes answer. */
  | { readonly type: 'probe'; readonly nodes: readonly PublicKey[] }
  /** The validator that this node acts for has changed. */
  | { readonly type: 'changed' }
  /** The last event. */
  | { readonly type: 'leave' };

export interface Swim {
  /** `now` is Unix time. Never throws because of a message. */
  step(now: Millis, event: SwimEvent): readonly Send[];
  /** The registered nodes, without this one. */
  readonly members: ReadonlyMap<PublicKey, Readonly<Member>>;
  /** Whether a probe of the node has been unanswered for a period, and only local health keeps it from failing. */
  isLate(node: PublicKey): boolean;
}

export function createSwim(ports: SwimPorts, startedAt: Millis): Swim {
  const state = new State(ports, startedAt);
  return {
    members: state.members,
    isLate: node => state.tick - (state.probes.get(node)?.startedAt ?? state.tick) >= PERIOD_TICKS,
    step(now, event) {
      state.now = now;
      state.sends = [];
      if (!state.isLeaving) handle(state, event);
      return state.sends;
    },
  };
}

function handle(state: State, event: SwimEvent): void {
  switch (event.type) {
    case 'tick':
      state.tick++;
      advanceProbes(state);
      gossip(state);
      break;
    case 'message':
      onMessage(state, event.from, event.message);
      break;
    case 'registered':
      register(state, event.nodes);
      break;
    case 'linked':
      state.neighbours.add(event.node);
      sendReports(state, event.node, state.ring);
      // The ping of an earlier probe is lost.
      state.probes.delete(event.node);
      probeNow(state, event.node);
      break;
    case 'unlinked':
      state.neighbours.delete(event.node);
      probeNow(state, event.node);
      break;
    case 'probe':
      for (const node of event.nodes) probeNow(state, node);
      break;
    case 'changed':
      reincarnate(state);
      break;
    case 'leave':
      state.isLeaving = true;
      reincarnate(state);
      for (const node of state.neighbours) sendReports(state, node, [state.ports.self]);
  }
}

function onMessage(state: State, from: PublicKey, { body, reports }: Message): void {
  for (const report of reports) learn(state, report, from);
  if (body.type === 'ping') onPing(state, from, body);
  else if (body.type === 'ack') onAck(state, from, body);
  else if (body.type === 'receipt') onReceipt(state, body);
}

function register(state: State, nodes: readonly PublicKey[]): void {
  const { members, ports } = state;
  const listed = new Set([...nodes, ports.self]);
  state.ring = [...listed].sort();
  for (const node of members.keys()) if (!listed.has(node)) members.delete(node);
  for (const node of listed)
    if (node !== ports.self && !members.has(node))
      members.set(node, {
        state: 'failed',
        signed: null,
        via: null,
        suspectedAt: 0,
        isUnanswered: false,
        clockAheadMs: null,
      });
}
