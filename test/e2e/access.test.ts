/** docs/access.md, with real processes. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { appendFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import Socket from 'ws';
import { examineAccess } from '../../cli/doctor/access.ts';
import { configOf } from '../../cli/network/directory.ts';
import { logPath } from '../../cli/network/process.ts';
import { createCertificate } from '../support/certificates.ts';
import { eventually } from '../support/wait-until.ts';
import { PROGRAM, spawnCli } from '../unit/cli/run.ts';
import { expectRefusal, runCommand, startUserNetwork } from './command-line.ts';

const run = async (...args: string[]) =>
  (await runCommand([...args, '--json'], spawnCli)).json<Record<string, never>>();
const refusal = (args: string[], exitCode = 1) => expectRefusal(args, exitCode, spawnCli);
const issue = async (home: string, scope: string) =>
  (await runCommand(['auth', 'token', '--home', home, '--scope', scope, '--ttl', '30d'])).stdout.trim();

async function setUp() {
  const network = await startUserNetwork(1);
  onTestFinished(network.close);
  async function restart() {
    await run('network', 'down', network.directory);
    await run('network', 'up', network.directory);
  }
  const wallet = ['--home', network.directory, '--wallet', 'org0', '--passphrase-file', network.passphraseFile];
  return { ...network, home: network.homes[0]!, url: network.urls[0]!, restart, wallet };
}

test('an operator turns tokens on, issues and revokes them, and runs a gateway with its own', async () => {
  const { home, url, directory, scratch, restart, wallet } = await setUp();
  expect(await refusal(['auth', 'token', '--home', home, '--scope', 'read', '--ttl', '1h'])).toBe(
    'AUTH_NOT_INITIALISED',
  );
  expect(await run('auth', 'init', '--home', home)).toMatchObject({ needsRestart: true });
  await restart();
  const [reader, writer, admin] = [
    await issue(home, 'read'),
    await issue(home, 'read,submit'),
    await issue(home, 'admin'),
  ];
  const as = (token: string) => ['--rpc', url, '--auth-token', token];
  expect(await refusal(['node', 'status', '--rpc', url])).toBe('AUTH_TOKEN_MISSING');
  expect(await refusal(['node', 'status', ...as(reader.slice(0, 50))], 2)).toBe('USAGE');
  expect((await spawnCli(['node', 'status', '--rpc', url], { env: { QUORATE_AUTH_TOKEN: reader } })).code).toBe(0);
  const put = ['kv', 'put', 'org0/a', 'b', ...wallet];
  expect(await refusal([...put, ...as(reader)])).toBe('AUTH_SCOPE_MISSING');

  expect(await refusal(['node', 'log-level', 'debug', ...as(writer)])).toBe('AUTH_SCOPE_MISSING');
  expect(await run('node', 'log-level', 'debug', ...as(admin))).toEqual({ level: 'debug', previous: 'info' });
  await run(...put, ...as(writer));
  await eventually('the block is logged', () => readFileSync(logPath(home), 'utf8').includes('"level":"debug"'));

  // Commands that have the home need no token.
  expect(JSON.stringify(await run('network', 'status', directory))).toContain('"finalHeight"');
  const { findings } = await run('doctor', '--home', home);
  expect(findings).toContainEqual(expect.objectContaining({ check: 'access', message: 'callers need a token' }));

  const own = join(scratch, 'gateway');
  mkdirSync(own);
  writeFileSync(join(own, 'config.toml'), '');
  const gateway = ['supply', 'gateway', '--port', '0', ...wallet, ...as(writer), '--json'];
  expect(await refusal([...gateway, '--auth-home', own], 2)).toBe('USAGE');
  await run('auth', 'init', '--home', own);
  const child = spawn(process.execPath, [PROGRAM, ...gateway, '--auth-home', own]);
  onTestFinished(() => void child.kill('SIGKILL'));
  const capture = JSON.parse(String((await once(child.stdout, 'data'))[0])).url;
  const body = readFileSync(join(import.meta.dirname, '../../app/demo/events/01-orchard-harvest.jsonld'));
  const headers = (token: string) => ({ 'content-type': 'application/json', authorization: `Bearer ${token}` });
  const send = (token: string) => fetch(capture, { method: 'POST', headers: headers(token), body });
  const sender = await issue(own, 'read,submit');
  expect((await fetch(capture)).status).toBe(401);
  expect([(await send(writer)).status, (await send(await issue(own, 'read'))).status]).toEqual([401, 403]);
  const job = new URL((await send(sender)).headers.get('location')!, capture);
  const jobState = async () => (await fetch(job, { headers: headers(sender) })).json() as Promise<{ running: boolean }>;
  await eventually('the node has judged the events', async () => (await jobState()).running === false);
  expect(JSON.stringify(await jobState())).not.toContain('AUTH_');
  const statusOf = async (method: string, path: string, scope: string) =>
    (await fetch(new URL(path, capture), { method, headers: headers(await issue(own, scope)) })).status;
  expect(await statusOf('GET', '/events', 'read')).toBe(200);
  expect(await statusOf('DELETE', '/queries/q', 'read')).toBe(403);
  expect(await statusOf('POST', '/queries/q/subscriptions', 'submit')).toBe(403);
  const [, refused] = await once(new Socket(new URL('/queries/q/events?stream=true', capture)), 'unexpected-response');
  expect(refused.statusCode).toBe(401);

  expect(await refusal(['auth', 'revoke', reader, '--home', own])).toBe('AUTH_TOKEN_UNKNOWN');
  expect(await run('node', 'log-level', '--home', home)).toMatchObject({ level: 'debug' });
  const { tokens } = await run('auth', 'list', '--home', home);
  await run('auth', 'revoke', (tokens![0] as { id: string }).id, '--home', home);
  await eventually('it is refused', async () =>
    (await spawnCli(['node', 'status', ...as(reader)])).stderr.includes('REVOKED'),
  );
  const states = [{ state: 'revoked' }, { state: 'valid' }, { state: 'valid' }];
  expect(await run('auth', 'list', '--home', home)).toMatchObject({ tokens: states });
  expect(readFileSync(logPath(home), 'utf8')).not.toContain(reader.split('.')[2]);
});

test('commands and probes reach a node with mutual TLS, and its standby has the same protection', async () => {
  const { home, url, directory, restart, wallet } = await setUp();
  const authority = createCertificate(home, 'authority');
  createCertificate(home, 'node', authority, 'DNS:localhost');
  const client = createCertificate(home, 'client', authority);
  const tls = '[tls]\ncertificate = "node.pem"\nkey = "node.key"\nclientAuthorities = "authority.pem"\n';
  appendFileSync(join(home, 'config.toml'), tls);
  await restart();
  const rpc = ['--rpc', url.replace('http://127.0.0.1', 'https://localhost'), '--tls-ca', authority.cert];
  const certified = ['--tls-client-cert', client.cert, '--tls-client-key', client.key];
  expect(await refusal(['node', 'status', ...rpc])).toBe('AUTH_CERTIFICATE_MISSING');
  await run('kv', 'put', 'org0/a', 'b', ...wallet, ...rpc, ...certified);
  const watching = spawn(process.execPath, [PROGRAM, 'tx', 'follow', '--from', '1', '--json', ...rpc, ...certified]);
  onTestFinished(() => void watching.kill('SIGKILL'));
  await run('kv', 'put', 'org0/a', 'c', ...wallet, ...rpc, ...certified);
  expect(String((await once(watching.stdout, 'data'))[0])).toContain('kv.put');
  expect(JSON.stringify(await run('network', 'status', directory))).toContain('"ready":true');
  expect(JSON.stringify(await run('doctor', '--home', home))).toContain('callers need TLS, a certificate');
  expect(JSON.stringify(await run('network', 'status', directory, ...certified))).toContain('"finalHeight"');
  expect(await run('node', 'health', '--home', home)).toMatchObject({ ready: true });

  await run('network', 'down', directory);
  expect(await refusal(['node', 'health', '--live', '--home', home])).toBe('UNREACHABLE');
  await run('auth', 'init', '--home', home);
  const { standby, rpcUrl } = await run('node', 'standby', 'create', '--home', home);
  expect(rpcUrl).toMatch(/^https:/);
  expect(JSON.stringify(await examineAccess(standby!, configOf(standby!)))).toContain('TLS, a certificate, a token');
});
