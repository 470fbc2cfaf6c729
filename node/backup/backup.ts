/** Writes the backup of a node that runs or is stopped: see docs/backup.md. */

import { once } from 'node:events';
import { createReadStream, createWriteStream, existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, rm, stat } from 'node:fs/promises';
import { dirname, join, relative, sep } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { loadKey } from '../../server/key-file.ts';
import { withStore } from '../audit/stopped-node.ts';
import { syncDirectory } from '../home/directory.ts';
import { type HomeFiles, loadHomeFiles } from '../home/home.ts';
import { isStateOf, STATE_FILE } from '../home/imported-state.ts';
import type { NodeModules } from '../rpc/module-api.ts';
import { hasDatabase } from '../storage/level/level.ts';
import { levelFiles } from '../storage/temporary-copy.ts';
import { bytesEntry, DESCRIPTION, type Entry, fileEntry, writeArchive } from './archive.ts';
import { codeEntries, type SavedCode } from './code.ts';
import { type Description, FORMAT, type Progress } from './description.ts';
import { copyDirectory, removeLeftovers } from './leftovers.ts';
import { copyLive } from './live-copy.ts';
import { incomplete, neededFiles } from './needs.ts';
import { isSealedDirectory, sealedEntry } from './sealing.ts';
import { openServiceFiles } from './service-files.ts';

/** A node that restarts meanwhile, or installs a snapshot, can spoil a copy. */
const COPIES_MAX = 3;
/** By then a running node has logged that a block is final, also on a slow disk. */
const DECISION_LOGGED_MS = 2_500;
const DRAFT = '.quorate-draft';
const DRAFT_IDLE_MS_MAX = 6 * 60 * 60_000;

interface Written extends Description {
  readonly bytes: number;
  readonly hasCollections: boolean;
  readonly modules: SavedCode;
}

/**
 * Throws NO_DATA, BACKUP_EXISTS, BACKUP_FAILED, and the faults of the settings and of the store. With
 * BACKUP_INCOMPLETE, the backup is kept under another name: it may be the only one of this data.
 */
export async function writeBackup(
  home: string,
  file: string,
  withKeys: boolean,
  modules: NodeModules,
  { stage, signal }: Progress,
): Promise<Written> {
  const files = loadHomeFiles(home, process.env);
  const { genesis, dataDirectory } = files;
  if (existsSync(file)) throw exists(file);
  if (!existsSync(dirname(file))) throw failed(`there is no directory ${dirname(file)}`, 'create it, or change --out');
  if (!hasDatabase(join(dataDirectory, 'level'))) throw noData(dataDirectory);
  await removeLeftovers(dataDirectory);
  await removeAbandonedDrafts(dirname(file));
  await using closing = new AsyncDisposableStack();
  const copy = join(dataDirectory, copyDirectory(process.pid));
  const draft = `${file}.${process.pid}${DRAFT}`;
  const output = createWriteStream(draft, { flags: 'wx', mode: 0o600, flush: true });
  try {
    await once(output, 'ready');
    const services = await openServiceFiles(dataDirectory, closing);
    if (services === null) throw restless();
    const { height, data, needs } = await copyFinalData(files, copy, modules);
    const sealed = await privateEntries(home, dataDirectory, services);
    // After the data, so that it has whatever those blocks have run.
    const { entries: code, ...saved } = codeEntries(home);
    const description: Description = {
      format: FORMAT,
      chainId: genesis.chainId,
      genesisId: genesisId(genesis),
      height,
      createdAt: new Date().toISOString(),
      withKeys,
      needs,
    };
    const described = bytesEntry(DESCRIPTION, utf8(`${JSON.stringify(description, null, 2)}\n`));
    const entries = [described, ...(await homeEntries(files, withKeys)), ...code, ...data, ...sealed];
    const lacking = needs.filter(needed => !entries.some(({ name }) => name === needed));
    const target = lacking.length === 0 ? file : `${file}.incomplete`;
    const show = stage(
      'Writing the backup',
      entries.reduce((sum, { size }) => sum + size, 0),
    );
    let done = 0;
    const wrote = (count: number): void => {
      done += count;
      show(done);
    };
    await writeArchive(entries, output, wrote, signal);
    if (existsSync(target)) throw exists(target);
    await rename(draft, target);
    await syncDirectory(dirname(file));
    if (lacking.length > 0) throw incomplete(target, lacking);
    return { ...description, bytes: (await stat(file)).size, hasCollections: sealed.length > 0, modules: saved };
  } finally {
    output.destroy();
    await rm(draft, { force: true });
    await rm(copy, { recursive: true, force: true });
  }
}

/** Removes the drafts of killed backups by their age, not by process id: machines can share the directory. */
async function removeAbandonedDrafts(directory: string): Promise<void> {
  for (const name of (await readdir(directory).catch(() => [])).filter(name => name.endsWith(DRAFT))) {
    const path = join(directory, name);
    const changedAt = (await stat(path).catch(() => null))?.mtimeMs ?? Date.now();
    if (Date.now() - changedAt > DRAFT_IDLE_MS_MAX) await rm(path).catch(() => {});
  }
}

interface Copied {
  readonly height: Height;
  readonly data: readonly Entry[];
  readonly needs: string[];
  /** Whether the next block may be final by this validator's own vote, which a backup does not keep. */
  readonly mayLackBlock: boolean;
}

/** A node answers clients before it logs that their block is final. If it decides alone, no other has that block. */
async function copyFinalData(files: HomeFiles, copy: string, modules: NodeModules): Promise<Copied> {
  const first = await copyData(files, copy, modules);
  if (!first.mayLackBlock) return first;
  await rm(copy, { recursive: true });
  await sleep(DECISION_LOGGED_MS);
  const second = await copyData(files, copy, modules);
  if (second.height > first.height) return second;
  throw failed(
    `the node stopped while it decided block ${first.height + 1}, which may be final and would be missing`,
    'start the node, which completes that block, and make the backup then',
  );
}

/**
 * Copies the data, and opens the copy: that checks it, and deletes the record of votes. A validator that was restored
 * with old votes would take them for its last ones.
 */
async function copyData(files: HomeFiles, copy: string, modules: NodeModules, attempt = 1): Promise<Copied> {
  try {
    await mkdir(copy, { mode: 0o700 });
    const blobs = await copyLive(files.dataDirectory, copy);
    if (blobs === null) throw restless();
    const found = await withStore({ ...files, dataDirectory: copy }, modules, async (store, cache, rules) => {
      const { replay, records, pending } = store.recovered;
      const last = replay.at(-1)?.block.header.height ?? store.final?.height ?? 0;
      const signers = (replay.at(-1)?.certificate ?? store.certificate(last))?.signatures ?? files.genesis.validators;
      const hasVoted = records.size > 0 && pending.some(({ transactions }) => transactions.length > 0);
      await store.clearRecords();
      const needs = await neededFiles(files, store, cache, rules);
      return { height: last, needs, mayLackBlock: hasVoted && signers.length === 1 };
    });
    const level = (await levelFiles(join(copy, 'level'))).filter(name => name !== 'blobs').map(name => `level/${name}`);
    const log = (await readdir(join(copy, 'log'))).map(name => `log/${name}`);
    const data: Entry[] = [];
    for (const path of [...log, ...level, ...blobs.keys()])
      data.push(fileEntry(`data/${path}`, join(copy, path), blobs.get(path) ?? (await stat(join(copy, path))).size));
    return { ...found, data };
  } catch (error) {
    await rm(copy, { recursive: true, force: true });
    const { syscall, code } = error as NodeJS.ErrnoException;
    if (syscall === 'link') throw failed(`no hard links can be made in ${files.dataDirectory}: ${code}`, LINK_HINT);
    if (attempt < COPIES_MAX) return copyData(files, copy, modules, attempt + 1);
    if (!(error instanceof FaultError)) throw error;
    throw new FaultError({ ...error, message: error.message.replaceAll(copy, files.dataDirectory) });
  }
}

/** Encrypts the files of services, and passes on those that a restore has left encrypted. */
async function privateEntries(home: string, dataDirectory: string, services: readonly Entry[]): Promise<Entry[]> {
  if (services.length > 0) {
    const nodeKey = loadKey(join(home, 'keys', 'node.key'));
    return services.map(entry => sealedEntry(nodeKey, entry));
  }
  const entries: Entry[] = [];
  for (const sealed of (await readdir(dataDirectory)).filter(isSealedDirectory))
    for (const service of await readdir(join(dataDirectory, sealed)))
      for (const file of await readdir(join(dataDirectory, sealed, service))) {
        const path = join(dataDirectory, sealed, service, file);
        entries.push(fileEntry(`data/${sealed}/${service}/${file}`, path, (await stat(path)).size));
      }
  return entries;
}

const LINK_HINT = 'run it as the user of the node, and keep data/ on one file system that has hard links';

/** The small files, which the node replaces as a whole, and the imported state, which never changes. */
async function homeEntries({ path: home, dataDirectory, genesis }: HomeFiles, withKeys: boolean): Promise<Entry[]> {
  const paths = new Map(['config.toml', 'genesis.json'].map(name => [name, join(home, name)]));
  for (const directory of ['auth', ...(withKeys ? ['keys'] : [])].filter(name => existsSync(join(home, name))))
    for (const found of await readdir(join(home, directory), { recursive: true, withFileTypes: true })) {
      const path = join(found.parentPath, found.name);
      const name = relative(home, path).replaceAll(sep, '/');
      if (isHomeFile(name) && (await stat(path)).isFile()) paths.set(name, path);
    }
  for (const name of ['evidence', 'peers'].filter(name => existsSync(join(dataDirectory, name))))
    paths.set(`data/${name}`, join(dataDirectory, name));
  const entries: Entry[] = [];
  for (const [name, path] of paths) entries.push(bytesEntry(name, await readFile(path)));
  const state = join(home, STATE_FILE);
  if (existsSync(state) && (await isStateOf(genesis, createReadStream(state))))
    entries.push(fileEntry(STATE_FILE, state, (await stat(state)).size));
  return entries;
}

/** Whether a name is that of a file outside `data/`. None leads out of the home. */
export const isHomeFile = (name: string): boolean =>
  /^(config\.toml|genesis\.json|(keys|auth\/\w+)\/\w[\w.-]*)$/.test(name);

const failed = (message: string, hint: string): FaultError => new FaultError({ code: 'BACKUP_FAILED', message, hint });

const restless = (): FaultError => failed('the database changes too often', 'try again when the node has less to do');

const exists = (file: string): FaultError =>
  new FaultError({
    code: 'BACKUP_EXISTS',
    message: `${file} exists`,
    hint: 'choose another name, such as one with the date',
  });

const noData = (dataDirectory: string): FaultError =>
  new FaultError({
    code: 'NO_DATA',
    message: `${dataDirectory} has no database`,
    hint: 'give --home the directory of a node that has run',
  });
