/**
 * Every setting of a node, with its default, the values that it accepts and its meaning. This table defines the types
 * of {@link Config}, the checks of `config.toml`, the names of the environment variables and
 * docs/reference/settings.md.
 */

import { isIP, isIPv4 } from 'node:net';
import { resolve } from 'node:path';
import { durationMs } from '../../client/text/duration.ts';
import { keyTypeOf, parsePublicKey } from '../../ledger/crypto/keys.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { type Endpoint, endpointText, isLoopback, parseEndpoint } from '../../server/endpoint.ts';
import { MODULE_SETTINGS } from './module-settings.ts';

export interface Setting<T> {
  /** Completes "… must be". */
  readonly accepts: string;
  /** The default, as it would be written in the file. */
  readonly initial: string | number | boolean | readonly string[];
  readonly summary: string;
  /** Converts a TOML value; null if it is not accepted. */
  read(value: unknown): { readonly value: T } | null;
  /** Converts an environment variable to the TOML value that it stands for, or null. Without it, that is the text. */
  fromText?(text: string): unknown;
}

type ValueOf<S> = S extends Setting<infer T> ? T : never;

const INTEGER = /^-?\d{1,15}$/;

function integer(initial: number, min: number, max: number, summary: string): Setting<number> {
  return {
    accepts: `an integer from ${min} to ${max}`,
    initial,
    summary,
    read: value =>
      Number.isInteger(value) && Number(value) >= min && Number(value) <= max ? { value: Number(value) } : null,
    fromText: text => (INTEGER.test(text) ? Number(text) : null),
  };
}

/** An integer, or `auto`, which the node derives from the machine. */
function integerOrAuto(min: number, max: number, summary: string): Setting<number | 'auto'> {
  const number = integer(min, min, max, summary);
  return {
    ...number,
    accepts: `auto or ${number.accepts}`,
    initial: 'auto',
    read: value => (value === 'auto' ? { value } : number.read(value)),
    fromText: text => (text === 'auto' ? text : number.fromText!(text)),
  };
}

/** The section of a module: integers, by their key. */
export type ModuleSettings = Readonly<
  Record<string, { readonly initial: number; readonly min: number; readonly max: number; readonly summary: string }>
>;

type ModuleSections = {
  readonly [S in keyof typeof MODULE_SETTINGS]: Record<keyof (typeof MODULE_SETTINGS)[S], Setting<number>>;
};

function moduleSection(declared: ModuleSettings): Record<string, Setting<number>> {
  const entries = Object.entries(declared);
  return Object.fromEntries(
    entries.map(([key, each]) => [key, integer(each.initial, each.min, each.max, each.summary)]),
  );
}

const moduleSections = Object.fromEntries(
  Object.entries<ModuleSettings>(MODULE_SETTINGS).map(([name, declared]) => [name, moduleSection(declared)]),
) as ModuleSections;

function flag(initial: boolean, summary: string): Setting<boolean> {
  return {
    accepts: 'true or false',
    initial,
    summary,
    read: value => (typeof value === 'boolean' ? { value } : null),
    fromText: text => (text === 'true' || text === 'false' ? text === 'true' : null),
  };
}

function oneOf<const W extends string>(words: readonly W[], initial: W, summary: string): Setting<W> {
  return {
    accepts: `one of ${words.join(', ')}`,
    initial,
    summary,
    read: value => (words.includes(value as W) ? { value: value as W } : null),
  };
}

/** A length of time in ms; `all` is `Infinity`. */
function duration(initial: string, summary: string): Setting<number> {
  return {
    accepts: 'all, or a length of time such as 90d or 12h',
    initial,
    summary,
    read(value) {
      if (value === 'all') return { value: Number.POSITIVE_INFINITY };
      // `6m` could be meant as months, and would delete nearly all blocks.
      const ms = /[hd]$/.test(String(value)) ? durationMs(String(value)) : null;
      return ms === null ? null : { value: ms };
    },
  };
}

function path(initial: string, summary: string): Setting<string> {
  return {
    accepts: 'a path',
    initial,
    summary,
    read: value => (typeof value === 'string' && value !== '' && !value.includes('\0') ? { value } : null),
  };
}

/** A text that may be left empty, which is null. */
function optionalText(accepts: string, summary: string, isValid = (_text: string) => true): Setting<string | null> {
  return {
    accepts: `empty, or ${accepts}`,
    initial: '',
    summary,
    read(value) {
      if (typeof value !== 'string' || value.includes('\0')) return null;
      return value === '' ? { value: null } : isValid(value) ? { value } : null;
    },
  };
}

/** Whether `text` is an IP address, with or without the length of a prefix. */
function isSubnet(text: string): boolean {
  const [, address = '', bits = 1] = /^([\da-fA-F.:]+)(?:\/([1-9]\d{0,2}))?$/.exec(text) ?? [];
  return isIP(address) !== 0 && Number(bits) <= (isIPv4(address) ? 32 : 128);
}

/** Where a signer listens: at a socket, or at a port. */
export type SignerAddress = { readonly path: string } | Endpoint;

/** Reads the path of a socket, relative to `directory`, or an endpoint. */
export const parseSignerAddress = (text: string, directory: string): SignerAddress =>
  parseEndpoint(text) ?? { path: resolve(directory, text) };

export const signerAddressText = (address: SignerAddress): string =>
  'path' in address ? address.path : endpointText(address);

function endpoint(initial: string, summary: string): Setting<Endpoint> {
  return {
    accepts: 'a host and a port such as 127.0.0.1:7401, or with IPv6 [::1]:7401',
    initial,
    summary,
    read(value) {
      const parsed = typeof value === 'string' ? parseEndpoint(value) : null;
      return parsed && { value: parsed };
    },
  };
}

/** An address that others connect to; null if it is left empty. */
function optionalEndpoint(summary: string): Setting<Endpoint | null> {
  return {
    accepts: 'empty, or a host and a port such as node.example:7400, or with IPv6 [2001:db8::2]:7400',
    initial: '',
    summary,
    read(value) {
      if (value === '') return { value: null };
      const parsed = typeof value === 'string' ? parseEndpoint(value) : null;
      return parsed && parsed.port > 0 && !['0.0.0.0', '::'].includes(parsed.host) ? { value: parsed } : null;
    },
  };
}

/** Longer lists are rejected as mistakes. */
const LIST_ITEMS_MAX = 1_000;

function texts(accepts: string, isItem: (text: string) => boolean, summary: string): Setting<readonly string[]> {
  const isText = (item: unknown): item is string => typeof item === 'string' && isItem(item);
  return {
    accepts: `an array of ${accepts}`,
    initial: [],
    summary,
    read: value => (Array.isArray(value) && value.length <= LIST_ITEMS_MAX && value.every(isText) ? { value } : null),
    fromText: text =>
      text
        .split(',')
        .map(item => item.trim())
        .filter(item => item !== ''),
  };
}

/** The signer of a validator: its public key, and the address as it is written. */
export interface SignerSetting {
  readonly key: PublicKey;
  readonly address: string;
}

function signer(summary: string): Setting<SignerSetting | null> {
  return {
    accepts: 'empty, or a key, @, and a path or a port of this machine, such as ed25519:…@/run/quorate/signer.sock',
    initial: '',
    summary,
    read(value) {
      if (value === '') return { value: null };
      const [, text = '', address = ''] = /^([^@]+)@([^\0]+)$/.exec(String(value)) ?? [];
      const key = parsePublicKey(text);
      return key === null || keyTypeOf(key) !== 'ed25519' ? null : { value: { key, address } };
    },
  };
}

const isMultiaddr = (text: string): boolean => /^(\/[A-Za-z0-9.:_%-]+)+$/.test(text);
const isHostName = (text: string): boolean => /^[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?$/.test(text);
/** Extensions and apps have schemes of their own. Safari writes the id of an extension in capitals. */
const isOrigin = (text: string): boolean =>
  text === '*' ||
  (/^https?:/.test(text) ? /^https?:\/\/[a-z0-9.[\]:-]+$/ : /^[a-z][a-z0-9+.-]*:\/\/[\w.:-]+$/).test(text);

/** Whoever can change keys on their way can sign tokens, so plain HTTP is only for this machine. */
function isKeySource(text: string): boolean {
  if (!/^[a-z]+:\/\//i.test(text)) return true;
  const { protocol, hostname = '' } = URL.parse(text) ?? {};
  return (
    protocol === 'https:' ||
    (protocol === 'http:' && (['localhost', '[::1]'].includes(hostname) || isLoopback(hostname)))
  );
}

/** With a secret that is shared, as under HS256, the node could sign tokens of the provider. */
const TOKEN_ALGORITHMS = /^([RPE]S(256|384|512)|EdDSA|Ed25519)$/;

export const LOG_LEVELS = ['trace', 'debug', 'info', 'warn', 'error'] as const;

export const settings = {
  network: {
    listen: endpoint('127.0.0.1:7400', 'the address at which other nodes connect'),
    announce: optionalEndpoint(
      'the address at which other nodes reach this one, if that is not where its connections come from with the port ' +
        'of listen, as behind address translation. Peers pass it on',
    ),
    peers: texts(
      'addresses such as /ip4/10.0.0.2/tcp/7400 or /ip6/2001:db8::2/tcp/7400',
      isMultiaddr,
      'nodes that this node keeps dialling; the ledger says who may connect, and while this node’s ledger is out ' +
        'of date, whoever answers at these addresses may, too: with /p2p/… at the end, only a node with that key',
    ),
    dissemination: oneOf(
      ['direct', 'gossip'],
      'direct',
      'how this node sends transactions and proposals. direct: to each peer, and by gossip only if a validator is out ' +
        'of reach. gossip: always by gossipsub, which needs more bandwidth, and does not slow down for a full link',
    ),
    tls: flag(
      false,
      'whether to prefer TLS 1.3 to Noise with nodes that speak it; whoever reaches the port can then stall this ' +
        'node with costly certificates',
    ),
  },
  rpc: {
    listen: endpoint('127.0.0.1:7401', 'the address that clients call; beyond loopback, set [auth] and [tls]'),
    open: flag(false, 'whether the node may listen beyond loopback without tokens, so that all who reach it can read'),
    plainHttp: flag(
      false,
      'whether other machines may send tokens and private values without TLS, as the network encrypts by itself',
    ),
    hosts: texts(
      'host names in lower case',
      isHostName,
      'host names under which clients call and Prometheus scrapes, besides localhost and plain addresses',
    ),
    origins: texts(
      'origins such as https://explorer.example or chrome-extension://ID, or *',
      isOrigin,
      'web pages and extensions of browsers that may call, besides this node’s own',
    ),
    proxies: texts(
      'addresses or subnets such as 127.0.0.1, 10.0.5.0/28 or 2001:db8::/64',
      isSubnet,
      'proxies that name each caller in the header X-Forwarded-For, so that limits and turns apply to that ' +
        'address. List only proxies that set this header or append to it, and no subnet with callers in it: they ' +
        'could choose their address',
    ),
    callsPerSecond: integer(1_000, 1, 1_000_000, 'calls from one address in a second; a batch of n calls counts n'),
    limitLoopback: flag(false, 'whether the rate limit applies to callers on this machine, too'),
    connectionsMax: integer(1_000, 1, 100_000, 'clients connected at a time, at most half of them from one address'),
  },
  auth: {
    local: flag(
      false,
      'whether callers need a token, and those of quorate auth token count; quorate auth init sets it',
    ),
    keys: optionalText(
      'a path or an https URL',
      'the public keys of an OAuth 2 or OpenID Connect provider: its JWKS URL, or a file with a JWK set or in PEM, ' +
        'relative to the node’s home. Callers then need a token',
      isKeySource,
    ),
    issuer: optionalText('a text', 'the claim iss of the provider’s tokens'),
    audience: optionalText('a text', 'what the claim aud of the provider’s tokens must name'),
    algorithms: {
      ...texts(
        'RS256, PS256, ES256, the same with 384 or 512, EdDSA or Ed25519',
        name => TOKEN_ALGORITHMS.test(name),
        'the algorithms with which the provider may sign',
      ),
      initial: ['RS256', 'ES256', 'EdDSA'],
    },
  },
  tls: {
    certificate: optionalText(
      'a path',
      'the certificate of the ports for RPC and metrics with its chain, in PEM, relative to the node’s home. They ' +
        'then speak only TLS. The files of this section are read again when they change',
    ),
    key: optionalText('a path', 'the private key of that certificate, in PEM'),
    clientAuthorities: optionalText(
      'a path',
      'certificates of authorities, in PEM. Callers then need a certificate from one of them: mutual TLS',
    ),
  },
  metrics: {
    enabled: flag(true, 'whether GET /metrics is served'),
    listen: endpoint('127.0.0.1:7402', 'the address that Prometheus scrapes; beyond loopback it needs a token'),
    open: flag(false, 'whether all who reach that address may read the metrics, without a token or certificate'),
  },
  validator: {
    signer: signer(
      'the process that has the validator’s key, if that is not in keys/validator.key; quorate signer prints the value',
    ),
    standby: flag(
      false,
      'whether other nodes share the signer, of which the one with the lease votes; quorate node standby create sets it',
    ),
  },
  log: {
    level: oneOf(
      LOG_LEVELS,
      'info',
      'the lowest level that is logged; quorate node log-level changes it until the next start',
    ),
  },
  sync: {
    replayBlocksMax: integer(
      10_000,
      0,
      1_000_000_000,
      'how many blocks a new node may be behind and still replay them; further behind, it fetches the state at a ' +
        'recent block instead, if the engine certifies blocks',
    ),
  },
  verification: {
    workers: integerOrAuto(
      0,
      64,
      'threads that verify clients’ signatures; auto: two fewer than processor cores, at most four, so none on two ' +
        'cores. Each takes about 30 MB. Set it if other nodes or programs share the machine',
    ),
  },
  crypto: {
    wasm: flag(
      true,
      'whether Quorate’s own WebAssembly hashes trees and verifies signatures in batches; with ' +
        'false, libsodium and OpenSSL do both, more slowly and with the same results, so the nodes of a network may ' +
        'differ',
    ),
  },
  storage: {
    directory: path('data', 'where blocks and state are kept, relative to the node’s home'),
    stateCacheMb: integerOrAuto(
      1,
      1_000_000,
      'megabytes (of 1,048,576 bytes) of the state that are kept in memory; the rest is swapped out to the disk ' +
        'and read when it is needed; auto: 1024, or a sixth of the memory of the machine or container if that is ' +
        'less. The modules’ indexes of the state get a quarter of it in addition',
    ),
    retention: duration(
      'all',
      'how long blocks are kept, by block time: older ones lose their transactions and receipts, but never the ' +
        'last 20000; headers and the state stay. Refused under pow, where new nodes need every block',
    ),
    accountHistory: flag(
      true,
      'whether the node keeps the history of each account and of each key, for account_getHistory and ' +
        'kv_getHistory; once turned on again, it covers the blocks from then on',
    ),
  },
  ...moduleSections,
  bench: {
    uncheckedSignatures: {
      ...flag(false, 'must stay false, because no node can be made to skip signatures'),
      accepts: 'false',
      read: (value: unknown) => (value === false ? { value } : null),
    },
  },
};

type Settings = typeof settings;

/** All settings of a node, checked and completed with defaults. */
export type Config = {
  readonly [S in keyof Settings]: { readonly [K in keyof Settings[S]]: ValueOf<Settings[S][K]> };
};

/** Some settings, as they are written in the file. */
export type ConfigValues = {
  readonly [S in keyof Settings]?: {
    readonly [K in keyof Settings[S]]?: string | number | boolean | readonly string[];
  };
};

/** Every section with its settings, for code that iterates over them. */
export const sections: ReadonlyMap<string, ReadonlyMap<string, Setting<unknown>>> = new Map(
  Object.entries(settings).map(([name, section]) => [
    name,
    new Map(Object.entries(section as Record<string, Setting<unknown>>)),
  ]),
);

/** The sections of the modules in a configuration. */
export const moduleValuesOf = (config: Config): ConfigValues =>
  Object.fromEntries(Object.entries(config).filter(([section]) => section in MODULE_SETTINGS));

/** `rpc.callsPerSecond` → `QUORATE_RPC_CALLS_PER_SECOND`. */
export function environmentName(section: string, key: string): string {
  return `QUORATE_${section}_${key.replace(/[A-Z]/g, capital => `_${capital}`)}`.toUpperCase();
}
