import type { Command } from 'commander';
import {
  contextOf,
  isWithoutNode,
  parseHash,
  type SendOptions,
  type SigningContext,
  send,
  sendAction,
  table,
  withSendOptions,
} from '../../../cli/module.ts';
import type { AwaitedChange, ModuleInstallation, ProposalState, ValidatorState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { withdraw } from '../../../ledger/system/validators/withdraw.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { settingText } from '../client/parameter-texts.ts';
import { installationsOf, installationsText } from './installations.ts';
import { registerParameters } from './parameters.ts';
import { registerPropose } from './propose.ts';
import { awaitedAt, followChange, waitText } from './readiness.ts';
import { ANYWAY_OPTION, reviewChange, uncheckedText } from './review.ts';
import { registerSucceed } from './succeed.ts';

export function registerValidators(program: Command): void {
  const validators = program.command('validators').description('list validators, and vote on changes');
  validators
    .command('list')
    .description('list the current validators with their voting power')
    .addHelpText('after', '\nExample:\n  quorate validators list')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'validator_list', {}));
      output.answer({ validators: items }, () =>
        table(
          ['name', 'member', 'power', 'key'],
          items.map(item => [item.name, item.member, item.power, item.key]),
        ),
      );
    });
  validators
    .command('proposals')
    .description('list open proposals, and say what those that have passed wait for')
    .addHelpText('after', '\nExample:\n  quorate validators proposals')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'validator_listProposals', {}));
      const validators = unwrap(await everyItem(rpc, 'validator_list', {}));
      const proposals = await Promise.all(items.map(proposal => withInstallations(rpc, proposal)));
      const awaited = await awaitedAt(rpc);
      const waits = await Promise.all(awaited.map(async each => `${awaitedName(each)} ${await waitText(rpc, each)}`));
      output.answer({ proposals, awaited }, () =>
        [items.length === 0 ? 'no open proposals' : proposalsText(proposals, validators), ...waits].join('\n'),
      );
    });
  registerParameters(validators);
  registerPropose(validators);
  registerSucceed(validators);
  withSendOptions(validators.command('vote <id>').description('vote for a proposal on behalf of your member'))
    .requiredOption('--wallet <name>', 'an account of your member with the role validate')
    .option(...ANYWAY_OPTION)
    .addHelpText('after', '\nExample:\n  quorate validators vote 2b9dd184… --wallet org1')
    .action(sendVote);
  withSendOptions(
    validators
      .command('withdraw <id>')
      .description('withdraw a proposal of your member, or its vote for the proposal of another'),
  )
    .requiredOption('--wallet <name>', 'an account of your member with the role validate')
    .addHelpText('after', '\nExample:\n  quorate validators withdraw 2b9dd184… --wallet org1')
    .action(sendAction((_context, id: string) => [operationOf(withdraw, { proposal: parseHash(id) })]));
}

async function sendVote(text: string, options: SendOptions, command: Command): Promise<void> {
  let follow = async (): Promise<void> => {};
  await send(contextOf(command), options, async (context: SigningContext) => {
    const id = parseHash(text);
    const open = isWithoutNode(options) ? [] : unwrap(await everyItem(context.rpc, 'validator_listProposals', {}));
    const proposed = open.find(proposal => proposal.id === id);
    if (proposed) {
      await reviewChange(context, proposed);
      follow = () => followChange(context, proposed.change);
    }
    return [operationOf(vote, { proposal: id })];
  });
  await follow();
}

const awaitedName = ({ proposal, change }: AwaitedChange): string =>
  change.type === 'module'
    ? `the module ${change.name} with the hash ${change.hash.slice(0, 8)}… is decided, and`
    : `the proposal ${proposal!.slice(0, 8)}… has passed, and`;

type ShownProposal = ProposalState & { readonly installations?: readonly ModuleInstallation[] };

const withInstallations = async (rpc: Rpc, proposal: ProposalState): Promise<ShownProposal> =>
  proposal.change.type === 'module'
    ? { ...proposal, installations: await installationsOf(rpc, proposal.change.hash) }
    : proposal;

function proposalsText(proposals: readonly ShownProposal[], validators: readonly ValidatorState[]): string {
  const columns = ['id', 'change', 'name', 'member', 'power', 'key or account', 'by', 'expires', 'in favour', 'votes'];
  const rows = proposals.map(proposal => proposalRow(proposal, validators));
  const notes = proposals.flatMap(({ id, installations }) =>
    installations ? `the bundle of ${id.slice(0, 8)}…: ${installationsText(installations)}` : [],
  );
  const warnings = proposals.flatMap(each =>
    each.isUnchecked ? `${each.id.slice(0, 8)}…: ${uncheckedText(each)}` : [],
  );
  return [table(columns, rows), ...notes, ...warnings].join('\n');
}

/** Takes the details of a new validator from the proposal, and those of any other from the present validators. */
function proposalRow(
  { id, change, proposer, until, votes, inFavour, needed }: ProposalState,
  validators: readonly ValidatorState[],
): readonly unknown[] {
  const counted = `${inFavour} of ${needed} needed`;
  const rest = [proposer, until, counted, votes.join(' ')];
  if (change.type === 'administrator')
    return [id, change.administers ? 'administrator' : 'no administrator', '-', '-', '-', change.account, ...rest];
  if (change.type === 'rules') return [id, `rules ${change.version}`, '-', '-', '-', '-', ...rest];
  if (change.type === 'ether') return [id, `ether ${change.token}`, '-', '-', '-', '-', ...rest];
  if (change.type === 'parameters') return [id, `set ${settingText(change)}`, '-', '-', '-', '-', ...rest];
  if (change.type === 'module') {
    const from = change.from === 0 ? '' : ` from height ${change.from}`;
    return [id, `module${from}`, change.name, '-', '-', change.hash, ...rest];
  }
  if (change.type === 'engine') return [id, `engine ${change.engine}`, '-', '-', '-', '-', ...rest];
  const validator = change.type === 'add' ? change : validators.find(validator => validator.key === change.key);
  const { name = '-', member = '-', power = '-' } = validator ?? {};
  const shown = change.type === 'power' ? `${power} → ${change.power}` : power;
  const key = change.type === 'replace' ? `${change.key} → ${change.newKey}` : change.key;
  return [id, change.type, name, member, shown, key, ...rest];
}
