/** Writes final blocks straight into the data of a stopped node, for chains that would take too long to agree on. */

import { join } from 'node:path';
import { publicKeyOf, sign } from '#crypto';
import { NODE_MODULES } from '../../app/node.ts';
import { MODULES } from '../../app/rules.ts';
import { sourceOf } from '../../ledger/build.ts';
import type { Chain } from '../../ledger/chain.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, type Certificate, votePayload } from '../../ledger/types/certificate.ts';
import type { IdentifiedHeader } from '../../ledger/types/header.ts';
import type { Height, Millis } from '../../ledger/types/ids.ts';
import type { IdentifiedTransaction } from '../../ledger/types/transaction.ts';
import { withStore } from '../../node/audit/stopped-node.ts';
import { loadHome } from '../../node/home/home.ts';
import { resumeChain } from '../../node/state/resume.ts';
import type { Store } from '../../node/storage/store.ts';
import { loadKey } from '../../server/key-file.ts';

/** Opens the chain and the store of the stopped node in `home` for `use`. */
export function withChain<T>(home: string, use: (chain: Chain, store: Store) => Promise<T>): Promise<T> {
  const opened = loadHome(home, {});
  return withStore(opened, NODE_MODULES, async (store, cache) =>
    use(await resumeChain(opened.genesis, MODULES, store, cache, () => {}), store),
  );
}

/** Gives the first of a new network's validators the blocks 1 to `count`. */
export function writeBlocks(
  nodes: readonly { readonly home: string }[],
  count: number,
  contentOf: (height: Height, parentTime: Millis) => { time: Millis; transactions: IdentifiedTransaction[] },
): Promise<void> {
  const certify = certifier(nodes.map(each => each.home));
  return withChain(nodes[0]!.home, async (chain, store) => {
    for (let height = 1; height <= count; height++) {
      const { id: parent, header, validators } = chain.final;
      const { time, transactions } = contentOf(height, header.time);
      const proposer = validators[height % validators.length]!.key;
      const { block } = chain.build(sourceOf(transactions), { parent, time, proposer, seal: header.seal })!;
      await store.commit({ ...chain.adopt(block.id, height)[0]!, certificate: certify(block) });
    }
  });
}

/** Returns a function that certifies a block with the least quorum of validators. `homes` are those of all of them. */
export function certifier(homes: readonly string[]): (block: IdentifiedHeader) => Certificate {
  const { tag, phase, quorum } = BYZANTINE_COMMIT;
  const signers = homes
    .map(home => loadKey(join(home, 'keys', 'validator.key')))
    .toSorted((a, b) => compareText(publicKeyOf(a), publicKeyOf(b)))
    .slice(0, quorum(homes.length));
  return ({ id, header: { chainId, height } }) => {
    const payload = votePayload(tag, chainId, height, 0, id);
    const signatures = signers.map((key, index) => ({ index, signature: sign(key, payload) }));
    return { height, block: id, view: 0, phase, signatures };
  };
}
