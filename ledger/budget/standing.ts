/** Where a member stands with its budget, for those who show it. */

import type { ChainConfig } from '../module/operation.ts';
import type { StateReader } from '../state/overlay.ts';
import { NO_BUDGET } from '../system/validators/parameter-ranges.ts';
import type { MemberId, Millis } from '../types/ids.ts';
import { DailyUse } from './use.ts';

export interface Standing {
  /** Null if the network has no budget. */
  readonly bytesPerDay: number | null;
  readonly usedBytes: number;
  readonly reserveBytes: number;
  readonly isSpent: boolean;
}

/** `time` is that of the next block: on an idle network, the last one may be of yesterday. */
export function standingOf(state: StateReader, { budget }: ChainConfig, member: MemberId, time: Millis): Standing {
  const { bytes, reserveBytes } = new DailyUse(state, time).ofMember(member);
  const bytesPerDay = budget.bytesPerDay === NO_BUDGET ? null : budget.bytesPerDay;
  return { bytesPerDay, usedBytes: bytes, reserveBytes, isSpent: bytes >= budget.bytesPerDay };
}
