/** Gives up old history, and frees the space of what this gateway or a client has compacted. */
import { compact, isSweepable } from '../../rules/compact.ts';
import { QUOTA_BYTES } from '../../rules/store.ts';
import type { Namespace } from './namespace.ts';

/** Rarely, because a gateway that is loading the namespace has to begin again after a sweep. */
const INTERVAL_MS = 30_000;

async function compactOnce(namespace: Namespace, keptRevisions: number): Promise<void> {
  const { revision, compacted, bytes } = namespace.replica.head;
  const kept = Math.min(keptRevisions, bytes > 0.75 * QUOTA_BYTES ? (revision - compacted) >>> 1 : revision);
  // Compact in steps of a tenth, not at each new revision: watches that resume must find theirs.
  if (revision - kept > compacted + kept / 10) await namespace.send(compact, { revision: revision - kept });
  for (let swept = -1; swept < namespace.replica.head.swept;) {
    const { replica, follower } = namespace;
    const [first, second] = replica.historyFrom(0);
    // The last entry is that of the sweep before.
    if (second === undefined || !isSweepable(first!, replica.head, follower.now())) return;
    swept = replica.head.swept;
    await namespace.send(compact, { revision: null });
  }
}

export function compactRegularly(namespace: Namespace, keptRevisions: number): void {
  namespace.every(INTERVAL_MS, () => (namespace.mayWrite() ? compactOnce(namespace, keptRevisions) : undefined));
}
