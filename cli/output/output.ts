/**
 * The output of a command. Stdout gets text or one JSON document; stderr gets progress, notes and errors.
 *
 * Nothing that is written here can control the terminal. Only line feeds pass, so a line with text from a file or a
 * node must go through `printable` first, as the cells of tables do: otherwise that text could add lines of its own.
 */
import { once } from 'node:events';
import { Presets, SingleBar } from 'cli-progress';
import type { Watching } from '../../client/follow-changes.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import { faultLine, faultOf } from '../fault.ts';
import { onTerminationSignal } from '../termination-signals.ts';
import { printableJson, printableLines } from './layout.ts';

export interface Output {
  /** Whether --json was given. */
  readonly json: boolean;
  /** Writes the result of the command to stdout: `value` as JSON, or the text. Call it at most once. */
  answer(value: unknown, text: () => string): void;
  /** Like `answer`, for a result that is JSON in either case. Its numbers keep their digits. */
  answerJson(json: string): void;
  /**
   * Like `answer`, but with the JSON on one line, for commands with many results or whose results are collected in a
   * file.
   */
  answerLine(value: unknown, text: () => string): void;
  /** Whether the result that was just written has failed to reach stdout, although somebody wanted it. */
  isLost(): boolean;
  /** Resolves when stdout takes more. Await it between endless results, or a slow reader lets them fill the memory. */
  drained(): Promise<void>;
  /**
   * Writes an error to stderr. With --json also writes `{"error": …}` as a line on stdout, unless `answer` has written
   * its document there.
   */
  fault(fault: Fault): void;
  /** Writes a line to stderr while the command runs; does nothing with --json. */
  note(text: string): void;
  /** Writes a line to stderr, with --json too. For trouble that the results do not show. */
  warn(text: string): void;
  /**
   * Shows a progress bar on a terminal until something else is written; does nothing elsewhere. Returns a function that
   * sets how much is done.
   */
  progress(what: string, total: number): (done: number) => void;
}

export function outputTo(streams: { stdout: NodeJS.WriteStream; stderr: NodeJS.WriteStream }, json: boolean): Output {
  const { stdout, stderr } = streams;
  // A bar that stops moves the cursor back to its first line, over anything that was written since. So stop it before
  // writing.
  let stopBar = () => {};
  let hasAnswered = false;
  const writeLine = (stream: NodeJS.WriteStream, text: string) => {
    stopBar();
    stream.write(`${text}\n`);
  };
  const write = (stream: NodeJS.WriteStream, text: string) => writeLine(stream, printableLines(text));
  const writeJson = (text: string) => writeLine(stdout, printableJson(text));
  return {
    json,
    answer(value, text) {
      hasAnswered = true;
      if (json) writeJson(JSON.stringify(value, null, 2));
      else write(stdout, text());
    },
    answerJson(text) {
      hasAnswered = true;
      writeJson(text);
    },
    answerLine(value, text) {
      if (json) writeJson(JSON.stringify(value));
      else write(stdout, text());
    },
    isLost: () => Boolean(stdout.errored) && (stdout.errored as NodeJS.ErrnoException).code !== 'EPIPE',
    async drained() {
      if (stdout.writableNeedDrain) await once(stdout, 'drain');
    },
    fault(fault) {
      write(stderr, faultLine(fault));
      const { code, message, hint, data = {} } = fault;
      if (json && !hasAnswered) writeJson(JSON.stringify({ error: { code, message, hint, data } }));
    },
    note(text) {
      if (!json) write(stderr, text);
    },
    warn: text => write(stderr, text),
    progress(what, total) {
      if (json || stderr.isTTY !== true || total === 0) return () => {};
      stopBar();
      const format = `${what} {bar} {value}/{total} {duration_formatted}`;
      const bar = new SingleBar(
        { format, stream: stderr, clearOnComplete: true, hideCursor: true },
        Presets.shades_grey,
      );
      // The bar hides the cursor and turns line wrapping off. Both must be restored if a signal ends the process.
      const release = onTerminationSignal(() => bar.stop());
      bar.start(total, 0);
      stopBar = () => {
        bar.stop();
        release();
      };
      return done => bar.update(done);
    },
  };
}

/** Warns of a changed file that cannot be used, by default for as long as the process runs. */
export const warningOn = (output: Output, signal: AbortSignal = new AbortController().signal): Watching => ({
  signal,
  onFault: error => output.warn(faultLine(faultOf(error))),
});
