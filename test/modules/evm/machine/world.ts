/** Runs code on a state of its own, without a ledger around it. */

import { loadInterpreter, machine } from '#evm';
import { keccak256 } from '../../../../ledger/crypto/keccak.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { runToCompletion } from '../../../../ledger/types/support/coroutine.ts';
import { bytesOf, hexOf, ZERO_ADDRESS } from '../../../../modules/evm/rules/addresses.ts';
import { execute } from '../../../../modules/evm/rules/execute.ts';
import { wordOf } from '../../../../modules/evm/rules/native/abi.ts';
import type { EvmAccount, Hex, Message, RunOptions, World } from '../../../../modules/evm/rules/port.ts';
import { NO_ACCOUNT } from '../../../../modules/evm/rules/port.ts';
import { LedgerWorld } from '../../../../modules/evm/rules/world.ts';

await loadInterpreter();

export const SENDER = `0x${'5e'.repeat(20)}` as const;
/** More than any run needs, so that its gas is Ethereum's. */
export const ENDLESS_WEIGHT = 2 ** 50;

export const ENVIRONMENT = {
  fork: 'osaka',
  chainId: 1337,
  number: 1n,
  timestamp: 2_000_000_000n,
  gasLimit: 100_000_000n,
  gasPrice: 0n,
  baseFee: 0n,
  coinbase: ZERO_ADDRESS,
  prevRandao: 0n,
  codeBytesMax: 24_576,
  blockHash: () => 0n,
} as const;

export const number = (value: bigint | number, bytes = 32) =>
  bytes === 0 ? '' : value.toString(16).padStart(2 * bytes, '0');

/** As in a genesis of Ethereum. */
export type Accounts = Record<
  string,
  { nonce?: number; balance?: number; code?: string; storage?: Record<string, string> }
>;

export const messageTo = (to: Hex | null, data: Hex = '0x', gasLimit = 2 ** 24): Message => ({
  from: SENDER,
  to,
  data: bytesOf(data),
  value: 0n,
  gasLimit,
  accessList: [],
});

/** `state` has only what is written afterwards. */
export function worldWith(accounts: Accounts = {}) {
  const base = new Overlay({ get: () => null });
  const before = new LedgerWorld({} as never, base);
  for (const [address, { nonce = 1, balance = 0, code = '0x', storage = {} }] of Object.entries(accounts)) {
    const codeHash = code === '0x' ? null : hexOf(keccak256(bytesOf(code as Hex)));
    if (codeHash !== null) before.putCode(codeHash, bytesOf(code as Hex));
    before.putAccount(address as Hex, { nonce: BigInt(nonce), balance: BigInt(balance), codeHash });
    for (const [slot, value] of Object.entries(storage))
      before.putSlot(address as Hex, wordOf(slot as Hex), BigInt(value));
  }
  const state = new Overlay({ get: key => base.get(key) });
  return { base, state, world: new LedgerWorld({ state, rulesVersion: 6 } as never, state) };
}

/** As on Ethereum, and for the library, balances are in the records of accounts. */
function withOwnEther(world: World): World {
  const balance = (address: Hex) => world.account(address)?.balance ?? 0n;
  const put = (address: Hex, account: EvmAccount) =>
    world.putAccount(address, account.nonce || account.balance || account.codeHash ? account : null);
  const add = (address: Hex, amount: bigint) =>
    put(address, { ...(world.account(address) ?? NO_ACCOUNT), balance: balance(address) + amount });
  const own: Partial<World> = {
    balance,
    putAccount: (address, account) => put(address, { ...(account ?? NO_ACCOUNT), balance: balance(address) }),
    burn: address => add(address, -balance(address)),
    pay(from, to, amount) {
      add(from, -amount);
      add(to, amount);
      return null;
    },
  };
  return new Proxy(world, { get: (_, name: keyof World) => own[name] ?? world[name].bind(world) });
}

export const runOn = (
  world: World,
  message: Message,
  options: Omit<RunOptions, 'freeWeight'>,
  environment = ENVIRONMENT,
) =>
  runToCompletion(machine.run(withOwnEther(world), environment, message, { freeWeight: ENDLESS_WEIGHT, ...options }));

/** Runs a message with the limits and weights of a transaction. */
export function transactOn(state: Overlay, message: Message, rulesVersion = 7) {
  state.meter.startTransaction();
  state.meter.startOperations(120_000, 250_000);
  return runToCompletion(execute({ state, chainId: '1', height: 1, time: 1, rulesVersion } as never, message));
}
