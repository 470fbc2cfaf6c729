import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import http from 'node:http';
import https from 'node:https';
import { Server } from 'node:net';
import { expect, onTestFinished, test, vi } from 'vitest';
import { type MetricsAccess, startMetricsServer } from '../../../../node/monitoring/metrics-server.ts';
import { createScheduler } from '../../../../server/scheduling/scheduler.ts';
import { createCertificate } from '../../../support/certificates.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { bearer, guardedServer, startProvider } from './guarded-server.ts';

/** The server is told to listen at `host`, but does so on loopback. */
async function serve(host: string, access: MetricsAccess) {
  const { listen } = Server.prototype;
  const onLoopback = vi.spyOn(Server.prototype, 'listen').mockImplementation(function (
    this: Server,
    ...args: unknown[]
  ) {
    return Reflect.apply(listen, this, [0, '127.0.0.1', args.at(-1)]);
  });
  const metrics = { text: async () => '', contentType: 'text/plain' } as Parameters<typeof startMetricsServer>[0];
  const server = await startMetricsServer(metrics, { host, port: 0 }, createScheduler(), access).finally(() =>
    onLoopback.mockRestore(),
  );
  onTestFinished(server.close);
  const url = `${server.url.replace(host, '127.0.0.1')}/metrics`;
  return async (options: https.RequestOptions = {}): Promise<number> => {
    const [response] = await once((access.guard.tls ? https : http).get(url, { agent: false, ...options }), 'response');
    return response.resume().statusCode;
  };
}

test('the metrics are served under the names of the node, and beyond loopback only with a token', async () => {
  const { sign, auth } = await startProvider();
  const { guard } = await guardedServer({ auth });
  const access = { guard, hosts: ['node0'], isOpen: false };
  const local = await serve('127.0.0.1', access);
  const exposed = await serve('0.0.0.0', access);
  const open = await serve('0.0.0.0', { ...access, isOpen: true });
  expect([await local(), await exposed(), await open()]).toEqual([200, 401, 200]);
  expect(await exposed({ headers: bearer(await sign()) })).toBe(200);
  expect(await exposed({ headers: bearer(await sign({ scope: 'submit' })) })).toBe(403);
  expect(await local({ headers: { host: 'node0:7402' } })).toBe(200);
  for (const status of [local, open]) expect(await status({ headers: { host: 'page.example' } })).toBe(403);
});

test('the metrics have the TLS of the node', async () => {
  const home = temporaryDirectory();
  const authority = createCertificate(home, 'authority');
  const [own, client] = [createCertificate(home, 'node', authority), createCertificate(home, 'client', authority)];
  const tls = { certificate: own.cert, key: own.key, clientAuthorities: authority.cert };
  const { guard } = await guardedServer({ tls }, home);
  const status = await serve('127.0.0.1', { guard, hosts: [], isOpen: false });
  const ca = readFileSync(authority.cert);
  expect(await status({ ca })).toBe(401);
  expect(await status({ ca, cert: readFileSync(client.cert), key: readFileSync(client.key) })).toBe(200);
});
