import type { Command } from 'commander';
import {
  AMOUNT_OPTION,
  type Context,
  contextOf,
  fieldTable,
  integer,
  parseBaseUnits,
  parseDisplayName,
  parseMemberId,
  parseReason,
  parseTokenSymbol,
  resolveAddress,
  type SendOptions,
  type SigningContext,
  sendAction,
  table,
  usageError,
  withSendOptions,
  writeStateProof,
} from '../../../cli/module.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { burn } from '../../../ledger/system/tokens/burn.ts';
import { create } from '../../../ledger/system/tokens/create.ts';
import { createWithTerms } from '../../../ledger/system/tokens/create-with-terms.ts';
import { forceTransfer } from '../../../ledger/system/tokens/force-transfer.ts';
import { freeze } from '../../../ledger/system/tokens/freeze.ts';
import { mint } from '../../../ledger/system/tokens/mint.ts';
import { setAdmins } from '../../../ledger/system/tokens/set-admins.ts';
import { setMembers } from '../../../ledger/system/tokens/set-members.ts';
import {
  DECIMALS_MAX,
  TOKEN_ADMINS_MAX,
  TOKEN_MEMBERS_MAX,
  TOKEN_TERMS,
  type TokenTerm,
  tokens,
} from '../../../ledger/system/tokens/token.ts';
import { unfreeze } from '../../../ledger/system/tokens/unfreeze.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { compareText } from '../../../ledger/types/bytes.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { requireActivePayee } from './payees.ts';

interface CreateOptions extends SendOptions, Partial<Record<TokenTerm, true>> {
  readonly name: string;
  readonly decimals: number;
  readonly admin?: readonly string[];
}

interface AmountOptions extends SendOptions {
  readonly amount: string;
}

export function registerToken(program: Command): void {
  const token = program.command('token').description('create, mint, burn and freeze tokens');
  registerQueries(token);
  registerCreate(token);
  registerSetAdmins(token);
  registerSetMembers(token);
  registerAmounts(token);
  registerForceTransfer(token);
  registerFreezing(token);
}

function registerQueries(token: Command): void {
  token
    .command('list')
    .description('list tokens with their supply')
    .addHelpText('after', '\nExample:\n  quorate token list')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const items = unwrap(await everyItem(rpc, 'token_list', {}));
      output.answer({ tokens: items }, () =>
        items.length === 0
          ? 'no tokens; an administrator can create one with quorate token create'
          : table(
              ['token', 'name', 'supply'],
              items.map(listed => [listed.token, listed.name, formatAmount(BigInt(listed.supply), listed.decimals)]),
            ),
      );
    });
  token
    .command('show <symbol>')
    .description('show a token: who created it on which terms, its decimals and admins')
    .addHelpText('after', '\nExample:\n  quorate token show QRT')
    .action(async (symbol: string, _options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const known = unwrap(await rpc.call('token_get', { token: parseTokenSymbol(symbol) }));
      const { creator, terms, members, rewardPool } = known;
      const pool = ['reward pool', formatAmount(BigInt(rewardPool), known.decimals)] as const;
      output.answer(known, () =>
        fieldTable([
          ['token', known.token],
          ['name', known.name],
          ['decimals', known.decimals],
          ['supply', formatAmount(BigInt(known.supply), known.decimals)],
          ...(rewardPool === '0' ? [] : [pool]),
          ['admins', known.admins.length === 0 ? 'none' : known.admins.join(' ')],
          ['creator', creator ?? '-'],
          ['terms', terms.length === 0 ? 'none' : terms.map(wordsOf).join(', ')],
          ...(members.length === 0 ? [] : [['members', members.join(' ')] as const]),
        ]),
      );
    });
  token
    .command('proof <symbol>')
    .description('write a proof of the supply of a token, for quorate verify')
    .requiredOption('--out <file>', 'the file to write')
    .addHelpText('after', '\nExample:\n  quorate token proof QRT --out supply.proof')
    .action(async (symbol: string, { out }: { out: string }, command: Command) => {
      const context = contextOf(command);
      const known = unwrap(await context.rpc.call('token_get', { token: parseTokenSymbol(symbol) }));
      await writeStateProof(context, out, tokens.path(known.token));
    });
}

function registerCreate(token: Command): void {
  withSendOptions(token.command('create <symbol>').description('create a token, with a supply of zero'))
    .requiredOption('--name <name>', 'a display name')
    .requiredOption('--decimals <n>', 'number of decimals; cannot be changed later', integer(0, DECIMALS_MAX))
    .option('--admin <address...>', 'accounts that may mint and freeze, by address or name (default: the signer)')
    .option('--forced-transfers', 'let the admins move the token from one account to another; cannot be changed later')
    .option('--members-only', 'only accounts of members can receive the token; cannot be changed later')
    .option(
      '--listed-members-only',
      'only accounts of members that the admins list can receive it: see quorate token set-members',
    )
    .requiredOption('--wallet <name>', 'an account with the role administer')
    .addHelpText('after', '\nExample:\n  quorate token create EUR --name "Euro" --decimals 2 --wallet org0')
    .action(
      sendAction((context: SigningContext<CreateOptions>, symbol: string) => {
        const { options } = context;
        const creation = {
          token: parseTokenSymbol(symbol),
          name: parseDisplayName(options.name),
          decimals: options.decimals,
          admins: adminsOf(context, options.admin ?? [options.wallet]),
        };
        const terms = TOKEN_TERMS.filter(term => options[term]);
        return [
          terms.length > 0 ? operationOf(createWithTerms, { ...creation, terms }) : operationOf(create, creation),
        ];
      }),
    );
}

function registerSetAdmins(token: Command): void {
  withSendOptions(
    token
      .command('set-admins <symbol> <name-or-address...>')
      .description('replace all admins of a token, the accounts that may mint and freeze it'),
  )
    .requiredOption('--wallet <name>', 'a present admin of the token')
    .addHelpText('after', '\nExample:\n  quorate token set-admins EUR org0 qr1… --wallet org0')
    .action(
      sendAction((context: SigningContext, symbol: string, accounts: readonly string[]) => [
        operationOf(setAdmins, { token: parseTokenSymbol(symbol), admins: adminsOf(context, accounts) }),
      ]),
    );
}

function registerSetMembers(token: Command): void {
  withSendOptions(
    token
      .command('set-members <symbol> [member...]')
      .description('replace the list of members whose accounts can receive a token created with --listed-members-only'),
  )
    .requiredOption('--wallet <name>', 'an admin of the token')
    .addHelpText('after', '\nExample:\n  quorate token set-members BOND org0 org1 --wallet org0')
    .action(
      sendAction((_context: SigningContext, symbol: string, ids: readonly string[]) => {
        const members = [...new Set(ids.map(parseMemberId))].sort(compareText);
        if (members.length > TOKEN_MEMBERS_MAX)
          throw usageError(`${members.length} members`, `a token lists at most ${TOKEN_MEMBERS_MAX} members`);
        return [operationOf(setMembers, { token: parseTokenSymbol(symbol), members })];
      }),
    );
}

function adminsOf(context: Context, texts: readonly string[]): readonly Address[] {
  const admins = [...new Set(texts.map(text => resolveAddress(context, text)))].sort(compareText);
  if (admins.length > TOKEN_ADMINS_MAX)
    throw usageError(`${admins.length} accounts as admins`, `a token has at most ${TOKEN_ADMINS_MAX} admins`);
  return admins;
}

function registerAmounts(token: Command): void {
  withSendOptions(token.command('mint <symbol>').description('issue new tokens to an account'))
    .requiredOption('--to <address>', 'an address, or a name from wallet list')
    .requiredOption(...AMOUNT_OPTION)
    .requiredOption('--wallet <name>', 'an admin of the token')
    .option('--anyway', 'pay an account that cannot send, too')
    .addHelpText('after', '\nExample:\n  quorate token mint EUR --to alice --amount 1000 --wallet org0')
    .action(
      sendAction(async (context: SigningContext<AmountOptions & { readonly to: string }>, symbol: string) => {
        const { options, chainInfo } = context;
        const to = resolveAddress(context, options.to);
        const amount = await parseBaseUnits(options.amount, parseTokenSymbol(symbol), chainInfo.decimalsOf);
        const operations = [operationOf(mint, { token: symbol, to, amount })];
        await requireActivePayee(context, to, operations);
        return operations;
      }),
    );
  withSendOptions(token.command('burn <symbol>').description('destroy tokens from your own balance'))
    .requiredOption(...AMOUNT_OPTION)
    .requiredOption('--wallet <name>', 'the wallet whose tokens are burnt')
    .addHelpText('after', '\nExample:\n  quorate token burn EUR --amount 12.5 --wallet alice')
    .action(
      sendAction(async ({ options, chainInfo }: SigningContext<AmountOptions>, symbol: string) => {
        const amount = await parseBaseUnits(options.amount, parseTokenSymbol(symbol), chainInfo.decimalsOf);
        return [operationOf(burn, { token: symbol, amount })];
      }),
    );
}

interface ForceOptions extends AmountOptions {
  readonly from: string;
  readonly to: string;
  readonly reason: string;
}

function registerForceTransfer(token: Command): void {
  withSendOptions(
    token
      .command('force-transfer <symbol>')
      .description('move tokens from one account to another, if the token was created with --forced-transfers'),
  )
    .requiredOption('--from <address>', 'the account that loses the amount: an address, or a name from wallet list')
    .requiredOption('--to <address>', 'the account that gets it')
    .requiredOption(...AMOUNT_OPTION)
    .requiredOption('--reason <text>', 'why, such as the number of a court order: everybody can read it')
    .requiredOption('--wallet <name>', 'an admin of the token')
    .option('--anyway', 'pay an account that cannot send, too')
    .addHelpText(
      'after',
      '\nExample:\n' +
        '  quorate token force-transfer EUR --from qr1… --to alice --amount 12.5 --reason "lost key" --wallet org0',
    )
    .action(
      sendAction(async (context: SigningContext<ForceOptions>, symbol: string) => {
        const { options, chainInfo } = context;
        const from = resolveAddress(context, options.from);
        const to = resolveAddress(context, options.to);
        const amount = await parseBaseUnits(options.amount, parseTokenSymbol(symbol), chainInfo.decimalsOf);
        const reason = parseReason(options.reason);
        const operations = [operationOf(forceTransfer, { token: symbol, from, to, amount, reason })];
        await requireActivePayee(context, to, operations);
        return operations;
      }),
    );
}

function registerFreezing(token: Command): void {
  const operations = [
    [
      'freeze',
      'stop an account from sending and receiving a token; deals that another ledger decides are still paid',
      freeze,
    ],
    ['unfreeze', 'let a frozen account send and receive a token again', unfreeze],
  ] as const;
  for (const [name, description, operation] of operations)
    withSendOptions(token.command(`${name} <symbol> <name-or-address>`).description(description))
      .requiredOption('--wallet <name>', 'an admin of the token')
      .addHelpText('after', `\nExample:\n  quorate token ${name} EUR qr1… --wallet org0`)
      .action(
        sendAction((context, symbol: string, account: string) => [
          operationOf(operation, { token: parseTokenSymbol(symbol), account: resolveAddress(context, account) }),
        ]),
      );
}
