/** The options that the commands and the gateway share. */
import { Option } from 'commander';
import { usageError } from '../../../cli/module.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { EVENTS_FLAGGED } from '../../../ledger/rules-version.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';

export const onConflictOption = (): Option =>
  new Option('--on-conflict <action>', 'for a valid event that contradicts the ledger: flag records it as your claim')
    .choices(['refuse', 'flag'])
    .default('refuse');

export const contextOption = (): Option =>
  new Option(
    '--context <url=file>',
    'a local copy of a JSON-LD context that documents name; can be repeated',
  ).argParser((value: string, earlier: readonly string[] = []) => [...earlier, value]);

export const attributesOption = (): Option =>
  new Option(
    '--attributes <names>',
    "attributes of master data to publish besides the standard's: columns or URIs, comma-separated",
  ).argParser(text => text.split(',').map(name => name.trim()));

export function fieldNames(text: string): readonly string[] {
  const names = text.split(',').map(name => name.trim());
  if (names.includes(''))
    throw usageError('a name is empty', 'write names of fields, such as shop:price,shop:contract');
  return names;
}

/** Throws UNKNOWN_OPERATION if the rules of the network cannot flag events. */
export const checkCanFlag = (rpc: Rpc): Promise<void> => checkRulesVersion(rpc, EVENTS_FLAGGED, '--on-conflict flag');

export async function checkRulesVersion(rpc: Rpc, needed: number, what: string): Promise<void> {
  const { rulesVersion } = unwrap(await rpc.call('chain_getStatus', {}));
  if (rulesVersion < needed)
    throw new FaultError({
      code: 'UNKNOWN_OPERATION',
      message: `${what} needs version ${needed} of the rules, and the network has ${rulesVersion}`,
      hint: 'the validators have to vote for the new rules: see docs/operations.md, "New rules"',
    });
}
