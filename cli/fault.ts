/** Turns errors into what the command line reports: one line on stderr, never a stack trace, and an exit code. */
import { CommanderError } from 'commander';
import { InvariantError } from '../ledger/types/assert.ts';
import { type Fault, FaultError } from '../ledger/types/errors.ts';
import { printable } from './output/layout.ts';

export const EXIT_FAILED = 1;
const EXIT_USAGE = 2;
const EXIT_UNKNOWN = 3;

const USAGE = 'USAGE';
const USAGE_CODES: readonly string[] = [USAGE, 'BAD_VALUE', 'AMOUNT_INVALID', 'AMOUNT_TOO_PRECISE'];
/** After these the command may have taken effect, so a script must not simply run it again. */
const UNKNOWN_OUTCOME_CODES: readonly string[] = ['OUTCOME_UNKNOWN', 'NOT_FINAL_YET', 'ANSWER_LOST'];

/** The error of a command that was typed wrongly. It ends with exit code 2. */
export const usageError = (message: string, hint: string): FaultError => new FaultError({ code: USAGE, message, hint });

export function exitCodeOf({ code, data }: Fault): number {
  // The ledger has refused it for good, and an installed module can do so with any code.
  if ((data?.receipt as { readonly code?: string } | undefined)?.code === code) return EXIT_FAILED;
  return USAGE_CODES.includes(code) ? EXIT_USAGE : UNKNOWN_OUTCOME_CODES.includes(code) ? EXIT_UNKNOWN : EXIT_FAILED;
}

/**
 * Formats a fault as `error: CODE: what happened; what to do`, always on one line. The message may contain text from a
 * node or a file that others wrote, which must not control the terminal.
 */
export function faultLine({ code, message, hint }: Fault): string {
  // Nodes repeat the code in the message, for clients that show only the message.
  const what = message.replace(`refused: ${code}`, 'refused');
  const text = hint === '' ? what : `${what}; ${hint}`;
  const lines = text.split(/[\r\n]/).map(line => line.trim());
  return printable(`error: ${code}: ${lines.filter(line => line !== '').join(' ')}`);
}

/** The fault of a command that took effect but could not write its output, for example because the disk is full. */
export const answerLost = ({ message }: Error): Fault => ({
  code: 'ANSWER_LOST',
  message: `the command succeeded, but its output could not be written: ${message}`,
  hint: 'check what it did before you run it again',
});

/** Whether the operating system has reported the error. */
export function isSystemError(error: unknown): error is NodeJS.ErrnoException & { readonly code: string } {
  const isOwn = error instanceof FaultError || error instanceof InvariantError;
  return !isOwn && /^E[A-Z]+$/.test(String((error as NodeJS.ErrnoException).code));
}

/** Converts anything that was thrown to a fault. */
export function faultOf(error: unknown): Fault {
  if (error instanceof FaultError) return error;
  if (error instanceof CommanderError) return usageOf(error);
  if (!isSystemError(error))
    return {
      code: 'INTERNAL_ERROR',
      message: `unexpected error: ${(error as Error).message ?? String(error)}`,
      hint: 'if the latest release does the same, please report it, with the command that caused it',
    };
  const { message, code, path } = error;
  const what = message.replace(`${code}: `, '');
  return {
    code,
    message: path === undefined || what.includes(path) ? what : `${what} '${path}'`,
    hint:
      SYSTEM_HINTS[code] ?? (path === undefined ? 'try again' : `check ${path}, its permissions and the free space`),
  };
}

const NO_RIGHTS = 'run this as a user who has permission, or ask the owner to grant it';

const SYSTEM_HINTS: Readonly<Record<string, string>> = {
  ENOENT: 'check the name, and the directory in which you run this',
  EISDIR: 'this is a directory: give a file',
  ENOTDIR: 'a part of this path is a file: give a directory',
  EACCES: NO_RIGHTS,
  EPERM: NO_RIGHTS,
  EBUSY: 'another program has this file open: close it there, and run this again',
  EMFILE: 'too many files and sockets are open: raise the limit with ulimit -n',
  ENOSPC: 'the disk is full: free some space',
  EADDRINUSE: 'another process has this port: choose another one',
};

/** Converts an error of commander: removes its `error:` prefix, and uses its suggestion as the hint. */
function usageOf(error: CommanderError): Fault {
  const [message = '', suggestion] = error.message.replace(/^error: /, '').split('\n');
  const hint = suggestion === undefined ? 'see --help of the command' : suggestion.replace(/^\((.*)\)$/, '$1');
  return { code: USAGE, message, hint: hint.charAt(0).toLowerCase() + hint.slice(1) };
}
