import type { Records } from '../../consensus/core.ts';
import { engines } from '../../consensus/registry.ts';
import type { Height } from '../../ledger/types/ids.ts';

/** The records of a validator that takes part from `height` on and has not voted yet. */
export function emptyRecords(engine: string, height: Height): Records {
  const { key, value } = engines.get(engine)!.handover!.firstRecord(height);
  return new Map([[key, value!]]);
}
