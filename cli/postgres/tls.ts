/** Reads the options of TLS in a PostgreSQL URL and in the environment as libpq does. The driver's meaning differs. */
import { existsSync, readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { type ConnectionOptions, checkServerIdentity, createSecureContext, type PeerCertificate } from 'node:tls';
import { FaultError } from '../../ledger/types/errors.ts';

/** Each option, with the variable that gives its default. */
const VARIABLES = {
  sslmode: 'PGSSLMODE',
  sslrootcert: 'PGSSLROOTCERT',
  sslcrl: 'PGSSLCRL',
  sslcert: 'PGSSLCERT',
  sslkey: 'PGSSLKEY',
  sslpassword: null,
} as const;

export type TlsSettings = Partial<Record<keyof typeof VARIABLES, string>>;

/** For each mode, whether its attempts to connect use TLS. */
const ATTEMPTS = new Map<string, readonly boolean[]>([
  ['disable', [false]],
  ['allow', [false, true]],
  ['prefer', [true, false]],
  ['require', [true]],
  ['verify-ca', [true]],
  ['verify-full', [true]],
]);

const SYSTEM_ROOTS = 'system';

const badSetting = (message: string, hint: string): FaultError => new FaultError({ code: 'BAD_VALUE', message, hint });

/** Returns the URL without the options of TLS, and their values. In libpq's URLs, a `+` is no space. */
export function splitTlsSettings(url: string): readonly [url: string, settings: TlsSettings] {
  const settings: Record<string, string | undefined> = {};
  for (const [name, variable] of Object.entries(VARIABLES)) if (variable) settings[name] = process.env[variable];
  const [base, ...query] = url.split('?');
  const others: string[] = [];
  for (const pair of query.join('?').split('&').filter(Boolean)) {
    const [name, value] = [...new URLSearchParams(pair.replaceAll('+', '%2B'))][0]!;
    if (Object.hasOwn(VARIABLES, name)) settings[name] = value;
    else if (name !== 'ssl') others.push(pair);
    else if (value === 'true') settings.sslmode = 'require';
    else throw badSetting('the option ssl of the URL can only be true', 'give sslmode instead');
  }
  return [others.length === 0 ? base! : `${base}?${others.join('&')}`, settings];
}

/** The ways to connect to `host`, in the order in which they are tried; false is without TLS. */
export function tlsAttempts(settings: TlsSettings, host: string): readonly (ConnectionOptions | false)[] {
  const { sslrootcert, sslmode = sslrootcert === SYSTEM_ROOTS ? 'verify-full' : 'prefer' } = settings;
  const attempts = ATTEMPTS.get(sslmode);
  if (attempts === undefined)
    throw badSetting(`sslmode cannot be ${JSON.stringify(sslmode)}`, `give one of ${[...ATTEMPTS.keys()].join(', ')}`);
  if (sslrootcert === SYSTEM_ROOTS && sslmode !== 'verify-full')
    throw badSetting(`sslmode=${sslmode} is too weak for sslrootcert=system`, 'give sslmode=verify-full');
  const isUnixSocket = host.startsWith('/');
  return isUnixSocket ? [false] : attempts.map(hasTls => hasTls && tlsOptions(sslmode, settings));
}

/** Throws unless `renewed` can take the place of `former`. Without its root certificate, a server is not verified. */
export function checkRenewed(former: ConnectionOptions, renewed: ConnectionOptions): void {
  const hint = 'the former files stay in use: restore or complete them, or start this program again';
  if ((['ca', 'crl', 'cert'] as const).some(file => former[file] && !renewed[file]))
    throw badSetting('the file of sslrootcert, sslcrl or sslcert is gone, or empty', hint);
  try {
    createSecureContext(renewed);
  } catch (error) {
    throw badSetting(`the files of TLS for PostgreSQL cannot be used: ${(error as Error).message}`, hint);
  }
}

/** Reads the file of an option, or its default; undefined if it does not exist. */
function readIfAny(given: string | undefined, defaultName: string): string | undefined {
  const path = given || join(homedir(), '.postgresql', defaultName);
  return existsSync(path) ? readFileSync(path, 'utf8') : undefined;
}

function tlsOptions(mode: string, settings: TlsSettings): ConnectionOptions {
  const { sslrootcert, sslcrl, sslcert, sslkey, sslpassword } = settings;
  const ca = sslrootcert === SYSTEM_ROOTS ? undefined : readIfAny(sslrootcert, 'root.crt');
  // Anybody can get a certificate of a public authority, so that proves something only together with the host's name.
  const trustsPublicRoots = mode === 'verify-full' && (!sslrootcert || sslrootcert === SYSTEM_ROOTS);
  if (ca === undefined && mode.startsWith('verify-') && !trustsPublicRoots)
    throw badSetting(
      `sslmode=${mode} needs a root certificate, and there is no file ${sslrootcert || '~/.postgresql/root.crt'}`,
      'give that of the authority which has signed the certificate of the server, as sslrootcert in the URL',
    );
  if (ca === '') throw badSetting('the root certificate of PostgreSQL is an empty file', 'correct sslrootcert');
  const cert = readIfAny(sslcert, 'postgresql.crt');
  return {
    ca,
    crl: ca && readIfAny(sslcrl, 'root.crl'),
    cert,
    key: cert && readIfAny(sslkey, 'postgresql.key'),
    passphrase: sslpassword,
    // With a root certificate, libpq verifies the chain in every mode.
    rejectUnauthorized: ca !== undefined || trustsPublicRoots,
    checkServerIdentity: mode === 'verify-full' ? checkName : () => undefined,
  };
}

/** Unlike Node, libpq also finds an IP address among the DNS names, or in the common name if no address is listed. */
function checkName(host: string, certificate: PeerCertificate): Error | undefined {
  const names = certificate.subjectaltname?.split(', ') ?? [];
  const isCommonName = certificate.subject.CN === host && !names.some(name => name.startsWith('IP Address:'));
  return isIP(host) && (isCommonName || names.includes(`DNS:${host}`))
    ? undefined
    : checkServerIdentity(host, certificate);
}
