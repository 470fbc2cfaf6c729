import { once } from 'node:events';
import { copyFileSync, readFileSync } from 'node:fs';
import { createServer, get } from 'node:http';
import { type ConnectionOptions, connect } from 'node:tls';
import { expect, onTestFinished, test } from 'vitest';
import { isForThisHost, type ListenOptions } from '../../../cli/auth/listen-options.ts';
import { listen } from '../../../cli/auth/listener.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import { createCertificate } from '../../support/certificates.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { eventually } from '../../support/wait-until.ts';

async function serveHttp(options: Partial<ListenOptions>) {
  const faults: Fault[] = [];
  const listener = await listen({ host: '127.0.0.1', port: 0, ...options }, fault => faults.push(fault));
  onTestFinished(listener.close);
  const server = createServer((request, response) =>
    response.writeHead(isForThisHost(request, options.hostNames ?? []) ? 200 : 403).end(),
  );
  listener.serve(socket => server.emit('connection', socket));
  const at = { host: '127.0.0.1', port: Number(listener.address.split(':')[1]) };
  async function statusUnder(host: string, tls?: ConnectionOptions): Promise<number> {
    const connection = tls ? { createConnection: () => connect({ ...at, ...tls }) } : { ...at, agent: false };
    const [response] = await once(get({ ...connection, headers: { host } }), 'response');
    return response.resume().statusCode;
  }
  return { statusUnder, faults };
}

test('a port answers under its own names only', async () => {
  const { statusUnder } = await serveHttp({ hostNames: ['own.example'] });
  const names = ['localhost:1', '10.0.0.1', 'own.example:2379', 'page.example'];
  expect(await Promise.all(names.map(name => statusUnder(name)))).toEqual([200, 200, 200, 403]);
});

test('a port with TLS follows its certificate, and says why it refuses a client', async () => {
  const directory = temporaryDirectory();
  const authority = createCertificate(directory, 'authority');
  const own = createCertificate(directory, 'own', authority, 'IP:127.0.0.1,DNS:first.example');
  const client = createCertificate(directory, 'client', authority);
  const { statusUnder, faults } = await serveHttp({
    certFile: own.cert,
    keyFile: own.key,
    trustedCaFile: authority.cert,
  });
  const ca = readFileSync(authority.cert);
  const certified = { ca, cert: readFileSync(client.cert), key: readFileSync(client.key) };
  expect(await statusUnder('first.example', certified)).toBe(200);
  expect(await statusUnder('second.example', certified)).toBe(403);
  await expect(statusUnder('localhost', { ca })).rejects.toThrow();
  expect(faults).toMatchObject([{ code: 'AUTH_CERTIFICATE_MISSING' }]);

  const renewed = createCertificate(directory, 'renewed', authority, 'IP:127.0.0.1,DNS:second.example');
  copyFileSync(renewed.cert, own.cert);
  copyFileSync(renewed.key, own.key);
  await eventually('the new one is served', async () => (await statusUnder('second.example', certified)) === 200);
});
