/** Gives the nodes behind a peer proxy slow or long lines. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Link } from './peer-proxy.ts';

export interface Line {
  /** Time that data takes from one node to another. 0 adds none. */
  readonly delayMs?: number;
  /** What a node can send in a second to all others together. 0 is unlimited. */
  readonly megabits?: number;
}

export const bytesPerSecond = (megabits: number): number => (megabits * 1e6) / 8;

/**
 * Returns the `forward` function for a peer proxy. All connections of a node share one queue without a limit, as behind
 * a router with a large buffer. No data is lost.
 */
export function slowLines({ delayMs = 0, megabits = 0 }: Line): (link: Link) => void {
  /** For each node, when it will have sent all that it has queued, and the delivery of the last of that. */
  const queues = new Map<number, { readonly sentAt: number; readonly delivered: Promise<unknown> }>();
  return ({ input, output, sender }) => {
    input.on('data', (bytes: Buffer) => {
      const before = queues.get(sender);
      const sendingMs = megabits === 0 ? 0 : (1_000 * bytes.length) / bytesPerSecond(megabits);
      const sentAt = Math.max(before?.sentAt ?? 0, performance.now()) + sendingMs;
      const due = sleep(Math.max(1, sentAt + delayMs - performance.now()), null, { ref: false });
      // Timers of different durations may fire out of order.
      const delivered = Promise.all([before?.delivered, due]).then(() => output.write(bytes));
      queues.set(sender, { sentAt, delivered });
    });
  };
}
