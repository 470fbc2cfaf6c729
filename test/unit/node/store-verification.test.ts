import { join } from 'node:path';
import { expect, test } from 'vitest';
import { identify } from '../../../ledger/crypto/ids.ts';
import type { IdentifiedTransaction } from '../../../ledger/types/transaction.ts';
import { BUCKET, type Bucket, heightKey } from '../../../node/storage/database-keys.ts';
import { type Level, type LevelBatch, openLevel } from '../../../node/storage/level.ts';
import { verifyStore } from '../../../node/store-verification.ts';
import { writeBlocks } from '../../bench/certified-chain.ts';
import { signTransfers } from '../../bench/load.ts';
import { createFundedNetwork } from '../../funded-network.ts';
import { temporaryDirectory } from '../../temporary-directory.ts';

const forge = ({ body, signatures }: IdentifiedTransaction) =>
  identify({ body, signatures: signatures.map(({ key, signature }) => ({ key, signature: signature.toReversed() })) });

/** Gives a new node three certified blocks of `perBlock` transfers each. */
async function createStore(perBlock: number, isForged: (index: number) => boolean = () => false) {
  const plan = { chainId: 'verified', validators: 1, senders: 2, baseUnits: 10n };
  const { genesis, senders, nodes } = await createFundedNetwork(join(temporaryDirectory(), 'net'), plan);
  const all = signTransfers(genesis.chainId, senders, 3 * perBlock).map((each, i) =>
    isForged(i) ? forge(each) : each,
  );
  await writeBlocks(nodes, 3, (height, parentTime) => ({
    time: parentTime + 1,
    transactions: all.slice((height - 1) * perBlock, height * perBlock),
  }));
  const { home } = nodes[0]!;
  return {
    ids: all.map(each => each.id),
    findings: async () => (await verifyStore(home, () => {})).findings,
    async damage(change: (batch: LevelBatch, level: Level) => void) {
      const level = await openLevel(join(home, 'data', 'level'));
      await level.write(batch => change(batch, level));
      await level.close();
    },
  };
}

const replaceSecond = (bucket: Bucket) => (batch: LevelBatch, level: Level) =>
  batch.put(heightKey(bucket, 2), level.get(heightKey(bucket, 1))!);
const deleteSecond = (bucket: Bucket) => (batch: LevelBatch) => batch.delete(heightKey(bucket, 2));

test.each([
  ['the receipts of another block', replaceSecond(BUCKET.receipts), 'RECEIPTS_DIFFER'],
  ['no receipts', deleteSecond(BUCKET.receipts), 'RECEIPTS_DIFFER'],
  ['the certificate of another block', replaceSecond(BUCKET.certificate), 'CERTIFICATE_INVALID'],
  ['no certificate', deleteSecond(BUCKET.certificate), 'CERTIFICATE_INVALID'],
  ['the transactions of another block', replaceSecond(BUCKET.body), 'BLOCK_INVALID'],
  ['no header', deleteSecond(BUCKET.header), 'BLOCK_MISSING'],
])('names a block with %s', async (_, change, code) => {
  const { damage, findings } = await createStore(2);
  await damage(change);
  expect(await findings()).toMatchObject([{ code, height: 2 }]);
});

test('names transactions with false signatures in certified blocks, in order among the other findings', async () => {
  const { ids, damage, findings } = await createStore(400, i => i === 1 || i === 1_199);
  await damage(deleteSecond(BUCKET.receipts));
  expect(await findings()).toMatchObject([
    { code: 'SIGNATURE_INVALID', height: 1, message: ids[1] },
    { code: 'RECEIPTS_DIFFER', height: 2 },
    { code: 'SIGNATURE_INVALID', height: 3, message: ids[1_199] },
  ]);
});

test('reports the first hundred findings', async () => {
  const { ids, findings } = await createStore(400, () => true);
  expect((await findings()).map(each => each.message)).toEqual(ids.slice(0, 100));
});
