import { entry } from '../../module/entry.ts';
import type { Context, ModuleState } from '../../module/operation.ts';
import { oneOf, struct } from '../../types/codec.ts';
import { type MemberId, memberId, type PublicKey } from '../../types/ids.ts';
import { name } from '../names.ts';
import { type Member, members, putMember } from './member.ts';

export const NODE_ROLES = ['validator', 'observer'] as const;
export type NodeRole = (typeof NODE_ROLES)[number];

/** Limits how many connections of the peer network one member can use. */
export const MEMBER_NODES_MAX = 64;

export const nodeRole = oneOf(NODE_ROLES);

/**
 * A node that may connect to the peer network. It is identified by the key that it proves to have in the transport's
 * handshake.
 */
export interface NetworkNode {
  readonly name: string;
  readonly member: MemberId;
  readonly role: NodeRole;
}

export const NODE_PREFIX = 'members/node/';

export const nodes = entry(
  struct<NetworkNode>({ name, member: memberId, role: nodeRole }),
  (key: PublicKey) => NODE_PREFIX + key,
);

/** Writes or deletes a node and updates the counts of its member, which must exist. Returns the updated member. */
export function putNode(state: ModuleState, key: PublicKey, node: NetworkNode, present: boolean): Member {
  const before = members.get(state, node.member)!;
  const more = present ? 1 : -1;
  const validatorNodes = before.validatorNodes + (node.role === 'validator' ? more : 0);
  const member = { ...before, nodes: before.nodes + more, validatorNodes };
  nodes.set(state, present ? node : null, key);
  putMember(state, node.member, member);
  return member;
}

/** Removes a node. Returns its updated member. */
export function dropNode({ state, emit }: Pick<Context, 'state' | 'emit'>, key: PublicKey, node: NetworkNode): Member {
  emit('members.nodeRemoved', { key, name: node.name, member: node.member });
  return putNode(state, key, node, false);
}
