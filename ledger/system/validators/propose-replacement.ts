import { operation } from '../../module/operation.ts';
import { REPLACEMENTS_SINCE } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { replacementFields } from './change.ts';
import { PROPOSAL_REFUSALS, proposeChange } from './propose.ts';

/**
 * Proposes that a validator of the sender's member gets another key, and votes for it. Only that member can propose
 * this, so that nobody else can pass their own key off as its new one.
 */
export const proposeReplacement = operation({
  kind: 'validators.proposeReplacement',
  since: REPLACEMENTS_SINCE,
  usesReserve: true,
  schema: struct(replacementFields),
  refusals: ['NOT_YOUR_VALIDATOR', ...PROPOSAL_REFUSALS],
  apply: (context, { key, newKey }) => proposeChange(context, { type: 'replace', key, newKey }),
});
