/** How version 6 of the rules weighs a run, and ends one that weighs too much. */
import { machine } from '#evm';
import { weigh } from '../../../ledger/module/operation.ts';
import type { Overlay } from '../../../ledger/state/overlay.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import { type Execution, executionOf } from './execution.ts';
import { intrinsicGas, USED_GAS_PER_WEIGHT } from './gas.ts';
import { type Environment, type Message, type MeteredWorld, NO_ACCOUNT, NO_WORK_LEFT, type World } from './port.ts';

/**
 * The weight at which a run ends. With that of its gas, it stays below the limit of a transaction: an Ethereum
 * transaction that reached that would be undone with its nonce, and anyone could send it again.
 */
const RUN_WEIGHT_MAX = 150_000;
/** Besides the access itself. It also keeps a run below the limit on accesses. */
const ACCESS_WEIGHT = 2;
const NATIVE_CALL_WEIGHT = 100;
/** For a new slot or code, and 1 for each byte of that. */
const NEW_ENTRY_WEIGHT = 128;
/** With their bytes, this keeps the logs of a run within the bounds of a receipt. */
const LOG_WEIGHT = 200;
const LOG_BYTES_PER_WEIGHT = 2;

class OutOfWork extends Error {}

export function meteredWorld(world: World, spend: MeteredWorld['spend']): MeteredWorld {
  const accessing = <T>(result: T, weight = 0): T => {
    spend(ACCESS_WEIGHT + weight);
    return result;
  };
  return {
    account: address => accessing(world.account(address)),
    putAccount: (address, account) => accessing(world.putAccount(address, account)),
    code: hash => accessing(world.code(hash)),
    putCode: (hash, code) => accessing(world.putCode(hash, code), NEW_ENTRY_WEIGHT + code.length),
    slot: (address, slot) => accessing(world.slot(address, slot)),
    putSlot(address, slot, value) {
      spend(ACCESS_WEIGHT + (value !== 0n && world.slot(address, slot) === 0n ? NEW_ENTRY_WEIGHT : 0));
      world.putSlot(address, slot, value);
    },
    checkpoint: () => world.checkpoint(),
    rollback: checkpoint => world.rollback(checkpoint),
    spend,
    isNative: address => accessing(world.isNative(address)),
    callNative(call) {
      spend(NATIVE_CALL_WEIGHT + Math.floor(call.data.length / 4));
      return world.callNative(call, spend);
    },
  };
}

export function executeVersion6(state: Overlay, world: World, environment: Environment, message: Message): Execution {
  const start = state.meter.weight;
  /** The weight that the state's own meter has not counted. */
  let extra = 0;

  function spend(weight: number): number {
    const left = RUN_WEIGHT_MAX - (state.meter.weight - start) - extra - weight;
    // Nobody is charged for the work beyond the limit, which is not done.
    extra += weight + Math.min(left, 0);
    if (left < 0) throw new OutOfWork();
    return left;
  }

  const { from, gasLimit } = message;
  const checkpoint = state.checkpoint();
  let execution: Execution;
  try {
    const run = machine.runVersion6(meteredWorld(world, spend), environment, message, gasLimit - intrinsicGas(message));
    for (const { data } of run.logs) spend(LOG_WEIGHT + Math.floor(data.length / LOG_BYTES_PER_WEIGHT));
    execution = executionOf(message, run);
  } catch (error) {
    if (!(error instanceof OutOfWork)) throw error;
    state.rollback(checkpoint);
    const account = world.account(from) ?? NO_ACCOUNT;
    world.putAccount(from, { ...account, nonce: account.nonce + 1n });
    const nothing = { output: EMPTY, created: null, logs: [] };
    execution = { outcome: 'overworked', reason: NO_WORK_LEFT, gasUsed: gasLimit, grossGas: gasLimit, ...nothing };
  }
  weigh({ state }, extra + Math.floor(execution.gasUsed / USED_GAS_PER_WEIGHT));
  return execution;
}
