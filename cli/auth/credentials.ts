/** How commands prove to nodes who calls: with a token, and with a client certificate. */
import { type Command, Option } from 'commander';
import { bareToken } from '../../client/rpc/node-url.ts';
import { readNamedFile } from '../../node/rpc/auth/files.ts';
import type { TlsFiles } from '../../node/rpc/auth/tls.ts';
import { watch } from '../../node/rpc/auth/watch.ts';
import { faultLine, faultOf, usageError } from '../fault.ts';
import type { Output } from '../output/output.ts';

export interface Credentials {
  readonly authToken?: string | undefined;
  readonly tlsCa?: string | undefined;
  readonly tlsClientCert?: string | undefined;
  readonly tlsClientKey?: string | undefined;
}

const TLS_OPTIONS = { ca: '--tls-ca', cert: '--tls-client-cert', key: '--tls-client-key' };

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

export async function readTlsFiles({ tlsCa, tlsClientCert, tlsClientKey }: Credentials): Promise<TlsFiles> {
  if (!tlsClientCert !== !tlsClientKey)
    throw usageError('--tls-client-cert and --tls-client-key go together', 'give both');
  const read = (option: string, path?: string) => (path ? readNamedFile(option, path) : undefined);
  return {
    ca: await read(TLS_OPTIONS.ca, tlsCa),
    cert: await read(TLS_OPTIONS.cert, tlsClientCert),
    key: await read(TLS_OPTIONS.key, tlsClientKey),
  };
}

/** Makes `fetch` and `WebSocket` of this process use the files. A gateway outlives its certificate, so it follows them. */
async function applyTls({ output, ...credentials }: Credentials & { readonly output: Output }): Promise<void> {
  if (!(credentials.tlsCa || credentials.tlsClientCert || credentials.tlsClientKey)) return;
  const [{ checkTlsFiles }, undici] = await Promise.all([import('../../node/rpc/auth/tls.ts'), import('./undici.ts')]);
  function apply(files: TlsFiles): void {
    checkTlsFiles(files, TLS_OPTIONS);
    undici.connectWith({ ...files, allowPartialTrustChain: true });
  }
  const onFault = (error: unknown): void => output.warn(faultLine(faultOf(error)));
  await watch(() => readTlsFiles(credentials), apply, { signal: new AbortController().signal, onFault });
}
