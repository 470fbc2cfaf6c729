import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { text } from 'node:stream/consumers';
import type { Command } from 'commander';
import { describe, expect, it } from 'vitest';
import { createProgram } from '../../../app/main.ts';
import { faultLine, faultOf } from '../../../cli/fault.ts';
import { parseDuration } from '../../../cli/input/parse.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import { LINUX } from '../../support/needs.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { PROGRAM, runCli, spawnCli } from '../../unit/cli/run.ts';

const home = temporaryDirectory();
const ID = 'ab'.repeat(32);

const program = await createProgram();

describe('a wrong command line ends with exit code 2, one line on stderr and nothing on stdout', () => {
  const cases: readonly [string, readonly string[], RegExp][] = [
    ['no command', [], /needs a command; one of network, /],
    ['an unknown command', ['netwrok'], /no command "netwrok"; did you mean network\?/],
    ['an unknown command of a group', ['wallet', 'creat'], /no command "creat"; did you mean create\?/],
    ['a group alone', ['tx'], /quorate tx needs a command/],
    ['an unknown option', ['network', 'create', '--out', 'x', '--validatrs', '4'], /did you mean --validators\?/],
    ['a missing option', ['network', 'create'], /--out/],
    ['a value out of range', ['network', 'create', '--out', 'x', '--validators', '0'], /from 1 to 100/],
    [
      'an unknown engine',
      ['network', 'create', '--out', 'x', '--engine', 'raft2'],
      /choices are pbft, pos, raft, paxos, pow/,
    ],
    ['an unknown parameter', ['network', 'create', '--out', 'x', '--params', 'driftms=1'], /did you mean driftMs\?/],
    ['another engine’s parameter', ['network', 'create', '--out', 'x', '--params', 'finalityDepth=6'], /no parameter/],
    [
      'a parameter without a number',
      ['network', 'create', '--out', 'x', '--params', 'driftMs'],
      /a whole number without a unit/,
    ],
    ['an invalid URL', ['node', 'status', '--rpc', 'localhost'], /is not a valid URL; write it like/],
    [
      'an invalid URL with a password',
      ['node', 'status', '--rpc', 'ops:secret@host'],
      /: --rpc host is not a valid URL/,
    ],
    ['a URL with another scheme', ['node', 'status', '--rpc', 'ftp://localhost'], /is not a valid URL/],
    ['an invalid id', ['tx', 'get', 'xyz'], /is not a valid id; an id is 64/],
    ['an invalid duration', ['tx', 'wait', ID, '--timeout', '5 minutes'], /is not a valid duration/],
    ['a wallet name with a path in it', ['wallet', 'show', '../../etc/passwd'], /is not a valid wallet name/],
    [
      'an invalid address',
      ['wallet', 'send', 'a', '--to', 'qr1qq', '--amount', '1', '--token', 'A'],
      /is not a valid address/,
    ],
    ['an invalid symbol', ['token', 'show', '1st'], /"1st" is not a valid token symbol; use 1 to 16 letters/],
    ['an invalid height', ['block', 'get', '7x'], /neither a height nor an id/],
  ];
  it.each(cases)('%s', async (_what, args, pattern) => {
    const { code, stdout, stderr } = await runCli(args, { env: { QUORATE_HOME: home } });
    expect(stderr).toMatch(/^error: USAGE: .+; .+\n$/);
    expect(stderr).toMatch(pattern);
    expect({ code, stdout }).toEqual({ code: 2, stdout: '' });
  });

  it('is also reported as JSON with --json', async () => {
    const { code, stdout, stderr } = await spawnCli(['supply', 'inventory', '--json']);
    expect(stderr).toMatch(/^error: USAGE: give either --member or --container; /);
    const message = 'give either --member or --container';
    const hint = 'see --help of the command';
    expect(code).toBe(2);
    expect(JSON.parse(stdout)).toEqual({ error: { code: 'USAGE', message, hint, data: {} } });
  });

  it('is reported as JSON wherever --json stands, except behind --', async () => {
    const { stdout } = await runCli(['--rpc', 'localhost', 'node', 'status', '--json']);
    expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'USAGE' } });
    expect((await runCli(['kv', 'lock', 'a', '--', 'curl', '--json'])).stdout).toBe('');
  });
});

describe('help', () => {
  const leaves = (command: Command, path: readonly string[] = []): { name: string; command: Command }[] =>
    command.commands.length === 0
      ? [{ name: path.join(' '), command }]
      : command.commands.flatMap(each => leaves(each, [...path, each.name()]));
  const commands = leaves(program);

  function helpOf(command: Command): string {
    const parts: string[] = [];
    command.configureOutput({ writeOut: part => void parts.push(part) }).outputHelp();
    return parts.join('');
  }

  it('is the same if only the commands of one word are loaded', async () => {
    const helpsOf = (command: Command): string[] => [helpOf(command), ...command.commands.flatMap(helpsOf)];
    for (const command of program.commands)
      expect((await createProgram(command.name())).commands.map(helpsOf)).toEqual([helpsOf(command)]);
  });

  it('of every command and group is text for people, without source code or values that were left out', () => {
    const all = (command: Command): Command[] => [command, ...command.commands.flatMap(all)];
    const code = /=>|\$\{|\bfunction\s*\w*\(|\[object \w+\]|\[native code\]|\bundefined\b|\bNaN\b/;
    const lines = all(program).flatMap(command => helpOf(command).split('\n'));
    expect(lines.filter(line => code.test(line))).toEqual([]);
  });

  it.each(commands)('of $name shows an example of it, and the options of every command', ({ name, command }) => {
    const text = helpOf(command);
    expect(text).toContain(`\nExample:\n  quorate ${name}`);
    for (const option of ['--json', '--rpc', '--home']) expect(text).toContain(option);
  });

  it('shows defaults as they can be typed', () => {
    const options = commands.flatMap(({ command }) => command.options);
    const times = options.filter(each => each.flags.includes('<time>') && each.defaultValue !== undefined);
    expect(times.length).toBeGreaterThan(3);
    for (const { defaultValue, defaultValueDescription } of times)
      expect(parseDuration(defaultValueDescription ?? String(defaultValue))).toBe(defaultValue);
  });

  it('of every command can be shown with `help`, and lists required options first', async () => {
    for (const args of [
      ['help', 'deal', 'offer'],
      ['deal', 'help', 'offer'],
      ['--json', 'help', 'deal', 'offer'],
    ]) {
      const { code, stdout } = await runCli(args);
      expect(code).toBe(0);
      expect(stdout).toMatch(/^Usage: quorate deal offer /);
      expect(stdout).toMatch(/\nOptions:\n +--give [^\n]+\(required\)\n +--for [^\n]+\(required\)\n +--wallet /);
      expect(stdout).not.toContain('default: []');
    }
    expect((await runCli(['help'])).stdout).toMatch(/^Usage: quorate \[options\] \[command\]/);
    expect(await runCli(['help', 'wallet', 'sent'])).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('did you mean send?'),
    });
  });

  it('of bench lists the benchmarks', async () => {
    expect((await spawnCli(['bench', '--help'])).stdout).toMatch(
      /\nBenchmarks:\n {2}tps +transfers .+\n +--transactions 60000 /,
    );
  });

  it.each([
    [['state', '--delay-ms', '50'], 'state has no option --delay-ms; it takes --keys 1000000 --blocks 300'],
    [['--keys', '10000'], 'the short set has no option --keys; name a benchmark'],
    [['constructor'], 'there is no benchmark "constructor"'],
  ])('of bench is given for %j', async (args, text) => {
    expect(await spawnCli(['bench', ...args])).toMatchObject({ code: 2, stderr: expect.stringContaining(text) });
  });
});

describe('a fault', () => {
  it('of a command that fails ends with exit code 1', async () => {
    const { code, stdout, stderr } = await spawnCli(['node', 'status', '--rpc', 'http://127.0.0.1:9', '--json']);
    expect(stderr).toMatch(/^error: UNREACHABLE: nothing answers at http:\/\/127\.0\.0\.1:9\/: .+; check .+\n$/);
    expect(code).toBe(1);
    const data = { url: 'http://127.0.0.1:9/' };
    expect(JSON.parse(stdout)).toMatchObject({ error: { code: 'UNREACHABLE', data } });
  });

  it('in writing the output has an exit code of its own', LINUX, async () => {
    const to = async (stream: string, command: string) => {
      const child = spawn('sh', ['-c', `"$0" "$1" ${command} ${stream}/dev/full`, process.execPath, PROGRAM]);
      const [stderr, [code]] = await Promise.all([text(child.stderr), once(child, 'close')]);
      return { code, stderr };
    };
    const lost = await to('>', 'wallet list');
    expect(lost).toEqual({ code: 3, stderr: expect.stringMatching(/^error: ANSWER_LOST: .+ENOSPC.+; check .+\n$/) });
    expect(await to('2>', 'wallet nothing')).toEqual({ code: 2, stderr: '' });
    // The command did nothing, and the error is on stderr.
    const failed = await to('>', 'wallet nothing --json');
    expect(failed).toEqual({ code: 2, stderr: expect.stringMatching(/^error: USAGE: .+\n$/) });
  });

  it.each<[string, unknown, RegExp]>([
    [
      'with a code of ours',
      new FaultError({ code: 'NO', message: 'it is not so', hint: 'do it' }),
      /^error: NO: it is not so; do it$/,
    ],
    [
      'with several lines',
      new FaultError({ code: 'NO', message: 'one\n  two\r\nthree', hint: '' }),
      /^error: NO: one two three$/,
    ],
    [
      'of the file system',
      Object.assign(new Error('ENOENT: no such file, open x'), { code: 'ENOENT', path: 'x' }),
      /^error: ENOENT: no such file, open x; check the name, and the directory in which you run this$/,
    ],
    [
      'from an unexpected exception',
      new TypeError('x is not a function\n at y'),
      /^error: INTERNAL_ERROR: unexpected error: x is not a function at y; if the latest release .+ please report/,
    ],
    ['from a thrown value that is no error', 'boom', /^error: INTERNAL_ERROR: .*boom/],
  ])('%s is one line', (_what, error, line) => {
    expect(faultLine(faultOf(error))).toMatch(line);
  });
});

describe('an older Node', () => {
  it.each(['18.19.0', '24.21.0'])('such as %s gets an error in one line that says what to do', async version => {
    const old = `Object.defineProperty(process, 'versions', { value: { ...process.versions, node: '${version}' } })`;
    const { code, stderr, stdout } = await spawnCli(['wallet', 'list'], {
      node: ['--import', `data:text/javascript,${encodeURIComponent(old)}`],
    });
    const line = /^error: NODE_TOO_OLD: this is Node (\S+), and quorate needs Node 26 or newer; .+\n$/;
    expect(line.exec(stderr)?.[1], stderr).toBe(version);
    expect({ code, stdout }).toEqual({ code: 1, stdout: '' });
  });
});
