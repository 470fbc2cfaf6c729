/** Who may vouch for a source that the ledger cannot check. */
import { machine } from '#evm';
import type { Sender } from '../../../ledger/module/operation.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { aliases } from '../../../ledger/system/members/alias.ts';
import { hexOf } from '../../evm/rules/addresses.ts';
import type { Hex } from '../../evm/rules/port.ts';
import type { Basis } from './state.ts';

/** The state does not say who has deployed a contract, but its address follows from these. */
export interface Creation {
  readonly deployer: Hex;
  readonly nonce: number;
}

export const createdAddress = ({ deployer, nonce }: Creation): Hex =>
  hexOf(machine.keccak256(machine.encodeList([deployer, nonce])).subarray(12));

/**
 * Only a deployer that is an account with keys of its own counts. Any member can allow an Ethereum key that another
 * has revoked, or the address of a factory, and would then speak for their contracts.
 */
function speaksForDeployer(state: StateReader, sender: Sender, contract: Hex, creation: Creation): boolean {
  const deployer = createdAddress(creation) === contract ? aliases.get(state, creation.deployer) : null;
  if (deployer === null) return false;
  if (deployer === sender.address) return true;
  return sender.roles.includes('manage') && accounts.get(state, deployer)?.member === sender.member;
}

/** Null if the sender's word does not count for that contract. */
export function standingOf(state: StateReader, sender: Sender, contract: Hex, creation: Creation | null): Basis | null {
  if (creation !== null && speaksForDeployer(state, sender, contract, creation)) return 'deployer';
  return sender.roles.includes('administer') ? 'administrator' : null;
}
