import { type ModuleCli, matching } from '../../../cli/module.ts';
import type { ReceiptEvent } from '../../../client/api.ts';
import { holdings, isTokenId, tokens } from '../../../ledger/system/tokens/token.ts';
import { isAddress } from '../../../ledger/types/address.ts';

/** Operations that only an admin of the token may do; no role permits them. */
const ADMIN_OPERATIONS: readonly string[] = ['setAdmins', 'setMembers', 'mint', 'forceTransfer', 'freeze', 'unfreeze'];
const ADMIN_HINT = 'only an admin of the token may: see quorate token show';

export const tokensCli: ModuleCli = {
  name: 'tokens',
  commands: [
    { word: 'wallet', after: 'wallet proof', load: async () => (await import('./send.ts')).registerWalletSend },
    { word: 'token', after: 'wallet', load: async () => (await import('./token.ts')).registerToken },
  ],
  hints: {
    INSUFFICIENT_BALANCE: 'send no more than the balance',
    ACCOUNT_FROZEN: 'an admin of the token can unfreeze the account',
    MAY_NOT_HOLD: 'see quorate token show; an admin of the token can add a member with quorate token set-members',
    UNKNOWN_TOKEN: 'see quorate token list: upper and lower case differ',
    TOKEN_EXISTS: 'choose another symbol: see quorate token list',
    SUPPLY_TOO_LARGE: 'mint less: a supply is below 2^128 base units',
    ACCOUNT_NOT_FROZEN: 'there is nothing to do: the account can send and receive the token',
    ...Object.fromEntries(ADMIN_OPERATIONS.map(name => [`tokens.${name} NOT_AUTHORISED`, ADMIN_HINT])),
  },
  reasons: { INSUFFICIENT_BALANCE: async ({ concerns }) => `the account has ${concerns}` },
  eventText,
  provable: [
    {
      entry: holdings,
      parts: { token: matching(isTokenId), account: matching(isAddress) },
      command: 'quorate wallet proof',
    },
    { entry: tokens, parts: { token: matching(isTokenId) }, command: 'quorate token proof' },
  ],
};

function eventText({ kind, attributes }: ReceiptEvent, sign: number): string | undefined {
  const { amount, from, to, reason } = attributes;
  const other = sign < 0 ? `to ${to}` : `from ${from}`;
  const texts: Readonly<Record<string, string>> =
    sign === 0
      ? {
          'tokens.transferred': from === to ? `${amount} to itself` : `${amount} from ${from} to ${to}`,
          'tokens.transferForced': `${amount} by forced transfer from ${from} to ${to}: ${reason}`,
        }
      : {
          'tokens.transferred': other,
          'tokens.transferForced': `by forced transfer ${other}: ${reason}`,
          'tokens.minted': 'issued',
          'tokens.burnt': 'burnt',
        };
  return texts[kind];
}
