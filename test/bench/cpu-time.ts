/** Reads the processor time of a process from Linux's /proc. */
import { readdirSync, readFileSync } from 'node:fs';

/** /proc reports times in hundredths of a second, independent of the kernel's timer frequency. */
const TICK_MICROSECONDS = 10_000;
const MAIN = 'main thread';
/** Descriptions of threads, by the names that V8, libuv and the node give them. */
const DESCRIPTIONS: Readonly<Record<string, string>> = {
  V8Worker: 'garbage collector and compiler threads',
  'libuv-worker': 'file and database threads',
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
