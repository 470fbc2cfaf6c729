/** The port on which an agent takes the messages of its peers. */
import { createServer } from 'node:http';
import { buffer } from 'node:stream/consumers';
import { isForThisHost, type ListenOptions } from '../../../cli/module.ts';
import { type Listener, listen as openPort } from '../../../cli/module-server.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import type { Fault } from '../../../ledger/types/errors.ts';
import { MESSAGE_BYTES_MAX } from '../client/message.ts';

const REQUEST_MS = 5_000;

const OTHER_HOST: Fault = {
  code: 'HOST_REFUSED',
  message: 'this agent was called under a host name that it does not know',
  hint: 'give the name that its peers use with --host-names',
};

export async function listen(
  options: ListenOptions,
  receive: (bytes: Bytes) => Fault | null,
  onFault: (fault: Fault) => void,
): Promise<Pick<Listener, 'close'>> {
  const limits = { requestTimeout: REQUEST_MS, headersTimeout: REQUEST_MS, connectionsCheckingInterval: REQUEST_MS };
  const server = createServer(limits, async (request, response) => {
    if (!isForThisHost(request, options.hostNames ?? [])) {
      onFault(OTHER_HOST);
      return void response.writeHead(403, { connection: 'close' }).end();
    }
    if (request.method !== 'POST' || !(Number(request.headers['content-length']) <= MESSAGE_BYTES_MAX))
      return void response.writeHead(request.method === 'POST' ? 413 : 405, { connection: 'close' }).end();
    const body = await buffer(request).catch(() => null);
    if (body === null) return;
    const fault = receive(new Uint8Array(body));
    response.writeHead(fault === null ? 204 : fault.code === 'BUSY' ? 503 : 403).end();
  });
  const listener = await openPort(options, onFault);
  // It has no port of its own, and starts the timer for requests that never end with this event.
  server.emit('listening');
  listener.serve(socket => server.emit('connection', socket));
  return listener;
}
