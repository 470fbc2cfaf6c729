import { ROLES, type Role } from '../module/operation.ts';
import { type Codec, flags } from '../types/codec.ts';

/** A set of roles in the order of {@link ROLES}, without duplicates. */
export type RoleSet = readonly Role[];

export const roleSet: Codec<RoleSet> = flags(ROLES);

/**
 * Returns whether an account with these roles can administer the network. Without `submit` it cannot send transactions.
 */
export const hasAdministratorRoles = (roles: RoleSet): boolean =>
  roles.includes('submit') && roles.includes('administer');

/** Returns whether an account with these roles can vote for its member. */
export const hasVoterRoles = (roles: RoleSet): boolean => roles.includes('submit') && roles.includes('validate');

/** Returns whether an account with these roles can manage the accounts and nodes of its member. */
export const hasManagerRoles = (roles: readonly string[]): boolean =>
  roles.includes('submit') && (roles.includes('manage') || roles.includes('administer'));
