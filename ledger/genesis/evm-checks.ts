import { PARAMETERS_SINCE, STATE_IMPORTED } from '../rules-version.ts';
import { WORK_ENGINE } from '../types/work/params.ts';
import type { Genesis } from './genesis.ts';
import { fault } from './reader.ts';

/**
 * Checks the section for contracts. Throws `GENESIS_RULES_TOO_OLD`, `GENESIS_UNKNOWN_TOKEN`, `GENESIS_IMPORT_ENGINE`,
 * `GENESIS_UNKNOWN_MEMBER` and `GENESIS_MEMBER_LACKS_ROLE`.
 */
export function checkEvm({ evm, rulesVersion, tokens, members, consensus }: Genesis): void {
  if (evm === null) return;
  const { ether, state } = evm;
  const since = state === null ? PARAMETERS_SINCE : STATE_IMPORTED;
  if (rulesVersion < since)
    throw fault(
      'GENESIS_RULES_TOO_OLD',
      'modules.evm',
      `needs version ${since} of the rules, but rulesVersion is ${rulesVersion}`,
      `If the network has not begun, set rulesVersion to ${since}.`,
    );
  if (ether !== null && !tokens.some(({ symbol }) => symbol === ether))
    throw fault(
      'GENESIS_UNKNOWN_TOKEN',
      'modules.evm.ether',
      `is ${ether}, which is not a token of the genesis`,
      'List it under modules.tokens, or correct the symbol.',
    );
  if (state === null) return;
  // A verifier of work begins with block 0, which it computes from genesis.json alone.
  if (consensus.engine === WORK_ENGINE)
    throw fault(
      'GENESIS_IMPORT_ENGINE',
      'modules.evm.state',
      `imports a state, which the engine ${WORK_ENGINE} does not allow`,
      'Choose another engine.',
    );
  const member = members.find(({ id }) => id === state.member);
  if (member === undefined)
    throw fault(
      'GENESIS_UNKNOWN_MEMBER',
      'modules.evm.state.member',
      `is ${state.member}, which is not a member of the genesis`,
      'List that member under members, or correct the id.',
    );
  if (!member.roles.includes('submit'))
    throw fault(
      'GENESIS_MEMBER_LACKS_ROLE',
      'modules.evm.state.member',
      `is ${state.member}, whose accounts could not send`,
      'Give that member the role submit.',
    );
}
