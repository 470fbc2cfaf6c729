/** Runs the command line as a user would, on a network created with it. */
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect } from 'vitest';
import { type CommandResult, runCli, type spawnCli } from '../unit/cli/run.ts';

export interface UserNetwork {
  /** Directory for files of the test. */
  readonly scratch: string;
  readonly directory: string;
  readonly genesis: string;
  readonly passphraseFile: string;
  readonly homes: readonly string[];
  readonly urls: readonly string[];
  /** Addresses by wallet name. */
  readonly addresses: Readonly<Record<string, string>>;
  close(): Promise<void>;
}

const PASSPHRASE = 'a passphrase for tests';

interface Created {
  readonly nodes: readonly { readonly home: string; readonly ports: { readonly rpc: number } }[];
  readonly wallets: readonly { readonly name: string; readonly address: string }[];
}

/**
 * Runs `network create` and `network up`. The second parameter is the name of the engine, followed
 * by arguments for `--params`.
 */
export async function startUserNetwork(
  validators: number,
  [engine, ...params]: readonly string[] = ['pbft'],
): Promise<UserNetwork> {
  const scratch = mkdtempSync(join(tmpdir(), 'quorate-e2e-'));
  const directory = join(scratch, 'net');
  const passphraseFile = join(scratch, 'passphrase');
  writeFileSync(passphraseFile, `${PASSPHRASE}\n`);
  const size = ['--validators', String(validators), '--engine', engine!, '--base-port', '0'];
  const engineParams = params.length === 0 ? [] : ['--params', ...params];
  const create = [
    'network',
    'create',
    ...size,
    ...engineParams,
    '--out',
    directory,
    '--passphrase-file',
    passphraseFile,
    '--json',
  ];
  const { nodes, wallets } = (await runCommand(create)).json<Created>();
  (await runCommand(['network', 'up', directory, '--json'])).json();
  return {
    scratch,
    directory,
    genesis: join(directory, 'genesis.json'),
    passphraseFile,
    homes: nodes.map(each => each.home),
    urls: nodes.map(each => `http://127.0.0.1:${each.ports.rpc}`),
    addresses: Object.fromEntries(wallets.map(({ name, address }) => [name, address])),
    async close() {
      await runCommand(['network', 'down', directory]);
      rmSync(scratch, { recursive: true, force: true });
    },
  };
}

/** Runs a command in this process (`runCli`), which is fast, or in a child process (`spawnCli`). */
type Runner = typeof runCli | typeof spawnCli;

/**
 * Runs a command and checks what holds for all commands: a known exit code, and on failure exactly one error line on
 * stderr, without a stack trace.
 */
export async function runCommand(args: readonly string[], runner: Runner = runCli): Promise<CommandResult> {
  const result = await runner(args);
  const command = `quorate ${args.join(' ')}`;
  expect(result.stderr, command).not.toContain('\n    at ');
  if (result.code === 0) {
    expect(result.stderr, command).not.toContain('error:');
  } else {
    expect([1, 2, 3], command).toContain(result.code);
    expect(result.stderr, command).toMatch(/^error: [A-Z][A-Z0-9_]*: .+; .+$/m);
    expect(result.stderr.match(/^error: /gm), command).toHaveLength(1);
  }
  return result;
}

/** Runs a command that must fail with `exitCode`. Returns the error code. */
export async function expectRefusal(args: readonly string[], exitCode = 1, runner: Runner = runCli): Promise<string> {
  const result = await runCommand(args, runner);
  expect(result.code, `quorate ${args.join(' ')}: ${result.stdout}${result.stderr}`).toBe(exitCode);
  return /^error: ([A-Z0-9_]+): /m.exec(result.stderr)![1]!;
}
