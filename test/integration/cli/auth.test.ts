import { mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { examineAccess } from '../../../cli/doctor/access.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { configText, loadConfig, parseConfig } from '../../../node/home/config.ts';
import { inheritAccess, relateHomes } from '../../../node/home/related-homes.ts';
import { exposureFault, unencryptedFault } from '../../../server/auth/exposure.ts';
import { namesIn, revokedDirectory } from '../../../server/auth/local-tokens.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { runCli } from '../../unit/cli/run.ts';

test.each([
  ['no section', '# mine\n[log]\nlevel = "warn"'],
  ['a section', '# mine\n[ auth ] # who\n[log]\nlevel = "warn"\n'],
  ['the setting', '\ufeff# mine\r\n[auth]\r\nlocal = false # later\r\n[log]\r\nlevel = "warn"\r\n'],
])('auth init keeps the rest of a file with %s, and the key of an earlier run', async (_, text) => {
  const home = temporaryDirectory();
  writeFileSync(join(home, 'config.toml'), text);
  (await runCli(['auth', 'init', '--home', home, '--json'])).json();
  const files = () => ['config.toml', 'keys/auth.key'].map(name => readFileSync(join(home, name), 'utf8'));
  const before = files();
  (await runCli(['auth', 'init', '--home', home, '--json'])).json();
  expect(files()).toEqual(before);
  expect(before[0]).toContain('# mine');
  expect(loadConfig(join(home, 'config.toml'), {})).toMatchObject({ auth: { local: true }, log: { level: 'warn' } });
});

test.each([
  [['token', '--scope', 'write', '--ttl', '1h'], /USAGE: "write" is no scope/],
  [['token', '--scope', 'read', '--ttl', '1 month'], /USAGE: .* duration/],
  [['revoke', '../../config'], /AUTH_TOKEN_UNKNOWN/],
])('auth %j is refused', async (args, error) => {
  const home = temporaryDirectory();
  writeFileSync(join(home, 'config.toml'), '');
  expect((await runCli(['auth', ...args, '--home', home])).stderr).toMatch(error);
});

test('a token is revoked in every home that accepts it, or the command fails', async () => {
  const root = temporaryDirectory();
  const [primary, standby] = [join(root, 'primary'), join(root, 'standby')];
  const auth = (home: string, ...args: string[]) => runCli(['auth', ...args, '--home', home, '--json']);
  const issue = async () => (await auth(primary, 'token', '--scope', 'read', '--ttl', '1h')).json<{ id: string }>().id;
  for (const home of [primary, standby]) mkdirSync(home);
  writeFileSync(join(primary, 'config.toml'), '');
  await auth(primary, 'init');
  const early = await issue();
  await auth(primary, 'revoke', early);
  const inherited = inheritAccess(primary, loadConfig(join(primary, 'config.toml'), {}), standby);
  writeFileSync(join(standby, 'config.toml'), configText(inherited));
  relateHomes(primary, standby);
  const late = await issue();
  expect((await auth(standby, 'revoke', late)).code).toBe(0);
  for (const home of [primary, standby]) expect(await namesIn(revokedDirectory(home))).toEqual([early, late].sort());

  renameSync(standby, join(root, 'moved'));
  const partly = await auth(primary, 'revoke', await issue());
  expect([partly.code, partly.stdout + partly.stderr]).toEqual([1, expect.stringContaining('AUTH_REVOKED_IN_PART')]);
  expect(await namesIn(revokedDirectory(primary))).toHaveLength(3);
});

test.each([
  ['[::1]', '', undefined],
  ['0.0.0.0', '', 'RPC_OPEN'],
  ['[::]', '[tls]\ncertificate = "a"\nkey = "b"', 'RPC_OPEN'],
  ['node.example', 'proxies = ["10.0.0.1"]', 'RPC_OPEN'],
  ['0.0.0.0', 'open = true', undefined],
  ['0.0.0.0', 'open = true\n[metrics]\nlisten = "0.0.0.0:7402"', 'METRICS_OPEN'],
  ['localhost', '[metrics]\nlisten = "0.0.0.0:7402"\nopen = true', undefined],
  ['0.0.0.0', '[auth]\nlocal = true', 'RPC_UNENCRYPTED'],
  ['0.0.0.0', 'proxies = ["10.0.0.1"]\n[auth]\nlocal = true', undefined],
  ['0.0.0.0', '[tls]\ncertificate = "a"\nkey = "b"\nclientAuthorities = "c"', undefined],
])('a node at %s with %j is told %s', (host, more, code) => {
  const config = unwrap(parseConfig(`[rpc]\nlisten = "${host}:7401"\n${more}`, {}));
  expect((exposureFault(config) ?? unencryptedFault(config))?.code).toBe(code);
});

test.each([
  ['[rpc]\nlisten = "0.0.0.0:7401"', 'fault', 'RPC_OPEN'],
  ['[auth]\nlocal = true', 'fault', 'KEY_FILE_MISSING'],
])('doctor judges %j', async (text, state, code) => {
  expect(await examineAccess(temporaryDirectory(), unwrap(parseConfig(text, {})))).toMatchObject([{ state, code }]);
});
