/** Reads the options that say where the brokers are, and how to be admitted by them. */
import type { ConnectionOptions } from 'node:tls';
import { usageError } from '../../cli/fault.ts';
import type { Watching } from '../../client/follow-changes.ts';
import { isLoopbackName } from '../../client/rpc/node-url.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { readNamedFile } from '../../server/auth/files.ts';
import { watchTlsFiles } from '../../server/auth/tls.ts';
import { type Endpoint, endpointText, parseEndpoint } from '../../server/endpoint.ts';

export interface AccessOptions {
  readonly brokers: string;
  readonly brokerTls?: true;
  readonly brokerCa?: string;
  readonly brokerClientCert?: string;
  readonly brokerClientKey?: string;
  readonly plaintext?: true;
  readonly sasl?: string;
  readonly user?: string;
  readonly passwordFile?: string;
}

export interface Access {
  readonly brokers: readonly Endpoint[];
  /** Changes with its files. The client library reads it for each connection, so it must get this very object. */
  readonly tls: ConnectionOptions | null;
  readonly login: Login | null;
  readonly allowsPlaintext: boolean;
}

interface Login {
  readonly mechanism: string;
  readonly user: string;
  /** A file may change while the export runs, and brokers may ask again. */
  password(): Promise<string>;
}

const PASSWORD_VARIABLE = 'QUORATE_KAFKA_PASSWORD';
const TLS_OPTIONS = { ca: '--broker-ca', cert: '--broker-client-cert', key: '--broker-client-key' };

export async function readAccess(options: AccessOptions, watching: Watching): Promise<Access> {
  const brokers = options.brokers.split(',').map(each => parseEndpoint(each.trim()));
  // The text is not shown, as it may be a URL with a password.
  if (!brokers.every(each => each !== null))
    throw usageError('--brokers is no list of HOST:PORT', 'write it like kafka1.example:9093,kafka2.example:9093');
  const tls = await followTls(options, watching);
  const login = loginOf(options);
  await login?.password();
  const access = { brokers, tls, login, allowsPlaintext: options.plaintext ?? false };
  const exposure = exposureAt(access, brokers);
  if (exposure !== null) throw exposure;
  return access;
}

/** Returns TLS_NEEDED if one of these brokers must not be used. Ask also for those that the cluster names. */
export function exposureAt({ tls, login, allowsPlaintext }: Access, brokers: Iterable<Endpoint>): FaultError | null {
  const remote = [...brokers].find(({ host }) => !isLoopbackName(host));
  if (tls !== null || remote === undefined || (allowsPlaintext && login === null)) return null;
  return new FaultError({
    code: 'TLS_NEEDED',
    message: `the ${login ? 'password' : 'events'} would travel to ${endpointText(remote)} unencrypted`,
    hint: `use --broker-tls${login ? '' : '; if the network encrypts by itself, give --plaintext'}`,
  });
}

async function followTls(options: AccessOptions, watching: Watching): Promise<ConnectionOptions | null> {
  const { brokerTls, brokerCa: ca, brokerClientCert: cert, brokerClientKey: key, plaintext } = options;
  if (!brokerTls && (ca ?? cert ?? key) === undefined) return null;
  if (plaintext) throw usageError('--plaintext contradicts the options of TLS', 'leave out one of them');
  if ((cert === undefined) !== (key === undefined))
    throw usageError(`${TLS_OPTIONS.cert} and ${TLS_OPTIONS.key} go together`, 'give both');
  const tls: ConnectionOptions = { allowPartialTrustChain: true };
  await watchTlsFiles({ ca, cert, key }, TLS_OPTIONS, files => Object.assign(tls, files), watching);
  return tls;
}

function loginOf({ sasl, user, passwordFile }: AccessOptions): Login | null {
  if ((sasl ?? user ?? passwordFile) === undefined) return null;
  if (!sasl || !user) throw usageError('a login needs --sasl and --user', 'give both');
  return { mechanism: sasl.toUpperCase(), user, password: () => readPassword(passwordFile) };
}

async function readPassword(file: string | undefined): Promise<string> {
  const password = file === undefined ? process.env[PASSWORD_VARIABLE] : await readPasswordFile(file);
  if (password) return password;
  throw usageError('--sasl needs a password, and there is none', `put it into --password-file or ${PASSWORD_VARIABLE}`);
}

async function readPasswordFile(file: string): Promise<string> {
  try {
    return (await readNamedFile('--password-file', file)).replace(/[\r\n]+$/, '');
  } catch {
    // The usual error shows the path, which may be the password itself.
    throw new FaultError({
      code: 'AUTH_FILE_UNREADABLE',
      message: '--password-file names no file that can be read',
      hint: `give the path of a file that has the password, or put the password into ${PASSWORD_VARIABLE}`,
    });
  }
}
