/** Members and accounts, which the methods of several modules take or return. */
import * as v from 'valibot';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { accounts, senderOf } from '../../ledger/system/members/account.ts';
import { moveCountOf } from '../../ledger/system/members/consent.ts';
import { memberExists } from '../../ledger/system/members/member.ts';
import type { Address } from '../../ledger/types/address.ts';
import { err, type Fault, ok, type Result } from '../../ledger/types/errors.ts';
import { isMemberId, type MemberId } from '../../ledger/types/ids.ts';
import { fault } from '../../server/errors.ts';
import {
  annotated,
  countNumber,
  keyText,
  named,
  note,
  nullable,
  oneOf,
  text,
  type ValueOf,
} from '../../server/schemas.ts';
import type { StateVersion } from './ports.ts';

export const memberIdText = annotated(
  text('a member id: 1 to 32 of a-z 0-9 -, beginning with a letter', /^[a-z][a-z0-9-]{0,31}$/),
  { kind: 'member', example: 'org0' },
);
/** A member in a result. */
export const memberText = annotated(v.string(), { kind: 'member', example: 'org0' });

/**
 * Finds a member by its id; NOT_FOUND if there is none. Without this check, lists for a mistyped id would look like
 * those of a member that has nothing.
 */
export const findMember = (state: Parameters<typeof memberExists>[0], id: string): Result<MemberId, Fault> =>
  isMemberId(id) && memberExists(state, id)
    ? ok(id)
    : err(fault('NOT_FOUND', `there is no member ${id}`, { hint: 'see member_list, or quorate members list' }));

export const rolesList = v.array(oneOf(...ROLES));

export const accountRecordObject = named(
  'AccountRecord',
  'The member and the keys of an account, and what it may do now.',
  v.object({
    member: note(
      'null: the address has no account. It can hold tokens, but cannot sign transactions.',
      nullable(memberText),
    ),
    roles: note('The account’s roles that its member has too; empty while the account is suspended.', rolesList),
    suspended: v.boolean(),
    threshold: note('How many of `keys` must sign a transaction.', countNumber),
    keys: v.array(keyText),
    moves: note(
      'How often the account has moved to another member. A consent to the next move names this number.',
      countNumber,
    ),
  }),
);

/**
 * Presents the account of an address. An address without an account can hold tokens, but nobody can sign for it yet.
 */
export function accountRecordOf(state: StateVersion, of: Address): ValueOf<typeof accountRecordObject> {
  const account = accounts.get(state, of);
  if (account === null) return { member: null, roles: [], suspended: false, threshold: 0, keys: [], moves: 0 };
  const { member, suspended, threshold, keys } = account;
  return {
    member,
    roles: senderOf(state, of, account).roles,
    suspended,
    threshold,
    keys: keys.map(publicKeyText),
    moves: moveCountOf(state, of),
  };
}
