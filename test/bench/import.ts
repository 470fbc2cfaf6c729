/** Measures how the import of an Ethereum state grows with its slots, and the first start of a node with it. */
import { execFile } from 'node:child_process';
import { hash } from 'node:crypto';
import { copyFileSync, rmSync, statSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { stopNode } from '../../cli/network/process.ts';
import { networkUp } from '../../cli/network/up.ts';
import { keccak256 } from '../../ledger/crypto/keccak.ts';
import { stateRootOf, storageRootOf } from '../../modules/evm/cli/import/state-root.ts';
import { slotOf } from '../../modules/evm/cli/import/storage.ts';
import { hexOf } from '../../modules/evm/rules/addresses.ts';
import type { Hex } from '../../modules/evm/rules/port.ts';
import { PROGRAM } from '../unit/cli/run.ts';
import { startBenchNetwork } from './bench-network.ts';
import { killOnEarlyEnd } from './cleanup.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

const CONTRACT: Hex = `0x${'c0'.repeat(20)}`;
const CODE = Uint8Array.of(0);
/** Not `maxRSS`, which a process inherits from its parent. */
const REPORT_MEMORY = `data:text/javascript,import { readFileSync } from 'node:fs';
  process.on('exit', () => process.stderr.write(readFileSync('/proc/self/status')));`;

const secondsSince = (start: number): number => rounded((performance.now() - start) / 1_000, 2);

/** Returns the seconds that the import of `keys` slots takes. The limit is ten times those for a tenth of them. */
export async function benchImport({ keys }: { readonly keys: number }, progress: BenchProgress): Promise<BenchResult> {
  await using network = await startBenchNetwork({ validators: 1, senders: 1, isStopped: true });
  const { home } = network.nodes[0]!;
  const directory = join(home, '..');
  const member = network.genesis.members[0]!.id;
  copyFileSync(join(home, 'genesis.json'), join(directory, 'tenth.json'));
  progress('Importing', 0, 2);
  const tenth = await timeImport(Math.floor(keys / 10), join(directory, 'tenth.json'), member);
  progress('Importing', 1, 2);
  const whole = await timeImport(keys, join(home, 'genesis.json'), member);

  async function timeStart(what: string) {
    progress(what, 0, 1);
    const start = performance.now();
    await networkUp(directory);
    const figures = { seconds: secondsSince(start), peakMb: network.memory().peakMb[0] };
    await stopNode(home);
    return figures;
  }

  const firstStart = await timeStart('Building block 0');
  const nextStart = await timeStart('Starting again');
  return {
    name: 'import',
    value: whole.seconds,
    unit: 's',
    ratio: rounded((10 * tenth.seconds) / whole.seconds, 3),
    limit: rounded(10 * tenth.seconds, 2),
    figures: { whole, tenth, timesAsLong: rounded(whole.seconds / tenth.seconds), firstStart, nextStart },
  };
}

async function timeImport(slots: number, genesis: string, member: string) {
  const dump = `${genesis}.dump`;
  await writeFile(dump, dumpOf(slots));
  const command = [PROGRAM, 'evm', 'import', dump, '--genesis', genesis, '--member', member, '--json'];
  const start = performance.now();
  const running = promisify(execFile)(process.execPath, ['--import', REPORT_MEMORY, ...command]);
  killOnEarlyEnd(running.child);
  const { stdout, stderr } = await running;
  const seconds = secondsSince(start);
  const [dumpMb, stateMb] = [dump, JSON.parse(stdout).stateFile].map(path => rounded(statSync(path).size / 2 ** 20));
  rmSync(dump);
  return { slots, seconds, peakMb: Math.round(Number(/VmHWM:\s+(\d+)/.exec(stderr)![1]) / 1_024), dumpMb, stateMb };
}

/** The lines of `geth dump` for one contract, which is the worst case: its slots are sorted together. */
function* dumpOf(count: number): Generator<string> {
  const keys = Array.from({ length: count }, (_, i) => hash('sha256', String(i)));
  const balanceAt = (key: string): string => `01${key.slice(0, 18)}`;
  const slots = keys.map(key => slotOf(key, balanceAt(key)));
  const root = storageRootOf(slots, () => {});
  const codeHash = hexOf(keccak256(CODE));
  const account = { address: CONTRACT, nonce: 1n, balance: 0n, codeHash, slots, storageRoot: root };
  yield `{"root":"${stateRootOf([account], () => root)}"}\n`;
  yield `{"balance":"0","nonce":1,"root":"${root}","codeHash":"${codeHash}","code":"${hexOf(CODE)}","storage":{`;
  for (let at = 0; at < count; at += 10_000) {
    const members = keys.slice(at, at + 10_000).map(key => `"0x${key}":"${balanceAt(key)}"`);
    yield (at === 0 ? '' : ',') + members.join(',');
  }
  yield `},"address":"${CONTRACT}"}\n`;
}
