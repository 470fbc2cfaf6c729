/**
 * The ledger along the tree of blocks: the final block, and every executed block above it with its own state. Switching
 * branches means using another state. States share one tree (`state/version.ts`). Blocks that become
 * final are handed to storage with their receipts, their changes, and the data to undo these.
 */
import type { Rules } from './admission.ts';
import type { BlockState } from './block-state.ts';
import { type BuildRequest, type BuiltBlock, buildBlock, type TransactionSource } from './build.ts';
import { finaliseDedupWindow } from './dedup-window.ts';
import { type ExecutionResult, executeBlock } from './execute.ts';
import { checkHeader, nextStateInSteps } from './next-state.ts';
import { isSuccession } from './proof/succession.ts';
import { assert } from './types/assert.ts';
import type { IdentifiedBlock } from './types/block.ts';
import { err, ok, type Result } from './types/errors.ts';
import type { BlockId, Height } from './types/ids.ts';
import { successionOf } from './types/succession.ts';
import { type Coroutine, runToCompletion } from './types/support/coroutine.ts';

/**
 * Bound on executed blocks above the final one. Without it, leaders whose proposals never become final would fill the
 * memory.
 */
export const CANDIDATES_MAX = 256;

/** A block that has become final, in the form that storage takes. */
export interface FinalBlock extends Pick<ExecutionResult, 'receipts' | 'changes' | 'undo' | 'inputs' | 'failures'> {
  readonly block: IdentifiedBlock;
}

/** An executed block above the final one. */
export interface Candidate extends FinalBlock {
  readonly state: BlockState;
}

/**
 * Why a block was not accepted. `UNKNOWN_PARENT` is temporary: execute the parent first. Every other code is permanent.
 */
export interface Rejection {
  readonly code: string;
  readonly concerns: string;
}

export interface Chain {
  readonly rules: Rules;
  /** The block that the next one is built on. With instant finality it is the final one. */
  readonly head: BlockState;
  readonly final: BlockState;
  /** Returns the state after the final block or a candidate; null for other blocks. */
  stateOf(id: BlockId): BlockState | null;
  candidate(id: BlockId): Candidate | null;
  /** The blocks above the final one up to the head, in order of height. Empty with instant finality. */
  blocksAboveFinal(): readonly Candidate[];
  /** Executes a block on its parent and keeps it as a candidate. Repeating this for a known block is cheap. */
  validate(block: IdentifiedBlock): Result<BlockState, Rejection>;
  /** Same as {@link validate}, but yields regularly. The chain may change in the meantime. */
  validateInSteps(block: IdentifiedBlock): Coroutine<Result<BlockState, Rejection>>;
  /** Builds a block on `request.parent` and keeps it as a candidate. Returns null if that parent is unknown. */
  build(source: TransactionSource, request: BuildRequest): Candidate | null;
  /**
   * Same as {@link build}, but yields regularly. The chain and the source may change in the meantime. Also returns null
   * if the parent was pruned since.
   */
  buildInSteps(source: TransactionSource, request: BuildRequest): Coroutine<Candidate | null>;
  /**
   * Makes `head` the head, and its ancestor at height `final` the final block. `head` must be a known block. Returns
   * the blocks that became final, in order of height.
   */
  adopt(head: BlockId, final: Height): readonly FinalBlock[];
}

type Candidates = Map<BlockId, Candidate>;

/** Creates a chain that starts at a final state. */
export function createChain(rules: Rules, start: BlockState): Chain {
  const candidates: Candidates = new Map();
  let head = start;
  let final = start;

  const stateOf = (id: BlockId) => (id === final.id ? final : (candidates.get(id)?.state ?? null));

  function addCandidate(
    block: IdentifiedBlock,
    state: BlockState,
    { receipts, changes, undo, inputs, failures }: ExecutionResult,
  ): Candidate {
    const candidate = { block, state, receipts, changes, undo, inputs, failures };
    if (candidates.size >= CANDIDATES_MAX) evict(candidates, head, block.header.parent);
    candidates.set(block.id, candidate);
    return candidate;
  }

  function finalise(candidate: Candidate): FinalBlock {
    final = candidate.state;
    finaliseDedupWindow(final.dedupWindow, rules.limits.windowMs);
    const { block, receipts, changes, undo, inputs, failures } = candidate;
    return { block, receipts, changes, undo, inputs, failures };
  }

  /**
   * Runs `steps` while `parent` is part of the chain; returns null once it was pruned. Finishing the block would then
   * only delay those that follow, and a hostile proposer can make a block slow to execute.
   */
  function* runWhileKnown<T>(parent: BlockState, steps: Coroutine<T>): Coroutine<T | null> {
    for (let step = steps.next(); stateOf(parent.id) !== null; step = steps.next()) {
      if (step.done) return step.value;
      yield;
    }
    return null;
  }

  function* validateInSteps(block: IdentifiedBlock): Coroutine<Result<BlockState, Rejection>> {
    const parent = stateOf(block.header.parent);
    const executed =
      stateOf(block.id) === null && parent !== null
        ? yield* runWhileKnown(parent, execute(rules, parent, block))
        : null;
    // The block was known before, or was added while this ran.
    const known = stateOf(block.id);
    if (known !== null) return ok(known);
    if (executed === null) return err({ code: 'UNKNOWN_PARENT', concerns: block.header.parent });
    return executed.ok ? ok(addCandidate(block, executed.value.state, executed.value.executed).state) : executed;
  }

  function* buildInSteps(source: TransactionSource, request: BuildRequest): Coroutine<Candidate | null> {
    const parent = stateOf(request.parent);
    const built = parent && (yield* runWhileKnown(parent, buildBlock(rules, parent, source, request)));
    return built && (candidates.get(built.block.id) ?? addCandidate(built.block, built.state, built.executed));
  }

  return {
    rules,
    get head() {
      return head;
    },
    get final() {
      return final;
    },
    stateOf,
    candidate: id => candidates.get(id) ?? null,
    blocksAboveFinal: () => branch(candidates, final, head.id),
    validate: block => runToCompletion(validateInSteps(block)),
    validateInSteps,
    build: (source, request) => runToCompletion(buildInSteps(source, request)),
    buildInSteps,
    adopt(id, height) {
      const path = branch(candidates, final, id);
      const state = stateOf(id);
      assert(
        state !== null && height >= final.header.height && height <= state.header.height,
        'new final block is below the current one or above the new head',
      );
      head = state;
      const finalised = path.filter(executed => executed.block.header.height <= height).map(finalise);
      if (finalised.length > 0) prune(candidates, final);
      return finalised;
    },
  };
}

/**
 * Evicts the oldest candidate without children, except the head and the parent of the next candidate. It can be
 * executed again. A candidate whose ancestors were evicted could not be adopted.
 */
function evict(candidates: Candidates, head: BlockState, nextParent: BlockId): void {
  const kept = new Set([head.id, nextParent]);
  for (const { block } of candidates.values()) kept.add(block.header.parent);
  const oldest = candidates.keys().find(id => !kept.has(id));
  if (oldest !== undefined) candidates.delete(oldest);
}

/** Returns the candidates from the final block, exclusive, to `id`, in order of height. */
function branch(candidates: Candidates, final: BlockState, id: BlockId): Candidate[] {
  const blocks: Candidate[] = [];
  for (let at = id; at !== final.id;) {
    const candidate = candidates.get(at);
    assert(candidate, 'branch does not descend from the final block');
    blocks.push(candidate);
    at = candidate.block.header.parent;
  }
  return blocks.reverse();
}

/** Removes the candidates that do not descend from the final block. */
function prune(candidates: Candidates, final: BlockState): void {
  const connected = new Set([final.id]);
  for (const [id, { block }] of candidates) {
    if (block.header.height > final.header.height && connected.has(block.header.parent)) connected.add(id);
    else candidates.delete(id);
  }
}

/**
 * Validates a whole block: its header against the parent, its transactions, and the roots in the header against the
 * result.
 */
function* execute(
  rules: Rules,
  parent: BlockState,
  block: IdentifiedBlock,
): Coroutine<Result<Omit<BuiltBlock, 'block'>, Rejection>> {
  const { header, transactions } = block;
  const headerError = checkHeader(rules, parent, header);
  if (headerError !== null) return err(headerError);
  const successors = successionOf(rules.successions, block.id)?.validators;
  const executed = yield* executeBlock(rules, parent, { time: header.time, transactions, successors });
  if (!executed.ok) return executed;
  if (successors && !isSuccession(executed.value)) return err({ code: 'NO_SUCCESSION', concerns: block.id });
  yield;
  const state = yield* nextStateInSteps(rules, parent, executed.value, header);
  for (const field of ROOTS)
    if (state.header[field] !== header[field]) return err({ code: 'WRONG_ROOT', concerns: field });
  assert(state.id === block.id, 'headers with equal fields have different ids');
  return ok({ state, executed: executed.value });
}

const ROOTS = ['transactionsRoot', 'receiptsRoot', 'stateRoot', 'historyRoot', 'nextValidatorsHash'] as const;
