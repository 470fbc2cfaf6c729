import { readdirSync } from 'node:fs';
import { expect, it, vi } from 'vitest';
import { engines } from '../../../../consensus/registry.ts';
import { genesisId } from '../../../../ledger/genesis/genesis.ts';
import { err } from '../../../../ledger/types/errors.ts';
import type { PublicKey } from '../../../../ledger/types/ids.ts';
import type { AgreementPorts } from '../../../../node/agreement/ports.ts';
import { SNAPSHOT_DISK_FREE_BYTES, snapshotFetcher, snapshotSync } from '../../../../node/composition/snapshots.ts';
import type { Home } from '../../../../node/home/home.ts';
import { createLog } from '../../../../node/log/log.ts';
import type { SyncClient } from '../../../../node/sync/client.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { createTestLedger, readGenesis } from '../../ledger/fixtures.ts';

it('gives up a snapshot that would fill the disk, and downloads none until there is more space', async () => {
  const dataDirectory = temporaryDirectory();
  const genesis = readGenesis();
  const { chain } = createTestLedger();
  let freeBytes = 2 * SNAPSHOT_DISK_FREE_BYTES;
  let downloadedBytes = 0;
  let requests = 0;
  const fetch = snapshotFetcher(
    {
      home: { genesis, dataDirectory } as Home,
      networkId: genesisId(genesis),
      module: engines.get('pbft')!,
      chain,
      log: createLog({ level: 'silent' }),
    },
    async function* () {
      requests++;
      downloadedBytes = freeBytes;
      yield err('REQUEST_CUT');
    },
    async () => {
      if (readdirSync(dataDirectory).length === 0) downloadedBytes = 0;
      return { freeBytes: freeBytes - downloadedBytes, totalBytes: freeBytes };
    },
  );
  const search = {
    heightMin: () => 1,
    peers: () => ['peer' as PublicKey],
    fetchStarted() {},
    fetchFailed() {},
    signal: AbortSignal.timeout(60_000),
  };
  expect([await fetch(search), requests, readdirSync(dataDirectory)]).toEqual([false, 1, []]);
  freeBytes += 1_000;
  expect([await fetch(search), requests]).toEqual([false, 1]);
  freeBytes *= 2;
  expect([await fetch(search), requests]).toEqual([false, 2]);
});

it.each([
  ['looks for a newer one on a short chain', 1_000, false],
  ['replays blocks on a chain whose headers take that long', 20_000_000, true],
])('three hours behind after a snapshot, %s', async (_, height, replays) => {
  const genesis = readGenesis();
  const ports = {
    home: { genesis, dataDirectory: temporaryDirectory(), config: { sync: { replayBlocksMax: 100 } } },
    networkId: genesisId(genesis),
    module: engines.get('pbft'),
    log: createLog({ level: 'silent' }),
    chain: { rules: createTestLedger().chain.rules, final: { header: { height, time: 0 } } },
    ...{
      store: { hasCaughtUp: false, oldest: height },
      clock: { now: () => 3 * 3_600_000 },
      fatal: expect.unreachable,
    },
  };
  const blocks = { setPeerHeight: vi.fn(), peerDown() {}, stop() {} };
  const sync = snapshotSync(ports as unknown as AgreementPorts, blocks as unknown as SyncClient, async function* () {});
  sync.setPeerHeight('peer' as PublicKey, height + 1_000);
  sync.peerDown('peer' as PublicKey);
  await sync.stop();
  expect(blocks.setPeerHeight).toHaveBeenCalledTimes(replays ? 1 : 0);
});
