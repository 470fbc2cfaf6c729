import { printable, type SigningContext } from '../../../cli/module.ts';
import type { ParameterChange } from '../../../ledger/system/validators/parameter-change.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { valueText } from '../client/parameter-texts.ts';

/** Shows a voter each value beside the one in force. */
export async function reviewParameterChange(
  { rpc, output }: SigningContext,
  { values, from }: ParameterChange,
): Promise<void> {
  const { height, parameters } = unwrap(await rpc.call('validator_getParameters', {}));
  const when = from > height + 1 ? `from height ${from}` : 'from the block after the deciding vote';
  for (const { name, value } of values) {
    const now = parameters.find(parameter => parameter.name === name);
    if (now === undefined || now.range === null || now.value === value) continue;
    output.note(printable(`${name}: ${valueText(now.value)} → ${valueText(value)}, ${when}`));
    if (name === 'limits.offlineWindowMs' && value > now.value) output.warn(`${name} can never be lowered again`);
  }
}
