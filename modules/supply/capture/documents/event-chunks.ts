/**
 * Divides events that are too long for the ledger, such as those of packaging lines, which commission thousands of
 * serial numbers at once. An ObjectEvent says the same about each item of its list, so it can be divided. The same
 * event always gives the same parts, in whichever order it lists the items. So the parts are recognised when the event
 * is captured again, and an error declaration takes back exactly these parts.
 */

import { fetchEntries } from '../../../../client/reading/state-reader.ts';
import { transactionText } from '../../../../client/transactions/transaction-file.ts';
import { type Bytes, compareText, utf8 } from '../../../../ledger/types/bytes.ts';
import { isJsonArray, isJsonObject, type JsonObject, parseJson, writeJson } from '../../../../ledger/types/json.ts';
import { DIGESTS } from '../../client/concealed-event.ts';
import type { SplitEvent } from '../../client/epcis-document.ts';
import { EVENT_BYTES_MAX } from '../../rules/capture.ts';
import { canonicalUri } from '../../rules/epcis/epc-id.ts';
import { readEvent } from '../../rules/epcis/event.ts';
import { eventRecords } from '../../rules/record.ts';
import { type CapturePorts, captureOperation, signWith } from '../ports.ts';

/** Numbers of items per part to try, in this order, until all parts are short enough. */
const ITEMS_PER_PART = [1_000, 250, 50];
const ITEM_BYTES_MIN = '"a:1",'.length;
/**
 * How much of the available space a part may use. An error declaration is longer than its event, and must be divided in
 * the same way.
 */
const FILL_RATIO_MAX = 0.9;
/** Shorter events count as undivided where the limit of the network is not known. This is about half of its default. */
const UNDIVIDED_BYTES = 64 * 1024;

/** Returns how many bytes dividing an event can add at most: each part repeats everything except the items. */
export function repeatedBytes({ json }: SplitEvent): number {
  if (json.length <= UNDIVIDED_BYTES) return 0;
  const read = parseJson(json, json.length);
  if (!read.ok || !isJsonObject(read.value)) return 0;
  const items = read.value.get('epcList');
  if (!isJsonArray(items)) return 0;
  const rest = utf8(writeJson(new Map(read.value).set('epcList', [])));
  return rest.length * Math.floor(items.length / Math.min(...ITEMS_PER_PART));
}

/**
 * Divides an event. Returns the event itself if it has at most `bytesMax` bytes without its error declaration, or
 * cannot be divided.
 */
export const chunkEvent = (event: SplitEvent, bytesMax: number): readonly SplitEvent[] =>
  event.json.length <= bytesMax ? [event] : divide(event, bytesMax, bare => bytesOf(bare).length > bytesMax);

/** Like {@link chunkEvent}, but divides any event that has more items than a part may have. */
const chunkLongList = (event: SplitEvent, bytesMax: number): readonly SplitEvent[] =>
  event.json.length <= ITEMS_PER_PART[0]! * ITEM_BYTES_MIN
    ? [event]
    : divide(event, bytesMax, (_, itemCount) => itemCount > ITEMS_PER_PART[0]!);

const bytesOf = (json: JsonObject): Bytes => utf8(writeJson(json));

function divide(
  event: SplitEvent,
  bytesMax: number,
  isNeeded: (bare: JsonObject, itemCount: number) => boolean,
): readonly SplitEvent[] {
  const read = parseJson(event.json, event.json.length);
  if (!read.ok || !isJsonObject(read.value) || read.value.get('type') !== 'ObjectEvent') return [event];
  const bare = new Map(read.value);
  bare.delete('errorDeclaration');
  const items = bare.get('epcList');
  if (!isJsonArray(items) || !items.every(item => typeof item === 'string')) return [event];
  // The disclosures of concealed fields are bound to the whole event: they would not match its parts.
  if (!isNeeded(bare, items.length) || writeJson(bare).includes(DIGESTS)) return [event];
  const error = read.value.get('errorDeclaration');
  const inOrder = items
    .map(text => ({ text, id: canonicalUri(text.trim()) }))
    .sort((a, b) => compareText(a.id, b.id))
    .map(({ text }) => text);
  for (const count of ITEMS_PER_PART) {
    const parts = Array.from({ length: Math.ceil(inOrder.length / count) }, (_, i) => {
      const part = new Map(bare).set('epcList', inOrder.slice(i * count, (i + 1) * count));
      // Only the first part has the quantities, which would otherwise count several times.
      if (i > 0) part.delete('quantityList');
      return part;
    });
    if (parts.some(part => bytesOf(part).length > FILL_RATIO_MAX * bytesMax)) continue;
    return parts.map(part => ({
      json: bytesOf(error === undefined ? part : part.set('errorDeclaration', error)),
      ignoreFields: event.ignoreFields,
    }));
  }
  return [event];
}

/**
 * Divides an event that is short enough for a transaction, but takes more work than one may. That depends on the state,
 * so a node is asked. Any other event stays whole, and keeps its hash. Throws the fault of a node that cannot tell what
 * is recorded.
 */
export async function chunkCostlyEvent(event: SplitEvent, ports: CapturePorts): Promise<readonly SplitEvent[]> {
  const rpc = ports.nodes[0]!;
  const parts = chunkLongList(event, ports.chainInfo.limits.eventBytesMax);
  if (parts.length === 1) return parts;
  const read = parts.map(({ json, ignoreFields }) => readEvent(json, ignoreFields, EVENT_BYTES_MAX));
  const hashes = read.flatMap(event => (event.ok ? event.value.hash : []));
  // Once divided, it must be divided again: when it is captured again, and when it is declared an error.
  const records = await fetchEntries(rpc, eventRecords, hashes);
  if ([...records.values()].some(record => record !== null)) return parts;
  const tx = transactionText(await signWith(ports, [captureOperation(event, ports)]));
  const trial = await rpc.call('tx_simulate', { tx });
  return trial.ok && trial.value.code === 'TOO_MUCH_WORK' ? parts : [event];
}
