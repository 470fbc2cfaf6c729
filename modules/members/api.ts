import * as v from 'valibot';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { MEMBER_PREFIX, members } from '../../ledger/system/members/member.ts';
import { NODE_ROLES, nodes } from '../../ledger/system/members/network-node.ts';
import type { Address } from '../../ledger/types/address.ts';
import { err, ok } from '../../ledger/types/errors.ts';
import { isMemberId, isPublicKey } from '../../ledger/types/ids.ts';
import {
  accountRecordObject,
  accountRecordOf,
  addressText,
  countNumber,
  entriesPage,
  extended,
  findMember,
  keyText,
  type Method,
  type ModuleApi,
  memberIdText,
  method,
  named,
  note,
  notFinalYet,
  oneOf,
  pageObject,
  pageParams,
  readVersion,
  recentHeight,
  rolesList,
  type StateReader,
  textLike,
} from '../../node/module.ts';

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

export const membersApi: ModuleApi = {
  name: 'members',
  methods: ({ state }) => [list(state), listAccounts(state), listPrefixes(state), listNodes(state)],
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
