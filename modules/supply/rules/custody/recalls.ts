/**
 * Index of recalls, as events with the disposition `recalled` state them. A recall stands until each member that stated
 * it has unset it or declared its event an error, or an administrator has declared the event an error.
 */

import { entry } from '../../../../ledger/module/entry.ts';
import type { Context } from '../../../../ledger/module/operation.ts';
import { STATEMENTS_KEPT } from '../../../../ledger/rules-version.ts';
import { bool } from '../../../../ledger/types/codec.ts';
import type { Hash, MemberId, Millis } from '../../../../ledger/types/ids.ts';
import type { EpcisEvent } from '../epcis/event.ts';
import { recalled } from '../epcis/vocabulary.ts';
import { withStatedLot } from '../items/registration.ts';
import { sortableTime } from '../record.ts';
import { segment } from '../state-keys.ts';
import { addStatement } from './recall-statements.ts';

export const recalls = entry(
  bool,
  (uri: string, time: Millis, event: Hash) => `supply/recalled/${segment(uri)}/${sortableTime(time)}/${event}`,
);

/** Events that end a recall, by the member that recorded them. */
export const ends = entry(
  bool,
  (uri: string, member: MemberId, time: Millis, event: Hash) =>
    `supply/recallEnded/${segment(uri)}/${member}/${sortableTime(time)}/${event}`,
);

/**
 * The things whose condition an event states. For a transformation these are the outputs. A container counts only if
 * the event names none of its contents.
 */
export function dispositionSubjects(event: EpcisEvent): readonly string[] {
  const amounts = [...event.quantities, ...event.outputQuantities].map(
    quantity => withStatedLot(quantity, event).class,
  );
  const things = [...event.epcs, ...event.outputs, ...amounts];
  return (things.length === 0 && event.parent !== null ? [event.parent] : things).map(({ uri }) => uri);
}

/** Whether an event recalls its things, or ends their recall; null if it does neither. */
export function recallStatementIn({ disposition, persistentDisposition }: EpcisEvent): 'recall' | 'end' | null {
  if (disposition === recalled || persistentDisposition.set.includes(recalled)) return 'recall';
  return persistentDisposition.unset.includes(recalled) ? 'end' : null;
}

export function indexRecall({ state, sender: { member }, rulesVersion }: Context, event: EpcisEvent): void {
  const { time, hash } = event;
  const statement = recallStatementIn(event);
  if (statement === null) return;
  const isEnd = statement === 'end';
  for (const uri of dispositionSubjects(event)) {
    if (isEnd) ends.set(state, true, uri, member, time, hash);
    else recalls.set(state, true, uri, time, hash);
    if (rulesVersion === STATEMENTS_KEPT) addStatement(state, uri, { member, event: hash, time, isEnd });
  }
}
