/** Verifies a proof with the code of `quorate verify`, and says what it proves. */

import type { ModuleClients } from '../../client/module.ts';
import { proofFault } from '../../client/proofs/proof.ts';
import { outcomeReader } from '../../client/transactions/outcome.ts';
import { refusalText } from '../../client/transactions/refusals.ts';
import { verifyProof } from '../../ledger/proof/proof.ts';
import type { VerifiedProof } from '../../ledger/proof/verdict.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { printable } from '../html.ts';
import { capitalize } from '../text.ts';
import { element } from './element.ts';
import type { Anchor } from './genesis.ts';
import { localTime } from './local-time.ts';

/** `name` is what a fault calls the proof. */
export function verify(name: string, bytes: Bytes, { genesis }: Anchor): Result<VerifiedProof, Fault> {
  const verified = verifyProof(bytes, genesis);
  if (verified.ok) return ok(verified.value);
  const fault = proofFault(name, verified.error, 'the page of what it proves has the file');
  const isDamaged = fault.code === 'PROOF_MALFORMED';
  return err(isDamaged ? { ...fault, message: `${name} is not a proof file, or it is damaged` } : fault);
}

const line = (style: string, lead: string, ...rest: readonly (Node | string)[]): HTMLElement =>
  element('p', { className: 'verdict' }, element('strong', { className: style }, lead), ...rest);

export const faultLine = (lead: string, { code, message, hint }: Fault): HTMLElement =>
  line('fault', `${lead}:`, printable(` ${message}. ${capitalize(hint)}. `), element('small', {}, code));

/** Why nobody should take a valid proof for that of a success; null if there is no such reason. */
function failureIn({ claim }: VerifiedProof, modules: ModuleClients): string | null {
  if (claim.type !== 'transaction') return null;
  const { succeeded, code } = outcomeReader(modules)(claim.receipt);
  const refused = claim.transaction.body.operations[claim.receipt.operation];
  return succeeded ? null : `it was refused, and had no effect: ${refusalText(code, refused?.kind)}`;
}

export function verdictLine(verified: VerifiedProof, modules: ModuleClients): HTMLElement {
  const { claim, height, time } = verified;
  const block = `block ${height} of ${localTime(time)}`;
  if (verified.finality === 'instant' && verified.succession !== null)
    return line(
      'fault',
      'Valid only if a succession is genuine:',
      ` genesis.json claims that the network lost validators at height ${verified.succession.height}, which no quorum ` +
        'has signed. Ask several members whether their block there is ',
      element('code', {}, verified.succession.block),
    );
  const failure = failureIn(verified, modules);
  if (failure !== null)
    return line('fault', 'Valid proof of a failure:', ` the transaction is in ${block}, but ${failure}.`);
  const depth = verified.finality === 'probabilistic' ? `, with ${verified.depth} blocks after it` : '';
  const what =
    claim.type === 'transaction'
      ? `the transaction is recorded in ${block}${depth}`
      : `${claim.value === null ? 'exactly this key had no value' : 'this was the state'} in ${block}${depth}. ` +
        'It may have changed since';
  return line('good', 'Valid proof:', ` ${what}.`);
}

/** Says what a check relies on. */
export const anchorLine = ({ genesis, isOwn }: Anchor): HTMLElement =>
  element(
    'p',
    {},
    `This browser checks against ${isOwn ? 'your' : 'this node’s'} genesis.json of ${genesis.chainId}, with the id `,
    element('code', {}, genesis.genesisId),
  );
