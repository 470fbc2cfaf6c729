/** Finds the transactions that have deployed or called a contract, also those that have failed. */
import { BLOCK_TRANSACTIONS_MAX } from '../../../ledger/types/block.ts';
import { list, uint } from '../../../ledger/types/codec.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { summaryOf, type Transaction } from '../../../ledger/types/transaction.ts';
import type { BlockIndex } from '../../../node/module.ts';
import { callIn } from '../queries/runs.ts';
import type { Hex } from '../rules/port.ts';

/** The calls of a contract include its deployment. */
export const callsKey = (address: Hex): string => `00${address.slice(2)}`;
export const deploymentKey = (address: Hex): string => `01${address.slice(2)}`;

const mayIndex = ({ succeeded, events }: Receipt): boolean =>
  !succeeded || events.some(({ kind }) => kind === 'evm.executed');

function keysOfRuns({ events }: Receipt): string[] {
  return events.flatMap(({ kind, attributes: { to, created } }) => {
    if (kind !== 'evm.executed') return [];
    if (created) return [callsKey(created as Hex), deploymentKey(created as Hex)];
    return to ? [callsKey(to as Hex)] : [];
  });
}

/** A refused transaction has no events, so only its operations tell which contracts it was for. */
function keysOfRefused(transaction: Transaction): string[] {
  return summaryOf(transaction).operations.flatMap(operation => {
    const to = callIn(operation)?.to;
    return to ? [callsKey(to)] : [];
  });
}

/** For each key, the places of its transactions in a block, in ascending order. */
export function* callsIn(
  transactions: { at(index: number): Transaction | null | undefined },
  receipts: readonly Receipt[],
): Coroutine<ReadonlyMap<string, readonly number[]>> {
  const entries = new Map<string, number[]>();
  for (const [index, receipt] of receipts.entries()) {
    if (!mayIndex(receipt)) continue;
    const keys = receipt.succeeded ? keysOfRuns(receipt) : keysOfRefused(transactions.at(index)!);
    for (const key of new Set(keys)) entries.getOrInsert(key, []).push(index);
    yield;
  }
  return entries;
}

export const callIndex: BlockIndex<readonly number[]> = {
  type: 'blocks',
  name: 'evmCalls',
  title: 'the index of the calls of each contract',
  bucket: 15,
  codec: list(uint(BLOCK_TRANSACTIONS_MAX), BLOCK_TRANSACTIONS_MAX),
  mayIndex,
  entriesOf: ({ transactions }, receipts) => callsIn(transactions, receipts),
};
