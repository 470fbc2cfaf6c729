/**
 * Allocates ranges of a file by best fit, and merges free neighbours at once (Wilson et al., Dynamic Storage
 * Allocation: A Survey and Critical Review, 1995, §3.4). Slots of fixed sizes would not do: the pages of a state all
 * grow together, and would leave a full set of unused slots behind in every size.
 */
import { lowerBound } from '../../ledger/types/support/lower-bound.ts';

/** Offsets and lengths are in bytes. */
export interface ExtentAllocator {
  /** The end of the highest range that was ever allocated. */
  readonly size: number;
  /** Returns the offset of an unused range. */
  allocate(length: number): number;
  /** Must be called at most once for a range, with the length for which it was allocated. */
  free(offset: number, length: number): void;
}

/** Lengths are rounded up to a multiple of this, so that there are few different ones and no tiny gaps. */
const UNIT_BYTES = 1_024;

const roundUp = (length: number): number => Math.max(1, Math.ceil(length / UNIT_BYTES)) * UNIT_BYTES;

export function createExtentAllocator(): ExtentAllocator {
  const gapEnds = new Map<number, number>();
  const gapStarts = new Map<number, number>();
  /** The starts of the gaps of each length, the shortest first. No bin is empty. */
  const bins: { readonly length: number; readonly starts: Set<number> }[] = [];
  let size = 0;

  const binIndex = (length: number): number => lowerBound(bins.length, at => bins[at]!.length < length);

  function addGap(start: number, end: number): void {
    gapEnds.set(start, end);
    gapStarts.set(end, start);
    const length = end - start;
    const at = binIndex(length);
    if (bins[at]?.length === length) bins[at].starts.add(start);
    else bins.splice(at, 0, { length, starts: new Set([start]) });
  }

  /** Removes the gap that begins at `start` and returns its end; returns `start` if there is none. */
  function takeGap(start: number): number {
    const end = gapEnds.get(start);
    if (end === undefined) return start;
    gapEnds.delete(start);
    gapStarts.delete(end);
    const at = binIndex(end - start);
    const { starts } = bins[at]!;
    starts.delete(start);
    if (starts.size === 0) bins.splice(at, 1);
    return end;
  }

  return {
    get size() {
      return size;
    },
    allocate(length) {
      const [bestFit] = bins[binIndex(length)]?.starts ?? [];
      // If no gap is long enough, the one at the end of the file is extended.
      const start = bestFit ?? gapStarts.get(size) ?? size;
      const end = start + roundUp(length);
      const gapEnd = takeGap(start);
      if (end < gapEnd) addGap(end, gapEnd);
      size = Math.max(size, end);
      return start;
    },
    free(offset, length) {
      const start = gapStarts.get(offset) ?? offset;
      takeGap(start);
      addGap(start, takeGap(offset + roundUp(length)));
    },
  };
}
