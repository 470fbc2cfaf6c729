import fs, { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { join } from 'node:path';
import { describe, expect, it, vi } from 'vitest';
import { parseWalletBackup } from '../../../cli/wallet/commands/wallet.ts';
import { saveWallet } from '../../../cli/wallet/store.ts';
import { walletPath } from '../../../client/wallet/derivation.ts';
import { walletFromMnemonic, walletFromSecret } from '../../../client/wallet/wallet.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { runCli, spawnCli } from '../../unit/cli/run.ts';
import { deadUrl } from '../../unit/client/stub-server.ts';
import { addressOf } from '../../unit/node/rpc/ledger.ts';

const home = temporaryDirectory();
const env = { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'correct horse' };
const run = (...args: string[]) => runCli(args, { env });
const file = (name: string) => join(home, 'wallets', `${name}.json`);

describe('wallets', () => {
  it('are created readable only by their owner, kept out of commits, and never overwritten', async () => {
    const made = await run('wallet', 'create', 'alice', '--json');
    expect(made.stderr).toBe('');
    const { address, mnemonic } = made.json<{ address: string; mnemonic: string }>();
    expect(address).toMatch(/^qr1[0-9a-z]{61}$/);
    expect(mnemonic.split(' ')).toHaveLength(24);
    expect(statSync(file('alice')).mode & 0o777).toBe(0o600);
    expect(statSync(join(home, 'wallets')).mode & 0o777).toBe(0o700);
    expect(readdirSync(join(home, 'wallets'))).toEqual(['.gitignore', 'alice.json']);

    const before = readFileSync(file('alice'), 'utf8');
    const again = await run('wallet', 'create', 'alice');
    expect(again.code).toBe(1);
    expect(again.stderr).toMatch(/^error: WALLET_EXISTS: .+; .+\n$/);
    expect(readFileSync(file('alice'), 'utf8')).toBe(before);
  });

  it('reveal no secret without the passphrase', async () => {
    const shown = await run('wallet', 'show', 'alice', '--json');
    expect(Object.keys(shown.json())).toEqual(['name', 'address', 'publicKey', 'file']);
    const { mnemonic } = {
      mnemonic: (await run('wallet', 'export', 'alice', '--json')).json<{ mnemonic: string }>().mnemonic,
    };
    for (const word of [readFileSync(file('alice'), 'utf8'), shown.stdout]) expect(word).not.toContain(mnemonic);
    const wrong = await runCli(['wallet', 'export', 'alice'], { env: { ...env, QUORATE_PASSPHRASE: 'wrong' } });
    expect({ code: wrong.code, stdout: wrong.stdout }).toEqual({ code: 1, stdout: '' });
    expect(wrong.stderr).toMatch(/^error: WRONG_PASSPHRASE: /);
  });

  it('can be restored from their words, with the passphrase from a file', async () => {
    const exported = (await run('wallet', 'export', 'alice', '--json')).json<{ mnemonic: string; address: string }>();
    const passphraseFile = join(home, 'passphrase');
    writeFileSync(passphraseFile, 'another one\n');
    const imported = await spawnCli(['wallet', 'import', 'alice2', '--passphrase-file', passphraseFile, '--json'], {
      env,
      input: `  ${exported.mnemonic.toUpperCase()}\n`,
    });
    expect(imported.json()).toMatchObject({ name: 'alice2', address: exported.address });
    const opened = await runCli(['wallet', 'export', 'alice2', '--json'], {
      env: { ...env, QUORATE_PASSPHRASE: 'another one' },
    });
    expect(opened.json()).toMatchObject({ mnemonic: exported.mnemonic });
  });

  it('can be restored from any output of create and export', async () => {
    const created = (await run('wallet', 'create', 'printed', '--type', 'p256')).stdout;
    const { address } = (await run('wallet', 'show', 'printed', '--json')).json<{ address: string }>();
    const exported = (await run('wallet', 'export', 'printed')).stdout;
    const json = (await run('wallet', 'export', 'printed', '--json')).stdout;
    for (const text of [created, created.slice(created.lastIndexOf(':') + 1), exported, json]) {
      const { words, type = 'p256', path = walletPath(0) } = parseWalletBackup(text);
      expect(await walletFromMnemonic(words, { type, path }), text).toMatchObject({ ok: true, value: { address } });
    }
    const imported = await spawnCli(['wallet', 'import', 'again', '--json'], { env, input: exported });
    expect(imported.json()).toMatchObject({ address });
    for (const name of ['printed', 'again']) rmSync(file(name));
  });

  it('other than ed25519 say that their type must be written down with the words', async () => {
    const { stdout } = await run('wallet', 'create', 'frank', '--type', 'p256');
    expect(stdout).toMatch(/^Write these words down, together with --type p256,/m);
    const { address } = (await run('wallet', 'show', 'frank', '--json')).json<{ address: string }>();
    const input = stdout.slice(stdout.lastIndexOf(':') + 1);
    const guessed = await spawnCli(['wallet', 'import', 'guessed'], { env, input });
    expect(guessed.stderr).toMatch(/^note: .+ of type ed25519; .+ --type p256 or secp256k1$/m);
    const typed = await spawnCli(['wallet', 'import', 'typed', '--type', 'p256'], { env, input });
    expect(typed).toMatchObject({ stderr: '', stdout: expect.stringContaining(address) });
    for (const name of ['frank', 'guessed', 'typed']) rmSync(file(name));
  });

  it('can be imported from a secret key, for an account with other keys', async () => {
    const { address } = (await run('wallet', 'show', 'alice', '--json')).json<{ address: string }>();
    const args = ['wallet', 'import', 'device', '--secret-key', '--type', 'p256', '--address', address, '--json'];
    const imported = await spawnCli(args, { env, input: `0x${'11'.repeat(32)}` });
    expect(imported.json()).toMatchObject({ address, publicKey: expect.stringMatching(/^p256:0[23][0-9a-f]{64}$/) });
    const exported = (await run('wallet', 'export', 'device', '--json')).json();
    expect(exported).toEqual({ address, type: 'p256', secretKey: '11'.repeat(32) });
    const input = (await run('wallet', 'export', 'device')).stdout;
    expect((await spawnCli(['wallet', 'import', 'again', '--json'], { env, input })).json()).toMatchObject({ address });
    rmSync(file('again'));
  });

  it.each([
    ['a misspelt word', `${'abandon '.repeat(11)}abuot`, 'MNEMONIC_WORD', /did you mean "about"/],
    ['too few words', 'abandon '.repeat(11), 'MNEMONIC_LENGTH', /not 11/],
    ['words in another order', 'abandon '.repeat(12), 'MNEMONIC_CHECKSUM', /order/],
    ['nothing', '', 'MNEMONIC_LENGTH', /not 0/],
  ])('are not imported from %s', async (_what, input, code, pattern) => {
    const { code: exit, stderr } = await spawnCli(['wallet', 'import', 'none'], { env, input });
    expect(exit).toBe(1);
    expect(stderr).toMatch(new RegExp(`^error: ${code}: `));
    expect(stderr).toMatch(pattern);
  });

  it('are listed, and suggested for a misspelt name', async () => {
    const listed = (await run('wallet', 'list', '--json')).json<{ wallets: { name: string }[] }>();
    expect(listed.wallets.map(each => each.name)).toEqual(['alice', 'alice2', 'device']);
    expect((await run('wallet', 'show', 'alcie')).stderr).toMatch(/^error: WALLET_MISSING: .+; did you mean alice\?/);
  });

  it('that are damaged are reported before a passphrase is asked for', async () => {
    writeFileSync(file('broken'), readFileSync(file('alice'), 'utf8').replace(/"nonce": "./, '"nonce": "g'), {
      mode: 0o600,
    });
    const { code, stderr } = await runCli(['wallet', 'export', 'broken'], { env: { QUORATE_HOME: home } });
    expect(code).toBe(1);
    expect(stderr).toMatch(/^error: KEY_FILE_DAMAGED: /);
    const listed = await run('wallet', 'list');
    expect(listed).toMatchObject({ code: 1, stdout: expect.stringMatching(/^alice2 +qr1/m) });
    expect(listed.stderr).toContain(file('broken'));
    // Stdout has only the list, without the error.
    expect(JSON.parse((await run('wallet', 'list', '--json')).stdout)).toMatchObject({ wallets: expect.anything() });
  });

  it('are created on file systems without hard links, and not overwritten there either', async () => {
    const wallet = unwrap(walletFromSecret({ type: 'ed25519', secret: new Uint8Array(32).fill(1) }));
    const links = vi.spyOn(fs, 'linkSync').mockImplementation(() => {
      throw Object.assign(new Error('operation not permitted'), { code: 'EPERM' });
    });
    const syncs = vi.spyOn(fs, 'fsyncSync');
    syncBuiltinESMExports();
    try {
      await saveWallet(home, 'stick', wallet, 'first');
      // The draft and the copy.
      expect(syncs).toHaveBeenCalledTimes(2);
      await expect(saveWallet(home, 'stick', wallet, 'second')).rejects.toThrow(/there is a wallet stick/);
      expect(links).toHaveBeenCalledTimes(2);
    } finally {
      links.mockRestore();
      syncs.mockRestore();
      syncBuiltinESMExports();
    }
    const opened = await runCli(['wallet', 'export', 'stick'], { env: { ...env, QUORATE_PASSPHRASE: 'first' } });
    expect(opened.code).toBe(0);
    expect(statSync(file('stick')).mode & 0o777).toBe(0o600);
    rmSync(file('stick'));
  });

  it('cannot be opened without a passphrase, or created with an empty one', async () => {
    const { code, stderr } = await runCli(['wallet', 'export', 'alice'], { env: { QUORATE_HOME: home } });
    expect(code).toBe(1);
    expect(stderr).toMatch(/^error: PASSPHRASE_MISSING: .+--passphrase-file.+QUORATE_PASSPHRASE/);
    const empty = await runCli(['wallet', 'create', 'empty'], { env: { ...env, QUORATE_PASSPHRASE: '' } });
    expect(empty.stderr).toMatch(/^error: PASSPHRASE_EMPTY: /);
  });

  it.each([
    ['in another encoding than UTF-8', Buffer.from('käse', 'latin1')],
    ['of two lines', Buffer.from('käse\n\n')],
  ])('cannot be created with a passphrase %s, which nobody could type', async (_what, bytes) => {
    const passphraseFile = join(home, 'passphrase');
    writeFileSync(passphraseFile, bytes);
    for (const create of [
      ['wallet', 'create', 'untypable'],
      ['network', 'create', '--base-port', '0', '--out', join(home, 'untypable')],
    ]) {
      const { stderr } = await runCli([...create, '--passphrase-file', passphraseFile], {
        env: { QUORATE_HOME: home },
      });
      expect(stderr).toMatch(/^error: PASSPHRASE_UNTYPABLE: /);
    }
  });
});

describe('messages', () => {
  it('are signed and verified, by name and by address', async () => {
    const signed = await run('wallet', 'sign', 'alice', '--message', 'I am alice', '--json');
    const { address, signature } = signed.json<{ address: string; signature: string }>();
    for (const signer of ['alice', address]) {
      const args = ['wallet', 'verify', signer, '--message', 'I am alice', '--signature', signature, '--json'];
      expect((await run(...args, '--offline')).json()).toMatchObject({ valid: true, address, checkedOnLedger: false });
      expect((await run(...args, '--rpc', await deadUrl())).stderr).toMatch(/^error: UNREACHABLE: .+ --offline /);
    }
    const other = await run(
      'wallet',
      'verify',
      'alice',
      '--message',
      'I am bob',
      '--signature',
      signature,
      '--offline',
    );
    expect(other).toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(/^error: SIGNATURE_INVALID: /) });
  });
});

it('gives each account of somebody else one local name, which no other account can have', async () => {
  const [bob, carol] = [addressOf('bob'), addressOf('carol')];
  const errorOf = async (...args: string[]) => (await run('wallet', ...args)).stderr;
  const isKnown = async (name: string) =>
    (await errorOf('verify', name, '--message', 'a', '--signature', 'b')).includes('SIGNATURE');
  for (const name of ['bob', 'robert']) expect(await errorOf('name', bob, name)).toBe('');
  expect([await isKnown('bob'), await isKnown('robert')]).toEqual([false, true]);
  expect(JSON.parse((await run('wallet', 'list', '--json')).stdout).names).toEqual([{ name: 'robert', address: bob }]);
  expect(await errorOf('balance', 'robret')).toMatch(/; did you mean robert\?$/m);
  expect(await errorOf('name', carol, 'robert')).toMatch(/^error: NAME_IN_USE: .+ quorate wallet name qr1/);
  expect(await errorOf('create', 'robert')).toMatch(/^error: NAME_IN_USE: /);
  expect(await errorOf('name', carol, 'alice')).toMatch(/^error: WALLET_EXISTS: /);
  expect(await errorOf('name', bob)).toBe('');
  expect(await isKnown('robert')).toBe(false);
});

it('refuses a name that belongs to a wallet and to another account, as after a copy of both', async () => {
  writeFileSync(join(home, 'wallets', 'alice.address'), `${addressOf('bob')}\n`);
  expect((await run('wallet', 'balance', 'alice')).stderr).toMatch(/^error: NAME_IN_USE: .+ quorate wallet name qr1/);
  expect((await run('wallet', 'name', addressOf('bob'))).code).toBe(0);
});
