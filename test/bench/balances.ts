/** Generates a state of token balances, and updates to it. */
import { below, rng } from '../../consensus/rng.ts';
import { holdings } from '../../ledger/system/tokens/token.ts';
import type { Address } from '../../ledger/types/address.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { canonicalText } from '../../ledger/types/support/interned.ts';

const random = rng(1n);
/** The last entry that the tokens module wrote to {@link recorder}. */
let entry: readonly [key: string, value: Bytes];
const recorder = {
  get: () => null,
  set(key: string, value: Bytes | null) {
    // Joining the parts of a key is not the tree's work. A node has done that when it executed the block.
    entry = [canonicalText(key), value!];
  },
};

/**
 * Returns the state entry of an account with a random balance, encoded by the tokens module. Addresses have the real
 * length. A value that is shorter than `valueBytes` is padded.
 */
function entryOf(account: number, valueBytes: number): readonly [key: string, value: Bytes] {
  const address = `qr1${account.toString(32).padStart(61, 'z')}` as Address;
  holdings.set(
    recorder,
    { amount: BigInt(below(random, 2 ** 32)) << 8n, frozen: false, setAside: 0n, staked: 0n },
    'QRT',
    address,
  );
  const [key, value] = entry;
  return value.length < valueBytes ? [key, Buffer.concat([value], valueBytes)] : entry;
}

export function* balances(keys: number, valueBytes = 0): Generator<readonly [key: string, value: Bytes]> {
  for (let i = 0; i < keys; i++) yield entryOf(i, valueBytes);
}

/** Returns the writes of a block that changes `updates` random keys out of `keys`. */
export function changedBalances(keys: number, updates: number, valueBytes = 0): ReadonlyMap<string, Bytes> {
  const writes = new Map<string, Bytes>();
  while (writes.size < updates) writes.set(...entryOf(below(random, keys), valueBytes));
  return writes;
}
