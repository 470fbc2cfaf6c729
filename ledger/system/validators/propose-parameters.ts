import { operation } from '../../module/operation.ts';
import { CONFIG_VOTED } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { parameterFields } from './change.ts';
import { PROPOSAL_REFUSALS, proposeChange } from './propose.ts';

/** Proposes values of the network's parameters from a height on, and votes for them. */
export const proposeParameters = operation({
  kind: 'validators.proposeParameters',
  since: CONFIG_VOTED,
  usesReserve: true,
  schema: struct(parameterFields),
  refusals: PROPOSAL_REFUSALS,
  apply: (context, { values, from }) => proposeChange(context, { type: 'parameters', values, from }),
});
