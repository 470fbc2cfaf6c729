import { type StateDemand, verifyState } from '../../../client/proofs/state-proof.ts';
import type { VerifiedProof } from '../../../ledger/proof/verdict.ts';
import { expiryOf, type KeyValue, keyValues, valueAt } from '../../../ledger/system/kv/key-value.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';

/**
 * Verifies a `bundle` of `state_getProof` for `kv/value/<key>`. `current` is what the key had at the `time` of the
 * proof: its value and the member that wrote it, or null. Returns the same faults as `verifyBalance`.
 */
export function verifyValue(
  bundle: string,
  { key, ...demand }: StateDemand & { readonly key: string },
): Result<VerifiedProof & { readonly current: KeyValue | null }, Fault> {
  const proved = verifyState(bundle, keyValues.path(key), demand);
  if (!proved.ok) return proved;
  const { verified, state } = proved.value;
  const found = valueAt(state, key, verified.time);
  return ok({ ...verified, current: found && { ...found, until: expiryOf(key, found) } });
}
