import type { Command } from 'commander';
import {
  type Context,
  confirm,
  contextOf,
  faultLine,
  type Nodes,
  OFFLINE_OPTION,
  onceOption,
  onTerminationSignal,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  parseHash,
  printable,
  redactedUrls,
  resolveAddress,
  rpcOptionText,
  selectSynced,
  send,
  timeoutOption,
  unlessDown,
  usageError,
  validForOption,
} from '../../../cli/module.ts';
import type { DealPayment } from '../../../client/api.ts';
import { findCompletedIn, once } from '../../../client/idempotency/idempotency.ts';
import { lookUpAll } from '../../../client/reading/lookups.ts';
import { isTransient } from '../../../client/rpc/node-faults.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { type Fault, FaultError, unwrap } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { type DealStep, ledgerMissing, nextPayment, settleDeal } from '../client/deal.ts';
import { canSettle, type DealStatus, dealStatus, dealStatusText } from '../client/status.ts';
import { readDeal } from '../client/terms.ts';
import { setAside } from '../rules/set-aside.ts';
import {
  type Answers,
  connectLedgers,
  dealsOf,
  dealText,
  fetchDealViews,
  noteForcedTransfers,
  othersOption,
  paymentTexts,
  type QueriedDeal,
  queryAll,
  reportUnreachable,
} from './ledgers.ts';
import { areAgreed, parseSumOnLedger, type SumOnLedger } from './sum.ts';

interface SettleOptions extends PassphraseOptions {
  readonly wallet: string;
  readonly other: readonly Nodes[];
  readonly timeout: number;
}

interface AcceptOptions extends SettleOptions {
  readonly offline?: string | true;
  readonly validFor?: number;
  readonly once?: string;
  readonly give?: readonly SumOnLedger[];
  readonly for?: readonly SumOnLedger[];
}

const withSettleOptions = (command: Command): Command =>
  command
    .requiredOption('--wallet <name>', 'the wallet that signs, on each ledger')
    .addOption(othersOption())
    .option(...PASSPHRASE_OPTION)
    .addOption(timeoutOption());

const parseAgreed = (text: string, before: readonly SumOnLedger[] = []): readonly SumOnLedger[] =>
  text === 'nothing' ? before : [...before, parseSumOnLedger(text)];

export function registerSettling(deal: Command): void {
  withSettleOptions(deal.command('accept <id>').description('make your payment, and settle the deal if possible'))
    .option('--give <sum>', 'what the wallet has agreed to give, such as "30 EUR"', parseAgreed)
    .option('--for <sum>', 'what it has agreed to get, such as "100 QRT", or nothing', parseAgreed)
    .addOption(onceOption())
    .option(...OFFLINE_OPTION)
    .addOption(validForOption())
    .addHelpText(
      'after',
      '\nIf several payments were agreed, repeat --give or --for. Without both, the command asks on the terminal.\n\n' +
        'Example:\n' +
        '  quorate deal accept 5a1c9d44… --give "30 EUR" --for "100 QRT" --other http://127.0.0.1:8401 --wallet bob',
    )
    .action((id: string, options: AcceptOptions, command: Command) =>
      accept(contextOf(command), parseHash(id), options),
    );
  withSettleOptions(
    deal.command('settle [id]').description('settle a deal by passing proofs between its ledgers; anyone may do this'),
  )
    .addHelpText(
      'after',
      '\nWithout an id, settles all deals of the wallet that can be settled. ' +
        'That returns what is set aside for offers that have expired.\n\nExample:\n' +
        '  quorate deal settle 5a1c9d44… --other http://127.0.0.1:8401 --wallet alice',
    )
    .action(async (id: string | undefined, options: SettleOptions, command: Command) => {
      const context = contextOf(command);
      if (id === undefined) return settleAll(context, options);
      const session = await openSession(context, parseHash(id), options, null);
      const before = await fetchStates(session);
      const account = await openSignatory(context, options.wallet, options);
      await printResult(session, await settleOne(session, before, account, options));
    });
}

/** A deal, and the nodes of its ledgers as given on the command line. */
interface DealRequest {
  readonly deal: TransactionId;
  /** The ledger that decides the deal comes first. */
  readonly givenNodes: readonly [Nodes, ...Nodes[]];
  /** The account that accepts the deal; null for `deal settle`, which accepts nothing. */
  readonly payer: Address | null;
}

/** A deal together with the nodes of its ledgers that answer. */
interface DealSession extends DealRequest {
  readonly context: Context;
  /** The ledger that decides the deal comes first. */
  readonly ledgers: readonly [Nodes, ...Nodes[]];
  /** Why other ledgers do not answer. Whatever is possible without them is still done. */
  readonly unreachable: readonly Fault[];
}

/** Puts the nodes first whose ledger decides the deal, as far as that is known. Users may name them in any order. */
async function deciderFirst(deal: TransactionId, given: DealRequest['givenNodes']): Promise<DealRequest['givenNodes']> {
  const answers = await Promise.all(given.map(({ rpc }) => unlessDown(rpc).call('deal_get', { deal })));
  const decider = given.find((_, i) => {
    const answer = answers[i]!;
    return answer.ok && (answer.value.open ?? answer.value.ended?.terms);
  });
  return decider === undefined ? given : [decider, ...given.filter(ledger => ledger !== decider)];
}

async function openSession(
  context: Context,
  deal: TransactionId,
  { other }: SettleOptions,
  payer: Address | null,
): Promise<DealSession> {
  const givenNodes = await deciderFirst(deal, [context, ...other]);
  const request: DealRequest = { deal, givenNodes, payer };
  const [first, ...rest] = givenNodes;
  const [decider, others] = await Promise.all([queryAll([first], selectSynced), queryAll(rest, selectSynced)]);
  const [nodes] = decider.answers;
  if (nodes === undefined)
    throw await blockedFault(request, (await fetchDealViews(deal, others.answers)).answers, decider.unreachable[0]!);
  const { answers, unreachable } = others;
  return { ...request, context: { ...context, ...nodes }, ledgers: [nodes, ...answers], unreachable };
}

/** Fetches the state of the deal from each of its ledgers, in their order. */
async function fetchStates({ deal, ledgers }: DealSession): Promise<readonly QueriedDeal[]> {
  const { answers, unreachable } = await fetchDealViews(deal, ledgers);
  if (unreachable.length > 0) throw new FaultError(unreachable[0]!);
  return answers;
}

async function accept(given: Context, deal: TransactionId, options: AcceptOptions): Promise<void> {
  const payer = resolveAddress(given, options.wallet);
  const session = await openSession(given, deal, options, payer);
  const { home, rpc, output } = session.context;
  // Show the deal before asking for the passphrase: mistakes are reported at once, and the user can read what they
  // agree to.
  const offered = unwrap(await readDeal(rpc, deal));
  const [first, ...others] = await fetchStates(session);
  const views = [{ ...first!, state: offered }, ...others];
  output.note(await dealText(deal, views, home));
  const nothingToPay = await nothingToPayFault(payer, views, options.wallet);
  const isRepeated = await wasAcceptedOnce(session, payer, options.once);
  if (nothingToPay !== null && !(isRepeated && nothingToPay.code === 'ALREADY_SET_ASIDE')) throw nothingToPay;
  if (offered.open !== null && session.unreachable.length > 0)
    throw await blockedFault(session, views, session.unreachable[0]!);
  await agreeToTerms(session, payer, views, options);
  if (options.offline !== undefined) return writeOffline(session, payer, views, options);
  const account = await openSignatory({ home, output }, options.wallet, options);
  const settled = await settleOne(session, views, account, options);
  const status = dealStatus(settled.answers);
  if (status.outcome === 'off') throw dealOverFault(status);
  await printResult(session, settled);
}

/**
 * Says what the wallet gives and gets in the deal, and whether others can take that away again. Throws TERMS_DIFFER if
 * the options of the command say otherwise. Unless they name all terms, has the user confirm them, or throws
 * TERMS_MISSING or DECLINED.
 */
async function agreeToTerms(
  session: DealSession,
  payer: Address,
  views: readonly QueriedDeal[],
  { wallet, give, for: get }: AcceptOptions,
): Promise<void> {
  const { context, ledgers, deal } = session;
  const { allPaymentsKnown, payments } = dealStatus(views);
  // Without a node of the deciding ledger, nothing will be accepted.
  if (!allPaymentsKnown) return;
  // Without its ledger, the amount of a payment can be neither compared nor shown with its decimals.
  const unknown = payments.find(payment => !views.some(({ ledger }) => ledger === payment.ledger));
  if (unknown !== undefined && isOpen(views))
    throw await blockedFault(session, views, ledgerMissing(unknown.ledger).toJSON());
  const given = payments.filter(payment => payment.from === payer);
  const received = payments.filter(payment => payment.to === payer);
  // Whoever reads only the list of all payments may not notice that one of them goes to another account.
  const sumOf = async (own: readonly DealPayment[]) => (await paymentTexts(own, views)).join(' and ') || 'nothing';
  const terms = `gives ${await sumOf(given)}, and gets ${await sumOf(received)}`;
  context.output.note(printable(`${wallet} ${terms}`));
  if ((give && !(await areAgreed(give, given, views))) || (get && !(await areAgreed(get, received, views))))
    throw new FaultError({
      code: 'TERMS_DIFFER',
      message: `these are not the terms that --give and --for name: in this deal, ${wallet} ${terms}`,
      hint: 'nothing was accepted: check what was agreed, and ask for a new offer',
    });
  for (const payment of received) {
    const nodes = ledgers[views.findIndex(({ ledger }) => ledger === payment.ledger)];
    if (nodes !== undefined) await noteForcedTransfers(context.output, nodes.rpc, payment);
  }
  if (!isOpen(views) || (give && get)) return;
  if (unwrap(await fetchTransaction(context.rpc, deal)).body.sender === payer) return;
  const isConfirmed = await confirm(`${wallet} ${terms}. Accept?`);
  if (isConfirmed) return;
  // The hint does not repeat the offer: pasted into the command, it would check nothing.
  throw new FaultError({
    code: isConfirmed === null ? 'TERMS_MISSING' : 'DECLINED',
    message: `nothing was accepted: in this deal, ${wallet} ${terms}`,
    hint: 'name what was agreed with both --give and --for, or confirm the terms on a terminal',
  });
}

/** What the name of --once stands for, however many payments and proofs it takes. */
const acceptanceOf = (deal: TransactionId): readonly Operation[] => [
  operationOf(setAside, { which: { type: 'here', deal }, payment: 0 }),
];

/** The operation that records the name on a ledger; none if it is recorded there. Throws NAME_TAKEN. */
async function namingOn(ledger: Rpc, { deal }: DealSession, sender: Address, name: string): Promise<Operation[]> {
  const operations = [once(sender, name, acceptanceOf(deal))];
  const done = unwrap(await findCompletedIn(ledger, { sender, operations }));
  return done.length > 0 ? [] : operations;
}

/** Whether a ledger has recorded a payment for the deal under this name. Throws NAME_TAKEN. */
async function wasAcceptedOnce(session: DealSession, payer: Address, name: string | undefined): Promise<boolean> {
  if (name === undefined) return false;
  const namings = await Promise.all(session.ledgers.map(({ rpc }) => namingOn(rpc, session, payer, name)));
  return namings.some(operations => operations.length === 0);
}

/**
 * Returns why the account has nothing to set aside for the deal. Returns null if it has, or if the deal is made: then
 * the other ledgers may still have to learn that.
 */
async function nothingToPayFault(
  payer: Address,
  views: readonly QueriedDeal[],
  wallet: string,
): Promise<FaultError | null> {
  const status = dealStatus(views);
  const { outcome, payments } = status;
  if (payments.length > 0 && payments.every(payment => payment.from !== payer))
    return usageError(
      `${wallet} has nothing to pay in this deal`,
      'use the wallet of an account that has to pay: see quorate deal show',
    );
  if (outcome === 'off') return dealOverFault(status);
  // Only the ledger that decides the deal counts here: this command reports to it whatever it does not know yet.
  const open = views[0]!.state?.open;
  if (!open || open.payments.some(payment => payment.from === payer && !payment.setAside)) return null;
  const missing = payments.filter(payment => ['notSetAside', 'unknown'].includes(payment.status));
  const sums = await paymentTexts(missing, views);
  const waits = missing.map(({ from }, i) => `for ${from} to set aside ${sums[i]}`);
  return new FaultError({
    code: 'ALREADY_SET_ASIDE',
    message:
      `${wallet} has already set aside what it has to pay: ` +
      `the deal waits ${waits.join(', and ') || 'to be settled'}`,
    hint:
      'nothing was accepted: ' +
      `${waits.length > 0 ? 'each of these accounts has to accept it' : 'quorate deal settle completes it'}`,
  });
}

const dealOverFault = ({ payments }: DealStatus): FaultError =>
  new FaultError({
    code: 'DEAL_OVER',
    message:
      'nobody is paid: the deal was cancelled, has expired, ' +
      'or an account in it was frozen or may not receive the token',
    hint: payments.some(payment => payment.status === 'setAside' || payment.status === 'unknown')
      ? 'quorate deal settle returns what is still set aside; add --other for each other ledger'
      : 'ask for a new offer',
  });

/**
 * Whether the deal was shown as open, with terms that {@link readDeal} has verified. Only then may anything be paid: a
 * dishonest node could invent the terms of a deal that has ended, and report it as open afterwards.
 */
const isOpen = ([deciding]: readonly QueriedDeal[]): boolean => Boolean(deciding?.state?.open);

/** Writes the payment to a file, for accounts whose keys are on other machines, or that need several signatures. */
async function writeOffline(
  session: DealSession,
  payer: Address,
  shown: readonly QueriedDeal[],
  options: AcceptOptions,
): Promise<void> {
  const { context, deal, ledgers } = session;
  const [decider, ...others] = ledgers.map(ledger => ledger.rpc);
  const step = isOpen(shown) ? unwrap(await nextPayment(deal, { decider: decider!, others }, payer)) : null;
  if (step === null)
    throw new FaultError({
      code: 'ALREADY_SET_ASIDE',
      message: `${options.wallet} has already set aside what it has to pay`,
      hint: `there is nothing to sign, as the deal is ${dealStatusText(dealStatus(shown))}`,
    });
  const nodes = ledgers.find(ledger => ledger.rpc === step.rpc)!;
  const { once: name, ...unnamed } = options;
  const naming = name === undefined || step.action !== 'setAside' ? [] : await namingOn(step.rpc, session, payer, name);
  await send({ ...context, ...nodes }, unnamed, () => [...naming, step.operation]);
  context.output.note(`for ${step.ledger}: quorate tx submit FILE${rpcOptionText(nodes.urls)}`);
  // An error, so that no script takes it for the payment.
  if (step.action === 'checkpoint')
    throw new FaultError({
      code: 'CHECKPOINT_NEEDED',
      message: `what was signed is not the payment, but a checkpoint that ${step.ledger} needs first`,
      hint: 'submit it there, then run this command again',
      data: { ledger: step.ledger },
    });
  context.output.note(`then anybody can run: ${settleCommand(session)}`);
}

const settleCommand = ({ deal, givenNodes: [decider, ...others] }: DealRequest): string =>
  `quorate deal settle ${deal}${rpcOptionText(decider.urls)}` +
  `${others.map(({ urls }) => ` --other ${redactedUrls(urls)}`).join('')} --wallet NAME`;

/** What the ledger does in each step, as shown to the user. */
const STEP_WORDS = {
  setAside: 'sets aside what you pay',
  report: 'records that it is set aside',
  callOff: 'cancels it, as it has expired',
  settle: 'records how it ended',
  checkpoint: 'records how the validators of the other ledger have changed',
} as const;

/**
 * Settles the deal as far as possible, and returns its state on each ledger afterwards. `before` is the state so far.
 */
async function settle(
  session: DealSession,
  before: readonly QueriedDeal[],
  account: Signatory,
  { timeout: timeoutMs, once: name }: AcceptOptions,
  note: (text: string) => void,
): Promise<Answers<QueriedDeal>> {
  const { deal, ledgers, unreachable } = session;
  const [decider, ...others] = ledgers.map(ledger => ledger.rpc);
  const onStep = ({ ledger, action }: DealStep) => note(`${ledger} ${STEP_WORDS[action]}`);
  const shouldAccept = session.payer !== null && isOpen(before);
  const agreed = before[0]?.state?.open?.payments ?? [];
  const beforePayment = async (ledger: Rpc) =>
    name === undefined ? [] : namingOn(ledger, session, account.address, name);
  const options = { account, shouldAccept, agreed, beforePayment, timeoutMs, onStep };
  const settled = await settleDeal(deal, { decider: decider!, others }, options);
  if (!settled.ok) {
    const isUnreachable = settled.error.code === 'LEDGER_MISSING' && unreachable.length > 0;
    throw await unsettledFault(session, before, isUnreachable ? unreachable[0]! : settled.error);
  }
  const views = await fetchDealViews(deal, ledgers);
  return { ...views, unreachable: [...unreachable, ...views.unreachable] };
}

/** Settles the only deal of a command. */
function settleOne(session: DealSession, before: readonly QueriedDeal[], account: Signatory, options: AcceptOptions) {
  const { output } = session.context;
  const release = onTerminationSignal(() => output.fault(interruptedFault(settleCommand(session))));
  return settle(session, before, account, options, text => output.note(printable(text))).finally(release);
}

type SettledDeal = { readonly id: TransactionId } & (
  | (DealStatus & { readonly error: null })
  | { readonly error: Fault }
);

/** Settles every deal of the wallet's account that can be settled now. One that fails does not hold up the others. */
async function settleAll(context: Context, options: SettleOptions): Promise<void> {
  const { home, output } = context;
  const { answers: ledgers, unreachable } = await connectLedgers([context, ...options.other]);
  const unknown = reportUnreachable(output, unreachable);
  const due = (await dealsOf(resolveAddress(context, options.wallet), ledgers)).filter(canSettle);
  const account = due.length === 0 ? null : await openSignatory({ home, output }, options.wallet, options);
  const release = onTerminationSignal(() => output.fault(interruptedFault('run the command again')));
  // `lookUpAll` may repeat a call. That is safe, as settling takes no step twice.
  const deals = await lookUpAll(due, async ({ id }): Promise<SettledDeal> => {
    try {
      const session = await openSession(context, id, options, null);
      const note = (text: string) => output.note(printable(`${id}: ${text}`));
      const result = await settle(session, await fetchStates(session), account!, options, note);
      if (result.unreachable.length > 0) throw await blockedFault(session, result.answers, result.unreachable[0]!);
      return { id, ...dealStatus(result.answers), error: null };
    } catch (error) {
      if (!(error instanceof FaultError)) throw error;
      return { id, error: error.toJSON() };
    }
  }).finally(release);
  const text = (deal: SettledDeal) =>
    `${deal.id}: ${deal.error === null ? dealStatusText(deal) : faultLine(deal.error)}`;
  output.answer(
    { deals, unreachable: unknown },
    () => deals.map(text).map(printable).join('\n') || 'no deal of this wallet can be settled now',
  );
  const failed = deals.filter(deal => deal.error !== null).length;
  if (failed > 0)
    throw new FaultError({
      code: 'DEAL_UNSETTLED',
      message: `${failed} of ${deals.length} deals could not be settled`,
      hint: 'see the reasons above, and run the command again: nothing is done twice',
    });
  // There may be more deals that only this ledger knows.
  if (unreachable.length > 0) throw new FaultError(unreachable[0]!);
}

const interruptedFault = (hint: string): Fault => ({
  code: 'OUTCOME_UNKNOWN',
  message: 'interrupted: what is set aside stays set aside until somebody settles the deal',
  hint,
});

/** Refusals that concern only the signing account: another account can settle the deal. */
const SENDER_REFUSALS: readonly string[] = ['UNKNOWN_ACCOUNT', 'NOT_AUTHORISED', 'WRONG_KEYS'];

/** Whether the fault may go away without anybody doing something. */
const isTemporary = (fault: Fault): boolean =>
  isTransient(fault) || ['OUTCOME_UNKNOWN', 'DEAL_UNSETTLED'].includes(fault.code);

async function unsettledFault(session: DealSession, before: readonly QueriedDeal[], fault: Fault): Promise<FaultError> {
  const { deal, ledgers } = session;
  const { answers } = await fetchDealViews(deal, ledgers, { retryTimeoutMs: 0 });
  // If a ledger does not answer any more, use its last answer.
  const views = before.map(({ unitOf, ...each }) => ({
    ...(answers.find(({ ledger }) => ledger === each.ledger) ?? each),
    unitOf,
  }));
  return blockedFault(session, views, fault);
}

/** Adds to a fault that stops a deal which amounts are set aside meanwhile, and who can settle the deal. */
async function blockedFault(request: DealRequest, views: readonly QueriedDeal[], fault: Fault): Promise<FaultError> {
  const status = dealStatus(views);
  const setAside = status.payments.filter(payment => payment.status === 'setAside');
  // An account that has not accepted yet has nothing at stake, and nobody can settle the deal before it accepts.
  if (!setAside.some(payment => [null, payment.from].includes(request.payer))) return new FaultError(fault);
  const sums = await paymentTexts(setAside, views);
  const involved = [status.decider, ...status.payments.map(payment => payment.ledger)];
  const ledger = fault.data?.ledger ?? involved.find(ledger => !views.some(view => view.ledger === ledger));
  const who = isTemporary(fault)
    ? `when ${ledger ?? 'its ledgers'} is back, anybody can run`
    : `any other wallet whose account on ${ledger} has the role submit can settle it`;
  return new FaultError({
    ...fault,
    message: `${fault.message}; set aside meanwhile: ${sums.join(', ')}`,
    hint: isTemporary(fault) || SENDER_REFUSALS.includes(fault.code) ? `${who}: ${settleCommand(request)}` : fault.hint,
    data: { ...fault.data, deal: request.deal, setAside },
  });
}

async function printResult(session: DealSession, { answers: views, unreachable }: Answers<QueriedDeal>): Promise<void> {
  const { context, deal } = session;
  const { home, output } = context;
  const text = output.json ? '' : await dealText(deal, views, home);
  if (unreachable.length > 0) {
    output.note(text);
    throw await blockedFault(session, views, unreachable[0]!);
  }
  output.answer({ ...views[0]!.state, ...dealStatus(views) }, () => text);
}
