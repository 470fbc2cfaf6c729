/**
 * Tells whether a request has crossed a network in clear. It believes the headers: this keeps honest callers from
 * giving away their tokens and private values, and admits nobody.
 */
import type { IncomingMessage } from 'node:http';
import { isLoopbackName } from '../../client/rpc/node-url.ts';
import { hostName } from '../http/origin-check.ts';
import { callerOf, trustProxies } from '../scheduling/caller.ts';
import type { ServerSettings } from '../settings.ts';

export interface Encryption {
  /** Whether the last hop was in clear. A program on this machine may be a proxy that has done the encryption. */
  isPlain(request: IncomingMessage): boolean;
  /** Whether the address in the caller's browser is one of plain HTTP beyond loopback. */
  isPlainPage(request: IncomingMessage): boolean;
}

export function createEncryptionCheck({
  proxies,
  plainHttp,
}: Pick<ServerSettings['rpc'], 'proxies' | 'plainHttp'>): Encryption {
  const isProxy = trustProxies(proxies).has;

  function isPlainPage({ socket, headers }: IncomingMessage): boolean {
    if (plainHttp || Reflect.get(socket, 'encrypted') === true) return false;
    // As through a tunnel, or a port that a container publishes on loopback.
    // A browser takes every name below `localhost` for its own machine.
    const host = hostName(headers.host ?? '') ?? '';
    if (isLoopbackName(host) || host.endsWith('.localhost')) return false;
    const scheme = headers['x-forwarded-proto']?.toString() ?? headers.origin;
    return scheme === undefined ? !isProxy(socket.remoteAddress ?? '') : !scheme.startsWith('https');
  }

  return {
    isPlainPage,
    isPlain(request) {
      const { remoteAddress = '', localAddress } = request.socket;
      if (remoteAddress === localAddress || !isPlainPage(request)) return false;
      return !callerOf(remoteAddress).loopback && !isProxy(remoteAddress);
    },
  };
}
