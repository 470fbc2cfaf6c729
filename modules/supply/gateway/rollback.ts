/** Captures all of a document or nothing. A final block cannot be undone, so it goes into one transaction. */

import { submitUntilFinal } from '../../../client/transactions/submit.ts';
import { FaultError, ok } from '../../../ledger/types/errors.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { OPERATIONS_MAX } from '../../../ledger/types/transaction.ts';
import {
  type CapturePorts,
  type CaptureResult,
  countsOf,
  failed,
  readTogether,
  refuseTakenIds,
  resultOf,
} from '../capture/capture.ts';
import { commissioningWarnings } from '../capture/commissioning-checks.ts';
import { fetchEarlierRecords } from '../capture/earlier-records.ts';
import { supplyHint } from '../capture/hints.ts';
import {
  describeOperations,
  keepsMasterData,
  masterDataNotices,
  planMasterData,
} from '../capture/master-data/record.ts';
import { captureOperation, signWith } from '../capture/ports.ts';
import { shipmentWarnings } from '../capture/shipment-warnings.ts';
import type { SplitDocument } from '../client/epcis-document.ts';
import { capturedHashes } from '../queries/captured-events.ts';
import type { VocabularyElement } from '../rules/master-data/describe.ts';
import { DocumentRefused, mayPass } from './capture-jobs.ts';
import { LIMIT_EXCEEDED, ROLLBACK_HINT } from './document-limits.ts';

/** Throws {@link DocumentRefused} if any of the master data would be refused. */
async function planDescribing(elements: readonly VocabularyElement[], ports: CapturePorts) {
  const { changes, results } = await planMasterData([elements], ports, false);
  const [refused] = results[0]!.refused;
  if (refused === undefined) return { changes, described: { ...results[0]!, recorded: changes.length } };
  const { code, concerns, hint } = refused;
  throw new DocumentRefused({ code, message: `master data: ${code} (${concerns})`, hint });
}

/** The events of a receipt by capture. Each capture emits its outcome last. */
function byCapture(events: readonly LedgerEvent[]): readonly LedgerEvent[][] {
  const groups: LedgerEvent[][] = [[]];
  for (const event of events) {
    groups.at(-1)!.push(event);
    if (capturedHashes([event]).length > 0) groups.push([]);
  }
  return groups;
}

/** Throws {@link DocumentRefused}, or the fault of a node. */
export async function captureAllOrNone(document: SplitDocument, ports: CapturePorts): Promise<CaptureResult> {
  const { chainInfo, wallet, signal } = ports;
  const rpc = ports.nodes[0]!;
  const { parts, readable, declared, refused, notices } = (await readTogether([document], ports))[0]!;
  const results = new Map(refused);
  function resultWith(more: Partial<CaptureResult> = {}): CaptureResult {
    // Only the event that caused a rollback has an error.
    for (const part of readable)
      if (!results.has(part.index))
        results.set(part.index, { ...failed(part, '', ''), code: null, concerns: null, hint: null });
    const events = parts.map(({ index }) => results.get(index)!);
    return { events, counts: countsOf(events, ports), notices, firstUnrecorded: [], ...more };
  }

  // The ledger takes these for repeated events, and would keep the others.
  const declaredHere = new Set(declared.map(({ event }) => event.hash));
  const plain = readable.filter(({ event }) => event.declaration === null).map(part => ({ ...part, recordedAt: null }));
  for await (const [part, { isOwn, isVoid, conflictingId }] of fetchEarlierRecords(rpc, wallet.address, plain))
    if (isOwn && isVoid && !declaredHere.has(part.event.hash))
      results.set(part.index, failed(part, 'DECLARED_ERROR', ''));
    else if (conflictingId !== null) results.set(part.index, failed(part, 'SAME_CONTENT', conflictingId));
  for (const [part, result] of await refuseTakenIds(readable, declaredHere, ports)) results.set(part.index, result);
  if (results.size > 0) return resultWith();

  // The order of `captureDocuments`: error declarations from the newest on, then events as they happened.
  const byTime = readable.toSorted((a, b) => a.event.time - b.event.time);
  const events = byTime.filter(({ event }) => event.declaration === null);
  const ordered = [...byTime.filter(({ event }) => event.declaration !== null).reverse(), ...events];
  const { masterData = [] } = document;
  if (masterData.length > 0 && !(await keepsMasterData(ports)))
    throw new DocumentRefused({
      code: 'UNKNOWN_OPERATION',
      message: 'the network records master data only from version 6 of the rules on',
      hint: 'leave it out, or send GS1-Capture-Error-Behaviour: proceed',
    });
  const { changes, described } = await planDescribing(masterData, ports);
  const ofMasterData = {
    notices: [...notices, ...masterDataNotices(described)],
    ...(masterData.length > 0 && { masterData: described }),
  };
  const operations = [...ordered.map(({ split }) => captureOperation(split, ports)), ...describeOperations(changes)];
  if (operations.length === 0) return resultWith(ofMasterData);
  const { transactionBytesMax } = chainInfo.limits;
  const tooLarge = () =>
    new DocumentRefused({
      code: LIMIT_EXCEEDED,
      message: `the document needs more than ${OPERATIONS_MAX} operations or ${transactionBytesMax} bytes`,
      hint: ROLLBACK_HINT,
    });
  if (
    operations.length > OPERATIONS_MAX ||
    operations.reduce((sum, { payload }) => sum + payload.length, 0) > transactionBytesMax
  )
    throw tooLarge();
  const signed = await signWith(ports, operations);
  if (signed.size > transactionBytesMax) throw tooLarge();
  const outcome = await submitUntilFinal(rpc, signed, signal && { signal });
  // A document that no node will ever accept must not hold up the queue.
  if (!outcome.ok)
    throw mayPass(outcome.error.code) ? new FaultError(outcome.error) : new DocumentRefused(outcome.error);
  const receipt = outcome.value;

  if (!receipt.succeeded) {
    const { code, concerns, operation } = receipt;
    const culprit = ordered[operation ?? -1];
    if (culprit === undefined)
      throw new DocumentRefused({ code, message: `${code} (${concerns})`, hint: supplyHint(code) });
    results.set(culprit.index, resultOf(culprit, signed.id, ok(receipt), declaredHere));
    return resultWith();
  }
  const emitted = byCapture(receipt.events);
  for (const [i, part] of ordered.entries()) {
    const result = resultOf(part, signed.id, ok({ ...receipt, events: emitted[i]! }), declaredHere);
    // An event whose error was declared in advance is recorded as void, and the others stand.
    results.set(
      part.index,
      result.outcome === 'refused' ? { ...result, outcome: 'recorded', height: receipt.height } : result,
    );
  }
  const recorded = [events.filter(({ index }) => results.get(index)!.outcome === 'recorded').map(({ event }) => event)];
  const warnings = await Promise.all([commissioningWarnings(rpc, recorded), shipmentWarnings(rpc, recorded)]);
  return resultWith({ ...ofMasterData, notices: [...ofMasterData.notices, ...warnings.flat(2)] });
}
