/** How commands prove to nodes who calls: with a token, and with a client certificate. */

import { readFile } from 'node:fs/promises';
import { type Command, Option } from 'commander';
import { followChanges, type Watching } from '../../client/follow-changes.ts';
import { bareToken } from '../../client/rpc/node-url.ts';
import { invalidFile } from '../../server/auth/files.ts';
import { isCertificate, pemBlocks } from '../../server/auth/pem.ts';
import type { TlsFiles } from '../../server/auth/tls.ts';
import { usageError } from '../fault.ts';
import { type Output, warningOn } from '../output/output.ts';

export interface Credentials {
  readonly authToken?: string | undefined;
  readonly tlsCa?: string | undefined;
  readonly tlsClientCert?: string | undefined;
  readonly tlsClientKey?: string | undefined;
}

export const TLS_OPTIONS = { ca: '--tls-ca', cert: '--tls-client-cert', key: '--tls-client-key' };

export function addCredentialOptions(program: Command): void {
  program
    .addOption(
      new Option('--auth-token <token>', 'a token for nodes that need one; the variable keeps it out of process lists')
        .env('QUORATE_AUTH_TOKEN')
        .argParser(bareToken),
    )
    .addOption(new Option('--tls-ca <file>', 'the certificates to trust, in PEM').env('QUORATE_TLS_CA'))
    .addOption(
      new Option('--tls-client-cert <file>', 'your certificate, for mutual TLS').env('QUORATE_TLS_CLIENT_CERT'),
    )
    .addOption(new Option('--tls-client-key <file>', 'its private key').env('QUORATE_TLS_CLIENT_KEY'))
    .hook('preAction', () => applyTls(program.opts()));
}

/** Throws a usage error without showing the text, which may be a secret. */
export function checkedToken(token: string): string {
  if (/^[\w-]+\.[\w-]+\.[\w-]*$/.test(token)) return token;
  throw usageError(
    'the value of --auth-token or QUORATE_AUTH_TOKEN is no token',
    'give all of it: three parts with dots between them, such as eyJhbGci….eyJzY29w….k3Jd…',
  );
}

export function tlsPathsOf({ tlsCa, tlsClientCert, tlsClientKey }: Credentials): TlsFiles {
  if (!tlsClientCert !== !tlsClientKey)
    throw usageError('--tls-client-cert and --tls-client-key go together', 'give both');
  return { ca: tlsCa, cert: tlsClientCert, key: tlsClientKey };
}

/** Makes `fetch` and `WebSocket` of this process use the files. A gateway outlives its certificate, so it follows them. */
async function applyTls({ output, ...credentials }: Credentials & { readonly output: Output }): Promise<void> {
  const watching = warningOn(output);
  followExtraAuthorities(watching);
  const paths = tlsPathsOf(credentials);
  if (!(paths.ca || paths.cert)) return;
  const [{ watchTlsFiles }, undici] = await Promise.all([import('../../server/auth/tls.ts'), import('./undici.ts')]);
  const apply = (files: TlsFiles): void => undici.connectWith({ ...files, allowPartialTrustChain: true });
  await watchTlsFiles(paths, TLS_OPTIONS, apply, watching);
}

/** Names a file that Node reads only when it starts, so changes have to be followed here. */
const VARIABLE = 'NODE_EXTRA_CA_CERTS';

let isFollowing = false;
/** Those that Node trusts without the file. */
let ownAuthorities: readonly string[] | undefined;

function trust(text: string): void {
  // An `import` would load it whenever a command starts.
  const { getCACertificates, setDefaultCACertificates } = process.getBuiltinModule('node:tls');
  if (ownAuthorities === undefined) {
    const all = getCACertificates('default');
    const own = all.slice(0, all.length - getCACertificates('extra').length);
    // Node does not list the store of OpenSSL, which some builds use.
    ownAuthorities = own.length > 0 ? own : getCACertificates('system');
  }
  const extra = pemBlocks(text).filter(isCertificate);
  if (extra.length === 0) throw invalidFile(VARIABLE, 'the file has no certificate', 'give a PEM file');
  setDefaultCACertificates([...ownAuthorities, ...extra]);
}

/** Applies to the new connections of the process that name no authorities of their own. */
function followExtraAuthorities(watching: Watching): void {
  const path = process.env[VARIABLE];
  if (!path || isFollowing) return;
  isFollowing = true;
  // Node has warned already if it cannot be read.
  const read = (): Promise<string> => readFile(path, 'utf8').catch(() => '');
  void read().then(loaded => followChanges(loaded, read, trust, watching));
}
