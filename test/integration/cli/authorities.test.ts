/** Clients that outlive the authority which they trusted when they started. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFileSync, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { expect, it, onTestFinished } from 'vitest';
import { readAccess } from '../../../gateways/kafka/access.ts';
import { createCertificate } from '../../support/certificates.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { PROGRAM } from '../../unit/cli/run.ts';

function authorities() {
  const directory = temporaryDirectory();
  const [former, next] = [createCertificate(directory, 'former'), createCertificate(directory, 'next')];
  return { directory, former, next, replace: (): void => copyFileSync(next.cert, former.cert) };
}

it.each(['NODE_EXTRA_CA_CERTS', 'QUORATE_TLS_CA'])('a command follows the file of %s', async variable => {
  const { directory, former, next, replace } = authorities();
  const { cert, key } = createCertificate(directory, 'server', next);
  const server = createServer({ cert: readFileSync(cert), key: readFileSync(key) });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const url = `https://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const args = [PROGRAM, 'export', 'webhook', '--url', url, '--follow', '--rpc', url, '--home', directory];
  const env = { ...process.env, QUORATE_WEBHOOK_SECRET: `whsec_${'A'.repeat(44)}`, [variable]: former.cert };
  const child = spawn(process.execPath, args, { env, stdio: 'ignore' });
  const ended = once(child, 'exit').then(() => 'the export has ended');
  const seen = (event: string): Promise<string> => Promise.race([once(server, event).then(() => event), ended]);
  onTestFinished(() => void child.kill('SIGKILL'));
  expect(await seen('tlsClientError')).toBe('tlsClientError');
  replace();
  expect(await seen('request')).toBe('request');
});

it('the options for the connections to Kafka follow their files', async () => {
  const { former, next, replace } = authorities();
  const ended = new AbortController();
  onTestFinished(() => ended.abort());
  const watching = { signal: ended.signal, onFault() {} };
  const { tls } = await readAccess({ brokers: 'localhost:9092', brokerCa: former.cert }, watching);
  expect(tls!.ca).toBe(readFileSync(former.cert, 'utf8'));
  replace();
  await waitUntil(() => tls!.ca === readFileSync(next.cert, 'utf8'));
});
