import { expect, test } from 'vitest';
import type { RecallStep } from '../../../../client/api.ts';
import { html } from '../../../../explorer/html.ts';
import { fetchNames } from '../../../../explorer/names.ts';
import { recallGraph } from '../../../../modules/supply/pages/parts/recall-graph.ts';
import { createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { textOf } from '../../../unit/explorer/visit.ts';
import { LOT, SERIAL } from '../rules/ids.ts';

const names = await fetchNames(createTestLedger().call, []);
const usual = { event: null, void: false, unconfirmed: false, lot: null, stock: [], stockIncomplete: false };
const step = (id: string, reachedFrom: string | null, member: string | null = null): RecallStep => ({
  ...usual,
  id,
  reachedFrom,
  reason: reachedFrom === null ? 'bad' : 'madeFrom',
  where: member === null ? null : { status: 'held', member, to: null, container: null },
});
const boxesOf = (steps: readonly RecallStep[]) =>
  textOf(html`${recallGraph(steps, names, 'Recalled')}`).split(/(?=Affected)/);
const serial = (i: number) => `https://id.gs1.org/01/04012345111118/21/${i}`;

test('items of one product share a box if they have the same holder, and only then', () => {
  const items = Array.from({ length: 400 }, (_, i) => step(serial(i), LOT('A'), i === 7 ? 'shop' : 'org'));
  expect(boxesOf([step(LOT('A'), null), ...items]).slice(1)).toEqual([
    expect.stringMatching(/Item 0, 1, 2, 3, 4, 5 and 393 more.*Held by The org \(399 items\)/),
    expect.stringMatching(/Item 7.*Held by The shop/),
  ]);
});

test('a long chain is cut with a link to the rest', () => {
  const chain = Array.from({ length: 500 }, (_, i) => step(SERIAL(i), i === 0 ? null : SERIAL(i - 1)));
  const boxes = boxesOf(chain);
  expect(boxes).toHaveLength(8);
  expect(boxes.at(-1)).toMatch(/Item 7.*What follows from it/);
});
