/** Finds events that add goods, but that the ledger records without commissioning them or knowing their lot. */
import { decodeEntry } from '../../../client/reading/state-reader.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import type { Id } from '../rules/epcis/epc-id.ts';
import type { EpcisEvent } from '../rules/epcis/event.ts';
import { qualifierOf } from '../rules/epcis/gs1-keys.ts';
import { items, lots } from '../rules/items/item.ts';
import { withStatedLot } from '../rules/items/registration.ts';

/** Ids that agree in so many digits are taken to have the same company prefix. */
const PREFIX_DIGITS = 9;
/** Ids that are looked up for one event, or for the warnings of one document. */
const SAMPLES_MAX = 8;

/** One of the items and lots that ObjectEvents ADD name, for each company prefix. */
function samplesOf(events: readonly EpcisEvent[]): readonly Id[] {
  const added = events
    .filter(({ type, action }) => type === 'ObjectEvent' && action === 'ADD')
    .flatMap(event => [...event.epcs, ...event.quantities.map(quantity => withStatedLot(quantity, event).class)])
    .filter(({ digits, level }) => digits !== null && level !== 'class');
  return [...new Map(added.map(id => [id.digits!.slice(0, PREFIX_DIGITS), id])).values()].slice(0, SAMPLES_MAX);
}

/** For each list of events, some of the ids that they add and that are not commissioned. Asks in one request. */
export async function fetchUncommissioned(
  rpc: Rpc,
  lists: readonly (readonly EpcisEvent[])[],
): Promise<readonly (readonly Id[])[]> {
  const samples = lists.map(samplesOf);
  const all = samples.flat();
  const keys = all.map(({ uri, level }) => ({ key: (level === 'lot' ? lots : items).path(uri) }));
  const answers = keys.length === 0 ? [] : await rpc.callMany('state_get', keys);
  const open = new Set(
    all.filter(({ uri, level }, i) => {
      const answer = answers[i]!;
      if (!answer.ok) return false;
      const { value } = answer.value;
      const known = level === 'lot' ? decodeEntry(lots, value, uri) : decodeEntry(items, value, uri);
      return (known?.origin ?? 'external') === 'external';
    }),
  );
  return samples.map(ids => ids.filter(id => open.has(id)));
}

/** Returns the warnings for each document, of which `documents` has the recorded events. */
export async function commissioningWarnings(
  rpc: Rpc,
  documents: readonly (readonly EpcisEvent[])[],
): Promise<readonly (readonly string[])[]> {
  const uncommissioned = await fetchUncommissioned(rpc, documents);
  return documents.map((events, i) => {
    const odd = events.find(({ lotNumber }) => lotNumber !== null && qualifierOf('10', lotNumber) === null);
    const warnings = uncommissioned[i]!.map(
      ({ uri }) =>
        `${uri} was not commissioned, because no member has its GS1 prefix. If it is yours, have it registered ` +
        '(quorate members add-prefix), and capture this again',
    );
    if (odd !== undefined)
      warnings.push(
        `no GS1 key can have the lot number ${JSON.stringify(odd.lotNumber!.slice(0, 64))}, so its goods are in ` +
          'no lot that can be recalled: quorate supply events --lot finds them',
      );
    return warnings;
  });
}
