import type { ProposalState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';

type NewValidator = Extract<ProposalState['change'], { readonly type: 'add' }>;

/**
 * Throws OTHER_VALIDATOR_KEY if the member of a new validator runs a node, but with another key that has no vote yet.
 * Nobody may hold the proposed key, for example because it is mistyped. Its votes would then be missing until it is
 * voted out again.
 */
export async function checkKeyInUse(rpc: Rpc, { key, member }: NewValidator): Promise<void> {
  const [self, peers, validators] = await Promise.all([
    rpc.call('node_getInfo', {}).then(unwrap),
    everyItem(rpc, 'node_getPeers', {}).then(unwrap),
    everyItem(rpc, 'validator_list', {}).then(unwrap),
  ]);
  const hasVote = (validatorKey: string) => validators.some(validator => validator.key === validatorKey);
  const waiting = [self, ...peers].filter(peer => peer.validatorKey !== null && !hasVote(peer.validatorKey));
  if (waiting.length === 0 || waiting.some(peer => peer.validatorKey === key)) return;
  const nodes = unwrap(await everyItem(rpc, 'member_listNodes', {})).filter(node => node.member === member);
  const other = waiting.find(({ nodeKey }) => nodes.some(node => node.nodeKey === nodeKey));
  if (!other) return;
  throw new FaultError({
    code: 'OTHER_VALIDATOR_KEY',
    message: `the node of ${member} has another validator key than ${key}: ${other.validatorKey}`,
    hint:
      'compare it with what quorate node create printed there, and use that key; ' +
      `if ${member} will run another node with the first one, give --anyway`,
  });
}
