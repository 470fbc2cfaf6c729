/** For tests that compare look-ups of recalls with and without their shortcuts. */
import { expect } from 'vitest';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { findRecallCandidates } from '../../../../modules/supply/queries/recall-candidates.ts';
import { parseId } from '../../../../modules/supply/rules/epcis/epc-id.ts';
import type { Reader } from '../../../../modules/supply/rules/recall/reader.ts';
import { captureAll, createSupplyLedger, event, type Ledger } from './harness.ts';
import { amount, PREFIXES } from './ids.ts';

export const range = (length: number, from = 0) => Array.from({ length }, (_, i) => from + i);

export const crate = (serial: number | string) => `urn:epc:id:grai:4012345.55555.${serial}`;

export function idIn(text: string) {
  const id = parseId(text);
  return id.ok ? id.value : expect.fail(text);
}

export function ledgerWith(...steps: readonly Bytes[]): Ledger {
  const ledger = createSupplyLedger(PREFIXES);
  captureAll(
    ledger,
    steps.map(bytes => ['acme', bytes]),
  );
  return ledger;
}

export const recallOf = (text: string): Bytes =>
  event(50, {
    disposition: 'recalled',
    ...(idIn(text).level === 'instance' ? { epcList: [text] } : { quantityList: [amount(text)] }),
  });

/** A search that rules out no container, and finds these items. */
export function* given(itemsByLot: Record<string, readonly string[]>): ReturnType<typeof findRecallCandidates> {
  yield;
  return { unconcerned: new Map(), isUnreached: () => false, itemsByLot: new Map(Object.entries(itemsByLot)) };
}

/** A search that rules out as much as it can from the start. */
export function* fullSearch(reader: Reader, uris: readonly string[]): ReturnType<typeof findRecallCandidates> {
  const candidates = yield* findRecallCandidates(reader, uris, 0);
  while (!candidates.isUnreached('https://example.com/unknown')) yield;
  return candidates;
}
