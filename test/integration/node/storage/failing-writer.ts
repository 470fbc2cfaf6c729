/** A program that writes to a store of collections while files cannot grow for a moment, and prints each outcome. */
import { execFileSync } from 'node:child_process';
import { openDatabase } from '../../../../modules/collections/api/database.ts';
import { serviceStore } from '../../../../node/rpc/services.ts';

const database = await openDatabase(serviceStore(process.argv[2]!));

function limitFiles(bytes: number | 'unlimited'): void {
  execFileSync('prlimit', [`--pid=${process.pid}`, `--fsize=${bytes}:`]);
}

async function put(key: string, bytes: number): Promise<void> {
  const outcome = await database
    .commit(draft => draft.set(key, new Uint8Array(bytes).fill(1)))
    .then(
      () => 'stored',
      error => error.code,
    );
  process.stdout.write(`${key} ${outcome}\n`);
}

await put('before', 50_000);
limitFiles(100_000);
await put('torn', 1_000_000);
await database.ready();
process.stdout.write(`read ${database.get('before')?.length}\n`);
// Too little even to open the store again.
limitFiles(10_000);
await put('refused', 10);
limitFiles('unlimited');
await put('after', 50_000);
await put('last', 50_000);
await database.close();
