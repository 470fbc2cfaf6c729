import { isDeepStrictEqual } from 'node:util';
import { type Command, Option } from 'commander';
import {
  contextOf,
  integer,
  isChecked,
  isWithoutNode,
  parseAddress,
  parseDisplayName,
  parseKey,
  parseMemberId,
  parseTokenSymbol,
  readWallet,
  type SendOptions,
  type SigningContext,
  send,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import type { ProposalState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { PROPOSALS_JOINED, READINESS_DECLARED } from '../../../ledger/rules-version.ts';
import type { Change } from '../../../ledger/system/validators/change.ts';
import { propose } from '../../../ledger/system/validators/propose.ts';
import { proposeEngine } from '../../../ledger/system/validators/propose-engine.ts';
import { proposeEther } from '../../../ledger/system/validators/propose-ether.ts';
import { proposeModule } from '../../../ledger/system/validators/propose-module.ts';
import { proposeParameters } from '../../../ledger/system/validators/propose-parameters.ts';
import { proposeReplacement } from '../../../ledger/system/validators/propose-replacement.ts';
import { proposeUnchecked } from '../../../ledger/system/validators/propose-unchecked.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { isVotableEngine, VOTABLE_ENGINES, type VotableEngine } from '../../../ledger/types/epoch.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { didYouMean } from '../../../ledger/types/support/edit-distance.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { TOTAL_POWER_MAX } from '../../../ledger/types/validator.ts';
import { parseValues } from './parameters.ts';
import { followChange, type Proposed } from './readiness.ts';
import { ANYWAY_OPTION, reviewChange } from './review.ts';

interface AdministratorOptions extends SendOptions {
  readonly revoke?: true;
}

export interface ScheduledOptions extends SendOptions {
  readonly fromHeight?: number;
}

interface AddOptions extends SendOptions {
  readonly name: string;
  readonly member: string;
  readonly power: number;
}

/** Adds the options of a command that proposes a change. */
export const asProposal = (command: Command): Command =>
  withSendOptions(command)
    .requiredOption('--wallet <name>', 'an account with the role validate')
    .option(...ANYWAY_OPTION);

export const fromHeightOption = (what: string): Option =>
  new Option('--from-height <height>', `the first block ${what} (default: the one after the vote)`).argParser(height);

export function registerPropose(validators: Command): void {
  const group = validators.command('propose').description('propose a change, and vote for it');
  asProposal(group.command('add <key>').description('add a validator, by its public key'))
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
  asProposal(group.command('power <key> <n>').description('change the voting power of a validator'))
    .addHelpText('after', '\nExample:\n  quorate validators propose power ed25519:0a1b… 2 --wallet org0')
    .action((key: string, n: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'power', key: parseKey(key), power: power(n) }),
    );
  asProposal(group.command('remove <key>').description('remove a validator'))
    .addHelpText('after', '\nExample:\n  quorate validators propose remove ed25519:0a1b… --wallet org0')
    .action((key: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'remove', key: parseKey(key) }),
    );
  asProposal(group.command('replace <key> <new-key>').description('give a validator of your own member a new key'))
    .addHelpText('after', '\nExample:\n  quorate validators propose replace ed25519:0a1b… ed25519:7c3d… --wallet org0')
    .action((key: string, newKey: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'replace', key: parseKey(key), newKey: parseKey(newKey) }),
    );
  asProposal(group.command('administrator <address>').description('make an account an administrator of the network'))
    .option('--revoke', 'take the role away')
    .addHelpText('after', '\nExample:\n  quorate validators propose administrator qr1… --wallet org1')
    .action((address: string, options: AdministratorOptions, command: Command) =>
      sendChange(command, options, {
        type: 'administrator',
        account: parseAddress(address),
        administers: options.revoke !== true,
      }),
    );
  asProposal(group.command('rules <version>').description("change to the next version of the ledger's rules"))
    .addHelpText('after', '\nExample:\n  quorate validators propose rules 2 --wallet org0')
    .action((version: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'rules', version: rulesVersion(version) }),
    );
  asProposal(group.command('ether <token>').description('make a token the ether of contracts, for good'))
    .addHelpText('after', '\nExample:\n  quorate validators propose ether QRT --wallet org0')
    .action((token: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'ether', token: parseTokenSymbol(token) }),
    );
  asProposal(group.command('set <name=value...>').description('change limits, timeouts or other parameters'))
    .addOption(fromHeightOption('with these values'))
    .addHelpText(
      'after',
      '\nquorate validators parameters lists the names, with their values and ranges.\n' +
        '\nExample:\n  quorate validators propose set limits.transactionBytesMax=262144 --wallet org0',
    )
    .action((texts: readonly string[], options: ScheduledOptions, command: Command) =>
      sendChange(command, options, { type: 'parameters', values: parseValues(texts), from: options.fromHeight ?? 0 }),
    );
  asProposal(group.command('engine <name>').description(`move to another engine: ${VOTABLE_ENGINES.join(', ')}`))
    .addHelpText('after', '\nExample:\n  quorate validators propose engine pbft --wallet org0')
    .action((name: string, options: SendOptions, command: Command) =>
      sendChange(command, options, { type: 'engine', engine: parseEngine(name) }),
    );
}

const power = integer(1, TOTAL_POWER_MAX);
const rulesVersion = integer(2, 999);
const height = integer(1, 10 ** 15 - 1);

function parseEngine(name: string): VotableEngine {
  if (isVotableEngine(name)) return name;
  throw usageError(
    `a network cannot move to an engine ${JSON.stringify(name)}`,
    didYouMean(name, VOTABLE_ENGINES, `it can move among ${VOTABLE_ENGINES.join(', ')}`),
  );
}

/** The ledger would apply the change at once, which is not what somebody who has mistyped a height wants. */
async function checkHeightAhead({ rpc }: SigningContext, from: number): Promise<void> {
  const { height } = unwrap(await rpc.call('chain_getStatus', {}));
  if (from > height) return;
  throw usageError(
    `--from-height ${from} has passed: the ledger is at height ${height}`,
    'give a later height, or none to apply the change from the block after the deciding vote',
  );
}

function proposing(change: Change): Operation {
  if (change.type === 'ether') return operationOf(proposeEther, change);
  if (change.type === 'parameters') return operationOf(proposeParameters, change);
  if (change.type === 'module') return operationOf(proposeModule, change);
  if (change.type === 'engine') return operationOf(proposeEngine, change);
  return change.type === 'replace' ? operationOf(proposeReplacement, change) : operationOf(propose, { change });
}

/** Returns the id of another member's open proposal of the same, and says that it gets the vote. */
async function findEqual(context: SigningContext, { change, isUnchecked }: Proposed): Promise<Hash | null> {
  const { rpc, home, output, options, chainInfo } = context;
  const open = unwrap(await everyItem(rpc, 'validator_listProposals', {}));
  const equal = open.find(each => isDeepStrictEqual(each.change, change) && each.isUnchecked === isUnchecked);
  if (!equal || equal.proposer === (await chainInfo.memberOf(readWallet(home, options.wallet).address))) return null;
  output.note(`${equal.proposer} has proposed the same, so this is a vote for ${equal.id}`);
  return equal.id as Hash;
}

/** `check` is one more that --anyway skips. */
export async function sendChange(
  command: Command,
  options: SendOptions,
  change: Change,
  check?: (context: SigningContext) => Promise<void>,
): Promise<void> {
  const listed = asListed(change);
  const unchecked = options.anyway && (change.type === 'module' || change.type === 'replace') ? change : null;
  let used: SigningContext | undefined;
  await send(contextOf(command), options, async context => {
    used ??= context;
    if (isWithoutNode(options))
      return [unchecked ? operationOf(proposeUnchecked, { change: unchecked }) : proposing(change)];
    const { rulesVersion } = unwrap(await context.rpc.call('chain_getStatus', {}));
    const isUnchecked = unchecked !== null && rulesVersion >= READINESS_DECLARED;
    if (isChecked(context.options)) await check?.(context);
    await reviewChange(context, { change: listed, isUnchecked });
    if (isChecked(context.options) && 'from' in change && change.from > 0) await checkHeightAhead(context, change.from);
    const equal = await findEqual(context, { change: listed, isUnchecked });
    // Earlier rules would open a second proposal.
    if (equal !== null && rulesVersion < PROPOSALS_JOINED) return [operationOf(vote, { proposal: equal })];
    return [isUnchecked ? operationOf(proposeUnchecked, { change: unchecked }) : proposing(change)];
  });
  await followChange(used!, listed);
}

/** Converts a change to the form in which nodes list it once it is proposed. */
function asListed(change: Change): ProposalState['change'] {
  if (!('key' in change)) return change;
  const key = publicKeyText(change.key);
  return change.type === 'replace' ? { ...change, key, newKey: publicKeyText(change.newKey) } : { ...change, key };
}
