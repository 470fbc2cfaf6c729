/** A receiver of webhooks that verifies them with the library of Standard Webhooks. */
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { text } from 'node:stream/consumers';
import { Webhook } from 'standardwebhooks';
import { onTestFinished } from 'vitest';
import type { CloudEvent } from '../../../../gateways/follower/events.ts';
import type { Certificate } from '../../../support/certificates.ts';

export const newSecret = () => `whsec_${randomBytes(32).toString('base64')}`;

export async function startReceiver(certificate?: Certificate) {
  async function serve(request: IncomingMessage, response: ServerResponse) {
    const body = await text(request).catch(() => '');
    const headers = request.headers as Record<string, string>;
    receiver.requests.push({ path: request.url!, headers });
    let event: CloudEvent;
    try {
      event = new Webhook(receiver.secret).verify(body, headers) as CloudEvent;
    } catch {
      return void response.writeHead(401).end();
    }
    if (receiver.refuse(response, event)) return;
    receiver.events.push(event);
    response.end('thanks');
  }
  const server = certificate
    ? createTlsServer({ cert: readFileSync(certificate.cert), key: readFileSync(certificate.key) }, serve)
    : createServer(serve);
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const receiver = {
    url: `${certificate ? 'https' : 'http'}://127.0.0.1:${(server.address() as AddressInfo).port}/hook`,
    secret: newSecret(),
    requests: [] as { path: string; headers: Record<string, string> }[],
    /** Those that it has verified and taken. */
    events: [] as CloudEvent[],
    connections: 0,
    /** Returns something if it has dealt with the request. */
    refuse: (_response: ServerResponse, _event: CloudEvent): unknown => null,
  };
  server.on('connection', () => receiver.connections++);
  onTestFinished(() => server.close().closeAllConnections());
  return receiver;
}
