/** Runs a message on the ledger's state. Transactions do it, and so does a node for `eth_call`. */
import { machine } from '#evm';
import { weigh } from '../../../ledger/module/operation.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { assert } from '../../../ledger/types/assert.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { numericChainId, ZERO_ADDRESS, ZERO_HASH } from './addresses.ts';
import { BLOCK_GAS_MAX, floorGas, GAS_PER_WEIGHT, intrinsicGas, netGas } from './gas.ts';
import type { NativeContext } from './native/abi.ts';
import type { Environment, Message, Run } from './port.ts';
import { evmAccounts } from './state.ts';
import { createWorld, OutOfWork } from './world.ts';

/**
 * The weight at which a run ends. With that of its gas, it stays below the limit of a transaction: an Ethereum
 * transaction that reached that would be undone with its nonce, and anyone could send it again.
 */
const RUN_WEIGHT_MAX = 150_000;
/** With their bytes, this keeps the logs of a run within the bounds of a receipt. */
const LOG_WEIGHT = 200;
const LOG_BYTES_PER_WEIGHT = 2;

export interface Execution extends Omit<Run, 'outcome' | 'gasRefund'> {
  readonly outcome: Run['outcome'] | 'overworked';
  /** Before the refund: no lower limit can be enough. */
  readonly grossGas: number;
}

const environmentOf = ({ chainId, height, time }: NativeContext): Environment => ({
  fork: 'osaka',
  chainId: numericChainId(chainId),
  number: BigInt(height),
  timestamp: BigInt(Math.floor(time / 1_000)),
  gasLimit: BigInt(BLOCK_GAS_MAX),
  gasPrice: 0n,
  baseFee: 0n,
  coinbase: ZERO_ADDRESS,
  prevRandao: ZERO_HASH,
});

/** The limit of the message must cover its intrinsic gas. Whatever the outcome, the sender's nonce increases. */
export function execute(context: NativeContext, message: Message): Execution {
  const { state } = context;
  assert(state instanceof Overlay, 'contracts need checkpoints');
  const world = createWorld(context, state, RUN_WEIGHT_MAX);
  const checkpoint = state.checkpoint();
  const intrinsic = intrinsicGas(message);
  let execution: Execution;
  try {
    const { gasRefund, ...run } = machine.run(world, environmentOf(context), message, message.gasLimit - intrinsic);
    for (const { data } of run.logs) world.spend(LOG_WEIGHT + Math.floor(data.length / LOG_BYTES_PER_WEIGHT));
    const grossGas = intrinsic + run.gasUsed;
    execution = { ...run, grossGas, gasUsed: Math.max(netGas(grossGas, gasRefund), floorGas(message)) };
  } catch (error) {
    if (!(error instanceof OutOfWork)) throw error;
    state.rollback(checkpoint);
    const account = evmAccounts.get(state, message.from) ?? { nonce: 0n, balance: 0n, codeHash: null };
    evmAccounts.set(state, { ...account, nonce: account.nonce + 1n }, message.from);
    const gasUsed = message.gasLimit;
    const reason = 'more work than a transaction may take';
    execution = { outcome: 'overworked', reason, gasUsed, grossGas: gasUsed, output: EMPTY, created: null, logs: [] };
  }
  weigh(context, world.extraWeight() + Math.floor(execution.gasUsed / GAS_PER_WEIGHT));
  return execution;
}
