/**
 * Recognises the transactions that end an attack. Nodes limit the load of each member as a whole, so one stolen key
 * could otherwise lock out the account that would suspend it (docs/decisions/fairness.md).
 */

import type { Role, Sender } from '../../ledger/module/operation.ts';
import { removeNode } from '../../ledger/system/members/remove-node.ts';
import { updateAccount } from '../../ledger/system/members/update-account.ts';
import { updateMember } from '../../ledger/system/members/update-member.ts';
import { propose } from '../../ledger/system/validators/propose.ts';
import { proposeParameters } from '../../ledger/system/validators/propose-parameters.ts';
import { proposeReplacement } from '../../ledger/system/validators/propose-replacement.ts';
import { proposeUnchecked } from '../../ledger/system/validators/propose-unchecked.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import type { TransactionBody } from '../../ledger/types/transaction.ts';

const URGENT_KINDS: Partial<Record<Role, readonly string[]>> = {
  administer: [updateAccount.kind, removeNode.kind, updateMember.kind],
  manage: [updateAccount.kind, removeNode.kind],
  validate: [propose.kind, proposeParameters.kind, proposeReplacement.kind, proposeUnchecked.kind, vote.kind],
};

/** Whether a transaction is a single operation that can take rights away, by a sender with the role for it. */
export function isUrgent({ roles }: Sender, transaction: Pick<TransactionBody, 'operations'>): boolean {
  // The roles come first, because the operations may have to be decoded.
  if (!roles.some(role => role in URGENT_KINDS)) return false;
  const { operations } = transaction;
  return operations.length === 1 && roles.some(role => URGENT_KINDS[role]?.includes(operations[0]!.kind));
}
