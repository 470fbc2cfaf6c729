/** Rules for successions, which are final without a quorum: only the named block, and only with the agreed effect. */
import { ledger, type Mutant } from './mutant.ts';

export const SUCCESSION_MUTANTS: readonly Mutant[] = [
  {
    engine: 'all',
    name: 'treats any block without signatures as final',
    file: 'ledger/proof/succession.ts',
    find: 'successionOf(successions, id) === null ?',
    replace: 'successions === null ?',
    killedBy: ledger(
      'proof/succession',
      'is final without signatures if genesis.json names it, and only with that certificate',
    ),
  },
  {
    engine: 'all',
    name: 'allows a succession in an ordinary block',
    file: 'ledger/system/validators/succeed.ts',
    find: 'if (!isSuccessorSet(successors, keep))',
    replace: 'if (successors.length > 0 && !isSuccessorSet(successors, keep))',
    killedBy: ledger('proof/succession', 'is invalid if genesis.json does not name it'),
  },
  {
    engine: 'all',
    name: 'allows other operations in a succession block',
    file: 'ledger/chain.ts',
    find: '!isSuccession(executed.value)',
    replace: 'executed.value.receipts.length === 0',
    killedBy: ledger('proof/succession', 'with another transaction is invalid'),
  },
  {
    engine: 'all',
    name: 'accepts a succession without a valid signature',
    file: 'ledger/proof/succession.ts',
    find: ' && hasValidSignatures(transactions[0]!, transactions[0]!.id)',
    replace: '',
    killedBy: ledger('proof/succession', 'with an invalid signature is invalid'),
  },
  {
    engine: 'all',
    name: 'accepts a proof whose succession is to other validators than genesis.json lists',
    file: 'ledger/proof/certificate-chain.ts',
    find: 'if (succession && !isSuccessorSet(succession.validators, keys))',
    replace: 'if (succession && keys.length === 0)',
    killedBy: {
      file: 'test/unit/ledger/proof/proof.test.ts',
      test: 'is refused if genesis.json does not name exactly this succession: PROOF_VALIDATORS',
    },
  },
  {
    engine: 'all',
    name: 'accepts a proof of a block on a branch that was abandoned with a succession',
    file: 'ledger/proof/certificate-chain.ts',
    find: 'if (start === last?.block)',
    replace: 'if (start === undefined || start === last?.block)',
    killedBy: {
      file: 'test/unit/ledger/proof/proof.test.ts',
      test: 'is refused for any block of a branch that the network has abandoned',
    },
  },
];
