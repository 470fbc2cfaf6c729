/** The accounts of a dump as entries of the ledger's state. */
import type { ImportedEntry } from '../../../../ledger/genesis/imported-state.ts';
import type { ModuleState } from '../../../../ledger/module/operation.ts';
import { type Bytes, compareText } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import type { Hex } from '../../rules/port.ts';
import { codes, evmAccounts, slots } from '../../rules/state.ts';
import type { DumpedAccount } from './account.ts';
import { findSlot, type Slot, slotKey, slotValue } from './storage.ts';

const SLOT_PREFIX = 'evm/slot/';

const encodedValue = (slot: Slot): Bytes => encode(slots.codec, slotValue(slot));

/** Slots stay packed, and cannot be set. */
export class ImportedEntries implements ModuleState {
  readonly #values = new Map<string, Bytes>();
  readonly #storage = new Map<Hex, readonly Slot[]>();

  constructor(accounts: Iterable<DumpedAccount>, codeByHash: ReadonlyMap<Hex, Bytes>) {
    for (const account of accounts) {
      const { address, nonce, codeHash } = account;
      if (nonce > 0n || codeHash !== null) evmAccounts.set(this, { nonce, balance: 0n, codeHash }, address);
      if (codeHash !== null && !this.#values.has(codes.path(codeHash)))
        codes.set(this, codeByHash.get(codeHash)!, codeHash);
      if (account.slots.length > 0) this.#storage.set(address, account.slots);
    }
  }

  get size(): number {
    return this.#storage.values().reduce((sum, each) => sum + each.length, this.#values.size);
  }

  get(key: string): Bytes | null {
    if (!key.startsWith(SLOT_PREFIX)) return this.#values.get(key) ?? null;
    const [address, wanted] = key.slice(SLOT_PREFIX.length).split('/') as [Hex, Hex];
    const slot = findSlot(this.#storage.get(address) ?? [], wanted);
    return slot && encodedValue(slot);
  }

  set(key: string, value: Bytes): void {
    this.#values.set(key, value);
  }

  /** In ascending order of key. */
  *[Symbol.iterator](): Generator<ImportedEntry> {
    const others = [...this.#values].sort(([a], [b]) => compareText(a, b));
    yield* others.filter(([key]) => key < SLOT_PREFIX);
    for (const address of [...this.#storage.keys()].sort())
      for (const slot of this.#storage.get(address)!) yield [slots.path(address, slotKey(slot)), encodedValue(slot)];
    yield* others.filter(([key]) => key > SLOT_PREFIX);
  }
}
