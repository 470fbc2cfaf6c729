import { existsSync, globSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { NODE_MODULES } from '../../../../app/node.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import { identify } from '../../../../ledger/crypto/ids.ts';
import { EMPTY_ROOT } from '../../../../ledger/crypto/merkle.ts';
import type { IdentifiedTransaction } from '../../../../ledger/types/transaction.ts';
import { verifyStore } from '../../../../node/audit/store-verification.ts';
import { nodeKey, putFrontier, SUBTREE_BLOCKS } from '../../../../node/storage/indexes/block-history.ts';
import { BUCKET, type Bucket, heightKey, idKey, textKey } from '../../../../node/storage/level/database-keys.ts';
import { type Level, type LevelBatch, openLevel } from '../../../../node/storage/level/level.ts';
import { withChain, writeBlocks } from '../../../bench/certified-chain.ts';
import { signTransfers } from '../../../bench/load.ts';
import { createFundedNetwork } from '../../../support/funded-network.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { runCli } from '../../../unit/cli/run.ts';

const forge = ({ body, signatures }: IdentifiedTransaction) =>
  identify({ body, signatures: signatures.map(({ key, signature }) => ({ key, signature: signature.toReversed() })) });

/** Gives a new node certified blocks of `perBlock` transfers each. */
async function createStore(blocks: number, perBlock: number, isForged: (index: number) => boolean = () => false) {
  const plan = { chainId: 'verified', validators: 1, senders: 2, baseUnits: 1_000_000n };
  const { genesis, senders, nodes } = await createFundedNetwork(join(temporaryDirectory(), 'net'), plan);
  const all = signTransfers(genesis.chainId, senders, blocks * perBlock).map((each, i) =>
    isForged(i) ? forge(each) : each,
  );
  await writeBlocks(nodes, blocks, (height, parentTime) => ({
    time: parentTime + 1,
    transactions: all.slice((height - 1) * perBlock, height * perBlock),
  }));
  const { home } = nodes[0]!;
  return {
    home,
    transfers: (count: number) => signTransfers(genesis.chainId, senders, count),
    ids: all.map(each => each.id),
    findings: async () => (await verifyStore(home, NODE_MODULES, () => {})).findings,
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
  ['no transactions', deleteSecond(BUCKET.body), 'UNREADABLE'],
  ['the undo record of another block', replaceSecond(BUCKET.undo), 'STATE_DIFFERS'],
  [
    'an empty undo record',
    (batch: LevelBatch) => batch.put(heightKey(BUCKET.undo, 2), Uint8Array.of(0)),
    'STATE_DIFFERS',
  ],
  ['no undo record', deleteSecond(BUCKET.undo), 'STATE_DIFFERS'],
  ['no header', deleteSecond(BUCKET.header), 'BLOCK_MISSING'],
])('names a block with %s', async (_, change, code) => {
  const { damage, findings } = await createStore(3, 1);
  await damage(change);
  expect(await findings()).toMatchObject([{ code, height: 2 }]);
});

test('names transactions with false signatures in certified blocks, in order among the other findings', async () => {
  const { ids, damage, findings } = await createStore(3, 400, i => i === 1 || i === 1_199);
  await damage(deleteSecond(BUCKET.receipts));
  expect(await findings()).toMatchObject([
    { code: 'SIGNATURE_INVALID', height: 1, message: ids[1] },
    { code: 'RECEIPTS_DIFFER', height: 2 },
    { code: 'SIGNATURE_INVALID', height: 3, message: ids[1_199] },
  ]);
});

test('reports the first hundred findings', async () => {
  const { ids, home } = await createStore(3, 400, () => true);
  const findings = ids.slice(0, 100).map(message => ({ message }));
  expect(await verifyStore(home, NODE_MODULES, () => {})).toMatchObject({ findings, complete: false });
});

test('the command advises to replace damaged data, but not the evidence of a forgery', async () => {
  const { home, damage } = await createStore(3, 1, i => i === 0);
  const verify = () => runCli(['node', 'verify', '--home', home]);
  expect(await verify()).toMatchObject({ code: 1, stderr: expect.stringMatching(/SIGNATURE_INVALID.*keep the data/s) });
  await damage(deleteSecond(BUCKET.body));
  const { stdout, stderr } = await verify();
  expect(stdout).toContain('stopped early');
  expect(stderr).toMatch(/STORE_DAMAGED.*move data/s);
});

test('keeps its findings when it comes to a value that cannot be read', async () => {
  const { home, damage } = await createStore(3, 1, i => i === 0);
  await damage(deleteSecond(BUCKET.body));
  const findings = [{ code: 'SIGNATURE_INVALID' }, { code: 'UNREADABLE' }];
  expect(await verifyStore(home, NODE_MODULES, () => {})).toMatchObject({ findings, height: 1, complete: false });
});

test('checks block 0, and the state and the indexes even after a finding', async () => {
  const { home, damage } = await createStore(1, 1);
  await damage((batch, level) => {
    batch.put(heightKey(BUCKET.body, 0), level.get(heightKey(BUCKET.body, 1))!);
    batch.put(textKey(BUCKET.state, 'zzz'), Uint8Array.of(1));
    batch.put(idKey(BUCKET.height, EMPTY_ROOT), Uint8Array.of(1));
  });
  const findings = [{ code: 'BLOCK_INVALID', height: 0 }, { code: 'STATE_DIFFERS' }, { code: 'INDEX_DIFFERS' }];
  expect(await verifyStore(home, NODE_MODULES, () => {})).toMatchObject({ findings, complete: true });
});

test('tells false hashes of the history tree from true ones', async () => {
  const width = SUBTREE_BLOCKS;
  const { damage, findings } = await createStore(4 * width + 1, 1);
  await damage((batch, database) => {
    for (const level of [8, 9]) batch.put(nodeKey(level, 0), database.get(nodeKey(level, 1))!);
  });
  await damage(batch => putFrontier(batch, { size: 2, peaks: [EMPTY_ROOT] }));
  expect(await findings()).toMatchObject(
    [1, width - 1, 2 * width - 1].map(height => ({ code: 'HISTORY_DIFFERS', height })),
  );
});

test.each(['data', 'data/level'])('refuses a home without %s, and does not create it', async name => {
  const { home, findings } = await createStore(1, 1);
  rmSync(join(home, name), { recursive: true });
  await expect(findings()).rejects.toMatchObject({ code: 'NO_DATA' });
  expect(existsSync(join(home, name))).toBe(false);
});

test('checks the block that the node has voted for last, which may be final although the log does not say so', async () => {
  const { home, transfers } = await createStore(1, 1);
  const block = await withChain(home, async (chain, store) => {
    const { id: parent, header, validators } = chain.final;
    const request = { parent, time: header.time + 1, proposer: validators[0]!.key, seal: header.seal };
    const { block } = chain.build(sourceOf([forge(transfers(2)[1]!)]), request)!;
    await store.persist([], [block]);
    return block;
  });
  const findings = [{ code: 'SIGNATURE_INVALID', height: 2 }];
  expect(await verifyStore(home, NODE_MODULES, () => {})).toMatchObject({
    height: 2,
    finalHeight: 1,
    head: block.id,
    findings,
  });
});

test('needs no key and no signer, and changes nothing that tells whether the key has voted', async () => {
  const { home, findings } = await createStore(2, 1);
  const record = { key: 'vote', value: Uint8Array.of(1) };
  await withChain(home, (_, store) => store.persist([record], []));
  const marks = () => globSync('**/{unused-key,validator.voted,generation}', { cwd: home });
  const before = marks();
  const away = join(home, '..', 'keys');
  renameSync(join(home, 'keys'), away);
  expect(await findings()).toEqual([]);
  renameSync(away, join(home, 'keys'));
  expect(marks()).toEqual(before);
  expect(await withChain(home, async (_, store) => [...store.recovered.records.keys()])).toEqual([record.key]);
});
