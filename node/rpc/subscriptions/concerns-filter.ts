/**
 * The `concerns` filter of subscriptions. It matches the sender of a transaction and the value of any attribute of an
 * event. Modules add what the payloads of their operations name.
 *
 * Hundreds of subscribers may each wait for one account or item. So a block is read once, into an index that all of
 * them share, and a subscriber whom it does not concern costs a look-up. The index must hold only what the block itself
 * says: otherwise a subscriber's items would depend on when others have read the block.
 */
import { namesIn, spellingsOf } from '../../../client/reading/event-filter.ts';
import { parsePublicKey } from '../../../ledger/crypto/keys.ts';
import { isAddress } from '../../../ledger/types/address.ts';
import { type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import { isHash, isMemberId, isPublicKey, type MemberId } from '../../../ledger/types/ids.ts';
import type { LedgerEvent, Receipt } from '../../../ledger/types/receipt.ts';
import type { Coroutine } from '../../../ledger/types/support/coroutine.ts';
import { type IdentifiedTransaction, summaryOf } from '../../../ledger/types/transaction.ts';
import type { ErrorCode } from '../../../server/errors.ts';
import type { StateReader, StateVersion } from '../ports.ts';

/** What the payloads of a module's operations name. */
export interface Subjects {
  /** Tells callers what `concerns` can be. */
  readonly summary: string;
  /** The errors of `idOf`. */
  readonly errors: readonly ErrorCode[];
  /** The id that payloads have for a concern; null if none could name it; a fault if it is mistyped. */
  idOf(concern: string, parameter: string): Result<string | null, Fault>;
  /** Must depend on nothing but its arguments. */
  mentionsIn(transaction: IdentifiedTransaction, receipt: Receipt): Iterable<PayloadMention>;
}

export interface PayloadMention {
  /** The events of the receipt that are about this payload. */
  readonly events: readonly LedgerEvent[];
  readonly ids: readonly string[];
  /** Whether it concerns a member, by the newest state. Kept with the block, so it must not hold on to the payload. */
  involves(state: StateVersion, member: MemberId): boolean;
}

/** What matches in one block. */
export interface Matches {
  /** All transactions of the block, so that the caller need not decode it again. */
  readonly transactions: readonly IdentifiedTransaction[];
  /** The indexes of those whose sender or one of whose events matches. */
  readonly indexes: ReadonlySet<number>;
  readonly events: ReadonlySet<LedgerEvent>;
}

/**
 * Finds the matches in a final block. Yields after each transaction that no subscription has read yet and, for a
 * member, after each payload. Calls `readTransactions` before it yields, and only if the block has no index.
 */
export type ConcernsFilter = (
  receipts: readonly Receipt[],
  readTransactions: () => readonly IdentifiedTransaction[],
) => Coroutine<Matches>;

/** By the receipts of their block. An index lasts while the store or a subscription has these in memory. */
const indexes = new WeakMap<readonly Receipt[], MentionIndex>();

/** Returns a fault if a module finds the concern mistyped. All filters of a node must get the same `subjects`. */
export function concernsFilter(
  concern: string,
  subjects: readonly Subjects[],
  state: Pick<StateReader, 'newest'>,
): Result<ConcernsFilter, Fault> {
  const forms = spellingsOf(concern);
  const member = isMemberId(concern) ? concern : null;
  const ids: string[] = [];
  for (const { idOf } of isLedgerId(concern) ? [] : subjects) {
    const id = idOf(concern, 'filter.concerns');
    if (!id.ok) return id;
    if (id.value !== null) ids.push(id.value);
  }
  return ok(function* (receipts, readTransactions) {
    const index = indexes.getOrInsertComputed(receipts, () => new MentionIndex(receipts, readTransactions(), subjects));
    yield* index.complete(member !== null || ids.length > 0);
    const matches = { transactions: index.transactions, indexes: new Set<number>(), events: new Set<LedgerEvent>() };
    const add = ({ at, events }: Mention): void => {
      matches.indexes.add(at);
      for (const event of events) matches.events.add(event);
    };
    for (const form of forms) index.names.get(form)?.forEach(add);
    for (const id of ids) index.ids.get(id)?.forEach(add);
    if (member === null) return matches;
    for (const payload of index.payloads) {
      if (payload.involves(state.newest(), member)) add(payload);
      yield;
    }
    return matches;
  });
}

const isLedgerId = (text: string): boolean =>
  isMemberId(text) || isAddress(text) || isHash(text) || isPublicKey(text) || parsePublicKey(text) !== null;

/** Where a block has a name or an id: in these events of the transaction `at`, or as its sender if there are none. */
interface Mention {
  readonly at: number;
  readonly events: readonly LedgerEvent[];
}

class MentionIndex {
  readonly transactions: readonly IdentifiedTransaction[];
  /** Senders, and the values of attributes. */
  readonly names = new Map<string, Mention[]>();
  /** What payloads name. */
  readonly ids = new Map<string, Mention[]>();
  readonly payloads: (Mention & Pick<PayloadMention, 'involves'>)[] = [];
  readonly #subjects: readonly Subjects[];
  readonly #receipts: readonly Receipt[];
  /** How many transactions are in `names`, and how many of these are in `ids` and `payloads`. */
  #named = 0;
  #parsed = 0;

  constructor(
    receipts: readonly Receipt[],
    transactions: readonly IdentifiedTransaction[],
    subjects: readonly Subjects[],
  ) {
    this.#subjects = subjects;
    this.#receipts = receipts;
    this.transactions = transactions;
  }

  /**
   * Adds the transactions that are missing, and yields after each. Several subscriptions may do so at the same time:
   * they share the work. Payloads are parsed only if `withPayloads`, as subscribers to accounts have no use for them.
   */
  *complete(withPayloads: boolean): Coroutine<void> {
    while ((withPayloads ? this.#parsed : this.#named) < this.#receipts.length) {
      if (!withPayloads || this.#named === this.#parsed) this.#addNames();
      if (withPayloads) this.#addPayloads();
      yield;
    }
  }

  #addNames(): void {
    const at = this.#named++;
    note(this.names, summaryOf(this.transactions[at]!).sender, { at, events: [] });
    for (const event of this.#receipts[at]!.events) {
      const mention = { at, events: [event] };
      for (const value of namesIn(event)) note(this.names, value, mention);
    }
  }

  #addPayloads(): void {
    const at = this.#parsed;
    for (const { mentionsIn } of this.#subjects)
      for (const { events, ids, involves } of mentionsIn(this.transactions[at]!, this.#receipts[at]!)) {
        const mention = { at, events, involves };
        this.payloads.push(mention);
        for (const id of ids) note(this.ids, id, mention);
      }
    // Only now: if a payload cannot be read, the next subscription must not pass over it.
    this.#parsed++;
  }
}

function note(mentions: Map<string, Mention[]>, key: string, mention: Mention): void {
  const known = mentions.get(key);
  if (known === undefined) mentions.set(key, [mention]);
  else known.push(mention);
}
