/**
 * What the services of modules store is private to the node's member, so a backup has it encrypted for the node's key.
 * Each file is a salt, the ciphertext of AES-256-GCM, and its tag. HKDF derives the key of a file from the node's key,
 * the salt and the file's name.
 */
import { createCipheriv, createDecipheriv, hkdfSync, randomBytes } from 'node:crypto';
import { createWriteStream, existsSync, readdirSync } from 'node:fs';
import { mkdir, readdir, rename, rm, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { pipeline } from 'node:stream/promises';
import { publicKeyOf } from '#crypto';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { syncDirectory } from '../home/directory.ts';
import { damaged, type Entry, fileEntry } from './archive.ts';

const CIPHER = 'aes-256-gcm';
const KEY_BYTES = 32;
const SALT_BYTES = 32;
const TAG_BYTES = 16;
/** Each file has a key of its own. */
const NONCE = new Uint8Array(12);

/** Below `data/`, in a backup and in a home that does not have that key yet. */
export const sealedDirectory = (owner: PublicKey): string => `sealed-${owner}`;
export const isSealedDirectory = (name: string): boolean => /^sealed-[\da-f]+$/.test(name);

export const hasFiles = (directory: string): boolean => existsSync(directory) && readdirSync(directory).length > 0;

export const fileKey = ({ secret }: SecretKey, salt: Uint8Array, name: string): Uint8Array =>
  new Uint8Array(hkdfSync('sha256', secret, salt, `quorate/backup/1 ${name}`, KEY_BYTES));

/** The name of `entry` is relative to `data/`. */
export function sealedEntry(nodeKey: SecretKey, { name, size, read }: Entry): Entry {
  return {
    name: `data/${sealedDirectory(publicKeyOf(nodeKey))}/${name}`,
    size: SALT_BYTES + size + TAG_BYTES,
    async *read() {
      const salt = randomBytes(SALT_BYTES);
      const cipher = createCipheriv(CIPHER, fileKey(nodeKey, salt, name), NONCE);
      yield salt;
      for await (const chunk of read()) yield cipher.update(chunk);
      yield Buffer.concat([cipher.final(), cipher.getAuthTag()]);
    },
  };
}

async function unsealFile(nodeKey: SecretKey, name: string, from: string, to: string): Promise<void> {
  const size = (await stat(from)).size - SALT_BYTES - TAG_BYTES;
  const part = (start: number, length: number): Readable => Readable.from(fileEntry(name, from, length, start).read());
  const salt = await buffer(part(0, SALT_BYTES));
  const tag = await buffer(part(SALT_BYTES + size, TAG_BYTES));
  const decipher = createDecipheriv(CIPHER, fileKey(nodeKey, salt, name), NONCE).setAuthTag(tag);
  await pipeline(part(SALT_BYTES, size), decipher, createWriteStream(to, { mode: 0o600, flush: true }));
}

async function unsealDatabase(nodeKey: SecretKey, sealed: string, service: string, to: string): Promise<void> {
  await mkdir(to, { recursive: true, mode: 0o700 });
  for (const file of await readdir(join(sealed, service))) {
    const from = join(sealed, service, file);
    await unsealFile(nodeKey, `${service}/${file}`, from, join(to, file)).catch(error => {
      // Errors of the system, such as a full disk, name their call.
      throw 'syscall' in error ? error : damaged(from, 'it cannot be decrypted');
    });
  }
  await syncDirectory(to);
}

/**
 * Decrypts what a restore has left for this key. A service that has a database keeps it, and the encrypted one stays
 * too: each can have what the other lacks. Throws BACKUP_DAMAGED.
 */
export async function unseal(dataDirectory: string, nodeKey: SecretKey): Promise<void> {
  const sealed = join(dataDirectory, sealedDirectory(publicKeyOf(nodeKey)));
  const drafts = join(dataDirectory, 'unsealing');
  const draftOf = (service: string): string => join(drafts, basename(sealed), service);
  for (const service of existsSync(sealed) ? await readdir(sealed) : []) {
    const database = join(dataDirectory, service);
    const files = join(draftOf(service), 'files');
    if (!hasFiles(database)) {
      await rm(files, { recursive: true, force: true });
      await unsealDatabase(nodeKey, sealed, service, files);
      await rename(files, database);
      await syncDirectory(dataDirectory);
    }
    // The emptied draft shows, also after a crash, that the database has come from this copy.
    if (existsSync(draftOf(service)) && !existsSync(files)) await rm(join(sealed, service), { recursive: true });
  }
  if (!hasFiles(sealed)) await rm(sealed, { recursive: true, force: true });
  await rm(drafts, { recursive: true, force: true });
}
