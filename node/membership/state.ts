import { type Rng, rng } from '../../consensus/rng.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Millis, PublicKey } from '../../ledger/types/ids.ts';
import type { Message, Signed, Statement } from './messages.ts';

/** Timeouts count ticks, not time: a node that was paused must not blame the others for it. */
export const TICK_MS = 200;
export const PERIOD_TICKS = 5;

export const MEMBER_STATES = ['alive', 'suspect', 'failed', 'left'] as const;
export type MemberState = (typeof MEMBER_STATES)[number];

/** What this node believes about another one. One that it has never heard of counts as failed. */
export interface Member {
  state: MemberState;
  signed: Signed | null;
  /** The neighbour that was the first to deliver `signed`. Pings go there if there is no link. */
  via: PublicKey | null;
  /** The tick at which it became a suspect. */
  suspectedAt: number;
  /** Whether a probe of this node itself has failed in the member's present incarnation. */
  isUnanswered: boolean;
  clockAheadMs: Millis | null;
}

export interface Probe {
  readonly nonce: number;
  /** Of the target, when the probe began. */
  readonly incarnation: number | undefined;
  readonly startedAt: number;
  readonly sentAt: Millis;
  /** How many neighbours were asked to forward the ping; null until they are. */
  helpers: number | null;
  hasReceipt: boolean;
}

export interface Send {
  readonly to: PublicKey;
  readonly message: Message;
}

export interface SwimPorts {
  readonly self: PublicKey;
  readonly seed: bigint;
  describe(): Pick<Statement, 'height' | 'version' | 'validator'>;
  sign(statement: Statement): Bytes;
  verify(signed: Signed): boolean;
}

export class State {
  readonly ports: SwimPorts;
  readonly random: Rng;
  /** The registered nodes, without this one. */
  readonly members = new Map<PublicKey, Member>();
  /** Their keys and that of this node, sorted. */
  ring: readonly PublicKey[];
  /** The nodes that this one has a link with. */
  readonly neighbours = new Set<PublicKey>();
  readonly probes = new Map<PublicKey, Probe>();
  /** The nodes about which there is news, with how often it is still to be sent. */
  readonly news = new Map<PublicKey, number>();
  /** What was forwarded for each neighbour in this tick. */
  readonly relayed = new Map<PublicKey, number>();
  incarnation: number;
  sequence = 0;
  isLeaving = false;
  /** Lifeguard's local health multiplier, from 1 up: how much longer this node waits, because it may be slow itself. */
  slowness = 1;
  tick = 0;
  /** The period of the last regular probe. */
  period = 0;
  /** Unix time. */
  now: Millis;
  sends: Send[] = [];

  constructor(ports: SwimPorts, startedAt: Millis) {
    this.ports = ports;
    this.random = rng(ports.seed);
    this.ring = [ports.self];
    // Greater than those of earlier runs, without a record of them.
    this.incarnation = startedAt;
    this.now = startedAt;
  }
}

const SLOWNESS_MAX = 4;

export function adjustSlowness(state: State, by: 1 | -1): void {
  state.slowness = Math.min(SLOWNESS_MAX, Math.max(1, state.slowness + by));
}
