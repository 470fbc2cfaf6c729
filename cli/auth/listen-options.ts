/** The options of a command that serves other programs: its TLS, and the names under which they call it. */
import type { IncomingMessage } from 'node:http';
import type { TLSSocket } from 'node:tls';
import type { Command } from 'commander';
import { checkOrigin, hostName } from '../../server/http/origin-check.ts';
import { usageError } from '../fault.ts';

export interface ListenOptions {
  readonly host: string;
  readonly port: number;
  readonly hostNames?: readonly string[];
  readonly certFile?: string;
  readonly keyFile?: string;
  readonly trustedCaFile?: string;
}

function parseHostNames(text: string, earlier: readonly string[] = []): readonly string[] {
  const names = text.split(',').map(name => hostName(name.trim()));
  if (!names.every(name => name !== null))
    throw usageError(`${text} is no list of host names`, 'write it like one.example,two.example');
  return [...earlier, ...names];
}

export const withListenOptions = (command: Command): Command =>
  command
    .option('--host-names <names>', 'names that clients of HTTP call, besides those of the certificate', parseHostNames)
    .option('--cert-file <file>', 'serve TLS with this certificate, in PEM; it is read again when it changes')
    .option('--key-file <file>', 'its private key')
    .option('--trusted-ca-file <file>', 'admit only clients with a certificate of these authorities');

/** Whether the `Host` of a request names this server. Another name may be that of a web page, made to point here. */
export function isForThisHost({ headers: { host = '' }, socket }: IncomingMessage, hosts: readonly string[]): boolean {
  if (checkOrigin({ host }, { hosts, origins: [] }) === null) return true;
  const name = hostName(host);
  return name !== null && 'encrypted' in socket && !!(socket as TLSSocket).getX509Certificate()?.checkHost(name);
}
