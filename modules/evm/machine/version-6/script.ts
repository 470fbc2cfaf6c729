/** Finds the text of the machine's script, which `npm run program` writes to `program/evm.js`. */
import { execFileSync } from 'node:child_process';
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';

const HERE = import.meta.dirname;
const SCRIPT_BYTES_MAX = 16 * 1024 * 1024;

export function machineScript(): string {
  const beside = join(HERE, 'evm.js');
  if (existsSync(beside)) return readFileSync(beside, 'utf8');
  // The sources of a checkout run, whose program may be missing or older than they are.
  const built = join(HERE, '../../../../program/evm.js');
  const timeOf = (path: string): number => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0;
  const sources = readdirSync(join(HERE, 'context')).map(name => join(HERE, 'context', name));
  if (sources.every(source => timeOf(source) <= timeOf(built))) return readFileSync(built, 'utf8');
  return execFileSync(process.execPath, [join(HERE, 'bundle.ts')], { encoding: 'utf8', maxBuffer: SCRIPT_BYTES_MAX });
}
