import { moduleVersionFields } from '../../module/installed.ts';
import { operation } from '../../module/operation.ts';
import { READINESS_DECLARED } from '../../rules-version.ts';
import { struct, union } from '../../types/codec.ts';
import { replacementFields } from './change.ts';
import { PROPOSAL_REFUSALS, proposeChange } from './propose.ts';

/**
 * Proposes a change for which the validators leave out one check, and votes for it. A replacement does not wait for a
 * node with the new key. A version of a module is not tried on what the module has stored.
 */
export const proposeUnchecked = operation({
  kind: 'validators.proposeUnchecked',
  since: READINESS_DECLARED,
  usesReserve: true,
  schema: struct({
    change: union({ replace: [5, struct(replacementFields)], module: [9, struct(moduleVersionFields)] } as const),
  }),
  refusals: ['NOT_YOUR_VALIDATOR', ...PROPOSAL_REFUSALS],
  apply: (context, { change }) => proposeChange(context, change, true),
});
