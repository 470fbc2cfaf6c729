/** The store of a proof-of-work node: the proofs built from it, and its verification by `node verify`. */

import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { NODE_MODULES } from '../../../app/node.ts';
import { createNetwork } from '../../../cli/network/create.ts';
import { pow } from '../../../consensus/pow/core.ts';
import { sourceOf } from '../../../ledger/build.ts';
import type { Chain } from '../../../ledger/chain.ts';
import { blockId } from '../../../ledger/crypto/ids.ts';
import type { Genesis } from '../../../ledger/genesis/genesis.ts';
import { ROLES } from '../../../ledger/module/operation.ts';
import { STATE_VALUE_BYTES_MAX, WORK_HEADERS_MAX } from '../../../ledger/proof/bundle.ts';
import { verifyProof } from '../../../ledger/proof/proof.ts';
import { trustedGenesis } from '../../../ledger/proof/trusted-genesis.ts';
import { treeFrom } from '../../../ledger/state/tree.ts';
import { activeSet } from '../../../ledger/system/validators/active-set.ts';
import { EMPTY } from '../../../ledger/types/bytes.ts';
import type { Header } from '../../../ledger/types/header.ts';
import { meetsTarget } from '../../../ledger/types/work/hardness.ts';
import { childSeal, encodeSeal } from '../../../ledger/types/work/seal.ts';
import { verifyStore } from '../../../node/audit/store-verification.ts';
import { prover } from '../../../node/rpc/prover.ts';
import { stateVersions } from '../../../node/state/state-versions.ts';
import { BUCKET, textKey } from '../../../node/storage/level/database-keys.ts';
import { type Level, openLevel } from '../../../node/storage/level/level.ts';
import type { Store } from '../../../node/storage/store.ts';
import { testScheduler } from '../../support/scheduler.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { key } from '../../unit/ledger/fixtures.ts';
import { INTERVAL_MS, mined, OWN } from '../../unit/ledger/proof/work-chain.ts';
import { openStoredChain } from '../../unit/node/stored-chain.ts';

const DEPTH = OWN.finalityDepth!;

interface Miner {
  readonly home: string;
  readonly genesis: Genesis;
  readonly store: Store;
  readonly chain: Chain;
  /**
   * Mines and adds the next block, after applying `change` to its header. Blocks that are `depth` below it become
   * final.
   */
  mine(depth?: number, change?: (found: Header, hardness: number) => Header): Promise<void>;
  close(): Promise<void>;
}

async function miner(): Promise<Miner> {
  const account = { keys: [key(1)], roles: ROLES };
  const { genesis, nodes } = await createNetwork(
    join(temporaryDirectory(), 'net'),
    {
      chainId: 'mined',
      genesisTime: Date.UTC(2026, 0, 1),
      engine: 'pow',
      own: OWN,
      tokens: [],
      members: [{ id: 'org0', name: 'Organisation 0', roles: ROLES, accounts: [account] }],
    },
    { validators: 1, basePort: 0 },
  );
  const { home } = nodes[0]!;
  const { store, chain, close } = await openStoredChain(genesis, home);
  const { params } = trustedGenesis(genesis).work!;
  return {
    home,
    genesis,
    store,
    chain,
    close,
    async mine(depth = DEPTH, change = found => found) {
      const { id: parent, header } = chain.head;
      const seal = childSeal(parent, header, params);
      const [time, proposer] = [header.time + INTERVAL_MS, genesis.validators[0]!.key];
      const { block } = chain.build(sourceOf([]), { parent, time, proposer, seal: encodeSeal(seal) })!;
      const made = change(mined(block.header, seal), seal.hardness);
      const next = { ...block, header: made, id: blockId(made) };
      expect(chain.validate(next).ok).toBe(true);
      const final = Math.max(chain.final.header.height, made.height - depth);
      for (const each of chain.adopt(next.id, final)) await store.commit({ ...each, certificate: null });
    },
  };
}

describe('a proof of work', () => {
  test('is refused for a value that no bundle can hold', async () => {
    const { genesis, store, chain, mine } = await miner();
    for (let height = 1; height <= 8; height++) await mine();
    const tree = treeFrom([['long', new Uint8Array(STATE_VALUE_BYTES_MAX + 1)]]);
    const versions = { ...stateVersions(chain, store, testScheduler()), at: async () => tree };
    const proofs = prover({ scheduler: testScheduler(), genesis, spec: pow.spec, chain, versions, store });
    expect(await proofs.state('long', 2)).toMatchObject({ error: { code: 'RESPONSE_TOO_LARGE' } });
  });

  test('covers a final block and all blocks above it, also while the chain grows', async () => {
    const { genesis, store, chain, mine } = await miner();
    for (let height = 1; height <= 8; height++) await mine();
    const trusted = trustedGenesis(genesis);
    const versions = stateVersions(chain, store, testScheduler());
    const proofs = prover({ scheduler: testScheduler(), genesis, spec: pow.spec, chain, versions, store });
    const provedAt = async (height: number) => {
      const bundle = await proofs.state('nothing', height);
      const verified = bundle.ok ? verifyProof(bundle.value, trusted) : bundle;
      return verified.ok ? verified.value : verified.error;
    };
    expect(chain.final.header.height).toBe(8 - DEPTH);
    expect(await provedAt(8 - DEPTH)).toMatchObject({ height: 8 - DEPTH, depth: DEPTH, claim: { value: null } });
    expect(await provedAt(2)).toMatchObject({ height: 2, depth: 6 });
    // More blocks may become final while the headers are read page by page.
    const during: Store['headers'] = async (from, limit) => {
      const page = await store.headers(from, limit);
      if (chain.head.header.height < 10) await mine();
      return page;
    };
    const moving = prover({
      scheduler: testScheduler(),
      genesis,
      spec: pow.spec,
      chain,
      versions,
      store: { ...store, headers: during },
    });
    const bundle = await moving.state('nothing', 3);
    expect(chain.head.header.height).toBe(10);
    expect(bundle.ok && verifyProof(bundle.value, trusted)).toMatchObject({ value: { height: 3, depth: 7 } });
  });

  test('is refused for block 0, and above the height that a bundle can hold', async () => {
    const { genesis, store, chain, mine } = await miner();
    await mine();
    const tree = chain.final.tree;
    const versions = { ...stateVersions(chain, store, testScheduler()), at: async () => tree };
    const proofs = prover({ scheduler: testScheduler(), genesis, spec: pow.spec, chain, versions, store });
    expect(await proofs.state('nothing', 0)).toMatchObject({ ok: false, error: { code: 'NOT_FOUND' } });
    const heightMax = WORK_HEADERS_MAX - DEPTH;
    expect(await proofs.state('nothing', heightMax + 1)).toMatchObject({
      ok: false,
      error: { code: 'RESPONSE_TOO_LARGE', data: { heightMax } },
    });
  });

  test('is built one at a time, only a few requests may wait, and callers take turns', async () => {
    const { genesis, store, chain, mine } = await miner();
    for (let height = 1; height <= DEPTH + 1; height++) await mine();
    const tree = chain.final.tree;
    const versions = { ...stateVersions(chain, store, testScheduler()), at: async () => tree };
    let reading = 0;
    let most = 0;
    const headers: Store['headers'] = async (from, limit) => {
      most = Math.max(most, ++reading);
      const page = await store.headers(from, limit);
      reading--;
      return page;
    };
    const proofs = prover({
      scheduler: testScheduler(),
      genesis,
      spec: pow.spec,
      chain,
      versions,
      store: { ...store, headers },
    });
    const height = chain.final.header.height;
    const ask = () => Promise.all(Array.from({ length: 40 }, () => proofs.state('nothing', height)));
    for (let round = 0; round < 2; round++) {
      const codes = (await ask()).map(each => (each.ok ? 'ok' : each.error.code));
      expect(codes.slice(0, 8)).toEqual(Array(8).fill('ok'));
      expect(codes.slice(8)).toEqual(Array(32).fill('BUSY'));
    }
    const flood = ask();
    expect(await Promise.race([flood, proofs.state('nothing', height, { caller: 'other' })])).toMatchObject({
      ok: true,
    });
    await flood;
    expect(most).toBe(1);
  });
});

describe('verifyStore', () => {
  const LENGTH = 4;
  const findings = async (
    change?: (found: Header, hardness: number) => Header,
    damage: (level: Level) => Promise<void> = async () => {},
  ) => {
    const { home, mine, close } = await miner();
    for (let height = 1; height < LENGTH; height++) await mine(0);
    await mine(0, change);
    await close();
    const level = await openLevel(join(home, 'data', 'level'));
    await damage(level).finally(() => level.close());
    return (await verifyStore(home, NODE_MODULES, () => {})).findings;
  };

  test('finds nothing in an intact chain', async () => {
    expect(await findings()).toEqual([]);
  });

  test('finds a state that differs from the result of the blocks', async () => {
    const validators = textKey(BUCKET.state, activeSet.path());
    const more = textKey(BUCKET.state, 'zzz');
    const differs = (message: string) => [{ code: 'STATE_DIFFERS', height: LENGTH, message }];
    const written = (key: Uint8Array) => findings(undefined, level => level.write(batch => batch.put(key, EMPTY)));
    expect(await written(validators)).toEqual(differs(`"${activeSet.path()}" on disk is not as the blocks left it`));
    expect(await written(more)).toEqual(differs('"zzz" on disk is not as the blocks left it'));
    expect(await findings(undefined, level => level.write(batch => batch.delete(validators)))).toEqual(
      differs('1 entries are not on disk'),
    );
  });

  test('finds a block whose id misses its target', async () => {
    const missing = (found: Header, hardness: number): Header => {
      for (let last = 0; ; last++) {
        const missed = { ...found, seal: found.seal.with(found.seal.length - 1, last) };
        if (!meetsTarget(blockId(missed), hardness)) return missed;
      }
    };
    expect(await findings(missing)).toEqual([{ code: 'WORK_INVALID', height: LENGTH, message: 'TARGET_MISSED' }]);
  });
});
