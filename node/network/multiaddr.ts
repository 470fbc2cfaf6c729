/**
 * Parses and formats node addresses. The address of a peer is a multiaddr that ends with its peer id. The peer id
 * encodes the node key: it is the identity multihash of the key's protobuf encoding, in base58 (libp2p peer-ids
 * specification).
 */
import { isIPv4, isIPv6 } from 'node:net';
import { base58 } from '@scure/base';
import { KEY_TYPE_BYTES } from '../../ledger/crypto/port.ts';
import { assert } from '../../ledger/types/assert.ts';
import { concatBytes, equalBytes, fromHex, toHex } from '../../ledger/types/bytes.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import type { Endpoint } from '../../server/endpoint.ts';

/** Identity multihash of 36 bytes: key type 1 (ed25519), then 32 key bytes. */
const PEER_ID_PREFIX = Uint8Array.of(0x00, 0x24, 0x08, 0x01, 0x12, 0x20);
const PEER_ID_BYTES = PEER_ID_PREFIX.length + 32;

/** The peer id of an ed25519 node key, `12D3Koo…`. */
export function peerIdText(key: PublicKey): string {
  assert(key.startsWith(KEY_TYPE_BYTES.ed25519), 'a node key is ed25519');
  return base58.encode(concatBytes(PEER_ID_PREFIX, fromHex(key.slice(2))!));
}

/** The node key that a peer id encodes; null if `text` is not the peer id of an ed25519 key. */
export function parsePeerId(text: string): PublicKey | null {
  if (text.length > 64 || !/^[1-9A-HJ-NP-Za-km-z]+$/.test(text)) return null;
  const bytes = base58.decode(text);
  if (bytes.length !== PEER_ID_BYTES || !equalBytes(bytes.subarray(0, PEER_ID_PREFIX.length), PEER_ID_PREFIX))
    return null;
  return `${KEY_TYPE_BYTES.ed25519}${toHex(bytes.subarray(PEER_ID_PREFIX.length))}` as PublicKey;
}

function hostPart(host: string): string {
  if (isIPv4(host)) return `/ip4/${host}`;
  if (isIPv6(host)) return `/ip6/${host}`;
  return `/dns/${host}`;
}

export const isSameEndpoint = (a: Endpoint, b: Endpoint): boolean => a.host === b.host && a.port === b.port;

export const tcpAddress = ({ host, port }: Endpoint): string => `${hostPart(host)}/tcp/${port}`;

/** The multiaddr of the node with `key` at `host` and `port`. */
export const peerAddress = (key: PublicKey, host: string, port: number): string =>
  `${tcpAddress({ host, port })}/p2p/${peerIdText(key)}`;

/** The node key in the peer id of a multiaddr; null if it has none. */
export function addressKey(address: string): PublicKey | null {
  const at = address.lastIndexOf('/p2p/');
  return at < 0 ? null : parsePeerId(address.slice(at + '/p2p/'.length));
}

/** The same multiaddr without its peer id. */
export const withoutKey = (address: string): string => address.replace(/\/p2p\/[^/]+$/, '');

/** The host and port of a TCP multiaddr; null if `address` is none. */
export function tcpEndpoint(address: string): Endpoint | null {
  const [, host, port] = /^\/(?:ip4|ip6|dns|dns4|dns6)\/([^/]+)\/tcp\/(\d{1,5})(?:\/p2p\/[^/]+)?$/.exec(address) ?? [];
  return host === undefined ? null : { host, port: Number(port) };
}
