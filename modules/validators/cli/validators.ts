import type { Command } from 'commander';
import {
  checkNotRunning,
  contextOf,
  fieldTable,
  integer,
  isChecked,
  loadSuccession,
  openWallet,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  parseAddress,
  parseDisplayName,
  parseHash,
  parseKey,
  parseMemberId,
  parseTokenSymbol,
  type SendOptions,
  type SigningContext,
  send,
  sendAction,
  table,
  withSendOptions,
} from '../../../cli/module.ts';
import type { ProposalState, ValidatorState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../../client/transactions/transaction.ts';
import type { Wallet } from '../../../client/wallet/wallet.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import type { RegisteredValidator } from '../../../ledger/system/validators/active-set.ts';
import type { Change } from '../../../ledger/system/validators/change.ts';
import { changeConcerns } from '../../../ledger/system/validators/change.ts';
import { propose } from '../../../ledger/system/validators/propose.ts';
import { proposeEngine } from '../../../ledger/system/validators/propose-engine.ts';
import { proposeEther } from '../../../ledger/system/validators/propose-ether.ts';
import { proposeParameters } from '../../../ledger/system/validators/propose-parameters.ts';
import { proposeReplacement } from '../../../ledger/system/validators/propose-replacement.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { withdraw } from '../../../ledger/system/validators/withdraw.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { TOTAL_POWER_MAX } from '../../../ledger/types/validator.ts';
import { ANYWAY_OPTION, checkQuorumConnected } from './quorum-check.ts';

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
    .description('list open proposals')
    .addHelpText('after', '\nExample:\n  quorate validators proposals')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'validator_listProposals', {}));
      const validators = unwrap(await everyItem(rpc, 'validator_list', {}));
      output.answer({ proposals: items }, () =>
        items.length === 0
          ? 'no open proposals'
          : table(
              ['id', 'change', 'name', 'member', 'power', 'key or account', 'by', 'expires', 'in favour', 'votes'],
              items.map(proposal => proposalRow(proposal, validators)),
            ),
      );
    });
  registerPropose(validators);
  registerSucceed(validators);
  withSendOptions(validators.command('vote <id>').description('vote for a proposal on behalf of your member'))
    .requiredOption('--wallet <name>', 'an account of your member with the role validate')
    .option(...ANYWAY_OPTION)
    .addHelpText('after', '\nExample:\n  quorate validators vote 2b9dd184… --wallet org1')
    .action(
      sendAction(async (context: SigningContext, text: string) => {
        const id = parseHash(text);
        if (isChecked(context.options)) {
          const proposals = unwrap(await everyItem(context.rpc, 'validator_listProposals', {}));
          const proposed = proposals.find(proposal => proposal.id === id);
          if (proposed) await checkQuorumConnected(context, proposed.change);
        }
        return [operationOf(vote, { proposal: id })];
      }),
    );
  withSendOptions(
    validators
      .command('withdraw <id>')
      .description('withdraw a proposal of your member, or its vote for the proposal of another'),
  )
    .requiredOption('--wallet <name>', 'an account of your member with the role validate')
    .addHelpText('after', '\nExample:\n  quorate validators withdraw 2b9dd184… --wallet org1')
    .action(sendAction((_context, id: string) => [operationOf(withdraw, { proposal: parseHash(id) })]));
}

interface SucceedOptions extends PassphraseOptions {
  readonly node: string;
  readonly keep: readonly string[];
  readonly lost?: readonly string[];
  readonly wallet: readonly string[];
}

const listed = (names: string): readonly string[] => names.split(',').map(name => name.trim());

function registerSucceed(validators: Command): void {
  validators
    .command('succeed')
    .description('recover a network that has lost its quorum for good, with the validators that remain')
    .requiredOption('--node <dir>', 'the home of the stopped node that has the most blocks')
    .requiredOption('--keep <names>', 'the validators that remain: names or keys, comma-separated', listed)
    .option('--lost <names>', 'all others, to confirm that their keys are gone for good', listed)
    .requiredOption(
      '--wallet <names>',
      'an account with the role validate; if it needs several keys, all their wallets, comma-separated',
      listed,
    )
    .option(...PASSPHRASE_OPTION)
    .addHelpText(
      'after',
      '\nExample:\n  quorate validators succeed --node net/node0 --keep node0,node1 --lost node2,node3 --wallet org0',
    )
    .action(succeed);
}

async function succeed(
  { node, keep, lost = [], wallet: names, ...options }: SucceedOptions,
  command: Command,
): Promise<void> {
  const { home, output } = contextOf(command);
  checkNotRunning(node);
  const wallets: Wallet[] = [];
  // Open the wallets one after the other, because each may ask for its passphrase.
  for (const name of names) wallets.push(await openWallet(home, name, options));
  const sender = wallets[0]!.address;
  const keys = wallets.map(wallet => wallet.key);
  const { makeSuccession } = await loadSuccession();
  const succession = await makeSuccession({
    home: node,
    keep,
    lost,
    sign: (chainId, validUntil, operation) =>
      signTransaction(createTransactionBody({ chainId, sender, validUntil, operations: [operation] }), keys),
  });
  const named = (validators: readonly RegisteredValidator[]) =>
    validators.map(validator => ({
      name: validator.name,
      member: validator.member,
      key: publicKeyText(validator.key),
    }));
  const namesOf = (validators: readonly RegisteredValidator[]) =>
    validators.map(validator => validator.name).join(', ');
  const { height, block, genesis, successors, leftOut, replaced } = succession;
  for (const succession of replaced)
    output.note(
      `warning: this replaces the succession by block ${succession}; if another node has a genesis.json that names ` +
        'that block, replace it before the node starts, or there are two networks',
    );
  output.answer({ height, block, genesis, validators: named(successors), leftOut: named(leftOut), replaced }, () =>
    [
      fieldTable([
        ['remaining', namesOf(successors)],
        ['removed', namesOf(leftOut)],
        ['block', `${block}, height ${height}`],
      ]),
      '',
      `Replace the genesis.json of every node that remains with ${genesis}, and restart these nodes.`,
      'Everybody who verifies proofs needs it, too, and has to confirm the id of the block with several members.',
    ].join('\n'),
  );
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
  if (change.type === 'parameters' || change.type === 'engine')
    return [id, `${change.type} ${changeConcerns(change)}`, '-', '-', '-', '-', ...rest];
  const validator = change.type === 'add' ? change : validators.find(validator => validator.key === change.key);
  const { name = '-', member = '-', power = '-' } = validator ?? {};
  const shown = change.type === 'power' ? `${power} → ${change.power}` : power;
  const key = change.type === 'replace' ? `${change.key} → ${change.newKey}` : change.key;
  return [id, change.type, name, member, shown, key, ...rest];
}

interface AdministratorOptions extends SendOptions {
  readonly revoke?: true;
}

interface AddOptions extends SendOptions {
  readonly name: string;
  readonly member: string;
  readonly power: number;
}

function registerPropose(validators: Command): void {
  const group = validators.command('propose').description('propose a change, and vote for it');
  const proposal = (command: Command) =>
    withSendOptions(command)
      .requiredOption('--wallet <name>', 'an account with the role validate')
      .option(...ANYWAY_OPTION);
  proposal(group.command('add <key>').description('add a validator, by its public key'))
    .requiredOption('--name <name>', 'a display name')
    .requiredOption('--member <id>', 'the member that runs it')
    .option('--power <n>', 'its voting power', power, 1)
    .addHelpText(
      'after',
      '\nExample:\n  quorate validators propose add ed25519:0a1b… --name node4 --member org4 --wallet org0',
    )
    .action((key: string, options: AddOptions, command: Command) =>
      sendChange(command, options, {
        type: 'add',
        key: parseKey(key),
        name: parseDisplayName(options.name),
        member: parseMemberId(options.member),
        power: options.power,
      }),
    );
  proposal(group.command('power <key> <n>').description('change the voting power of a validator'))
    .addHelpText('after', '\nExample:\n  quorate validators propose power ed25519:0a1b… 2 --wallet org0')
    .action((key: string, n: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'power', key: parseKey(key), power: power(n) }),
    );
  proposal(group.command('remove <key>').description('remove a validator'))
    .addHelpText('after', '\nExample:\n  quorate validators propose remove ed25519:0a1b… --wallet org0')
    .action((key: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'remove', key: parseKey(key) }),
    );
  proposal(group.command('replace <key> <new-key>').description('give a validator of your own member a new key'))
    .addHelpText('after', '\nExample:\n  quorate validators propose replace ed25519:0a1b… ed25519:7c3d… --wallet org0')
    .action((key: string, newKey: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'replace', key: parseKey(key), newKey: parseKey(newKey) }),
    );
  proposal(group.command('administrator <address>').description('make an account an administrator of the network'))
    .option('--revoke', 'take the role away')
    .addHelpText('after', '\nExample:\n  quorate validators propose administrator qr1… --wallet org1')
    .action((address: string, options: AdministratorOptions, command: Command) =>
      sendChange(command, options, {
        type: 'administrator',
        account: parseAddress(address),
        administers: options.revoke !== true,
      }),
    );
  proposal(group.command('rules <version>').description("change to the next version of the ledger's rules"))
    .addHelpText('after', '\nExample:\n  quorate validators propose rules 2 --wallet org0')
    .action((version: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'rules', version: rulesVersion(version) }),
    );
  proposal(group.command('ether <token>').description('make a token the ether of contracts, for good'))
    .addHelpText('after', '\nExample:\n  quorate validators propose ether QRT --wallet org0')
    .action((token: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'ether', token: parseTokenSymbol(token) }),
    );
}

const power = integer(1, TOTAL_POWER_MAX);
const rulesVersion = integer(2, 999);

function sendChange(command: Command, options: SendOptions, change: Change): Promise<void> {
  return send(contextOf(command), options, async context => {
    if (isChecked(options)) await checkQuorumConnected(context, asListed(change));
    if (change.type === 'ether') return [operationOf(proposeEther, change)];
    if (change.type === 'parameters') return [operationOf(proposeParameters, change)];
    if (change.type === 'engine') return [operationOf(proposeEngine, change)];
    return [change.type === 'replace' ? operationOf(proposeReplacement, change) : operationOf(propose, { change })];
  });
}

/** Converts a change to the form in which nodes list it once it is proposed. */
function asListed(change: Change): ProposalState['change'] {
  if (!('key' in change)) return change;
  const key = publicKeyText(change.key);
  return change.type === 'replace' ? { ...change, key, newKey: publicKeyText(change.newKey) } : { ...change, key };
}
