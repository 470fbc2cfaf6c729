/** The ledger's state as the machine sees it. */

import type { Overlay, StateReader } from '../../../ledger/state/overlay.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { LEDGER_ADDRESS, tokenAt } from './addresses.ts';
import type { NativeContext } from './native/abi.ts';
import { callLedger } from './native/ledger.ts';
import { callToken } from './native/token.ts';
import type { EvmAccount, Hex, NativeCall, NativeResult, Weigh, World } from './port.ts';
import { codes, evmAccounts, slots } from './state.ts';

export function isNative(state: StateReader, address: Hex): boolean {
  const token = tokenAt(address);
  return token === null ? address === LEDGER_ADDRESS : tokens.get(state, token) !== null;
}

export const hasCode = (state: StateReader, address: Hex): boolean =>
  isNative(state, address) || Boolean(evmAccounts.get(state, address)?.codeHash);

export class LedgerWorld implements World {
  readonly #context: NativeContext;
  readonly #state: Overlay;
  #taken = 0;

  constructor(context: NativeContext, state: Overlay) {
    this.#context = context;
    this.#state = state;
    this.takeWeight();
  }

  account(address: Hex): EvmAccount | null {
    return evmAccounts.get(this.#state, address);
  }

  putAccount(address: Hex, account: EvmAccount | null): void {
    evmAccounts.set(this.#state, account, address);
  }

  code(hash: Hex): Bytes {
    return codes.get(this.#state, hash)!;
  }

  putCode(hash: Hex, code: Bytes): void {
    codes.set(this.#state, code, hash);
  }

  slot(address: Hex, slot: Hex): bigint {
    return slots.get(this.#state, address, slot) ?? 0n;
  }

  putSlot(address: Hex, slot: Hex, value: bigint): void {
    slots.set(this.#state, value === 0n ? null : value, address, slot);
  }

  checkpoint(): number {
    return this.#state.checkpoint();
  }

  rollback(checkpoint: number): void {
    this.#state.rollback(checkpoint);
  }

  isNative(address: Hex): boolean {
    return isNative(this.#state, address);
  }

  callNative(call: NativeCall, weigh: Weigh): NativeResult {
    const token = tokenAt(call.address);
    return token === null ? callLedger(this.#context, weigh, call) : callToken(this.#context, token, call);
  }

  /** Each access weighs 2 more than on the ledger, which keeps a run below the limit on accesses. */
  takeWeight(): number {
    const { weight, accesses } = this.#state.meter;
    const before = this.#taken;
    this.#taken = weight + 2 * accesses;
    return this.#taken - before;
  }
}
