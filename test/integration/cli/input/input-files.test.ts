import { mkdirSync, symlinkSync, truncateSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { readText } from '../../../../cli/input/input-files.ts';
import { loadConfig } from '../../../../node/home/config.ts';
import { loadGenesis } from '../../../../node/home/home.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { runCli, spawnCli } from '../../../unit/cli/run.ts';
import { genesisJson } from '../../../unit/ledger/fixtures.ts';

const root = temporaryDirectory();

const utf16 = (text: string) => Buffer.from(`\ufeff${text}`, 'utf16le');
const SAVED: readonly (readonly [how: string, bytes: (text: string) => Uint8Array])[] = [
  ['UTF-8', text => Buffer.from(text)],
  ['UTF-8 with a byte order mark', text => Buffer.from(`\ufeff${text}`)],
  ['UTF-16, little-endian', utf16],
  ['UTF-16, big-endian', text => utf16(text).swap16()],
];

describe.each(SAVED)('a text file in %s', (how, bytes) => {
  const save = (text: string): string => {
    const path = join(root, `${how}-${text.length}`);
    writeFileSync(path, bytes(text));
    return path;
  };

  it('is read as it was saved', () => {
    expect(readText(save('{"name": "Käserei 🧀"}\r\n'))).toBe('{"name": "Käserei 🧀"}\r\n');
  });

  it('is accepted as a genesis and as settings of a node', async () => {
    const genesis = save(JSON.stringify(genesisJson()));
    expect(loadGenesis(genesis).chainId).toBe(genesisJson().chainId);
    expect(loadConfig(save('[rpc]\nlisten = "127.0.0.1:7999"\n'), {}).rpc.listen.port).toBe(7999);
    const home = join(root, `${how}-home`);
    expect((await runCli(['node', 'create', '--home', home, '--genesis', genesis])).stderr).toBe('');
    expect(readText(join(home, 'genesis.json'))).toBe(JSON.stringify(genesisJson()));
  });
});

it('refuses text in a Windows code page, and names the line', () => {
  const file = join(root, 'Label.sol');
  writeFileSync(file, Buffer.from('// Label\nstring name = unicode"Käserei";\n', 'latin1'));
  const fault = { code: 'NOT_UTF8', message: `${file}: line 2 has a character that is not UTF-8` };
  expect(() => readText(file)).toThrow(expect.objectContaining(fault));
});

it('reports a directory where a file is expected', async () => {
  const { code, stderr } = await runCli(['tx', 'submit', root]);
  expect(code).toBe(1);
  expect(stderr).toBe(
    `error: EISDIR: illegal operation on a directory, read '${root}'; this is a directory: give a file\n`,
  );
});

it('reports a file that is not a transaction', async () => {
  const file = join(root, 'payments.csv');
  writeFileSync(file, 'org0;1;QRT');
  const { code, stderr } = await runCli(['tx', 'submit', file]);
  expect({ code, stderr }).toEqual({ code: 1, stderr: expect.stringMatching(/^error: TRANSACTION_FILE_DAMAGED: /) });
});

it('stops reading a file that is longer than allowed', async () => {
  const genesis = join(root, 'genesis.json');
  writeFileSync(genesis, JSON.stringify(genesisJson()));
  const long = join(root, 'long');
  writeFileSync(long, '');
  truncateSync(long, 6 * 1024 ** 3);
  const endless = process.platform === 'linux' ? ['/dev/zero'] : [];
  for (const file of [long, ...endless])
    expect((await runCli(['verify', file, '--genesis', genesis])).stderr).toMatch(/^error: PROOF_TOO_LARGE: /);
  expect((await runCli(['verify', genesis, '--genesis', long])).stderr).toMatch(/^error: FILE_TOO_LARGE: /);
});

it('reports an unreadable path as an error, not as missing', async () => {
  const home = join(root, 'unreadable');
  mkdirSync(home);
  // A link to itself cannot be read by anybody, not even by root.
  symlinkSync('wallets', join(home, 'wallets'));
  for (const args of [
    ['wallet', 'list', '--home', home],
    ['network', 'status', join(home, 'wallets')],
  ])
    expect(await runCli(args)).toMatchObject({
      code: 1,
      stdout: '',
      stderr: expect.stringMatching(/^error: ELOOP: /),
    });
  const start = await spawnCli(['node', 'start', '--home', join(home, 'wallets')]);
  expect(start).toMatchObject({ code: 1, stderr: expect.stringMatching(/^error: ELOOP: /) });
});
