/** The library's EVM, extended through its options and methods: its work is weighed, and native contracts answer. */

import { Common, Mainnet } from '@ethereumjs/common';
import {
  EVM,
  EVMError,
  type ExecResult,
  getActivePrecompiles,
  getOpcodesForHF,
  type Message,
  NobleBN254,
  type PrecompileFunc,
  paramsEVM,
} from '@ethereumjs/evm';
import { type Address, concatBytes, hexToBytes } from '@ethereumjs/util';
import { keccak_256 } from '@noble/hashes/sha3.js';
import type { Recover } from '../../../../../ledger/crypto/recovery.ts';
import type { Environment, Log, MeteredWorld } from '../../../rules/port.ts';
import { stateManagerOf } from './state-adapter.ts';
import {
  frameWeight,
  INSTRUCTIONS_PER_WEIGHT,
  instructionsFrom,
  keccakWeight,
  PRECOMPILE_WEIGHTS,
  powerWeight,
} from './weights.ts';

const EXP = 0x0a;
const JUMPDEST = 0x5b;
/** Instructions that are charged at once. */
const INSTRUCTIONS_CHARGED = 256;
/** About what the same costs in a contract. */
const NATIVE_READ_GAS = 3_000n;
const NATIVE_WRITE_GAS = 30_000n;

/** The logs of native contracts, by the form in which they pass through the library. */
export const nativeLogs = new WeakMap<object, Log>();

const halt = (gasLimit: bigint, error: EVMError['error']): ExecResult => ({
  exceptionError: new EVMError(error),
  executionGasUsed: gasLimit,
  returnValue: new Uint8Array(),
});

export class MeteredEvm extends EVM {
  /** Of the present run. */
  world!: MeteredWorld;
  #instructions = 0;
  #message!: Message;

  constructor({ fork, chainId }: Environment, recover: Recover) {
    let self: MeteredEvm;
    const common = new Common({
      chain: { ...Mainnet, chainId },
      hardfork: fork,
      params: paramsEVM,
      customCrypto: {
        keccak256(data) {
          self.world.spend(keccakWeight(data.length));
          return keccak_256(data);
        },
        ecrecover(hash, v, r, s) {
          const key = recover(hash, concatBytes(r, s), v === 27n ? 0 : 1);
          if (key === null) throw new Error('no key');
          return new Uint8Array(key);
        },
      },
    });
    const power = getOpcodesForHF(common).opcodeMap[EXP]!;
    super({
      common,
      stateManager: {} as never,
      bn254: new NobleBN254(),
      blockchain: { getBlock: async () => ({ hash: () => new Uint8Array(32) }) } as never,
      customOpcodes: [
        {
          opcode: JUMPDEST,
          opcodeName: 'JUMPDEST',
          baseFee: 1,
          logicFunction: ({ code, programCounter }) => self.count(instructionsFrom(code, programCounter)),
        },
        {
          opcode: EXP,
          opcodeName: 'EXP',
          baseFee: power.opcodeInfo.fee,
          gasFunction: power.gasHandler,
          logicFunction(runState) {
            self.world.spend(powerWeight(runState.stack.peek(2)[1]!));
            return power.opHandler(runState, common);
          },
        },
      ],
      customPrecompiles: [...getActivePrecompiles(common)].map(([address, run]) => ({
        address: `0x${address}` as const,
        function: input => self.runWeighed(Number.parseInt(address, 16), run, input),
      })),
    });
    self = this;
    this.events.on('beforeMessage', message => {
      this.#message = message;
    });
  }

  /** The library keeps the state manager that it was created with, so that one gets the methods for each run. */
  begin(world: MeteredWorld): void {
    this.world = world;
    Object.assign(this.stateManager, stateManagerOf(world));
    this.transientStorage.clear();
  }

  count(instructions: number, least = INSTRUCTIONS_CHARGED): void {
    this.#instructions += instructions;
    if (this.#instructions < least) return;
    const weight = Math.ceil(this.#instructions / INSTRUCTIONS_PER_WEIGHT);
    this.#instructions = 0;
    this.world.spend(weight);
  }

  /** A precompile checks its gas before it works, so it gets no more than the weight that is left can pay for. */
  async runWeighed(address: number, run: PrecompileFunc, input: Parameters<PrecompileFunc>[0]): Promise<ExecResult> {
    const rate = PRECOMPILE_WEIGHTS.get(address);
    // The evaluation of KZG proofs, for blobs.
    if (rate === undefined) return halt(input.gasLimit, EVMError.errorMessages.INVALID_INPUT_LENGTH);
    const left = this.world.spend(frameWeight(0));
    const affordable = BigInt(Math.floor((left * 1_000) / rate));
    const gasLimit = affordable < input.gasLimit ? affordable : input.gasLimit;
    const result = await run({ ...input, gasLimit });
    if (result.exceptionError === undefined) {
      this.world.spend(Math.floor((Number(result.executionGasUsed) * rate) / 1_000));
      return result;
    }
    // One that fails uses all its gas, and does not tell how far it got.
    this.world.spend(gasLimit < input.gasLimit ? left + 1 : Math.floor((Number(gasLimit) * rate) / 1_000));
    return result;
  }

  protected override runInterpreter(...args: Parameters<EVM['runInterpreter']>): Promise<ExecResult> {
    const code = args[0].code as Uint8Array;
    this.world.spend(frameWeight(code.length));
    this.count(instructionsFrom(code, 0));
    return super.runInterpreter(...args);
  }

  override getPrecompile(address: Address | `0x${string}`): PrecompileFunc | undefined {
    const at = address.toString() as `0x${string}`;
    return (
      super.getPrecompile(address) ??
      (this.world.isNative(at) ? ({ gasLimit }) => this.#callNative(at, gasLimit) : undefined)
    );
  }

  #callNative(address: `0x${string}`, gasLimit: bigint): ExecResult {
    const { to, caller, data, isStatic, value } = this.#message;
    // Under DELEGATECALL, any contract could spend the tokens of its caller.
    if (to?.toString() !== address || value !== 0n) return halt(gasLimit, EVMError.errorMessages.INVALID_OPCODE);
    const { isReverted, output, logs } = this.world.callNative({ address, caller: caller.toString(), data, isStatic });
    const executionGasUsed = logs.length === 0 ? NATIVE_READ_GAS : NATIVE_WRITE_GAS;
    if (executionGasUsed > gasLimit) return halt(gasLimit, EVMError.errorMessages.OUT_OF_GAS);
    return {
      executionGasUsed,
      returnValue: new Uint8Array(output),
      logs: logs.map(log => {
        const passed: [Uint8Array, Uint8Array[], Uint8Array] = [hexToBytes(address), [], new Uint8Array()];
        nativeLogs.set(passed, log);
        return passed;
      }),
      ...(isReverted && { exceptionError: new EVMError(EVMError.errorMessages.REVERT) }),
    };
  }
}
