import { done, operation, refuse } from '../../module/operation.ts';
import { struct } from '../../types/codec.ts';
import { publicKey } from '../../types/ids.ts';
import { activeSet } from '../validators/active-set.ts';
import { dropNode, nodes } from './network-node.ts';
import { mayManage, startRepresentativeChange } from './permissions.ts';

/** Removes a node from the peer network, effective with this block. */
export const removeNode = operation({
  kind: 'members.removeNode',
  usesReserve: true,
  schema: struct({ key: publicKey }),
  refusals: [
    'UNKNOWN_NODE',
    'NOT_AUTHORISED', // neither an administrator nor a manager of its member
    'MEMBER_HAS_VALIDATOR', // the node has the role `validator`, and its member, another one, has a validator
    // its member would have fewer nodes with the role `validator` than validators in the set: blocks might not become
    // final any more, and then no node could be added either
    'NODE_NEEDED',
  ],
  overwrites: ({ key }) => `node ${key}`,
  apply(context, { key }) {
    const { state, sender } = context;
    const node = nodes.get(state, key);
    if (node === null) return refuse('UNKNOWN_NODE', key);
    if (!mayManage(sender, node.member)) return refuse('NOT_AUTHORISED', sender.address);
    if (node.role === 'validator' && !startRepresentativeChange(context, node.member))
      return refuse('MEMBER_HAS_VALIDATOR', node.member);
    const { validatorNodes } = dropNode(context, key, node);
    const validators = activeSet.get(state)!.validators.filter(validator => validator.member === node.member);
    if (validatorNodes < validators.length) return refuse('NODE_NEEDED', key);
    return done;
  },
});
