/** The one run of a bundle that is under way, for the functions of the contract that it calls. */
import type { Context, Refusal } from '../../../ledger/module/operation.ts';
import { OPERATIONS_NUMBERED } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Declarations } from '../rules/declarations.ts';
import { constant, expose, type Untyped } from './context.ts';
import { follows, startCounting } from './meter.ts';

/** What a query is given. */
export type View = Pick<Context, 'chainId' | 'state' | 'time' | 'height'>;

export interface Run {
  readonly declarations: Declarations;
  readonly view: View;
  /** Null in a query. */
  readonly operation: Context | null;
  /** What this run has given to `ledgerModule`. */
  readonly module: Untyped;
  /** The fields that version 8 has added to what it is given, and that its source never names. */
  readonly unnamed: readonly string[];
  /** Of a payment. It stands whatever the operation returns. */
  refusal: Refusal | null;
}

/** Null while the files of a bundle are evaluated. */
let current: Run | null = null;
let declared: Untyped[] = [];
let claimedNames: string[] = [];

export function running(): Run {
  assert(current !== null, 'only operations and queries can use the ledger');
  return current;
}

export function runningOperation(): Context {
  const { operation } = running();
  assert(operation !== null, 'a query cannot change anything');
  return operation;
}

/** A bundle may store or emit all that it is given, in a type that was written before that had this field. */
export const isPassedOn = (name: string): boolean =>
  follows(OPERATIONS_NUMBERED) && current?.unnamed.includes(name) === true;

function checkName(claimed: string, own: unknown): void {
  assert(
    claimed === own,
    `moduleAccount takes the module's own name, not ${claimed}: it can pay from no other account`,
  );
}

/** Outside functions the name of the module is not known yet, so the check waits. */
export function demandOwnName(name: string): void {
  if (current === null) claimedNames.push(name);
  else checkName(name, current.declarations.name);
}

export function declare(module: unknown): unknown {
  declared.push(module);
  return module;
}

const raw = expose(() => assert(false, 'a module reads and writes only through the entries that it declares'));

/** A bundle only passes it on. */
export const STATE: object = constant({ get: raw, set: raw });

/** The limit of `meter.ts` is far below the stack of a node. One that has less cannot know the result. */
const stackFault = (): FaultError =>
  new FaultError({
    code: 'STACK_TOO_SMALL',
    message: 'this process has too little stack to run a module',
    hint: 'start it without --stack-size',
  });

/** Enough to lead from the check of a nested value back into the bundle. */
const TRACE_FRAMES = 64;

/** Says where in the bundle an exception has come from. */
function located(error: Untyped): unknown {
  if (error?.name === 'RangeError' && /^Maximum call stack/.test(error.message)) return stackFault();
  const place = new RegExp(`${FILE_SCHEME}([^:\\s]+:\\d+)`).exec(error?.stack)?.[1];
  if (place !== undefined && !(error instanceof FaultError)) error.message = `${place}: ${error.message}`;
  return error;
}

/** What the names of a bundle's files begin with in a stack trace. */
export const FILE_SCHEME = 'bundle:';

/**
 * Evaluates the files of a bundle anew, so that nothing is left of an earlier run, and calls `use` with its module.
 * Their work counts on the meter of `state`.
 */
export function withModule<T>(
  evaluate: () => void,
  { state, rulesVersion }: Pick<Context, 'state' | 'rulesVersion'>,
  use: (module: Untyped) => T,
): T {
  assert(state instanceof Overlay, 'a module runs only under a meter');
  startCounting(state.meter, rulesVersion);
  const { stackTraceLimit } = Error;
  Error.stackTraceLimit = TRACE_FRAMES;
  declared = [];
  claimedNames = [];
  try {
    evaluate();
    assert(declared.length === 1, 'a bundle must call ledgerModule exactly once');
    for (const name of claimedNames) checkName(name, declared[0].name);
    return use(declared[0]);
  } catch (error) {
    throw located(error);
  } finally {
    Error.stackTraceLimit = stackTraceLimit;
    current = null;
    declared = [];
  }
}

/** Lets the module use the ledger, until {@link withModule} ends. */
export function begin(run: Omit<Run, 'refusal'>): Run {
  current = {
    declarations: run.declarations,
    view: run.view,
    operation: run.operation,
    module: run.module,
    unnamed: run.unnamed,
    refusal: null,
  };
  return current;
}
