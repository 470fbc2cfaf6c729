/**
 * The `concerns` filter of subscriptions. It matches the sender of a transaction and the value of any attribute of an
 * event. For supply events, it also matches what the EPCIS event itself contains.
 *
 * Hundreds of subscribers may each wait for one account or item. So a block is read once, into indexes that all of them
 * share, and a subscriber whom it does not concern costs a look-up.
 */
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { type CapturedEvent, capturedBy, TAKEN_OVER } from '../../ledger/modules/supply/queries/captured-events.ts';
import { termsOf } from '../../ledger/modules/supply/queries/search-terms.ts';
import { declarationRecords, eventRecords } from '../../ledger/modules/supply/record.ts';
import { issuerOf } from '../../ledger/modules/supply/registration.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { isAddress } from '../../ledger/types/address.ts';
import type { Coroutine } from '../../ledger/types/coroutine.ts';
import { isHash, isMemberId, isPublicKey } from '../../ledger/types/ids.ts';
import type { LedgerEvent, Receipt } from '../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { parsePlace } from './event-filters.ts';
import type { SupplyReader } from './ports.ts';

/** What matches in one block. */
export interface Matches {
  /** Indexes of the transactions whose sender or one of whose events matches. */
  readonly transactions: ReadonlySet<number>;
  readonly events: ReadonlySet<LedgerEvent>;
}

/**
 * Finds the matches in a final block. Yields after each transaction that it has to read: none if other subscriptions
 * have read them. `readTransactions` is not called then.
 */
export type ConcernsFilter = (
  receipts: readonly Receipt[],
  readTransactions: () => readonly IdentifiedTransaction[],
) => Coroutine<Matches>;

export function concernsFilter(concern: string, supply: SupplyReader): ConcernsFilter {
  // The ledger writes public keys differently from the API.
  const forms = new Set([concern, parsePublicKey(concern) ?? concern]);
  const supplyTerm = supplyTermOf(concern);
  const noteContents: NoteTerms = (transaction, receipt, note) => {
    for (const each of capturedBy(summaryOf(transaction), receipt, [TAKEN_OVER])) {
      const events = receipt.events.filter(({ attributes }) => attributes.hash === each.hash);
      for (const term of supplyTermsOf(each, supply.newest())) note(term, events);
    }
  };
  return function* (receipts, readTransactions) {
    const matches = { transactions: new Set<number>(), events: new Set<LedgerEvent>() };
    const add = (mentions: readonly Mention[] = []): void => {
      for (const { transaction, events } of mentions) {
        matches.transactions.add(transaction);
        for (const each of events) matches.events.add(each);
      }
    };
    const named = yield* indexOf(namesByBlock, receipts, readTransactions, noteNames);
    for (const each of forms) add(named.get(each));
    if (supplyTerm !== null)
      add((yield* indexOf(contentsByBlock, receipts, readTransactions, noteContents)).get(supplyTerm));
    return matches;
  };
}

/** Where a block has a term: in these events of a transaction, or as its sender if there are none. */
interface Mention {
  readonly transaction: number;
  readonly events: readonly LedgerEvent[];
}

/** Calls `note` with each term of a transaction. */
type NoteTerms = (
  transaction: IdentifiedTransaction,
  receipt: Receipt,
  note: (term: string, events: readonly LedgerEvent[]) => void,
) => void;

interface BlockIndex {
  readonly mentions: Map<string, Mention[]>;
  /** The number of transactions that are in `mentions`. */
  count: number;
}

/** Indexes by the receipts of their block. An index lasts as long as the store keeps these in memory. */
type Indexes = WeakMap<readonly Receipt[], BlockIndex>;

const namesByBlock: Indexes = new WeakMap();
/** Separate, because EPCIS events have to be parsed, and subscribers to accounts have no use for them. */
const contentsByBlock: Indexes = new WeakMap();

/** Completes the index of a block. Several subscriptions may be doing so at the same time: they share the work. */
function* indexOf(
  indexes: Indexes,
  receipts: readonly Receipt[],
  readTransactions: () => readonly IdentifiedTransaction[],
  noteTerms: NoteTerms,
): Coroutine<ReadonlyMap<string, readonly Mention[]>> {
  const index = indexes.get(receipts) ?? { mentions: new Map<string, Mention[]>(), count: 0 };
  const { mentions } = index;
  if (index.count === receipts.length) return mentions;
  indexes.set(receipts, index);
  const transactions = readTransactions();
  while (index.count < receipts.length) {
    const transaction = index.count;
    noteTerms(transactions[transaction]!, receipts[transaction]!, (term, events) => {
      const known = mentions.get(term);
      if (known === undefined) mentions.set(term, [{ transaction, events }]);
      else known.push({ transaction, events });
    });
    // Only now: if reading a transaction throws, the next subscription must not take it for read.
    index.count++;
    yield;
  }
  return mentions;
}

const noteNames: NoteTerms = (transaction, receipt, note) => {
  note(summaryOf(transaction).sender, []);
  for (const event of receipt.events) {
    const events = [event];
    for (const value of Object.values(event.attributes)) note(value, events);
  }
};

/** Returns the term of {@link supplyTermsOf} that a concern stands for; null if no EPCIS event could contain it. */
function supplyTermOf(concern: string): string | null {
  if (isMemberId(concern)) return `member ${concern}`;
  if (isAddress(concern) || isHash(concern) || isPublicKey(concern) || parsePublicKey(concern) !== null) return null;
  const id = parsePlace(concern, 'filter.concerns');
  return id.ok ? `id ${id.value}` : null;
}

/** Returns the things, places and parties of an event, who has recorded it, and the members that its parties belong to. */
function supplyTermsOf(event: CapturedEvent, state: StateReader): ReadonlySet<string> {
  const { hash, declaration, content } = event;
  const parties = [...content.sources, ...content.destinations].map(({ id }) => id);
  const record =
    declaration === null ? eventRecords.get(state, hash) : declarationRecords.get(state, hash, declaration);
  const members = [record?.member ?? null, ...parties.map(id => issuerOf(state, id))];
  return new Set([
    ...members.filter(each => each !== null).map(each => `member ${each}`),
    ...parties.map(({ uri }) => `id ${uri}`),
    ...[...termsOf(event)].filter(each => THING_OR_PLACE.test(each)).map(each => each.replace(THING_OR_PLACE, 'id ')),
  ]);
}

const THING_OR_PLACE = /^(?:thing|place) /;
