import { type Command, Option } from 'commander';
import type { Modules } from '../../../cli/module.ts';
import {
  type ChainInfo,
  type Context,
  chainInfoFromNode,
  contextOf,
  isWithoutNode,
  type Nodes,
  paragraph,
  parseBaseUnits,
  parseDuration,
  refusalHint,
  repeatable,
  resolveAddress,
  type SendOptions,
  selectSynced,
  send,
  usageError,
  withSendOptions,
} from '../../../cli/module.ts';
import { applyRule } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Refusal } from '../../../ledger/module/operation.ts';
import { checkParties } from '../../../ledger/system/tokens/permissions.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { ChainId, Millis } from '../../../ledger/types/ids.ts';
import { checkCanSign } from '../client/party.ts';
import { checkMutualTrust } from '../client/terms.ts';
import { PAYMENTS_MAX, type Payment, partiesOf } from '../rules/deal.ts';
import { open } from '../rules/open.ts';
import { setAside } from '../rules/set-aside.ts';
import { noteForcedTransfers, othersOption, parseOtherNodes } from './ledgers.ts';
import { parseSum, parseSumOnLedger, type Sum, type SumOnLedger } from './sum.ts';

interface OpenOptions extends SendOptions {
  readonly openFor: number;
}

interface OfferOptions extends OpenOptions {
  readonly give: Sum;
  readonly for: Sum;
  readonly other?: Nodes;
}

interface SeveralOptions extends OpenOptions {
  readonly pay: readonly PlannedPayment[];
  readonly other: readonly Nodes[];
}

/** A payment as typed. `ledger` is null if the user has not named it. */
interface PlannedPayment extends SumOnLedger {
  readonly from: string;
  readonly to: string;
}

export function registerOffer(deal: Command): void {
  withOpenOptions(
    deal
      .command('offer <account>')
      .description('offer tokens to an account in exchange for others, and set them aside'),
  )
    .requiredOption('--give <sum>', 'such as "100 QRT"', parseSum)
    .requiredOption('--for <sum>', 'such as "30 EUR"', parseSum)
    .option(
      '--other <url>',
      'a node of the ledger on which the other party pays (default: the same ledger)',
      parseSingleOther,
    )
    .requiredOption('--wallet <name>', 'the wallet that gives, and receives the other amount')
    .addHelpText(
      'after',
      paragraph(
        '--rpc must be a node of the ledger on which you pay, which decides the deal. ' +
          'An offer is open for at most 30 days.',
      ),
    )
    .addHelpText(
      'after',
      '\nExample:\n' +
        '  quorate deal offer qr1… --give "100 QRT" --for "30 EUR" --other http://127.0.0.1:8401 --wallet alice',
    )
    .action(async (account: string, options: OfferOptions, command: Command) => {
      const context = contextOf(command);
      const { wallet, give, for: get, other } = options;
      if (resolveAddress(context, wallet) === resolveAddress(context, account))
        throw usageError('this offer is to the wallet that makes it', 'give the account of the other party');
      await openDeal(context, options, other === undefined ? [] : [other], (here, there = here) => [
        { ...give, from: wallet, to: account, ledger: here },
        { ...get, from: account, to: wallet, ledger: there },
      ]);
    });
}

export function registerOpen(deal: Command): void {
  withOpenOptions(
    deal.command('open').description('offer a deal between three or more parties, and set aside what you pay'),
  )
    .requiredOption(
      '--pay <payment>',
      'such as "100 QRT on ledger-a from alice to bob"; give the option once for each payment',
      repeatable(parsePayment),
    )
    .addOption(othersOption())
    .requiredOption('--wallet <name>', 'the wallet that opens the deal')
    .addHelpText(
      'after',
      `\nA payment that names no ledger is on that of --rpc. A deal has at most ${PAYMENTS_MAX} payments.\n\n` +
        'Example:\n  quorate deal open --pay "100 QRT from alice to bob" ' +
        '--pay "30 EUR on ledger-b from bob to carol" --pay "5 GLD from carol to alice" ' +
        '--other http://127.0.0.1:8401 --wallet alice',
    )
    .action(async (options: SeveralOptions, command: Command) => {
      const context = contextOf(command);
      if (options.pay.length > PAYMENTS_MAX)
        throw usageError(`a deal has at most ${PAYMENTS_MAX} payments`, 'make several deals');
      await openDeal(context, options, options.other, here =>
        options.pay.map(payment => ({ ...payment, ledger: payment.ledger ?? here })),
      );
    });
}

const withOpenOptions = (command: Command): Command =>
  withSendOptions(command).addOption(
    new Option('--open-for <time>', 'how long the offer is open, such as 90s, 10m, 24h, 7d')
      .argParser(parseDuration)
      .default(parseDuration('24h'), '24h'),
  );

function parseSingleOther(urls: string, before?: Nodes): Nodes {
  if (before !== undefined)
    throw usageError('--other is given twice', 'an offer involves two ledgers at most: use quorate deal open');
  return parseOtherNodes(urls);
}

function parsePayment(text: string): PlannedPayment {
  const [, sum, from, to] = /^(.+)\s+from\s+(\S+)\s+to\s+(\S+)\s*$/.exec(text) ?? [];
  if (sum === undefined || from === undefined || to === undefined)
    throw usageError(
      `${JSON.stringify(text)} is not a payment`,
      'write it like "12.5 QRT from alice to bob" or "12.5 QRT on ledger-a from alice to bob"',
    );
  return { ...parseSumOnLedger(sum), from, to };
}

interface DealLedger extends ChainInfo {
  readonly rpc: Rpc;
}

/**
 * Opens a deal that the ledger of `context` decides, and sets aside what the wallet pays on that ledger. Refuses before
 * that if the deal could not be completed. `plan` gets the ids of the ledgers, the deciding one first, and returns the
 * payments as typed.
 */
async function openDeal(
  context: Context,
  options: OpenOptions,
  otherNodes: readonly Nodes[],
  plan: (here: ChainId, ...others: readonly ChainId[]) => readonly (PlannedPayment & { readonly ledger: ChainId })[],
): Promise<void> {
  const { output } = context;
  const opener = resolveAddress(context, options.wallet);
  await send(context, options, async ({ chainInfo: thisLedger, rpc }) => {
    const others = await Promise.all(
      otherNodes.map(async otherNode => {
        const { rpc } = await selectSynced(otherNode);
        return { ...(await chainInfoFromNode(rpc)), rpc };
      }),
    );
    const planned = plan(thisLedger.chainId, ...others.map(other => other.chainId));
    const payments = await Promise.all(
      planned.map(async ({ ledger, token, amount, ...parties }) => {
        const from = resolveAddress(context, parties.from);
        const to = resolveAddress(context, parties.to);
        const decimalsOf = decimalsOn([thisLedger, ...others], ledger);
        return { ledger, from, to, token, amount: await parseBaseUnits(amount, token, decimalsOf) };
      }),
    );
    const decider = isWithoutNode(options) ? null : { ...thisLedger, rpc };
    await checkCompletable(payments, decider, others, opener, context.modules);
    for (const payment of payments.filter(({ to }) => to === opener)) {
      const ledger = [decider, ...others].find(known => known?.chainId === payment.ledger);
      if (ledger) await noteForcedTransfers(output, ledger.rpc, payment);
    }
    for (const { from, to, amount, token, ledger } of planned)
      output.note(`${from} gives ${to} ${amount} ${token} on ${ledger}`);
    const isPaidNow = payments.map(({ from, ledger }) => from === opener && ledger === thisLedger.chainId);
    const acceptors = new Set(planned.flatMap(({ from }, i) => (isPaidNow[i] ? [] : [from])));
    const otherNode = others.map(({ chainId }) => ` and one of ${chainId} for --other`).join('');
    for (const name of acceptors)
      output.note(
        `${name} accepts it with quorate deal accept ID --give SUM --for SUM, with a node of ${thisLedger.chainId} for --rpc${otherNode}`,
      );
    const opening = (until: Millis) => [
      operationOf(open, { payments, until }),
      ...isPaidNow.flatMap((isPaid, payment) =>
        isPaid ? [operationOf(setAside, { which: { type: 'here', deal: null }, payment })] : [],
      ),
    ];
    return { operations: opening(thisLedger.now() + options.openFor), withoutTimestamps: opening(options.openFor) };
  });
}

/** Finds the decimals of tokens on one of the ledgers. Throws USAGE if there is no node of it. */
function decimalsOn(ledgers: readonly ChainInfo[], ledger: ChainId): ChainInfo['decimalsOf'] {
  const found = ledgers.find(info => info.chainId === ledger);
  if (found === undefined)
    throw usageError(`a payment is on ${ledger}, and no node of that ledger is given`, 'name one with --other');
  if (ledgers.length > 1) return found.decimalsOf;
  // Perhaps --other is missing: this ledger does not know the tokens of another one.
  return token =>
    found.decimalsOf(token).catch((error: FaultError) => {
      const { code, message, hint } = error;
      if (code !== 'UNKNOWN_TOKEN') throw error;
      throw new FaultError({ code, message, hint: `name a node of its ledger with --other, or ${hint}` });
    });
}

/**
 * Throws unless the ledgers trust each other, every party can sign where it has to, and all payments are permitted.
 * Otherwise what is set aside would be locked until the deal expires, for nothing. `decider` is null if no node of it
 * may be asked.
 */
async function checkCompletable(
  payments: readonly Payment[],
  decider: DealLedger | null,
  others: readonly DealLedger[],
  opener: Address,
  modules: Modules,
): Promise<void> {
  const ledgers = decider === null ? others : [decider, ...others];
  for (const { rpc, chainId } of ledgers) {
    const isDecider = rpc === decider?.rpc;
    if (decider !== null && !isDecider) unwrap(await checkMutualTrust(decider.rpc, rpc));
    const parties = partiesOf(payments.filter(payment => isDecider || payment.ledger === chainId));
    // Do not check the opener on the deciding ledger: the node does that when it receives the transaction.
    for (const address of new Set(parties))
      if (!isDecider || address !== opener) unwrap(await checkCanSign(rpc, { address }));
  }
  for (const { rpc, chainId } of ledgers)
    for (const { token, from, to } of payments.filter(payment => payment.ledger === chainId)) {
      const permitted = await applyRule(rpc, state => checkParties(state, token, from, to));
      if (!permitted.ok) throw partyFault(permitted, token, chainId, modules);
    }
}

const partyFault = ({ code, concerns }: Refusal, token: string, ledger: ChainId, modules: Modules): FaultError =>
  new FaultError({
    code,
    message: `${concerns} cannot take part in a payment of ${token} on ${ledger}: ${refusalText(code)}`,
    hint: `nothing was set aside: ${refusalHint(code, modules)}, with a node of ${ledger} for --rpc`,
  });
