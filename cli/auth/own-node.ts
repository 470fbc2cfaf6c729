/** Reaches a node through its home directory, whose files stand in for credentials. */

import { resolve } from 'node:path';
import type { Command } from 'commander';
import { PLAIN_HTTP, withoutPassword } from '../../client/rpc/node-url.ts';
import type { RpcOptions } from '../../client/rpc/rpc.ts';
import { createRpc, type Rpc } from '../../client/rpc/rpc.ts';
import type { Config } from '../../node/home/config.ts';
import { readNamedFile } from '../../server/auth/files.ts';
import type { Scope } from '../../server/auth/scopes.ts';
import { contextOf } from '../context.ts';
import { configOf, ownRpcUrl } from '../network/directory.ts';
import { type Credentials, TLS_OPTIONS, tlsPathsOf } from './credentials.ts';

/** Longer than a command takes. */
const TOKEN_MS = 10 * 60_000;

export interface OwnNode extends Pick<RpcOptions, 'urls' | 'authToken' | 'fetch'> {
  readonly url: string;
}

/** Throws the faults of the files that the settings name. */
export async function ownNode(
  home: string,
  config: Config,
  credentials: Credentials = {},
  scope: Scope = 'read',
): Promise<OwnNode> {
  const { certificate } = config.tls;
  const url = ownRpcUrl(config);
  return {
    url,
    // The address at which a node of this machine listens is reached without a network.
    urls: [url + PLAIN_HTTP],
    authToken: config.auth.local
      ? await ownToken(home, scope)
      : (config.auth.keys && credentials.authToken) || undefined,
    ...(certificate !== null && { fetch: await pinnedFetch(resolve(home, certificate), credentials) }),
  };
}

/** The one node that an administrative command changes: that of --home if only this is given, or the first of --rpc. */
export async function administeredNode(command: Command): Promise<{ readonly url: string; readonly rpc: Rpc }> {
  const { home, urls, credentials } = contextOf(command);
  const isGiven = (option: string): boolean => command.getOptionValueSourceWithGlobals(option) === 'cli';
  const node =
    isGiven('home') && !isGiven('rpc')
      ? await ownNode(home, configOf(home), credentials, 'admin')
      : { urls: urls.slice(0, 1) };
  return { url: withoutPassword(node.urls[0]!).replace(PLAIN_HTTP, ''), rpc: createRpc(node, []) };
}

async function ownToken(home: string, scope: Scope): Promise<string> {
  const { loadAuthKey, signToken } = await import('../../server/auth/local-tokens.ts');
  return signToken(loadAuthKey(home), { subject: 'operator', scopes: [scope], expiresAt: Date.now() + TOKEN_MS });
}

/** Trusts the node's own certificate, which rarely names the address on this machine. */
async function pinnedFetch(certificate: string, credentials: Credentials): Promise<typeof fetch> {
  const { fetchWith } = await import('./undici.ts');
  const ca = await readNamedFile('tls.certificate', certificate);
  const { readTlsFiles } = await import('../../server/auth/tls.ts');
  const files = await readTlsFiles(tlsPathsOf(credentials), TLS_OPTIONS);
  return fetchWith({ ...files, ca, allowPartialTrustChain: true, checkServerIdentity: () => undefined });
}
