/** The words of four letters, and the counters that monitors read from them. */
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { prefixRange, recordsIn } from '../../rules/draft.ts';
import type { Namespace } from '../namespace/namespace.ts';

/** The release of ZooKeeper whose protocol this is, with its date. Clients choose features by it. */
const VERSION = '3.9.3-quorate, built on 2024-10-17 23:21 UTC';

export class Statistics {
  /** Packets. */
  received = 0;
  sent = 0;
  /** Requests that are not answered yet. */
  outstanding = 0;
  #latency = { count: 0, totalMs: 0, minMs: 0, maxMs: 0 };

  /** Counts a request. Call the result once it has ended. */
  begin(): () => void {
    const since = performance.now();
    this.received++;
    this.outstanding++;
    return () => {
      const ms = Math.round(performance.now() - since);
      const latency = this.#latency;
      this.outstanding--;
      latency.minMs = latency.count === 0 ? ms : Math.min(latency.minMs, ms);
      latency.maxMs = Math.max(latency.maxMs, ms);
      latency.totalMs += ms;
      latency.count++;
    };
  }

  latencyText(): string {
    const { count, totalMs, minMs, maxMs } = this.#latency;
    return `${minMs}/${(totalMs / Math.max(1, count)).toFixed(4)}/${maxMs}`;
  }
}

export function answerWord(word: string, namespace: Namespace, statistics: Statistics, sessions: number): string {
  const { replica, follower } = namespace;
  if (word === 'ruok') return 'imok';
  if (word === 'envi') return `Environment:\nzookeeper.version=${VERSION}\n`;
  if (word !== 'srvr') return `${word} is not executed because it is not in the whitelist.\n`;
  if (follower.trouble) return 'This ZooKeeper instance is not currently serving requests\n';
  // ZooKeeper counts the connection that asks, and the root twice.
  return [
    `Zookeeper version: ${VERSION}`,
    `Latency min/avg/max: ${statistics.latencyText()}`,
    `Received: ${statistics.received}`,
    `Sent: ${statistics.sent}`,
    `Connections: ${sessions + 1}`,
    `Outstanding: ${statistics.outstanding}`,
    `Zxid: 0x${replica.head.revision.toString(16)}`,
    'Mode: standalone',
    `Node count: ${recordsIn(replica.at(), prefixRange(utf8('/'))).length + 1}`,
    '',
  ].join('\n');
}
