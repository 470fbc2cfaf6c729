import { done, operation, refuse, weigh } from '../../../ledger/module/operation.ts';
import { option, struct } from '../../../ledger/types/codec.ts';
import { chainId } from '../../../ledger/types/ids.ts';
import { escrowCounts } from './deal.ts';
import { remoteGenesis, remoteLedgerFrom, remoteLedgers, trustedLedger } from './remote-ledgers.ts';

/**
 * Makes this ledger trust another one and accept its proofs. They are verified against the genesis given here. Without
 * a genesis, the ledger is distrusted: its proofs are only accepted to settle payments that are already set aside here.
 */
export const trust = operation({
  kind: 'deals.trust',
  schema: struct({ ledger: chainId, genesis: option(remoteGenesis) }),
  refusals: [
    'NOT_AUTHORISED', // no `administer` role
    'WRONG_LEDGER', // it is this ledger
    'UNKNOWN_LEDGER', // to distrust a ledger that is not trusted
    // it is invalid, of another ledger, its engine has no proofs for third parties, or it begins with a later version
    // of the rules than this ledger follows
    'BAD_GENESIS',
    // the ledger was known with another genesis, and payments are set aside here for its deals. Its proofs of how they
    // ended would no longer be accepted, so payers could get their payments here back although the deals were made
    // there
    'LEDGER_AWAITED',
  ],
  overwrites: ({ ledger }) => `trust ${ledger}`,
  apply({ state, chainId, sender, time, rulesVersion, emit }, { ledger, genesis }) {
    if (!sender.roles.includes('administer')) return refuse('NOT_AUTHORISED', sender.address);
    if (ledger === chainId) return refuse('WRONG_LEDGER', ledger);
    if (genesis === null) {
      const current = trustedLedger(state, ledger);
      if (current === null) return refuse('UNKNOWN_LEDGER', ledger);
      remoteLedgers.set(state, { ...current, distrusted: time }, ledger);
      emit('deals.distrusted', { ledger });
      return done;
    }
    weigh({ state }, genesis.encoding.length);
    const trusted = remoteLedgerFrom(ledger, genesis, rulesVersion);
    if (trusted === null) return refuse('BAD_GENESIS', ledger);
    const current = remoteLedgers.get(state, ledger);
    if (current !== null && current.genesisId !== trusted.genesisId && escrowCounts.get(state, ledger) !== null)
      return refuse('LEDGER_AWAITED', ledger);
    remoteLedgers.set(state, trusted, ledger);
    emit('deals.trusted', { ledger, genesisId: trusted.genesisId });
    // One event for each succession, because a hundred of them would not fit into one.
    for (const { height, block } of trusted.successions)
      emit('deals.successionTrusted', { ledger, height: String(height), block });
    return done;
  },
});
