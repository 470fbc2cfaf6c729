/** Finds the scripts of the pages, which `npm run program` writes to `program/explorer.json`. */
import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';

const BUNDLE_BYTES_MAX = 16 * 1024 * 1024;

async function bundleText(): Promise<string> {
  const beside = join(import.meta.dirname, 'explorer.json');
  if (existsSync(beside)) return readFile(beside, 'utf8');
  // The sources of a checkout run. An import would put the bundler into the program.
  const command = [join(import.meta.dirname, '..', 'scripts', 'bundle-pages.ts')];
  return (await promisify(execFile)(process.execPath, command, { maxBuffer: BUNDLE_BYTES_MAX })).stdout;
}

/** File name → code. */
export const loadScripts = async (): Promise<ReadonlyMap<string, string>> =>
  new Map(Object.entries(JSON.parse(await bundleText())));
