/** A genesis.json together with the founders' cards, which `genesis assemble` adds to it. */
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { parseGenesis } from '../../ledger/genesis/file.ts';
import type { Genesis } from '../../ledger/genesis/genesis.ts';
import { items } from '../../ledger/genesis/reader.ts';
import { type Bytes, fromUtf8 } from '../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { PublicKey } from '../../ledger/types/ids.ts';
import { type JsonObject, parseJson } from '../../ledger/types/json.ts';
import { VALIDATORS_MAX } from '../../ledger/types/validator.ts';
import { checkEngine } from '../../node/engines.ts';
import { usageError } from '../fault.ts';
import { readTextBytes } from '../input/input-files.ts';
import { type Card, type CardContent, checkComplete, keysOf, rolesOf } from './card.ts';
import { cardJson, cardOf, isCardText } from './card-file.ts';

/** Each founder dials all others. More organisations can be admitted later. */
export const CARDS_MAX = 2 * VALIDATORS_MAX;

export interface GenesisFile {
  readonly genesis: Genesis;
  /** Empty if the file was written by hand, or is that of a node. */
  readonly cards: readonly Card[];
  readonly text: string;
}

/** Replaces the cards in the text of a valid genesis.json. */
export function withCards(text: string, cards: readonly Card[]): string {
  const json = { ...JSON.parse(text), cards: cards.length === 0 ? undefined : cards.map(cardJson) };
  return `${JSON.stringify(json, null, 2)}\n`;
}

/** Throws the faults of a genesis and of a card, and GENESIS_NOT_AS_CARD. */
export function readGenesisFile(path: string): GenesisFile {
  const bytes = readTextBytes(path);
  const text = fromUtf8(bytes) ?? '';
  if (isCardText(text))
    throw usageError(`${path} is a card`, 'give the file that quorate genesis assemble has written');
  const genesis = unwrap(parseGenesis(bytes));
  unwrap(checkEngine(genesis));
  const cards = cardsIn(bytes, path);
  for (const card of cards) checkAsCard(genesis, card, path);
  return { genesis, cards, text };
}

function cardsIn(bytes: Bytes, path: string): Card[] {
  const json = parseJson(bytes, bytes.length);
  const value = json.ok ? (json.value as JsonObject).get('cards') : undefined;
  return items({ path: 'cards', value }, CARDS_MAX).map(item => {
    const source = `${item.path} in ${path}`;
    const card = cardOf(item, source);
    checkComplete(card, source);
    return card;
  });
}

/** Whether a genesis has the member of a card, or any of its keys. */
export const mentions = (genesis: Genesis, card: CardContent): boolean =>
  genesis.members.some(({ id }) => id === card.member) || foreignUse(genesis, card) !== null;

/** Throws GENESIS_NOT_AS_CARD unless the genesis gives the member of the card exactly what the card says. */
export function checkAsCard(genesis: Genesis, card: CardContent, path: string): void {
  const difference = foreignUse(genesis, card) ?? firstDifference(genesis, card);
  if (difference !== null) throw notAsCard(path, card, difference);
}

export const notAsCard = (path: string, { member }: CardContent, difference: string): FaultError =>
  new FaultError({
    code: 'GENESIS_NOT_AS_CARD',
    message: `${path} does not have ${member} as its card says: ${difference}`,
    hint: 'do not start a node with it: have it assembled again, from the newest card of each organisation',
    data: { path, member },
  });

function foreignUse({ members, nodes, validators }: Genesis, card: CardContent): string | null {
  const accountKeys = members.flatMap(({ id, accounts }) =>
    accounts.flatMap(({ keys }) => keys.map(key => ({ key, member: id }))),
  );
  const own = new Set<PublicKey>(keysOf(card).map(([, key]) => key));
  const use = [...accountKeys, ...nodes, ...validators].find(
    ({ key, member }) => member !== card.member && own.has(key),
  );
  return use === undefined ? null : `its key ${publicKeyText(use.key)} is given to ${use.member}`;
}

/** A changed genesis can have a million accounts, which no message should list. */
const LISTED_MAX = 100;

const listed = (texts: readonly string[]): string => texts.slice(0, LISTED_MAX).join(', ') || 'none';

function firstDifference({ members, nodes, validators }: Genesis, card: CardContent): string | null {
  const member = members.find(({ id }) => id === card.member);
  if (member === undefined) return 'it is not among the members';
  const isOwn = (entry: { readonly member: string }): boolean => entry.member === card.member;
  const named = ({ name, key }: { name: string; key: PublicKey }): string => `${name} ${publicKeyText(key)}`;
  // Who administers is not on a card. It is shown to all who join.
  const roles = [...rolesOf(card), ...member.roles.filter(role => role === 'administer')];
  const { accountKey, nodeKey, validatorKey } = card;
  const comparisons: readonly (readonly [what: string, found: readonly string[], expected: readonly string[]])[] = [
    ['name', [member.name], [card.name]],
    ['roles', member.roles, roles],
    ['GS1 prefixes', member.gs1Prefixes, card.gs1Prefixes],
    ['accounts', member.accounts.map(({ keys }) => keys.map(publicKeyText).join(' ')), [publicKeyText(accountKey)]],
    ["account's roles", member.accounts.flatMap(account => account.roles), roles],
    [
      'nodes',
      nodes.filter(isOwn).map(node => `${node.role} ${named(node)}`),
      [`${validatorKey === null ? 'observer' : 'validator'} ${named({ name: card.member, key: nodeKey })}`],
    ],
    [
      'validators',
      validators.filter(isOwn).map(named),
      validatorKey === null ? [] : [named({ name: card.member, key: validatorKey })],
    ],
  ];
  for (const [what, found, expected] of comparisons)
    if (listed(found) !== listed(expected)) return `as its ${what} it has ${listed(found)}, not ${listed(expected)}`;
  return null;
}
