/**
 * What the rules need of an Ethereum Virtual Machine. Import it from `#evm`. All of it is synchronous, and depends on
 * nothing but its arguments.
 */
import type { RecoverableSignature } from '../../../ledger/crypto/port.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';

/** In lower case: an address of 20 bytes, or a hash or topic of 32. */
export type Hex = `0x${string}`;

/** The code of native contracts: Solidity calls only addresses that have some. */
export const NATIVE_CODE: Hex = '0xfe';

export interface EvmAccount {
  readonly nonce: bigint;
  /** Always 0 on a ledger, which has no ether. */
  readonly balance: bigint;
  readonly codeHash: Hex | null;
}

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
  checkpoint(): number;
  rollback(checkpoint: number): void;
  /** Charges work before it is done, and throws if that is too much. Returns the weight that is left. */
  spend(weight: number): number;
  /** Whether the contract at an address is part of the ledger's rules. */
  isNative(address: Hex): boolean;
  callNative(call: NativeCall): NativeResult;
}

export interface Message {
  readonly from: Hex;
  /** null creates a contract. */
  readonly to: Hex | null;
  readonly data: Bytes;
  readonly value: bigint;
  readonly gasLimit: number;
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
  readonly prevRandao: Hex;
}

export interface Run {
  readonly outcome: 'success' | 'reverted' | 'halted';
  /** Why it has halted. It is the machine's own text, and must not reach a receipt. */
  readonly reason: string;
  /** Of the code alone. */
  readonly gasUsed: number;
  readonly gasRefund: number;
  readonly output: Bytes;
  readonly created: Hex | null;
  /** Those of native calls are the objects that the world has returned. */
  readonly logs: readonly Log[];
}

/** A transaction as Ethereum's wallets sign it. */
export interface EthereumTransaction extends Message {
  readonly hash: Hex;
  readonly type: 0 | 1 | 2;
  readonly chainId: bigint;
  readonly nonce: bigint;
  /** The gas price, or the most of it and the most of the priority fee. Nothing is charged. */
  readonly fees: readonly bigint[];
  readonly signature: { readonly v: bigint; readonly r: bigint; readonly s: bigint };
}

export interface Machine {
  /** Increases the sender's nonce, and runs a message with `gas`. A failure of the machine is a `FaultError`. */
  run(world: World, environment: Environment, message: Message, gas: number): Run;
  /** Decodes a transaction, or says what is wrong with it. It does not check that `from` has signed it. */
  decodeTransaction(raw: Bytes, from: Hex): EthereumTransaction | string;
  /** For a transaction that decodes. */
  signatureIn(raw: Bytes): RecoverableSignature;
  recoverSigner(signature: RecoverableSignature): Bytes | null;
}
