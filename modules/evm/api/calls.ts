/** The methods that try a call. */
import * as v from 'valibot';
import { err, type Fault, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import { type CallContext, type Method, method } from '../../../node/module.ts';
import type { ValueOf } from '../../../server/schemas.ts';
import { haltMessage, revertReasonOf } from '../queries/runs.ts';
import { hexOf } from '../rules/addresses.ts';
import type { Execution } from '../rules/execution.ts';
import { gasLimitMin } from '../rules/gas.ts';
import { errorOutput } from '../rules/native/abi.ts';
import type { Hex } from '../rules/port.ts';
import { isTagOfNewest, STATE_ERRORS } from './block-names.ts';
import { overridesObject } from './overrides.ts';
import type { EvmPorts } from './ports.ts';
import { accessList, blockReference, callObject, data, ethereumFault, maybe, quantity, quantityOf } from './schemas.ts';
import { AccessListTracer } from './tracing/access-list.ts';
import { errorOf } from './tracing/call-frames.ts';
import { CALL_GAS_MAX, type Scene, type Trial, type Trials, trialOf } from './trials.ts';

/** Gas is free, so an estimate is generous: the transaction may meet another state. */
const ESTIMATE_MARGIN = 1.25;
/** A contract can do more in a new second, as the price oracles of exchanges do. */
const NEXT_SECOND_MS = 1_000;
/** A list changes the gas that is left, and so can change what a call touches. */
const LIST_ROUNDS_MAX = 8;

/** A halt is presented as a revert with its reason: ethers shows no other. */
function failureOf({ outcome, reason, output }: Execution, { gasMax }: Scene): Fault {
  if (outcome !== 'reverted')
    return ethereumFault('EXECUTION_REVERTED', haltMessage(reason), {
      hint: `if it needs too much gas or work, look for an endless loop, or divide it: a transaction has ${gasMax} gas`,
      data: { output: hexOf(errorOutput(reason)) },
    });
  const text = revertReasonOf(output);
  const message = text === null ? 'execution reverted' : `execution reverted: ${text}`;
  return ethereumFault('EXECUTION_REVERTED', message, { data: { output: hexOf(output) } });
}

async function limitFor(
  trials: Trials,
  trial: Trial,
  { grossGas }: Execution,
  scene: Scene,
  context: CallContext,
): Promise<Result<number, Fault>> {
  const least = gasLimitMin(trial);
  if (grossGas <= least && trial.data.length === 0) return ok(least);
  // Code can need more than it uses: each call keeps a 64th back. A caller may hide that its callee has run out.
  const first = Math.ceil(Math.max(grossGas, least) * ESTIMATE_MARGIN);
  for (let gasLimit = first; gasLimit < trial.gasLimit; gasLimit *= 2) {
    const run = await trials.run({ ...trial, gasLimit }, scene, context);
    if (!run.ok) return run;
    if (run.value.outcome === 'success' && run.value.grossGas === grossGas) return ok(gasLimit);
  }
  return ok(trial.gasLimit);
}

/** The limit has to suffice in each of the scenes. Only a failure in the first is reported. */
async function estimate(
  trials: Trials,
  trial: Trial,
  scenes: readonly Scene[],
  context: CallContext,
): Promise<Result<Hex, Fault>> {
  let limit = 0;
  for (const scene of scenes) {
    const most = await trials.run(trial, scene, context);
    if (!most.ok) return most;
    if (most.value.outcome !== 'success' && scene === scenes[0]) return err(failureOf(most.value, scene));
    if (most.value.outcome !== 'success') continue;
    const enough = await limitFor(trials, trial, most.value, scene, context);
    if (!enough.ok) return enough;
    limit = Math.max(limit, enough.value);
  }
  return ok(quantityOf(limit));
}

const listedObject = v.object({ accessList, gasUsed: quantity, error: v.optional(v.string()) });

async function createAccessList(
  trials: Trials,
  first: Trial,
  scene: Scene,
  context: CallContext,
): Promise<Result<ValueOf<typeof listedObject>, Fault>> {
  for (let trial = first, round = 1; ; round++) {
    const run = await trials.run(trial, scene, context, () => new AccessListTracer(trial.accessList));
    if (!run.ok) return run;
    const { tracer, gasUsed, outcome } = run.value;
    const longer = { ...trial, accessList: tracer.accessList() };
    if (!tracer.hasGrown || round === LIST_ROUNDS_MAX || gasLimitMin(longer) > trial.gasLimit) {
      const failure = outcome !== 'success' && { error: errorOf(run.value) };
      return ok({ accessList: longer.accessList, gasUsed: quantityOf(gasUsed), ...failure });
    }
    trial = longer;
  }
}

export function callMethods({ trials }: EvmPorts): Method[] {
  const params = { call: callObject, block: v.optional(blockReference), overrides: maybe(overridesObject) };

  /** Without `gasMax`, the call has the gas of a transaction. */
  function prepare(
    given: v.InferOutput<v.ObjectSchema<typeof params, undefined>>,
    gasMax?: number,
  ): Result<{ readonly trial: Trial; readonly scene: Scene }, Fault> {
    const scene = trials.sceneAt(given.block, given.overrides);
    if (!scene.ok) return scene;
    const trial = trialOf(given.call, gasMax ?? scene.value.gasMax);
    return trial.ok ? ok({ trial: trial.value, scene: scene.value }) : trial;
  }

  return [
    method({
      name: 'eth_call',
      summary: 'Runs a call, and returns its result. Nothing is recorded.',
      notes: [
        'The call sees the number and time of its block. With `pending`, these are what the next block would have now.',
        'It has up to 100,000,000 gas. With a `gas` of `contracts.gasMax`, by default 16,777,216, it has the limits of a transaction.',
        'The `data` of `EXECUTION_REVERTED` is what the contract has reverted with, in hex. A halt is an `Error(string)` too, and its message ends with `(halted)`.',
      ],
      params,
      result: data,
      errors: ['EXECUTION_REVERTED', ...STATE_ERRORS],
      async handler(given, context) {
        const prepared = prepare(given, CALL_GAS_MAX);
        if (!prepared.ok) return prepared;
        const { trial, scene } = prepared.value;
        const run = await trials.run(trial, scene, context);
        if (!run.ok) return run;
        return run.value.outcome === 'success' ? ok(hexOf(run.value.output)) : err(failureOf(run.value, scene));
      },
    }),
    method({
      name: 'eth_estimateGas',
      summary:
        'Returns a gas limit with which a call does the same as with all gas: at least a quarter more than it uses.',
      notes: ['Unless `block` is a number or hash, the limit suffices for the next block, now and a second later.'],
      params,
      result: quantity,
      errors: ['EXECUTION_REVERTED', ...STATE_ERRORS],
      handler(given, context) {
        const isNext = isTagOfNewest(given.block);
        const prepared = prepare(isNext ? { ...given, block: 'pending' } : given);
        if (!prepared.ok) return prepared;
        const { trial, scene } = prepared.value;
        const later = isNext ? [unwrap(trials.sceneAt('pending', given.overrides, NEXT_SECOND_MS))] : [];
        return estimate(trials, trial, [scene, ...later], context);
      },
    }),
    method({
      name: 'eth_createAccessList',
      summary: 'Returns the addresses and slots that a call touches, and the gas that it uses with that list.',
      params,
      result: listedObject,
      errors: STATE_ERRORS,
      handler(given, context) {
        const prepared = prepare(given);
        return prepared.ok ? createAccessList(trials, prepared.value.trial, prepared.value.scene, context) : prepared;
      },
    }),
  ];
}
