/** The rules of other modules get the answers about goods that contracts get. */
import { expect, it } from 'vitest';
import type { Outcome } from '../../../../ledger/module/operation.ts';
import { AccessLimitError } from '../../../../ledger/state/meter.ts';
import { Overlay } from '../../../../ledger/state/overlay.ts';
import { capture } from '../../../../modules/supply/rules/capture.ts';
import {
  amountHeld,
  holderOf,
  isRecalled,
  QUESTION_REFUSALS,
  wasDelivered,
} from '../../../../modules/supply/rules/questions.ts';
import {
  alice,
  applyTransactions,
  bob,
  createTestLedger,
  op,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';
import { commission, inspect, receive, ship } from './event-builders.ts';
import { amount, LOT, SERIAL } from './ids.ts';

function stateOf(rulesVersion?: number): Overlay {
  const { rules, start } = createTestLedger(undefined, rulesVersion);
  const story = [
    [alice, commission(1, [SERIAL(1), SERIAL(2)], { quantityList: [amount(LOT('A'), 10.5, 'KGM')] })],
    [alice, ship(2, [SERIAL(1)])],
    [bob, receive(3, [SERIAL(1)])],
    [alice, inspect(4, [SERIAL(2)], { disposition: 'recalled' })],
  ] as const;
  const transactions = story.map(([by, event]) =>
    transaction(by, [op(capture, { type: 'event', event, ignoreFields: [] })]),
  );
  const { state, receipts } = applyTransactions(rules, start, transactions);
  expect(receipts.map(verdict)).toEqual(story.map(() => 'ok'));
  return new Overlay(state.tree);
}

function resultOf(outcome: Outcome<{ readonly value: unknown }>): unknown {
  if (outcome.ok) return outcome.value;
  expect(QUESTION_REFUSALS).toHaveProperty(outcome.code);
  return outcome.code;
}

it('answers who has what, what was delivered, and what is recalled', () => {
  const state = stateOf();
  expect([1, 2, 3].map(serial => resultOf(holderOf(state, SERIAL(serial))))).toEqual(['org1', 'org0', null]);
  expect(resultOf(amountHeld(state, LOT('A'), 'KGM', 'org0'))).toBe(105n * 10n ** 17n);
  expect([0, 100].map(height => resultOf(wasDelivered(state, SERIAL(1), 'org1', height)))).toEqual([true, false]);
  expect([null, 'org0', 'org1'].map(by => resultOf(isRecalled(state, SERIAL(2), by)))).toEqual([true, true, false]);
});

it('refuses where there is no certain answer', () => {
  const state = stateOf();
  const outcomes = [
    holderOf(state, 'no id'),
    amountHeld(state, LOT('A'), 'KGM', 'org0/x'),
    wasDelivered(state, LOT('A'), 'org1', 0),
    isRecalled(stateOf(6), SERIAL(2), null),
  ];
  expect(outcomes.map(resultOf)).toEqual(['BAD_ID', 'BAD_NAME', 'NOT_AN_ITEM', 'SUPPLY_NOT_INDEXED']);
  expect(holderOf(state, '\ud800'.repeat(5_000))).toEqual({ ok: false, code: 'BAD_ID', concerns: '?'.repeat(256) });
});

it('weighs the search for recalls on the meter of the state', () => {
  const state = stateOf();
  isRecalled(state, SERIAL(1), null);
  state.meter.startOperations(null, state.meter.weight);
  expect(() => isRecalled(state, SERIAL(1), null)).toThrow(AccessLimitError);
});
