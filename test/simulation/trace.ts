/**
 * Writes one run for people, as a sequence diagram in text: a column for each node, and a line for each message, each
 * new state of nodes and each fault.
 */
import { unwrap } from '../../consensus/handover/messages.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import type { BlockId, Height } from '../../ledger/types/ids.ts';
import { type Fault, faultOf } from './fault-injection.ts';
import { violationOf } from './outcome.ts';
import type { Packet } from './packet.ts';
import type { Replica } from './replica.ts';
import { runTrial, type TrialOptions } from './trial.ts';
import { STARTED_AT, type World } from './world.ts';

export interface Trace {
  readonly lines: readonly string[];
  readonly violation: string | null;
}

export function traceSeed(engine: string, seed: number, options: Pick<TrialOptions, 'only' | 'injectBug'> = {}): Trace {
  const lines: string[] = [];
  let watched: Watched | null = null;
  const watch = (world: World): void => {
    watched = observe(world, lines);
  };
  try {
    runTrial(engine, seed, { ...options, watch });
    return { lines, violation: null };
  } catch (error) {
    const { finish, nameOf } = watched!;
    finish();
    return { lines, violation: violationOf(error).replace(/\b[0-9a-f]{64,66}\b/g, nameOf) };
  }
}

/** The characters of one line in the columns of nodes, by slot. Those of a packet are joined by a line. */
type Marks = ReadonlyMap<number, string>;

/** Messages that only ask where other nodes are. A page would be full of them whenever a node starts. */
const HIDDEN_MESSAGES: readonly string[] = ['status', 'status-request'];
/** Faults without a line of their own, because the diagram shows which nodes a message reaches. */
const HIDDEN_FAULTS: readonly string[] = [
  ...(['loss', 'duplicate', 'slow packet', 'late replay', 'withheld packet', 'selective sending'] satisfies Fault[]),
];

interface Watched {
  /** Adds the lines of an event that did not end. */
  finish(): void;
  nameOf(id: string): string;
}

/** Adds a line for everything that happens from now on. */
export function observe(world: World, lines: string[]): Watched {
  const { replicas, faultInjector, eventQueue } = world;
  const nameOf = newNames(replicas);
  const states = replicas.map(() => NO_STATE);
  /** What was sent since the last new state. Repetitions, such as heartbeats, are left out. */
  const repeated = new Set<string>();
  /** What was sent in the current ms, with the nodes that send and receive it. */
  const sent = new Map<unknown, { readonly packet: Packet; readonly marks: Map<number, string> }>();
  let faults = 0;
  const lineOf = (text: string, marks: Marks, isPacket = false): string =>
    `${String(world.now - STARTED_AT).padStart(6)}  ${diagramOf(replicas, marks, isPacket)}  ${text}`;
  const finish = (): void => {
    for (const name of faultInjector.injected.slice(faults))
      if (!HIDDEN_FAULTS.includes(faultOf(name))) lines.push(lineOf(`fault ${name}`, new Map()));
    faults = faultInjector.injected.length;
    const changed = new Map<string, Map<number, string>>();
    for (const replica of replicas) {
      const { slot } = replica;
      const state = stateOf(replica, nameOf);
      const change = describeChange(states[slot]!, state);
      states[slot] = state;
      if (change !== '') changed.set(change, (changed.get(change) ?? new Map()).set(slot, '*'));
    }
    for (const [change, marks] of changed) lines.push(lineOf(change, marks));
    if (changed.size > 0) repeated.clear();
    // The new states come first, because they are the reason for the messages.
    for (const { packet, marks } of sent.values()) {
      const text = describePacket(world, packet, nameOf);
      const key = `${[...marks].join()} ${text}`;
      if (text !== null && !repeated.has(key)) lines.push(lineOf(text, marks, true));
      repeated.add(key);
    }
    sent.clear();
  };
  lines.push(`    ms  ${replicas.map(each => each.slot).join('  ')}`);
  const dishonest = replicas.filter(each => each.byzantine);
  if (dishonest.length > 0) lines.push(lineOf('dishonest', new Map(dishonest.map(({ slot }) => [slot, '*']))));
  world.observer = {
    onPacket(from, to, packet, arrives) {
      // A message to several nodes is one object, but a block may be sent to each of them by itself.
      const key = packet.type === 'block' ? `${from} ${packet.block.id}` : packet;
      const { marks } = sent.get(key) ?? { marks: new Map([[from, 'o']]) };
      const arrow = to > from ? '>' : '<';
      sent.set(key, { packet, marks: marks.set(to, arrives ? arrow : 'x') });
    },
    onEvent() {
      if (eventQueue[0]?.at !== world.now) finish();
    },
  };
  return { finish, nameOf };
}

function diagramOf(replicas: readonly Replica[], marks: Marks, isPacket: boolean): string {
  const first = Math.min(...marks.keys());
  const last = Math.max(...marks.keys());
  return replicas
    .map(({ slot, runtime }) => {
      const isWithin = isPacket && slot >= first && slot <= last;
      const unmarked = runtime === null ? ' ' : '|';
      return (marks.get(slot) ?? (isWithin ? '-' : unmarked)) + (isWithin && slot < last ? '--' : '  ');
    })
    .join('');
}

interface State {
  readonly phase: string;
  readonly head: string;
  readonly final: string;
}

const NO_STATE: State = { phase: '', head: '', final: '' };

function stateOf({ runtime }: Replica, nameOf: NameOf): State {
  if (runtime === null) return { ...NO_STATE, phase: 'down' };
  const { head, final } = runtime.chain;
  return { phase: runtime.core.status().phase, head: nameOf(head.id), final: nameOf(final.id) };
}

function describeChange(before: State, { phase, head, final }: State): string {
  const changes: string[] = [];
  if (phase !== before.phase) changes.push(phase);
  if (head !== before.head && head !== final) changes.push(`follows ${head}`);
  if (final !== before.final && final !== '') changes.push(`${final} is final`);
  return changes.join(', ');
}

function describePacket({ profile }: World, packet: Packet, nameOf: NameOf): string | null {
  if (packet.type === 'block') return `block ${nameOf(packet.block.id)}`;
  if (packet.type !== 'message') return null;
  const { message } = unwrap(decodeTrusted(profile.module.codec, packet.bytes));
  const { type = 'message', ...fields } = message as { readonly type?: string };
  return HIDDEN_MESSAGES.includes(type) ? null : `${type} ${describeFields(fields, nameOf)}`;
}

/** Lists the fields of a message that say something: not those that are null, false or empty. */
const describeFields = (fields: object, nameOf: NameOf): string =>
  Object.entries(fields)
    .flatMap(([name, value]) => {
      if (value === null || value === false || value.length === 0) return [];
      if (value === true) return name;
      if (!Array.isArray(value)) return `${name} ${describeValue(value, nameOf)}`;
      return typeof value[0] === 'string' ? `${name} ${value.map(nameOf).join(' ')}` : `${value.length} ${name}`;
    })
    .join(', ');

function describeValue(value: unknown, nameOf: NameOf): string {
  if (typeof value === 'string') return nameOf(value);
  return typeof value === 'object' ? `(${describeFields(value!, nameOf)})` : String(value);
}

type NameOf = (id: string) => string;

/**
 * Names nodes by their column, and blocks by their height and the order in which they appeared: 3a and 3b compete for
 * height 3.
 */
function newNames(replicas: readonly Replica[]): NameOf {
  const names = new Map<string, string>();
  const counts = new Map<Height, number>();
  for (const { key, slot } of replicas) if (key !== null && !names.has(key)) names.set(key, `node ${slot}`);
  const heightOf = (id: BlockId): Height | undefined => {
    for (const { runtime } of replicas) {
      const block = runtime?.chain.stateOf(id) ?? runtime?.held.get(id);
      if (block) return block.header.height;
    }
    return undefined;
  };
  return id => {
    const known = names.get(id);
    if (known !== undefined) return known;
    const height = heightOf(id as BlockId);
    if (height === undefined) return id.slice(0, 8);
    const count = counts.get(height) ?? 0;
    counts.set(height, count + 1);
    const name = height === 0 ? 'genesis' : `${height}${String.fromCharCode(97 + count)}`;
    names.set(id, name);
    return name;
  };
}
