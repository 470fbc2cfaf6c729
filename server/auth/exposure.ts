/** Judges whether the settings protect the ports that other machines can reach. */
import type { Fault } from '../../ledger/types/errors.ts';
import { type Endpoint, endpointText, isLoopback } from '../endpoint.ts';
import type { ServerSettings } from '../settings.ts';

export const needsToken = ({ auth }: ServerSettings): boolean => auth.local || auth.keys !== null;

export const needsCredentials = (config: ServerSettings): boolean =>
  needsToken(config) || config.tls.clientAuthorities !== null;

export const isBeyondLoopback = ({ host }: Endpoint): boolean => !isLoopback(host) && host !== 'localhost';

const openHint = (section: string): string =>
  `run quorate auth init and set [tls], or listen on 127.0.0.1; if it is open on purpose, set ${section}.open = true ` +
  `or QUORATE_${section.toUpperCase()}_OPEN=true: docs/access.md`;

/** Returns a fault if other machines can call without credentials, and no setting says that they may. */
export function exposureFault(config: ServerSettings): Fault | null {
  const { rpc, metrics } = config;
  if (needsCredentials(config)) return null;
  if (isBeyondLoopback(rpc.listen) && !rpc.open)
    return {
      code: 'RPC_OPEN',
      message: `whoever reaches ${endpointText(rpc.listen)} could read the whole ledger without a token`,
      hint: openHint('rpc'),
    };
  if (metrics.enabled && isBeyondLoopback(metrics.listen) && !metrics.open)
    return {
      code: 'METRICS_OPEN',
      message: `whoever reaches ${endpointText(metrics.listen)} could read the metrics without a token`,
      hint: openHint('metrics'),
    };
  return null;
}

/** Returns a fault if other machines need a token, and have no safe way to send it. */
export function unencryptedFault(config: ServerSettings): Fault | null {
  const { rpc, tls } = config;
  const isEncrypted = tls.certificate !== null || rpc.proxies.length > 0 || rpc.plainHttp;
  if (isEncrypted || !needsToken(config) || !isBeyondLoopback(rpc.listen)) return null;
  return {
    code: 'RPC_UNENCRYPTED',
    message: `other machines are refused at ${endpointText(rpc.listen)}, as their tokens would travel unencrypted`,
    hint: 'set tls.certificate and tls.key, or list the proxy that encrypts in rpc.proxies: docs/access.md',
  };
}
