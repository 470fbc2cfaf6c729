import { ABSENT, BRANCH_HEAD, ENTRY_BYTES, isBranch } from '../../ledger/state/node.ts';
import { HEX_DIGITS } from '../../ledger/state/path.ts';
import type { Tree } from '../../ledger/state/tree.ts';

/** Returns the number of bytes hashed for each node of `after` that differs from `before`. */
export function rehashedBytes(before: Tree, after: Tree, prefix = ''): number[] {
  const node = after.nodeAt(prefix);
  if (!isBranch(node)) return [1 + ENTRY_BYTES * node.size];
  const old = before.nodeAt(prefix);
  const changed = HEX_DIGITS.filter(
    (_, slot) => node.digests[slot] !== ABSENT && !(isBranch(old) && old.digests[slot] === node.digests[slot]),
  );
  const below = changed.flatMap(digit => rehashedBytes(before, after, prefix + digit));
  return [BRANCH_HEAD + node.digests.join('').length, ...below];
}
