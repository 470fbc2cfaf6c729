/** Runs an export with `--follow` as a process. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import { expect, onTestFinished } from 'vitest';
import { eventually } from '../../../support/wait-until.ts';
import { PROGRAM } from '../../../unit/cli/run.ts';

export function startExporter(args: readonly string[], env: Record<string, string> = {}) {
  const child = spawn(process.execPath, [PROGRAM, ...args, '--follow', '--json'], { env: { ...process.env, ...env } });
  const closed = once(child, 'close');
  const exporter = {
    height: -1,
    stderr: '',
    lines: [] as Record<string, unknown>[],
    /** The last line that it has printed. */
    last: {} as Record<string, unknown>,
    /** Resolves with the exit code. */
    ended: closed.then(([code]) => code),
    /** Waits until it has committed this block. Fails if it ends. */
    reach: (height: number) =>
      eventually(`the export has block ${height}`, () => {
        expect(child.exitCode, exporter.stderr).toBeNull();
        return exporter.height >= height;
      }),
    signal: (signal: NodeJS.Signals) => child.kill(signal),
    async kill(signal: NodeJS.Signals = 'SIGKILL') {
      child.kill(signal);
      await closed;
    },
  };
  createInterface(child.stdout).on('line', line => {
    exporter.last = JSON.parse(line);
    exporter.lines.push(exporter.last);
    exporter.height = (exporter.last.height as number) ?? exporter.height;
  });
  child.stderr.on('data', text => {
    exporter.stderr += text;
  });
  onTestFinished(() => exporter.kill());
  return exporter;
}
