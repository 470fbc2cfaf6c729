/** Measures the ledger's work to replay blocks, in this process, without network and disk writes. */

import { MODULE_APIS } from '../../app/api.ts';
import { MODULES } from '../../app/rules.ts';
import { engines } from '../../consensus/registry.ts';
import { createChain } from '../../ledger/chain.ts';
import { genesisBlock } from '../../ledger/genesis/block.ts';
import { type Genesis, genesisId, rulesOf } from '../../ledger/genesis/genesis.ts';
import { decode } from '../../ledger/types/codec.ts';
import { runToCompletion } from '../../ledger/types/support/coroutine.ts';
import { loadHome } from '../../node/home/home.ts';
import { indexesOf } from '../../node/rpc/module-api.ts';
import { openStore } from '../../node/storage/store.ts';
import { validateCertifiedBlock } from '../../node/sync/block-import.ts';
import { certifiedBlockBytes, expectedCertifiedBlock } from '../../node/sync/messages.ts';

/**
 * Returns the highest rate, in transactions per second, at which a node can catch up. Decodes, validates and executes
 * all blocks of the stopped node in `home`, in the format in which peers send them, on one thread. The first `warmUp`
 * transactions do not count, because code is slow until it is compiled.
 */
export async function executionLimit(
  genesis: Genesis,
  home: string,
  warmUp: number,
  onProgress: (done: number) => void,
): Promise<number> {
  const store = await openStore(loadHome(home, process.env).dataDirectory, {
    genesisId: genesisId(genesis),
    indexes: indexesOf(MODULE_APIS),
    failed: error => {
      throw error;
    },
  });
  try {
    const rule = engines.get(genesis.consensus.engine)!.spec.certificate;
    const chain = createChain(rulesOf(genesis, MODULES), genesisBlock(genesis).state);
    let transactions = 0;
    let measured = 0;
    let spentMs = 0;
    for (let height = 1; height <= store.final!.height; height++) {
      const frame = certifiedBlockBytes(store.blockBytes(height)!, store.certificate(height));
      const next = expectedCertifiedBlock(header => header.height === height);
      const start = performance.now();
      const decoded = decode(next, frame);
      if (!decoded.ok) throw new Error(`block ${height} does not decode: ${decoded.error.reason}`);
      const validated = runToCompletion(validateCertifiedBlock(chain, rule, decoded.value));
      if (validated.verdict !== 'ok') throw new Error(`block ${height} is ${validated.verdict}`);
      chain.adopt(validated.id, height);
      const elapsedMs = performance.now() - start;
      const { length } = decoded.value.block.transactions;
      if (transactions >= warmUp) {
        measured += length;
        spentMs += elapsedMs;
      }
      transactions += length;
      onProgress(transactions);
    }
    return measured / (spentMs / 1_000);
  } finally {
    await store.close();
  }
}
