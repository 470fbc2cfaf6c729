/** Puts a check before the intake, for the few transactions that need it. */

import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Submitter } from '../rpc/ports.ts';
import type { CallerId } from '../scheduling/caller.ts';

type Submit = Submitter['submit'];
type Check = (bytes: Bytes, caller: CallerId) => Promise<Fault | null>;

/** Checks those whose bytes match `kind`, in order, with one check of `createCheck` for each submission. */
export function guardSubmissions(submit: Submit, kind: RegExp, createCheck: () => Check): Submit {
  const matches = (bytes: Bytes): boolean =>
    kind.test(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length).toString('latin1'));

  const submitChecked: Submit = async (transactions, caller) => {
    const check = createCheck();
    const refusals: (Fault | null)[] = [];
    for (const bytes of transactions) refusals.push(matches(bytes) ? await check(bytes, caller) : null);
    const others = transactions.filter((_, i) => refusals[i] === null);
    const admissions = (others.length === 0 ? [] : await submit(others, caller)).values();
    return refusals.map(refusal => (refusal === null ? admissions.next().value! : { type: 'refused', fault: refusal }));
  };

  return (transactions, caller) => (transactions.some(matches) ? submitChecked : submit)(transactions, caller);
}
