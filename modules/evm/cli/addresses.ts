/** Reads addresses of the EVM, which people can also give as a wallet, an account, a token or `ledger`. */
import { type Context, readAccountNames, type SigningContext, usageError } from '../../../cli/module.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { evmAddressOf } from '../../../ledger/system/members/alias.ts';
import { isTokenId } from '../../../ledger/system/tokens/token.ts';
import { type Address, isAddress } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import type { ReadAddress } from '../abi/arguments.ts';
import { keylessAccountOf, LEDGER_ADDRESS, tokenAddressOf } from '../rules/addresses.ts';
import { link } from '../rules/link.ts';
import type { Hex } from '../rules/port.ts';

/** Without `home`, no wallet is known by its name. */
export type AddressBook = Pick<Context, 'rpc'> & Partial<Pick<Context, 'home'> & Pick<SigningContext, 'chainInfo'>>;

/**
 * Returns what `use` makes of the addresses that it reads, and the accounts among those, which may not be linked yet.
 * A symbol must be that of a token: a mistyped wallet would otherwise get an address that nobody has.
 */
export async function withAddresses<T>(
  { home, rpc, chainInfo }: AddressBook,
  use: (read: ReadAddress) => T,
): Promise<readonly [T, Address[]]> {
  const { hasRightChecksum } = await import('./abi.ts');
  const accounts = new Set<Address>();
  const tokens = new Set<string>();
  const names = home === undefined ? [] : readAccountNames(home);
  const wallets = new Map(Array.from(names, ([address, name]) => [name, address as Address]));
  const forms = `give 0x and 40 hex digits, or ${home === undefined ? '' : 'a wallet, '}an account or a token`;
  const value = use(text => {
    if (/^0x[\da-fA-F]{40}$/.test(text)) {
      if (hasRightChecksum(text)) return text.toLowerCase() as Hex;
      throw usageError(`the checksum of ${text} is wrong`, 'copy the address again');
    }
    const account = isAddress(text) ? text : wallets.get(text);
    if (account && account !== keylessAccountOf(evmAddressOf(account))) accounts.add(account);
    if (account) return evmAddressOf(account);
    if (text === 'ledger') return LEDGER_ADDRESS;
    if (isTokenId(text)) {
      tokens.add(text);
      return tokenAddressOf(text);
    }
    // Do not repeat what may be a private key.
    throw usageError(`${/^(0x)?[\da-f]{64}$/i.test(text) ? 'a text of 64 hex digits' : text} is not an address`, forms);
  });
  for (const token of tokens)
    await (chainInfo?.decimalsOf(token) ?? rpc.call('token_get', { token }).then(unwrap)).catch(error => {
      if (!(error instanceof FaultError) || !['NOT_FOUND', 'UNKNOWN_TOKEN'].includes(error.code)) throw error;
      throw usageError(
        `there is no ${home === undefined ? '' : 'wallet or '}token ${token}`,
        didYouMean(token, wallets.keys(), forms),
      );
    });
  return [value, [...accounts]];
}

export const readAddress = (context: AddressBook, text: string): Promise<readonly [Hex, Address[]]> =>
  withAddresses(context, read => read(text));

export const linking = (accounts: readonly Address[]): Operation[] =>
  accounts.map(account => operationOf(link, { account }));
