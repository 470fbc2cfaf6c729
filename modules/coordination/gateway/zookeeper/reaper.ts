/** Deletes containers that have become empty, and nodes whose time to live is over. */
import { prefixRange, recordsIn } from '../../rules/draft.ts';
import { multi } from '../../rules/multi.ts';
import { isSpent, nodeAt, pathOf } from '../../rules/tree.ts';
import type { Backend } from '../namespace/gateway.ts';
import { recordOf } from '../namespace/replica.ts';

const INTERVAL_MS = 5_000;
const NODES_AT_ONCE = 1_000;
const DETAILS = prefixRange(Uint8Array.of(0));

export function reapRegularly({ namespace, keeper }: Backend): void {
  /** The nodes that have changed, and those that wait for their time. */
  const candidates = new Set<string>();
  function considerAll(): void {
    for (const { key } of recordsIn(namespace.replica.at(), DETAILS)) candidates.add(pathOf(key));
  }
  considerAll();
  namespace.follower.on('load', considerAll).on('changes', entries => {
    for (const record of entries.map(recordOf)) if (record?.key[0] === 0) candidates.add(pathOf(record.key));
  });
  namespace.every(INTERVAL_MS, async () => {
    const view = namespace.replica.at();
    const time = namespace.follower.now();
    const spent: string[] = [];
    for (const path of candidates) {
      const node = nodeAt(view, path);
      if (node !== null && isSpent(node, time)) spent.push(path);
      else if (node === null || node.ttlMs === null) candidates.delete(path);
    }
    const nobody = { session: null, keeper: keeper.id, identities: [] };
    await Promise.all(
      spent.slice(0, NODES_AT_ONCE).map(path => namespace.send(multi, { ...nobody, steps: [{ type: 'reap', path }] })),
    );
  });
}
