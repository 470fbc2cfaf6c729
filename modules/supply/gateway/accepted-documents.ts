/**
 * The documents that a gateway has accepted and not yet captured, as files of a folder. Their senders rely on the
 * answer and do not send them again, so they must survive a crash of the gateway or of the machine.
 */
import { randomUUID } from 'node:crypto';
import { mkdirSync, readdirSync, readFileSync, renameSync, rmSync, statSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { syncToDisk, tryLockFile } from '../../../cli/module.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { FaultError } from '../../../ledger/types/errors.ts';

/**
 * Names begin with the time of acceptance in ms, which is different for each document, so they sort in that order. The
 * job's id follows, and the CRC-32 of the content, which files of release 0.1.0 lack.
 */
const NAME = /^(\d{13})-([\w-]+)(?:\.(\d+))?(\.rollback)?\.jsonld$/;
const DRAFT = '.draft';
const REFUSED = 'refused';
/** Documents that are written at the same time. Each has a file open meanwhile. */
const WRITES_MAX = 64;
/** The latest refused documents, which are removed when there are more, so that they do not fill the disk. */
const REFUSED_KEPT = 1_000;
const REFUSED_BYTES_KEPT = 256 * 1024 * 1024;
/** By which part of these bounds the folder grows before it is listed again. No request is answered meanwhile. */
const REFUSED_EXCESS_RATIO = 0.1;

/** Whether the other events of a document are recorded if one is refused, in the words of the standard. */
export type ErrorBehaviour = 'proceed' | 'rollback';

export interface AcceptedDocument {
  readonly captureID: string;
  readonly behaviour: ErrorBehaviour;
  readonly createdAt: string;
  readonly length: number;
  read(): Bytes;
  remove(): Promise<void>;
  /** Moves it to the folder `refused`, because its sender may no longer have it. Returns its new path. */
  refuse(): string;
}

export interface AcceptedDocuments {
  /**
   * Returns once the document is on the disk, in the order of the calls. Documents that come while others are written
   * are then written together, because the disk takes about as long for many as for one.
   */
  add(document: Bytes, behaviour?: ErrorBehaviour): Promise<AcceptedDocument>;
  /** The documents that were left when the gateway ended, in the order in which they came. */
  readonly left: readonly AcceptedDocument[];
}

interface Waiting {
  readonly document: Bytes;
  readonly behaviour: ErrorBehaviour;
  readonly added: PromiseWithResolvers<AcceptedDocument>;
}

/** A flipped bit in a quantity or an id would leave a valid document, which the gateway would sign. */
function readIntact(path: string, checksum: string | undefined): Bytes {
  const document = readFileSync(path);
  if (checksum === undefined || Number(checksum) === crc32(document)) return document;
  throw new FaultError({
    code: 'STORE_DAMAGED',
    message: "the document has changed on the gateway's disk since it was accepted",
    hint: 'send the document again, and have that disk checked',
  });
}

/** Returns null if there is no document of this name. */
function documentAt(folder: string, name: string, onRefused: (length: number) => void): AcceptedDocument | null {
  const [, time, captureID, checksum, rollback] = NAME.exec(name) ?? [];
  if (captureID === undefined) return null;
  const path = join(folder, name);
  const file = statSync(path);
  if (!file.isFile()) return null;
  return {
    captureID,
    behaviour: rollback === undefined ? 'proceed' : 'rollback',
    createdAt: new Date(Number(time)).toISOString(),
    length: file.size,
    read() {
      if (statSync(path, { throwIfNoEntry: false })) return readIntact(path, checksum);
      throw new FaultError({
        code: 'WITHDRAWN',
        message: 'the document was withdrawn: its file was deleted',
        hint: 'if that was a mistake, send the document again',
      });
    },
    remove: () => rm(path, { force: true }),
    refuse() {
      const target = join(folder, REFUSED, name);
      renameSync(path, target);
      onRefused(file.size);
      return target;
    },
  };
}

export function openAcceptedDocuments(folder: string): AcceptedDocuments {
  const refused = join(folder, REFUSED);
  mkdirSync(refused, { recursive: true, mode: 0o700 });
  const onRefused = createPruner(refused);
  const fromName = (name: string) => documentAt(folder, name, onRefused);
  const names = readdirSync(folder).sort();
  // Their senders got no answer.
  for (const name of names) if (name.endsWith(DRAFT)) rmSync(join(folder, name), { force: true });
  const left = names.flatMap(name => fromName(name) ?? []);
  let newest = Date.parse(left.at(-1)?.createdAt ?? '') || 0;
  const waiting: Waiting[] = [];
  let last = Promise.resolve();

  async function write({ document, behaviour }: Waiting): Promise<string> {
    newest = Math.max(Date.now(), newest + 1);
    const name = `${newest}-${randomUUID()}.${crc32(document)}${behaviour === 'rollback' ? '.rollback' : ''}.jsonld`;
    const draft = join(folder, name + DRAFT);
    try {
      await writeFile(draft, document, { mode: 0o600, flush: true });
      await rename(draft, join(folder, name));
    } catch (error) {
      // On a full disk, its space is needed for the next one.
      await rm(draft, { force: true });
      throw error;
    }
    return name;
  }

  async function writeWaiting(): Promise<void> {
    const group = waiting.splice(0, WRITES_MAX);
    if (group.length === 0) return;
    const written = group.map(write);
    const synced = Promise.allSettled(written).then(() => syncToDisk(folder));
    for (const [i, { added }] of group.entries())
      await synced.then(async () => added.resolve(fromName(await written[i]!)!)).catch(added.reject);
  }

  return {
    left,
    add(document, behaviour = 'proceed') {
      const added = Promise.withResolvers<AcceptedDocument>();
      waiting.push({ document, behaviour, added });
      last = last.then(writeWaiting);
      return added.promise;
    },
  };
}

/**
 * Returns a function to call with the length of each new file of the folder. It removes the oldest files the first
 * time, and then now and again. It keeps no list of them, because people change and delete those that they repair.
 */
function createPruner(folder: string): (length: number) => void {
  let filesLeft = 0;
  let bytesLeft = 0;
  return length => {
    filesLeft -= 1;
    bytesLeft -= length;
    if (filesLeft > 0 && bytesLeft > 0) return;
    removeOldest(folder);
    filesLeft = REFUSED_EXCESS_RATIO * REFUSED_KEPT;
    bytesLeft = REFUSED_EXCESS_RATIO * REFUSED_BYTES_KEPT;
  };
}

function removeOldest(folder: string): void {
  let bytes = 0;
  for (const [i, name] of readdirSync(folder).sort().reverse().entries()) {
    const path = join(folder, name);
    bytes += statSync(path).size;
    if (i >= REFUSED_KEPT || bytes > REFUSED_BYTES_KEPT) rmSync(path, { recursive: true, force: true });
  }
}

/**
 * Locks the folder for this gateway until that ends, in whatever way: a second one would capture the same documents,
 * and remove those that the first is still writing. Call this before {@link openAcceptedDocuments}. Returns a function
 * that gives the folder back.
 */
export async function lockFolder(folder: string): Promise<() => void> {
  mkdirSync(folder, { recursive: true, mode: 0o700 });
  const unlock = tryLockFile(join(folder, 'lock'));
  if (unlock !== null) return unlock;
  throw new FaultError({
    code: 'GATEWAY_RUNS',
    message: `another gateway for this wallet uses ${folder}`,
    hint: 'send documents to that one, or stop it first',
  });
}
