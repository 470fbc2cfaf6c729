/**
 * Moves an account to another member with the consent of its keys: `wallet consent` signs it, and `members
 * move-account` submits it.
 */
import type { Command } from 'commander';
import {
  chainInfoFromNode,
  contextOf,
  isWithoutNode,
  openWallet,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  parseMemberId,
  printable,
  readWallets,
  type SendOptions,
  type SigningContext,
  usageError,
} from '../../../cli/module.ts';
import { consentText, parseConsent, signConsent } from '../../../client/wallet/consent.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { Consent } from '../../../ledger/system/members/consent.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';

/** Long enough to send the consent to a manager of the member, short enough that a forgotten one soon expires. */
const CONSENT_VALID_MS = 7 * 24 * 60 * 60 * 1000;

export function registerWalletConsent(wallet: Command): void {
  wallet
    .command('consent <name> <member>')
    .description('consent to moving an account to another member, whose manager then runs members move-account')
    .option(...PASSPHRASE_OPTION)
    .addHelpText('after', '\nExample:\n  quorate wallet consent carol org1')
    .action(async (name: string, member: string, options: PassphraseOptions, command: Command) => {
      const { home, rpc, output } = contextOf(command);
      const to = parseMemberId(member);
      const chainInfo = await chainInfoFromNode(rpc);
      const { address, key } = await openWallet(home, name, options);
      const { member: from, moves } = unwrap(await rpc.call('account_get', { address }));
      if (from === null)
        throw usageError(
          `${address} is not registered yet`,
          'a manager of its member can register it: quorate members add-account',
        );
      const until = chainInfo.now() + CONSENT_VALID_MS;
      const consent = consentText(signConsent(key, chainInfo.chainId, { account: address, to, moves, until }));
      const untilText = new Date(until).toISOString();
      output.note(printable(`${address} may be moved from ${from} to ${to} until ${untilText}`));
      output.answer({ account: address, from, to, until: untilText, consent }, () => consent);
    });
}

/**
 * Returns the consents for moving an account, sorted by key: those given with --consent, or else signed with the
 * account's wallets in `home`, if these hold enough of its keys.
 */
export async function consentsTo(
  move: { readonly account: Address; readonly to: MemberId },
  { options, home, chainInfo, rpc }: SigningContext<SendOptions & { readonly consent?: readonly string[] }>,
): Promise<readonly Consent[]> {
  const inOrder = (given: Consent[]) => given.sort((a, b) => compareText(a.key, b.key));
  if (options.consent !== undefined)
    return inOrder([
      ...new Map(
        options.consent.map(text => {
          const given = parseConsent(text);
          if (given === null)
            throw usageError(`${text} is not a valid consent`, 'copy the complete output of quorate wallet consent');
          return [given.key, given];
        }),
      ).values(),
    ]);
  if (isWithoutNode(options)) return [];
  const { member, threshold, keys, moves } = unwrap(await rpc.call('account_get', { address: move.account }));
  const ownWallets = readWallets(home)
    .wallets.filter(wallet => wallet.address === move.account && keys.includes(publicKeyText(wallet.publicKey)))
    .slice(0, threshold);
  if (member === null || ownWallets.length < threshold) return [];
  const terms = { ...move, moves, until: chainInfo.now() + CONSENT_VALID_MS };
  const given: Consent[] = [];
  // Open the wallets one after the other, because each may ask for its passphrase.
  for (const { name } of ownWallets)
    given.push(signConsent((await openWallet(home, name, options)).key, chainInfo.chainId, terms));
  return inOrder(given);
}
