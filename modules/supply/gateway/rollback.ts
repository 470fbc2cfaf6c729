/** Captures all of a document or nothing. A final block cannot be undone, so it goes into one transaction. */

import { submitUntilFinal } from '../../../client/transactions/submit.ts';
import { FaultError, ok } from '../../../ledger/types/errors.ts';
import type { LedgerEvent } from '../../../ledger/types/receipt.ts';
import { OPERATIONS_MAX, type Operation } from '../../../ledger/types/transaction.ts';
import { Capture, readTogether } from '../capture/capture.ts';
import { commissioningWarnings } from '../capture/commissioning-checks.ts';
import { supplyHint } from '../capture/hints.ts';
import {
  describeOperations,
  keepsMasterData,
  masterDataNotices,
  planMasterData,
} from '../capture/master-data/record.ts';
import { type CapturePorts, captureOperation, signWith } from '../capture/ports.ts';
import { type CaptureResult, failed, resultOf } from '../capture/results.ts';
import { shipmentWarnings } from '../capture/shipment-warnings.ts';
import type { SplitDocument } from '../client/epcis-document.ts';
import { capturedHashes } from '../queries/captured-events.ts';
import { DocumentRefused, mayPass } from './capture-jobs.ts';
import { LIMIT_EXCEEDED, ROLLBACK_HINT } from './document-limits.ts';

/** Throws {@link DocumentRefused} if any of the master data would be refused. */
async function planDescribing({ masterData = [] }: SplitDocument, ports: CapturePorts) {
  if (masterData.length === 0) return { operations: [], described: { notices: [] } };
  if (!(await keepsMasterData(ports)))
    throw new DocumentRefused({
      code: 'UNKNOWN_OPERATION',
      message: 'the network records master data only from version 6 of the rules on',
      hint: 'leave it out, or send GS1-Capture-Error-Behaviour: proceed',
    });
  const { changes, results } = await planMasterData([masterData], ports, false);
  const result = { ...results[0]!, recorded: changes.length };
  const [refused] = result.refused;
  if (refused !== undefined) {
    const { code, concerns, hint } = refused;
    throw new DocumentRefused({ code, message: `master data: ${code} (${concerns})`, hint });
  }
  const described = { masterData: result, notices: masterDataNotices(result) };
  return { operations: describeOperations(changes), described };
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

/** Throws {@link DocumentRefused} if no node will ever accept the transaction, so that it does not hold up the queue. */
async function submitTogether(operations: readonly Operation[], ports: CapturePorts) {
  const { nodes, chainInfo, signal } = ports;
  const { transactionBytesMax } = chainInfo.limits;
  const bytes = operations.reduce((sum, { payload }) => sum + payload.length, 0);
  const mayFit = operations.length <= OPERATIONS_MAX && bytes <= transactionBytesMax;
  const signed = mayFit ? await signWith(ports, operations) : null;
  if (signed === null || signed.size > transactionBytesMax)
    throw new DocumentRefused({
      code: LIMIT_EXCEEDED,
      message: `the document needs more than ${OPERATIONS_MAX} operations or ${transactionBytesMax} bytes`,
      hint: ROLLBACK_HINT,
    });
  const outcome = await submitUntilFinal(nodes[0]!, signed, signal && { signal });
  if (outcome.ok) return { id: signed.id, receipt: outcome.value };
  throw mayPass(outcome.error.code) ? new FaultError(outcome.error) : new DocumentRefused(outcome.error);
}

/** Only the events that caused a rollback have an error. */
function rolledBack(capture: Capture): CaptureResult {
  for (const part of capture.unfinished())
    capture.finish(part, { ...failed(part, '', ''), code: null, concerns: null, hint: null });
  return capture.resultFor(0);
}

/** Throws {@link DocumentRefused}, or the fault of a node. */
export async function captureAllOrNone(document: SplitDocument, ports: CapturePorts): Promise<CaptureResult> {
  const read = await readTogether([document], ports);
  const capture = new Capture(read, ports);
  const { declarations, events, declaredHere } = capture;
  await capture.refuseTakenIds(read[0]!.readable, declaredHere);
  // The ledger takes these for repeated events, and would keep the others.
  for await (const { part, refusal } of capture.repeated(capture.unfinished(events)))
    if (refusal !== null) capture.finish(part, { ...refusal, transaction: null });
  if (capture.results.size > 0) return rolledBack(capture);

  const ordered = [...declarations, ...events];
  const { operations: describing, described } = await planDescribing(document, ports);
  const operations = [...ordered.map(({ split }) => captureOperation(split, ports)), ...describing];
  if (operations.length === 0) return capture.resultFor(0, described);
  const { id, receipt } = await submitTogether(operations, ports);
  if (!receipt.succeeded) {
    const { code, concerns, operation } = receipt;
    const culprit = ordered[operation ?? -1];
    if (culprit === undefined)
      throw new DocumentRefused({ code, message: `${code} (${concerns})`, hint: supplyHint(code) });
    capture.finish(culprit, resultOf(culprit, id, ok(receipt), declaredHere));
    return rolledBack(capture);
  }
  const emitted = byCapture(receipt.events);
  for (const [i, part] of ordered.entries()) {
    const result = resultOf(part, id, ok({ ...receipt, events: emitted[i]! }), declaredHere);
    // An event whose error was declared in advance is recorded as void, and the others stand.
    const isVoid = result.outcome === 'refused';
    capture.finish(part, isVoid ? { ...result, outcome: 'recorded', height: receipt.height } : result);
  }
  const rpc = ports.nodes[0]!;
  const standing = events.filter(({ index, event }) => {
    const { outcome, code } = capture.results.get(index)!;
    return outcome === 'recorded' && code !== 'DECLARED_ERROR' && !declaredHere.has(event.hash);
  });
  const recorded = [standing.map(({ event }) => event)];
  const warnings = await Promise.all([commissioningWarnings(rpc, recorded), shipmentWarnings(rpc, recorded)]);
  return capture.resultFor(0, { ...described, notices: [...described.notices, ...warnings.flat(2)] });
}
