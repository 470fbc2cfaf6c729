/** Reads the terms of a deal in a way that does not depend on the honesty of the node that is asked. */

import type { ChainStatus, DealState, NamedSuccession } from '../../../client/api.ts';
import { everyItem } from '../../../client/reading/pages.ts';
import { callChecked } from '../../../client/rpc/checked-call.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { fetchTransaction } from '../../../client/transactions/recorded-transaction.ts';
import { transactionId } from '../../../ledger/crypto/ids.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { bundle, type Claim, SET_CHANGES_MAX } from '../../../ledger/proof/bundle.ts';
import type { Address } from '../../../ledger/types/address.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { decode, decodeTrusted } from '../../../ledger/types/codec.ts';
import { err, type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import type { Operation, TransactionBody } from '../../../ledger/types/transaction.ts';
import type { Terms } from '../rules/deal.ts';
import { openedTerms } from '../rules/open.ts';
import { setAside } from '../rules/set-aside.ts';

/**
 * Fetches a deal. While it is open, its payments and its expiry are taken from the transaction that opened it, whose
 * hash is the id of the deal: so a dishonest node, such as that of the other party, cannot show better terms than those
 * that the caller agrees to. The terms of a deal that has ended are not verified.
 *
 * Returns the error of the node, such as NOT_FOUND, or BAD_ANSWER if no node returned the transaction.
 */
export async function readDeal(rpc: Rpc, deal: TransactionId): Promise<Result<DealState, Fault>> {
  const state = await rpc.call('deal_get', { deal });
  if (!state.ok || state.value.open === null) return state;
  const opening = await fetchTransaction(rpc, deal);
  if (!opening.ok) return opening;
  const terms = openedTerms(opening.value.body.operations);
  if (terms === null)
    return err({
      code: 'BAD_ANSWER',
      message: `the node reports a deal, but transaction ${deal} opens none`,
      hint: 'ask another node, preferably your own',
    });
  const { open } = state.value;
  const payments = terms.payments.map((payment, i) => ({
    ...payment,
    amount: String(payment.amount),
    setAside: open.payments[i]?.setAside === true,
  }));
  return ok({ ...state.value, open: { ...open, until: formatTimestamp(terms.until), payments } });
}

/** A payment of a deal. The amount is in base units. */
export interface AgreedPayment {
  readonly ledger: string;
  readonly from: string;
  readonly to: string;
  readonly token: string;
  readonly amount: bigint | string;
}

const ownPayments = (payments: readonly AgreedPayment[], account: Address): string =>
  payments
    .filter(({ from, to }) => from === account || to === account)
    .map(({ ledger, from, to, token, amount }) => `${amount} base units of ${token} on ${ledger} from ${from} to ${to}`)
    .sort()
    .join(', ');

/**
 * Whoever opens a deal can write anything into it. Throws TERMS_DIFFER unless the account gives and gets exactly what
 * it does in `agreed`. Without `agreed`, throws TERMS_MISSING unless it has opened the deal itself. The terms are those
 * of the transaction whose hash is the id of the deal, which no node can falsify.
 */
export async function checkAgreed(
  decider: Rpc,
  deal: TransactionId,
  account: Address,
  agreed: readonly AgreedPayment[] | undefined,
): Promise<void> {
  const { sender, operations } = unwrap(await fetchTransaction(decider, deal)).body;
  if (agreed === undefined && sender === account) return;
  if (agreed === undefined)
    throw new FaultError({
      code: 'TERMS_MISSING',
      message: 'nothing was accepted: another account has set the terms of this deal',
      hint: 'pass the payments that were agreed as the option `agreed`',
    });
  const offered = ownPayments(openedTerms(operations)?.payments ?? [], account);
  if (offered === ownPayments(agreed, account)) return;
  throw new FaultError({
    code: 'TERMS_DIFFER',
    message: `these are not the terms that were agreed: the deal has ${offered}`,
    hint: 'nothing was accepted: check what was agreed, and ask for a new offer',
  });
}

/**
 * Fetches the proof of the transaction that opened a deal. Another ledger learns the terms from this proof alone: with
 * the proof of a different deal it would set aside a different payment.
 *
 * Returns the error of the node, or BAD_ANSWER if no node returned a proof about that transaction. The proof itself is
 * not verified here: the ledger that receives it does that.
 */
export const openingProof = (rpc: Rpc, deal: TransactionId): Promise<Result<Bytes, Fault>> =>
  callChecked(rpc, 'tx_getProof', { id: deal }, answer => {
    const proof = fromBase64(answer.bundle);
    const body = proof && claimedTransaction(proof);
    return body && transactionId(body) === deal ? proof : null;
  });

/** Fetches a proof of the value under a key of the state. Like {@link openingProof}, it is not verified here. */
export const stateProof = (rpc: Rpc, key: string): Promise<Result<Bytes, Fault>> =>
  callChecked(rpc, 'state_getProof', { key }, answer => {
    const proof = fromBase64(answer.bundle);
    const claim = proof && claimIn(proof);
    return claim?.type === 'state' && claim.key === key ? proof : null;
  });

/** What a proof claims, without verifying it; null if it is malformed. */
function claimIn(proof: Bytes): Claim | null {
  const read = decode(bundle, proof);
  return read.ok ? read.value.claim : null;
}

/** The transaction that a proof claims to be about, without verifying the proof; null if it is about something else. */
function claimedTransaction(proof: Bytes): TransactionBody | null {
  const claim = claimIn(proof);
  return claim?.type === 'transaction' ? claim.transaction.body : null;
}

/**
 * The terms and the id of the deal that a `deals.setAside` operation refers to, if another ledger decides that deal.
 * They are read from the proof in the operation, which is not verified: if the proof is invalid, the ledger refuses the
 * operation. Returns null for any other operation.
 */
export function claimedDeal({ kind, payload }: Operation): ({ readonly deal: TransactionId } & Terms) | null {
  const read = kind === setAside.kind ? decode(setAside.schema, payload) : null;
  const opening = read?.ok && read.value.which.type === 'elsewhere' ? claimedTransaction(read.value.which.proof) : null;
  const terms = opening && openedTerms(opening.operations);
  return terms && { deal: transactionId(opening), ...terms };
}

/**
 * The token that an operation sets aside for a deal. `operations` are those of the whole transaction, which may also
 * open the deal. Returns null for any other operation, and if the node does not know the deal.
 */
export async function tokenSetAside(
  rpc: Rpc,
  { kind, payload }: Operation,
  operations: readonly Operation[],
): Promise<string | null> {
  const read = kind === setAside.kind ? decode(setAside.schema, payload) : null;
  if (!read?.ok) return null;
  const { which, payment } = read.value;
  if (which.type === 'here' && which.deal !== null) {
    const deal = await rpc.call('deal_get', { deal: which.deal });
    return (deal.ok && deal.value.open?.payments[payment]?.token) || null;
  }
  const terms = which.type === 'here' ? openedTerms(operations) : claimedDeal({ kind, payload });
  return terms?.payments[payment]?.token ?? null;
}

/**
 * Checks that a deal between two ledgers could be settled. Call it before anything is set aside for one. Returns a
 * fault of {@link checkTrustBothWays}, or TOO_MANY_VALIDATOR_SETS.
 */
export async function checkMutualTrust(one: Rpc, other: Rpc): Promise<Result<null, Fault>> {
  const trusted = await checkTrustBothWays(one, other);
  if (!trusted.ok) return trusted;
  const [first, second] = await Promise.all([checkProvable(one), checkProvable(other)]);
  return first.ok ? second : first;
}

/** The rest is for the changes of validators while a deal is open. */
const SETS_FOR_NEW_DEALS_MAX = 0.9 * SET_CHANGES_MAX;

/** Once a ledger cannot prove its decision any more, what is set aside on the others is never paid. */
async function checkProvable(rpc: Rpc): Promise<Result<null, Fault>> {
  // The proofs of all keys lead through the same validator sets.
  const proof = await stateProof(rpc, 'deals/');
  if (!proof.ok && proof.error.code !== 'RESPONSE_TOO_LARGE') return proof;
  if (proof.ok && decodeTrusted(bundle, proof.value).changes.length <= SETS_FOR_NEW_DEALS_MAX) return ok(null);
  const status = await rpc.call('chain_getStatus', {});
  if (!status.ok) return status;
  const { chainId: ledger } = status.value;
  return err({
    code: 'TOO_MANY_VALIDATOR_SETS',
    message: `proofs of ${ledger} lead through more than ${SETS_FOR_NEW_DEALS_MAX} validator sets, and end at ${SET_CHANGES_MAX}`,
    hint: 'settle its open deals with other ledgers, and make new deals on it alone',
    data: { ledger },
  });
}

/**
 * Checks that two ledgers trust each other, by the genesis and the successions that their own nodes report. Call it
 * before a step that can make a deal between them.
 *
 * Returns UNKNOWN_LEDGER if one does not trust the other: what is set aside would stay locked until the deal expires.
 * Returns SUCCESSION_DIFFERS if an administrator has confirmed other successions than there were: the validators named
 * there could forge proofs and take what is set aside.
 */
export async function checkTrustBothWays(one: Rpc, other: Rpc): Promise<Result<null, Fault>> {
  const [first, second] = await Promise.all([one.call('chain_getStatus', {}), other.call('chain_getStatus', {})]);
  if (!first.ok) return first;
  if (!second.ok) return second;
  const [forth, back] = await Promise.all([
    checkTrust(one, first.value, second.value),
    checkTrust(other, second.value, first.value),
  ]);
  return forth.ok ? back : forth;
}

/** Checks that the ledger of `rpc` trusts the `other` one. */
async function checkTrust(rpc: Rpc, { chainId: ownId }: ChainStatus, other: ChainStatus): Promise<Result<null, Fault>> {
  const { chainId, genesisId, successions } = other;
  if (ownId === chainId) return ok(null);
  const ledgers = await everyItem(rpc, 'deal_listLedgers', {});
  if (!ledgers.ok) return ledgers;
  const trusted = ledgers.value.find(listed => listed.ledger === chainId);
  const hint = `an administrator of ${ownId} can change that: quorate deal trust, with the genesis.json of ${chainId}`;
  if (trusted?.genesisId !== genesisId || trusted.distrusted !== null)
    return err({ code: 'UNKNOWN_LEDGER', message: `${ownId} does not trust the ledger ${chainId}`, hint });
  if (successionsText(trusted.successions) === successionsText(successions)) return ok(null);
  return err({
    code: 'SUCCESSION_DIFFERS',
    message:
      `${ownId} trusts other successions of ${chainId} than there were: ` +
      `${successionsText(trusted.successions) || 'none'}`,
    hint: `pay nothing until that is corrected: ${hint}`,
  });
}

const successionsText = (successions: readonly NamedSuccession[]): string =>
  successions
    .map(({ height, block }) => `${block} at height ${height}`)
    .sort()
    .join(', ');
