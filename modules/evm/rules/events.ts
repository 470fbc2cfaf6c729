/** What a run leaves in a receipt, and how to read it back. */

import type { Context } from '../../../ledger/module/operation.ts';
import { ETHEREUM_HEADERS } from '../../../ledger/rules-version.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { hexOf } from './addresses.ts';
import type { Execution } from './execution.ts';
import type { TokenLog } from './native/token.ts';
import type { Hex, Message } from './port.ts';

/** As hex, this many bytes fit into an attribute and into the `concerns` of a refusal. */
export const CHUNK_BYTES = 500;

/** The beginning of what a run has returned or reverted with. */
export const outputText = ({ output }: Execution): Hex => hexOf(output.subarray(0, CHUNK_BYTES));

export function emitExecution({ emit, rulesVersion }: Context, hash: Hex, { from, to }: Message, run: Execution): void {
  const { outcome, created, payments = [] } = run;
  const logs: readonly TokenLog[] = run.logs;
  const output = created === null ? outputText(run) : '0x';
  emit('evm.executed', {
    hash,
    from,
    to: to ?? '',
    created: created ?? '',
    outcome,
    gasUsed: String(run.gasUsed),
    output,
  });
  for (const { address, topics, data, events = [] } of logs) {
    emit('evm.logged', { address, topics: topics.join(' '), data: hexOf(data.subarray(0, CHUNK_BYTES)) });
    for (let at = CHUNK_BYTES; at < data.length; at += CHUNK_BYTES)
      emit('evm.continued', { data: hexOf(data.subarray(at, at + CHUNK_BYTES)) });
    for (const { kind, attributes } of events) emit(kind, attributes);
  }
  // It tells the payments that have a log from those that follow.
  if (rulesVersion >= ETHEREUM_HEADERS && logs.some(log => log.events?.length)) emit('evm.returned', {});
  for (const { kind, attributes } of payments) emit(kind, attributes);
}

export interface RecordedLog {
  readonly address: Hex;
  readonly topics: readonly Hex[];
  data: Hex;
}

/** A transaction of the ledger as Ethereum's tools see it. Several calls in one appear as the first, with all logs. */
export interface RecordedRun {
  readonly hash: Hex;
  readonly from: Hex;
  readonly to: Hex | null;
  readonly created: Hex | null;
  readonly outcome: Execution['outcome'];
  readonly output: Hex;
  gasUsed: number;
  readonly logs: RecordedLog[];
}

/** null if the transaction has run no contract. */
export function runIn(events: readonly LedgerEvent[]): RecordedRun | null {
  let run = null as RecordedRun | null;
  for (const { kind, attributes } of events) {
    const { hash, from, to, created, outcome, gasUsed, output, address, topics, data } = attributes;
    if (kind === 'evm.executed') {
      run ??= {
        hash,
        from,
        to: to || null,
        created: created || null,
        outcome,
        output,
        gasUsed: 0,
        logs: [],
      } as RecordedRun;
      run.gasUsed += Number(gasUsed);
    } else if (kind === 'evm.logged')
      run!.logs.push({ address, topics: topics === '' ? [] : topics!.split(' '), data } as RecordedLog);
    else if (kind === 'evm.continued') run!.logs.at(-1)!.data += data!.slice(2);
  }
  return run;
}
