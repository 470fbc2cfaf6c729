/**
 * The `concerns` filter of subscriptions. It matches the value of any attribute of an event. For supply events, it also
 * matches what the EPCIS event itself contains.
 */
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { type CapturedEvent, capturedBy, TAKEN_OVER } from '../../ledger/modules/supply/queries/captured-events.ts';
import { termsOf } from '../../ledger/modules/supply/queries/search-terms.ts';
import { declarationRecords, eventRecords } from '../../ledger/modules/supply/record.ts';
import { issuerOf } from '../../ledger/modules/supply/registration.ts';
import { isAddress } from '../../ledger/types/address.ts';
import { isHash, isMemberId, isPublicKey } from '../../ledger/types/ids.ts';
import type { LedgerEvent, Receipt } from '../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { parsePlace } from './event-filters.ts';
import type { SupplyReader } from './ports.ts';

/** Returns a predicate that selects the matching events of a transaction. */
export type ConcernsFilter = (transaction: IdentifiedTransaction, receipt: Receipt) => (event: LedgerEvent) => boolean;

export function concernsFilter(concern: string, supply: SupplyReader): ConcernsFilter {
  // The ledger writes public keys differently from the API.
  const forms = [concern, parsePublicKey(concern) ?? concern];
  const isNamed = ({ attributes }: LedgerEvent): boolean =>
    Object.values(attributes).some(each => forms.includes(each));
  const matchesEvent = supplyMatcher(concern, supply);
  if (matchesEvent === null) return () => isNamed;
  return (transaction, receipt) => {
    const hashes = new Set<string | undefined>();
    for (const each of capturedBy(summaryOf(transaction), receipt, [TAKEN_OVER]))
      if (matchesEvent(each)) hashes.add(each.hash);
    return event => isNamed(event) || (hashes.size > 0 && hashes.has(event.attributes.hash));
  };
}

/** Returns a predicate for EPCIS events; null if no such event could contain `concern`. */
function supplyMatcher(concern: string, supply: SupplyReader): ((event: CapturedEvent) => boolean) | null {
  if (isMemberId(concern))
    return ({ hash, declaration, content }) => {
      const state = supply.newest();
      const record =
        declaration === null ? eventRecords.get(state, hash) : declarationRecords.get(state, hash, declaration);
      const parties = [...content.sources, ...content.destinations];
      return record?.member === concern || parties.some(({ id }) => issuerOf(state, id) === concern);
    };
  if (isAddress(concern) || isHash(concern) || isPublicKey(concern) || parsePublicKey(concern) !== null) return null;
  const id = parsePlace(concern, 'filter.concerns');
  if (!id.ok) return null;
  return event => {
    const { sources, destinations } = event.content;
    const terms = termsOf(event);
    const isParty = [...sources, ...destinations].some(party => party.id.uri === id.value);
    return isParty || ['thing', 'place'].some(name => terms.has(`${name} ${id.value}`));
  };
}
