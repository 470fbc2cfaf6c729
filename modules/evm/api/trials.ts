/** Runs messages for clients, on any state that the node has. Nothing is recorded. */

import { isDeepStrictEqual } from 'node:util';
import type * as v from 'valibot';
import { GAS_LIMITS_RUNS } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import { rulesVersionOf } from '../../../ledger/system/validators/rules.ts';
import { type Address, isAddress } from '../../../ledger/types/address.ts';
import { err, type Fault, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { Height, Millis } from '../../../ledger/types/ids.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { CallContext, ModulePorts, StateVersion } from '../../../node/module.ts';
import { supplyIndex as indexOfSupply } from '../../supply/indexes/supply-index.ts';
import { bytesOf, ZERO_ADDRESS } from '../rules/addresses.ts';
import { runWeightMax } from '../rules/execute.ts';
import type { Execution } from '../rules/execution.ts';
import { ETHEREUM_GAS_MAX, gasLimitMin } from '../rules/gas.ts';
import { blockHashes } from '../rules/headers.ts';
import { linkAccount } from '../rules/link.ts';
import { errorOutput } from '../rules/native/abi.ts';
import type { Message, RunOptions, Tracer } from '../rules/port.ts';
import { nonceOf } from '../rules/state.ts';
import { type BlockReference, isTagOfNewest, namedBlockAt, stateAt } from './block-names.ts';
import { execute } from './checked-run.ts';
import { Lanes, pacedReader, within } from './lanes.ts';
import { type Overrides, overridden } from './overrides.ts';
import { unfitFault } from './refusals.ts';
import { type callObject, evmFault, lower } from './schemas.ts';

/** The gas of `eth_call`, which is twice that of geth. */
export const CALL_GAS_MAX = 100_000_000;

const DEVIATES =
  'version 7 of the rules would give another result than Ethereum; divide the work, or vote for version 8';

export interface Trial extends Message {
  /** They are linked first. */
  readonly accounts: readonly Address[];
  readonly timeoutMs?: number;
}

/** The state that a message runs on, and the block that it sees. */
export interface Scene {
  readonly version: StateVersion;
  readonly height: Height;
  readonly time: Millis;
  readonly rulesVersion: number;
  /** The gas of a transaction. */
  readonly gasMax: number;
  /** The final block whose state it is, if it is one's. */
  readonly after: Height | null;
  /** For one that follows the newest block: the same on the block that is the newest now. */
  renew?(): Scene;
}

export function trialOf(call: v.InferOutput<typeof callObject>, gasMax: number): Result<Trial, Fault> {
  if (call.input && call.data && lower(call.input) !== lower(call.data))
    return err(evmFault('both "data" and "input" are set and not equal', 'give only one of them'));
  const trial: Trial = {
    accounts: (call.accounts ?? []).filter(isAddress),
    from: lower(call.from ?? ZERO_ADDRESS),
    to: call.to ? lower(call.to) : null,
    data: bytesOf(lower(call.input ?? call.data ?? '0x')),
    value: BigInt(call.value ?? 0),
    gasLimit: Math.min(Number(call.gas ?? 0) || gasMax, gasMax),
    isGasCut: Number(call.gas ?? 0) > gasMax,
    accessList: (call.accessList ?? []).map(each => ({
      address: lower(each.address),
      storageKeys: each.storageKeys.map(lower),
    })),
  };
  const least = gasLimitMin(trial);
  return trial.gasLimit < least ? err(evmFault(`intrinsic gas too low: at least ${least}`)) : ok(trial);
}

export class Trials {
  readonly #ports: ModulePorts;
  readonly #lanes = new Lanes();

  constructor(ports: ModulePorts) {
    this.#ports = ports;
  }

  /** `pending` is the next block, with a time that lies `delayMs` from now. */
  sceneAt(block?: BlockReference | null, overrides?: Overrides | null, delayMs = 0): Result<Scene, Fault> {
    const { chain } = this.#ports;
    const found = stateAt(this.#ports, block);
    if (!found.ok) return found;
    const { height: after, version: stored } = found.value;
    const changed = overrides ? overridden(stored, overrides) : ok(stored);
    if (!changed.ok) return changed;
    const version = pacedReader(changed.value);
    const { gasMax } = parametersOf(stored);
    const renewal = isTagOfNewest(block) && { renew: () => unwrap(this.sceneAt(block, overrides, delayMs)) };
    const scene = { ...renewal, version, after, rulesVersion: rulesVersionOf(stored), gasMax };
    if (block !== 'pending') return ok({ ...scene, height: after, time: chain.header(after)!.header.time });
    const lastHash = blockHashes.path(after);
    const get: StateVersion['get'] = key =>
      key === lastHash ? bytesOf(namedBlockAt(this.#ports, after)!.hash) : version.get(key);
    return ok({ ...scene, version: { get }, height: after + 1, time: chain.status().now + delayMs });
  }

  /** A run can be begun several times, each with a tracer of its own. The last one is returned. */
  async run<T extends Tracer | undefined = undefined>(
    trial: Trial,
    scene: Scene,
    context: CallContext,
    createTracer?: () => T,
  ): Promise<Result<Execution & { readonly tracer: T }, Fault>> {
    let tracer: T | undefined;
    const ran = await this.#lanes.run(
      stepWeightMax => {
        tracer = createTracer?.();
        const steps = this.#stepsOf(trial, scene, stepWeightMax, tracer);
        return trial.timeoutMs === undefined ? steps : within(trial.timeoutMs, steps);
      },
      runWeightMax(scene.gasMax),
      context,
    );
    return ran.ok ? ok({ ...ran.value, tracer: tracer as T }) : ran;
  }

  *#stepsOf(trial: Trial, scene: Scene, stepWeightMax: number, tracer?: Tracer): Coroutine<Result<Execution, Fault>> {
    const { chain, state } = this.#ports;
    const { chainId, limits } = chain.status();
    const current = scene.after === chain.finalHeight ? scene : (scene.renew?.() ?? scene);
    const { version, after, height, time, rulesVersion } = current;
    const supplyIndex = after === chain.finalHeight ? state.index(indexOfSupply) : null;
    const context = { chainId, height, time, limits, rulesVersion, ...(after !== null && { supplyIndex }) };
    // A transaction that a block has recorded has passed these checks.
    const unfit = after === null ? null : unfitFault(linked(), rulesVersion, trial, nonceOf(version, trial.from));
    if (unfit !== null) return err(unfit);
    const gasLimit = Math.min(trial.gasLimit, rulesVersion < GAS_LIMITS_RUNS ? ETHEREUM_GAS_MAX : CALL_GAS_MAX);

    function linked(): Overlay {
      const overlay = new Overlay(version);
      for (const account of trial.accounts) linkAccount({ ...context, state: overlay }, account);
      return overlay;
    }

    function* runWith(options: Partial<RunOptions>): Coroutine<readonly [run: Execution, effects: unknown]> {
      const overlay = linked();
      // With a limit, the meter weighs what it does in a transaction.
      overlay.meter.startOperations(null, Number.MAX_SAFE_INTEGER);
      const run = yield* execute({ ...context, state: overlay }, { ...trial, gasLimit }, { stepWeightMax, ...options });
      return [run, [run.outcome, run.output, run.logs, overlay.writes()]];
    }

    const [run, effects] = yield* runWith({ tracer });
    if (tracer !== undefined || !run.mayDeviate || run.outcome !== 'success') return ok(run);
    // Tools try a call before they send it, so this keeps most such transactions out of a network on version 7.
    const [, expected] = yield* runWith({ weightMax: runWeightMax(Math.max(scene.gasMax, gasLimit)) });
    if (isDeepStrictEqual(effects, expected)) return ok(run);
    return ok({ ...run, outcome: 'halted', reason: DEVIATES, output: errorOutput(DEVIATES) });
  }
}
