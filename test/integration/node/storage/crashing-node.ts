/**
 * Uses a store as a node does, until it is killed: persists and commits a chain, and prints each acknowledgement after
 * the promise behind it is durable. Arguments: the directory, and the number of blocks in the whole chain.
 */

import { writeSync } from 'node:fs';
import { MODULE_APIS } from '../../../../app/api.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { indexesOf } from '../../../../node/rpc/module-api.ts';
import { JOURNAL_LIMITS } from '../../../../node/storage/state-journal.ts';
import { openStore } from '../../../../node/storage/store.ts';
import { GENESIS, makeChain } from '../../../unit/node/storage/chain.ts';

const [directory, count] = process.argv.slice(2);
const { finals } = makeChain(Number(count), { transactions: 20, payloadBytes: 500 });
const store = await openStore(directory!, {
  genesisId: GENESIS,
  indexes: indexesOf(MODULE_APIS),
  failed: fault => {
    throw fault;
  },
  accountHistory: true,
  segmentBytesMax: 100_000,
  journalLimits: { ...JOURNAL_LIMITS, batches: 2 },
});
for (const { block } of store.recovered.replay) await store.commit(finals[block.header.height]!);
writeSync(1, `open ${store.recovered.final?.height ?? -1} ${store.final?.height ?? -1}\n`);
for (const final of finals.slice((store.final?.height ?? -1) + 1)) {
  const { height } = final.block.header;
  await store.persist([{ key: 'vote', value: utf8(String(height)) }], [final.block]);
  writeSync(1, `vote ${height}\n`);
  await store.commit(final);
  if (height % 3 === 0) continue;
  await store.persist([{ key: 'decided', value: utf8(String(height)) }], []);
  writeSync(1, `final ${height}\n`);
}
await store.close();
writeSync(1, 'closed\n');
