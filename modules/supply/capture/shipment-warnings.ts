/** Warns of shipments that the ledger records as they are, but that may be mistakes. */
import type { Methods, Recall } from '../../../client/api.ts';
import { isUnanswered } from '../../../client/rpc/node-faults.ts';
import { type Rpc, withTimeLimit } from '../../../client/rpc/rpc.ts';
import { recallLine } from '../client/recalls.ts';
import type { EpcisEvent } from '../rules/epcis/event.ts';
import { shipping } from '../rules/epcis/vocabulary.ts';

/** Things and destinations that are checked for each document. */
const CHECKED_MAX = 20;
/**
 * A lookup of recalls counts as many calls. A node that limits their rate must not hold up the next documents for long.
 */
const LOOKUP_MS_MAX = 10_000;
/** The most things in one call of `supply_checkRecalls`. */
const CHECKED_TOGETHER_MAX = 500;
const WARNED_OF: readonly Recall['concern'][] = ['madeFrom', 'contains', 'wasIn'];

type Lookup = 'supply_getItem' | 'supply_getRecalls';
/** Null for a thing that is not recorded. */
type Answers<M extends Lookup> = ReadonlyMap<string, Methods[M]['result'] | null>;

/**
 * Returns the warnings for each document, of which `documents` has the recorded events. They share their requests,
 * which take most of the time.
 */
export async function shipmentWarnings(
  rpc: Rpc,
  documents: readonly (readonly EpcisEvent[])[],
): Promise<readonly (readonly string[])[]> {
  const shipments = documents.map(events => events.filter(({ bizStep }) => bizStep === shipping));
  const endsAt = performance.now() + LOOKUP_MS_MAX;
  const limited = withTimeLimit(rpc, () => endsAt - performance.now());
  const departed = shipments.flatMap(departuresOf).map(([, epc]) => epc);
  const shipped = shipments.flatMap(shipment => shippedIn(shipment).slice(0, CHECKED_MAX));
  const lookups = [lookUp(limited, 'supply_getItem', departed), lookUpRecalls(limited, shipped)] as const;
  const [items, recalls] = await Promise.all(lookups);
  return shipments.map(shipment => [...departureWarnings(shipment, items), ...recallWarnings(shipment, recalls)]);
}

/** Returns the answers about things, without those that the node does not give. */
async function lookUp<M extends Lookup>(rpc: Rpc, method: M, epcs: readonly string[]): Promise<Answers<M>> {
  const params = [...new Set(epcs)].map(epc => ({ epc }));
  const answers = await rpc.callMany(method, params);
  return new Map(
    answers.flatMap((answer, i) =>
      !answer.ok && isUnanswered(answer.error) ? [] : [[params[i]!.epc, answer.ok ? answer.value : null]],
    ),
  );
}

/** Asks for the recalls only of those things that a check of all together does not clear. */
async function lookUpRecalls(rpc: Rpc, shipped: readonly string[]): Promise<Answers<'supply_getRecalls'>> {
  const cleared = new Map<string, Methods['supply_getRecalls']['result']>();
  for (const left = [...new Set(shipped)]; left.length > 0;) {
    const epcs = left.splice(0, CHECKED_TOGETHER_MAX);
    const checked = await rpc.call('supply_checkRecalls', { epcs });
    if (!checked.ok) break;
    for (const [i, epc] of epcs.entries()) if (checked.value[i] === 'none') cleared.set(epc, { items: [], next: null });
  }
  const others = shipped.filter(epc => !cleared.has(epc));
  return new Map([...cleared, ...(await lookUp(rpc, 'supply_getRecalls', others))]);
}

/** Returns the destinations, each with one of the things that were shipped there. */
function departuresOf(shipments: readonly EpcisEvent[]): readonly (readonly [party: string, epc: string])[] {
  const byDestination = new Map(
    shipments.flatMap(({ destinations, epcs, quantities }) => {
      const thing = epcs[0] ?? quantities[0]?.class;
      return thing === undefined ? [] : destinations.map(({ id }) => [id.uri, thing.uri] as const);
    }),
  );
  return [...byDestination].slice(0, CHECKED_MAX);
}

/** Returns a warning for each destination that belongs to no member: its number may be misspelt. */
function departureWarnings(shipments: readonly EpcisEvent[], found: Answers<'supply_getItem'>): readonly string[] {
  const hasLeft = ([party, epc]: readonly [string, string]): boolean => {
    const thing = found.get(epc);
    const places = !thing ? [] : thing.type === 'item' ? [thing.where] : thing.stock;
    return places.some(({ status, to }) => status === 'leftNetwork' && to === party);
  };
  const departures = departuresOf(shipments);
  const unchecked = departures
    .filter(([, epc]) => !found.has(epc))
    .map(([party]) => `no node tells whether the goods for ${party} have left the network: see quorate supply item`);
  return departures
    .filter(hasLeft)
    .map(
      ([party]) =>
        `the goods for ${party} have left the network, because no member has its GS1 prefix. ` +
        'If it is misspelt, take the shipment back with the step void_shipping',
    )
    .concat(unchecked);
}

function shippedIn(shipments: readonly EpcisEvent[]): readonly string[] {
  const ids = shipments.flatMap(({ epcs, quantities }) => [...epcs, ...quantities.map(quantity => quantity.class)]);
  return [...new Set(ids.map(({ uri }) => uri))];
}

/**
 * Returns a warning for each thing that was made from something recalled, or contains it, and one if not all could be
 * checked. The ledger itself raises alerts only for goods that were recalled themselves, because the search for the
 * others would take too long there.
 */
function recallWarnings(shipments: readonly EpcisEvent[], found: Answers<'supply_getRecalls'>): readonly string[] {
  const ids = shippedIn(shipments);
  const recallOf = (id: string) => found.get(id)?.items.find(({ concern }) => WARNED_OF.includes(concern));
  const warnings = ids.flatMap(id => {
    const recall = recallOf(id);
    return recall === undefined ? [] : [`${id} was shipped, and a recall concerns it. ${recallLine(recall, id)}`];
  });
  const isChecked = (id: string) => recallOf(id) !== undefined || found.get(id)?.next === null;
  const unchecked = ids.filter(id => !isChecked(id)).length;
  if (unchecked === 0) return warnings;
  return [
    ...warnings,
    `${unchecked} of ${ids.length} shipped things were not checked for recalls: quorate supply item does that`,
  ];
}
