/**
 * The hosts to which webhooks may go. Without this list, any caller could make the gateway send requests into the
 * network behind it.
 */
import { InvalidArgumentError } from 'commander';

/** Without a port, all ports of the host. */
export type AllowedHosts = readonly { readonly hostname: string; readonly port: number | null }[];

/** Adds the value of an option, such as `erp.example,127.0.0.1:9000`. Names are compared as URLs normalise them. */
export function parseAllowedHosts(text: string, earlier: AllowedHosts = []): AllowedHosts {
  const hosts = text.split(',').map(each => {
    const [, host, port] = /^([\p{L}\p{N}._-]+|\[[\da-f:.]+\])(?::(\d+))?$/iu.exec(each.trim()) ?? [];
    const url = host === undefined ? null : URL.parse(`http://${each.trim()}`);
    if (url === null)
      throw new InvalidArgumentError('write hosts like erp.example,10.0.0.7:9000, without http:// or a path');
    return { hostname: url.hostname, port: port === undefined ? null : Number(port) };
  });
  return [...earlier, ...hosts];
}

export function isAllowed(hosts: AllowedHosts, url: URL): boolean {
  const port = Number(url.port || (url.protocol === 'https:' ? 443 : 80));
  return hosts.some(host => host.hostname === url.hostname && (host.port ?? port) === port);
}
