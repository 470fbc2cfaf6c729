import { spawnSync } from 'node:child_process';
import { dirname } from 'node:path';
import { expect, test } from 'vitest';
import { stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { lastFault } from '../../node/home/home.ts';
import { startBenchNetwork } from '../bench/bench-network.ts';
import { binaryClient } from '../bench/binary-client.ts';
import { countTransactions, finalHeight } from '../bench/blocks.ts';
import { runLoad, VALID_MS } from '../bench/load.ts';
import { allMetrics } from '../bench/node-metrics.ts';
import { UNCHECKED_OPTION } from '../bench/unchecked-signatures.ts';
import { transferTemplates, UnsignedTransfers } from '../bench/unsigned-transfers.ts';
import { withNodeOption } from '../support/node-option.ts';
import { WAIT_TIMEOUT_MS } from '../support/timeouts.ts';

/** Some thousands more than stay in memory. */
const TRANSFERS = 70_000;
const REPEATED = 500;
const ID_BYTES = 24;
const READS = 'quorate_ledger_id_chunk_reads_total';
/** Makes writes at an offset fail as on a full disk. Only those to the swap file have one. */
const FULL_SWAP = `
  import fs from 'node:fs';
  import { syncBuiltinESMExports } from 'node:module';
  const { writeSync } = fs;
  fs.writeSync = (...args) => {
    if (typeof args[4] === 'number') throw Object.assign(new Error('no space left'), { code: 'ENOSPC' });
    return writeSync(...args);
  };
  syncBuiltinESMExports();`;

// With many accounts, a start is still reading the state when its failure closes the store. With few, it goes on.
test.each([100, 20_000])(
  'a swapped-out id is not recorded again, also after a failed start, with %i accounts',
  async accounts => {
    await using network = await startBenchNetwork({
      validators: 1,
      senders: accounts,
      nodeOption: UNCHECKED_OPTION,
    });
    const { genesis, nodes, senders } = network;
    const node = nodes[0]!;
    const transfers = new UnsignedTransfers(transferTemplates(genesis.chainId, senders, Date.now() + VALID_MS), 0);
    const recorded = transfers.pack(TRANSFERS);
    await runLoad(nodes, recorded, () => {});

    async function repeatOldest(): Promise<void> {
      const [metrics] = await allMetrics(nodes);
      expect(metrics!.total('quorate_ledger_state_disk_bytes')).toBeGreaterThan(REPEATED * ID_BYTES);
      const before = await finalHeight(node);
      const client = binaryClient(node.url);
      const { refusals } = await client.submit(recorded.batch(0, REPEATED).frames, REPEATED).finally(client.close);
      expect(refusals).toEqual(new Array(REPEATED).fill('DUPLICATE'));
      const [after] = await allMetrics(nodes);
      expect(after!.total(READS)).toBeGreaterThan(metrics!.total(READS)!);
      await runLoad(nodes, transfers.pack(1), () => {});
      expect(await countTransactions(node, before, await finalHeight(node))).toBe(1);
    }

    await repeatOldest();
    await stopNode(node.home);
    const preload = `--import=data:text/javascript,${encodeURIComponent(FULL_SWAP)}`;
    const failed = spawnSync(
      process.execPath,
      [UNCHECKED_OPTION, preload, LAUNCHER, 'node', 'start', '--home', node.home],
      {
        timeout: WAIT_TIMEOUT_MS,
      },
    );
    expect([failed.status, lastFault(node.home)?.code]).toEqual([1, 'DISK_FULL']);
    expect(String(failed.stderr)).toContain('error: DISK_FULL');
    expect(String(failed.stdout)).not.toContain('the node is up');
    await withNodeOption(UNCHECKED_OPTION, () => networkUp(dirname(node.home)));
    await repeatOldest();
  },
);
