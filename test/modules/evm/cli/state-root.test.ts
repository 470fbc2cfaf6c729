import { createMPT } from '@ethereumjs/mpt';
import { RLP } from '@ethereumjs/rlp';
import { expect, it } from 'vitest';
import { storageRootOf } from '../../../../modules/evm/cli/import/state-root.ts';
import { slotOf } from '../../../../modules/evm/cli/import/storage.ts';
import { bytesOf, hexOf } from '../../../../modules/evm/rules/addresses.ts';
import { wordOf } from '../../../../modules/evm/rules/native/abi.ts';

const upTo = (count: number) => Array.from({ length: count }, (_, i) => BigInt(i));

it.each([
  ['no slot', []],
  ['one slot', [0n]],
  ['branches and extensions', upTo(300)],
  // Their hashes begin with the same eight digits, so their leaves are short enough to stand in their parent.
  ['short nodes', [40364n, 105566n]],
])('computes the root that a trie has: %s', async (_, keys) => {
  const valueAt = (key: bigint) => (key < 300n ? (key + 1n) ** (key % 31n) : 1n);
  const trie = await createMPT({ useKeyHashing: true });
  for (const key of keys) await trie.put(bytesOf(wordOf(key)), RLP.encode(valueAt(key)));
  const slots = keys.map(key => slotOf(key.toString(16), valueAt(key).toString(16)));
  expect(storageRootOf(slots, () => {})).toBe(hexOf(trie.root()));
});
