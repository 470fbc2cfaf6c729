import { type Context, done, operation, type Refusal, refuse } from '../../../ledger/module/operation.ts';
import { COORDINATION_SINCE, READERS_REFUSED } from '../../../ledger/rules-version.ts';
import { memberExists } from '../../../ledger/system/members/member.ts';
import { oneOf, struct } from '../../../ledger/types/codec.ts';
import { type Access, accessFields, createdCounts, heads, namespaceName, namespaces, PROTOCOLS } from './state.ts';
import { commit, draftOf } from './store.ts';
import { plantTree } from './tree.ts';

/** Each can take its quota on every node. */
const CREATED_MAX = 64;

function accessRefusal({ state, rulesVersion }: Context, { writers, readers }: Access): Refusal | null {
  if (rulesVersion >= READERS_REFUSED && writers !== null && readers !== null) return refuse('READING_IS_PUBLIC');
  const unknown = [...(writers ?? []), ...(readers ?? [])].find(member => !memberExists(state, member));
  return unknown === undefined ? null : refuse('UNKNOWN_MEMBER', unknown);
}

export const create = operation({
  kind: 'coordination.create',
  since: COORDINATION_SINCE,
  schema: struct({ namespace: namespaceName, protocol: oneOf(PROTOCOLS), ...accessFields }),
  refusals: ['NAMESPACE_EXISTS', 'READING_IS_PUBLIC', 'UNKNOWN_MEMBER', 'TOO_MANY_NAMESPACES'],
  subject: ({ namespace }) => namespace,
  apply(context, { namespace, protocol, writers, readers }) {
    const { state, emit } = context;
    const { member: owner } = context.sender;
    if (namespaces.get(state, namespace) !== null) return refuse('NAMESPACE_EXISTS', namespace);
    const refusal = accessRefusal(context, { writers, readers });
    if (refusal !== null) return refusal;
    const created = createdCounts.get(state, owner) ?? 0;
    if (created === CREATED_MAX) return refuse('TOO_MANY_NAMESPACES', owner);
    createdCounts.set(state, created + 1, owner);
    namespaces.set(state, { protocol, owner, writers, readers }, namespace);
    heads.set(state, { revision: 1, position: 0, compacted: 0, swept: 0, oldest: 0, bytes: 0 }, namespace);
    if (protocol === 'zookeeper') {
      const scope = { ...context, namespace, protocol };
      const draft = draftOf(scope);
      plantTree(draft, context.rulesVersion);
      commit(scope, draft);
    }
    emit('coordination.configured', { namespace, owner });
    return done;
  },
});

export const setAccess = operation({
  kind: 'coordination.setAccess',
  since: COORDINATION_SINCE,
  schema: struct({ namespace: namespaceName, ...accessFields }),
  refusals: [
    'UNKNOWN_NAMESPACE',
    'NOT_AUTHORISED', // no manager of its owner
    'READING_IS_PUBLIC',
    'UNKNOWN_MEMBER',
  ],
  subject: ({ namespace }) => namespace,
  overwrites: ({ namespace }) => `access ${namespace}`,
  apply(context, { namespace, writers, readers }) {
    const { state, sender, emit } = context;
    const found = namespaces.get(state, namespace);
    if (found === null) return refuse('UNKNOWN_NAMESPACE', namespace);
    if (found.owner !== sender.member || !sender.roles.includes('manage'))
      return refuse('NOT_AUTHORISED', sender.address);
    const refusal = accessRefusal(context, { writers, readers });
    if (refusal !== null) return refusal;
    namespaces.set(state, { ...found, writers, readers }, namespace);
    emit('coordination.configured', { namespace, owner: found.owner });
    return done;
  },
});
