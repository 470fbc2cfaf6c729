/** `genesis card` and `genesis sign`: make a card, and sign it with the keys that are at hand. */

import { existsSync } from 'node:fs';
import { publicKeyOf } from '#crypto';
import { type SigningKey, withSignatureOf } from '../../client/wallet/signing-key.ts';
import { accountAddress, keyTypeOf, publicKeyText } from '../../ledger/crypto/keys.ts';
import { compareText } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import type { MemberId, PublicKey } from '../../ledger/types/ids.ts';
import { loadKeys } from '../../node/home/home.ts';
import { openValidatorKey, validatorKeyPath } from '../../node/home/keys.ts';
import { replaceFile } from '../../node/home/replace-file.ts';
import type { Context } from '../context.ts';
import { usageError } from '../fault.ts';
import { configOf } from '../network/directory.ts';
import { indentedText } from '../output/indented-text.ts';
import type { Output } from '../output/output.ts';
import { earlierOutput, writeOutputFile } from '../output/output-file.ts';
import { COMMAND, quoted } from '../output/shell.ts';
import type { PassphraseOptions } from '../wallet/passphrase.ts';
import { openSignatory, readWallet, vaultReports } from '../wallet/store.ts';
import {
  CARD_PREFIXES_MAX,
  type Card,
  type CardContent,
  cardId,
  cardPayload,
  cardSummary,
  type KeyName,
  keysOf,
  unsignedKeys,
} from './card.ts';
import { cardText, ownCardPath, readDraftCard } from './card-file.ts';

export interface SignOptions extends PassphraseOptions {
  readonly wallet?: string;
}

export interface CardOptions extends SignOptions {
  readonly member: MemberId;
  readonly name: string;
  readonly address: string;
  readonly out: string;
  readonly gs1Prefix?: readonly string[];
  readonly walletHome?: string;
  readonly accountKey?: PublicKey;
  readonly validatorKey?: PublicKey;
  readonly observer?: true;
}

export async function makeCard({ home, output }: Context, options: CardOptions): Promise<void> {
  const { member, name, address, out, wallet, walletHome = home } = options;
  const { nodeKey, validator } = loadKeys(home, configOf(home));
  const content: CardContent = {
    member,
    name,
    gs1Prefixes: prefixesOf(options.gs1Prefix ?? []),
    address,
    accountKey: accountKeyOf(walletHome, options),
    nodeKey: publicKeyOf(nodeKey),
    validatorKey: validatorKeyOf(home, validator?.self ?? null, options),
  };
  const keys = keysOf(content).map(([, key]) => key);
  if (new Set(keys).size < keys.length)
    throw usageError(
      'the account, the node and the validator need three different keys',
      'check the keys that you gave',
    );
  const earlier = earlierCard(out, content);
  let card: Card = { ...content, signatures: earlier && cardId(earlier) === cardId(content) ? earlier.signatures : {} };
  card = await withSignature(card, 'nodeKey', nodeKey);
  // A node's home may name a key in a vault to which its user has no access.
  if (options.validatorKey === undefined) card = await signedByValidator(card, { home, output });
  if (wallet !== undefined) card = await signedByWallet(card, { home: walletHome, output }, wallet, options);
  writeOutputFile(out, cardText(card));
  replaceFile(ownCardPath(home), cardText(card));
  report(card, out, output);
}

export async function signCard(context: Context, file: string, options: SignOptions): Promise<void> {
  const { home, output } = context;
  const draft = readDraftCard(file);
  const { wallet } = options;
  const card =
    wallet === undefined
      ? await signedByValidator(draft, context)
      : await signedByWallet(draft, context, wallet, options);
  if (card === draft)
    throw new FaultError({
      code: 'KEY_NOT_ON_CARD',
      message: `${wallet === undefined ? home : `the wallet ${wallet}`} has no key that is to sign ${file}`,
      hint:
        "give the signer's home with --home, or the account's wallet with --wallet; " +
        'quorate genesis show lists the keys',
    });
  writeOutputFile(file, cardText(card));
  report(card, file, output);
}

const withSignature = async (card: Card, keyName: KeyName, key: SigningKey): Promise<Card> =>
  withSignatureOf(key, cardPayload(card), signature => ({
    ...card,
    signatures: { ...card.signatures, [keyName]: signature },
  }));

/** Where keys are looked for, and where a wait for a vault is reported. */
type KeyPlace = Pick<Context, 'home' | 'output'>;

/** Returns the same card if the home does not have its validator key. */
async function signedByValidator(card: Card, { home, output }: KeyPlace): Promise<Card> {
  if (!existsSync(validatorKeyPath(home))) return card;
  const key = openValidatorKey(home, vaultReports(output));
  return key.publicKey === card.validatorKey ? withSignature(card, 'validatorKey', key) : card;
}

/** Returns the same card if the wallet does not have its account key. */
async function signedByWallet(card: Card, place: KeyPlace, name: string, options: PassphraseOptions): Promise<Card> {
  if (walletKey(place.home, name) !== card.accountKey) return card;
  return withSignature(card, 'accountKey', (await openSignatory(place, name, options)).key);
}

function walletKey(home: string, name: string): PublicKey {
  const { address, publicKey } = readWallet(home, name);
  if (address === accountAddress(1, [publicKey])) return publicKey;
  throw usageError(
    `the wallet ${name} signs for ${address}, which is not the account of its key alone`,
    'create a wallet for the card; its account can get several keys later, with quorate members rotate-keys',
  );
}

function accountKeyOf(walletHome: string, { wallet, accountKey }: CardOptions): PublicKey {
  if (wallet !== undefined) return walletKey(walletHome, wallet);
  if (accountKey !== undefined) return accountKey;
  throw usageError('a card needs an account', 'give --wallet, or --account-key if the wallet is on another machine');
}

function validatorKeyOf(
  home: string,
  own: PublicKey | null,
  { validatorKey, observer }: CardOptions,
): PublicKey | null {
  if (own !== null && (observer || (validatorKey ?? own) !== own))
    throw usageError(
      `the node of ${home} votes with ${publicKeyText(own)}`,
      'leave out --observer and --validator-key, or use a home that quorate node create --observer has made',
    );
  if (observer) return null;
  const key = own ?? validatorKey;
  if (key === undefined)
    throw usageError(
      `${home} has no validator key`,
      'if a signer has it, give it with --validator-key; to take part without a vote, give --observer',
    );
  if (keyTypeOf(key) !== 'ed25519')
    throw usageError(`${publicKeyText(key)} is not a validator key`, "give the ed25519 key of the signer's home");
  return key;
}

function prefixesOf(given: readonly string[]): string[] {
  const prefixes = [...new Set(given)].sort(compareText);
  if (prefixes.length > CARD_PREFIXES_MAX)
    throw usageError(
      `a card has at most ${CARD_PREFIXES_MAX} GS1 prefixes`,
      'have the others registered later, with quorate members add-prefix',
    );
  const longer = prefixes.findIndex((digits, i) => i > 0 && digits.startsWith(prefixes[i - 1]!));
  if (longer > 0)
    throw usageError(`the GS1 prefix ${prefixes[longer]} begins with ${prefixes[longer - 1]}`, 'give only one of them');
  return prefixes;
}

/** Returns the card of the same node that `path` has, if any. Throws FILE_EXISTS if it has anything else. */
function earlierCard(path: string, { nodeKey }: CardContent): Card | null {
  const read = (): Card | null => {
    const card = readDraftCard(path);
    return card.nodeKey === nodeKey ? card : null;
  };
  return earlierOutput(path, read, 'a valid card of this node', 'choose another name, or move that file away');
}

function report(card: Card, file: string, output: Output): void {
  const command = `${COMMAND} genesis sign ${quoted(file)}`;
  const steps = unsignedKeys(card).map(keyName =>
    keyName === 'accountKey' ? `  ${command} --home WALLETS --wallet NAME` : `  ${command} --home SIGNER`,
  );
  const next =
    steps.length === 0
      ? `Send ${file} to the others. It has no secret.`
      : `The card is not complete. Sign it where its other keys are kept:\n${steps.join('\n')}`;
  const summary = cardSummary(card);
  output.answer({ file, ...summary }, () => `${indentedText(summary)}\n\n${next}`);
}
