/** The code that the operator of a node has installed: the files `modules/SHA256.js` in its home. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { sha256Hex } from '#crypto';
import { CODE_FOLDER, codeFileOf } from '../../ledger/module/installed.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';

/** By the path below the home, with `/`. */
export type CodeFiles = ReadonlyMap<string, Bytes>;

export const isCodeFile = (name: string): boolean => /^modules\/[\da-f]{64}\.js$/.test(name);

export const matchesName = (name: string, bytes: Bytes): boolean => name === codeFileOf(sha256Hex(bytes));

export interface InstalledCode {
  readonly intact: CodeFiles;
  /** The files that no longer have the hash in their name. No node runs them. */
  readonly changed: readonly string[];
}

export function readInstalledCode(home: string): InstalledCode {
  const intact = new Map<string, Bytes>();
  const changed: string[] = [];
  const files = existsSync(join(home, CODE_FOLDER)) ? readdirSync(join(home, CODE_FOLDER)) : [];
  const names = files.map(file => `${CODE_FOLDER}/${file}`);
  for (const name of names.filter(isCodeFile).sort()) {
    const bytes = readFileSync(join(home, name));
    if (matchesName(name, bytes)) intact.set(name, bytes);
    else changed.push(name);
  }
  return { intact, changed };
}
