/** The TLS of every server, whose certificate is replaced without a restart. */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import type { Socket } from 'node:net';
import { resolve } from 'node:path';
import { createSecureContext, createServer, type SecureContextOptions, type Server, type TLSSocket } from 'node:tls';
import { type Watching, watch } from '../../client/follow-changes.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import { fault } from '../errors.ts';
import type { ServerSettings } from '../settings.ts';
import { invalidFile, readNamedFile } from './files.ts';
import { isCertificate, pemBlocks } from './pem.ts';

/** As long as a client may take for the headers of a request. */
const HANDSHAKE_TIMEOUT_MS = 5_000;

/** Makes the handshake on a new connection. Calls `serve` if that succeeds, and closes the connection if not. */
export type Secure = (socket: Socket) => void;
/** `protocols` are offered by ALPN. */
export type Tls = (serve: (socket: TLSSocket) => void, protocols?: string[]) => Secure;

/** The texts of PEM files, or their paths. */
export interface TlsFiles {
  readonly cert?: string | undefined;
  readonly key?: string | undefined;
  readonly ca?: string | undefined;
}

/** Where each file was given. */
type TlsNames = Readonly<Record<keyof TlsFiles, string>>;

/** Throws AUTH_FILE_INVALID unless OpenSSL can use the files. */
function checkTlsFiles({ cert, key, ca }: TlsFiles, names: TlsNames): void {
  // OpenSSL takes any text for a list of authorities.
  for (const [name, text] of [[names.cert, cert] as const, [names.ca, ca] as const])
    try {
      if (text === undefined) continue;
      for (const pem of [text, ...pemBlocks(text).filter(isCertificate)]) new X509Certificate(pem);
    } catch {
      throw invalidFile(
        name,
        'the file has no certificate, or a damaged one',
        'give a PEM file, with -----BEGIN CERTIFICATE-----',
      );
    }
  try {
    const isPair = key === undefined || new X509Certificate(cert!).checkPrivateKey(createPrivateKey(key));
    if (!isPair) throw new Error('it belongs to another certificate');
    createSecureContext({ cert, key, ca });
  } catch (error) {
    const hint = `give the private key of ${names.cert} as a PEM file without a passphrase`;
    throw invalidFile(names.key, `the key cannot be used: ${(error as Error).message}`, hint);
  }
}

/** Throws AUTH_FILE_UNREADABLE. */
export async function readTlsFiles(paths: TlsFiles, names: TlsNames): Promise<TlsFiles> {
  const read = (file: keyof TlsFiles) => (paths[file] ? readNamedFile(names[file], paths[file]) : undefined);
  return { cert: await read('cert'), key: await read('key'), ca: await read('ca') };
}

/** Passes usable files to `apply`, now and after each change. Throws AUTH_FILE_UNREADABLE and AUTH_FILE_INVALID. */
export function watchTlsFiles(
  paths: TlsFiles,
  names: TlsNames,
  apply: (files: TlsFiles) => void,
  watching: Watching,
): Promise<void> {
  function applyChecked(files: TlsFiles): void {
    checkTlsFiles(files, names);
    apply(files);
  }
  return watch(() => readTlsFiles(paths, names), applyChecked, watching);
}

const SETTINGS = { cert: 'tls.certificate', key: 'tls.key', ca: 'tls.clientAuthorities' };

/** What `openssl x509 -addtrust clientAuth` appends to a certificate. */
const TRUSTED_FOR_CLIENTS = Buffer.from('300c300a06082b06010505070302', 'hex');

/**
 * Makes an authority count by itself. OpenSSL would trust an issuing authority only together with its root, and so
 * with all others below that. A server of Node ignores `allowPartialTrustChain`.
 */
function asTrustAnchor(pem: string): string {
  if (!isCertificate(pem)) return pem;
  const lines = Buffer.concat([new X509Certificate(pem).raw, TRUSTED_FOR_CLIENTS])
    .toString('base64')
    .match(/.{1,64}/g)!;
  return ['-----BEGIN TRUSTED CERTIFICATE-----', ...lines, '-----END TRUSTED CERTIFICATE-----'].join('\n');
}

const NO_CERTIFICATE = 'none';

/** Why the certificate of a client does not count; null if it does. */
export function certificateErrorOf(socket: TLSSocket): string | null {
  // Some versions of Node call a resumed session authorized, although it has never had a certificate.
  const certificate = socket.getPeerX509Certificate();
  if (certificate === undefined) return NO_CERTIFICATE;
  if (!socket.authorized) return String(socket.authorizationError);
  // A resumed session keeps the verdict of its first connection, and each resumption renews it.
  return certificate.validToDate.getTime() < Date.now() ? 'CERT_HAS_EXPIRED' : null;
}

export const certificateFault = (error: string): Fault =>
  fault(
    'AUTH_CERTIFICATE_MISSING',
    error === NO_CERTIFICATE
      ? 'the caller has sent no certificate'
      : `this server does not trust the certificate of the caller: ${error}`,
  );

/**
 * Returns null if the settings ask for no TLS. Throws AUTH_FILE_UNREADABLE and AUTH_FILE_INVALID. It serves clients
 * without a certificate too, for health probes: refuse them by {@link certificateErrorOf}.
 */
export async function openTls(
  home: string,
  { certificate, key, clientAuthorities }: ServerSettings['tls'],
  watching: Watching,
  names: TlsNames = SETTINGS,
): Promise<Tls | null> {
  if (certificate === null || key === null) return null;
  const ca = clientAuthorities === null ? undefined : resolve(home, clientAuthorities);
  const paths = { cert: resolve(home, certificate), key: resolve(home, key), ca };
  const servers: Server[] = [];
  const sockets = new Set<TLSSocket>();
  let authorities: string[] = [];
  let context: SecureContextOptions;

  function apply(files: TlsFiles): void {
    const former = authorities;
    authorities = pemBlocks(files.ca ?? '').map(asTrustAnchor);
    context = { ...files, ca: files.ca && authorities, minVersion: 'TLSv1.2' } as SecureContextOptions;
    for (const server of servers) server.setSecureContext(context);
    // The clients of an authority that was removed would otherwise stay for as long as they like.
    if (former.some(authority => !authorities.includes(authority))) for (const socket of sockets) socket.destroy();
  }
  await watchTlsFiles(paths, names, apply, watching);

  return (serve, protocols = ['http/1.1']) => {
    // It never listens.
    const server = createServer({
      ...context,
      requestCert: clientAuthorities !== null,
      rejectUnauthorized: false,
      handshakeTimeout: HANDSHAKE_TIMEOUT_MS,
      ALPNProtocols: protocols,
    });
    servers.push(server);
    server.on('tlsClientError', (_error, socket) => socket.destroy());
    server.on('secureConnection', socket => {
      socket.disableRenegotiation();
      sockets.add(socket.once('close', () => sockets.delete(socket)));
      serve(socket);
    });
    return socket => void server.emit('connection', socket);
  };
}
