import { Option } from 'commander';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { EVENTS_FLAGGED } from '../../../ledger/rules-version.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';

export const onConflictOption = (): Option =>
  new Option('--on-conflict <action>', 'for a valid event that contradicts the ledger: flag records it as your claim')
    .choices(['refuse', 'flag'])
    .default('refuse');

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
