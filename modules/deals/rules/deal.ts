/**
 * Atomic payments on several ledgers: either all of them happen, or none. This is the protocol of section 6 in Herlihy,
 * Liskov and Shrira, Cross-chain deals and adversarial commerce (VLDB 2019). It is two-phase commit with a ledger as
 * the coordinator, so the decision is permanent, and anyone can carry it to the other ledgers. Until then, each payment
 * is set aside in escrow on its own ledger.
 */

import { changeCount, entry } from '../../../ledger/module/entry.ts';
import { type Context, done, type ModuleState, type Outcome, refuse } from '../../../ledger/module/operation.ts';
import { PARTIES_CHECKED } from '../../../ledger/rules-version.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { checkParties } from '../../../ledger/system/tokens/permissions.ts';
import {
  holdingOf,
  moveFromBalance,
  positiveAmount,
  releaseEscrow,
  tokenId,
} from '../../../ledger/system/tokens/token.ts';
import { type Address, address } from '../../../ledger/types/address.ts';
import { bool, list, mapped, oneOf, struct, uint } from '../../../ledger/types/codec.ts';
import {
  type ChainId,
  chainId,
  hash,
  type MemberId,
  type Millis,
  memberId,
  type TransactionId,
  timestamp,
} from '../../../ledger/types/ids.ts';

/**
 * Maximum number of payments in a deal. A deal with this many, its payments, and the proofs of them each fit into a
 * transaction.
 */
export const PAYMENTS_MAX = 8;
/**
 * Longest time until a deal expires, in ms. Protects users from locking up tokens for longer because of a typing error.
 */
export const DEAL_MS_MAX = 30 * 24 * 60 * 60 * 1000;

/**
 * How long payments that are set aside for a deal of another ledger stay locked, in ms, after the deal has expired and
 * that ledger is distrusted. Whoever has a proof that the deal was made can use it during this time.
 */
export const SETTLING_MS = 30 * 24 * 60 * 60 * 1000;

/** A payment from one account to another that is due if the deal is made. */
export interface Payment {
  /** The ledger on which the payment takes place. */
  readonly ledger: ChainId;
  readonly from: Address;
  readonly to: Address;
  readonly token: string;
  readonly amount: bigint;
}

export interface Terms {
  readonly payments: readonly Payment[];
  /** Block time in ms at which the deal expires, unless all payments are set aside by then. */
  readonly until: Millis;
}

const paymentFields = { ledger: chainId, from: address, to: address, token: tokenId, amount: positiveAmount };

export const termsFields = {
  payments: mapped(
    list(struct<Payment>(paymentFields), PAYMENTS_MAX),
    (payments, reader) => (payments.length > 0 ? payments : reader.fail('no payments')),
    payments => payments,
  ),
  until: timestamp,
};

/**
 * Maximum number of deals that the accounts of a member have open at a time. A deal is listed for everybody whom it
 * names, and stays until somebody ends it, so without a limit a member could make such lists endless at no cost.
 */
export const OPEN_DEALS_MAX = 1_000;

/** An open deal that this ledger decides. */
export interface Deal extends Terms {
  readonly opener: Address;
  /** The opener's member when the deal was opened. */
  readonly member: MemberId;
  /** Bit i is set if payment i is set aside. */
  readonly setAside: number;
}

/** Open deals by the id of the transaction that opened them. */
export const deals = entry(
  struct<Deal>({ ...termsFields, opener: address, member: memberId, setAside: uint(2 ** PAYMENTS_MAX - 1) }),
  (id: TransactionId) => `deals/open/${id}`,
);

/** A payment that is set aside on this ledger. */
export interface Escrow extends Payment {
  /** The ledger that decides the deal. */
  readonly decider: ChainId;
  /** When the deal expires. */
  readonly until: Millis;
  /** The transaction that set the payment aside. */
  readonly transaction: TransactionId;
}

export const escrowCodec = struct<Escrow>({ ...paymentFields, decider: chainId, until: timestamp, transaction: hash });

export const escrows = entry(escrowCodec, (deal: TransactionId, payment: number) => `deals/escrow/${deal}/${payment}`);

/**
 * Index of the open deals of an account, whether it has opened them or is a party to them, for listing them. Entries
 * are removed when the deal ends on this ledger.
 */
export const dealIndex = entry(bool, (account: Address, deal: TransactionId) => `deals/of/${account}/${deal}`);

export const partiesOf = (payments: readonly Pick<Payment, 'from' | 'to'>[]): readonly Address[] =>
  payments.flatMap(({ from, to }) => [from, to]);

/** Adds a deal to the index of each of `accounts`, or removes it. */
export function indexDeal(
  state: ModuleState,
  deal: TransactionId,
  accounts: readonly Address[],
  isOpen: boolean,
): void {
  for (const each of accounts) dealIndex.set(state, isOpen || null, each, deal);
}

/** Number of open deals that a member has opened. No entry if there are none. */
export const openDealCounts = entry(uint(), (member: MemberId) => `deals/opened/${member}`);

/** Number of payments that are set aside here for deals that another ledger decides. No entry if there are none. */
export const escrowCounts = entry(uint(), (decider: ChainId) => `deals/awaited/${decider}`);

/** How a deal ended: all payments were made, or it was called off. */
export type DealOutcome = 'made' | 'off';

export interface EndedDeal {
  readonly outcome: DealOutcome;
  /** The transaction that decided the deal, or that brought the decision of another ledger here. */
  readonly transaction: TransactionId;
}

export const endedDeal = struct<EndedDeal>({ outcome: oneOf(['made', 'off']), transaction: hash });

/**
 * Deals that ended on this ledger. These entries are never deleted: without them, a payment could be set aside and made
 * twice, and other ledgers may still need a proof of how the deal ended.
 */
export const endedDeals = entry(endedDeal, (deal: TransactionId) => `deals/ended/${deal}`);

/**
 * Returns the payments that are set aside here for a deal, each with its index. All are decided by the same ledger,
 * because a deal's id exists on one ledger only.
 */
export const escrowsOf = (state: StateReader, deal: TransactionId) =>
  Array.from({ length: PAYMENTS_MAX }, (_, payment) => payment).flatMap(payment => {
    const escrow = escrows.get(state, deal, payment);
    return escrow === null ? [] : [{ payment, ...escrow }];
  });

/** Moves a payment from the payer's balance into escrow, until {@link endDeal}. */
export function putInEscrow(
  { state, transaction, emit }: Context,
  deal: TransactionId,
  index: number,
  escrow: Omit<Escrow, 'transaction'>,
): Outcome {
  const { decider, token, from, to, amount } = escrow;
  const permitted = checkParties(state, token, from, to);
  if (!permitted.ok) return permitted;
  const holding = holdingOf(state, token, from);
  if (holding.amount < amount) return refuse('INSUFFICIENT_BALANCE', String(holding.amount));
  moveFromBalance(state, token, from, holding, 'setAside', amount);
  escrows.set(state, { ...escrow, transaction }, deal, index);
  emit('deals.setAside', { deal, payment: String(index), decider, token, from, to, amount: String(amount) });
  return done;
}

/** Ends a deal on this ledger: makes the payments that are set aside for it here, or returns them. */
export function endDeal(
  { state, chainId, transaction, emit }: Context,
  deal: TransactionId,
  outcome: DealOutcome,
): void {
  endedDeals.set(state, { outcome, transaction }, deal);
  const held = escrowsOf(state, deal);
  indexDeal(state, deal, partiesOf(held), false);
  const decider = held[0]?.decider ?? chainId;
  if (decider !== chainId) changeCount(escrowCounts, state, decider, -held.length);
  for (const { payment, token, from, to, amount } of held) {
    // Also for accounts that were frozen since: a deal is made for all parties or for none, and this one is decided.
    releaseEscrow(state, token, from, outcome === 'made' ? to : from, amount);
    escrows.set(state, null, deal, payment);
    if (outcome === 'made')
      emit('deals.paid', { deal, payment: String(payment), token, from, to, amount: String(amount) });
    else emit('deals.returned', { deal, payment: String(payment), token, from, to, amount: String(amount) });
  }
}

/** Decides a deal of this ledger. */
export function decideDeal(context: Context, id: TransactionId, outcome: DealOutcome): void {
  const { opener, member, payments } = deals.get(context.state, id)!;
  indexDeal(context.state, id, [opener, ...partiesOf(payments)], false);
  changeCount(openDealCounts, context.state, member, -1);
  deals.set(context.state, null, id);
  context.emit('deals.decided', { deal: id, outcome });
  endDeal(context, id, outcome);
}

/**
 * Refuses what {@link checkParties} refuses for the payments of a deal on this ledger, for example because an account
 * was frozen since. Then the deal cannot be made. That robs nobody, as no ledger has paid anything yet.
 */
export function checkPayments({ state, chainId, rulesVersion }: Context, { payments }: Terms): Outcome {
  if (rulesVersion < PARTIES_CHECKED) return done;
  const outcomes = payments.map(({ ledger, token, from, to }) =>
    ledger === chainId ? checkParties(state, token, from, to) : done,
  );
  return outcomes.find(outcome => !outcome.ok) ?? done;
}

/**
 * Records that a payment of an open deal is set aside, here or on another ledger. If it is the last one, the deal is
 * made. Refuses what {@link checkPayments} refuses.
 */
export function markSetAside(context: Context, id: TransactionId, payment: number): Outcome {
  const { state } = context;
  const deal = deals.get(state, id)!;
  const setAside = deal.setAside | (1 << payment);
  if (setAside !== 2 ** deal.payments.length - 1) {
    deals.set(state, { ...deal, setAside }, id);
    return done;
  }
  const permitted = checkPayments(context, deal);
  if (permitted.ok) decideDeal(context, id, 'made');
  return permitted;
}
