/** The methods that trace a recorded transaction, or a call. */
import * as v from 'valibot';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import { type CallContext, type Method, method, type RecordedTransaction } from '../../../node/module.ts';
import { integer, named, note, oneOf, showing, text } from '../../../server/schemas.ts';
import { decodeEnvelope } from '../client/envelope.ts';
import { callIn, runsIn } from '../queries/runs.ts';
import type { Execution } from '../rules/execution.ts';
import type { Hex } from '../rules/port.ts';
import { transact, withGasUpTo } from '../rules/transact.ts';
import { prunedHistory, STATE_ERRORS } from './block-names.ts';
import { durationMs, GO_DURATION, pacedReader } from './lanes.ts';
import { overridesObject } from './overrides.ts';
import type { EvmPorts } from './ports.ts';
import { blockReference, callObject, evmFault, hash, lower, maybe } from './schemas.ts';
import { CallTracer } from './tracing/call-frames.ts';
import { StructLogger } from './tracing/struct-logs.ts';
import { findRun } from './transactions.ts';
import { CALL_GAS_MAX, type Scene, type Trial, trialOf } from './trials.ts';

const flag = maybe(v.boolean());

const optionsObject = v.pipe(
  named(
    'EvmTraceOptions',
    'Without `tracer`, the trace has each instruction. `limit` ends it after about so many bytes. A run that takes longer than `timeout` ends with an error.',
    v.object({
      tracer: maybe(oneOf('callTracer', '')),
      tracerConfig: maybe(v.object({ onlyTopCall: flag, withLog: flag })),
      enableMemory: flag,
      enableReturnData: flag,
      disableStack: flag,
      disableStorage: flag,
      limit: maybe(integer('a number of bytes')),
      timeout: maybe(showing('5s', text('a duration such as 5s', GO_DURATION))),
      stateOverrides: maybe(overridesObject),
      blockOverrides: v.optional(v.null()),
    }),
  ),
  v.description('the options of the default tracer or of callTracer, with stateOverrides but no blockOverrides'),
);
type Options = v.InferOutput<typeof optionsObject>;

const traceObject = note('The `structLogs` of a run, or its calls, as in go-ethereum.', v.unknown());

/** The place of the operation that has failed, or else of the first that has run a contract; -1 if there is none. */
function tracedOperationOf({ transaction, receipt }: RecordedTransaction): number {
  const isRun = summaryOf(transaction).operations.map(each => each.kind === transact.kind || callIn(each) !== null);
  if (receipt.succeeded) return isRun.indexOf(true);
  return isRun[receipt.operation] && ['REVERTED', 'HALTED'].includes(receipt.code) ? receipt.operation : -1;
}

function trialIn({ transaction }: RecordedTransaction, operation: number, gasMax: number): Trial {
  const { sender, operations } = summaryOf(transaction);
  const call = callIn(operations[operation]!);
  if (call === null) return { ...withGasUpTo(decodeEnvelope(transaction), gasMax), accounts: [] };
  return { ...call, from: evmAddressOf(sender), gasLimit: gasMax, accessList: [], accounts: [sender] };
}

/**
 * A trace has the limits of a call that is alone in a transaction of version 7 or later, which the recorded one may
 * have lacked.
 */
function isAsRecorded({ receipt }: RecordedTransaction, { outcome, gasUsed }: Execution): boolean {
  if (!receipt.succeeded) return outcome === receipt.code.toLowerCase();
  const [run] = runsIn(receipt.events);
  return run!.outcome === outcome && run!.gasUsed === gasUsed;
}

export function traceMethods(ports: EvmPorts): Method[] {
  const { chain, state, trials, viewAt } = ports;

  const trace = (trial: Trial, scene: Scene, options: Options, context: CallContext, firstLogIndex = 0) =>
    trials.run({ ...trial, ...(options.timeout && { timeoutMs: durationMs(options.timeout) }) }, scene, context, () =>
      options.tracer ? new CallTracer(options.tracerConfig ?? {}, firstLogIndex) : new StructLogger(options),
    );

  async function findRecorded(wanted: Hex, context: CallContext): Promise<Result<RecordedTransaction, Fault>> {
    const found = await findRun(ports, wanted, context);
    if (!found.ok) return found;
    // A call of an account that has failed is in no block of Ethereum's API.
    const id = found.value === null ? (wanted.slice(2) as TransactionId) : found.value.run.recorded?.id;
    if (id === undefined) return err(evmFault('this transaction only reports payments, and has run no code'));
    const recorded = chain.transaction(id);
    return recorded === null ? err(evmFault('transaction not found')) : ok(recorded);
  }

  async function traceRecorded(
    recorded: RecordedTransaction,
    options: Options,
    context: CallContext,
  ): Promise<Result<unknown, Fault>> {
    const { height, index, time } = recorded;
    const operation = tracedOperationOf(recorded);
    if (operation < 0) return err(evmFault('this transaction has run no code'));
    if (height <= state.past.oldest) return err(prunedHistory(ports, state.past.oldest + 1));
    const version = pacedReader(state.past.before(height, index, operation));
    const parent = state.past.at(height - 1);
    const { gasMax } = parametersOf(parent);
    const scene = { version, after: null, height, time, rulesVersion: rulesVersionOf(parent), gasMax };
    const trial = trialIn(recorded, operation, gasMax);
    const listed = viewAt(height)?.runs.find(run => run.recorded?.index === index);
    const run = await trace(trial, scene, options, context, listed?.firstLogIndex);
    if (!run.ok) return run;
    return isAsRecorded(recorded, run.value)
      ? ok(run.value.tracer.result(trial, run.value))
      : err(evmFault('this transaction has reached a limit on work that a trace cannot repeat', 'use debug_traceCall'));
  }

  return [
    method({
      name: 'debug_traceTransaction',
      summary: 'Runs a recorded transaction again, and returns its instructions or its calls.',
      notes: [
        'It also takes the id of a transaction on the ledger, and traces its first call, or the one that has failed.',
      ],
      params: { hash, options: maybe(optionsObject) },
      result: traceObject,
      errors: STATE_ERRORS,
      async handler(params, context) {
        const recorded = await findRecorded(lower(params.hash), context);
        return recorded.ok ? traceRecorded(recorded.value, params.options ?? {}, context) : recorded;
      },
    }),
    method({
      name: 'debug_traceCall',
      summary: 'Does the same for a call, which runs as in `eth_call`.',
      params: { call: callObject, block: v.optional(blockReference), options: maybe(optionsObject) },
      result: traceObject,
      errors: STATE_ERRORS,
      async handler({ call, block, options }, context) {
        const trial = trialOf(call, CALL_GAS_MAX);
        if (!trial.ok) return trial;
        const scene = trials.sceneAt(block, options?.stateOverrides);
        const run = scene.ok ? await trace(trial.value, scene.value, options ?? {}, context) : scene;
        return run.ok ? ok(run.value.tracer.result(trial.value, run.value)) : run;
      },
    }),
  ];
}
