/**
 * An organisation's card: its name, its node's address and its public keys, signed by each of these keys.
 * docs/protocol/genesis.md specifies it.
 */

import { isIPv4, isIPv6 } from 'node:net';
import { sha256Hex, verify } from '#crypto';
import { accountAddress, publicKeyText } from '../../ledger/crypto/keys.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { prefixDigits } from '../../ledger/system/members/prefixes.ts';
import { name } from '../../ledger/system/names.ts';
import type { RoleSet } from '../../ledger/system/roles.ts';
import { type Bytes, compareText, concatBytes } from '../../ledger/types/bytes.ts';
import { ascending, encode, option, struct, text } from '../../ledger/types/codec.ts';
import type { Tag } from '../../ledger/types/domain-tags.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { type Hash, type MemberId, memberId, type PublicKey, publicKey } from '../../ledger/types/ids.ts';
import { addressKey, peerIdText, tcpAddress, tcpEndpoint, withoutKey } from '../../node/network/multiaddr.ts';
import { type Endpoint, isLoopback, parseEndpoint } from '../../server/endpoint.ts';
import { usageError } from '../fault.ts';

/** What the keys sign. */
export interface CardContent {
  readonly member: MemberId;
  readonly name: string;
  /** In ascending order. */
  readonly gs1Prefixes: readonly string[];
  /** The multiaddr at which the others reach the node, without a peer id. */
  readonly address: string;
  readonly accountKey: PublicKey;
  readonly nodeKey: PublicKey;
  /** null if the node is an observer. */
  readonly validatorKey: PublicKey | null;
}

export const KEY_NAMES = ['accountKey', 'nodeKey', 'validatorKey'] as const;
export type KeyName = (typeof KEY_NAMES)[number];

export interface Card extends CardContent {
  /** Keys that are kept in different places sign one after the other. */
  readonly signatures: Readonly<Partial<Record<KeyName, Bytes>>>;
}

/** A member is admitted in one transaction, which has an operation for each prefix. */
export const CARD_PREFIXES_MAX = 64;

const content = struct<CardContent>({
  member: memberId,
  name,
  gs1Prefixes: ascending(prefixDigits, CARD_PREFIXES_MAX, compareText),
  address: text(300),
  accountKey: publicKey,
  nodeKey: publicKey,
  validatorKey: option(publicKey),
});

/** No chain id follows the tag, because a card is older than its network. */
const TAG = encode(text(64), 'quorate/card/1' satisfies Tag);

export const cardPayload = (card: CardContent): Bytes => concatBytes(TAG, encode(content, card));

/** What people compare to know that a card is the one that its organisation made. */
export const cardId = (card: CardContent): Hash => sha256Hex(cardPayload(card));

export const keysOf = (card: CardContent): (readonly [KeyName, PublicKey])[] =>
  KEY_NAMES.flatMap(keyName => {
    const key = card[keyName];
    return key === null ? [] : [[keyName, key] as const];
  });

export const unsignedKeys = (card: Card): KeyName[] =>
  keysOf(card).flatMap(([keyName]) => (card.signatures[keyName] === undefined ? keyName : []));

/** The roles that the member of a card and its account get. */
export const rolesOf = ({ validatorKey }: CardContent): RoleSet =>
  ROLES.filter(role => role !== 'administer' && (role !== 'validate' || validatorKey !== null));

/**
 * Throws CARD_CHANGED unless the node's key has signed, as it does when a card is made, and all signatures are valid.
 */
export function checkUnchanged(card: Card, source: string): void {
  const payload = cardPayload(card);
  const wrong = keysOf(card).find(([keyName, key]) => {
    const signature = card.signatures[keyName];
    return signature === undefined ? keyName === 'nodeKey' : !verify(key, payload, signature);
  });
  if (wrong !== undefined)
    throw new FaultError({
      code: 'CARD_CHANGED',
      message: `${source} was changed after it was signed: it has no valid signature of its ${wrong[0]}`,
      hint: 'have its organisation send it again as an attachment; only quorate genesis card can correct a card',
      data: { source },
    });
}

/** Throws CARD_UNSIGNED unless all keys have signed. */
export function checkComplete(card: Card, source: string): void {
  const missing = unsignedKeys(card);
  if (missing.length > 0)
    throw new FaultError({
      code: 'CARD_UNSIGNED',
      message: `${source} lacks the signature of its ${missing.join(' and its ')}`,
      hint: `have ${card.member} run quorate genesis sign where that key is kept, and send the card again`,
      data: { source },
    });
}

/** Describes a card for people and for --json. */
export const cardSummary = (card: Card) => ({
  cardId: cardId(card),
  member: card.member,
  name: card.name,
  gs1Prefixes: card.gs1Prefixes,
  address: card.address,
  account: accountAddress(1, [card.accountKey]),
  accountKey: publicKeyText(card.accountKey),
  nodeKey: publicKeyText(card.nodeKey),
  validatorKey: card.validatorKey && publicKeyText(card.validatorKey),
  unsigned: unsignedKeys(card),
});

export const ADDRESS_FORM = 'an address such as /dns4/north.example/tcp/7400 or /ip4/192.0.2.1/tcp/7400';

const HOST_NAME = /^[A-Za-z0-9]([A-Za-z0-9.-]{0,251}[A-Za-z0-9])?$/;

/** Whether others could dial this multiaddr. It must have no peer id. */
export function isNodeAddress(address: string): boolean {
  const endpoint = tcpEndpoint(address);
  if (endpoint === null || address !== withoutKey(address)) return false;
  const { host, port } = endpoint;
  if (port < 1 || port > 65_535 || host === '0.0.0.0' || host === '::') return false;
  if (address.startsWith('/ip4/')) return isIPv4(host);
  if (address.startsWith('/ip6/')) return isIPv6(host) && !host.includes('%');
  // A name of digits alone is a mistyped IPv4 address.
  return HOST_NAME.test(host) && /[A-Za-z]/.test(host);
}

/** Parses a multiaddr, or a host and a port. */
export function parseNodeAddress(text: string): string {
  const endpoint = parseEndpoint(text);
  const address = endpoint === null ? text : tcpAddress(endpoint);
  if (isNodeAddress(address)) return address;
  throw usageError(
    `${JSON.stringify(text)} is not an address at which other nodes can reach a node`,
    `give ${ADDRESS_FORM}, or a host and a port such as north.example:7400`,
  );
}

/** Like {@link parseNodeAddress}, but a multiaddr may end with a peer id. */
export const parsePeerAddress = (text: string): string =>
  addressKey(text) !== null && isNodeAddress(withoutKey(text)) ? text : parseNodeAddress(text);

export const endpointOf = ({ address }: CardContent): Endpoint => tcpEndpoint(address)!;

export const isLocal = ({ host }: Endpoint): boolean => host === 'localhost' || isLoopback(host);

/** The entry for `network.peers`. With its peer id, nobody else who answers at the address is trusted. */
export const peerOf = ({ address, nodeKey }: CardContent): string => `${address}/p2p/${peerIdText(nodeKey)}`;
