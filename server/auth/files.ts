/** Reads the files that the settings of TLS and of tokens name. */
import { readFile } from 'node:fs/promises';
import { decodeText } from '../../client/text/decode-text.ts';
import { FaultError } from '../../ledger/types/errors.ts';

/** `setting` is the name under which the user gave `path`. Throws AUTH_FILE_UNREADABLE. */
export async function readNamedFile(setting: string, path: string): Promise<string> {
  try {
    return decodeText(await readFile(path));
  } catch (error) {
    throw new FaultError({
      code: 'AUTH_FILE_UNREADABLE',
      message: `${path} cannot be read: ${(error as NodeJS.ErrnoException).code}`,
      hint: `correct ${setting}, or let this user read the file`,
      data: { key: setting, path },
    });
  }
}

export const invalidFile = (setting: string, reason: string, hint: string): FaultError =>
  new FaultError({ code: 'AUTH_FILE_INVALID', message: `${setting}: ${reason}`, hint, data: { key: setting } });
