/**
 * What a run knows of the state, and what it accrues besides: warmth, transient storage, logs and the refund. Each
 * account and slot is read once. Accounts are written at once, because native contracts read them, and slots at the end.
 */
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { bytesOf, hexOf } from '../../rules/addresses.ts';
import { type EvmAccount, type Hex, type Log, NATIVE_CODE, NO_ACCOUNT, type World } from '../../rules/port.ts';

export const NATIVE_ACCOUNT: EvmAccount = { nonce: 1n, balance: 0n, codeHash: hexOf(keccak256(bytesOf(NATIVE_CODE))) };

export interface Slot {
  /** The value before the run. */
  readonly original: bigint;
  value: bigint;
}

/** The keys of its maps are text: a `Map` hashes only the low bits of a BigInt, which code could make equal. */
export class Account {
  readonly address: Hex;
  /** Read when it is first needed, which is after the gas for that is paid. */
  record: EvmAccount | null = null;
  isWarm = false;
  /** Whether this run has created it. Only then can it be destroyed (EIP-6780). */
  isNew = false;
  isDestroyed = false;
  readonly slots = new Map<Hex, Slot>();
  readonly warmSlots = new Set<Hex>();
  readonly transientSlots = new Map<Hex, Slot>();
  #word: bigint | null = null;

  constructor(address: Hex) {
    this.address = address;
  }

  get word(): bigint {
    this.#word ??= BigInt(this.address);
    return this.#word;
  }
}

export interface Checkpoint {
  readonly world: number;
  readonly undos: number;
  readonly logs: number;
  readonly refund: number;
}

export class Substate {
  readonly logs: Log[] = [];
  refund = 0;
  readonly #world: World;
  readonly #isAlwaysWarm: (address: Hex) => boolean;
  readonly #accounts = new Map<Hex, Account>();
  readonly #undos: (() => void)[] = [];

  constructor(world: World, isAlwaysWarm: (address: Hex) => boolean) {
    this.#world = world;
    this.#isAlwaysWarm = isAlwaysWarm;
  }

  account(address: Hex): Account {
    let account = this.#accounts.get(address);
    if (account === undefined) {
      account = new Account(address);
      account.isWarm = this.#isAlwaysWarm(address);
      this.#accounts.set(address, account);
    }
    return account;
  }

  /** Returns whether it was cold (EIP-2929). */
  warmUp(account: Account): boolean {
    if (account.isWarm) return false;
    this.#change(account, 'isWarm', true);
    return true;
  }

  /** Returns whether it was cold. */
  warmUpSlot({ warmSlots }: Account, key: Hex): boolean {
    if (warmSlots.has(key)) return false;
    warmSlots.add(key);
    this.#undos.push(() => warmSlots.delete(key));
    return true;
  }

  recordOf(account: Account): EvmAccount {
    const { address } = account;
    account.record ??= this.#world.isNative(address) ? NATIVE_ACCOUNT : (this.#world.account(address) ?? NO_ACCOUNT);
    return account.record;
  }

  update(account: Account, fields: Partial<EvmAccount>): void {
    // `eth_call` can name a native contract as its sender, which must stay one.
    if (this.recordOf(account) === NATIVE_ACCOUNT) return;
    const record = { ...this.recordOf(account), ...fields };
    this.#change(account, 'record', record);
    this.#world.putAccount(account.address, record);
  }

  /** As EIP-161 defines it. */
  isEmpty(account: Account): boolean {
    const { nonce, codeHash } = this.recordOf(account);
    return nonce === 0n && codeHash === null && this.#world.balance(account.address) === 0n;
  }

  deploy(account: Account, codeHash: Hex, code: Bytes): void {
    this.#world.putCode(codeHash, code);
    this.update(account, { codeHash });
  }

  destroy(account: Account): void {
    this.#world.burn(account.address);
    this.#change(account, 'isDestroyed', true);
  }

  slot({ address, slots }: Account, key: Hex): Slot {
    let slot = slots.get(key);
    if (slot === undefined) {
      const value = this.#world.slot(address, key);
      slot = { original: value, value };
      slots.set(key, slot);
    }
    return slot;
  }

  transientSlot({ transientSlots }: Account, key: Hex): Slot {
    if (!transientSlots.has(key)) transientSlots.set(key, { original: 0n, value: 0n });
    return transientSlots.get(key)!;
  }

  write(slot: Slot, value: bigint): void {
    this.#change(slot, 'value', value);
  }

  checkpoint(): Checkpoint {
    return { world: this.#world.checkpoint(), undos: this.#undos.length, logs: this.logs.length, refund: this.refund };
  }

  rollback({ world, undos, logs, refund }: Checkpoint): void {
    this.#world.rollback(world);
    while (this.#undos.length > undos) this.#undos.pop()!();
    this.logs.length = logs;
    this.refund = refund;
  }

  /** Ends the run. */
  commit(): void {
    for (const { address, isDestroyed, slots } of this.#accounts.values()) {
      if (isDestroyed) {
        this.#world.burn(address);
        this.#world.putAccount(address, null);
      } else
        for (const [key, { original, value }] of slots)
          if (value !== original) this.#world.putSlot(address, key, value);
    }
  }

  #change<T, K extends keyof T>(target: T, field: K, value: T[K]): void {
    const before = target[field];
    target[field] = value;
    this.#undos.push(() => {
      target[field] = before;
    });
  }
}
