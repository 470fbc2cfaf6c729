/** Reads calls and their outcomes back from transactions and receipts. */
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { hexOf } from '../rules/addresses.ts';
import { type Call, call, callWithValue } from '../rules/call.ts';
import { type RecordedRun, runIn } from '../rules/events.ts';
import { argumentsIn, ERROR_SELECTOR, errorOutput } from '../rules/native/abi.ts';
import { type Hex, NO_WORK_LEFT } from '../rules/port.ts';

/** What an operation of a valid transaction calls; null if it is no call. */
export function callIn({ kind, payload }: Operation): Call | null {
  if (kind === call.kind) return { ...decodeTrusted(call.schema, payload), value: 0n };
  return kind === callWithValue.kind ? decodeTrusted(callWithValue.schema, payload) : null;
}

/** Each call of a transaction by itself, in the order of its operations. */
export function runsIn(events: readonly LedgerEvent[]): RecordedRun[] {
  const starts = events.flatMap(({ kind }, at) => (kind === 'evm.executed' ? [at] : []));
  return starts.map((start, at) => runIn(events.slice(start, starts[at + 1]))!);
}

/** What a failed run has reverted with, or else its reason as an `Error(string)`, which version 6 does not record. */
export function failureOutputOf({ outcome, output }: Pick<RecordedRun, 'outcome' | 'output'>): Hex {
  if (outcome === 'reverted' || output !== '0x') return output;
  return hexOf(errorOutput(outcome === 'halted' ? 'out of gas, or an invalid instruction' : NO_WORK_LEFT));
}

/** The text of an `Error(string)`; null for any other bytes. */
export function revertReasonOf(output: Bytes): string | null {
  try {
    return hexOf(output.subarray(0, 4)) === ERROR_SELECTOR ? argumentsIn(output.subarray(4)).text(0) : null;
  } catch {
    return null;
  }
}

/** The API's message for a halt. That for a revert has nothing after its reason. */
export const haltMessage = (reason: string): string => `execution reverted: ${reason} (halted)`;
