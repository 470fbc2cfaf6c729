import type { Command } from 'commander';
import {
  type Context,
  contextOf,
  isChecked,
  isWithoutNode,
  parseBaseUnits,
  parseDisplayName,
  parseKey,
  readGenesis,
  resolveAddress,
  type SendOptions,
  type SigningContext,
  send,
  sendAction,
  table,
  vaultReports,
  withSendOptions,
} from '../../../cli/module.ts';
import type { BondState } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { formatAmount } from '../../../client/text/amount.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { bond } from '../../../ledger/system/staking/bond.ts';
import { claim } from '../../../ledger/system/staking/claim.ts';
import { declarationPayload, declare } from '../../../ledger/system/staking/declare.ts';
import type { Equivocation } from '../../../ledger/system/staking/evidence.ts';
import { slash } from '../../../ledger/system/staking/slash.ts';
import { unbond } from '../../../ledger/system/staking/unbond.ts';
import { withdraw } from '../../../ledger/system/staking/withdraw.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { openKey } from '../../../server/key-file.ts';
import { checkQuorumReady } from '../../validators/cli/readiness.ts';
import { changeByStake, equivocationIn, fetchStakingParams, hasNoRewards, requireStaking, stakeOf } from './stakes.ts';

interface AmountOptions extends SendOptions {
  readonly amount: string;
  /** Only for unbond. */
  readonly forGood?: true;
}

/** How much evidence goes into one transaction. More could exceed its size limit. */
const EVIDENCE_PER_TRANSACTION = 20;

export function registerStaking(program: Command): void {
  const staking = program.command('staking').description('stake tokens on validators, on networks with proof of stake');
  registerQueries(staking);
  registerAmounts(staking);
  registerOperations(staking);
}

function registerQueries(staking: Command): void {
  staking
    .command('list')
    .description('list validators with their stake, including those without voting power')
    .addHelpText('after', '\nExample:\n  quorate staking list')
    .action(async (_options, command: Command) => {
      const { rpc, output } = contextOf(command);
      const { token, amountOf } = await stakedToken(rpc);
      const validators = unwrap(await everyItem(rpc, 'staking_list', {}));
      output.answer({ token, validators }, () =>
        table(
          ['name', 'member', 'status', 'power', 'bonded', 'unbonding', 'accounts', 'key'],
          validators.map(({ name, member, status, power, bonded, unbonding, accounts, key }) => [
            name,
            member,
            wordsOf(status),
            power,
            amountOf(bonded),
            amountOf(unbonding),
            accounts,
            key,
          ]),
        ),
      );
    });
  staking
    .command('show <name-or-address>')
    .description('show the stake, pending withdrawals and rewards of an account')
    .addHelpText('after', '\nExample:\n  quorate staking show alice')
    .action(async (owner: string, _options, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      const address = resolveAddress(context, owner);
      const { token, amountOf } = await stakedToken(rpc);
      const { now } = unwrap(await rpc.call('chain_getStatus', {}));
      const bonds = unwrap(await everyItem(rpc, 'staking_listBonds', { address }));
      if (bonds.length > 0 && (await hasNoRewards(rpc)))
        output.note('the network has no rewards left: nothing is earned');
      const unbondingText = ({ amount, until }: BondState['unbonding'][number]) =>
        `${amountOf(amount)} ${until < now ? 'to withdraw' : `until ${until}`}`;
      output.answer({ address, token, bonds }, () =>
        bonds.length === 0
          ? `${address} has staked nothing`
          : table(
              ['validator', 'status', 'bonded', 'unbonding', 'earned', 'key'],
              bonds.map(({ name, status, bonded, unbonding, earned, key }) => [
                name,
                wordsOf(status),
                amountOf(bonded),
                unbonding.map(unbondingText).join(', ') || '-',
                amountOf(earned),
                key,
              ]),
            ),
      );
    });
}

/** Returns the staking token, and a function that formats amounts of it. Throws STAKING_OFF. */
async function stakedToken(rpc: Rpc) {
  const { token } = await fetchStakingParams(rpc);
  const { decimals } = unwrap(await rpc.call('token_get', { token }));
  return { token, amountOf: (units: string) => `${formatAmount(BigInt(units), decimals)} ${token}` };
}

function registerAmounts(staking: Command): void {
  const register = (name: string, description: string, operation: typeof bond | typeof unbond) =>
    withSendOptions(staking.command(`${name} <key>`).description(description))
      .requiredOption('--amount <amount>', 'how much of the staking token')
      .requiredOption('--wallet <name>', 'the wallet that signs')
      .option('--anyway', 'continue even if too few validators seem to be running to make blocks afterwards')
      .addHelpText('after', `\nExample:\n  quorate staking ${name} ed25519:0a1b… --amount 250 --wallet alice`)
      .action(
        sendAction(async (context: SigningContext<AmountOptions>, key: string) => {
          const { options, chainInfo, rpc } = context;
          const terms = isWithoutNode(options)
            ? requireStaking(readGenesis(options.genesis!).staking)
            : await fetchStakingParams(rpc);
          const amount = await parseBaseUnits(options.amount, terms.token, chainInfo.decimalsOf);
          const validator = parseKey(key);
          const stake = isWithoutNode(options) ? null : await stakeOf(rpc, validator);
          if (stake?.status === 'open') {
            const change = await changeByStake(terms, chainInfo, validator, stake, {
              account: resolveAddress(context, options.wallet),
              amount: operation === bond ? amount : -amount,
              forGood: options.forGood === true,
            });
            if (isChecked(options)) await checkQuorumReady(context, change);
          }
          return [operationOf(operation, { validator, amount })];
        }),
      );
  register('bond', 'stake tokens on a validator', bond);
  register(
    'unbond',
    'start to unbond stake; it can be withdrawn after the unbonding period, and slashed until then',
    unbond,
  ).option('--for-good', 'even if the validator can never get voting power again');
}

function registerOperations(staking: Command): void {
  const operations = [
    ['withdraw', 'withdraw stake whose unbonding period is over', withdraw],
    ['claim', 'claim your staking rewards', claim],
  ] as const;
  for (const [name, description, operation] of operations)
    withSendOptions(staking.command(`${name} <key>`).description(description))
      .requiredOption('--wallet <name>', 'the wallet that signs')
      .addHelpText('after', `\nExample:\n  quorate staking ${name} ed25519:0a1b… --wallet alice`)
      .action(sendAction((_context, key: string) => [operationOf(operation, { validator: parseKey(key) })]));
  withSendOptions(
    staking
      .command('declare <key-file>')
      .description('declare a validator of your member, so that it can be staked on'),
  )
    .requiredOption('--name <name>', 'a display name')
    .requiredOption('--wallet <name>', 'an account with the role validate')
    .addHelpText('after', '\nExample:\n  quorate staking declare node4/keys/validator.key --name node4 --wallet org4')
    .action(
      sendAction(async (context: SigningContext<SendOptions & { readonly name: string }>, file: string) => {
        const { options, chainInfo } = context;
        const key = openKey(file, vaultReports(context.output));
        const signature = await key.sign(
          declarationPayload(chainInfo.chainId, resolveAddress(context, options.wallet)),
        );
        return [operationOf(declare, { validator: key.publicKey, name: parseDisplayName(options.name), signature })];
      }),
    );
  withSendOptions(
    staking
      .command('slash')
      .description('submit evidence of contradicting votes that a node has seen, to have the validator slashed'),
  )
    .requiredOption('--wallet <name>', 'the wallet that signs; any account may')
    .addHelpText('after', '\nExample:\n  quorate staking slash --wallet alice')
    .action(async (options: SendOptions, command: Command) => {
      const context = contextOf(command);
      const { rpc, output } = context;
      await fetchStakingParams(rpc);
      const seen = unwrap(await everyItem(rpc, 'node_getEvidence', {})).map(equivocationIn);
      // One piece of evidence for each validator is enough, because nobody is slashed twice.
      const byOffender = new Map(seen.flatMap(found => (found ? [[found.offender, found] as const] : [])));
      if (byOffender.size === 0)
        return output.answer({ evidence: 0 }, () => 'this node has no evidence against a validator');
      const evidence = await slashable(context, [...byOffender.values()]);
      if (evidence.length === 0) return output.answer({ evidence: 0 }, () => 'there is no validator left to slash');
      const batch = evidence.slice(0, EVIDENCE_PER_TRANSACTION);
      await send(context, options, () => batch.map(found => operationOf(slash, found)));
    });
}

/**
 * Leaves out evidence that the ledger would refuse, and says why. All evidence goes into one transaction, so one
 * refusal would stop the others, too.
 */
async function slashable({ rpc, output }: Context, evidence: readonly Equivocation[]): Promise<Equivocation[]> {
  const reasonToSkip = async (found: Equivocation): Promise<string | null> => {
    const stake = await stakeOf(rpc, found.offender);
    if (stake === null) return 'was never declared for staking';
    return stake.status === 'slashed' ? 'was already slashed' : null;
  };
  const reasons = await Promise.all(evidence.map(reasonToSkip));
  for (const [i, reason] of reasons.entries())
    if (reason !== null) output.note(`${publicKeyText(evidence[i]!.offender)} ${reason}`);
  return evidence.filter((_, i) => reasons[i] === null);
}
