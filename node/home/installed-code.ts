/** The code that the operator of a node has installed: files named `FOLDER/SHA256.js`, in the folders that modules declare. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { sha256Hex } from '#crypto';
import type { Bytes } from '../../ledger/types/bytes.ts';

/** By the path below the home, with `/`. */
export type CodeFiles = ReadonlyMap<string, Bytes>;

export const isCodeFile = (name: string): boolean => /^[a-z]+\/[\da-f]{64}\.js$/.test(name);

export const matchesName = (name: string, bytes: Bytes): boolean => basename(name, '.js') === sha256Hex(bytes);

export interface InstalledCode {
  readonly intact: CodeFiles;
  /** The files that no longer have the hash in their name. No node runs them. */
  readonly changed: readonly string[];
}

export function readInstalledCode(home: string, folders: readonly string[]): InstalledCode {
  const intact = new Map<string, Bytes>();
  const changed: string[] = [];
  const names = folders
    .filter(folder => existsSync(join(home, folder)))
    .flatMap(folder => readdirSync(join(home, folder)).map(file => `${folder}/${file}`));
  for (const name of names.filter(isCodeFile).sort()) {
    const bytes = readFileSync(join(home, name));
    if (matchesName(name, bytes)) intact.set(name, bytes);
    else changed.push(name);
  }
  return { intact, changed };
}
