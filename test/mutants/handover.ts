/** Rules for a change of the engine: each height has one engine, and no validator forgets that it has lost votes. */
import { ledger, type Mutant, unit } from './mutant.ts';

export const HANDOVER_MUTANTS: readonly Mutant[] = [
  {
    engine: 'handover',
    name: 'lets the old engine decide one more block',
    file: 'consensus/handover/core.ts',
    find: 'isSameEpoch(epoch, config.epochs?.at(-1) ?? null);',
    replace: 'isSameEpoch(epoch, config.epochs?.findLast(each => each.after < header.height) ?? null);',
    killedBy: { file: 'test/simulation/engine-changes.test.ts', test: 'each height is decided by its own engine' },
  },
  {
    engine: 'handover',
    name: 'lets a validator vote under the new engine although it has lost votes',
    file: 'consensus/handover/records.ts',
    find: ' || moduleOf(recorded).handover!.votesFrom(records) > next.after',
    replace: '',
    killedBy: unit(
      'handover/records',
      'a validator that has lost votes beyond the last block of an engine has to recover again',
    ),
  },
  {
    engine: 'handover',
    name: 'votes under the old engine after it has lost blocks, and its record of that engine',
    file: 'consensus/handover/core.ts',
    find: 'votesFrom === null ? this.#deps.self : null',
    replace: 'this.#deps.self',
    killedBy: unit(
      'handover/core',
      'a validator with votes of a later engine only observes until it has the blocks before them',
    ),
  },
  {
    engine: 'handover',
    name: 'accepts the certificates of the old engine in proofs of later blocks',
    file: 'ledger/proof/succession.ts',
    find: 'isUnsigned(certificate) ? first : ruleIn(epoch, first)',
    replace: 'certificate.phase === first.phase ? first : ruleIn(epoch, first)',
    killedBy: ledger('proof/epochs', 'if the old engine has decided one more block'),
  },
  {
    engine: 'handover',
    name: 'accepts a proof that skips a change of the engine',
    file: 'ledger/proof/certificate-chain.ts',
    find: 'validatorSetHash(chainId, deciders, currentEpoch)',
    replace: 'parent.nextValidatorsHash',
    killedBy: ledger('proof/epochs', 'if it skips a change of the engine, for which a majority would vouch'),
  },
];
