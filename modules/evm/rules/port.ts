/**
 * What the rules need of an Ethereum Virtual Machine. Import it from `#evm`. After `loadInterpreter`, all of it is
 * synchronous, and depends on nothing but its arguments.
 */

import type { RecoverableSignature } from '../../../ledger/crypto/port.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';

/** In lower case: an address of 20 bytes, or a hash or topic of 32. */
export type Hex = `0x${string}`;

/** The code of native contracts: Solidity calls only addresses that have some. */
export const NATIVE_CODE: Hex = '0xfe';

export interface EvmAccount {
  readonly nonce: bigint;
  /** Always 0 on a ledger, whose ether is a token: see {@link World.balance}. */
  readonly balance: bigint;
  readonly codeHash: Hex | null;
}

/** No account can use it, because there is no next one (EIP-2681). */
export const NONCE_MAX = 2n ** 64n - 1n;
/** In the words of go-ethereum. */
export const NO_NONCE_LEFT = 'nonce has max value';

export const NO_ACCOUNT: EvmAccount = { nonce: 0n, balance: 0n, codeHash: null };

export interface Log {
  readonly address: Hex;
  readonly topics: readonly Hex[];
  readonly data: Bytes;
}

export interface NativeCall {
  readonly address: Hex;
  readonly caller: Hex;
  readonly data: Bytes;
  readonly isStatic: boolean;
}

export interface NativeResult {
  readonly isReverted: boolean;
  readonly output: Bytes;
  readonly logs: readonly Log[];
}

/** The state that code runs on. Whatever one of these throws ends the run, which throws it again. */
export interface World {
  account(address: Hex): EvmAccount | null;
  putAccount(address: Hex, account: EvmAccount | null): void;
  code(hash: Hex): Bytes;
  putCode(hash: Hex, code: Bytes): void;
  slot(address: Hex, slot: Hex): bigint;
  putSlot(address: Hex, slot: Hex, value: bigint): void;
  balance(address: Hex): bigint;
  /** Moves an amount above 0. Returns the code of a refusal, or null. */
  pay(from: Hex, to: Hex, amount: bigint): string | null;
  /** Is told of each contract that destroys itself, whose balance Ethereum burns. */
  burn(address: Hex): void;
  /** Whether the code of `factory` may create a contract in a transaction of `origin`. */
  mayCreate(factory: Hex, origin: Hex): boolean;
  checkpoint(): number;
  rollback(checkpoint: number): void;
  /** Whether the contract at an address is part of the ledger's rules. */
  isNative(address: Hex): boolean;
  callNative(call: NativeCall, weigh: Weigh): NativeResult;
  /** Returns the weight of the accesses since it was last called. */
  takeWeight(): number;
}

/** Charges work before it is done, and throws if that is too much. */
export type Weigh = (weight: number) => void;

/** The world of version 6 of the rules, which weighs each access itself. */
export interface MeteredWorld
  extends Omit<World, 'callNative' | 'takeWeight' | 'balance' | 'pay' | 'burn' | 'mayCreate'> {
  /** A {@link Weigh} that returns the weight that is left. */
  spend(weight: number): number;
  callNative(call: NativeCall): NativeResult;
}

export interface Message {
  readonly from: Hex;
  /** null creates a contract. */
  readonly to: Hex | null;
  readonly data: Bytes;
  readonly value: bigint;
  readonly gasLimit: number;
  /** Whether its sender wanted more gas than that. */
  readonly isGasCut?: boolean;
  readonly accessList: readonly { readonly address: Hex; readonly storageKeys: readonly Hex[] }[];
}

/** What code can find out about its surroundings. The published test vectors need other values than a ledger has. */
export interface Environment {
  readonly fork: 'osaka' | 'cancun';
  readonly chainId: number;
  readonly number: bigint;
  readonly timestamp: bigint;
  readonly gasLimit: bigint;
  readonly gasPrice: bigint;
  readonly baseFee: bigint;
  readonly coinbase: Hex;
  readonly prevRandao: bigint;
  /** Init code may have twice as many. */
  readonly codeBytesMax: number;
  /** For one of the 256 blocks before this one. */
  blockHash(number: bigint): bigint;
}

/** Each reason that more gas would remove begins with this. */
export const NO_GAS_LEFT = 'out of gas';
/** The reason of a run that has reached its `weightMax`. */
export const NO_WORK_LEFT = 'more work than a transaction may take';

export interface RunResult {
  readonly outcome: 'success' | 'reverted' | 'halted';
  /** Why it has halted. In version 6 this is the library's text, and must not reach a receipt. */
  readonly reason: string;
  /** Of the code alone. */
  readonly gasUsed: number;
  readonly gasRefund: number;
  readonly output: Bytes;
  readonly created: Hex | null;
  /** Those of native calls are the objects that the world has returned. */
  readonly logs: readonly Log[];
}

export interface Run extends RunResult {
  /** What it weighs besides its gas. */
  readonly weight: number;
  /** That and the weight of the gas of what it has executed, up to its `weightMax`. */
  readonly totalWeight: number;
  /** Whether a run without a `weightMax` has paid gas for weight, or has halted a frame that Ethereum might not. */
  readonly mayDeviate: boolean;
}

export interface RunOptions {
  readonly gas: number;
  /** The weight that costs no gas. */
  readonly freeWeight: number;
  /** With it, the whole run halts beyond this `totalWeight`, and wherever a frame halts that Ethereum might not. */
  readonly weightMax?: number;
  /** For runs that are not recorded: see {@link StepTooHeavy}. */
  readonly stepWeightMax?: number;
  readonly tracer?: Tracer | undefined;
}

/** Ends a run before a precompile or a native contract, which cannot be interrupted, weighs more than was allowed. */
export class StepTooHeavy extends Error {}

export type CallKind = 'CALL' | 'CALLCODE' | 'DELEGATECALL' | 'STATICCALL' | 'CREATE' | 'CREATE2';

/** Watches a run. That changes at most which of two reasons halts it. It must copy what it keeps. */
export interface Tracer {
  enter(call: TracedCall): void;
  /** Comes before the instruction, and before its gas is paid. Returns whether it wants further ones. */
  step?(step: TracedStep): boolean;
  log?(log: Log): void;
  exit(result: TracedResult): void;
}

export type TracedResult = Pick<Run, 'outcome' | 'reason' | 'output' | 'gasUsed'>;

export interface TracedCall extends Pick<Message, 'from' | 'data' | 'value'> {
  readonly kind: CallKind | 'SELFDESTRUCT';
  readonly to: Hex;
  readonly gas: number;
  /** What the caller has kept. */
  readonly callerGas: number;
}

export interface TracedStep {
  readonly pc: number;
  readonly name: string;
  readonly gas: number;
  /** What the instruction costs at least. */
  readonly fixedGas: number;
  readonly refund: number;
  readonly returnData: Bytes;
  readonly depth: number;
  /** Its first `height` items count, of which the last is the topmost. */
  readonly stack: readonly bigint[];
  readonly height: number;
  memory(): Bytes;
}

/** A transaction as Ethereum's wallets sign it. */
export interface EthereumTransaction extends Message {
  /** The limit that was signed. `gasLimit` is no more than every network allows, and must cover the intrinsic gas. */
  readonly signedGasLimit: bigint;
  readonly raw: Bytes;
  readonly hash: Hex;
  readonly type: 0 | 1 | 2;
  readonly chainId: bigint;
  readonly nonce: bigint;
  /** The gas price, or the most of it and the most of the priority fee. Nothing is charged. */
  readonly fees: readonly bigint[];
  readonly signature: { readonly v: bigint; readonly r: bigint; readonly s: bigint };
  recoverable(): RecoverableSignature;
}

/** Text is hex. */
export type RlpItem = string | number | bigint | Bytes | null | RlpItem[];

export interface Machine {
  /** Increases the sender's nonce, and runs a message. A failure of the machine is a `FaultError`. */
  run(world: World, environment: Environment, message: Message, options: RunOptions): Coroutine<Run>;
  runVersion6(world: MeteredWorld, environment: Environment, message: Message, gas: number): RunResult;
  /** Decodes a transaction, or says what is wrong with it. It does not check that `from` has signed it. The result has views of `raw`. */
  decodeTransaction(raw: Bytes, from: Hex): EthereumTransaction | string;
  recoverSigner(signature: RecoverableSignature): Bytes | null;
  keccak256(bytes: Bytes): Bytes;
  /** Encodes a list in RLP. */
  encodeList(items: RlpItem[]): Bytes;
}
