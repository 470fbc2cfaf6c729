/**
 * Settles a deal: sets aside what an account is to pay, and takes the proofs of each ledger to the ledgers that need
 * them.
 */

import type { DealState } from '../../../client/api.ts';
import { RETRY_INTERVAL_MS } from '../../../client/rpc/failover.ts';
import { type Rpc, withTimeLimit } from '../../../client/rpc/rpc.ts';
import { pause } from '../../../client/rpc/timer.ts';
import { wordsOf } from '../../../client/text/enum-words.ts';
import { refusalText } from '../../../client/transactions/refusals.ts';
import { CLOCK_SKEW_MS, submitUntilFinal } from '../../../client/transactions/submit.ts';
import { operationOf, signOperations } from '../../../client/transactions/transaction.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import { type Address, isAddress } from '../../../ledger/types/address.ts';
import { err, type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { ChainId, TransactionId } from '../../../ledger/types/ids.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import { callOff } from '../rules/call-off.ts';
import { checkpoint } from '../rules/checkpoint.ts';
import { endedDeals, escrows as escrowEntries } from '../rules/deal.ts';
import type { RemoteProof } from '../rules/remote-ledgers.ts';
import { report } from '../rules/report.ts';
import { setAside } from '../rules/set-aside.ts';
import { settle } from '../rules/settle.ts';
import { checkCanSign, type Party } from './party.ts';
import { fitProof } from './remote-proof.ts';
import { fetchDealView, ledgerFault } from './status.ts';
import {
  type AgreedPayment,
  checkAgreed,
  checkMutualTrust,
  checkTrustBothWays,
  openingProof,
  stateProof,
} from './terms.ts';

export interface DealLedgers {
  /** The ledger on which the deal was opened. It decides the deal. */
  readonly decider: Rpc;
  /** One client for each other ledger that the deal has payments on. */
  readonly others: readonly Rpc[];
}

export interface SettleOptions {
  /** The account that signs the transactions on every ledger. */
  readonly account: Signatory;
  /**
   * Whether to accept the deal: to set aside what the account is to pay in it. If false, the call only settles what is
   * set aside.
   */
  readonly shouldAccept: boolean;
  /**
   * The payments that the account has agreed to make and to get, in any order. Only the account that has opened the
   * deal can accept it without them.
   */
  readonly agreed?: readonly AgreedPayment[];
  /** Returns operations to put in front of a payment of the account, such as an idempotency key. */
  readonly beforePayment?: (ledger: Rpc) => Promise<readonly Operation[]>;
  /** Time limit for all steps together, in ms. By default there is none beyond that of each transaction. */
  readonly timeoutMs?: number;
  /** Called before each step. */
  readonly onStep?: (step: DealStep) => void;
}

/** A step towards settling a deal, and the chain id of the ledger where it has to be taken. */
export interface DealStep {
  readonly ledger: ChainId;
  readonly action: 'setAside' | 'report' | 'callOff' | 'settle' | 'checkpoint';
}

/** A step with the operation that takes it, and a client of its ledger. */
export interface PreparedStep extends DealStep {
  readonly rpc: Rpc;
  readonly operation: Operation;
}

/**
 * Bound on the steps of one call. A deal with the maximum number of payments, each on a ledger of its own, needs fewer.
 * Checkpoints can exceed it, and the next call goes on with them.
 */
const STEPS_MAX = 32;
/**
 * Refusals of a step that was based on outdated information: another party took the same step first, or the deal
 * expired by the clock of one ledger and not yet by that of another. The deal is read again after these.
 */
const STALE_STEP_CODES = new Set([
  'ALREADY_SET_ASIDE',
  'UNKNOWN_DEAL',
  'NOTHING_SET_ASIDE',
  'NOTHING_PROVEN',
  'DEAL_OVER',
  'NOT_OPENER',
]);

/**
 * Takes every step of a deal that can be taken now, and returns the deal as the deciding ledger then knows it. It is
 * still open if other parties have yet to set something aside. A deal that has expired is called off. Calling this
 * again is always safe: nothing is done twice.
 *
 * Returns one of these faults, where `data.ledger` is the chain id of the ledger that it concerns, if that is known:
 *
 * - the fault of a node, or the code with which a ledger refused a step
 * - a fault of {@link checkMutualTrust} or {@link checkCanSign}; then nothing more is set aside
 * - TERMS_MISSING, TERMS_DIFFER: `agreed` is missing, or the deal has other payments; nothing is set aside
 * - CLOCKS_DIFFER: the deal has expired by the clock of the node, but not by the local one
 * - LEDGER_MISSING: the deal waits for a ledger that is not in `ledgers`, or another ledger decides it
 * - REMOTE_PROOF_TOO_LARGE: a proof of that ledger does not fit into an operation, and checkpoints cannot help
 * - DEAL_UNSETTLED, OUTCOME_UNKNOWN or UNREACHABLE: `timeoutMs` has passed
 */
export async function settleDeal(
  deal: TransactionId,
  ledgers: DealLedgers,
  options: SettleOptions,
): Promise<Result<DealState, Fault>> {
  return catchFaults(() => takeSteps(deal, ledgers, options));
}

/**
 * Prepares the next payment that `payer` has yet to set aside for an open deal, for accounts whose keys sign elsewhere.
 * Returns null if there is none. Once the payment is recorded, any account can settle the deal. If the step is a
 * `checkpoint` that the payment needs, have any account record it, and call this again. Returns the same faults as
 * {@link settleDeal}.
 */
export const nextPayment = (
  deal: TransactionId,
  { decider, others }: DealLedgers,
  payer: Address,
): Promise<Result<PreparedStep | null, Fault>> =>
  catchFaults(async () => {
    const { deciding, state } = await fetchDecidedDeal(decider, deal);
    return state.open && nextToPay({ deal, open: state.open }, deciding, others, { address: payer });
  });

/** Converts a thrown {@link FaultError} to a result with a plain fault, like those of other functions. */
async function catchFaults<T>(work: () => Promise<T>): Promise<Result<T, Fault>> {
  try {
    return ok(await work());
  } catch (error) {
    if (error instanceof FaultError) return err(error.toJSON());
    throw error;
  }
}

async function takeSteps(deal: TransactionId, given: DealLedgers, options: SettleOptions): Promise<DealState> {
  const { account, onStep, timeoutMs = Number.POSITIVE_INFINITY } = options;
  const deadline = performance.now() + timeoutMs;
  const leftMs = () => Math.max(0, deadline - performance.now());
  const limited = (rpc: Rpc) => withTimeLimit(rpc, leftMs);
  const ledgers = { decider: limited(given.decider), others: given.others.map(limited) };
  for (let steps = 0; steps < STEPS_MAX; steps++) {
    const decided = await fetchDecidedDeal(ledgers.decider, deal);
    const step = await nextStep(decided, ledgers.others, options);
    if (step === null) return decided.state;
    if (leftMs() === 0) break;
    const before = step.action === 'setAside' ? await options.beforePayment?.(step.rpc) : undefined;
    onStep?.({ ledger: step.ledger, action: step.action });
    await takeStep(step, before ?? [], account, leftMs());
  }
  throw new FaultError({
    code: 'DEAL_UNSETTLED',
    message: `the deal ${deal} is not settled yet`,
    hint: 'check it on each of its ledgers, and try again: nothing is done twice',
  });
}

/** A deal as the ledger that decides it knows it. `now` is the time of the node. */
interface DecidedDeal {
  readonly deciding: LedgerClient;
  readonly now: string;
  readonly state: DealState;
}

/** Throws the fault of the node, or LEDGER_MISSING if another ledger decides the deal. */
async function fetchDecidedDeal(rpc: Rpc, deal: TransactionId): Promise<DecidedDeal> {
  const [status, answer] = await Promise.all([rpc.call('chain_getStatus', {}), rpc.call('deal_get', { deal })]);
  const { chainId: ledger, now } = unwrap(status);
  if (!answer.ok) throw ledgerFault(ledger, answer.error);
  const { open, ended, setAside: escrows } = answer.value;
  if (open === null && ended === null) throw wrongDecider(ledger, escrows[0]?.decider);
  return { deciding: { ledger, rpc }, now, state: answer.value };
}

/** The next step that can be taken for a deal; null if there is none. */
async function nextStep(
  { deciding, now, state: { id: deal, ended, open } }: DecidedDeal,
  others: readonly Rpc[],
  options: SettleOptions,
): Promise<PreparedStep | null> {
  if (ended !== null || open === null) return nextToSettle(deal, deciding, others);
  const until = Date.parse(open.until);
  if (until < Date.parse(now)) {
    // The ledger lets the opener call off a deal at any time. So the clock of one node must not be enough for that.
    if (Date.now() < until - CLOCK_SKEW_MS) throw clocksDiffer(deciding.ledger, now);
    return { ...deciding, action: 'callOff', operation: operationOf(callOff, { deal }) };
  }
  const { shouldAccept, account, agreed } = options;
  const payment = shouldAccept ? await nextToPay({ deal, open }, deciding, others, account) : null;
  if (payment === null) return nextToReport({ deal, open }, deciding, others);
  await checkAgreed(deciding.rpc, deal, account.address, agreed);
  return payment;
}

/** A ledger and a client of it. */
type LedgerClient = Pick<PreparedStep, 'ledger' | 'rpc'>;

/** For a deal that is decided: settles the next ledger that still has something set aside for it. */
async function nextToSettle(
  deal: TransactionId,
  decider: LedgerClient,
  others: readonly Rpc[],
): Promise<PreparedStep | null> {
  for (const rpc of others) {
    const { ledger, state } = await fetchDealView(rpc, deal);
    const escrow = state?.setAside[0];
    if (escrow === undefined) continue;
    if (escrow.decider !== decider.ledger) throw wrongDecider(decider.ledger, escrow.decider);
    const proof = unwrap(await stateProof(decider.rpc, endedDeals.path(deal)));
    return stepWithProof({ ledger, rpc, action: 'settle' }, { ledger: decider.ledger, proof }, remote =>
      operationOf(settle, { deal, ...remote }),
    );
  }
  return null;
}

interface OpenDeal {
  readonly deal: TransactionId;
  readonly open: NonNullable<DealState['open']>;
}

/**
 * The next payment that `payer` has yet to set aside; null if there is none. Throws if something would keep the payer
 * from bringing the deal to its end.
 */
async function nextToPay(
  { deal, open }: OpenDeal,
  decider: LedgerClient,
  others: readonly Rpc[],
  payer: Party,
): Promise<PreparedStep | null> {
  const isOwed = (payment: OpenDeal['open']['payments'][number]) => payment.from === payer.address && !payment.setAside;
  const connected: ChainId[] = [];
  for (const rpc of [decider.rpc, ...others]) {
    // `open` already tells what is set aside on the deciding ledger.
    const { ledger, state } = rpc === decider.rpc ? { ...decider, state: null } : await fetchDealView(rpc, deal);
    connected.push(ledger);
    const payment = open.payments.findIndex(
      (payment, i) =>
        payment.ledger === ledger && isOwed(payment) && !state?.setAside.some(escrow => escrow.payment === i),
    );
    if (payment < 0) continue;
    await checkPreconditions(open, decider, others, payer);
    const step = { ledger, rpc, action: 'setAside' } as const;
    if (ledger === decider.ledger)
      return { ...step, operation: operationOf(setAside, { which: { type: 'here', deal }, payment }) };
    const proof = unwrap(await openingProof(decider.rpc, deal));
    return stepWithProof(step, { ledger: decider.ledger, proof }, remote =>
      operationOf(setAside, { which: { type: 'elsewhere', ...remote }, payment }),
    );
  }
  const missing = open.payments.find(payment => isOwed(payment) && !connected.includes(payment.ledger));
  if (missing !== undefined) throw ledgerMissing(missing.ledger);
  return null;
}

/**
 * Throws unless `others` covers every ledger of the deal, each of them and the deciding ledger trust each other, and
 * `payer` can sign on every ledger where it needs to. Nothing may be set aside before: the deal could not be completed.
 */
async function checkPreconditions(
  { payments }: OpenDeal['open'],
  decider: LedgerClient,
  others: readonly Rpc[],
  payer: Party,
): Promise<void> {
  const clients = new Map([[decider.ledger, decider.rpc]]);
  for (const rpc of others) {
    unwrap(await checkMutualTrust(decider.rpc, rpc));
    clients.set(unwrap(await rpc.call('chain_getStatus', {})).chainId, rpc);
  }
  const missing = payments.find(payment => !clients.has(payment.ledger));
  if (missing !== undefined) throw ledgerMissing(missing.ledger);
  const own = payments
    .filter(payment => [payment.from, payment.to].includes(payer.address))
    .map(payment => payment.ledger);
  const checks = [...new Set([decider.ledger, ...own])].map(ledger => checkCanSign(clients.get(ledger)!, payer));
  for (const checked of await Promise.all(checks)) unwrap(checked);
}

/**
 * Reports the next payment that is set aside on another ledger to the deciding ledger, if that does not know it yet.
 * Throws if the ledgers no longer trust each other.
 */
async function nextToReport(
  { deal, open }: OpenDeal,
  decider: LedgerClient,
  others: readonly Rpc[],
): Promise<PreparedStep | null> {
  const connected = [decider.ledger];
  for (const rpc of others) {
    const { ledger, state } = await fetchDealView(rpc, deal);
    connected.push(ledger);
    const unreported = state?.setAside.find(escrow => open.payments[escrow.payment]?.setAside === false);
    if (unreported === undefined) continue;
    // A ledger that does not accept the decision would keep what is set aside there, while the others pay.
    for (const other of others) unwrap(await checkTrustBothWays(decider.rpc, other));
    const { payment } = unreported;
    const proof = unwrap(await stateProof(rpc, escrowEntries.path(deal, payment)));
    return stepWithProof({ ...decider, action: 'report' }, { ledger, proof }, remote =>
      operationOf(report, { deal, payment, ...remote }),
    );
  }
  const missing = open.payments.find(payment => !payment.setAside && !connected.includes(payment.ledger));
  if (missing !== undefined) throw ledgerMissing(missing.ledger);
  return null;
}

/** Prepares a step that needs a proof of another ledger, or else the checkpoint that must come before it. */
async function stepWithProof(
  step: Omit<PreparedStep, 'operation'>,
  proof: RemoteProof,
  operationWith: (remote: RemoteProof) => Operation,
): Promise<PreparedStep> {
  const { isCheckpoint, remote } = await fitProof(proof, step.rpc);
  return isCheckpoint
    ? { ...step, action: 'checkpoint', operation: operationOf(checkpoint, remote) }
    : { ...step, operation: operationWith(remote) };
}

const clocksDiffer = (ledger: ChainId, now: string): FaultError =>
  new FaultError({
    code: 'CLOCKS_DIFFER',
    message:
      `a node of ${ledger} says that the deal has expired, but its time is ${now}, ` +
      `and here it is ${new Date().toISOString()}`,
    hint: 'correct the clock that is wrong, or ask another node',
    data: { ledger },
  });

const wrongDecider = (asked: ChainId, decider: string = 'another ledger'): FaultError =>
  new FaultError({
    code: 'LEDGER_MISSING',
    message: `this deal is decided on ${decider}, not on ${asked}`,
    hint: `ask a node of ${decider}, with --rpc on the command line, and name one of ${asked} with --other`,
    data: { ledger: asked },
  });

export const ledgerMissing = (ledger: ChainId): FaultError =>
  new FaultError({
    code: 'LEDGER_MISSING',
    message: `the deal waits for a payment on ${ledger}`,
    hint: `name a node of ${ledger} as well, with --other on the command line`,
    data: { ledger },
  });

/** Refusals that concern the sender. Another account may be able to take the same step. */
const SENDER_CODES: readonly string[] = ['UNKNOWN_SENDER', 'NOT_AUTHORISED', 'WRONG_KEYS'];

async function takeStep(
  { rpc, ledger, action, operation }: PreparedStep,
  before: readonly Operation[],
  account: SettleOptions['account'],
  leftMs: number,
): Promise<void> {
  const status = unwrap(await rpc.call('chain_getStatus', {}));
  const signed = await signOperations(status, account, [...before, operation]);
  const sent = await submitUntilFinal(rpc, signed, Number.isFinite(leftMs) ? { timeoutMs: leftMs } : {});
  if (!sent.ok) {
    // The state of the account on the ledger explains the refusal better than its code.
    const checked = SENDER_CODES.includes(sent.error.code) ? await checkCanSign(rpc, account) : ok(null);
    throw stepFault({ ledger, action }, checked.ok ? sent.error : checked.error);
  }
  const { succeeded, code, concerns } = sent.value;
  if (succeeded) return;
  // Without a pause, the same step would be refused again until the clocks of both ledgers agree that the deal is over.
  if (STALE_STEP_CODES.has(code)) return pause(RETRY_INTERVAL_MS);
  const whose = isAddress(concerns) ? ` (${concerns})` : '';
  throw new FaultError({
    code,
    message: `${ledger} refuses to ${wordsOf(action)}: ${refusalText(code)}${whose}`,
    hint:
      code === 'BAD_PROOF'
        ? 'ask other nodes, or an administrator there can trust the newest genesis.json of the ledger that proves ' +
          'it; then try again'
        : 'correct that, then try again',
    data: { ledger, concerns },
  });
}

function stepFault({ ledger, action: what }: DealStep, fault: Fault): FaultError {
  const alternative = what === 'setAside' ? '' : ', or anybody else with an account there can settle the deal';
  return new FaultError({
    ...fault,
    data: { ...fault.data, ledger },
    message: fault.data?.ledger === ledger ? fault.message : `${ledger}: ${fault.message}`,
    hint: fault.code === 'OUTCOME_UNKNOWN' ? 'try again later: nothing is done twice' : `${fault.hint}${alternative}`,
  });
}
