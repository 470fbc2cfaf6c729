/** The machine of a node. Its interpreter is loaded apart, because commands that execute no blocks never need it. */
import { RLP } from '@ethereumjs/rlp';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { recoverSigner } from '../../../ledger/crypto/recovery.ts';
import type { Machine } from '../rules/port.ts';
import { machineFault } from './fault.ts';
import { decodeTransaction } from './transaction.ts';
import { runVersion6 } from './version-6/run.ts';

let interpreter: typeof import('./interpreter/run.ts') | null = null;

/** Whoever executes blocks must call this first: the libraries of its precompiles load asynchronously. */
export async function loadInterpreter(): Promise<void> {
  interpreter = await import('./interpreter/run.ts');
}

export const machine: Machine = {
  decodeTransaction,
  recoverSigner,
  keccak256,
  encodeList: RLP.encode,
  runVersion6,
  *run(world, environment, message, options) {
    if (interpreter === null) throw machineFault('it is not loaded');
    try {
      return yield* interpreter.run(world, environment, message, options);
    } catch (error) {
      throw error instanceof RangeError ? machineFault(error) : error;
    }
  },
};
