/** Turns a bundle into a module that the ledger can run. */
import type { InstalledModule } from '../../../ledger/module/installed.ts';
import { Mismatch } from '../../../ledger/module/json.ts';
import { type Context, done, type Outcome, refuse } from '../../../ledger/module/operation.ts';
import { MODULES_INSTALLED, OPERATIONS_NUMBERED, RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { AccessLimitError } from '../../../ledger/state/meter.ts';
import { Overlay, type StateReader } from '../../../ledger/state/overlay.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { err, FaultError, ok, type Result } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { JsonRecord, JsonValue } from '../../../ledger/types/json-value.ts';
import { hashOf, invalidModule, readBundle } from '../bundle/format.ts';
import type { Attempt, Declarations, Example } from '../rules/declarations.ts';
import { sign, signersIn } from '../rules/signers.ts';
import { listOf, newRecord, type Untyped } from './context.ts';
import { CALL_REFUSALS } from './contract.ts';
import { describe } from './describe.ts';
import { tryDeclared } from './entries.ts';
import { emit } from './events.ts';
import { examplesOf } from './examples.ts';
import { link } from './link.ts';
import { begin, STATE, type View, withModule } from './run.ts';
import { shapeIn } from './types.ts';
import { copyOut, jsonOf, sentIn } from './values.ts';

/** Every operation evaluates the files again, and pays for that. */
const DECLARATIONS_WEIGHT_MAX = 5_000;
/** A node serves nobody else while it answers a query. */
const QUERY_WEIGHT_MAX = 50_000;

/** What version 8 has added to the context, and to a disclosure. */
const ADDED_FIELDS: readonly string[] = ['operationIndex', 'versionId'];

export interface QueryFailure {
  readonly code: 'INVALID_PARAMS' | 'TOO_MUCH_WORK' | 'MODULE_FAILED';
  readonly message: string;
}

export interface LoadedModule extends InstalledModule {
  readonly hash: Hash;
  readonly bundle: string;
  readonly declarations: Declarations;
  /** `name` must be one of its queries. */
  query(
    view: Omit<View, 'state'> & { readonly state: StateReader },
    name: string,
    params: unknown,
  ): Result<JsonValue, QueryFailure>;
  readonly attempt: Attempt;
  examples(): readonly Example[];
}

const NO_STATE: StateReader = { get: () => null };

/** What is no part of a block follows the newest rules. */
function limited(
  given: StateReader,
  weightMax: number,
  rulesVersion = RULES_VERSION_MAX,
): Pick<Context, 'state' | 'rulesVersion'> {
  const state = new Overlay(given);
  state.meter.startOperations(null, weightMax);
  return { state, rulesVersion };
}

function viewIn({ chainId, time, height }: View): Record<string, unknown> {
  const view = newRecord();
  view.chainId = chainId;
  view.state = STATE;
  view.time = time;
  view.height = height;
  return view;
}

/** Most accounts share a few. */
const roleLists = new WeakMap<readonly string[], readonly unknown[]>();

function contextIn(context: Context): object {
  const sender = newRecord();
  sender.address = context.sender.address;
  sender.member = context.sender.member;
  sender.roles = roleLists.getOrInsertComputed(context.sender.roles, roles => Object.freeze(listOf(roles)));
  const given = viewIn(context);
  given.sender = sender;
  given.transaction = context.transaction;
  if (context.rulesVersion >= OPERATIONS_NUMBERED) given.operationIndex = context.operationIndex;
  given.emit = emit;
  return given;
}

/** Only a mismatch of the input itself is the fault of whoever has sent it. */
function parsed(type: unknown, json: unknown): Result<unknown, Mismatch> {
  try {
    return ok(sentIn(shapeIn(type), json));
  } catch (error) {
    if (error instanceof Mismatch) return err(error);
    throw error;
  }
}

function outcomeOf(returned: Untyped, { refusals }: Declarations): Outcome {
  if (returned?.ok === true) return done;
  const { code, concerns } = returned ?? {};
  assert(returned?.ok === false && typeof code === 'string', 'an operation must return done or refuse(…)');
  assert(code === 'NOT_AUTHORISED' || Object.hasOwn(refusals, code), `the module does not declare the refusal ${code}`);
  assert(typeof concerns === 'string', `what the refusal ${code} concerns must be a text`);
  return refuse(code, concerns.toWellFormed());
}

function declarationsOf(evaluate: () => void, imported: ReadonlySet<string>): Declarations {
  const called = Object.assign({}, ...[...imported].map(name => CALL_REFUSALS[name]));
  try {
    // A bundle that could be loaded once must always be.
    return withModule(evaluate, limited(NO_STATE, DECLARATIONS_WEIGHT_MAX, MODULES_INSTALLED), module =>
      describe(module, called),
    );
  } catch (error) {
    if (error instanceof FaultError) throw error;
    const { message } = error as Error;
    throw invalidModule(
      error instanceof AccessLimitError ? `${message}the code outside its functions does too much work` : message,
    );
  }
}

/** Throws NOT_A_BUNDLE, MODULE_CHANGED and MODULE_INVALID. It runs the declarations of the bundle, in the realm. */
export function loadBundle(bundle: string): LoadedModule {
  const { evaluate, imported } = link(readBundle(bundle));
  const declarations = declarationsOf(evaluate, imported);
  const unnamed = ADDED_FIELDS.filter(name => !bundle.includes(name));
  const places = new Map(declarations.operations.map(({ kind }, at) => [kind, at]));

  function apply(context: Context, kind: string, json: JsonRecord): Outcome {
    const at = places.get(kind);
    if (at === undefined) return refuse('NO_SUCH_OPERATION', kind);
    return withModule(evaluate, context, module => {
      const { schema, signers, apply } = module.operations[at];
      const payload = parsed(schema, json);
      if (!payload.ok) return refuse('BAD_PAYLOAD', payload.error.pointer);
      const run = begin({ declarations, view: context, operation: context, module, unnamed });
      if (signers !== undefined) {
        const wanted = signers(contextIn(context), sentIn(shapeIn(schema), json));
        if (run.refusal !== null || wanted?.ok === false) return run.refusal ?? outcomeOf(wanted, declarations);
        const signed = sign(context, kind, jsonOf(shapeIn(schema), payload.value), signersIn(copyOut(wanted)));
        if (!signed.ok || !signed.isDue) return signed;
      }
      const returned = apply(contextIn(context), payload.value);
      return run.refusal ?? outcomeOf(returned, declarations);
    });
  }

  const query: LoadedModule['query'] = (given, name, json) => {
    const view = { ...given, ...limited(given.state, QUERY_WEIGHT_MAX) };
    try {
      return withModule(evaluate, view, module => {
        const { params, result, answer } = module.queries[declarations.queries.findIndex(each => each.name === name)];
        const input = parsed(params, json);
        if (!input.ok) return err({ code: 'INVALID_PARAMS', message: input.error.message });
        begin({ declarations, view, operation: null, module, unnamed });
        return ok(jsonOf(shapeIn(result), answer(viewIn(view), input.value)));
      });
    } catch (error) {
      if (error instanceof FaultError) throw error;
      if (error instanceof AccessLimitError)
        return err({ code: 'TOO_MUCH_WORK', message: `${name} needs more work than a query may do` });
      return err({ code: 'MODULE_FAILED', message: `${name} has failed: ${(error as Error).message}` });
    }
  };

  const attempt: Attempt = (form, migration, input) => {
    const limits = limited(NO_STATE, 2 * DECLARATIONS_WEIGHT_MAX);
    try {
      return ok(withModule(evaluate, limits, module => tryDeclared(module.state[form], migration, input)));
    } catch (error) {
      if (error instanceof FaultError) throw error;
      return err(error instanceof AccessLimitError ? 'it needs too much work' : (error as Error).message);
    }
  };

  let known: readonly Example[] | undefined;
  const examples = (): readonly Example[] => (known ??= examplesOf(declarations, attempt));

  const isLater = bundle.includes('operationIndex') || (imported.has('disclosed') && bundle.includes('versionId'));
  const rulesVersionMin = isLater ? OPERATIONS_NUMBERED : MODULES_INSTALLED;

  return { hash: hashOf(bundle), bundle, declarations, rulesVersionMin, apply, query, attempt, examples };
}
