import { readdirSync, renameSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import { expect, test } from 'vitest';
import { sha256Hex } from '../../../../ledger/crypto/native.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { diskFault } from '../../../../node/home/disk-faults.ts';
import { openBlockStore } from '../../../../node/storage/block-store.ts';
import { openLevel } from '../../../../node/storage/level/level.ts';
import { FORMAT, FORMAT_VERSION, putMeta } from '../../../../node/storage/metadata.ts';
import { withStage } from '../../../../node/storage/snapshot-stage.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const id = sha256Hex(EMPTY);
const certificateOf = (height: number) => ({ height, block: id, view: 0, phase: 1, signatures: [] });

test('a snapshot has its own certificates only, and none of an earlier one that was interrupted', async () => {
  const directory = temporaryDirectory();
  const finish = (...heights: number[]) =>
    withStage(directory, id, stage => stage.finish({ height: heights.at(-1)!, id }, heights.map(certificateOf)));
  await finish(1, 3, 5);
  renameSync(join(directory, 'level.ready'), join(directory, 'level.staged'));
  await finish(2, 8);
  const level = await openLevel(join(directory, 'level.ready'));
  const { certificate } = openBlockStore(level);
  const heights = Array.from({ length: 10 }, (_, height) => height).filter(height => certificate(height) !== null);
  await level.close();
  expect(heights).toEqual([2, 8]);
});

test('a stage whose description is damaged is replaced', async () => {
  const directory = temporaryDirectory();
  await withStage(directory, id, async () => {});
  const database = new Level(join(directory, 'level.staged'));
  for (const key of await database.keys().all()) await database.put(key, 'damaged');
  await database.close();
  await withStage(directory, id, stage => stage.finish({ height: 1, id }, []));
  expect(readdirSync(directory)).toEqual(['level.ready']);
});

test.each([
  ['Too many open files', ['level.staged']],
  ['Input/output error', []],
])('a download that fails with "%s" leaves %j', async (message, left) => {
  const directory = temporaryDirectory();
  const fault = diskFault('STORE_FAILED', directory, new Error(message));
  await expect(withStage(directory, id, () => Promise.reject(fault))).rejects.toBe(fault);
  expect(readdirSync(directory)).toEqual(left);
});

test('a snapshot is never a new database, even if the creation of its stage was interrupted', async () => {
  const directory = temporaryDirectory();
  const staged = await openLevel(join(directory, 'level.staged'));
  await staged.write(batch => putMeta(batch, FORMAT, { version: FORMAT_VERSION, genesisId: id }));
  await staged.close();
  await withStage(directory, id, stage => stage.finish({ height: 1, id }, []));
  const level = await openLevel(join(directory, 'level.ready'));
  expect(level.isNew).toBe(false);
  await level.close();
});
