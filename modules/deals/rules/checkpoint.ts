import { blockId } from '../../../ledger/crypto/ids.ts';
import { done, operation, refuse } from '../../../ledger/module/operation.ts';
import { setChanges } from '../../../ledger/proof/bundle.ts';
import { isValidPath } from '../../../ledger/proof/certificate-chain.ts';
import { CHECKPOINTS_SINCE } from '../../../ledger/rules-version.ts';
import { CERTIFICATE_RULES } from '../../../ledger/types/certificate.ts';
import { decode, struct } from '../../../ledger/types/codec.ts';
import {
  areAllowedUnder,
  checkpointKey,
  checkpoints,
  remoteLedgers,
  remoteProofFields,
  trustedFrom,
} from './remote-ledgers.ts';

/**
 * Verifies validator set changes of another ledger, and records the block of the last one as a checkpoint, with which
 * later proofs may begin. `proof` has the encoded {@link setChanges}. Anyone may do this, even if that ledger is
 * distrusted by now, because settling may depend on it.
 */
export const checkpoint = operation({
  kind: 'deals.checkpoint',
  since: CHECKPOINTS_SINCE,
  verifiesSignatures: true,
  schema: struct(remoteProofFields),
  refusals: ['UNKNOWN_LEDGER', 'BAD_PROOF'],
  apply({ state, rulesVersion, emit }, { ledger, proof }) {
    const known = remoteLedgers.get(state, ledger);
    if (known === null) return refuse('UNKNOWN_LEDGER', ledger);
    const decoded = decode(setChanges, proof);
    const changes = decoded.ok && areAllowedUnder(decoded.value, rulesVersion) ? decoded.value : [];
    const trusted = trustedFrom(state, ledger, known, changes[0]);
    if (!isValidPath(changes, trusted, CERTIFICATE_RULES.get(known.engine)!)) return refuse('BAD_PROOF', ledger);
    const { header } = changes.at(-1)!;
    checkpoints.set(state, true, checkpointKey(known, header));
    emit('deals.checkpointed', { ledger, height: String(header.height), block: blockId(header) });
    return done;
  },
});
