/** Dissemination: what this node learns from reports, and which it passes on. */
import { below } from '../../consensus/rng.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { type Body, REPORTS_MAX, type Report, type Signed } from './messages.ts';
import { adjustSlowness, type Member, type State } from './state.ts';

/** News is sent this many times the binary logarithm of the number of nodes. */
const RETRANSMISSIONS = 3;
/**
 * Messages in a tick that carry nothing but news, until each piece has been sent log n times. Pings and acks alone would
 * take six periods to reach 100 nodes.
 */
const GOSSIP_FANOUT = 2;

export function signStatement(state: State, nonce = 0): Signed {
  const { ports, incarnation, isLeaving, now } = state;
  const sequence = state.sequence++;
  const statement = { ...ports.describe(), node: ports.self, incarnation, sequence, isLeaving, nonce, time: now };
  return { statement, signature: ports.sign(statement) };
}

export function reportOn(state: State, node: PublicKey): Report | null {
  if (node === state.ports.self) return { signed: signStatement(state), isSuspected: false };
  const member = state.members.get(node);
  return member?.signed ? { signed: member.signed, isSuspected: member.state !== 'alive' } : null;
}

const logOfSize = ({ ring }: State): number => Math.ceil(Math.log2(ring.length + 1));

function spread(state: State, node: PublicKey): void {
  state.news.set(node, RETRANSMISSIONS * logOfSize(state));
}

/** Begins a new incarnation of this node, which overrides all that is said about earlier ones. */
export function reincarnate(state: State, above = state.incarnation): void {
  state.incarnation = above + 1;
  spread(state, state.ports.self);
}

export function suspect(state: State, node: PublicKey, member: Member): void {
  member.state = 'suspect';
  member.suspectedAt = state.tick;
  spread(state, node);
}

function refute(state: State, { signed, isSuspected }: Report): void {
  const { incarnation } = signed.statement;
  // An incarnation above this node's own comes from an earlier run of it, whose clock was ahead.
  const isCurrent =
    incarnation > state.incarnation ? state.ports.verify(signed) : incarnation === state.incarnation && isSuspected;
  if (!isCurrent) return;
  adjustSlowness(state, 1);
  reincarnate(state, incarnation);
}

/** Takes what is new in a report. Only that is verified, so a neighbour is not blamed for what it has passed on. */
export function learn(state: State, report: Report, from: PublicKey, isVerified = false): void {
  const { signed, isSuspected } = report;
  const { node, incarnation, sequence, isLeaving } = signed.statement;
  if (node === state.ports.self) refute(state, report);
  const member = state.members.get(node);
  const known = member?.signed?.statement;
  if (member === undefined || (known && incarnation < known.incarnation)) return;
  const isReborn = known === undefined || incarnation > known.incarnation;
  if (isReborn || sequence > known.sequence) {
    if (!isVerified && !state.ports.verify(signed)) return;
    member.signed = signed;
    member.via = from;
  }
  if (isReborn) {
    member.isUnanswered = false;
    if (isLeaving) member.state = 'left';
    // A node that starts must not take those that failed long ago for suspects.
    else member.state = isSuspected && known === undefined ? 'failed' : 'alive';
    spread(state, node);
  }
  if (isSuspected && member.state === 'alive') suspect(state, node, member);
}

/** Sends a message, with the news that was sent least often. */
export function send(state: State, to: PublicKey, body: Body): void {
  const newest = [...state.news].sort((a, b) => b[1] - a[1]).slice(0, REPORTS_MAX);
  for (const [node, left] of newest) {
    if (left > 1) state.news.set(node, left - 1);
    else state.news.delete(node);
  }
  state.sends.push({ to, message: { body, reports: newest.flatMap(([node]) => reportOn(state, node) ?? []) } });
}

/** Sends all that this node knows about `nodes`. */
export function sendReports(state: State, to: PublicKey, nodes: readonly PublicKey[]): void {
  const reports = nodes.flatMap(node => reportOn(state, node) ?? []);
  while (reports.length > 0)
    state.sends.push({ to, message: { body: { type: 'news' }, reports: reports.splice(0, REPORTS_MAX) } });
}

/** Up to `count` random neighbours, without those that seem to be down unless all do. */
export function someNeighbours(state: State, count: number, except?: PublicKey): PublicKey[] {
  const all = [...state.neighbours].filter(node => node !== except);
  const alive = all.filter(node => state.members.get(node)?.state === 'alive');
  const choice = alive.length > 0 ? alive : all;
  const draw = (): PublicKey => choice.splice(below(state.random, choice.length), 1)[0]!;
  return Array.from({ length: Math.min(count, choice.length) }, draw);
}

export function gossip(state: State): void {
  if (!state.news.values().some(left => left > (RETRANSMISSIONS - 1) * logOfSize(state))) return;
  for (const to of someNeighbours(state, GOSSIP_FANOUT)) send(state, to, { type: 'news' });
}
