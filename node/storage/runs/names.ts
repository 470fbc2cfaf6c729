import { BLOCK_TRANSACTIONS_MAX } from '../../../ledger/types/block.ts';
import { type Bytes, dataViewOf } from '../../../ledger/types/bytes.ts';
import { HASH_LENGTH } from '../../../ledger/types/ids.ts';
import { approximateOrder } from '../../../ledger/types/support/approximate-order.ts';
import type { TransactionPosition } from '../block-store.ts';
import { checkAt, ENTRY_BYTES, orderAt, positionAt, setEntry, type Tag } from './run.ts';

/** The last two bits of a tag. */
export const KIND = { id: 0, history: 1, past: 2 } as const;
const KIND_MASK = 3;

export const kindOf = (check: number): number => check & KIND_MASK;

/** Counts transactions as if all blocks were full. An index beyond that stands for the end of its block. */
export const numberOf = ({ height, index }: TransactionPosition): number =>
  height * BLOCK_TRANSACTIONS_MAX + Math.min(index, BLOCK_TRANSACTIONS_MAX);

export const positionOf = (number: number): TransactionPosition => ({
  height: Math.floor(number / BLOCK_TRANSACTIONS_MAX),
  index: number % BLOCK_TRANSACTIONS_MAX,
});

/** The concatenated digests of names of one kind, and the position of each. */
export interface Names {
  readonly kind: number;
  readonly digests: Bytes;
  readonly positions: readonly number[];
}

const checkOf = (digests: DataView, at: number, kind: number): number =>
  ((digests.getUint32(at + 4) & ~KIND_MASK) | kind) >>> 0;

export function tagOf(digest: Bytes, kind: number): Tag {
  const view = new DataView(digest.slice().buffer);
  return { order: view.getUint32(0), check: checkOf(view, 0, kind) };
}

/** Returns the distinct entries of names, in the order of a run. */
export function entriesOf(all: readonly Names[]): DataView {
  const count = all.reduce((sum, { positions }) => sum + positions.length, 0);
  const unsorted = new DataView(new ArrayBuffer(ENTRY_BYTES * count));
  let end = 0;
  for (const { kind, digests, positions } of all) {
    const view = dataViewOf(digests);
    for (let i = 0; i < positions.length; i++, end += ENTRY_BYTES)
      setEntry(unsorted, end, view.getUint32(HASH_LENGTH * i), checkOf(view, HASH_LENGTH * i, kind), positions[i]!);
  }
  const sorted = new DataView(new ArrayBuffer(end));
  end = 0;
  for (const at of orderOf(unsorted, count)) {
    setEntry(sorted, end, orderAt(unsorted, at), checkAt(unsorted, at), positionAt(unsorted, at));
    if (end === 0 || !repeats(sorted, end)) end += ENTRY_BYTES;
  }
  return new DataView(sorted.buffer, 0, end);
}

const repeats = (entries: DataView, at: number): boolean =>
  orderAt(entries, at - ENTRY_BYTES) === orderAt(entries, at) &&
  checkAt(entries, at - ENTRY_BYTES) === checkAt(entries, at) &&
  positionAt(entries, at - ENTRY_BYTES) === positionAt(entries, at);

/** Returns the starts of the entries in the order of a run. */
function orderOf(entries: DataView, count: number): number[] {
  const leading = new Uint16Array(count);
  for (let i = 0; i < count; i++) leading[i] = entries.getUint16(ENTRY_BYTES * i);
  // The built-in sort is fast for what is nearly in order.
  return approximateOrder(leading)
    .map(index => ENTRY_BYTES * index)
    .sort((a, b) => orderAt(entries, a) - orderAt(entries, b) || positionAt(entries, a) - positionAt(entries, b));
}
