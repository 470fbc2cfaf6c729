/** Finds the contract to which a proxy passes its calls. */
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import type { StateVersion } from '../../../node/module.ts';
import { hexOf, ZERO_HASH } from '../../evm/rules/addresses.ts';
import type { Hex } from '../../evm/rules/port.ts';
import { codes, evmAccounts, slots } from '../../evm/rules/state.ts';

/** EIP-1967. */
const IMPLEMENTATION_SLOT = '0x360894a13ba1a3210667c828492db98dca3e2076cc3735a920a3ca505d382bbc';
const BEACON_SLOT = '0xa3f0ad74e5423aebfd80d3ef4346578335a9a72aeaee59ff6cb3582b35133d50';
/** The selector of a beacon's `implementation()`. */
const IMPLEMENTATION = '0x5c60da1b';
/** EIP-1167. Arguments may follow the code. */
const CLONE = /^0x363d3d373d3d3d363d73([\da-f]{40})5af43d82803e903d91602b57fd5bf3/;
/** A Safe's proxy is short, answers `masterCopy()` itself, and has that address in slot 0. */
const MASTER_COPY = /a619486e/;
const SAFE_PROXY_BYTES_MAX = 512;
/** A clone of a proxy takes two. */
const STEPS_MAX = 3;

/** Runs a function without arguments, and returns its result as a number. */
export type ReadWord = (contract: Hex, selector: Hex) => Coroutine<bigint | null>;

export const addressIn = (word: bigint | null): Hex | null =>
  word && word >> 160n === 0n ? `0x${word.toString(16).padStart(40, '0')}` : null;

/** Whichever code runs, the storage is that of `proxy`. */
function* nextOf(state: StateVersion, proxy: Hex, running: Hex, readWord: ReadWord): Coroutine<Hex | null> {
  const code = codes.get(state, evmAccounts.get(state, running)!.codeHash!)!;
  const start = hexOf(code.subarray(0, SAFE_PROXY_BYTES_MAX));
  const cloned = CLONE.exec(start)?.[1];
  if (cloned !== undefined) return `0x${cloned}`;
  const slot = (key: Hex): Hex | null => addressIn(slots.get(state, proxy, key));
  if (code.length <= SAFE_PROXY_BYTES_MAX && MASTER_COPY.test(start)) return slot(ZERO_HASH);
  const beacon = slot(BEACON_SLOT);
  return slot(IMPLEMENTATION_SLOT) ?? (beacon && addressIn(yield* readWord(beacon, IMPLEMENTATION)));
}

/** The contracts whose code a call of `address` runs, beginning with itself. Empty if it has no code. */
export function* delegatesOf(state: StateVersion, address: Hex, readWord: ReadWord): Coroutine<Hex[]> {
  const found: Hex[] = [];
  let next: Hex | null = address;
  while (next !== null && !found.includes(next) && evmAccounts.get(state, next)?.codeHash) {
    found.push(next);
    next = found.length > STEPS_MAX ? null : yield* nextOf(state, address, next, readWord);
    yield;
  }
  return found;
}
