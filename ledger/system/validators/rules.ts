/**
 * The version of the rules that a network follows. It begins with the one that genesis names, and changes to the next
 * by a vote, once the validators run a release that knows it.
 */

import { entry } from '../../module/entry.ts';
import { type Context, done, type ModuleState, type Outcome, refuse } from '../../module/operation.ts';
import { FIRST_VERSION, GENESIS_RULES_KEPT } from '../../rules-version.ts';
import type { StateReader } from '../../state/overlay.ts';
import { type Codec, mapped, uint } from '../../types/codec.ts';
import { err, type Fault, ok, type Result } from '../../types/errors.ts';

export const rulesVersionNumber: Codec<number> = mapped(
  uint(),
  (value, reader) => (value > FIRST_VERSION ? value : reader.fail('not a later version of the rules')),
  value => value,
);

export interface RulesChange {
  readonly type: 'rules';
  readonly version: number;
}

/** Absent while the network follows the first version. */
export const adopted = entry(rulesVersionNumber, () => 'validators/rules');
export const RULES_VERSION_PATH = adopted.path();

export const rulesVersionOf = (state: StateReader): number => adopted.get(state) ?? FIRST_VERSION;

export const putRulesVersion = (state: ModuleState, version: number): void =>
  adopted.set(state, version === FIRST_VERSION ? null : version);

/** The version with which the ledger began. Absent if that is before {@link GENESIS_RULES_KEPT}. */
export const genesisRules = entry(rulesVersionNumber, () => 'validators/genesisRules');

/** Refuses with NOT_NEXT_VERSION: the rules change one version at a time, and never back. */
export function checkRulesChange(state: StateReader, { version }: RulesChange): Outcome {
  const next = rulesVersionOf(state) + 1;
  return version === next ? done : refuse('NOT_NEXT_VERSION', String(next));
}

/** Changes the rules for the blocks after this one. Refuses what {@link checkRulesChange} refuses. */
export function changeRules({ state }: Context, change: RulesChange): Outcome {
  const outcome = checkRulesChange(state, change);
  if (outcome.ok) putRulesVersion(state, change.version);
  return outcome;
}

/**
 * Fails with RULES_TOO_NEW if the network follows a later version of the rules than the latest one that is `known`
 * here. The node must then stop: it would get other results than the network.
 */
export function checkRulesKnown(version: number, known: number): Result<null, Fault> {
  if (version <= known) return ok(null);
  return err({
    code: 'RULES_TOO_NEW',
    message:
      `the network follows version ${version} of the ledger's rules, and ` + `this release only knows version ${known}`,
    hint: 'install a newer release; a node that is started again with it continues where it stopped',
    data: { version, known },
  });
}
