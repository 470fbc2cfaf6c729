import { spawn } from 'node:child_process';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { main } from '../../../app/main.ts';

export const PROGRAM = join(import.meta.dirname, '../../../cli/quorate.js');

export interface CommandResult {
  readonly code: number | null;
  readonly stdout: string;
  readonly stderr: string;
  /** Parses stdout as JSON. Throws with the text of stderr if the command failed. */
  json<T = Record<string, unknown>>(): T;
}

export interface Environment {
  /** Added to the environment of this process, from which the settings of Quorate are removed. */
  readonly env?: Readonly<Record<string, string>>;
}

export interface RunOptions extends Environment {
  /** Text for stdin. */
  readonly input?: string;
  readonly cwd?: string;
  /** Options of Node itself. */
  readonly node?: readonly string[];
  /** Whether every write to a file fails, as on a full disk. */
  readonly isDiskFull?: boolean;
}

const commandResult = (
  args: readonly string[],
  { code, stdout, stderr }: Omit<CommandResult, 'json'>,
): CommandResult => ({
  code,
  stdout,
  stderr,
  json() {
    if (code !== 0) throw new Error(`quorate ${args.join(' ')} ended with ${code}: ${stderr}`);
    return JSON.parse(stdout);
  },
});

const environment = ({ env }: Environment): NodeJS.ProcessEnv => {
  const inherited = Object.entries(process.env).filter(([name]) => !name.startsWith('QUORATE_'));
  return { ...Object.fromEntries(inherited), NO_COLOR: '1', ...env };
};

/** Runs the command line as a process of its own. Needed for tests of starting, stdin and signals. */
export async function spawnCli(args: readonly string[], options: RunOptions = {}): Promise<CommandResult> {
  const limit = options.isDiskFull ? 'ulimit -f 0; ' : '';
  const command = [process.execPath, ...(options.node ?? []), PROGRAM, ...args];
  const child = spawn('sh', ['-c', `${limit}exec "$0" "$@"`, ...command], {
    env: environment(options),
    cwd: options.cwd,
  });
  child.stdin.end(options.input ?? '');
  const [stdout, stderr, code] = await Promise.all([
    text(child.stdout),
    text(child.stderr),
    new Promise<number | null>(resolve => child.once('close', resolve)),
  ]);
  return commandResult(args, { code, stdout, stderr });
}

export interface Terminal {
  /** Everything that was written so far, including the sequences that move the cursor. */
  shown(): string;
  press(keys: string): void;
  readonly ended: Promise<void>;
}

/** Runs the command line on a pseudo-terminal. */
export function openTerminal(args: readonly string[], options: Environment = {}): Terminal {
  const command = [process.execPath, PROGRAM, ...args].map(each => `'${each}'`).join(' ');
  const child = spawn('script', ['--quiet', '--command', command, '/dev/null'], {
    env: { ...environment(options), TERM: 'xterm' },
  });
  let shown = '';
  child.stdout.setEncoding('utf8').on('data', part => {
    shown += part;
  });
  return {
    shown: () => shown,
    press: keys => child.stdin.write(keys),
    ended: new Promise(resolve => child.once('close', () => resolve())),
  };
}

let busy = false;

/**
 * Runs a command line within this process, through the same function as the program, which saves about a second for
 * each start. Meanwhile it replaces the environment, output and exit code of this process. So run only one at a time,
 * and never `node start`.
 */
export async function runCli(args: readonly string[], options: Environment = {}): Promise<CommandResult> {
  if (busy) throw new Error('one command line at a time');
  busy = true;
  const { env, exitCode } = process;
  const listeners = process.stdout.listeners('error');
  const streams = [process.stdout, process.stderr] as const;
  const writes = streams.map(each => each.write);
  const written = ['', ''];
  for (const [i, each] of streams.entries())
    each.write = (part: string | Uint8Array) => {
      written[i] += typeof part === 'string' ? part : Buffer.from(part).toString();
      return true;
    };
  process.env = environment(options);
  process.exitCode = undefined;
  try {
    await main(args);
    return commandResult(args, { code: Number(process.exitCode ?? 0), stdout: written[0]!, stderr: written[1]! });
  } finally {
    for (const [i, each] of streams.entries()) each.write = writes[i]!;
    for (const each of process.stdout.listeners('error'))
      if (!listeners.includes(each)) process.stdout.off('error', each as () => void);
    Object.assign(process, { env, exitCode });
    busy = false;
  }
}
