import { expect, test } from 'vitest';
import { startBenchNetwork } from '../../bench/bench-network.ts';
import { binaryClient } from '../../bench/binary-client.ts';
import { VALID_MS } from '../../bench/load.ts';
import { UNCHECKED_OPTION } from '../../bench/unchecked-signatures.ts';
import { transferTemplates, UnsignedTransfers } from '../../bench/unsigned-transfers.ts';

test.each([
  ['accepts', 'with', UNCHECKED_OPTION, null],
  ['refuses', 'without', '', ['BAD_SIGNATURE']],
])('a node %s an unsigned transfer %s the preload', async (_verb, _preposition, nodeOption, expected) => {
  await using network = await startBenchNetwork({ validators: 1, senders: 2, nodeOption });
  const templates = transferTemplates(network.genesis.chainId, network.senders, Date.now() + VALID_MS);
  const { frames } = new UnsignedTransfers(templates, 0).pack(1).batch(0, 1);
  const client = binaryClient(network.nodes[0]!.url);
  const { refusals } = await client.submit(frames, 1).finally(client.close);
  expect(refusals).toEqual(expected);
});
