/** Rules that prevent a single administrator from taking over the ledger. */
import { ledger, type Mutant } from './mutant.ts';

export const MEMBER_MUTANTS: readonly Mutant[] = [
  {
    engine: 'all',
    name: 'lets an administrator decide who represents a member that has a validator',
    file: 'ledger/system/members/permissions.ts',
    find: 'return !hasValidator(state, member)',
    replace: "return sender.roles.includes('administer') || !hasValidator(state, member)",
    killedBy: ledger(
      'system/members',
      'can be changed by an administrator only after the validator of the member is voted out',
    ),
  },
  {
    engine: 'all',
    name: 'lets an administrator replace the accounts of a member just before it gets a validator',
    file: 'ledger/system/members/permissions.ts',
    find: 'changedAt.set(state, height, member);',
    replace: '',
    killedBy: ledger(
      'system/validators',
      'is closed when an administrator changes who represents the member that would get a validator',
    ),
  },
  {
    engine: 'all',
    name: 'lets an administrator appoint others without a vote',
    file: 'ledger/system/members/permissions.ts',
    find: "after.includes('administer') && !before.includes('administer')",
    replace: 'false',
    killedBy: ledger('system/members', 'updateAccount to an administrator: VOTE_NEEDED'),
  },
  {
    engine: 'all',
    name: 'accepts a consent to a move to another member',
    file: 'ledger/system/members/consent.ts',
    find: 'to: memberId, moves: uint(),',
    replace: 'moves: uint(),',
    killedBy: ledger('system/members', 'by a manager, with a consent to another member: NO_CONSENT'),
  },
  {
    engine: 'all',
    name: 'adds validators whose members cannot vote, until no quorum can be reached',
    file: 'ledger/system/validators/change.ts',
    find: 'if (!canVote(state, change.member))',
    replace: 'if (!canVote(state, change.member) && set.length === 0)',
    killedBy: ledger('system/validators', 'adding a validator of a member without the role to vote: MEMBER_LACKS_ROLE'),
  },
];
