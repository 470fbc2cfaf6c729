/**
 * The driver that all engines share. It owns an engine's state, dispatches events to the engine's handlers, and places
 * the persist effect before every effect that depends on it.
 */
import { assert } from '../ledger/types/assert.ts';
import type { Bytes } from '../ledger/types/bytes.ts';
import type { BlockId, Millis, NodeId } from '../ledger/types/ids.ts';
import type { Claim } from './certificate.ts';
import type { ConsensusCore, Effect, Event, Resume, Status, TimerId, Write } from './core.ts';
import { digestOf } from './digest.ts';

/** The status of a core that has not been started. */
export const STARTING: Status = {
  height: 0,
  view: 0,
  phase: 'starting',
  leader: null,
  missing: [],
  voting: false,
  viewChanges: 0,
  equivocations: 0,
  held: 0,
};

export type EventOf<M, T extends Event<M>['type']> = Extract<Event<M>, { type: T }>;

/** The part of an engine's state that produces effects: those of the current step, and the timers that are set. */
export interface CoreState<M> {
  now: Millis;
  readonly timers: Map<TimerId, Millis>;
  effects: Effect<M>[];
  /** Whether this step changed the engine's persisted records. */
  isRecordChanged: boolean;
  /** Blocks to persist together with the records. */
  blocksToPersist: BlockId[];
}

export const initialCoreState = <M>(now: Millis): CoreState<M> => ({
  now,
  timers: new Map<TimerId, Millis>(),
  effects: [],
  isRecordChanged: false,
  blocksToPersist: [],
});

/** An engine as a set of functions that modify a plain-data state. */
export interface StateMachine<S extends CoreState<M>, M> {
  initial(now: Millis, resume: Resume): S;
  /** Resumes the commitments (votes, promises) of the previous run. */
  begin(state: S, resume: Resume): void;
  /** Handlers only record facts. The rules in `advance` act on them. */
  readonly on: { readonly [T in Exclude<Event<M>['type'], 'timeout'>]: (state: S, event: EventOf<M, T>) => void };
  /** Handlers for timers. A timer without a handler only triggers `advance`, where a rule checks the clock again. */
  readonly timeouts: Readonly<Record<TimerId, (state: S) => void>>;
  /**
   * Runs after each event. Every rule whose condition holds acts once, so the order in which facts arrive does not
   * matter.
   */
  advance(state: S): void;
  /** Returns the engine's current records. */
  writes(state: S): readonly Write[];
  /**
   * See {@link ConsensusCore.claims}. The core passes on the same array, because a marker is recognised by identity.
   */
  claims(state: S, message: M): readonly Claim[] | null;
  /**
   * Whether `key` belongs to a validator of a height that is still open. A message that carries a signature of any
   * other key is dropped.
   */
  isVoter(state: S, key: NodeId): boolean;
  status(state: S): Status;
}

/** Creates a core from its state machine. The core is the only object that holds the state. */
export function coreOf<S extends CoreState<M>, M>(machine: StateMachine<S, M>): ConsensusCore<M> {
  const { on, timeouts } = machine;
  let state: S | null = null;

  const running = (): S => {
    assert(state !== null, 'the core was not started');
    return state;
  };

  /** Runs the rules and returns the effects of this step, with the persist that they depend on first. */
  function collectEffects(state: S): Effect<M>[] {
    machine.advance(state);
    const { effects, blocksToPersist, isRecordChanged } = state;
    if (isRecordChanged) effects.unshift({ type: 'persist', writes: machine.writes(state), blocks: blocksToPersist });
    state.effects = [];
    state.blocksToPersist = [];
    state.isRecordChanged = false;
    return effects;
  }

  return {
    start(now, resume) {
      assert(state === null, 'the core is already started');
      state = machine.initial(now, resume);
      machine.begin(state, resume);
      return collectEffects(state);
    },
    step(now, event) {
      const state = running();
      assert(now >= state.now, 'the clock went backwards');
      state.now = now;
      if (event.type === 'timeout') {
        state.timers.delete(event.timer);
        timeouts[event.timer]?.(state);
      } else dispatchEvent(on, state, event);
      return collectEffects(state);
    },
    // `claims` and `status` may be called before the start; there is no state to answer from yet.
    claims: message => (state === null ? null : claimsOfVoters(machine, state, message)),
    status: () => (state === null ? STARTING : machine.status(state)),
    digest: () => digestOf(running()),
  };
}

/**
 * Returns null if any signer is not a validator. Otherwise anyone could generate keys and send messages full of valid
 * signatures, which nodes would verify before the real votes behind them.
 */
function claimsOfVoters<S extends CoreState<M>, M>({ claims, isVoter }: StateMachine<S, M>, state: S, message: M) {
  const found = claims(state, message);
  return found?.every(({ signer }) => isVoter(state, signer)) ? found : null;
}

/**
 * Calls the handler for the event's type. The mapped type ensures that no handler is missing; the cast is needed
 * because TypeScript cannot relate the handler to the narrowed event.
 */
function dispatchEvent<S, E extends { readonly type: string }>(
  handlers: { readonly [T in E['type']]: (state: S, event: Extract<E, { type: T }>) => void },
  state: S,
  event: E,
): void {
  handlers[event.type as E['type']](state, event as never);
}

/** A handler for each message type. */
export type MessageHandlers<S, M extends { readonly type: string }> = {
  readonly [T in M['type']]: (state: S, from: NodeId, message: Extract<M, { type: T }>, signature: Bytes) => void;
};

export function dispatchMessage<S, M extends { readonly type: string }>(
  handlers: MessageHandlers<S, M>,
  state: S,
  { from, message, signature }: EventOf<M, 'message'>,
): void {
  handlers[message.type as M['type']](state, from, message as never, signature);
}

/** The handler for events that an engine has no use for. */
export function ignore(): void {}

/** Records since when the oldest eligible transaction has been waiting; null if none is. */
export function onWork<M>(
  state: { work: Millis | null; isWorkAlone?: boolean },
  { since, isAlone = false }: EventOf<M, 'work'>,
): void {
  state.work = since;
  state.isWorkAlone = isAlone;
}

export function send<M>(state: CoreState<M>, to: readonly NodeId[] | 'all', message: M): void {
  state.effects.push({ type: 'send', to, message });
}

/** Sets a timer to fire at `at`; null cancels it. Emits no effect if nothing changes. */
export function setTimer<M>(state: CoreState<M>, timer: TimerId, at: Millis | null): void {
  const current = state.timers.get(timer);
  if (current === at || (current === undefined && at === null)) return;
  if (at === null) state.timers.delete(timer);
  else state.timers.set(timer, at);
  state.effects.push({ type: 'timer', timer, after: at === null ? null : Math.max(0, at - state.now) });
}
