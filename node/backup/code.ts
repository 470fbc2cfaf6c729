/** The installed code in a backup. Only the node's own operator may decide what it runs, whoever has made the backup. */
import { createHmac } from 'node:crypto';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { type Bytes, EMPTY, equalBytes } from '../../ledger/types/bytes.ts';
import { loadKey } from '../../server/key-file.ts';
import { type CodeFiles, readInstalledCode } from '../home/installed-code.ts';
import { installFile } from '../home/replace-file.ts';
import { bytesEntry, type Entry } from './archive.ts';
import { fileKey } from './sealing.ts';

/** Shows that the node with a certain key had these files. Its public key would not: anybody can write that. */
export const CODE_MAC = 'installed.mac';

/** The names are enough, as each has the hash of its content. */
function macOf(nodeKey: SecretKey, files: CodeFiles): Bytes {
  const key = fileKey(nodeKey, EMPTY, CODE_MAC);
  const names = [...files.keys()].sort().join('\n');
  return createHmac('sha256', key).update(names).digest();
}

export interface SavedCode {
  readonly saved: readonly string[];
  /** These are left out, because they were changed after their installation. */
  readonly changed: readonly string[];
}

export function codeEntries(home: string): SavedCode & { readonly entries: readonly Entry[] } {
  const { intact, changed } = readInstalledCode(home);
  const entries = [...intact].map(([name, bytes]) => bytesEntry(name, bytes));
  const keyFile = join(home, 'keys', 'node.key');
  if (intact.size > 0 && existsSync(keyFile)) entries.push(bytesEntry(CODE_MAC, macOf(loadKey(keyFile), intact)));
  return { entries, saved: [...intact.keys()], changed };
}

export interface BackedUpCode {
  readonly files: CodeFiles;
  readonly mac: Bytes | null;
}

export interface RestoredCode {
  readonly restored: readonly string[];
  /** The home has these already. */
  readonly kept: readonly string[];
  /** The operator of another node has installed these. */
  readonly withheld: readonly string[];
}

/** `ownKey` is the node key that the home had before. A home without one becomes the node of the backup. */
export async function restoreCode(
  home: string,
  { files, mac }: BackedUpCode,
  ownKey: SecretKey | null,
): Promise<RestoredCode> {
  const isOwn = ownKey === null || (mac !== null && equalBytes(mac, macOf(ownKey, files)));
  const { intact, changed } = readInstalledCode(home);
  const lacking = [...files.keys()].filter(name => !intact.has(name));
  // The name of a changed file shows that this operator has installed the original.
  const restored = lacking.filter(name => isOwn || changed.includes(name));
  for (const name of restored) await installFile(join(home, name), files.get(name)!);
  return {
    restored,
    kept: [...files.keys()].filter(name => intact.has(name)),
    withheld: lacking.filter(name => !restored.includes(name)),
  };
}
