import * as v from 'valibot';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { ok } from '../../../ledger/types/errors.ts';
import type { Hash, MemberId } from '../../../ledger/types/ids.ts';
import {
  encodeCursor,
  findMember,
  type Method,
  memberIdText,
  memberText,
  method,
  pageObject,
  pageParams,
} from '../../../node/module.ts';
import { named, note, textLike, timeText, transactionIdText, type ValueOf } from '../../../server/schemas.ts';
import { eventOf } from '../queries/events.ts';
import { conflicts, conflictsPrefix } from '../rules/conflicts/conflict.ts';
import type { Reader } from '../rules/recall/reader.ts';
import { eventRecordObject } from './schemas.ts';
import { presentRecord } from './things.ts';

const conflictObject = named(
  'SupplyConflict',
  'The claim of a member that an event happened, which contradicts what the ledger has recorded.',
  v.object({
    member: note('The member that claims it.', memberText),
    parties: note('The other members that it involves: who has or issued the thing, or is named.', v.array(memberText)),
    code: note('The refusal that the event would have got when it was last captured.', textLike('NOT_SHIPPED')),
    concerns: note('What the refusal concerns: mostly an id.', textLike('https://id.gs1.org/01/04012345111118/21/9')),
    flaggedAt: timeText,
    transaction: note('The transaction in which the member first claimed it.', transactionIdText),
    event: eventRecordObject,
  }),
);

export function listConflicts(reader: Reader): Method {
  /** `path` is what follows the party in a key of the index. */
  function present(path: string): ValueOf<typeof conflictObject> {
    const [, hash, member] = path.split('/') as [string, Hash, MemberId];
    const claim = conflicts.get(reader, hash)!.find(each => each.member === member)!;
    const { parties, code, concerns, recordTime, transaction } = claim;
    const event = presentRecord(eventOf(reader, hash)!);
    return { member, parties, code, concerns, flaggedAt: formatTimestamp(recordTime), transaction, event };
  }
  return method({
    name: 'supply_listConflicts',
    summary:
      'Lists the flagged events that are neither confirmed nor withdrawn, newest first: all, or those that a `member` ' +
      'has sent or is a party to.',
    example: { member: 'org0' },
    params: { member: v.optional(memberIdText), ...pageParams },
    result: pageObject(conflictObject),
    errors: ['NOT_FOUND'],
    handler({ member, limit, cursor }) {
      const party = member === undefined ? ok('*' as const) : findMember(reader, member);
      if (!party.ok) return party;
      const prefix = conflictsPrefix(party.value);
      const rows = reader.listBack(prefix, cursor ? prefix + cursor : null, limit + 1);
      const paths = rows.slice(0, limit).map(({ key }) => key.slice(prefix.length));
      return ok({ items: paths.map(present), next: rows.length > limit ? encodeCursor(paths.at(-1)!) : null });
    },
  });
}
