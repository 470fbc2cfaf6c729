import { ledgerModule } from '../../module/module.ts';
import { accountIndex, accounts, formerKeys } from './account.ts';
import { addAccount } from './add-account.ts';
import { addMember } from './add-member.ts';
import { addNode } from './add-node.ts';
import { addPrefix } from './add-prefix.ts';
import { formerAccounts, founding, unconfirmed } from './confirmation.ts';
import { moves } from './consent.ts';
import { delegate } from './delegate.ts';
import { administratorCount, members as membersEntries, voterCount } from './member.ts';
import { moveAccount } from './move-account.ts';
import { nodes } from './network-node.ts';
import { delegations, prefixIndex, prefixTrie } from './prefixes.ts';
import { removeNode } from './remove-node.ts';
import { removePrefix } from './remove-prefix.ts';
import { rotateKeys } from './rotate-keys.ts';
import { latestManager } from './stepping-down.ts';
import { updateAccount } from './update-account.ts';
import { updateMember } from './update-member.ts';

/** Organisations with their accounts, GS1 prefixes and nodes. */
export const members = ledgerModule({
  name: 'members',
  uses: ['validators', 'staking'],
  operations: [
    addMember,
    updateMember,
    addAccount,
    updateAccount,
    moveAccount,
    rotateKeys,
    addPrefix,
    removePrefix,
    delegate,
    addNode,
    removeNode,
  ],
  state: {
    'members/member/<member>': {
      entry: membersEntries,
      text:
        'A member. It counts its accounts with `submit` and `administer` that are not suspended, its nodes, and ' +
        'those of them with the role `validator`.',
    },
    'members/voters/<member>': {
      entry: voterCount,
      text: 'How many accounts of the member have `submit` and `validate` and are not suspended. Absent if none.',
    },
    'members/administrators': { entry: administratorCount, text: 'How many accounts can administer the network.' },
    'members/moves/<address>': {
      entry: moves,
      text: 'How often the account has moved from one member to another. Absent if never.',
    },
    'members/account/<address>': { entry: accounts, text: 'An account, with its current keys.' },
    'members/formerKey/<address>/<public key>': {
      entry: formerKeys,
      text: 'Since version 6: `members.rotateKeys` sets it for each key that the account had, if its threshold was 1.',
    },
    'members/manager/<member>': {
      entry: latestManager,
      text: 'Since version 8: the account that was last given the roles of a manager. It may have lost them.',
    },
    'members/accounts/<member>/<address>': { entry: accountIndex, text: 'Index of the accounts of a member.' },
    'members/prefix/<digits>': {
      entry: prefixTrie,
      text:
        'An entry for each registered prefix, and for each of its beginnings of four digits or more. `longer` ' +
        'counts the longer registered prefixes that begin with these digits.',
    },
    'members/prefixes/<member>/<digits>': { entry: prefixIndex, text: 'Index of the prefixes of a member.' },
    'members/delegation/<digits>/<member>': {
      entry: delegations,
      text: 'A delegation to the member. It holds while `owner` owns the prefix.',
    },
    'members/node/<public key>': { entry: nodes, text: 'A node that may connect.' },
    'members/unconfirmed/<address or public key>': {
      entry: unconfirmed,
      text:
        'Since version 7: an account or a node that its member has not confirmed. It has the member that has ' +
        'registered it; or its own, if that has suspended it or taken `submit` from it.',
    },
    'members/formerAccount/<member>/<address>': {
      entry: formerAccounts,
      text: 'Since version 7: the account was a confirmed one of the member, and was then moved or lost that confirmation.',
    },
    'members/founding/<member>': {
      entry: founding,
      text: 'Since version 7: the member has never had a manager, and has never been in a collection.',
    },
  },
  events: {
    'members.accountAdded': { account: 'address', member: 'member', roles: 'text' },
    'members.accountMoved': { account: 'address', from: 'member', member: 'member', roles: 'text' },
    'members.accountUpdated': { account: 'address', roles: 'text', suspended: 'text' },
    'members.delegated': { member: 'member', digits: 'text', to: 'member', until: 'time' },
    'members.keysRotated': { account: 'address', threshold: 'number', keys: 'number' },
    'members.memberAdded': { member: 'member', name: 'text', roles: 'text' },
    'members.memberUpdated': { member: 'member', name: 'text', roles: 'text' },
    'members.nodeAdded': { key: 'publicKey', name: 'text', member: 'member', role: 'text' },
    'members.nodeRemoved': { key: 'publicKey', name: 'text', member: 'member' },
    'members.prefixAdded': { member: 'member', digits: 'text' },
    'members.prefixRemoved': { member: 'member', digits: 'text' },
  },
  refusals: {
    UNKNOWN_MEMBER: { text: 'there is no such member', concerns: 'the member that the payload names' },
    MEMBER_EXISTS: { text: 'a member with that id already exists', concerns: 'the member that the payload names' },
    UNKNOWN_ACCOUNT: {
      text: 'the account is not registered',
      concerns: 'the address of the account; the first if there are several',
    },
    ACCOUNT_EXISTS: {
      text:
        'the account is already registered: if another member has it, it can be moved by its keys or an ' +
        'administrator',
      concerns: 'the address of the account; the first if there are several',
    },
    UNKNOWN_NODE: { text: 'there is no such node', concerns: "the node's key" },
    NODE_EXISTS: {
      text: 'the node is already registered: if for another member, an administrator can remove it there',
      concerns: "the node's key",
    },
    NODE_NEEDED: {
      text: 'each validator needs a node of its member to connect with, and blocks may need its vote',
      concerns: "the node's or validator's key",
    },
    KEY_OF_NODE: {
      text: 'that key identifies a node, and cannot be used to vote',
      concerns: "the node's or validator's key",
    },
    KEY_OF_VALIDATOR: {
      text: 'that key is for the votes of a validator, and cannot identify a node',
      concerns: "the node's or validator's key",
    },
    LAST_MANAGER: {
      text: 'a member that has a validator must keep a manager: let another manager of it send this',
      concerns: 'the member',
    },
    MEMBER_HAS_VALIDATOR: {
      text: 'while a member has a validator, it keeps its vote, and nobody else decides who speaks for it',
      concerns: 'the member that has a validator',
    },
    NO_CONSENT: {
      text: 'the keys of the account have not consented to this move, or their consent has expired',
      concerns: 'the address of the account; the first if there are several',
    },
    VOTE_NEEDED: {
      text: 'only a vote of the validators can appoint an administrator',
      concerns: 'the member of the account, as it is or would be',
    },
    MEMBER_LACKS_ROLE: {
      text: 'the member lacks the required role, or, for a validator, none of its accounts has it',
      concerns:
        'the roles in the payload that the member lacks, in their order, separated by spaces; `validate` if it ' +
        'would have a validator',
    },
    TOO_MANY_NODES: {
      text: 'the member has the maximum number of nodes',
      concerns: 'the member that the payload names',
    },
    LAST_ADMINISTRATOR: {
      text: 'the network would have no administrator left',
      concerns:
        'the member in `members.updateMember`, the address in `members.updateAccount`, `members.moveAccount` and a ' +
        'change',
    },
    UNKNOWN_PREFIX: { text: 'the prefix is not registered', concerns: 'the digits in the payload' },
    PREFIX_OVERLAP: {
      text: 'the prefix overlaps with a registered one',
      concerns:
        'the registered prefix that the digits begin with; else the digits themselves, if a registered prefix ' +
        'begins with them',
    },
    ALREADY_OWNER: { text: 'that member already has the prefix', concerns: 'the member that the payload names' },
  },
});
