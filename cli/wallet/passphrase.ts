/** Gets the passphrase of a key file: from --passphrase-file, from QUORATE_PASSPHRASE, or typed without echo. */

import { createInterface } from 'node:readline';
import { Writable } from 'node:stream';
import { TOKEN_VARIABLES } from '../../client/vault/settings.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { readLossyText } from '../input/input-files.ts';
import { protectFile } from '../output/protected-files.ts';

const VARIABLE = 'QUORATE_PASSPHRASE';

/**
 * Returns `env` without the passphrase and the token of a vault, which open wallets, for a process that outlives the
 * command: the environment of a process can be read for as long as it runs.
 */
export function withoutSecrets(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  return Object.fromEntries(
    Object.entries(env).filter(([name]) => name !== VARIABLE && !TOKEN_VARIABLES.includes(name)),
  );
}

export interface PassphraseOptions {
  readonly passphraseFile?: string;
}

/** The option of every command that opens a wallet. */
export const PASSPHRASE_OPTION = [
  '--passphrase-file <file>',
  'file with the passphrase of the wallet (default: QUORATE_PASSPHRASE, or a prompt)',
] as const;

/** Returns the passphrase from the file or the variable; null if neither is set. Throws PASSPHRASE_EMPTY. */
function givenPassphrase({ passphraseFile }: PassphraseOptions): string | null {
  const given =
    passphraseFile === undefined ? process.env[VARIABLE] : readLossyText(passphraseFile).replace(/\r?\n$/, '');
  if (given === '')
    throw new FaultError({
      code: 'PASSPHRASE_EMPTY',
      message: `${passphraseFile ?? VARIABLE} holds an empty passphrase`,
      hint: 'set a passphrase: it protects the keys if somebody copies the file',
    });
  if (passphraseFile !== undefined) protectFile(passphraseFile);
  return given ?? null;
}

/**
 * Returns the passphrase for new wallets from the file or the variable; null if neither is set. Throws
 * PASSPHRASE_UNTYPABLE: with lines or letters that were misread, it would open the wallet only from that same file.
 */
export function givenNewPassphrase(options: PassphraseOptions): string | null {
  const given = givenPassphrase(options);
  if (given !== null && /[\p{Cc}\ufffd]/u.test(given))
    throw new FaultError({
      code: 'PASSPHRASE_UNTYPABLE',
      message: `${options.passphraseFile ?? VARIABLE} has several lines, or is not in UTF-8`,
      hint: 'save the passphrase as a single line, in UTF-8',
    });
  return given;
}

/** Says where the passphrase of a new wallet came from, without showing it. */
export const passphraseSource = ({ passphraseFile }: PassphraseOptions): string =>
  passphraseFile !== undefined
    ? `the one in ${passphraseFile}`
    : process.env[VARIABLE] !== undefined
      ? `the value of ${VARIABLE}`
      : 'the one that you typed';

/** Returns the passphrase of an existing wallet; asks for it if it was not given. */
export async function askPassphrase(options: PassphraseOptions, prompt: string): Promise<string> {
  return givenPassphrase(options) ?? (await promptHidden(prompt));
}

/**
 * Returns the passphrase of a new wallet. It has to be typed twice, because a typing error would lock the wallet for
 * ever.
 */
export async function newPassphrase(options: PassphraseOptions): Promise<string> {
  const given = givenNewPassphrase(options);
  if (given !== null) return given;
  const first = await promptHidden('New passphrase: ');
  if (first === '' || first !== (await promptHidden('Repeat the passphrase: ')))
    throw new FaultError({
      code: 'PASSPHRASE_MISMATCH',
      message: first === '' ? 'the passphrase is empty' : 'the two passphrases differ',
      hint: 'run the command again',
    });
  return first;
}

/**
 * Reads a line from the terminal without echo. With `isBlock` reads up to an empty line, because pasted text can have
 * several lines.
 */
export async function promptHidden(prompt: string, isBlock = false): Promise<string> {
  if (process.stdin.isTTY !== true)
    throw new FaultError({
      code: 'PASSPHRASE_MISSING',
      message: 'no passphrase was given, and there is no terminal to ask for it',
      hint: `give --passphrase-file FILE, or set ${VARIABLE}`,
    });
  const silent = new Writable({ write: (_chunk, _encoding, done) => done() });
  const lines = createInterface({ input: process.stdin, output: silent, terminal: true });
  // Print the prompt only once the terminal no longer echoes what is typed.
  process.stderr.write(prompt);
  try {
    return await new Promise<string>((resolve, reject) => {
      const block: string[] = [];
      lines.on('line', line => {
        if (!isBlock || (line === '' && block.length > 0)) resolve([...block, line].join('\n'));
        else block.push(line);
      });
      lines.once('SIGINT', () => reject(interrupted()));
      lines.once('close', () => reject(interrupted()));
    });
  } finally {
    lines.close();
    process.stderr.write('\n');
  }
}

const interrupted = (): FaultError =>
  new FaultError({
    code: 'INTERRUPTED',
    message: 'interrupted before anything was done',
    hint: 'run the command again',
  });
