/** Explains to people what the ledger refused. */

import type { Address } from '../../ledger/types/address.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { Receipt } from '../api.ts';
import { REFUSAL_TEXTS } from './refusal-texts.ts';
import { subjectOf } from './transaction.ts';

/** Codes with which a transaction is not admitted at all. */
const OF_ADMISSION: ReadonlyMap<string, string> = new Map([
  ['UNKNOWN_SENDER', 'no member has registered this account, so it can receive but not send'],
  ['OVER_BUDGET', 'the member has used up its budget of bytes for the day'],
  ['WRONG_KEYS', 'the account needs the signatures of other keys'],
]);

/** A sentence for people about a refusal code, such as the `code` of a receipt. */
export const refusalText = (code: string): string =>
  REFUSAL_TEXTS.get(code) ?? OF_ADMISSION.get(code) ?? 'see docs/reference/modules/ for this code';

/** The refusal of a transaction as a fault. `operations` are those of the transaction, which `sender` has signed. */
export function refusalFault(receipt: Receipt, operations: readonly Operation[], sender: Address): Fault {
  const { code, concerns, operation } = receipt;
  const refused = operations[operation];
  const subject = refused && subjectOf(refused, operations);
  const what = subject ? `${refused.kind} of ${subject}` : refused?.kind;
  const about = concerns === '' ? '' : ` (${concerns})`;
  return {
    code,
    message: `the ledger refused ${what} by ${sender}: ${refusalText(code)}${about}`,
    hint: 'the transaction changed nothing: correct the cause, then send a new one',
    data: { receipt },
  };
}
