/** Failure detection as in SWIM, with Lifeguard's local health. */
import { u48 } from '../../consensus/rng.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { type Body, RELAYS_MAX, type Report } from './messages.ts';
import { learn, reportOn, send, signStatement, someNeighbours, suspect } from './news.ts';
import { adjustSlowness, PERIOD_TICKS, type Probe, type State, TICK_MS } from './state.ts';

type BodyOf<Type extends Body['type']> = Extract<Body, { readonly type: Type }>;

/** How long a ping may take before others are asked to forward one. */
const DIRECT_TICKS = 2;
const HELPERS = 3;
/** How long a suspect has to refute, before this node probes it for the last time. */
const SUSPICION_TICKS = 3 * PERIOD_TICKS;
/** Probes at a time. Without this bound, a node that suspects all could make everybody probe everybody. */
const PROBES_MAX = 8;
/** Pings and acks that are forwarded for one neighbour in a tick. More could fill the links of this node. */
const RELAYED_MAX = 16;

const doubtAbout = (state: State, node: PublicKey): Report | null =>
  node === state.ports.self || state.members.get(node)?.state === 'alive' ? null : reportOn(state, node);

/** The neighbour through which a node is reached. */
function nextHop({ neighbours, members }: State, target: PublicKey): PublicKey | undefined {
  const via = members.get(target)?.via;
  return neighbours.has(target) ? target : via && neighbours.has(via) ? via : undefined;
}

function ping(state: State, target: PublicKey, { nonce }: Probe, helpers: readonly PublicKey[]): void {
  const hops = new Set([nextHop(state, target) ?? [], helpers].flat());
  if (hops.size === 0) return;
  const signed = signStatement(state, nonce);
  for (const to of hops) send(state, to, { type: 'ping', target, signed, route: [], doubt: doubtAbout(state, target) });
}

function begin(state: State, target: PublicKey): void {
  const member = state.members.get(target);
  if (member === undefined || state.probes.has(target)) return;
  const probe: Probe = {
    nonce: u48(state.random),
    incarnation: member.signed?.statement.incarnation,
    startedAt: state.tick,
    sentAt: state.now,
    helpers: null,
    hasReceipt: false,
  };
  state.probes.set(target, probe);
  ping(state, target, probe, []);
}

/** Probes a node out of turn, unless too many probes are under way. */
export function probeNow(state: State, target: PublicKey): void {
  if (state.probes.size < PROBES_MAX) begin(state, target);
}

/** All nodes skip the same number of places in a period, so each is probed by exactly one if their clocks agree. */
function probeInTurn(state: State): void {
  const { ring, slowness, ports } = state;
  const period = Math.floor(state.now / (PERIOD_TICKS * TICK_MS));
  if (ring.length < 2 || Math.abs(period - state.period) < slowness) return;
  state.period = period;
  begin(state, ring[(ring.indexOf(ports.self) + 1 + (period % (ring.length - 1))) % ring.length]!);
}

function fail(state: State, target: PublicKey, probe: Probe): void {
  state.probes.delete(target);
  // Not even the helpers have answered, so the fault may be here.
  if (probe.helpers && !probe.hasReceipt) adjustSlowness(state, 1);
  const member = state.members.get(target);
  if (member === undefined || member.signed?.statement.incarnation !== probe.incarnation) return;
  member.isUnanswered = true;
  if (member.state === 'alive') suspect(state, target, member);
  else if (member.state === 'suspect' && probe.startedAt >= member.suspectedAt + SUSPICION_TICKS)
    member.state = 'failed';
}

export function advanceProbes(state: State): void {
  const { tick, slowness } = state;
  state.relayed.clear();
  for (const [target, probe] of state.probes) {
    const age = (tick - probe.startedAt) / slowness;
    if (age >= PERIOD_TICKS) fail(state, target, probe);
    else if (age >= DIRECT_TICKS && probe.helpers === null) {
      const helpers = someNeighbours(state, HELPERS, target);
      probe.helpers = helpers.length;
      ping(state, target, probe, helpers);
    }
  }
  for (const [node, member] of state.members)
    if (member.state === 'suspect' && tick >= member.suspectedAt + slowness * SUSPICION_TICKS) probeNow(state, node);
  probeInTurn(state);
}

function mayRelay({ relayed }: State, from: PublicKey): boolean {
  const count = (relayed.get(from) ?? 0) + 1;
  relayed.set(from, count);
  return count <= RELAYED_MAX;
}

export function onPing(state: State, from: PublicKey, body: BodyOf<'ping'>): void {
  const { target, signed, route, doubt } = body;
  const { node: prober, nonce } = signed.statement;
  learn(state, { signed, isSuspected: false }, from);
  if (target === state.ports.self) {
    if (doubt) learn(state, doubt, from);
    send(state, from, { type: 'ack', signed: signStatement(state, nonce), route, doubt: doubtAbout(state, prober) });
    return;
  }
  if (route.length === RELAYS_MAX || !mayRelay(state, from)) return;
  if (route.length === 0) send(state, from, { type: 'receipt', target, nonce });
  const next = nextHop(state, target);
  if (next && next !== from && !route.includes(next)) send(state, next, { ...body, route: [...route, from] });
}

export function onAck(state: State, from: PublicKey, body: BodyOf<'ack'>): void {
  const { signed, route, doubt } = body;
  const { node, nonce, time } = signed.statement;
  const next = route.at(-1);
  const probe = state.probes.get(node);
  const member = state.members.get(node);
  const isAnswer = next === undefined && probe?.nonce === nonce && state.ports.verify(signed);
  learn(state, { signed, isSuspected: false }, from, isAnswer);
  if (next === undefined) {
    if (doubt) learn(state, doubt, from);
  } else if (state.neighbours.has(next) && mayRelay(state, from))
    send(state, next, { ...body, route: route.slice(0, -1) });
  if (!isAnswer || member === undefined) return;
  state.probes.delete(node);
  adjustSlowness(state, -1);
  // After a second ping, it is not known which one was answered.
  if (probe.helpers === null) member.clockAheadMs = Math.round(time - (probe.sentAt + state.now) / 2);
}

export function onReceipt({ probes }: State, { target, nonce }: BodyOf<'receipt'>): void {
  const probe = probes.get(target);
  if (probe?.nonce === nonce) probe.hasReceipt = true;
}
