import { isChecked, type SigningContext } from '../../../cli/module.ts';
import type { ProposalState } from '../../../client/api.ts';
import { reviewEngineChange } from './engine-check.ts';
import { reviewModuleChange } from './module-check.ts';
import { reviewParameterChange } from './parameter-check.ts';
import { checkQuorumConnected } from './quorum-check.ts';

/** Before a vote: says what the change means, and without --anyway refuses one that could stop the network. */
export async function reviewChange(
  context: SigningContext,
  change: ProposalState['change'],
  votes: readonly string[],
): Promise<void> {
  if (change.type === 'engine') await reviewEngineChange(context, change.engine);
  else if (change.type === 'module') await reviewModuleChange(context, change, votes);
  else if (change.type === 'parameters') await reviewParameterChange(context, change);
  else if (isChecked(context.options)) await checkQuorumConnected(context, change);
}
