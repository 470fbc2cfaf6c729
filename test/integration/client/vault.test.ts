/** The client of a vault against servers that misbehave. test/e2e/vault.long.test.ts has a real one. */
import { copyFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { TLSSocket } from 'node:tls';
import { inspect } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { findVaultKey, openVaultKeyFile, Vault, vaultKeyFile, vaultWallet } from '../../../client/vault/index.ts';
import type { Environment } from '../../../client/vault/settings.ts';
import { createVaultKey, VaultKey } from '../../../client/vault/transit.ts';
import { decryptKeys } from '../../../client/wallet/key-file.ts';
import { signMessage, verifyMessage } from '../../../client/wallet/message.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { type Fault, unwrap } from '../../../ledger/types/errors.ts';
import { createCertificate } from '../../support/certificates.ts';
import { answer, type FakeVault, REFERENCE, SEALED, startFakeVault, TOKEN } from '../../support/fake-vault.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';

const MESSAGE = utf8('message');
const AT_ONCE = { timeoutMs: 0 };

function keyIn(environment: Environment, waits: Fault[] = []): VaultKey {
  const vault = new Vault({ environment, onWait: fault => waits.push(fault) });
  onTestFinished(() => vault.close());
  return new VaultKey(vault, REFERENCE);
}

it('signs for a wallet whose key file has neither a secret nor the address of the vault', async () => {
  const { environment, requests } = await startFakeVault();
  const { vault } = keyIn({ ...environment, VAULT_NAMESPACE: 'bank/ledger' });
  const file = vaultKeyFile(vaultWallet((await findVaultKey(vault, 'transit/key'))!));
  expect(Object.keys(JSON.parse(file))).toEqual(['version', 'address', 'publicKey', 'vaultKey']);
  const wallet = unwrap(openVaultKeyFile(vault, file));
  expect(unwrap(verifyMessage(await signMessage(wallet.key, MESSAGE), MESSAGE, wallet.address))).toBe(wallet.publicKey);
  expect(new Set(requests.map(({ headers }) => headers['x-vault-namespace']))).toEqual(new Set(['bank/ledger']));
  expect(inspect(wallet, { depth: null, showHidden: true })).not.toContain(TOKEN);
  expect(await decryptKeys(file, 'any')).toMatchObject({ error: { code: 'KEY_IN_VAULT' } });
  for (const path of ['transit/key', '../sys/seal@1', 'transit/key?x=/a@1', 'key@1'])
    expect(openVaultKeyFile(vault, file.replace('transit/key@1', path))).toMatchObject({
      error: { code: 'KEY_FILE_DAMAGED' },
    });
});

it.each([
  [{}, 'VAULT_SETTINGS'],
  [{ VAULT_ADDR: 'vault.example.org:8200' }, 'VAULT_SETTINGS'],
  [{ VAULT_ADDR: 'https://user:hunter2@vault.example.org' }, 'VAULT_SETTINGS'],
  [{ VAULT_ADDR: 'https://vault.example.org', VAULT_CACERT: import.meta.dirname }, 'VAULT_SETTINGS'],
  [{ VAULT_ADDR: 'http://vault.example.org' }, 'VAULT_PLAIN_HTTP'],
  [{ VAULT_ADDR: 'http://127.0.0.1.example.org' }, 'VAULT_PLAIN_HTTP'],
  [{ VAULT_ADDR: 'https://vault.example.org', BAO_ADDR: 'http://vault.example.org' }, 'VAULT_PLAIN_HTTP'],
])('refuses %o before it connects', (environment, code) => {
  const fault = { code, message: expect.not.stringContaining('hunter2') };
  expect(() => new Vault({ environment })).toThrow(expect.objectContaining(fault));
});

it('follows no redirect, but waits out that of a standby during an election', async () => {
  const [server, other] = [await startFakeVault(), await startFakeVault()];
  const location = `${other.environment.VAULT_ADDR}/v1/transit/sign/key`;
  const waits: Fault[] = [];
  const key = keyIn(server.environment, waits);
  server.override = response => void response.writeHead(301, { location }).end();
  await expect(key.sign(MESSAGE)).rejects.toMatchObject({ code: 'VAULT_REDIRECT' });
  server.override = response => void response.writeHead(307, { location }).end();
  const signing = key.sign(MESSAGE);
  await waitUntil(() => waits.length > 0);
  server.override = null;
  expect(await signing).toHaveLength(64);
  expect(other.requests).toEqual([]);
});

/** Gives these answers to the next requests, except to those about the token. */
function answerInTurn(server: FakeVault, ...answers: ReturnType<typeof answer>[]): void {
  server.override = response => {
    if (response.req.url!.includes('/auth/')) return answer(200, {})(response);
    answers.shift()!(response);
    if (answers.length === 0) server.override = null;
  };
}

it('asks again while a standby lacks a new key or policy', async () => {
  const server = await startFakeVault();
  const key = keyIn(server.environment);
  const missing = answer(404, { errors: [] });
  answerInTurn(server, missing, answer(204, {}), missing, missing);
  expect((await createVaultKey(key.vault, 'transit/key')).reference).toEqual(REFERENCE);
  answerInTurn(server, missing);
  expect(await findVaultKey(key.vault, 'transit/key')).not.toBeNull();
  for (const lagging of [answer(400, { errors: ['signing key not found'] }), answer(403, {})]) {
    answerInTurn(server, lagging);
    expect(await key.sign(MESSAGE)).toHaveLength(64);
  }
});

it('follows the files of its certificate, and keeps the former while they do not fit', async () => {
  const directory = temporaryDirectory();
  const authority = createCertificate(directory, 'authority');
  const [own, first, second] = ['vault', 'first', 'second'].map(name => createCertificate(directory, name, authority));
  const tls = { cert: readFileSync(own!.cert), key: readFileSync(own!.key), ca: readFileSync(authority.cert) };
  const { environment, requests } = await startFakeVault({ ...tls, requestCert: true });
  const files = { VAULT_CACERT: authority.cert, VAULT_CLIENT_CERT: first!.cert, VAULT_CLIENT_KEY: first!.key };
  const warnings: Fault[] = [];
  const vault = new Vault({ environment: { ...environment, ...files }, onWarning: fault => warnings.push(fault) });
  onTestFinished(() => vault.close());
  async function caller(): Promise<unknown> {
    await new VaultKey(vault, REFERENCE).sign(MESSAGE);
    return (requests.at(-1)!.socket as TLSSocket).getPeerCertificate().subject.CN;
  }
  copyFileSync(second!.cert, first!.cert);
  await waitUntil(() => warnings.length > 0);
  expect(await caller()).toBe('first');
  copyFileSync(second!.key, first!.key);
  await waitUntil(async () => (await caller()) === 'second');
});

it('returns no signature of another key, and nothing malformed', async () => {
  const server = await startFakeVault();
  const key = keyIn(server.environment);
  server.key = { type: 'ed25519', secret: new Uint8Array(32) };
  await expect(key.sign(MESSAGE)).rejects.toMatchObject({ code: 'VAULT_KEY_CHANGED' });
  for (const json of [{}, { data: null }, { data: { signature: 7 } }, { data: { signature: 'vault:v1:AAAA' } }]) {
    server.override = answer(200, json);
    await expect(key.sign(MESSAGE)).rejects.toMatchObject({ code: 'VAULT_BAD_ANSWER' });
  }
});

it('repeats neither the token nor control characters in an error', async () => {
  const server = await startFakeVault();
  server.override = answer(400, { errors: [`bad token ${TOKEN}\u001b[2J`] });
  const failure = (environment: Environment) => keyIn(environment).sign(MESSAGE, AT_ONCE).catch(inspect);
  expect(await failure(server.environment)).toContain('bad token [token]?[2J');
  for (const mistake of [{ VAULT_TOKEN: `${TOKEN}\nmore` }, { VAULT_TOKEN_FILE: TOKEN }]) {
    const shown = await failure({ ...server.environment, ...mistake });
    expect(shown).toContain('VAULT_TOKEN_MISSING');
    expect(shown).not.toContain(TOKEN);
  }
});

it('waits for the vault, says each reason once, and gives up at its timeout or signal', async () => {
  const server = await startFakeVault();
  const waits: Fault[] = [];
  const key = keyIn(server.environment, waits);
  server.override = response => void response.destroy();
  const signing = Promise.all([key.sign(MESSAGE), key.sign(MESSAGE)]);
  await waitUntil(() => server.requests.length > 4);
  server.override = SEALED;
  await expect(key.sign(MESSAGE, { timeoutMs: 50 })).rejects.toMatchObject({ code: 'VAULT_SEALED' });
  const stop = new AbortController();
  const aborted = key.sign(MESSAGE, stop);
  stop.abort(new Error('stopped'));
  await expect(aborted).rejects.toThrow('stopped');
  server.override = null;
  await signing;
  expect(waits.map(({ code }) => code)).toEqual(['VAULT_UNREACHABLE', 'VAULT_SEALED']);
});

it('follows a token file however it is saved, and the one of vault login', async () => {
  const { environment } = await startFakeVault();
  const HOME = temporaryDirectory();
  const file = join(HOME, '.vault-token');
  const waits: Fault[] = [];
  const key = keyIn({ ...environment, VAULT_TOKEN: 'unused', VAULT_TOKEN_FILE: file }, waits);
  const signing = key.sign(MESSAGE);
  await waitUntil(() => waits.length === 1);
  writeFileSync(file, 'expired');
  await waitUntil(() => waits.length === 2);
  writeFileSync(file, TOKEN);
  await signing;
  expect(waits.map(({ code }) => code)).toEqual(['VAULT_TOKEN_MISSING', 'VAULT_TOKEN_INVALID']);
  writeFileSync(file, '');
  expect(await key.sign(MESSAGE, AT_ONCE)).toHaveLength(64);
  for (const encoding of ['utf8', 'utf16le'] as const) {
    writeFileSync(file, `\ufeff${TOKEN}\r\n`, encoding);
    expect(await keyIn({ VAULT_ADDR: environment.VAULT_ADDR, HOME }).sign(MESSAGE, AT_ONCE)).toHaveLength(64);
  }
});
