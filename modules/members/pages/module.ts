import type { Receipt } from '../../../client/api.ts';
import {
  accountLink,
  described,
  fetchNames,
  type Html,
  html,
  itemsOf,
  type ModulePages,
  memberLink,
  memberUrl,
  NAMED_MAX,
  type Names,
  nameSearcher,
  signersText,
  timeElement,
  validatorKey,
  validatorLink,
} from '../../../explorer/module.ts';
import { hasLeft } from '../../../ledger/system/members/member.ts';
import { member } from './member.ts';
import { members } from './members.ts';

interface Holders {
  readonly threshold: number;
  readonly keys: readonly string[];
}

const rolesText = (roles: readonly string[]): string => (roles.length === 0 ? 'no role' : roles.join(', '));

/** A member, and the name that a change gave it, if that is not its present one. */
const memberAs = (names: Names, member: string, name: string): Html =>
  html`${memberLink(names, member)}${names.members.get(member) === name ? null : `, ${name}`}`;

const holdersText = ({ threshold, keys }: Holders): string => signersText(threshold, keys.length);

/** The ledger forgets a node that it removes. Only the receipt has its name. */
function removalWords({ key }: { readonly key: string }, names: Names, receipt: Receipt | null): Html {
  const removed = receipt?.events.find(
    ({ kind, attributes }) => kind === 'members.nodeRemoved' && validatorKey(attributes.key!) === validatorKey(key),
  );
  if (removed === undefined) return html`Removal of the node ${validatorLink(names, key)}`;
  const { name, member } = removed.attributes;
  return html`Removal of the node ${name!} of ${memberLink(names, member!)}`;
}

const memberSearcher = nameSearcher(50, async (call, hasName) => {
  const found = itemsOf(await call('member_list', { limit: NAMED_MAX })).filter(({ id, name }) => hasName(id, name));
  const names = found.length === 0 ? null : (await fetchNames(call, [])).members;
  return found.map(each => ({
    to: memberUrl(each.id),
    name: names?.get(each.id) ?? each.id,
    about: `the member ${each.id}${hasLeft(each) ? ', which has left' : ''}`,
  }));
});

const nodeSearcher = nameSearcher(53, async (call, hasName) =>
  itemsOf(await call('member_listNodes', { limit: NAMED_MAX }))
    .filter(({ name }) => hasName(name))
    .map(({ name, role }) => ({
      to: role === 'validator' ? '/validators' : '/members#nodes',
      name,
      about: `a node, ${role}`,
    })),
);

export const membersPages: ModulePages = {
  routes: { '/members': members, '/member/:id': member },
  navigation: [{ rank: 60, name: 'Members', to: '/members' }],
  search: { searchers: [memberSearcher, nodeSearcher], finds: { rank: 50, text: 'a member', example: 'member' } },
  operations: {
    'members.addMember': described<{ member: string; name: string; roles: readonly string[] }>(
      ({ member, name, roles }, names) =>
        html`Admission of the member ${memberAs(names, member, name)}: ${rolesText(roles)}`,
    ),
    'members.updateMember': described<{ member: string; name: string; roles: readonly string[] }>(
      ({ member, name, roles }, names) =>
        hasLeft({ roles })
          ? html`Departure of the member ${memberAs(names, member, name)}: no role any more`
          : html`Change of the member ${memberAs(names, member, name)}: ${rolesText(roles)}`,
    ),
    'members.addAccount': described<{ member: string; holders: Holders; roles: readonly string[] }>(
      ({ member, holders, roles }, names) =>
        html`Admission of an account of ${memberLink(names, member)}, ${holdersText(holders)}: ${rolesText(roles)}`,
    ),
    'members.updateAccount': described<{ account: string; roles: readonly string[]; suspended: boolean }>(
      ({ account, roles, suspended }, names) =>
        html`Change of ${accountLink(names, account)}: ${suspended ? 'suspended' : rolesText(roles)}`,
    ),
    'members.moveAccount': described<{ account: string; member: string; roles: readonly string[] }>(
      ({ account, member, roles }, names) =>
        html`Move of ${accountLink(names, account)} to ${memberLink(names, member)}: ${rolesText(roles)}`,
    ),
    'members.rotateKeys': described<{ holders: Holders }>(
      ({ holders }) => html`Change of the sender’s keys, ${holdersText(holders)}`,
    ),
    'members.addNode': described<{ name: string; member: string; role: string }>(
      ({ name, member, role }, names) => html`Admission of the node ${name} of ${memberLink(names, member)}, ${role}`,
    ),
    'members.removeNode': described(removalWords),
    'members.addPrefix': described<{ member: string; digits: string }>(
      ({ member, digits }, names) => html`Registration of the GS1 prefix ${digits} for ${memberLink(names, member)}`,
    ),
    'members.removePrefix': described<{ digits: string }>(({ digits }) => html`Removal of the GS1 prefix ${digits}`),
    'members.delegate': described<{ digits: string; to: string; until: string }>(
      ({ digits, to, until }, names) =>
        html`Delegation of the GS1 prefix ${digits} to ${memberLink(names, to)} until ${timeElement(until)}`,
    ),
  },
};
