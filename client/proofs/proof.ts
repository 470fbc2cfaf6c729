/** Verifies proofs offline, for programs that act on the result. Every failure comes with a reason and a hint. */

import { fromBase64 } from '../../ledger/module/json.ts';
import { type ProofOptions, verifyProof } from '../../ledger/proof/proof.ts';
import type { TrustedGenesis } from '../../ledger/proof/trusted-genesis.ts';
import type { ProofError, VerifiedProof } from '../../ledger/proof/verdict.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import type { ModuleClients } from '../module.ts';
import { outcomeReader } from '../transactions/outcome.ts';
import { refusalText } from '../transactions/refusals.ts';

export type VerifiedTransaction = VerifiedProof & { readonly claim: { readonly type: 'transaction' } };

/** `verifyTransactionProof` of the library, which app/client.ts describes. */
export function verifyTransaction(
  modules: ModuleClients,
  bundle: string,
  id: string,
  genesis: TrustedGenesis,
  demand?: ProofOptions,
): Result<VerifiedTransaction, Fault> {
  const verified = verifyBundle(bundle, genesis, demand);
  if (!verified.ok) return verified;
  const { value } = verified;
  if (!isOfTransaction(value) || value.claim.id !== id)
    return err({
      code: 'PROOF_OF_OTHER',
      message: `the proof is not about transaction ${id}`,
      hint: 'ask a node for the proof of this transaction: tx_getProof',
    });
  const refusal = refusalIn('the proof', value, modules);
  return refusal ? err(refusal) : ok(value);
}

/** Verifies a bundle in base64, whatever it is about. */
export function verifyBundle(
  bundle: string,
  genesis: TrustedGenesis,
  demand?: ProofOptions,
): Result<VerifiedProof, Fault> {
  const bytes = fromBase64(bundle);
  const verified = bytes
    ? verifyProof(bytes, genesis, demand)
    : err({ code: 'PROOF_MALFORMED', reason: 'no base64' } as const);
  return verified.ok ? verified : err(proofFault('the proof', verified.error));
}

const isOfTransaction = (verified: VerifiedProof): verified is VerifiedTransaction =>
  verified.claim.type === 'transaction';

/**
 * Returns a TRANSACTION_REFUSED fault if a valid proof shows that the ledger refused the transaction, and
 * CONTRACT_FAILED if it shows a contract that has failed; null otherwise.
 * Without this check, a caller could take the proof of a refusal for a proof of success. `what` names the proof in the
 * message.
 */
export function refusalIn(what: string, verified: VerifiedProof, modules: ModuleClients): Fault | null {
  if (!isOfTransaction(verified)) return null;
  const { claim, height } = verified;
  const { id, transaction } = claim;
  const receipt = outcomeReader(modules)(claim.receipt);
  if (receipt.succeeded) return null;
  const refused = transaction.body.operations[receipt.operation];
  return {
    code: claim.receipt.succeeded ? 'CONTRACT_FAILED' : 'TRANSACTION_REFUSED',
    message:
      `${what} proves that transaction ${id} had no effect: ` +
      `the ledger refused ${refused?.kind ?? 'it'} at height ${height}, with ${receipt.code}`,
    hint: refusalText(receipt.code, refused?.kind),
    data: { id, height, code: receipt.code },
  };
}

/**
 * Returns a PROOF_TOO_OLD fault if the block of a valid proof is older than `maxAgeMs`; null otherwise. A proof stays
 * valid for ever, but shows only what was true when its block was made. The fault is CLOCK_BEHIND if the block is as
 * far in the future, because then the clock cannot tell how old it is.
 */
export function ageFault(what: string, { time, claim }: VerifiedProof, maxAgeMs: number): Fault | null {
  const now = Date.now();
  if (Math.abs(now - time) <= maxAgeMs) return null;
  const recorded = `${what} proves what was recorded at ${new Date(time).toISOString()}`;
  if (time > now)
    return {
      code: 'CLOCK_BEHIND',
      message: `${recorded}, but the clock of this machine says ${new Date(now).toISOString()}`,
      hint: 'set the clock: the age of the proof depends on it',
    };
  return {
    code: 'PROOF_TOO_OLD',
    message: `${recorded}, which is longer ago than the maximum age that was given`,
    hint:
      claim.type === 'state'
        ? 'get a new proof from a node'
        : 'a new proof would not help: it has the time at which the transaction was recorded',
  };
}

/**
 * Converts a proof error to a fault with a message and a hint. `what` names the proof in the message, and `command`
 * writes a new one.
 */
export function proofFault(what: string, error: ProofError, command = 'quorate tx proof'): Fault {
  const { code, ...data } = error;
  const more = Object.entries(data).map(([name, value]) => `${name} ${value}`);
  return {
    code,
    message: `${what} is not valid${more.length === 0 ? '' : ` (${more.join(', ')})`}`,
    hint:
      HINTS[code] ??
      `get a new one from a node${code === 'PROOF_TOO_SHALLOW' ? ' when the block is deeper' : ''}: ${command}`,
    data,
  };
}

const OTHER_GENESIS = 'check that genesis.json is that of the network that the proof is about';

const HINTS: Partial<Record<ProofError['code'], string>> = {
  UNKNOWN_SUCCESSION:
    'it claims that the network went on without some of its validators by that block, which no quorum has signed. ' +
    'It may be forged, and so may any genesis.json that names the block: ask several members, ' +
    'and not only who gave you the proof, whether they have it (quorate block get, with its id)',
  SUCCESSION_DIFFERS:
    'this genesis.json says that the network went on without that block: ' +
    'if several members say so, too, send again what it held, and ask for a new proof',
  PROOF_OF_OTHER_CHAIN: OTHER_GENESIS,
  PROOF_OF_OTHER_ENGINE: OTHER_GENESIS,
  PROOF_VALIDATORS: `${OTHER_GENESIS}; if it is, the proof is damaged: ask for a new one`,
  PROOF_ENGINE_UNKNOWN: 'its engine has no proofs, or only a newer version of this program knows it',
};
