/** Real PostgreSQL servers for tests, each with its own files and a free port on loopback. */
import { type ChildProcess, execFile, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chownSync, closeSync, globSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { delimiter, dirname, join } from 'node:path';
import { promisify } from 'node:util';
import pg from 'pg';
import { choosePorts } from '../../cli/network/ports.ts';
import { needs } from './needs.ts';
import { eventually } from './wait-until.ts';

/** Debian keeps the server's programs off the PATH. */
const FOLDERS = ['/usr/lib/postgresql/*/bin', ...(process.env.PATH ?? '').split(delimiter).filter(Boolean)];
const INITDB = FOLDERS.flatMap(folder => globSync(join(folder, 'initdb')))[0];

export const hasPostgres = INITDB !== undefined;
export const POSTGRES = needs('the server of PostgreSQL', hasPostgres);

export interface Postgres {
  readonly port: number;
  /** The URL of a database for the superuser `postgres`, who needs no password. */
  url(database?: string): string;
  /** Returns the URL of the new database. */
  createDatabase(name: string): Promise<string>;
  /** Runs a statement on a connection of its own, and returns the rows. */
  query<Row = Record<string, unknown>>(database: string, sql: string, values?: readonly unknown[]): Promise<Row[]>;
  /** `kill -9` of all its processes. */
  kill(): Promise<void>;
  /** Starts it again on the same files and port, after a `kill` if it runs, and waits until it has recovered. */
  restart(): Promise<void>;
  /** Stops it and removes its files. */
  stop(): Promise<void>;
  /** The same without waiting, for a process that is about to end. */
  abandon(): void;
}

/** The server refuses to run as root. */
function unprivilegedUser(): { uid: number; gid: number } | undefined {
  if (process.getuid?.() !== 0) return undefined;
  const id = (flag: string) => Number(execFileSync('id', [flag, 'nobody'], { encoding: 'utf8' }));
  return { uid: id('-u'), gid: id('-g') };
}

const isRunning = (server: ChildProcess) => server.exitCode === null && server.signalCode === null;

async function killWithChildren(server: ChildProcess): Promise<void> {
  if (!isRunning(server)) return;
  const exit = once(server, 'exit');
  // Each child leads a process group of its own. A stopped parent neither starts nor reaps one.
  server.kill('SIGSTOP');
  const { stdout } = await promisify(execFile)('pgrep', ['-P', String(server.pid)]).catch(() => ({ stdout: '' }));
  for (const pid of stdout.match(/\d+/g) ?? []) process.kill(Number(pid), 'SIGKILL');
  server.kill('SIGKILL');
  await exit;
}

/** Starts a server with `settings` of postgresql.conf, such as `{ max_prepared_transactions: 10 }`. Stop it. */
export async function startPostgres(settings: Readonly<Record<string, string | number>> = {}): Promise<Postgres> {
  const user = unprivilegedUser();
  const directory = mkdtempSync(join(tmpdir(), 'quorate-postgres-'));
  if (user) chownSync(directory, user.uid, user.gid);
  const [data, log] = [join(directory, 'data'), join(directory, 'log')];
  const options = { ...user, cwd: directory, env: { LC_ALL: 'C' } };
  const port = (await choosePorts(0, 1))[0]!.rpc;
  const flags = Object.entries({
    port,
    listen_addresses: '127.0.0.1',
    unix_socket_directories: '',
    // A killed server would leave the default kind behind in /dev/shm.
    dynamic_shared_memory_type: 'mmap',
    ...settings,
  }).flatMap(([name, value]) => ['-c', `${name}=${value}`]);
  let server: ChildProcess | undefined;

  function launch(): ChildProcess {
    const output = openSync(log, 'a');
    const program = join(dirname(INITDB!), 'postgres');
    const child = spawn(program, ['-D', data, ...flags], { ...options, stdio: ['ignore', output, output] });
    closeSync(output);
    return child;
  }

  const postgres: Postgres = {
    port,
    url: (database = 'postgres') => `postgres://postgres@127.0.0.1:${port}/${database}`,
    async createDatabase(name) {
      await postgres.query('postgres', `CREATE DATABASE ${pg.escapeIdentifier(name)}`);
      return postgres.url(name);
    },
    async query(database, sql, values = []) {
      const client = new pg.Client({ connectionString: postgres.url(database), ssl: false });
      // The query fails with the same error.
      client.on('error', () => {});
      try {
        await client.connect();
        return (await client.query(sql, [...values])).rows;
      } finally {
        await client.end();
      }
    },
    kill: async () => server && killWithChildren(server),
    async restart() {
      await postgres.kill();
      await eventually('PostgreSQL accepts connections', () => {
        // It exits while a killed process still holds the shared memory.
        if (!server || !isRunning(server)) server = launch();
        return postgres.query('postgres', 'SELECT 1').then(Boolean, () => false);
      }).catch(error => {
        throw new Error(`${error.message}\n${readFileSync(log, 'utf8').slice(-2_000)}`);
      });
    },
    async stop() {
      if (server && isRunning(server)) await Promise.all([once(server, 'exit'), server.kill('SIGQUIT')]);
      postgres.abandon();
    },
    abandon() {
      server?.kill('SIGQUIT');
      rmSync(directory, { recursive: true, force: true, maxRetries: 5 });
    },
  };
  try {
    const initial = ['-D', data, '-U', 'postgres', '--auth=trust', '--encoding=UTF8', '--no-sync'];
    await promisify(execFile)(INITDB!, initial, options);
    await postgres.restart();
    return postgres;
  } catch (error) {
    await postgres.stop();
    throw error;
  }
}
