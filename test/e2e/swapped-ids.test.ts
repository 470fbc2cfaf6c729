import { dirname } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { startBenchNetwork } from '../bench/bench-network.ts';
import { binaryClient } from '../bench/binary-client.ts';
import { countTransactions, finalHeight } from '../bench/blocks.ts';
import { runLoad, VALID_MS } from '../bench/load.ts';
import { allMetrics } from '../bench/node-metrics.ts';
import { transferTemplates, UnsignedTransfers } from '../bench/unsigned-transfers.ts';

/** Some thousands more than stay in memory. */
const TRANSFERS = 70_000;
const REPEATED = 500;
const ID_BYTES = 24;
const TIMEOUT_MS = 180_000;

test('a transaction whose id is swapped out is not recorded again, also after a restart', {
  timeout: TIMEOUT_MS,
}, async () => {
  const { genesis, nodes, senders, close } = await startBenchNetwork({
    validators: 1,
    senders: 100,
    uncheckedSignatures: true,
  });
  onTestFinished(close);
  const node = nodes[0]!;
  const transfers = new UnsignedTransfers(transferTemplates(genesis.chainId, senders, Date.now() + VALID_MS), 0);
  const recorded = transfers.pack(TRANSFERS);
  await runLoad(nodes, recorded, () => {}, TIMEOUT_MS);

  async function repeatOldest(): Promise<void> {
    const [metrics] = await allMetrics(nodes);
    expect(metrics!.total('quorate_ledger_state_disk_bytes')).toBeGreaterThan(REPEATED * ID_BYTES);
    const before = await finalHeight(node);
    const client = binaryClient(node.url);
    const { refusals } = await client.submit(recorded.batch(0, REPEATED).frames, REPEATED).finally(client.close);
    expect(refusals).toEqual(new Array(REPEATED).fill('DUPLICATE'));
    await runLoad(nodes, transfers.pack(1), () => {}, TIMEOUT_MS);
    expect(await countTransactions(node, before, await finalHeight(node))).toBe(1);
  }

  await repeatOldest();
  await stopNode(node.home);
  await networkUp(dirname(node.home));
  await repeatOldest();
});
