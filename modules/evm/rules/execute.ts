/** Runs a message on the ledger's state. Transactions do it, and so does a node for `eth_call`. */

import { machine } from '#evm';
import { weigh } from '../../../ledger/module/operation.ts';
import { CALLS_GET_THEIR_GAS, GAS_LIMITS_RUNS } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import type { Parameters } from '../../../ledger/system/validators/parameters.ts';
import { parametersUnder } from '../../../ledger/system/validators/parameters.ts';
import { assert } from '../../../ledger/types/assert.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { numericChainId, ZERO_ADDRESS } from './addresses.ts';
import { type Execution, executionOf } from './execution.ts';
import { blockGasMax, ETHEREUM_GAS_MAX, GAS_PER_WEIGHT, intrinsicGas, USED_GAS_PER_WEIGHT } from './gas.ts';
import { blockHashes } from './headers.ts';
import { errorOutput, type NativeContext } from './native/abi.ts';
import { type Environment, type Message, type RunOptions, StepTooHeavy } from './port.ts';
import { executeVersion6 } from './version-6.ts';
import { LedgerWorld } from './world.ts';

/**
 * What a run may weigh besides its gas. With that of all its gas, a run stays below the limit of a transaction: an
 * Ethereum transaction that reached that would be undone with its nonce, and anyone could send it again.
 */
export const FREE_WEIGHT = 120_000;
export const runWeightMax = (gasMax: number): number => FREE_WEIGHT + Math.floor(gasMax / GAS_PER_WEIGHT);
/** No run uses it up, so weight never costs gas. */
const ENDLESS_WEIGHT = 2 ** 30;

const environmentOf = (
  { chainId, height, time, state }: NativeContext,
  { codeBytesMax, firstBlockNumber, gasMax }: Parameters,
): Environment => ({
  fork: 'osaka',
  chainId: numericChainId(chainId),
  number: BigInt(firstBlockNumber + height),
  timestamp: BigInt(Math.floor(time / 1_000)),
  gasLimit: BigInt(blockGasMax(gasMax)),
  gasPrice: 0n,
  baseFee: 0n,
  coinbase: ZERO_ADDRESS,
  prevRandao: 0n,
  codeBytesMax,
  blockHash: number => BigInt(blockHashes.get(state, Number(number) - firstBlockNumber) ?? 0),
});

/**
 * The limit of the message must cover its intrinsic gas. Whatever the outcome, the sender's nonce increases. A
 * `weightMax` replaces the free weight, also in version 7, whose recorded runs must therefore have none.
 */
export function* execute(
  context: NativeContext,
  message: Message,
  { freeWeight = FREE_WEIGHT, weightMax, stepWeightMax = Number.POSITIVE_INFINITY, tracer }: Partial<RunOptions> = {},
): Coroutine<Execution> {
  const { state } = context;
  assert(state instanceof Overlay, 'contracts need checkpoints');
  const chosen = parametersUnder(state, context.rulesVersion);
  const world = new LedgerWorld(context, state, chosen.ether);
  const environment = environmentOf(context, chosen);
  // Only our own interpreter can be traced.
  if (context.rulesVersion < GAS_LIMITS_RUNS && tracer === undefined) {
    // Its whole run is one step.
    if (stepWeightMax < runWeightMax(ETHEREUM_GAS_MAX)) throw new StepTooHeavy();
    return executeVersion6(state, world, { ...environment, blockHash: () => 0n }, message);
  }
  // The ledger's limit has room for Ethereum's gas only.
  state.meter.allow(Math.ceil((chosen.gasMax - ETHEREUM_GAS_MAX) / GAS_PER_WEIGHT));
  const before = state.meter.weight;
  const gas = message.gasLimit - intrinsicGas(message);
  const isLimited = weightMax !== undefined || context.rulesVersion >= CALLS_GET_THEIR_GAS;
  const limits = isLimited
    ? { freeWeight: ENDLESS_WEIGHT, weightMax: weightMax ?? runWeightMax(Math.max(chosen.gasMax, message.gasLimit)) }
    : { freeWeight };
  const run = yield* machine.run(world, environment, message, { gas, stepWeightMax, tracer, ...limits });
  const execution = executionOf(message, run.outcome === 'halted' ? { ...run, output: errorOutput(run.reason) } : run);
  const ofRun = isLimited ? run.totalWeight : run.weight + run.gasUsed / GAS_PER_WEIGHT;
  const weight = Math.max(ofRun, execution.gasUsed / USED_GAS_PER_WEIGHT);
  // The meter has counted the accesses already.
  weigh(context, Math.max(0, Math.floor(weight) - (state.meter.weight - before)));
  return { ...execution, payments: world.payments, mayDeviate: run.mayDeviate };
}
