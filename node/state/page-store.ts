/**
 * Keeps the pages of the state tree in swap space. Long entries go into segments beside their page, so that access to
 * one key does not read and write hundreds of other values (docs/decisions/state.md; Lu et al., WiscKey, 2016, §3.2).
 * Later versions of a page go on using the segments.
 */
import { ENTRY_BYTES, type Entry } from '../../ledger/state/change.ts';
import { headOf, joinedLeaf, type LeafEntry, loadEntry, type StoredEntry } from '../../ledger/state/leaf.ts';
import type { BranchContent } from '../../ledger/state/node.ts';
import { type Piece, unflattenBranch } from '../../ledger/state/paging.ts';
import { type DiskEvents, LENGTH_BYTES, readAndReport, type Swap, type SwapPointer } from './swap.ts';

/** Copying shorter entries with their page takes less time than having an object for each. */
const LONG_ENTRY_BYTES = 512;
/**
 * A segment takes some 170 bytes of memory, which no setting limits. Entries that fill none stay in their page, if any.
 */
export const SEGMENT_BYTES = 16 * 1024;
/** A page that needs no more than this share of a segment takes its entries out of it. */
const SEGMENT_SHARE_MIN = 1 / 2;
/** Each takes a write of its own, and starting thousands would block the event loop. */
const WRITE_SEGMENTS = 128;
/** Segments are written once this much is gathered. The swap space keeps a buffer of the size of its largest write. */
const WRITE_BYTES = WRITE_SEGMENTS * SEGMENT_BYTES;

/**
 * Begins the string that stands before the entries of a list, as no branch or leaf does. Two bytes follow for each
 * entry: 0 if it is in the page, and otherwise the number of its segment, from 1.
 */
const LIST_PREFIX = '\0';

/** A reference is the path and the value digest of an entry, and its {@link SwapPointer} within the segment. */
const OFFSET_AT = ENTRY_BYTES;
const BYTES_AT = OFFSET_AT + 4;
const CHECKSUM_AT = BYTES_AT + 4;
const referenceBuffer = Buffer.alloc(CHECKSUM_AT + 4);

const uint16At = (text: string, at: number): number => (text.charCodeAt(at) << 8) | text.charCodeAt(at + 1);
const uint32At = (text: string, at: number): number => uint16At(text, at) * 2 ** 16 + uint16At(text, at + 2);

interface Segment {
  readonly pointer: SwapPointer;
  readonly read: Swap['read'];
}

export interface StoredPage {
  readonly pointer: SwapPointer;
  readonly segments: readonly Segment[];
}

export interface PageStore {
  /** Number of pages whose space is not freed yet. That happens after the garbage collector has found them. */
  readonly size: number;
  /**
   * Replaces long entries in the given lists by stored ones, and so in all versions of the tree. One call at a time.
   */
  write(pages: readonly (readonly Piece[])[]): Promise<StoredPage[]>;
  /** The same for lists that are in no page, also with entries that fill no segment. Not during another call. */
  storeLong(lists: readonly LeafEntry[][]): Promise<void>;
  read(page: StoredPage): BranchContent;
}

class SegmentEntry implements StoredEntry {
  readonly head: string;
  readonly segment: Segment;

  constructor(reference: string, segment: Segment) {
    this.head = reference;
    this.segment = segment;
  }

  get length(): number {
    return uint32At(this.head, BYTES_AT) - LENGTH_BYTES;
  }

  read(): Entry {
    const { head, segment } = this;
    const offset = segment.pointer.offset + uint32At(head, OFFSET_AT);
    return segment.read({ offset, bytes: uint32At(head, BYTES_AT), checksum: uint32At(head, CHECKSUM_AT) })[0]!;
  }
}

/** Made from bytes, because a slice of `entry` would keep all of it in memory. */
function referenceTo(entry: Entry, { offset, bytes, checksum }: SwapPointer, segment: Segment): string {
  referenceBuffer.write(entry, 0, ENTRY_BYTES, 'latin1');
  referenceBuffer.writeUInt32BE(offset - segment.pointer.offset, OFFSET_AT);
  referenceBuffer.writeUInt32BE(bytes, BYTES_AT);
  referenceBuffer.writeUInt32BE(checksum, CHECKSUM_AT);
  return referenceBuffer.toString('latin1');
}

type Place = readonly [list: LeafEntry[], index: number];

const isLong = ({ length }: LeafEntry): boolean => length >= LONG_ENTRY_BYTES;

const listsOf = (page: readonly Piece[]): LeafEntry[][] => page.filter(piece => typeof piece !== 'string');

/** Returns the segments that a page keeps, with their numbers. */
function keptSegments(page: readonly Piece[]): Map<Segment, number> {
  const usedBytes = new Map<Segment, number>();
  for (const list of listsOf(page))
    for (const entry of list)
      if (entry instanceof SegmentEntry)
        usedBytes.set(entry.segment, (usedBytes.get(entry.segment) ?? 0) + entry.length);
  const kept = new Map<Segment, number>();
  for (const [segment, bytes] of usedBytes)
    if (bytes >= SEGMENT_SHARE_MIN * segment.pointer.bytes) kept.set(segment, kept.size + 1);
  return kept;
}

const segmentNumber = (entry: LeafEntry, kept: ReadonlyMap<Segment, number>): number =>
  entry instanceof SegmentEntry ? (kept.get(entry.segment) ?? 0) : 0;

/** Returns the places of the entries for each new segment of a page, and of the long ones that fill none. */
function planSegments(page: readonly Piece[]): { readonly full: Place[][]; readonly rest: Place[] } {
  const kept = keptSegments(page);
  const full: Place[][] = [];
  let places: Place[] = [];
  let bytes = 0;
  for (const list of listsOf(page))
    list.forEach((entry, index) => {
      if (segmentNumber(entry, kept) > 0 || !isLong(entry)) return;
      // By itself, or a short neighbour could keep megabytes from being freed.
      if (entry.length >= SEGMENT_BYTES) {
        full.push([[list, index]]);
        return;
      }
      places.push([list, index]);
      bytes += entry.length;
      if (bytes < SEGMENT_BYTES) return;
      full.push(places);
      places = [];
      bytes = 0;
    });
  return { full, rest: places };
}

function encodeList(list: readonly LeafEntry[], kept: ReadonlyMap<Segment, number>): string[] {
  const strings = [LIST_PREFIX];
  for (const entry of list) {
    const number = segmentNumber(entry, kept);
    strings[0] += String.fromCharCode(number >>> 8, number & 0xff);
    strings.push(number > 0 ? headOf(entry) : loadEntry(entry));
  }
  return strings;
}

function encodePage(page: readonly Piece[], kept: ReadonlyMap<Segment, number>): string[] {
  const strings: string[] = [];
  for (const piece of page)
    if (typeof piece === 'string') strings.push(piece);
    else if (piece.some(isLong)) strings.push(...encodeList(piece, kept));
    else strings.push(joinedLeaf(piece));
  return strings;
}

function decodePage(strings: readonly string[], segments: readonly Segment[]): Piece[] {
  const page: Piece[] = [];
  for (let next = 0; next < strings.length; ) {
    const first = strings[next++]!;
    if (!first.startsWith(LIST_PREFIX)) {
      page.push(first);
      continue;
    }
    // Allocated with its final length: an array that grows gets a capacity of at least 17.
    const list = new Array<LeafEntry>((first.length - LIST_PREFIX.length) / 2);
    for (let i = 0; i < list.length; i++) {
      const number = uint16At(first, LIST_PREFIX.length + 2 * i);
      const text = strings[next++]!;
      list[i] = number > 0 ? new SegmentEntry(text, segments[number - 1]!) : text;
    }
    page.push(list);
  }
  return page;
}

export function createPageStore(swap: Swap, events: DiskEvents): PageStore {
  const pagePointers = new Set<SwapPointer>();
  // The garbage collector knows what no version of the tree can reach; reference counts would be easy to get wrong.
  const registry = new FinalizationRegistry<SwapPointer>(pointer => {
    pagePointers.delete(pointer);
    swap.free(pointer);
  });

  const read: Swap['read'] = pointer => readAndReport(events, () => swap.read(pointer));

  async function writeSegments(planned: readonly (readonly Place[])[]): Promise<void> {
    const entries = planned.map(places => places.map(([list, index]) => loadEntry(list[index]!)));
    for (const [i, { pointer, parts }] of (await swap.writeDivisible(entries)).entries()) {
      const segment = { pointer, read };
      registry.register(segment, pointer);
      for (const [j, [list, index]] of planned[i]!.entries())
        list[index] = new SegmentEntry(referenceTo(entries[i]![j]!, parts[j]!, segment), segment);
    }
  }

  async function writeInBatches(planned: readonly Place[][]): Promise<void> {
    const gathered: Place[][] = [];
    let bytes = 0;
    for (const places of planned) {
      gathered.push(places);
      for (const [list, index] of places) bytes += list[index]!.length;
      if (bytes < WRITE_BYTES && gathered.length < WRITE_SEGMENTS) continue;
      await writeSegments(gathered.splice(0));
      bytes = 0;
    }
    if (gathered.length > 0) await writeSegments(gathered);
  }

  return {
    get size() {
      return pagePointers.size;
    },
    storeLong(lists) {
      const plans = lists.map(list => planSegments([list]));
      return writeInBatches(plans.flatMap(({ full, rest }) => (rest.length > 0 ? [...full, rest] : full)));
    },
    async write(pages) {
      await writeInBatches(pages.flatMap(page => planSegments(page).full));
      // The lists refer to the new segments by now.
      const kept = pages.map(keptSegments);
      const pointers = await swap.write(pages.map((page, i) => encodePage(page, kept[i]!)));
      return pointers.map((pointer, i) => {
        const page = { pointer, segments: [...kept[i]!.keys()] };
        pagePointers.add(pointer);
        registry.register(page, pointer);
        return page;
      });
    },
    read: ({ pointer, segments }) =>
      readAndReport(events, () => unflattenBranch(decodePage(swap.read(pointer), segments))),
  };
}
