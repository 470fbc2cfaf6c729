/** Puts a check before the intake, for the few transactions that need it. */

import type { Bytes } from '../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../ledger/types/codec.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import { transaction } from '../../ledger/types/transaction.ts';
import type { CallerId } from '../../server/scheduling/caller.ts';
import type { ReceiptGuard } from '../intake/receipt-guard.ts';
import type { Submitter } from '../rpc/ports.ts';

type Submit = Submitter['submit'];
type Check = (bytes: Bytes, caller: CallerId) => Promise<Fault | null>;

/** Checks those whose bytes match one of `kinds`, in order, with one check of `createCheck` for each submission. */
export function guardSubmissions(submit: Submit, kinds: () => readonly RegExp[], createCheck: () => Check): Submit {
  return async (transactions, caller) => {
    const patterns = kinds();
    function matches(bytes: Bytes): boolean {
      const text = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1');
      return patterns.some(pattern => pattern.test(text));
    }
    if (patterns.length === 0 || !transactions.some(matches)) return submit(transactions, caller);
    const check = createCheck();
    const refusals: (Fault | null)[] = [];
    for (const bytes of transactions) refusals.push(matches(bytes) ? await check(bytes, caller) : null);
    const others = transactions.filter((_, i) => refusals[i] === null);
    const admissions = (others.length === 0 ? [] : await submit(others, caller)).values();
    return refusals.map(refusal => (refusal === null ? admissions.next().value! : { type: 'refused', fault: refusal }));
  };
}

/** Whatever else is wrong with a transaction is for the intake to say. */
export function guardReceipts(
  { submit, simulate }: Pick<Submitter, 'submit' | 'simulate'>,
  guards: () => readonly ReceiptGuard[],
): Submit {
  const check: Check = async (bytes, caller) => {
    const receipt = await simulate(bytes, caller);
    if (!receipt.ok) return null;
    const { body } = decodeTrusted(transaction, bytes);
    const active = guards().filter(guard => guard.kinds() !== null);
    const refusals = await Promise.all(active.map(guard => guard.refusalOf(receipt.value, body)));
    return refusals.find(refusal => refusal !== null) ?? null;
  };
  const kinds = (): RegExp[] => guards().flatMap(guard => guard.kinds() ?? []);
  return guardSubmissions(submit, kinds, () => check);
}
