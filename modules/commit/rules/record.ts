/** What the ledger keeps of a distributed transaction. */
import { entry } from '../../../ledger/module/entry.ts';
import { type Context, type Outcome, refuse } from '../../../ledger/module/operation.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { bool, list, oneOf, option, struct, uint } from '../../../ledger/types/codec.ts';
import { type Hash, hash, type Millis, type TransactionId } from '../../../ledger/types/ids.ts';
import { endDeal } from '../../deals/rules/deal.ts';
import type { Decision, Tally } from './tally.ts';
import { commitId, invalidField, PARTICIPANTS_MAX, type Protocol, type Terms, termsCodec } from './terms.ts';

export interface CommitRecord extends Tally {
  readonly terms: Terms;
  /** The transaction that set the outcome. */
  readonly decidedBy: TransactionId | null;
}

export const decision = oneOf<Decision>(['committed', 'aborted']);

/** Never deleted: a participant may come back at any time, and ask for the outcome. */
export const records = entry(
  struct<CommitRecord>({
    terms: termsCodec,
    signers: list(uint(PARTICIPANTS_MAX - 1), PARTICIPANTS_MAX),
    outcome: option(decision),
    decidedBy: option(hash),
  }),
  (id: Hash) => `commit/record/${id}`,
);

const newestFirst = (time: Millis): string => String(Number.MAX_SAFE_INTEGER - time).padStart(16, '0');

export const commitIndex = entry(
  bool,
  (account: Address, time: Millis, id: Hash) => `commit/of/${account}/${newestFirst(time)}/${id}`,
);

export const TERMS_REFUSALS: readonly string[] = ['BAD_TERMS', 'NOT_A_PARTICIPANT'];

/** Checks terms that a participant has sent. Returns their record, which is listed for all participants if it is new. */
export function openRecord(
  { state, chainId, sender, time }: Context,
  terms: Terms,
  protocol: Protocol,
): Outcome<{ readonly id: Hash; readonly record: CommitRecord; readonly position: number }> {
  const field = terms.ledger !== chainId ? 'ledger' : terms.protocol !== protocol ? 'protocol' : invalidField(terms);
  if (field !== null) return refuse('BAD_TERMS', field);
  const position = terms.participants.indexOf(sender.address);
  if (position < 0) return refuse('NOT_A_PARTICIPANT', sender.address);
  const id = commitId(terms);
  const known = records.get(state, id);
  if (known === null) for (const account of terms.participants) commitIndex.set(state, true, account, time, id);
  return { ok: true, id, position, record: known ?? { terms, signers: [], outcome: null, decidedBy: null } };
}

/** Stores the tally of a record. If that decides it, makes or returns the payments that are set aside. */
export function storeTally(context: Context, id: Hash, record: CommitRecord, tally: Tally): void {
  const { state, transaction, emit } = context;
  const outcome = record.outcome === null ? tally.outcome : null;
  records.set(state, { ...record, ...tally, decidedBy: outcome === null ? record.decidedBy : transaction }, id);
  if (outcome === null) return;
  emit('commit.decided', { id, outcome });
  if (record.terms.payments.length > 0) endDeal(context, id, outcome === 'committed' ? 'made' : 'off');
}
