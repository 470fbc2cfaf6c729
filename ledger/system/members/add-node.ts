import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { memberId, publicKey } from '../../types/ids.ts';
import { name } from '../names.ts';
import { stakes } from '../staking/stake.ts';
import { activeSet, findValidator } from '../validators/active-set.ts';
import { noteNode } from './confirmation.ts';
import { members } from './member.ts';
import { MEMBER_NODES_MAX, nodeRole, nodes, putNode } from './network-node.ts';
import { mayManage, startRepresentativeChange } from './permissions.ts';

/**
 * Allows a node to connect to the peer network. If the node runs a validator, that has another key, in the validator
 * set.
 */
export const addNode = operation({
  kind: 'members.addNode',
  usesReserve: true,
  schema: struct({ key: publicKey, name, member: memberId, role: nodeRole }),
  refusals: [
    'NOT_AUTHORISED', // neither an administrator nor a manager of that member
    'UNKNOWN_MEMBER',
    'MEMBER_HAS_VALIDATOR', // another member that has one: it would be held responsible for what the node sends
    'NODE_EXISTS',
    'KEY_OF_VALIDATOR', // in the set, or declared
    'TOO_MANY_NODES',
  ],
  overwrites: ({ key }) => `node ${key}`,
  apply(context, { key, name, member: id, role }) {
    const { state, sender, emit } = context;
    if (!mayManage(sender, id)) return refuse('NOT_AUTHORISED', sender.address);
    const member = members.get(state, id);
    if (member === null) return refuse('UNKNOWN_MEMBER', id);
    if (!startRepresentativeChange(context, id)) return refuse('MEMBER_HAS_VALIDATOR', id);
    if (nodes.get(state, key) !== null) return refuse('NODE_EXISTS', key);
    if (findValidator(activeSet.get(state)!.validators, key) !== null || stakes.get(state, key) !== null)
      return refuse('KEY_OF_VALIDATOR', key);
    if (member.nodes >= MEMBER_NODES_MAX) return refuse('TOO_MANY_NODES', id);
    putNode(state, key, { name, member: id, role }, true);
    noteNode(context, key, id);
    emit('members.nodeAdded', { key, name, member: id, role });
    return done;
  },
});
