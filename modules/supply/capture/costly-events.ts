/**
 * Divides events that are short enough for a transaction, but take more work than one may. That depends on the state,
 * so a node is asked. Other events stay whole, and keep their hash.
 */

import { fetchEntries } from '../../../client/reading/state-reader.ts';
import { transactionText } from '../../../client/transactions/transaction-file.ts';
import { EVENT_BYTES_MAX } from '../rules/capture.ts';
import type { SplitEvent } from '../rules/epcis/document.ts';
import { readEvent } from '../rules/epcis/event.ts';
import { eventRecords } from '../rules/record.ts';
import { chunkLongList } from './documents/event-chunks.ts';
import { type CapturePorts, captureOperation, signWith } from './ports.ts';

/** Returns the parts of an event, or the event itself. Throws the fault of a node that cannot tell what is recorded. */
export async function chunkCostlyEvent(event: SplitEvent, ports: CapturePorts): Promise<readonly SplitEvent[]> {
  const rpc = ports.nodes[0]!;
  const parts = chunkLongList(event, ports.chainInfo.limits.eventBytesMax);
  if (parts.length === 1) return parts;
  const read = parts.map(({ json, ignoreFields }) => readEvent(json, ignoreFields, EVENT_BYTES_MAX));
  const hashes = read.flatMap(event => (event.ok ? event.value.hash : []));
  // Once divided, it must be divided again: when it is captured again, and when it is declared an error.
  const records = await fetchEntries(rpc, eventRecords, hashes);
  if ([...records.values()].some(record => record !== null)) return parts;
  const tx = transactionText(signWith(ports, [captureOperation(event, ports)]));
  const trial = await rpc.call('tx_simulate', { tx });
  return trial.ok && trial.value.code === 'TOO_MUCH_WORK' ? parts : [event];
}
