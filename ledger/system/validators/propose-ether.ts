import { operation } from '../../module/operation.ts';
import { PARAMETERS_SINCE } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { etherFields } from './change.ts';
import { PROPOSAL_REFUSALS, proposeChange } from './propose.ts';

/** Proposes that a token becomes the ether of contracts, and votes for it. */
export const proposeEther = operation({
  kind: 'validators.proposeEther',
  since: PARAMETERS_SINCE,
  usesReserve: true,
  schema: struct(etherFields),
  refusals: PROPOSAL_REFUSALS,
  apply: (context, { token }) => proposeChange(context, { type: 'ether', token }),
});
