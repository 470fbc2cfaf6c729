/**
 * Where the vault is, and how to be admitted. That comes from the environment alone: a key file that named an address
 * could direct the token of whoever opens it to any server.
 */
import { createPrivateKey, X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { homedir } from 'node:os';
import { join } from 'node:path';
import { FaultError } from '../../ledger/types/errors.ts';
import { isLoopbackName } from '../rpc/node-url.ts';
import { decodeText } from '../text/decode-text.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

export interface VaultTls {
  readonly ca?: string;
  readonly cert?: string;
  readonly key?: string;
}

export interface VaultSettings {
  readonly address: URL;
  readonly namespace: string | undefined;
  /** Reads the files. Throws VAULT_SETTINGS. */
  tls(): VaultTls;
  /** Whether another program, such as an agent, is expected to replace the token. */
  readonly hasTokenFile: boolean;
  /** Returns the present token. Throws VAULT_TOKEN_MISSING. */
  token(): string;
}

/** OpenBao's own name for a variable comes first, as it does for `bao`. */
const variable = (environment: Environment, name: string): string | undefined =>
  environment[`BAO_${name}`]?.trim() || environment[`VAULT_${name}`]?.trim() || undefined;

/** The variables that hold a token, which processes that need none should not inherit. */
export const TOKEN_VARIABLES: readonly string[] = ['VAULT_TOKEN', 'BAO_TOKEN'];

export const hasVaultAddress = (environment: Environment): boolean => variable(environment, 'ADDR') !== undefined;

/** What can be the value of a header. */
const VISIBLE = /^[\x21-\x7e]+$/;

/** Throws VAULT_SETTINGS and VAULT_PLAIN_HTTP. */
export function readVaultSettings(environment: Environment): VaultSettings {
  const namespace = variable(environment, 'NAMESPACE');
  if (namespace !== undefined && !VISIBLE.test(namespace))
    throw badSettings('VAULT_NAMESPACE has spaces or letters outside ASCII', 'set it to a path such as bank/ledger');
  const tokenFile = variable(environment, 'TOKEN_FILE');
  const token = variable(environment, 'TOKEN');
  const variables = { ...environment };
  return {
    address: readAddress(variable(environment, 'ADDR')),
    namespace,
    tls: () => readTls(variables),
    hasTokenFile: tokenFile !== undefined,
    token:
      tokenFile === undefined && token !== undefined
        ? () => checkedToken(token, 'VAULT_TOKEN')
        : followTokenFile(tokenFile ?? join(environment.HOME ?? homedir(), '.vault-token'), tokenFile !== undefined),
  };
}

/** No message repeats the text, which may contain a password. */
function readAddress(text: string | undefined): URL {
  const hint = 'set it to the address of the vault, such as https://vault.example.org:8200';
  if (text === undefined) throw badSettings('VAULT_ADDR is not set', hint);
  const address = URL.parse(text);
  if (address === null || !['https:', 'http:'].includes(address.protocol))
    throw badSettings('VAULT_ADDR does not begin with https://, or is no URL', hint);
  if (address.username || address.password || address.search || address.hash)
    throw badSettings('VAULT_ADDR has a user, a password, a query or a fragment', hint);
  if (address.protocol === 'http:' && !isLoopbackName(address.hostname))
    throw new FaultError({
      code: 'VAULT_PLAIN_HTTP',
      message: `${address.origin} is another machine, and the token would travel there unencrypted`,
      hint: 'use https:// in VAULT_ADDR, with VAULT_CACERT if the vault has an authority of its own',
    });
  return address;
}

function readTls(environment: Environment): VaultTls {
  const ca = readPem(environment, 'CACERT');
  const cert = readPem(environment, 'CLIENT_CERT');
  const key = readPem(environment, 'CLIENT_KEY');
  if (!cert !== !key) throw badSettings('only one of VAULT_CLIENT_CERT and VAULT_CLIENT_KEY is set', 'set both');
  return { ...(ca && { ca }), ...(cert && key && { cert, key }) };
}

/**
 * Throws VAULT_SETTINGS unless the files are complete and belong together, as they do not in the middle of a renewal.
 */
export function checkTls(files: VaultTls): void {
  try {
    if (files.ca !== undefined) new X509Certificate(files.ca);
    if (files.cert !== undefined && !new X509Certificate(files.cert).checkPrivateKey(createPrivateKey(files.key!)))
      throw new Error('the key belongs to another certificate');
  } catch (error) {
    const message = `VAULT_CACERT, VAULT_CLIENT_CERT or VAULT_CLIENT_KEY cannot be used: ${(error as Error).message}`;
    throw badSettings(message, 'give certificates in PEM, and the key of the client certificate without a passphrase');
  }
}

function readPem(environment: Environment, name: string): string | undefined {
  const path = variable(environment, name);
  if (path === undefined) return undefined;
  const hint = 'set it to the path of a file in PEM';
  const text = readText(path, reason => badSettings(`the file of VAULT_${name} cannot be read: ${reason}`, hint));
  if (!text.includes('-----BEGIN ')) throw badSettings(`the file of VAULT_${name} is not in PEM`, hint);
  return text;
}

function readText(path: string, fault: (reason: string) => FaultError): string {
  try {
    return decodeText(readFileSync(path));
  } catch (error) {
    throw fault((error as NodeJS.ErrnoException).code ?? 'unknown error');
  }
}

/** Reads the file for each request. Its path is in no message: people set the variable to the token by mistake. */
function followTokenFile(path: string, isNamed: boolean): () => string {
  const source = isNamed ? 'the file of VAULT_TOKEN_FILE' : '~/.vault-token';
  const unreadable = (reason: string): FaultError =>
    noToken(isNamed || reason !== 'ENOENT' ? `${source} cannot be read: ${reason}` : 'there is no token for the vault');
  let last: string | null = null;
  return () => {
    try {
      last = checkedToken(readText(path, unreadable).trim(), source);
    } catch (error) {
      // The file is missing or empty for a moment while it is rewritten.
      if (last === null) throw error;
    }
    return last;
  };
}

function checkedToken(text: string, source: string): string {
  if (VISIBLE.test(text) && !text.startsWith('{')) return text;
  throw noToken(text === '' ? `${source} is empty` : `${source} holds something else than a token alone`);
}

const noToken = (message: string): FaultError =>
  new FaultError({
    code: 'VAULT_TOKEN_MISSING',
    message,
    hint: 'run vault login, set VAULT_TOKEN, or set VAULT_TOKEN_FILE to the path of a file that holds only the token',
  });

const badSettings = (message: string, hint: string): FaultError =>
  new FaultError({ code: 'VAULT_SETTINGS', message, hint });
