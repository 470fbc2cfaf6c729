/** Runs a message on the ledger's state. Transactions do it, and so does a node for `eth_call`. */

import { machine } from '#evm';
import { weigh } from '../../../ledger/module/operation.ts';
import { GAS_LIMITS_RUNS } from '../../../ledger/rules-version.ts';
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
 * The weight that costs no gas. With that of all its gas, a run stays below the limit of a transaction: an Ethereum
 * transaction that reached that would be undone with its nonce, and anyone could send it again.
 */
export const FREE_WEIGHT = 120_000;
export const runWeightMax = (gasMax: number): number => FREE_WEIGHT + gasMax / GAS_PER_WEIGHT;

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

/** The limit of the message must cover its intrinsic gas. Whatever the outcome, the sender's nonce increases. */
export function* execute(
  context: NativeContext,
  message: Message,
  { freeWeight = FREE_WEIGHT, stepWeightMax = Number.POSITIVE_INFINITY, tracer }: Partial<RunOptions> = {},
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
  const run = yield* machine.run(world, environment, message, { gas, freeWeight, stepWeightMax, tracer });
  const execution = executionOf(message, run.outcome === 'halted' ? { ...run, output: errorOutput(run.reason) } : run);
  const weight = Math.max(run.weight + run.gasUsed / GAS_PER_WEIGHT, execution.gasUsed / USED_GAS_PER_WEIGHT);
  // The meter has counted the accesses already.
  weigh(context, Math.max(0, Math.floor(weight) - (state.meter.weight - before)));
  return { ...execution, payments: world.payments };
}
