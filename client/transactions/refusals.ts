/** Explains to people what the ledger refused. */

import { isOfInstalledModule, moduleNameOf } from '../../ledger/module/installed.ts';
import { COMMON_REFUSALS, INSTALLED_REFUSALS } from '../../ledger/module/module.ts';
import type { Address } from '../../ledger/types/address.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import type { Receipt } from '../api.ts';
import { REFUSAL_TEXTS } from '../declared.ts';
import type { AskNode } from '../module-tables.ts';
import { declarationsAt } from '../reading/declarations.ts';
import { subjectOf } from './transaction.ts';

/** Codes with which a transaction is not admitted at all. */
const OF_ADMISSION: ReadonlyMap<string, string> = new Map([
  ['UNKNOWN_SENDER', 'no member has registered this account, so it can receive but not send'],
  ['OVER_BUDGET', 'the member has used up its budget of bytes for the day'],
  ['WRONG_KEYS', 'the account needs the signatures of other keys'],
]);

/** Whether an installed module has chosen the code. Then it has nothing to do with the same code of a built-in one. */
export const isOwnRefusal = (code: string, kind = ''): boolean =>
  isOfInstalledModule(kind) && !Object.hasOwn(COMMON_REFUSALS, code) && !Object.hasOwn(INSTALLED_REFUSALS, code);

/** A sentence for people about a refusal code, such as the `code` of a receipt. `kind` is that of the operation. */
export function refusalText(code: string, kind = ''): string {
  if (isOwnRefusal(code, kind)) return `quorate module show ${moduleNameOf(kind)} explains the code ${code}`;
  return REFUSAL_TEXTS.get(code) ?? OF_ADMISSION.get(code) ?? 'see docs/reference/modules/ for this code';
}

/** Like {@link refusalText}, with the sentence that an installed module has declared at that height, if a node tells. */
export async function fetchRefusalText(
  call: AskNode,
  { code, height }: { readonly code: string; readonly height: number | null },
  kind = '',
): Promise<string> {
  const declared = isOwnRefusal(code, kind) ? await declarationsAt(call, moduleNameOf(kind), height) : null;
  return declared?.refusals[code] || refusalText(code, kind);
}

/** The refusal of a transaction as a fault. `operations` are those of the transaction, which `sender` has signed. */
export function refusalFault(
  receipt: Receipt,
  operations: readonly Operation[],
  sender: Address,
  text: string = refusalText(receipt.code, operations[receipt.operation]?.kind),
): Fault {
  const { code, concerns, operation } = receipt;
  const refused = operations[operation];
  const subject = refused && subjectOf(refused, operations);
  const what = subject ? `${refused.kind} of ${subject}` : refused?.kind;
  const about = concerns === '' ? '' : ` (${concerns})`;
  return {
    code,
    message: `the ledger refused ${what} by ${sender}: ${text}${about}`,
    hint: 'the transaction changed nothing: correct the cause, then send a new one',
    data: { receipt },
  };
}
