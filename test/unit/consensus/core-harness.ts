/**
 * Drives one core of any engine: feeds it events, keeps what it persists, and collects its effects. The harness of each
 * engine adds its messages, and describes each effect in a short line.
 */
import type { ConsensusCore, Effect, Event } from '../../../consensus/core.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Header } from '../../../ledger/types/header.ts';
import type { BlockId, Millis, NodeId } from '../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../ledger/types/validator.ts';

export interface Harness<M> {
  readonly core: ConsensusCore<M>;
  readonly self: NodeId | null;
  now: Millis;
  /** All effects since the last {@link takeLines}. */
  seen: Effect<M>[];
  /** When each timer fires. */
  readonly timers: Map<string, Millis>;
  /** What survives a crash. */
  readonly disk: { records: Map<string, Bytes>; blocks: Map<BlockId, Header> };
  readonly headers: Map<BlockId, Header>;
  readonly names: Map<string, string>;
  /** Delivers a message of the core to itself. null: these messages are dropped. */
  readonly loopback: ((message: M) => void) | null;
}

interface Block {
  readonly id: BlockId;
  readonly header: Header;
}

/** Starts the core on top of the block `head` with what is on its disk. */
export function start<M>(
  node: Harness<M>,
  head: Block,
  validators: ValidatorSet,
  { votesLost = false, isNew = false } = {},
): void {
  const blocks = [...node.disk.blocks].map(([id, header]) => ({ id, header }));
  const effects = node.core.start(node.now, {
    records: new Map(node.disk.records),
    blocks: blocks.filter(each => each.header.height > head.header.height),
    head: head.id,
    header: head.header,
    config: { validators },
    votesLost,
    isNew,
  });
  handleEffects(node, effects);
}

function handleEffects<M>(node: Harness<M>, effects: readonly Effect<M>[]): void {
  if (effects.findIndex(each => each.type === 'persist') > 0)
    throw new Error('an effect precedes the persist that it depends on');
  for (const effect of effects) {
    node.seen.push(effect);
    if (effect.type === 'timer') {
      if (effect.after === null) node.timers.delete(effect.timer);
      else node.timers.set(effect.timer, node.now + effect.after);
    }
    if (effect.type !== 'persist') continue;
    for (const { key, value } of effect.writes) if (value !== null) node.disk.records.set(key, value);
    for (const id of effect.blocks) {
      const header = node.headers.get(id);
      if (header === undefined) throw new Error('persist of a block that is not held');
      node.disk.blocks.set(id, header);
    }
  }
  const { self, loopback } = node;
  if (self === null || loopback === null) return;
  for (const effect of effects)
    if (effect.type === 'send' && (effect.to === 'all' || effect.to.includes(self))) loopback(effect.message);
}

export function feed<M>(node: Harness<M>, event: Event<M>): void {
  handleEffects(node, node.core.step(node.now, event));
}

/** Delivers a block. `name` stands for it in the lines of effects. */
export function receiveBlock<M>(node: Harness<M>, block: Block, name?: string): void {
  if (name !== undefined) node.names.set(block.id, name);
  node.headers.set(block.id, block.header);
  feed(node, { type: 'block', id: block.id, header: block.header });
}

/** Advances the clock, then fires `timer`. */
export function passTime<M>(node: Harness<M>, ms: Millis, timer?: string): void {
  node.now += ms;
  if (timer === undefined) return;
  node.timers.delete(timer);
  feed(node, { type: 'timeout', timer });
}

/** Returns a line for each effect since the last call. Timers are included only if `timers` is set. */
export function takeLines<M>(node: Harness<M>, line: (effect: Effect<M>) => string, timers = false): string[] {
  const lines = node.seen.filter(each => timers || each.type !== 'timer').map(line);
  node.seen = [];
  return lines;
}

/** The line of an effect that an engine's harness does not describe in its own way. */
export function commonLine<M>(
  effect: Effect<M>,
  name: (id: string) => string,
  list: (ids: readonly string[]) => string,
): string {
  switch (effect.type) {
    case 'persist':
      return `persist ${list(effect.blocks)}`.trim();
    case 'timer':
      return `timer ${effect.timer} ${effect.after ?? 'off'}`;
    case 'build':
    case 'cancel':
      return `${effect.type} ${effect.job}`;
    case 'validate':
    case 'publish':
      return `${effect.type} ${name(effect.block)}`;
    case 'fetch':
      return `fetch ${name(effect.block)} from ${list(effect.from)}`;
    case 'sync':
      return `sync to ${effect.height} from ${list(effect.from)}`;
    default:
      return effect.type;
  }
}
