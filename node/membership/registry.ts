/** The nodes that the ledger lists. The state tree cannot be searched by prefix, so they are kept in memory. */
import type { Chain } from '../../ledger/chain.ts';
import { type NetworkNode, NODE_PREFIX, nodes } from '../../ledger/system/members/network-node.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import type { ListState } from '../storage/state-lister.ts';

/** Each new connection is told about all of them. */
const WATCHED_MAX = 1_000;
const PAGE = 1_000;

export interface Registry {
  /** Must be called while no block becomes final. */
  load(): Promise<void>;
  /** Takes the changes of a final block. Returns whether they concern nodes. */
  apply(changes: ReadonlyMap<string, unknown>): boolean;
  /** Up to {@link WATCHED_MAX} nodes, those of validators first. */
  watched(): ReadonlyMap<PublicKey, NetworkNode>;
}

export function createRegistry(chain: Pick<Chain, 'final'>, listState: ListState): Registry {
  const all = new Map<PublicKey, NetworkNode>();

  function read(path: string): void {
    const key = path.slice(NODE_PREFIX.length) as PublicKey;
    const node = nodes.get(chain.final.tree, key);
    if (node === null) all.delete(key);
    else all.set(key, node);
  }

  return {
    async load() {
      for (let after: string | null = null; ;) {
        const page = await listState(NODE_PREFIX, after, PAGE);
        for (const [path] of page) read(path);
        if (page.length < PAGE) return;
        after = page.at(-1)![0];
      }
    },
    apply(changes) {
      let isChanged = false;
      for (const path of changes.keys()) {
        if (!path.startsWith(NODE_PREFIX)) continue;
        read(path);
        isChanged = true;
      }
      return isChanged;
    },
    watched() {
      const rank = ([, { role }]: readonly [PublicKey, NetworkNode]): number => Number(role !== 'validator');
      return new Map([...all].sort((a, b) => rank(a) - rank(b)).slice(0, WATCHED_MAX));
    },
  };
}
