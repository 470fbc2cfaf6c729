import { operation } from '../../module/operation.ts';
import { CONFIG_VOTED } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { engineFields } from './change.ts';
import { PROPOSAL_REFUSALS, proposeChange } from './propose.ts';

/** Proposes that another engine decides the blocks after the vote, and votes for it. */
export const proposeEngine = operation({
  kind: 'validators.proposeEngine',
  since: CONFIG_VOTED,
  usesReserve: true,
  schema: struct(engineFields),
  refusals: PROPOSAL_REFUSALS,
  apply: (context, { engine }) => proposeChange(context, { type: 'engine', engine }),
});
