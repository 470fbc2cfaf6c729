import { formatTimestamp } from '../../../client/text/timestamp.ts';
import { err, type Fault, type Result } from '../../../ledger/types/errors.ts';
import type { CallContext } from '../../../node/module.ts';
import { fault, refusalFault } from '../../../server/errors.ts';
import type { ValueOf } from '../../../server/schemas.ts';
import { parseScannedId } from '../queries/barcode.ts';
import type { EventAnswer } from '../queries/events.ts';
import { isRecorded } from '../queries/item.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import type { Reader } from '../rules/recall/reader.ts';
import type { eventObject } from './schemas.ts';

/** The form of a lot number, apart from characters that a shell interprets. */
const LOT_NUMBER = /^[\w./+-]{1,20}$/;

/** Parses an id in any spelling; BAD_ID or BAD_CHECK_DIGIT if it is not valid. */
export function parseEpc(epc: string): Result<Id, Fault> {
  const id = parseScannedId(epc);
  if (id.ok) return id;
  const refused = refusalFault(id.error);
  if (refused.code !== 'BAD_ID') return err(refused);
  const lots = LOT_NUMBER.test(epc) ? `if it is a lot number, quorate supply lots ${epc} finds the id; otherwise ` : '';
  return err({
    ...refused,
    message: `${epc} is not an EPC, a GS1 Digital Link or the text of a label`,
    hint: lots + refused.hint,
  });
}

export const unrecorded = ({ uri }: Pick<Id, 'uri'>): Fault => fault('NOT_FOUND', `nothing is recorded of ${uri}`);

/** A NOT_FOUND fault for an id that has no state. A class has none: only its lots and items are somewhere. */
export const stateless = (id: Id): Fault =>
  id.level === 'class'
    ? fault('NOT_FOUND', `${id.uri} is a class of products: only its lots and items have records`, {
        hint: 'ask for one of its lots or items: supply_recall, or quorate supply recall, lists them',
      })
    : {
        ...unrecorded(id),
        hint: 'compare it with the label. It may be recalled with its lot or product: ask for those',
      };

/**
 * Parses an id, and returns NOT_FOUND if nothing is recorded about it. Without this check, a mistyped id would get an
 * empty list.
 */
export function parseRecordedEpc(reader: Reader, epc: string): Result<Id, Fault> {
  const id = parseEpc(epc);
  return !id.ok || isRecorded(reader, id.value) ? id : err(unrecorded(id.value));
}

export const presentEvent = ({
  alias: clientEventID,
  void: voidedBy,
  ...event
}: EventAnswer): ValueOf<typeof eventObject> => ({
  ...event,
  clientEventID,
  voidedBy,
  eventTime: formatTimestamp(event.eventTime),
  recordTime: formatTimestamp(event.recordTime),
});

/** For an event that is not part of a thing's history, and so concerns no container. */
export function presentRecord(event: EventAnswer): Omit<ValueOf<typeof eventObject>, 'container'> {
  const { container: _, ...shown } = presentEvent(event);
  return shown;
}

const IDS_PER_COST = 25;

/** What a call costs that looks up a list of ids. */
export const LIST_COST = `1, and 1 for every ${IDS_PER_COST} ids`;

/** Returns RATE_LIMITED if the caller cannot afford it. */
export const chargeFor = ({ length }: readonly string[], context: CallContext): Fault | null =>
  length < IDS_PER_COST ? null : context.charge(Math.floor(length / IDS_PER_COST));
