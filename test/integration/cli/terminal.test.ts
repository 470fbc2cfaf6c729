import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { PassThrough } from 'node:stream';
import { describe, expect, it } from 'vitest';
import { nodeHomes } from '../../../cli/network/directory.ts';
import { runningPid } from '../../../cli/network/process.ts';
import { outputTo } from '../../../cli/output/output.ts';
import { LINUX } from '../../support/needs.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { openTerminal, runCli } from '../../unit/cli/run.ts';

const root = temporaryDirectory();
const env = { QUORATE_PASSPHRASE: 'for tests' };
const CTRL_C = '\x03';
const CURSOR = { hidden: '\x1b[?25l', shown: '\x1b[?25h' };
const WRAP = { off: '\x1b[?7l', on: '\x1b[?7h' };

/** Checks that the output leaves the terminal as it was before. */
function expectRestored(written: string): void {
  expect(written).toContain(CURSOR.hidden);
  expect(written.lastIndexOf(CURSOR.shown)).toBeGreaterThan(written.lastIndexOf(CURSOR.hidden));
  expect(written.lastIndexOf(WRAP.on)).toBeGreaterThan(written.lastIndexOf(WRAP.off));
}

function recordedOutput(json = false) {
  let written = '';
  const stream = Object.assign(new PassThrough(), { isTTY: true, columns: 80 });
  stream.on('data', part => {
    written += part;
  });
  const terminal = stream as unknown as NodeJS.WriteStream;
  return { output: outputTo({ stdout: terminal, stderr: terminal }, json), written: () => written };
}

describe('text from others', () => {
  const text = 'a\r\x1b[2K\x9b1A\x07\x7f\u202e\u{e0041}é';

  it.each(['answer', 'answerLine', 'note', 'warn'] as const)('cannot control the terminal through %s', how => {
    const { output, written } = recordedOutput();
    if (how === 'note' || how === 'warn') output[how](text);
    else output[how]({}, () => text);
    expect(written()).toBe('a��[2K�1A����é\n');
  });

  it.each(['answer', 'answerLine', 'answerJson'] as const)('keeps its value in the JSON of %s', how => {
    const { output, written } = recordedOutput(true);
    if (how === 'answerJson') output.answerJson(JSON.stringify({ text }));
    else output[how]({ text }, () => '');
    expect(written()).toMatch(/^[\n -~é]+$/);
    expect(JSON.parse(written())).toEqual({ text });
  });
});

describe('a progress bar', () => {
  it.each(['answer', 'answerLine', 'note'] as const)('is removed before %s writes', how => {
    const { output, written } = recordedOutput();
    const showDone = output.progress('Counting', 2);
    showDone(1);
    if (how === 'note') output.note('first\nlast');
    else output[how]({}, () => 'first\nlast');
    showDone(2);
    expectRestored(written());
    expect(written().endsWith('first\nlast\n')).toBe(true);
  });

  it('counts the seconds of a step that reports nothing', async () => {
    const { output, written } = recordedOutput();
    output.progress('Loading', 1);
    await waitUntil(() => / 0\/1 [1-9]\d*s/.test(written()));
    output.note('done');
  });
});

describe('on a terminal', LINUX, () => {
  it('asks twice for a new passphrase without echo, and creates no wallet if the two differ', async () => {
    const create = async (first: string, second: string) => {
      const terminal = openTerminal(['wallet', 'create', 'typed', '--home', root]);
      await waitUntil(() => terminal.shown().includes('New passphrase: '));
      terminal.press(`${first}\r`);
      await waitUntil(() => terminal.shown().includes('Repeat the passphrase: '));
      terminal.press(`${second}\r`);
      await terminal.ended;
      expect(terminal.shown()).not.toContain(first);
      return terminal.shown();
    };
    expect(await create('for-tests', 'for-tets')).toContain('error: PASSPHRASE_MISMATCH: ');
    expect(await create('for-tests', 'for-tests')).toContain('Write these words down');
    const shown = await runCli(['wallet', 'export', 'typed', '--home', root], {
      env: { QUORATE_PASSPHRASE: 'for-tests' },
    });
    expect(shown.code).toBe(0);
  });

  it('Ctrl-C during network create restores the terminal and leaves no keys', async () => {
    const parent = join(root, 'created');
    mkdirSync(parent);
    const args = ['network', 'create', '--validators', '60', '--out', join(parent, 'net'), '--base-port', '0'];
    const terminal = openTerminal(args, { env });
    await waitUntil(() => terminal.shown().includes('Making wallets'));
    expect(readdirSync(parent)).toEqual([expect.stringMatching(/\.draft$/)]);
    terminal.press(CTRL_C);
    await terminal.ended;
    expectRestored(terminal.shown());
    expect(readdirSync(parent)).toEqual([]);
  });

  it('network up prints its complete table; Ctrl-C says that nodes are still running', async () => {
    const directory = join(root, 'up');
    await runCli(['network', 'create', '--validators', '1', '--out', directory, '--base-port', '0'], { env });
    const [node] = nodeHomes(directory);
    try {
      const interrupted = openTerminal(['network', 'up', directory]);
      // The command waits for its nodes before it has started the first one.
      await waitUntil(() => interrupted.shown().includes('Waiting for nodes') && runningPid(node!.home) !== null);
      interrupted.press(CTRL_C);
      await interrupted.ended;
      expectRestored(interrupted.shown());
      expect(interrupted.shown()).toMatch(/Nodes are still running\..*\r\n {2}npx quorate network down \S+up\r\n$/);
      expect(runningPid(node!.home)).not.toBeNull();

      const whole = openTerminal(['network', 'up', directory]);
      await whole.ended;
      expectRestored(whole.shown());
      expect(whole.shown()).toMatch(/node +process +rpc\r\nnode0 +\d+ +http\S+ +already running\r\n$/);
    } finally {
      await runCli(['network', 'down', directory]);
    }
  });
});
