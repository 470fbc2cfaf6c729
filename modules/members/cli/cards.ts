/** A later member joins with its card: an administrator admits it, and a member proposes its validator. */
import type { Command } from 'commander';
import {
  type Card,
  cardId,
  contextOf,
  integer,
  paragraph,
  parseHash,
  printable,
  readCard,
  rolesOf,
  type SendOptions,
  send,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { valueIfAny } from '../../../client/rpc/node-faults.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { addAccount } from '../../../ledger/system/members/add-account.ts';
import { addMember } from '../../../ledger/system/members/add-member.ts';
import { addNode } from '../../../ledger/system/members/add-node.ts';
import { addPrefix } from '../../../ledger/system/members/add-prefix.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { TOTAL_POWER_MAX } from '../../../ledger/types/validator.ts';
import { sendChange } from '../../validators/cli/propose.ts';
import { ANYWAY_OPTION } from '../../validators/cli/review.ts';

interface CardOptions extends SendOptions {
  readonly id?: Hash;
}

const ID_OPTION = [
  '--id <id>',
  'refuse a card that has another id than its organisation has told you',
  parseHash,
] as const;

export function registerAdmit(members: Command): void {
  withSendOptions(members.command('admit <card>'))
    .description('add an organisation with the account, node and GS1 prefixes on its card, in one transaction')
    .requiredOption('--wallet <name>', 'an account with the role administer')
    .option(...ID_OPTION)
    .addHelpText(
      'after',
      paragraph(
        'Anybody can make a card with any name. Look at it with quorate genesis show, and have its id confirmed.',
      ),
    )
    .addHelpText('after', '\nExample:\n  quorate members admit harbour.card --wallet north')
    .action((path: string, options: CardOptions, command: Command) => {
      const card = expectedCard(path, options);
      const context = contextOf(command);
      context.output.note(printable(`admitting ${card.member} (${card.name}) with the card ${cardId(card)}`));
      return send(context, options, () => admission(card));
    });
}

function admission(card: Card): Operation[] {
  const { member, name, accountKey, nodeKey, validatorKey, gs1Prefixes } = card;
  const roles = rolesOf(card);
  return [
    operationOf(addMember, { member, name, roles }),
    // Keep the node before the account. Once a member has a manager, a node that others add is unconfirmed, and gets
    // no values of private collections.
    operationOf(addNode, {
      key: nodeKey,
      name: member,
      member,
      role: validatorKey === null ? 'observer' : 'validator',
    }),
    operationOf(addAccount, { member, holders: { threshold: 1, keys: [accountKey] }, roles }),
    ...gs1Prefixes.map(digits => operationOf(addPrefix, { member, digits })),
  ];
}

export function registerProposeCard(proposals: Command): void {
  withSendOptions(proposals.command('card <card>'))
    .description('add the validator on the card of a member that was admitted with it')
    .requiredOption('--wallet <name>', 'an account with the role validate')
    .option('--power <n>', 'its voting power', integer(1, TOTAL_POWER_MAX), 1)
    .option(...ID_OPTION)
    .option(ANYWAY_OPTION[0], `${ANYWAY_OPTION[1]}, or if the member is no longer as on its card`)
    .addHelpText('after', '\nExample:\n  quorate validators propose card harbour.card --wallet north')
    .action((path: string, options: CardOptions & { readonly power: number }, command: Command) => {
      const card = expectedCard(path, options);
      const { member, validatorKey: key } = card;
      if (key === null) throw usageError(`${path} has no validator key`, 'a member with an observer needs no proposal');
      const change = { type: 'add', key, name: member, member, power: options.power } as const;
      return sendChange(command, options, change, ({ rpc }) => checkAdmitted(rpc, card));
    });
}

/** Throws CARD_DIFFERS, and the faults of {@link readCard}. */
function expectedCard(path: string, { id }: CardOptions): Card {
  const card = readCard(path);
  if (id === undefined || id === cardId(card)) return card;
  throw new FaultError({
    code: 'CARD_DIFFERS',
    message: `the id of ${path} is ${cardId(card)}, not ${id}`,
    hint: 'ask the organisation for the card with that id',
  });
}

/**
 * Throws NOT_ADMITTED, and MEMBER_NOT_AS_CARD if anybody but the holder of the card can act for the member. An
 * administrator could have added an account of its own, and nobody can remove that once the member has a validator.
 */
async function checkAdmitted(rpc: Rpc, { member, accountKey, nodeKey }: Card): Promise<void> {
  const accounts = valueIfAny(await everyItem(rpc, 'member_listAccounts', { member }));
  if (accounts === null)
    throw new FaultError({
      code: 'NOT_ADMITTED',
      message: `the ledger has no member ${member}`,
      hint: 'an administrator first runs quorate members admit with this card',
    });
  const differs = (what: string): FaultError =>
    new FaultError({
      code: 'MEMBER_NOT_AS_CARD',
      message: `${member} is not on the ledger as its card says: ${what}`,
      hint:
        `see quorate members accounts ${member} and quorate members nodes; ` +
        `if ${member} confirms them, add --anyway`,
    });
  const stranger = accounts.find(
    ({ keys, roles }) =>
      roles.some(role => role !== 'submit' && role !== 'commission') && keys.join() !== publicKeyText(accountKey),
  );
  if (stranger !== undefined) throw differs(`${stranger.address} can vote for it or manage it, with another key`);
  const nodes = unwrap(await everyItem(rpc, 'member_listNodes', {}));
  if (!nodes.some(node => node.member === member && node.nodeKey === publicKeyText(nodeKey)))
    throw differs(`it has no node ${publicKeyText(nodeKey)}`);
}
