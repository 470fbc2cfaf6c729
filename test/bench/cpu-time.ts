/** Reads the processor time of a process, and of the machine, from Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs';

/** /proc reports times in hundredths of a second, independent of the kernel's timer frequency. */
const TICK_MICROSECONDS = 10_000;
/** Position of `steal` in the first line of /proc/stat: see proc_stat(5). */
const STEAL_FIELD = 8;
const MAIN = 'main thread';
export const STORAGE_THREADS = 'file and database threads';
/** Descriptions of threads, by the names that V8, libuv and the node give them. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  V8Worker: 'garbage collector and compiler threads',
  'libuv-worker': STORAGE_THREADS,
  verification: 'verification threads',
};

/** Processor time in microseconds since the start of the process, by purpose of the thread. */
export interface CpuTime {
  /** The thread that runs the JavaScript of the program. */
  readonly main: number;
  /** Times of all other threads, by description. */
  readonly helpers: ReadonlyMap<string, number>;
}

export const totalOf = ({ main, helpers }: CpuTime): number => helpers.values().reduce((sum, each) => sum + each, main);

export function readCpuTime(pid: number): CpuTime {
  const times = new Map<string, number>();
  for (const thread of readdirSync(`/proc/${pid}/task`)) {
    const stat = readFileSync(`/proc/${pid}/task/${thread}/stat`, 'utf8');
    // The name of a thread is in parentheses and may itself contain spaces and parentheses, so find its end from the
    // right.
    const end = stat.lastIndexOf(')');
    const fields = stat.slice(end + 2).split(' ');
    const name =
      Number(thread) === pid ? MAIN : (DESCRIPTIONS[stat.slice(stat.indexOf('(') + 1, end)] ?? 'other threads');
    times.set(name, (times.get(name) ?? 0) + (Number(fields[11]) + Number(fields[12])) * TICK_MICROSECONDS);
  }
  const main = times.get(MAIN) ?? 0;
  times.delete(MAIN);
  return { main, helpers: times };
}

/**
 * Returns the seconds since the start of a virtual machine in which its cores had work, but the host ran something
 * else; summed over all cores. 0 on other machines.
 */
export function stolenSeconds(): number {
  const fields = readFileSync('/proc/stat', 'utf8').split(/\s+/, STEAL_FIELD + 1);
  return (Number(fields[STEAL_FIELD]) * TICK_MICROSECONDS) / 1e6;
}
