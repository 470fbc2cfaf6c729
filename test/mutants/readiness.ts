/** Rules that keep a vote from stopping the network, or from losing what a module has stored. */
import { ledger, type Mutant } from './mutant.ts';

const killedBy = (test: string): Mutant['killedBy'] => ledger('system/readiness', test);

export const READINESS_MUTANTS: readonly Mutant[] = [
  {
    engine: 'handover',
    name: 'changes the engine when only a quorum of the old one is ready',
    file: 'ledger/system/validators/readiness.ts',
    find: '[engine, change.engine]',
    replace: '[engine]',
    killedBy: killedBy('from raft to pbft needs a quorum of both engines'),
  },
  {
    engine: 'all',
    name: 'counts the declarations of the set before a change',
    file: 'ledger/system/validators/readiness.ts',
    find: 'isUnchecked ? set : validatorsWith(set, change)',
    replace: 'isUnchecked || true ? set : validatorsWith(set, change)',
    killedBy: killedBy('does not count the validator that it removes'),
  },
  {
    engine: 'all',
    name: 'makes two changes that validators must be ready for in one block',
    file: 'ledger/system/validators/decision.ts',
    find: 'changedAt.set(state, height, READINESS_TARGET);',
    replace: 'changedAt.set(state, 0, READINESS_TARGET);',
    killedBy: killedBy('shares no block with another one'),
  },
  {
    engine: 'all',
    name: 'runs two modules for which different validators are ready',
    file: 'ledger/system/validators/activation.ts',
    find: 'readyForAll = keys;',
    replace: '',
    killedBy: killedBy('does not come into force with another one, unless one quorum is ready for both'),
  },
  {
    engine: 'all',
    name: 'upgrades a module over values that nobody has tried',
    file: 'ledger/system/validators/activation.ts',
    find: '{ ...awaited, since: height }',
    replace: 'awaited',
    killedBy: killedBy(
      'is upgraded only once the validators have tried all that it has written, for which proposers hold it back',
    ),
  },
];
