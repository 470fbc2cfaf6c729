/**
 * Where subscriptions wait before they read an old block (docs/decisions/subscriptions.md). Each reader
 * keeps a decoded block in memory, so only a few may read at a time.
 */
import type { Height } from '../../../ledger/types/ids.ts';
import type { CallerId } from '../../../server/scheduling/caller.ts';
import { FairQueue } from '../../../server/scheduling/fair-queue.ts';

export interface BlockRead {
  readonly height: Height;
  readonly caller: CallerId;
  /** Takes the read out of the queue. */
  readonly signal: AbortSignal;
  /** All callers may be waiting for it, so it must not wait for the client. */
  read(): Promise<void>;
  /** Runs afterwards, and holds up only reads of the same caller. They thus keep their order under its rate limit. */
  throttle(): Promise<void>;
}

/** Resolves once the read is done, or has left the queue. */
export type CatchUpQueue = (read: BlockRead) => Promise<void>;

interface Waiter {
  readonly height: Height;
  readonly arrival: number;
  resume(lane: Lane | null): void;
}

/** The right to read. It goes to the waiter for which it returns the lowest rank. */
type Lane = (waiter: Waiter) => number;

/** Readers at the lowest height reach the others, and from then on share each decoded block with them. */
const lowest: Lane = waiter => waiter.height;
/** The earliest to arrive are served too, or a reader of the whole history would keep them waiting. */
const earliest: Lane = waiter => waiter.arrival;

function createLanes() {
  const free = [lowest, earliest, lowest, earliest];
  const byHeight = new FairQueue<Waiter>({ onDrop: waiter => waiter.resume(null) });
  let arrivals = 0;
  const waitForLane = ({ height, signal }: BlockRead): Promise<Lane | null> =>
    new Promise(resume => byHeight.push(height, { height, arrival: arrivals++, resume }, signal));

  return async (read: BlockRead, work: () => Promise<void>): Promise<void> => {
    const lane = read.signal.aborted ? null : (free.pop() ?? (await waitForLane(read)));
    if (lane === null) return;
    try {
      await work();
    } finally {
      if (byHeight.size === 0) free.push(lane);
      else byHeight.shiftLowest(lane)!.resume(lane);
    }
  };
}

/** A read needs a lane of its caller before it waits for a shared one, so that no caller can fill the shared queue. */
export function createCatchUpQueue(): CatchUpQueue {
  const shared = createLanes();
  const callers = new Map<CallerId, { readonly lanes: typeof shared; reads: number }>();
  return async read => {
    const own = callers.getOrInsertComputed(read.caller, () => ({ lanes: createLanes(), reads: 0 }));
    own.reads++;
    try {
      await own.lanes(read, () => shared(read, read.read).then(read.throttle));
    } finally {
      if (--own.reads === 0) callers.delete(read.caller);
    }
  };
}
