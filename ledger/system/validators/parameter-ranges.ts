/** The parameters that validators can vote on, and the values with which a network keeps running. */

import type { ChainConfig } from '../../module/operation.ts';
import { OFFLINE_TRANSACTIONS_MAX } from '../../offline-transactions.ts';
import { BLOCK_BYTES_MAX, BLOCK_TRANSACTIONS_MAX } from '../../types/block.ts';
import { compareText } from '../../types/bytes.ts';
import { OPERATIONS_MAX, TRANSACTION_BYTES_MAX } from '../../types/transaction.ts';
import { CODE_BYTES_LIMIT, GAS_LIMIT, PARAMETERS_DEFAULT, type Parameters } from './parameters.ts';
import type { ParameterValue } from './voted.ts';

/** All that has a value in the table of ranges. */
export interface ParameterSections extends Omit<ChainConfig, 'engine'> {
  readonly contracts: Parameters;
}

export interface Range {
  readonly min: number;
  readonly max: number;
}

const KIB = 1024;
const MINUTE = 60_000;
const DAY = 24 * 60 * MINUTE;

/** No member can reach this. */
export const NO_BUDGET = Number.MAX_SAFE_INTEGER;

/**
 * The lower bounds keep the vote possible that would undo a change. `limits.windowMs` is missing: nodes forget the ids
 * of older transactions, so they would disagree on those between the two windows.
 */
export const PARAMETER_RANGES: ReadonlyMap<string, Range> = new Map([
  ['limits.blockTransactionsMax', { min: 10, max: BLOCK_TRANSACTIONS_MAX }],
  ['limits.blockBytesMax', { min: 16 * KIB, max: BLOCK_BYTES_MAX }],
  ['limits.senderTransactionsMax', { min: 1, max: BLOCK_TRANSACTIONS_MAX }],
  ['limits.transactionBytesMax', { min: 16 * KIB, max: TRANSACTION_BYTES_MAX }],
  ['limits.operationsMax', { min: 10, max: OPERATIONS_MAX }],
  ['limits.eventBytesMax', { min: KIB, max: 256 * KIB }],
  ['limits.offlineWindowMs', { min: 10 * MINUTE, max: 366 * DAY }],
  ['limits.offlineTransactionsMax', { min: 1, max: OFFLINE_TRANSACTIONS_MAX }],
  // The leader of `raft` or `paxos` is silent while it executes the costliest transaction, and must outlast that.
  ['consensus.viewTimeoutMs', { min: 500, max: MINUTE }],
  // The longest view has to cover building and validating the costliest transaction, between continents.
  ['consensus.viewTimeoutMsMax', { min: 4_000, max: 10 * MINUTE }],
  // Clients sign a transaction for five minutes.
  ['consensus.blockIntervalMinMs', { min: 1, max: MINUTE }],
  // A node takes itself for stalled after three of them without a block.
  ['consensus.heartbeatMs', { min: 1_000, max: 60 * MINUTE }],
  // Below it, clocks that NTP keeps would reject each other's blocks.
  ['consensus.driftMs', { min: 100, max: MINUTE }],
  ['contracts.codeBytesMax', { min: PARAMETERS_DEFAULT.codeBytesMax, max: CODE_BYTES_LIMIT }],
  ['contracts.gasMax', { min: PARAMETERS_DEFAULT.gasMax, max: GAS_LIMIT }],
  ['budget.bytesPerDay', { min: 100_000, max: NO_BUDGET }],
]);

/** With the one that no vote changes, in the order of their names. */
export const PARAMETER_NAMES: readonly string[] = [...PARAMETER_RANGES.keys(), 'limits.windowMs'].sort(compareText);

export function parameterValue(sections: Partial<ParameterSections>, name: string): number {
  const [section, key] = name.split('.') as [keyof ParameterSections, never];
  return sections[section]![key];
}

/** `smaller`, and `margin` more, must not exceed `larger`. Otherwise one would allow what the other always refuses. */
export interface Relation {
  readonly smaller: string;
  readonly larger: string;
  readonly margin: number;
}

/** Size of a transaction without the event that it records: body, sixteen signatures, ignored fields. */
const EVENT_OVERHEAD = 4 * KIB;

const RELATIONS: readonly Relation[] = [
  { smaller: 'limits.transactionBytesMax', larger: 'limits.blockBytesMax', margin: 0 },
  { smaller: 'limits.eventBytesMax', larger: 'limits.transactionBytesMax', margin: EVENT_OVERHEAD },
  { smaller: 'limits.windowMs', larger: 'limits.offlineWindowMs', margin: 0 },
  { smaller: 'consensus.viewTimeoutMs', larger: 'consensus.viewTimeoutMsMax', margin: 0 },
  { smaller: 'consensus.blockIntervalMinMs', larger: 'consensus.heartbeatMs', margin: 0 },
];

/** With more gas than Ethereum's, the costliest transaction takes longer than the ranges of these allow for. */
export const TIMEOUTS_FOR_MORE_GAS: readonly ParameterValue[] = [
  { name: 'consensus.viewTimeoutMs', value: 1_000 },
  { name: 'consensus.viewTimeoutMsMax', value: 6_000 },
];

/** Returns the first relation that does not hold, in genesis or after a vote; null if all do. */
export const brokenRelation = (sections: Pick<ParameterSections, 'limits' | 'consensus'>): Relation | null =>
  RELATIONS.find(
    ({ smaller, larger, margin }) => parameterValue(sections, smaller) + margin > parameterValue(sections, larger),
  ) ?? null;
