/** The library's view of a {@link MeteredWorld}. */
import type { StateManagerInterface } from '@ethereumjs/common';
import {
  Account,
  type Address,
  bigIntToUnpaddedBytes,
  bytesToBigInt,
  bytesToHex,
  hexToBytes,
  KECCAK256_NULL_S,
} from '@ethereumjs/util';
import { keccak_256 } from '@noble/hashes/sha3.js';
import { type EvmAccount, type Hex, type MeteredWorld, NATIVE_CODE, NO_ACCOUNT } from '../../../rules/port.ts';

const NATIVE_ACCOUNT: EvmAccount = {
  nonce: 1n,
  balance: 0n,
  codeHash: bytesToHex(keccak_256(hexToBytes(NATIVE_CODE))),
};

/** For one run. It has only the methods that the library calls. */
export function stateManagerOf(world: MeteredWorld): StateManagerInterface {
  const checkpoints: number[] = [];
  /** The values that slots had before this run, by address. It has all that were written. */
  const originals = new Map<Hex, Map<Hex, bigint>>();

  function original(address: Hex, slot: Hex): bigint {
    const ofAddress = originals.get(address) ?? new Map<Hex, bigint>();
    if (!ofAddress.has(slot)) originals.set(address, ofAddress.set(slot, world.slot(address, slot)));
    return ofAddress.get(slot)!;
  }

  const accountAt = (address: Hex): EvmAccount | null =>
    world.isNative(address) ? NATIVE_ACCOUNT : world.account(address);

  function put(address: Hex, account: EvmAccount | null): void {
    if (account?.codeHash !== NATIVE_ACCOUNT.codeHash || !world.isNative(address)) world.putAccount(address, account);
  }

  const manager = {
    getAccount(address: Address) {
      const account = accountAt(address.toString());
      return account
        ? new Account(account.nonce, account.balance, undefined, hexToBytes(account.codeHash ?? KECCAK256_NULL_S))
        : undefined;
    },
    putAccount(address: Address, account?: Account) {
      const hash = account && bytesToHex(account.codeHash);
      put(
        address.toString(),
        account
          ? { nonce: account.nonce, balance: account.balance, codeHash: hash === KECCAK256_NULL_S ? null : hash! }
          : null,
      );
    },
    modifyAccountFields(address: Address, { nonce, balance }: Partial<EvmAccount>) {
      const account = accountAt(address.toString()) ?? NO_ACCOUNT;
      put(address.toString(), { ...account, nonce: nonce ?? account.nonce, balance: balance ?? account.balance });
    },
    /** Only a contract of this run can be destroyed (EIP-6780), so all its slots are known. */
    deleteAccount(address: Address) {
      const at = address.toString();
      for (const slot of originals.get(at)?.keys() ?? []) world.putSlot(at, slot, 0n);
      world.putAccount(at, null);
    },
    getCode(address: Address) {
      const account = accountAt(address.toString());
      return account === NATIVE_ACCOUNT
        ? hexToBytes(NATIVE_CODE)
        : new Uint8Array(account?.codeHash ? world.code(account.codeHash) : []);
    },
    putCode(address: Address, code: Uint8Array) {
      const codeHash = bytesToHex(keccak_256(code));
      world.putCode(codeHash, code);
      world.putAccount(address.toString(), { ...(world.account(address.toString()) ?? NO_ACCOUNT), codeHash });
    },
    getStorage: (address: Address, slot: Uint8Array) =>
      bigIntToUnpaddedBytes(world.slot(address.toString(), bytesToHex(slot))),
    putStorage(address: Address, slot: Uint8Array, value: Uint8Array) {
      original(address.toString(), bytesToHex(slot));
      world.putSlot(address.toString(), bytesToHex(slot), bytesToBigInt(value));
    },
    /** Called for a new contract. An address without code has no slots. */
    clearStorage() {},
    originalStorageCache: {
      get: (address: Address, slot: Uint8Array) =>
        bigIntToUnpaddedBytes(original(address.toString(), bytesToHex(slot))),
    },
    checkpoint: () => void checkpoints.push(world.checkpoint()),
    commit: () => void checkpoints.pop(),
    revert: () => world.rollback(checkpoints.pop()!),
  };
  // The library awaits every result, so none has to be a promise.
  return manager as unknown as StateManagerInterface;
}
