import { execFileSync } from 'node:child_process';
import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { openDatabase } from '../../../../modules/collections/api/database.ts';
import { serviceDirectory } from '../../../../node/home/directory.ts';
import { diskFault } from '../../../../node/home/disk-faults.ts';
import { serviceStore } from '../../../../node/rpc/services.ts';
import { publicFault } from '../../../../server/errors.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

it('a store of collections keeps what it acknowledges after a failed write', async () => {
  const directory = temporaryDirectory();
  const script = join(import.meta.dirname, 'failing-writer.ts');
  const printed = execFileSync(process.execPath, [script, directory], { encoding: 'utf8' });
  expect(printed).toBe('before stored\ntorn DISK_FULL\nread 50000\nrefused DISK_FULL\nafter stored\nlast stored\n');
  const database = await openDatabase(serviceStore(directory));
  const keys = ['before', 'torn', 'refused', 'after', 'last'].filter(key => database.get(key) !== null);
  await database.close();
  expect(keys).toEqual(['before', 'after', 'last']);
});

it('a client learns that the disk is full, but no path', () => {
  const full = diskFault('STORE_FAILED', '/secret', Object.assign(new Error('full'), { code: 'ENOSPC' }));
  expect(publicFault(full).code).toBe('DISK_FULL');
  expect(JSON.stringify(publicFault(full))).not.toContain('secret');
});

it('a store of collections whose last write is damaged says to keep it', async () => {
  const directory = join(temporaryDirectory(), serviceDirectory('collections'));
  const database = await openDatabase(serviceStore(directory));
  await database.commit(draft => draft.set('price', Uint8Array.of(41)));
  await database.close();
  const log = join(directory, readdirSync(directory).find(name => name.endsWith('.log'))!);
  writeFileSync(log, readFileSync(log, 'latin1').replace('price', 'prise'), 'latin1');
  const hint = expect.stringMatching(/move .*module-collections to another place and keep it/);
  await expect(openDatabase(serviceStore(directory))).rejects.toMatchObject({ code: 'STORE_DAMAGED', hint });
});
