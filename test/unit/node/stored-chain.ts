import { join } from 'node:path';
import { expect, onTestFinished } from 'vitest';
import { MODULE_APIS } from '../../../app/api.ts';
import { MODULES } from '../../../app/rules.ts';
import type { Chain } from '../../../ledger/chain.ts';
import { type Genesis, genesisId } from '../../../ledger/genesis/genesis.ts';
import { indexesOf } from '../../../node/rpc/module-api.ts';
import { resumeChain } from '../../../node/state/resume.ts';
import { openStateCache } from '../../../node/state/state-cache.ts';
import { openStore, type Store } from '../../../node/storage/store.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';

interface StoredChain {
  readonly store: Store;
  readonly chain: Chain;
  /** Closes the store. This also happens automatically at the end of the test. */
  close(): Promise<void>;
}

/** Opens the chain of a node with the home directory `home`, on its real store. */
export async function openStoredChain(genesis: Genesis, home: string): Promise<StoredChain> {
  const failed = (fault: unknown) => expect.unreachable(String(fault));
  const store = await openStore(join(home, 'data'), {
    genesisId: genesisId(genesis),
    indexes: indexesOf(MODULE_APIS),
    failed,
  });
  let closed: Promise<void> | null = null;
  const close = () => (closed ??= store.close());
  onTestFinished(close);
  const cache = await openStateCache(temporaryDirectory(), Number.POSITIVE_INFINITY, failed);
  onTestFinished(() => cache.close());
  return { store, chain: await resumeChain(genesis, MODULES, store, cache, () => {}), close };
}
