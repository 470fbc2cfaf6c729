/**
 * Changes the engine of a running network. This core runs the one of the current epoch, and replaces it when the
 * ledger has that epoch's last block. README.md argues its safety.
 */
import { assert } from '../../ledger/types/assert.ts';
import { type Bytes, concatBytes, EMPTY } from '../../ledger/types/bytes.ts';
import { type Epoch, isSameEpoch, isVotableEngine, VOTABLE_ENGINES } from '../../ledger/types/epoch.ts';
import type { Height, Millis, NodeId } from '../../ledger/types/ids.ts';
import { forgetNonValidators, quarterTimeoutMs } from '../catch-up.ts';
import type { Claim } from '../certificate.ts';
import {
  ATTACHMENTS_UNVERIFIED,
  type ConsensusCore,
  type CoreDeps,
  type CoreModule,
  type Effect,
  type Event,
  type Resume,
  type Status,
  type TimerId,
} from '../core.ts';
import { digestOf } from '../digest.ts';
import { engines } from '../registry.ts';
import { isValidator, NON_VALIDATOR } from '../state.ts';
import { type EventOf, STARTING } from '../state-machine.ts';
import { codecOf, EPOCH_BYTES_MAX, isMoved, type ModuleOf, type Moved, signedBy, unwrap, wrap } from './messages.ts';
import { laterEpochFrom, recordsFor, writesIn } from './records.ts';

/** Messages of a later epoch that are kept of each validator: all that it sends before it needs an answer. */
const EARLY_MESSAGES_MAX = 8;

const MESSAGE_BYTES_MAX =
  EPOCH_BYTES_MAX + Math.max(...VOTABLE_ENGINES.map(name => engines.get(name)!.spec.messageBytesMax));

/** Returns what runs a network that has begun with `first`. That is `first` itself if no vote can replace it. */
export function withHandover(first: CoreModule<unknown>): CoreModule<unknown> {
  if (!isVotableEngine(first.spec.name)) return first;
  const moduleOf: ModuleOf = epoch => (epoch === null ? first : engines.get(epoch.engine)!);
  return {
    ...first,
    spec: { ...first.spec, messageBytesMax: MESSAGE_BYTES_MAX },
    codec: codecOf(moduleOf),
    signed: (chainId, message) => signedBy(moduleOf, chainId, message),
    create: deps => new HandoverCore(deps, moduleOf),
  };
}

/** The engine of one epoch. */
interface Run {
  readonly epoch: Epoch | null;
  readonly core: ConsensusCore<unknown>;
  /** Set if it only observes: see {@link laterEpochFrom}. */
  readonly votesFrom: Height | null;
  readonly timers: Set<TimerId>;
}

type MessageEvent = EventOf<unknown, 'message'>;

const startOf = (epoch: Epoch | null): Height => epoch?.after ?? 0;

class HandoverCore implements ConsensusCore<unknown> {
  readonly #deps: CoreDeps;
  readonly #moduleOf: ModuleOf;
  #run: Run | null = null;
  /** What an engine would start from now. */
  #resume!: Resume;
  readonly #stored = new Map<string, Bytes>();
  /** What the next engine has to be told again. */
  #work: Event<unknown> = { type: 'work', since: null };
  readonly #suspects = new Set<NodeId>();
  readonly #early = new Map<NodeId, MessageEvent[]>();
  readonly #answeredAt = new Map<NodeId | typeof NON_VALIDATOR, Millis>();
  /** The counts of earlier engines. */
  #before: Pick<Status, 'viewChanges' | 'equivocations'> = STARTING;

  constructor(deps: CoreDeps, moduleOf: ModuleOf) {
    this.#deps = deps;
    this.#moduleOf = moduleOf;
  }

  start(now: Millis, resume: Resume): Effect<unknown>[] {
    assert(this.#run === null, 'the core is already started');
    for (const [key, value] of resume.records) this.#stored.set(key, value);
    this.#resume = { ...resume, records: this.#stored };
    return this.#startEngine(now);
  }

  step(now: Millis, event: Event<unknown>): Effect<unknown>[] {
    assert(this.#run !== null, 'the core was not started');
    if (event.type === 'message') return this.#onMessage(now, event);
    if (event.type === 'applied') return this.#onApplied(now, event);
    if (event.type === 'work') this.#work = event;
    if (event.type === 'suspected' && isValidator(this.#resume.config, event.validator))
      this.#suspects.add(event.validator);
    if (event.type === 'connected') this.#suspects.delete(event.validator);
    return this.#pass(now, event);
  }

  claims(sent: unknown): readonly Claim[] | null {
    if (this.#run === null) return null;
    if (isMoved(sent)) return [];
    const { epoch, message } = unwrap(sent);
    if (isSameEpoch(epoch, this.#run.epoch)) return this.#run.core.claims(message);
    // Its epoch may begin before it is handled, and that engine relies on the attachments.
    const isLater = startOf(epoch) > startOf(this.#run.epoch);
    const isUseless = isLater && this.#moduleOf(epoch).handover!.hasAttachments(this.#deps.chainId, message);
    return isUseless ? null : ATTACHMENTS_UNVERIFIED;
  }

  status(): Status {
    if (this.#run === null) return STARTING;
    const { core, votesFrom } = this.#run;
    const status = core.status();
    return {
      ...status,
      ...(votesFrom !== null && { votesFrom }),
      viewChanges: this.#before.viewChanges + status.viewChanges,
      equivocations: this.#before.equivocations + status.equivocations,
    };
  }

  digest(): Bytes {
    const own = { stored: this.#stored, suspects: this.#suspects, early: this.#early, answeredAt: this.#answeredAt };
    return concatBytes(digestOf(own), this.#run?.core.digest() ?? EMPTY);
  }

  #startEngine(now: Millis): Effect<unknown>[] {
    const { config, header, blocks } = this.#resume;
    const { epochs = [] } = config;
    const epoch = epochs.at(-1) ?? null;
    const votesFrom = laterEpochFrom(this.#stored, header.height);
    const self = votesFrom === null ? this.#deps.self : null;
    const core = this.#moduleOf(epoch).create({ ...this.#deps, self, seed: this.#deps.seed + BigInt(startOf(epoch)) });
    this.#run = { epoch, core, votesFrom, timers: new Set() };
    const records = recordsFor(epochs, this.#stored, this.#moduleOf);
    const above = blocks.filter(block => block.header.height > header.height);
    return this.#outward(core.start(now, { ...this.#resume, records, blocks: above }));
  }

  #pass(now: Millis, event: Event<unknown>): Effect<unknown>[] {
    return this.#outward(this.#run!.core.step(now, event));
  }

  /** Adds the epoch to what the engine sends and stores. */
  #outward(effects: readonly Effect<unknown>[]): Effect<unknown>[] {
    const { epoch, timers } = this.#run!;
    return effects.map(effect => {
      if (effect.type === 'timer') timers.add(effect.timer);
      if (effect.type === 'send') return { ...effect, message: wrap(epoch, effect.message) };
      if (effect.type !== 'persist') return effect;
      const writes = writesIn(epoch, effect.writes, this.#stored);
      for (const { key, value } of writes) {
        if (value === null) this.#stored.delete(key);
        else this.#stored.set(key, value);
      }
      return { ...effect, writes };
    });
  }

  #onApplied(now: Millis, event: EventOf<unknown, 'applied'>): Effect<unknown>[] {
    const { head, header, config } = event;
    if (header.height <= this.#resume.header.height) return [];
    this.#resume = { ...this.#resume, head, header, config };
    forgetNonValidators(key => isValidator(config, key), [this.#suspects, this.#early, this.#answeredAt]);
    const { epoch, votesFrom, timers } = this.#run!;
    const isSameEngine = isSameEpoch(epoch, config.epochs?.at(-1) ?? null);
    if (isSameEngine && votesFrom === laterEpochFrom(this.#stored, header.height)) return this.#pass(now, event);
    // The engine never learns that its last block is final, so it never opens the height above.
    this.#before = this.status();
    return [
      ...Array.from(timers, (timer): Effect<unknown> => ({ type: 'timer', timer, after: null })),
      ...this.#startEngine(now),
      ...this.#announce('all'),
      ...this.#pass(now, this.#work),
      ...[...this.#suspects].flatMap(validator => this.#pass(now, { type: 'suspected', validator })),
      ...this.#replayEarly(now),
    ];
  }

  #replayEarly(now: Millis): Effect<unknown>[] {
    const early = [...this.#early.values()].flat();
    this.#early.clear();
    return early.flatMap(event => (this.claims(event.message) === null ? [] : this.#onMessage(now, event)));
  }

  #onMessage(now: Millis, event: MessageEvent): Effect<unknown>[] {
    const { from } = event;
    if (isMoved(event.message)) return this.#onMoved(now, from, event.message);
    const { epoch, message } = unwrap(event.message);
    const current = this.#run!.epoch;
    if (isSameEpoch(epoch, current)) return this.#pass(now, { ...event, message });
    if (startOf(epoch) <= startOf(current)) return this.#answerEarlier(now, from);
    if (isValidator(this.#resume.config, from))
      this.#early.set(from, [...(this.#early.get(from) ?? []), event].slice(-EARLY_MESSAGES_MAX));
    return [];
  }

  /** The engine of the sender may have no quorum left, so the sender needs its last block from a node that has it. */
  #answerEarlier(now: Millis, to: NodeId): Effect<unknown>[] {
    const { config } = this.#resume;
    const slot = isValidator(config, to) ? to : NON_VALIDATOR;
    const last = this.#answeredAt.get(slot);
    const pauseMs = quarterTimeoutMs({ params: config.params ?? this.#deps.params });
    if (to === this.#deps.self || (last !== undefined && now < last + pauseMs)) return [];
    this.#answeredAt.set(slot, now);
    return this.#announce([to]);
  }

  #announce(to: readonly NodeId[] | 'all'): Effect<unknown>[] {
    const message: Moved = { type: 'moved', height: this.#resume.header.height };
    return this.#deps.self === null ? [] : [{ type: 'send', to, message }];
  }

  #onMoved(now: Millis, from: NodeId, { height }: Moved): Effect<unknown>[] {
    if (height <= this.#resume.header.height) return [];
    const sync: Effect<unknown> = { type: 'sync', height, from: [from], isClaim: true };
    return [...this.#pass(now, { type: 'ahead', validator: from, height }), sync];
  }
}
