/** The port of a command that serves other programs. It has the TLS of a node, from options instead of settings. */
import { once } from 'node:events';
import { type AddressInfo, createServer, type Socket } from 'node:net';
import type { TLSSocket } from 'node:tls';
import type { Watching } from '../../client/follow-changes.ts';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import { certificateErrorOf, certificateFault, openTls, type Tls } from '../../server/auth/tls.ts';
import { endpointText } from '../../server/endpoint.ts';
import { faultOf, usageError } from '../fault.ts';
import { checkHost } from '../gateway/access.ts';
import type { ListenOptions } from './listen-options.ts';

const CONNECTIONS_MAX = 4_096;
const NAMES = { cert: '--cert-file', key: '--key-file', ca: '--trusted-ca-file' };
/** Only gRPC is served over HTTP/2, and only its clients do not offer HTTP/1.1. */
const PROTOCOLS = ['http/1.1', 'h2'];

export interface Listener {
  /** Host and port. */
  readonly address: string;
  /** Until then, connections are closed. */
  serve(accept: (socket: Socket) => void): void;
  close(): void;
}

async function tlsOf({ certFile, keyFile, trustedCaFile }: ListenOptions, watching: Watching): Promise<Tls | null> {
  if ((certFile ?? keyFile ?? trustedCaFile) === undefined) return null;
  if (certFile === undefined || keyFile === undefined)
    throw usageError('TLS needs --cert-file and --key-file', 'give both');
  const files = { certificate: certFile, key: keyFile, clientAuthorities: trustedCaFile ?? null };
  return await openTls('.', files, watching, NAMES);
}

/** `onFault` learns of files that cannot be used any more, and of clients that are refused for their certificate. */
export async function listen(options: ListenOptions, onFault: (fault: Fault) => void): Promise<Listener> {
  const { host, port, trustedCaFile } = options;
  checkHost(host);
  const closing = new AbortController();
  const tls = await tlsOf(options, { signal: closing.signal, onFault: error => onFault(faultOf(error)) });
  let accept = (socket: Socket): void => void socket.destroy();
  const serve = (socket: Socket): void => accept(socket.on('error', () => {}));

  function serveCertified(socket: TLSSocket): void {
    const error = certificateErrorOf(socket);
    if (error === null) return void serve(socket);
    onFault({ ...certificateFault(error), hint: `a client needs a valid one from an authority in ${trustedCaFile}` });
    socket.destroy();
  }

  const sockets = new Set<Socket>();
  const server = createServer({ noDelay: true, keepAlive: true });
  server.maxConnections = CONNECTIONS_MAX;
  server.on('connection', socket => sockets.add(socket.once('close', () => sockets.delete(socket))));
  server.on('connection', tls?.(trustedCaFile === undefined ? serve : serveCertified, PROTOCOLS) ?? serve);
  await once(server.listen({ host, port, backlog: CONNECTIONS_MAX }), 'listening').catch(({ code }) => {
    closing.abort();
    const hint = 'stop what listens there, or choose another --port or --host';
    throw new FaultError({ code: 'PORT_IN_USE', message: `cannot listen on ${host}:${port} (${code})`, hint });
  });
  return {
    address: endpointText({ host, port: (server.address() as AddressInfo).port }),
    serve(acceptor) {
      accept = acceptor;
    },
    close() {
      closing.abort();
      server.close();
      for (const socket of sockets) socket.destroy();
    },
  };
}
