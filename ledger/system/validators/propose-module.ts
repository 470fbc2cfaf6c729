import { moduleVersionFields } from '../../module/installed.ts';
import { operation } from '../../module/operation.ts';
import { MODULES_INSTALLED } from '../../rules-version.ts';
import { struct } from '../../types/codec.ts';
import { PROPOSAL_REFUSALS, proposeChange } from './propose.ts';

/** Proposes that the network runs the bundle with a hash as a module, from a height on, and votes for it. */
export const proposeModule = operation({
  kind: 'validators.proposeModule',
  since: MODULES_INSTALLED,
  usesReserve: true,
  schema: struct(moduleVersionFields),
  refusals: PROPOSAL_REFUSALS,
  apply: (context, version) => proposeChange(context, { type: 'module', ...version }),
});
