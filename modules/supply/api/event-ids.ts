import * as v from 'valibot';
import { err, ok } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { findMember, hashText, type Method, memberIdText, method, PAGE_ITEMS_MAX, text } from '../../../node/module.ts';
import { eventsUnderId } from '../queries/events.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { chargeFor, LIST_COST } from './list-cost.ts';

export function checkEventIds(reader: Reader): Method {
  return method({
    name: 'supply_checkEventIds',
    summary:
      'Returns for each of up to 500 `eventIDs` the hashes of the events that a member has captured under it, and ' +
      'has not taken back. A divided event has several.',
    cost: LIST_COST,
    example: { member: 'org0', eventIDs: ['urn:uuid:6f1c2b7e-0d54-4c1a-9a55-3f0e8b1d7c42'] },
    params: {
      member: memberIdText,
      eventIDs: v.pipe(
        v.array(text('an eventID', /^[!-~]{1,257}$/)),
        v.maxLength(PAGE_ITEMS_MAX),
        v.description('a list of at most 500 eventIDs'),
      ),
    },
    result: v.array(v.array(hashText)),
    errors: ['NOT_FOUND', 'RATE_LIMITED'],
    work: 'call',
    *handler({ member, eventIDs }, context) {
      const found = findMember(reader, member);
      if (!found.ok) return found;
      const limited = chargeFor(eventIDs, context);
      if (limited) return err(limited);
      const answers: (readonly Hash[])[] = [];
      for (const eventId of eventIDs) answers.push(yield* eventsUnderId(reader, found.value, eventId));
      return ok(answers);
    },
  });
}
