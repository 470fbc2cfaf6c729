/** Verifies proofs of the present state, such as of what an address holds. */

import type { ProofOptions } from '../../ledger/proof/proof.ts';
import type { TrustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import type { VerifiedProof } from '../../ledger/proof/verdict.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { type Holding, holdingOf, holdings } from '../../ledger/system/tokens/token.ts';
import type { Address } from '../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { ageFault, verifyBundle } from './proof.ts';

export interface StateDemand extends ProofOptions {
  readonly genesis: TrustedGenesis;
  /**
   * How old the block of the proof may be: without a limit, a dishonest node could show any former state. Allow for the
   * `heartbeatMs` after which an idle network makes a block, and under `pow` for the blocks that must follow it.
   */
  readonly maxAgeMs: number;
}

/**
 * Verifies a `bundle` of `state_getProof` for the key `tokens/balance/<token>/<address>`, and returns what the address
 * held at the `time` of the proof. The amounts are zero if it held nothing.
 *
 * Returns a fault for anything else: the code of the proof error if the proof is invalid, PROOF_OF_OTHER if it is about
 * something else, PROOF_TOO_OLD if it is older than `maxAgeMs`, and CLOCK_BEHIND if the local clock cannot tell.
 */
export function verifyBalance(
  bundle: string,
  { token, address, ...demand }: StateDemand & { readonly token: string; readonly address: Address },
): Result<VerifiedProof & { readonly balance: Holding }, Fault> {
  const proved = verifyState(bundle, holdings.path(token, address), demand);
  return proved.ok ? ok({ ...proved.value.verified, balance: holdingOf(proved.value.state, token, address) }) : proved;
}

interface ProvedState {
  readonly verified: VerifiedProof;
  /** Has the entry that was proved, and no other. */
  readonly state: StateReader;
}

/** Verifies a proof of the entry at `path`. Returns the same faults as {@link verifyBalance}. */
export function verifyState(
  bundle: string,
  path: string,
  { genesis, maxAgeMs, ...options }: StateDemand,
): Result<ProvedState, Fault> {
  const verified = verifyBundle(bundle, genesis, options);
  if (!verified.ok) return verified;
  const { claim } = verified.value;
  if (claim.type !== 'state' || claim.key !== path)
    return err({
      code: 'PROOF_OF_OTHER',
      message: `the proof is not about ${path}`,
      hint: 'ask a node for the proof of this key: state_getProof',
    });
  const fault = ageFault('the proof', verified.value, maxAgeMs);
  return fault ? err(fault) : ok({ verified: verified.value, state: { get: () => claim.value } });
}
