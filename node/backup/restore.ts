/** Restores a node from its backup: see docs/backup.md. */

import { createReadStream, createWriteStream, existsSync, readFileSync } from 'node:fs';
import { mkdir, mkdtempDisposable, readdir, rename, rm, stat, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { publicKeyOf } from '#crypto';
import { decodeText, normaliseUtf8 } from '../../client/text/decode-text.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import { genesisId } from '../../ledger/genesis/genesis.ts';
import { EMPTY } from '../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import { loadKey } from '../../server/key-file.ts';
import { withStore } from '../audit/stopped-node.ts';
import { loadConfig, parseConfig } from '../home/config.ts';
import { isServiceDirectory, syncDirectory } from '../home/directory.ts';
import { loadGenesis, loadHomeFiles } from '../home/home.ts';
import { isStateOf, STATE_FILE } from '../home/imported-state.ts';
import { isCodeFile, matchesName } from '../home/installed-code.ts';
import { removeUnusedFiles } from '../home/key-use.ts';
import { checkDirectoryOwner } from '../home/owner.ts';
import { replaceLargeFile } from '../home/replace-file.ts';
import type { NodeModules } from '../rpc/module-api.ts';
import { DESCRIPTION, damaged, type Entry, readArchive } from './archive.ts';
import { isHomeFile } from './backup.ts';
import { type BackedUpCode, CODE_MAC, type RestoredCode, restoreCode } from './code.ts';
import { type Description, type Progress, parseDescription } from './description.ts';
import { RESTORE_DIRECTORY } from './leftovers.ts';
import { incomplete, neededFiles } from './needs.ts';
import { hasFiles, isSealedDirectory, sealedDirectory, unseal } from './sealing.ts';

const DATA_FILE = /^data\/(evidence|peers|(log|level|level\/blobs|(sealed-[\da-f]+\/)?module-[a-z]+)\/\w[\w.-]*)$/;
const isStreamed = (name: string): boolean => name === STATE_FILE || DATA_FILE.test(name);
/** The other files are kept in memory. A genesis with many accounts is the largest. */
const HOME_BYTES_MAX = 512 * 1024 * 1024;

interface Checked {
  readonly description: Description;
  readonly homeFiles: ReadonlyMap<string, Buffer>;
  readonly code: BackedUpCode;
  /** The names of the bundles and of the imported state, if they are intact. */
  readonly intact: ReadonlySet<string>;
}

/** Reads the whole backup, and writes nothing. Throws NOT_A_BACKUP, BACKUP_DAMAGED and FORMAT_TOO_NEW. */
async function readBackup(file: string, { stage, signal }: Progress): Promise<Checked> {
  const homeFiles = new Map<string, Buffer>();
  const codeFiles = new Map<string, Buffer>();
  let mac: Buffer | null = null;
  let description: Description | undefined;
  let homeBytes = 0;
  let hasState = false;

  async function visit({ name, size, read }: Entry): Promise<void> {
    if (name === STATE_FILE) {
      const genesis = parseGenesis(normaliseUtf8(homeFiles.get('genesis.json') ?? EMPTY));
      if (!genesis.ok) throw damaged(file, 'genesis.json is missing or not valid');
      hasState = await isStateOf(genesis.value, read());
      return;
    }
    if (isStreamed(name)) {
      for await (const _ of read());
      return;
    }
    homeBytes += size;
    const belongs = name === DESCRIPTION || name === CODE_MAC || isHomeFile(name) || isCodeFile(name);
    if (!belongs || homeBytes > HOME_BYTES_MAX) throw damaged(file, `${name} does not belong to it`);
    const bytes = await buffer(read() as AsyncIterable<Uint8Array>);
    if (name === DESCRIPTION) description = parseDescription(file, bytes);
    else if (name === CODE_MAC) mac = bytes;
    else if (isCodeFile(name)) codeFiles.set(name, bytes);
    else homeFiles.set(name, bytes);
  }

  await readArchive(file, visit, stage('Checking the backup', (await stat(file)).size), signal);
  const missing = ['config.toml', 'genesis.json'].find(name => !homeFiles.has(name));
  if (missing !== undefined) throw damaged(file, `${missing} is missing`);
  for (const [name, bytes] of codeFiles)
    if (!matchesName(name, bytes)) throw damaged(file, `${name} does not have the hash in its name`);
  const intact = new Set([...codeFiles.keys(), ...(hasState ? [STATE_FILE] : [])]);
  return { description: description!, homeFiles, code: { files: codeFiles, mac }, intact };
}

/** For a backup that does not list the files that its blocks need. Opens its ledger in a temporary directory. */
async function findNeeds(
  file: string,
  { homeFiles, code }: Checked,
  modules: NodeModules,
  progress: Progress,
): Promise<string[]> {
  await using home = await mkdtempDisposable(join(tmpdir(), 'quorate-backup-'));
  for (const [name, bytes] of [...homeFiles, ...code.files])
    if (!name.startsWith('keys/')) await writeDurably(join(home.path, name), Buffer.from(bytes));
  await extractData(file, home.path, progress, name => name === STATE_FILE || /^data\/(log|level)\//.test(name));
  const files = { ...loadHomeFiles(home.path, {}), dataDirectory: home.path };
  return await withStore(files, modules, (store, cache, rules) => neededFiles(files, store, cache, rules));
}

/** Changes no home. Throws NOT_A_BACKUP, BACKUP_DAMAGED, FORMAT_TOO_NEW and BACKUP_INCOMPLETE. */
export async function checkBackup(file: string, modules: NodeModules, progress: Progress): Promise<Checked> {
  const checked = await readBackup(file, progress);
  const { needs: listed, format } = checked.description;
  const needs = listed ?? (format < 3 ? [] : await findNeeds(file, checked, modules, progress));
  const lacking = needs.filter(name => !checked.intact.has(name));
  if (lacking.length > 0) throw incomplete(file, lacking);
  return checked;
}

export interface Restored extends Description {
  /** The files of the backup that the home already had, with whatever content. */
  readonly kept: readonly string[];
  /** `sealed`: they wait for the node's key. `withheld`: they are of another node. `kept`: the home has newer ones. */
  readonly collections: 'none' | 'restored' | 'sealed' | 'withheld' | 'kept';
  readonly modules: RestoredCode;
  /** What its blocks need, and neither the backup nor the home has. */
  readonly lacking: readonly string[];
}

/**
 * Adds to `home` what it lacks, and replaces no file but installed code that was changed. Throws the faults of
 * {@link readBackup}, DATA_EXISTS, WRONG_GENESIS and NOT_DATA_OWNER before it writes anything.
 */
export async function restoreBackup(file: string, home: string, progress: Progress): Promise<Restored> {
  const { description, homeFiles, code, intact } = await readBackup(file, progress);
  const has = (name: string): boolean => existsSync(join(home, name));
  const config = has('config.toml')
    ? loadConfig(join(home, 'config.toml'), process.env)
    : unwrap(parseConfig(decodeText(homeFiles.get('config.toml')!), process.env));
  const dataDirectory = resolve(home, config.storage.directory);
  if (has('genesis.json') && genesisId(loadGenesis(join(home, 'genesis.json'))) !== description.genesisId)
    throw otherNetwork(file, home);
  if (['level', 'log'].some(name => hasFiles(join(dataDirectory, name)))) throw dataExists(dataDirectory);
  for (const directory of [home, dataDirectory]) checkDirectoryOwner(directory);

  // Keys of two nodes must not be mixed: an observer would become the validator of the backup.
  const hasKeys = has('keys/node.key');
  const kept = [...homeFiles.keys()].filter(name => has(name) || (hasKeys && name.startsWith('keys/')));
  const keyFile = join(home, 'keys', 'node.key');
  const ownKey = hasKeys ? loadKey(keyFile) : null;
  // The first format has private data in clear, and only its key tells whose it is.
  const isOthers = hasKeys && homeFiles.get('keys/node.key')?.equals(readFileSync(keyFile)) === false;

  function fateOf(name: string, services: readonly string[]): Restored['collections'] {
    const isSealed = isSealedDirectory(name);
    if (isSealed ? ownKey !== null && name !== sealedDirectory(publicKeyOf(ownKey)) : isOthers) return 'withheld';
    // What a module has stored outlasts the loss of the ledger's database, and is newer than the backup.
    if (services.every(service => hasFiles(join(dataDirectory, service)))) return 'kept';
    return isSealed && !has('keys/node.key') ? 'sealed' : 'restored';
  }

  let collections: Restored['collections'] = 'none';
  let modules: RestoredCode;
  const draft = join(dataDirectory, RESTORE_DIRECTORY);
  await rm(draft, { recursive: true, force: true });
  try {
    await extractData(file, draft, progress, isStreamed);
    modules = await restoreCode(home, code, ownKey);
    for (const [name, bytes] of homeFiles) if (!kept.includes(name)) await writeDurably(join(home, name), bytes);
    await restoreStateFile(join(draft, STATE_FILE), join(home, STATE_FILE));
    const names = await readdir(draft);
    const isPrivate = (name: string): boolean => isSealedDirectory(name) || isServiceDirectory(name);
    for (const name of names.filter(isPrivate)) {
      collections = fateOf(name, isSealedDirectory(name) ? await readdir(join(draft, name)) : [name]);
      if (collections === 'withheld' || collections === 'kept') continue;
      // An earlier restore that was interrupted may have left it.
      if (isSealedDirectory(name)) await rm(join(dataDirectory, name), { recursive: true, force: true });
      await rename(join(draft, name), join(dataDirectory, name));
    }
    if (has('keys/node.key')) await unseal(dataDirectory, ownKey ?? loadKey(keyFile));
    // The database comes last: a log without it is what a node accepts after `data/level` was deleted.
    for (const name of [...names.filter(each => !isPrivate(each) && each !== 'level'), 'level'])
      await rename(join(draft, name), join(dataDirectory, name));
    await removeUnusedFiles(home, dataDirectory);
    await syncDirectory(dataDirectory);
  } finally {
    await rm(draft, { recursive: true, force: true });
  }
  const lacking = (description.needs ?? []).filter(name => !intact.has(name) && !has(name));
  return { ...description, kept, collections, modules, lacking };
}

async function extractData(
  file: string,
  to: string,
  { stage, signal }: Progress,
  isWanted: (name: string) => boolean,
): Promise<void> {
  const directories = new Set<string>();
  async function visit({ name, read }: Entry): Promise<void> {
    if (!isStreamed(name) || !isWanted(name)) {
      for await (const _ of read());
      return;
    }
    const path = join(to, name.replace(/^data\//, ''));
    if (!directories.has(dirname(path))) await mkdir(dirname(path), { recursive: true, mode: 0o700 });
    directories.add(dirname(path));
    await pipeline(read(), createWriteStream(path, { mode: 0o600, flush: true }));
  }
  await readArchive(file, visit, stage('Restoring', (await stat(file)).size), signal);
  for (const directory of directories) await syncDirectory(directory);
}

/** Copies it, as the data may have a disk of its own. */
async function restoreStateFile(extracted: string, path: string): Promise<void> {
  if (existsSync(extracted) && !existsSync(path)) await replaceLargeFile(path, createReadStream(extracted));
  await rm(extracted, { force: true });
}

async function writeDurably(path: string, bytes: Buffer): Promise<void> {
  await mkdir(dirname(path), { recursive: true, mode: 0o700 });
  await writeFile(path, bytes, { flag: 'wx', mode: 0o600, flush: true });
  await syncDirectory(dirname(path));
}

const dataExists = (dataDirectory: string): FaultError =>
  new FaultError({
    code: 'DATA_EXISTS',
    message: `${dataDirectory} has the data of a node`,
    hint: 'restore into another directory, or stop the node and move only log/ and level/ away: a restore never replaces anything',
    data: { path: dataDirectory },
  });

const otherNetwork = (file: string, home: string): FaultError =>
  new FaultError({
    code: 'WRONG_GENESIS',
    message: `${file} is of another network than ${join(home, 'genesis.json')}`,
    hint: 'restore it into an empty directory, or use a backup of this network',
  });
