/** Cards as JSON: in a file of their own, and in the list `cards` of an assembled genesis.json. */
import { join } from 'node:path';
import { keyTypeOf, publicKeyText } from '../../ledger/crypto/keys.ts';
import {
  displayName,
  fault,
  fields,
  items,
  type JsonNode,
  key,
  member,
  parsed,
  sortedUnique,
  text,
} from '../../ledger/genesis/reader.ts';
import { isPrefix } from '../../ledger/system/members/prefixes.ts';
import { isName } from '../../ledger/system/names.ts';
import { type Bytes, fromHex, toHex, utf8 } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { isJsonObject, parseJson } from '../../ledger/types/json.ts';
import { SIGNATURE_BYTES } from '../../ledger/types/transaction.ts';
import { readText } from '../input/input-files.ts';
import {
  ADDRESS_FORM,
  CARD_PREFIXES_MAX,
  type Card,
  checkComplete,
  checkUnchanged,
  isNodeAddress,
  KEY_NAMES,
  keysOf,
} from './card.ts';

const FORMAT = 'quorate-card/1';
/** Many times the largest card. */
const CARD_BYTES_MAX = 64 * 1024;

/** Where a home keeps the card that was made for it, to compare a genesis with. */
export const ownCardPath = (home: string): string => join(home, 'card.json');

export const cardJson = (card: Card): object => ({
  format: FORMAT,
  member: card.member,
  name: card.name,
  gs1Prefixes: card.gs1Prefixes,
  address: card.address,
  ...Object.fromEntries(keysOf(card).map(([keyName, value]) => [keyName, publicKeyText(value)])),
  signatures: Object.fromEntries(
    KEY_NAMES.flatMap(keyName => {
      const signature = card.signatures[keyName];
      return signature === undefined ? [] : [[keyName, toHex(signature)]];
    }),
  ),
});

export const cardText = (card: Card): string => `${JSON.stringify(cardJson(card), null, 2)}\n`;

/** Whether a text is meant as a card, and not as a genesis that lists cards. */
export const isCardText = (content: string): boolean =>
  content.includes('quorate-card/') && !/"genesisTime"\s*:/.test(content);

/** Reads a card that all its keys have signed. Throws CARD_INVALID, CARD_CHANGED and CARD_UNSIGNED. */
export function readCard(path: string): Card {
  const card = readDraftCard(path);
  checkComplete(card, path);
  return card;
}

/** Reads a card that may still lack signatures. Throws CARD_INVALID and CARD_CHANGED. */
export function readDraftCard(path: string): Card {
  const content = readText(path);
  if (!isCardText(content))
    throw invalid(path, 'it is another kind of file', 'give a file that quorate genesis card has written');
  const json = parseJson(utf8(withoutMail(content)), CARD_BYTES_MAX);
  if (!json.ok) throw invalid(path, `it is cut off or damaged (not JSON: ${json.error.reason})`);
  return cardOf({ path: '', value: json.value }, path);
}

/**
 * Undoes what happens to a card in the body of a mail: text around it, wrapped lines, quotation marks and
 * no-break spaces. A mistake here cannot change a card unnoticed, because its signatures are checked afterwards.
 */
const withoutMail = (content: string): string =>
  content
    .slice(content.indexOf('{'), content.lastIndexOf('}') + 1)
    .replace(/[\r\n][>\s]*/g, '')
    .replaceAll('\u00a0', ' ');

/** Throws CARD_INVALID and CARD_CHANGED, which name the card as `source`. */
export function cardOf(part: JsonNode, source: string): Card {
  const format = isJsonObject(part.value) ? part.value.get('format') : undefined;
  if (format !== FORMAT)
    throw invalid(source, `its format is not ${FORMAT}`, 'if a newer release has made it, install that release');
  let card: Card;
  try {
    card = readFields(part);
  } catch (error) {
    if (!(error instanceof FaultError)) throw error;
    throw invalid(source, error.message.replace('key of genesis', 'field of a card'));
  }
  checkUnchanged(card, source);
  return card;
}

const invalid = (source: string, why: string, hint = 'have its organisation send it again as an attachment') =>
  new FaultError({ code: 'CARD_INVALID', message: `${source} is not a card: ${why}`, hint, data: { source } });

function readFields(part: JsonNode): Card {
  const given = fields(part, ['format', 'member', 'name', 'gs1Prefixes', 'address', ...KEY_NAMES, 'signatures']);
  const prefixes = items(given.gs1Prefixes, CARD_PREFIXES_MAX).map(item => text(item, isPrefix, 'a GS1 prefix'));
  const signatures = Object.entries(fields(given.signatures, KEY_NAMES)).filter(([, { value }]) => value !== undefined);
  const card: Card = {
    member: member(given.member),
    name: displayName(composed(given.name)),
    gs1Prefixes: sortedUnique(prefixes, given.gs1Prefixes.path, digits => digits),
    address: text(given.address, isNodeAddress, ADDRESS_FORM),
    accountKey: key(given.accountKey),
    nodeKey: ed25519Key(given.nodeKey),
    validatorKey: given.validatorKey.value === undefined ? null : ed25519Key(given.validatorKey),
    signatures: Object.fromEntries(signatures.map(([keyName, item]) => [keyName, parsed(item, signatureOf, 'hex')])),
  };
  sortedUnique(keysOf(card), 'it', ([, value]) => value);
  return card;
}

/** Some programs save accents as characters of their own. The name that was signed has none of those. */
const composed = ({ path, value }: JsonNode): JsonNode => ({
  path,
  value: typeof value === 'string' && !isName(value) ? value.normalize('NFC') : value,
});

function ed25519Key(part: JsonNode): PublicKey {
  const value = key(part);
  if (keyTypeOf(value) !== 'ed25519') throw fault('CARD_INVALID', part.path, 'is not an ed25519 key', '');
  return value;
}

function signatureOf(hex: string): Bytes | null {
  const bytes = fromHex(hex);
  return bytes?.length === SIGNATURE_BYTES ? bytes : null;
}
