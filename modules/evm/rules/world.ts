/** The ledger's state as the machine sees it. */

import { STATE_IMPORTED } from '../../../ledger/rules-version.ts';
import type { Overlay, StateReader } from '../../../ledger/state/overlay.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { LEDGER_ADDRESS, tokenAt, ZERO_ADDRESS } from './addresses.ts';
import type { NativeContext } from './native/abi.ts';
import { callLedger } from './native/ledger.ts';
import { callToken } from './native/token.ts';
import { balanceAt, pay } from './payments.ts';
import type { EvmAccount, Hex, NativeCall, NativeResult, Weigh, World } from './port.ts';
import { CREATE2_DEPLOYER } from './predeploys.ts';
import { codes, evmAccounts, mayDeploy, slots, tokensByAddress } from './state.ts';

/** The symbol that an address stands for, whether or not the token exists. */
export const symbolAt = (state: StateReader, rulesVersion: number, address: Hex): string | null =>
  tokenAt(address) ?? (rulesVersion < STATE_IMPORTED ? null : tokensByAddress.get(state, address));

export function isNative(state: StateReader, rulesVersion: number, address: Hex): boolean {
  const token = symbolAt(state, rulesVersion, address);
  return token === null ? address === LEDGER_ADDRESS : tokens.get(state, token) !== null;
}

export const hasCode = (state: StateReader, rulesVersion: number, address: Hex): boolean =>
  isNative(state, rulesVersion, address) || Boolean(evmAccounts.get(state, address)?.codeHash);

export class LedgerWorld implements World {
  readonly #context: NativeContext;
  readonly #state: Overlay;
  readonly #ether: string | null;
  /** The events of each payment of ether, with the checkpoint after it. */
  readonly #payments: { readonly checkpoint: number; readonly events: readonly LedgerEvent[] }[] = [];
  #taken = 0;

  constructor(context: NativeContext, state: Overlay, ether: string | null = null) {
    this.#context = context;
    this.#state = state;
    this.#ether = ether;
    this.takeWeight();
  }

  get payments(): readonly LedgerEvent[] {
    return this.#payments.flatMap(({ events }) => events);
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

  balance(address: Hex): bigint {
    return this.#ether === null ? 0n : balanceAt(this.#state, this.#ether, address);
  }

  pay(from: Hex, to: Hex, amount: bigint): string | null {
    if (this.#ether === null) return 'NO_ETHER';
    const events = this.isNative(to) ? 'DEAD_END' : pay(this.#context, this.#ether, from, to, amount);
    if (typeof events === 'string') return events;
    this.#payments.push({ checkpoint: this.checkpoint(), events });
    return null;
  }

  /** Only its holder burns a token, so the ether stays at the address. */
  burn(): void {}

  /** The CREATE2 deployer serves anybody, and must not give everybody the right to deploy. */
  mayCreate(factory: Hex, origin: Hex): boolean {
    return factory !== CREATE2_DEPLOYER || origin === ZERO_ADDRESS || mayDeploy(this.#state, origin);
  }

  checkpoint(): number {
    return this.#state.checkpoint();
  }

  rollback(checkpoint: number): void {
    this.#state.rollback(checkpoint);
    while ((this.#payments.at(-1)?.checkpoint ?? -1) > checkpoint) this.#payments.pop();
  }

  isNative(address: Hex): boolean {
    return isNative(this.#state, this.#context.rulesVersion, address);
  }

  callNative(call: NativeCall, weigh: Weigh): NativeResult {
    const token = symbolAt(this.#state, this.#context.rulesVersion, call.address);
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
