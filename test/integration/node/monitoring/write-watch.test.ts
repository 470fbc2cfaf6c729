import { mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { diskFault, storeDamaged } from '../../../../node/home/disk-faults.ts';
import { watchWrites } from '../../../../node/monitoring/write-watch.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';

const errorOf = (code: string): NodeJS.ErrnoException => Object.assign(new Error(code), { code });

it('names a store whose disk is full before any write has failed, until there is room', async () => {
  const data = temporaryDirectory();
  for (const store of ['log', 'level', 'module-collections']) mkdirSync(join(data, store));
  let full = 'module-collections';
  const watch = watchWrites(data, async path => ({
    freeBytes: path === join(data, full) ? 4_096 : 1e9,
    totalBytes: 1e10,
  }));
  onTestFinished(watch.stop);
  await eventually('it is noticed', () => watch.unwritable() !== null);
  expect(watch.unwritable()).toEqual({ store: 'module-collections', code: 'DISK_FULL' });
  full = 'nothing';
  await eventually('there is room', () => watch.unwritable() === null);
});

it('names a store after a failed write, until a write there works', async () => {
  const data = temporaryDirectory();
  const store = join(data, 'module-collections');
  // Nothing can be created below a file, not even by root.
  writeFileSync(store, '');
  const watch = watchWrites(data);
  onTestFinished(watch.stop);
  watch.note(storeDamaged(store, 'that has a reason of its own'));
  expect(watch.unwritable()).toBeNull();
  watch.note(diskFault('STORE_FAILED', store, errorOf('EDQUOT')));
  expect(watch.unwritable()).toEqual({ store: 'module-collections', code: 'DISK_FULL' });
  await eventually('the trial has failed', () => watch.unwritable()?.code === 'STORE_FAILED');
  rmSync(store);
  await eventually('a trial has worked', () => watch.unwritable() === null);
  expect(readdirSync(store)).toEqual([]);
});
