/** The options that name a namespace and its members. */
import type { Command } from 'commander';
import { accept, parseMemberSet } from '../../../cli/module.ts';
import type { MemberId } from '../../../ledger/types/ids.ts';
import { type Access, isNamespaceName, MEMBERS_MAX, NAME_FORM } from '../rules/state.ts';

export const parseNamespace = accept(isNamespaceName, 'name of a namespace', `use ${NAME_FORM}`);

type Members = readonly MemberId[] | '*';

export interface AccessOptions {
  readonly writers?: Members;
}

const parseMembers = (text: string): Members => (text === '*' ? text : parseMemberSet(text, MEMBERS_MAX));

export const withAccessOptions = (command: Command): Command =>
  command.option(
    '--writers <ids>',
    "members that may write, comma-separated (default: '*', all); every member can read",
    parseMembers,
  );

export const accessOf = ({ writers = '*' }: AccessOptions): Access => ({
  writers: writers === '*' ? null : writers,
  readers: null,
});

export const accessText = ({ writers }: Pick<Access, 'writers'>): string =>
  `${writers?.join(', ') ?? 'all members'} may write; every member can read`;
