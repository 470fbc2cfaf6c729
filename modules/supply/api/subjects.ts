/** Lets the filter `concerns` of subscriptions find what an EPCIS event names: things, places, parties and members. */
import { ok } from '../../../ledger/types/errors.ts';
import { summaryOf } from '../../../ledger/types/transaction.ts';
import type { PayloadMention, Subjects } from '../../../node/module.ts';
import { type CapturedEvent, capturedBy, RECORDED_AGAIN } from '../queries/captured-events.ts';
import { termsOf } from '../queries/search-terms.ts';
import { CANONICAL_DOMAIN } from '../rules/epcis/epc-id.ts';
import { issuerOf } from '../rules/items/registration.ts';
import { declarationRecords, eventRecords } from '../rules/record.ts';
import { parsePlace } from './event-filters.ts';

const THING_OR_PLACE = /^(?:thing|place) (.*)/s;

const isGs1 = (text: string): boolean => text.startsWith('urn:epc:') || text.startsWith(CANONICAL_DOMAIN);

/** Whether a member is the recorder of an event, or has the prefix of one of its parties. Both can change. */
function involvement({ hash, declaration, content }: CapturedEvent): PayloadMention['involves'] {
  const parties = [...content.sources, ...content.destinations].flatMap(({ id }) => id.digits ?? []);
  return (state, member) => {
    const record =
      declaration === null ? eventRecords.get(state, hash) : declarationRecords.get(state, hash, declaration);
    return record?.member === member || parties.some(digits => issuerOf(state, { digits }) === member);
  };
}

export const supplySubjects: Subjects = {
  summary:
    'For `supply.recorded` and the other events about an EPCIS event, `concerns` can also be what the EPCIS event ' +
    'names: an item, lot or container by its EPC, a GTIN for all its items, a place, the member that recorded it, ' +
    'or a member whose GS1 prefix its source or destination has.',
  errors: ['BAD_ID', 'BAD_CHECK_DIGIT'],
  idOf(concern, parameter) {
    const id = parsePlace(concern, parameter);
    return id.ok || isGs1(concern) ? id : ok(null);
  },
  *mentionsIn(transaction, receipt) {
    for (const event of capturedBy(summaryOf(transaction), receipt, RECORDED_AGAIN)) {
      const { sources, destinations } = event.content;
      const named = [...termsOf(event)].flatMap(term => THING_OR_PLACE.exec(term)?.[1] ?? []);
      yield {
        events: receipt.events.filter(({ attributes }) => attributes.hash === event.hash),
        ids: [...named, ...[...sources, ...destinations].map(({ id }) => id.uri)],
        involves: involvement(event),
      };
    }
  },
};
