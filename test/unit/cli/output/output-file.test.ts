import {
  chmodSync,
  chownSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { generateMnemonic, randomBytes } from '../../../../app/index.ts';
import { writeOutputFile } from '../../../../cli/output/output-file.ts';
import { askPassphrase } from '../../../../cli/wallet/passphrase.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';

const root = temporaryDirectory();
const isRoot = process.geteuid?.() === 0;
const ORDINARY_USER = 65534;

/** Creates a directory with a file that has these permissions, both owned by an ordinary user. */
function fileWith(name: string, mode: number): { directory: string; file: string } {
  const directory = join(root, name);
  const file = join(directory, 'payment.json');
  mkdirSync(directory);
  writeFileSync(file, 'before');
  chmodSync(file, mode);
  if (isRoot) for (const each of [root, directory, file]) chownSync(each, ORDINARY_USER, ORDINARY_USER);
  return { directory, file };
}

/** Permissions do not restrict root. */
function asOrdinaryUser(action: () => void): void {
  if (isRoot) process.seteuid!(ORDINARY_USER);
  try {
    action();
  } finally {
    if (isRoot) process.seteuid!(0);
  }
}

describe('an output file that exists', () => {
  it('keeps its owner and its permissions, so that everybody who shares it can continue to write it', () => {
    const { directory, file } = fileWith('shared', 0o666);
    const { uid, gid, mode } = statSync(file);
    symlinkSync('payment.json', join(directory, 'link'));
    writeOutputFile(join(directory, 'link'), 'after');
    expect(readFileSync(file, 'utf8')).toBe('after');
    expect(statSync(file)).toMatchObject({ uid, gid, mode });
    expect(readdirSync(directory).sort()).toEqual(['link', 'payment.json']);
  });

  it('is closed to others when it gets a private value', () => {
    const { file } = fileWith('private', 0o644);
    writeOutputFile(file, 'secret', 0o600);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it('is written where its directory is read-only', () => {
    const { directory, file } = fileWith('fixed', 0o644);
    chmodSync(directory, 0o555);
    asOrdinaryUser(() => writeOutputFile(file, 'after'));
    chmodSync(directory, 0o755);
    expect(readFileSync(file, 'utf8')).toBe('after');
  });

  it('is not replaced if it is write-protected', () => {
    const { file } = fileWith('protected', 0o444);
    asOrdinaryUser(() => expect(() => writeOutputFile(file, 'after')).toThrow(/EACCES/));
    expect(readFileSync(file, 'utf8')).toBe('before');
  });
});

describe('an output file', () => {
  const home = join(root, 'net');
  const key = `ed25519:${'7'.repeat(64)}\n`;
  const kept = {
    'node0/keys/node.key': key,
    'node0/keys/validator.voted': '',
    'node0/config.toml': '[tls]\ncertificate = "tls/chain.pem"\nkey = "tls/key.pem"\n',
    'node0/tls/chain.pem': 'certificate',
    'node0/genesis.json': '{}',
    'node0/auth/revoked/17': '',
    'node0/data/module-collections/000015.log': 'values',
    'volume/level/CURRENT': 'MANIFEST-000002\n',
    'volume/log/0000000000000001.log': 'votes',
    'moved-away/CURRENT': 'MANIFEST-000002\n',
    'moved-away/000010.ldb': 'values',
    'genesis.json': '{}',
    'wallets/bob.address': 'qr1',
    'documents/prices-443cb8159f77c44a': 'unsent changes',
    [`disclosures/${'a'.repeat(64)}.jsonl`]: '{}',
    'gateway/org0/1.json': '{}',
    'secrets/validator': key,
    'secrets/client.pem': '-----BEGIN CERTIFICATE-----\n-----BEGIN EC PRIVATE KEY-----\n',
    'node0.tar': 'quorate-backup.json\0\0',
    'ledger.db': 'SQLite format 3\0',
  };
  for (const [name, content] of Object.entries(kept)) {
    mkdirSync(dirname(join(home, name)), { recursive: true });
    writeFileSync(join(home, name), content);
  }
  const expectProtected = (path: string): void =>
    expect(() => writeOutputFile(path, 'proof')).toThrow(expect.objectContaining({ code: 'FILE_PROTECTED' }));

  it.each(Object.entries(kept))('does not replace %s', (name, content) => {
    expectProtected(join(home, name));
    expect(readFileSync(join(home, name), 'utf8')).toBe(content);
  });

  it.each(['%s\n', '{"name": "shop", "words": "%s", "type": "ed25519"}'])(
    'does not replace recovery words in %j',
    form => {
      writeFileSync(join(root, 'words'), form.replace('%s', generateMnemonic(randomBytes)));
      expectProtected(join(root, 'words'));
    },
  );

  it('is not added to the files of a node, also through a link', () => {
    symlinkSync(join(home, 'node0', 'keys'), join(root, 'shortcut'));
    expectProtected(join(root, 'shortcut', 'validator.key'));
    expect(existsSync(join(home, 'node0', 'keys', 'validator.key'))).toBe(false);
  });

  it('does not replace the passphrase of the command', async () => {
    const passphraseFile = join(root, 'passphrase');
    writeFileSync(passphraseFile, 'correct horse');
    await askPassphrase({ passphraseFile }, '');
    expectProtected(passphraseFile);
  });

  it.each(['a.proof', 'node0/a.proof', 'documents/invoice.json'])('replaces %s beside them', name => {
    for (const content of ['first', 'second']) writeOutputFile(join(home, name), content);
    expect(readFileSync(join(home, name), 'utf8')).toBe('second');
  });
});
