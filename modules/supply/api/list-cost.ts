/** What a call costs that looks up a list of ids. */
import type { Fault } from '../../../ledger/types/errors.ts';
import type { CallContext } from '../../../node/module.ts';

const IDS_PER_COST = 25;

export const LIST_COST = `1, and 1 for every ${IDS_PER_COST} ids`;

/** Returns RATE_LIMITED if the caller cannot afford it. */
export const chargeFor = ({ length }: readonly string[], context: CallContext): Fault | null =>
  length < IDS_PER_COST ? null : context.charge(Math.floor(length / IDS_PER_COST));
