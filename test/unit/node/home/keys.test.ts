import { chmodSync, existsSync, mkdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, test, vi } from 'vitest';
import { toHex } from '../../../../ledger/types/bytes.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import { createValidatorKey } from '../../../../node/home/keys.ts';
import { createKey, loadKey } from '../../../../server/key-file.ts';
import { AS_ROOT } from '../../../support/needs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const folder = temporaryDirectory();

let count = 0;
const fresh = (): string => join(folder, `${count++}.key`);

function fault(action: () => unknown): FaultError {
  try {
    action();
  } catch (error) {
    if (error instanceof FaultError) return error;
    throw error;
  }
  throw new Error('nothing was refused');
}

function written(text: string, mode = 0o600): string {
  const path = fresh();
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

const LINE = `ed25519:${'1f'.repeat(32)}`;

describe('a node key', () => {
  test('is created once, for its owner alone, and read back', () => {
    const path = join(folder, 'keys', 'node.key');
    const key = createKey(path);
    expect(statSync(join(folder, 'keys')).mode & 0o777).toBe(0o700);
    expect(statSync(path).mode & 0o777).toBe(0o600);
    expect(readFileSync(path, 'utf8')).toBe(`ed25519:${toHex(key.secret)}\n`);
    expect(loadKey(path)).toEqual(key);
  });

  test('has its mode whatever the umask', () => {
    const path = fresh();
    const previous = process.umask(0o277);
    createKey(path);
    process.umask(previous);
    expect(statSync(path).mode & 0o777).toBe(0o600);
  });

  test('is different each time', () => {
    expect(createKey(fresh())).not.toEqual(createKey(fresh()));
  });

  test('is never overwritten', () => {
    const path = written(LINE);
    expect(fault(() => createKey(path)).code).toBe('KEY_FILE_EXISTS');
    expect(readFileSync(path, 'utf8')).toBe(LINE);
  });

  test('cannot be created if a file has the name of its directory', () => {
    expect(fault(() => createKey(join(written(''), 'node.key'))).code).toMatch(/^KEY_FILE_(UNWRITABLE|EXISTS)$/);
  });

  test.each([LINE, `${LINE}\n`, `${LINE}\r\n`])('is read from %j', text => {
    expect(toHex(loadKey(written(text)).secret)).toBe('1f'.repeat(32));
  });

  test.each([
    '',
    '\n',
    '1f'.repeat(32),
    `${LINE}1`,
    LINE.slice(0, -1),
    LINE.toUpperCase(),
    `${LINE}\n\n`,
    ` ${LINE}`,
    `${LINE}\n${LINE}`,
    `p256:${'1f'.repeat(32)}`,
  ])('is refused as damaged: %j', text => {
    expect(fault(() => loadKey(written(text))).code).toBe('KEY_FILE_DAMAGED');
  });

  test.each([0o640, 0o604, 0o620, 0o660, 0o644, 0o666, 0o777])(
    'is refused with mode %o, with the command that fixes it',
    mode => {
      const path = written(LINE, mode);
      const { code, hint } = fault(() => loadKey(path));
      expect(code).toBe('KEY_FILE_PERMISSIONS');
      expect(hint).toMatch(/^run: chmod 600 '(.+)'/);
      expect(hint).toContain(path);
      expect(hint.includes('fsGroupChangePolicy')).toBe(mode === 0o660);
      chmodSync(path, 0o600);
      expect(loadKey(path).type).toBe('ed25519');
    },
  );

  test('is accepted as a secret: a file of root that the group can only read', AS_ROOT, () => {
    vi.spyOn(process as Required<typeof process>, 'geteuid').mockReturnValue(1000);
    try {
      expect(loadKey(written(LINE, 0o440)).type).toBe('ed25519');
      for (const mode of [0o444, 0o460]) {
        const { code, hint } = fault(() => loadKey(written(LINE, mode)));
        expect(code).toBe('KEY_FILE_PERMISSIONS');
        // With mode 0600 the node could not read it any more.
        expect(hint).toContain('chmod 440');
      }
    } finally {
      vi.restoreAllMocks();
    }
  });

  test('is accepted when it is read-only', () => {
    expect(loadKey(written(LINE, 0o400)).type).toBe('ed25519');
  });

  test('has its own code for a missing file and for a directory', () => {
    expect(fault(() => loadKey(fresh())).code).toBe('KEY_FILE_MISSING');
    const path = fresh();
    mkdirSync(path, { mode: 0o700 });
    expect(fault(() => loadKey(path)).code).toBe('KEY_FILE_UNREADABLE');
  });
});

test('a validator key that cannot be marked as unused is removed, so that creating it can be repeated', () => {
  const home = temporaryDirectory();
  const mark = join(home, 'data', 'unused-key');
  mkdirSync(mark, { recursive: true });
  expect(fault(() => createValidatorKey(home)).code).toBe('KEY_FILE_UNWRITABLE');
  expect(existsSync(join(home, 'keys', 'validator.key'))).toBe(false);
  rmSync(mark, { recursive: true });
  expect(createValidatorKey(home).type).toBe('ed25519');
});
