import { wordsOf } from '../../../client/text/enum-words.ts';
import {
  accountLink,
  amount,
  described,
  type Fact,
  html,
  itemsOf,
  joined,
  type ModulePages,
  memberLinks,
  NAMED_MAX,
  nameSearcher,
  type OperationContext,
  tokenLink,
  tokenUrl,
  valuesOf,
} from '../../../explorer/module.ts';
import { token, tokens } from './tokens.ts';

interface Transfer {
  readonly token: string;
  readonly to: string;
  readonly amount: string;
}

/** The facts of a payment, as on a receipt. */
const transferFacts = (payment: Transfer, { sender, names, reference }: OperationContext): readonly Fact[] => [
  ['From', accountLink(names, sender)],
  ['To', accountLink(names, payment.to)],
  ['Amount', amount(names, payment.amount, payment.token)],
  ['Reference', reference],
];

const tokenSearcher = nameSearcher(51, async (call, hasName, text) => {
  const [exact, all] = await Promise.all([
    call('token_get', { token: text }),
    call('token_list', { limit: NAMED_MAX }),
  ]);
  const similar = itemsOf(all).filter(({ token, name }) => hasName(token, name));
  const symbols = new Set([...valuesOf([exact]), ...similar].map(({ token }) => token));
  return [...symbols].map(symbol => ({ to: tokenUrl(symbol), name: symbol, about: 'a token' }));
});

export const tokensPages: ModulePages = {
  routes: { '/tokens': tokens, '/token/:symbol': token },
  navigation: [{ rank: 40, name: 'Tokens', to: '/tokens' }],
  search: { searchers: [tokenSearcher], finds: { rank: 51, text: 'a token' } },
  operations: {
    'tokens.transfer': described<Transfer>(
      ({ token, to, amount: units }, names) =>
        html`Transfer of ${amount(names, units, token)} to ${accountLink(names, to)}`,
      { facts: transferFacts },
    ),
    'tokens.create': described<{ token: string; name: string }>(
      ({ token, name }) => html`Creation of the token ${tokenLink(token)}, ${name}`,
    ),
    'tokens.createWithTerms': described<{ token: string; name: string; terms: readonly string[] }>(
      ({ token, name, terms }) => {
        const listed = terms.length === 0 ? 'no special terms' : terms.map(wordsOf).join(', ');
        return html`Creation of the token ${tokenLink(token)}, ${name}, with ${listed}`;
      },
    ),
    'tokens.forceTransfer': described<Transfer & { from: string; reason: string }>(
      ({ token, from, to, amount: units, reason }, names) => {
        const accounts = html`from ${accountLink(names, from)} to ${accountLink(names, to)}`;
        return html`Forced transfer of ${amount(names, units, token)} ${accounts}: ${reason}`;
      },
      { isProminent: true },
    ),
    'tokens.mint': described<{ token: string; to: string; amount: string }>(
      ({ token, to, amount: units }, names) =>
        html`Issue of ${amount(names, units, token)} to ${accountLink(names, to)}`,
    ),
    'tokens.burn': described<{ token: string; amount: string }>(
      ({ token, amount: units }, names) => html`Destruction of ${amount(names, units, token)}`,
    ),
    'tokens.setAdmins': described<{ token: string; admins: readonly string[] }>(({ token, admins }, names) =>
      admins.length === 0
        ? html`${tokenLink(token)} has no admins any more`
        : html`New admins of ${tokenLink(token)}: ${joined(admins.map(admin => accountLink(names, admin)))}`,
    ),
    'tokens.setMembers': described<{ token: string; members: readonly string[] }>(({ token, members }, names) =>
      members.length === 0
        ? html`No member can receive ${tokenLink(token)} any more`
        : html`Members that can receive ${tokenLink(token)}: ${memberLinks(names, members)}`,
    ),
    'tokens.freeze': described<{ token: string; account: string }>(
      ({ token, account }, names) => html`Freeze of ${accountLink(names, account)} for ${tokenLink(token)}`,
    ),
    'tokens.unfreeze': described<{ token: string; account: string }>(
      ({ token, account }, names) => html`End of the freeze of ${accountLink(names, account)} for ${tokenLink(token)}`,
    ),
  },
};
