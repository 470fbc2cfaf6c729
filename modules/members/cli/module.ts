import { type ModuleCli, matching } from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { members } from '../../../ledger/system/members/member.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { isMemberId } from '../../../ledger/types/ids.ts';

export const membersCli: ModuleCli = {
  name: 'members',
  commands: [
    { word: 'wallet', after: 'wallet verify', load: async () => (await import('./consent.ts')).registerWalletConsent },
    {
      word: 'validators',
      after: 'validators propose add',
      load: async () => (await import('./cards.ts')).registerProposeCard,
    },
    { word: 'members', after: 'validators', load: async () => (await import('./members.ts')).registerMembers },
  ],
  hints: {
    UNKNOWN_MEMBER: 'see quorate members list',
    MEMBER_EXISTS:
      'if quorate members accounts lists the right key for it, it is admitted already; otherwise it needs another id',
    UNKNOWN_ACCOUNT: 'see quorate members accounts',
    ACCOUNT_EXISTS:
      'if quorate members accounts does not list it, another member has it: ' +
      'quorate members move-account moves it, with the consent of its keys',
    NODE_EXISTS:
      'quorate members nodes shows whose it is; ' +
      'if that is wrong, have an administrator run quorate members remove-node, and add it again',
    NODE_NEEDED:
      'each validator needs a node of its member: add that first (quorate members add-node --role validator); ' +
      'to remove the last one, first have the validator voted out (quorate validators propose remove)',
    KEY_OF_NODE: 'a node has two keys: take the one that quorate node create calls validatorKey',
    KEY_OF_VALIDATOR: 'a node has two keys: take the one that quorate node create calls nodeKey',
    MEMBER_HAS_VALIDATOR:
      'first have its validators voted out: quorate validators propose remove; until then its own managers decide ' +
      'on its accounts and nodes; an account can leave with quorate wallet consent',
    NO_CONSENT:
      'whoever holds the keys of the account runs quorate wallet consent; ' +
      'pass what that prints with --consent, one for each key that has to sign; it is valid for seven days',
    MEMBER_LACKS_ROLE:
      'an administrator first gives the member that role, with quorate members update; ' +
      'to have a validator, it needs an account with submit and validate, too',
    VOTE_NEEDED: 'have the validators vote on it: quorate validators propose administrator',
    LAST_ADMINISTRATOR: 'first have the validators appoint another one: quorate validators propose administrator',
    PREFIX_OVERLAP: 'no prefix may be registered twice, or begin with another one',
  },
  reasons: {
    async PREFIX_OVERLAP({ concerns, member, digits }, rpc) {
      if (concerns !== digits) return null;
      const own = await everyItem(rpc, 'member_listPrefixes', { member: String(member) });
      return own.ok && own.value.some(prefix => prefix === digits) ? `${member} has this prefix already` : null;
    },
  },
  provable: [
    { entry: members, parts: { member: matching(isMemberId) } },
    { entry: accounts, parts: { account: matching(isAddress) } },
  ],
};
