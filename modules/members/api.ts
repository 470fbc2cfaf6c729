import * as v from 'valibot';
import { formatTimestamp } from '../../client/text/timestamp.ts';
import { standingOf } from '../../ledger/budget/standing.ts';
import { nextDayAt } from '../../ledger/budget/use.ts';
import { configAfter, votedIn } from '../../ledger/chain-config.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { BYTES_BUDGETED } from '../../ledger/rules-version.ts';
import { MEMBER_PREFIX, members } from '../../ledger/system/members/member.ts';
import { NODE_ROLES, nodes } from '../../ledger/system/members/network-node.ts';
import type { Address } from '../../ledger/types/address.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import { isMemberId, isPublicKey } from '../../ledger/types/ids.ts';
import {
  accountRecordObject,
  accountRecordOf,
  entriesPage,
  findMember,
  type Method,
  type ModuleApi,
  type ModulePorts,
  memberIdText,
  method,
  pageObject,
  pageParams,
  readVersion,
  recentHeight,
  rolesList,
  type StateReader,
} from '../../node/module.ts';
import { notFinalYet } from '../../server/errors.ts';
import {
  addressText,
  countNumber,
  extended,
  keyText,
  named,
  note,
  nullable,
  oneOf,
  textLike,
  timeText,
} from '../../server/schemas.ts';

const memberObject = named(
  'MemberState',
  'A member organisation.',
  v.object({
    id: memberIdText,
    name: textLike('Alta Orchard'),
    roles: rolesList,
    administrators: countNumber,
    nodes: countNumber,
    validatorNodes: note('How many of the `nodes` are registered to run a validator.', countNumber),
  }),
);

const nodeObject = named(
  'RegisteredNode',
  'A node that may connect to the network.',
  v.object({ nodeKey: keyText, name: textLike('node0'), member: memberIdText, role: oneOf(...NODE_ROLES) }),
);

const budgetObject = named(
  'MemberBudget',
  'What a member has used of its budget of bytes on this day.',
  v.object({
    member: memberIdText,
    isCounted: note('false: the network follows rules before version 7, and the use is shown as 0.', v.boolean()),
    bytesPerDay: note('null: the network has no budget.', nullable(countNumber)),
    usedBytes: note('The transaction that reaches the budget counts whole, so this can exceed it.', countNumber),
    reserveBytes: note('What its accounts have drawn from the reserve, besides `usedBytes`.', countNumber),
    isSpent: note('Whether its transactions are refused with `OVER_BUDGET`.', v.boolean()),
    resetsAt: note('When the next day begins, by the time of the ledger.', timeText),
  }),
);

export const membersApi: ModuleApi = {
  name: 'members',
  methods: ({ chain, state }) => [
    list(state),
    listAccounts(state),
    listPrefixes(state),
    listNodes(state),
    getBudget({ chain, state }),
  ],
};

function list(state: StateReader): Method {
  return method({
    name: 'member_list',
    summary: 'Lists the member organisations at a recent height, in the order of their ids.',
    params: { height: recentHeight, ...pageParams },
    result: pageObject(memberObject),
    errors: ['PRUNED', 'NOT_FINAL_YET'],
    async handler({ height, ...request }, context) {
      const { newest } = state.range();
      if (height !== undefined && height > newest) return err(notFinalYet(height, newest));
      // Members are never removed, so the newest state has the ids of all members that ever existed.
      const ids = await entriesPage(state, MEMBER_PREFIX, request, context, () => id => (isMemberId(id) ? id : null));
      if (!ids.ok) return ids;
      return readVersion(state, height, context, version => {
        const items = ids.value.items.flatMap(id => {
          const member = members.get(version, id);
          return member ? { id, ...member } : [];
        });
        return ok({ items, next: ids.value.next });
      });
    },
  });
}

function listAccounts(state: StateReader): Method {
  return method({
    name: 'member_listAccounts',
    summary: 'Lists the accounts of a member, in the order of their addresses.',
    params: { member: memberIdText, ...pageParams },
    result: pageObject(extended(accountRecordObject, { address: addressText })),
    errors: ['NOT_FOUND'],
    handler({ member, ...request }, context) {
      const known = findMember(state.newest(), member);
      if (!known.ok) return known;
      return entriesPage(state, `members/accounts/${member}/`, request, context, view => address => ({
        address,
        ...accountRecordOf(view, address as Address),
      }));
    },
  });
}

function listPrefixes(state: StateReader): Method {
  return method({
    name: 'member_listPrefixes',
    summary: 'Lists the GS1 company prefixes and individually issued GS1 keys of a member, as digits.',
    params: { member: memberIdText, ...pageParams },
    result: pageObject(textLike('4012345')),
    errors: ['NOT_FOUND'],
    handler({ member, ...request }, context) {
      const known = findMember(state.newest(), member);
      return known.ok
        ? entriesPage(state, `members/prefixes/${member}/`, request, context, () => digits => digits)
        : known;
    },
  });
}

function listNodes(state: StateReader): Method {
  return method({
    name: 'member_listNodes',
    summary: 'Lists the nodes that may connect to the network, in the order of their keys.',
    params: pageParams,
    result: pageObject(nodeObject),
    handler(request, context) {
      return entriesPage(state, 'members/node/', request, context, view => key => {
        if (!isPublicKey(key)) return null;
        const node = nodes.get(view, key);
        return node && { nodeKey: publicKeyText(key), ...node };
      });
    },
  });
}

function getBudget({ chain, state }: ModulePorts): Method {
  return method({
    name: 'member_getBudget',
    summary: 'Returns how much of its budget of bytes a member has used today.',
    params: { member: memberIdText },
    result: budgetObject,
    errors: ['NOT_FOUND'],
    handler({ member }) {
      const newest = state.newest();
      const known = findMember(newest, member);
      if (!known.ok) return known;
      const { now, rulesVersion } = chain.status();
      const config = configAfter(chain.firstConfig, { voted: votedIn(newest) });
      const standing = standingOf(newest, config, known.value, now);
      return ok({
        member,
        isCounted: rulesVersion >= BYTES_BUDGETED,
        ...standing,
        resetsAt: formatTimestamp(nextDayAt(now)),
      });
    },
  });
}
