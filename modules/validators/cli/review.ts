import { isChecked, type SigningContext } from '../../../cli/module.ts';
import { reviewEngineChange } from './engine-check.ts';
import { installationsOf, installationsText } from './installations.ts';
import { checkKeyInUse } from './key-check.ts';
import { reviewParameterChange } from './parameters.ts';
import { type Proposed, reviewReadiness } from './readiness.ts';

export const ANYWAY_OPTION = ['--anyway', 'continue even if the change looks like a mistake'] as const;

export const uncheckedText = ({ change }: Proposed): string =>
  change.type === 'module'
    ? 'it is proposed with --anyway: nobody tries this version on the stored values, which can be lost'
    : 'it is proposed with --anyway: the network can stand still until the new key is in use';

/** Before a vote: says what the change means, and without --anyway refuses what looks like a mistake. */
export async function reviewChange(context: SigningContext, proposed: Proposed): Promise<void> {
  const { rpc, output, options } = context;
  const { change } = proposed;
  if (change.type === 'engine') await reviewEngineChange(context, change.engine);
  if (change.type === 'parameters') await reviewParameterChange(context, change);
  if (change.type === 'add' && isChecked(options)) await checkKeyInUse(rpc, change);
  if (change.type === 'module') {
    const installations = installationsText(await installationsOf(rpc, change.hash));
    output.note(`the module ${change.name} with the hash ${change.hash}\n${installations}`);
  }
  if (proposed.isUnchecked) output.warn(uncheckedText(proposed));
  await reviewReadiness(context, proposed);
}
