import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { MODULES } from '../../../../app/rules.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import type { Chain } from '../../../../ledger/chain.ts';
import { genesisId } from '../../../../ledger/genesis/genesis.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import type { Height } from '../../../../ledger/types/ids.ts';
import { progressLog, resumeChain } from '../../../../node/state/resume.ts';
import { openStateCache } from '../../../../node/state/state-cache.ts';
import type { StoredHeader } from '../../../../node/storage/block-store.ts';
import type { Store } from '../../../../node/storage/store.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { alice, bob, GENESIS_TIME, key, op, readGenesis, transaction } from '../../ledger/fixtures.ts';
import { open } from '../storage/fixtures.ts';

it('a start reads only the headers since the last checkpoint, unless a power failure has lost some', async () => {
  const genesis = readGenesis();
  let directory = temporaryDirectory();

  /** Starts a node, adds blocks with `use`, and returns the height from which headers were read. */
  async function start(
    use: (chain: Chain, store: Store) => Promise<void>,
    idOf = ({ id }: StoredHeader) => id,
    pageLength?: number,
  ): Promise<Height | undefined> {
    const store = await open(directory, { genesisId: genesisId(genesis) });
    const cache = await openStateCache(directory, Number.POSITIVE_INFINITY, error => expect.unreachable(String(error)));
    const reads: Height[] = [];
    const headers: Store['headers'] = async (from, limit) => {
      reads.push(from);
      return (await store.headers(from, pageLength ?? limit)).map(each => ({ ...each, id: idOf(each) }));
    };
    try {
      await use(await resumeChain(genesis, MODULES, { ...store, headers }, cache, () => {}), store);
      return reads[0];
    } finally {
      await cache.close();
      await store.close();
    }
  }

  const grow = async (chain: Chain, store: Store) => {
    for (let i = 0; i < 5; i++) {
      const { id: parent, header } = chain.head;
      const { block } = chain.build(sourceOf([]), { parent, time: header.time + 1, proposer: key(100), seal: EMPTY })!;
      for (const final of chain.adopt(block.id, block.header.height))
        await store.commit({ ...final, certificate: null });
    }
  };
  /** Adds blocks, and continues with what the disk has before the node stops. */
  const growAndCrash = async (chain: Chain, store: Store) => {
    await grow(chain, store);
    await store.flush();
    const crashed = join(temporaryDirectory(), 'data');
    cpSync(directory, crashed, { recursive: true });
    directory = crashed;
  };
  // A node that has stopped in an orderly way has saved the history of all its blocks.
  expect([await start(grow), await start(grow), await start(growAndCrash)]).toEqual([undefined, undefined, undefined]);
  const failing = start(grow, ({ header }) => header.parent);
  await expect(failing).rejects.toMatchObject({ code: 'STORED_HISTORY_DIFFERS' });
  expect([await start(growAndCrash), await start(grow)]).toEqual([10, 15]);
  const lost = await start((_, store) => store.blockHistory.save({ size: 99, peaks: [genesisId(genesis)] }));
  expect([lost, await start(grow)]).toEqual([undefined, 0]);
  // A start that fails keeps the pages that it has verified, and no others.
  await start((_, store) => store.blockHistory.save({ size: 0, peaks: [] }));
  const interrupted = start(grow, ({ id, header }) => (header.height === 9 ? header.parent : id), 4);
  await expect(interrupted).rejects.toMatchObject({ code: 'STORED_HISTORY_DIFFERS' });
  expect(await start(grow)).toBe(8);
});

it.each([
  ['their receipts', {}],
  ['blocks without receipts, as after a snapshot', { receiptIds: () => null }],
])('a start learns the transactions of the deduplication window from %s', async (_, without: Partial<Store>) => {
  const genesis = readGenesis();
  const directory = temporaryDirectory();
  async function start<T>(use: (chain: Chain, store: Store) => T | Promise<T>): Promise<T> {
    const store = await open(directory, { genesisId: genesisId(genesis) });
    const cache = await openStateCache(directory, Number.POSITIVE_INFINITY, error => expect.unreachable(String(error)));
    try {
      return await use(await resumeChain(genesis, MODULES, { ...store, ...without }, cache, () => {}), store);
    } finally {
      await cache.close();
      await store.close();
    }
  }
  // The first block is just outside the window of the last one, the second just inside.
  const times = [1, 2, 3, 2 + genesis.limits.windowMs].map(each => GENESIS_TIME + each);
  const blocks = times.map(validUntil =>
    [1n, 10n ** 15n].map(amount =>
      transaction(alice, [op(transfer, { token: 'QRT', to: bob.address, amount })], { validUntil }),
    ),
  );
  await start(async (chain, store) => {
    for (const [i, time] of times.entries()) {
      const request = { parent: chain.head.id, time, proposer: key(100), seal: EMPTY };
      const { block, receipts } = chain.build(sourceOf(blocks[i]!), request)!;
      expect(receipts.map(each => each.succeeded)).toEqual([true, false]);
      for (const final of chain.adopt(block.id, block.header.height))
        await store.commit({ ...final, certificate: null });
    }
  });
  const recordedAt = await start(({ final }) => blocks.map(ids => ids.map(({ id }) => final.dedupWindow.base.get(id))));
  expect(recordedAt).toEqual([undefined, ...times.slice(1)].map(time => [time, time]));
});

it('a start that takes long is logged every ten seconds', () => {
  const logged: object[] = [];
  let now = 5_000;
  const progress = progressLog({ info: data => void logged.push(data) }, () => now);
  for (let done = 1; done <= 25; done++) {
    now += 1_000;
    progress('state', done);
  }
  expect(logged).toEqual([
    { step: 'state', done: 10 },
    { step: 'state', done: 20 },
  ]);
});
