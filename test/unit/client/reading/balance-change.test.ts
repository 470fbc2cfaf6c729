import { expect, it } from 'vitest';
import { withIdempotencyNames } from '../../../../client/idempotency/event-names.ts';

const named = (name: string) => ({ kind: 'kv.changed', attributes: { key: `org/once/${name}` } });
const paid = (amount: string) => ({ kind: 'tokens.transferred', attributes: { amount } });
const ended = { kind: 'deals.paid', attributes: { amount: '5' } };
const forced = { kind: 'tokens.transferForced', attributes: { amount: '5', reason: 'lost key' } };
const put = { kind: 'kv.changed', attributes: { key: 'org/price' } };

it.each([
  ['an event has the idempotency name that precedes it', [named('a'), paid('1')], [[paid('1'), 'a']]],
  [
    'a name covers all events that follow it',
    [named('a'), paid('1'), put],
    [
      [paid('1'), 'a'],
      [put, 'a'],
    ],
  ],
  [
    'a name covers events up to the next name',
    [named('a'), paid('1'), named('b'), paid('2')],
    [
      [paid('1'), 'a'],
      [paid('2'), 'b'],
    ],
  ],
  [
    'events before the first name have none',
    [paid('1'), named('a'), paid('2')],
    [
      [paid('1'), null],
      [paid('2'), 'a'],
    ],
  ],
  [
    'a name that covers no event is listed as an event',
    [paid('1'), named('a')],
    [
      [paid('1'), null],
      [named('a'), null],
    ],
  ],
  [
    'payments of a deal have no name: it would be that of the account that settled the deal',
    [named('a'), ended, paid('1'), named('b'), ended],
    [
      [ended, null],
      [paid('1'), 'a'],
      [named('b'), null],
      [ended, null],
    ],
  ],
  [
    'a forced transfer has no name: an invoice would seem to be paid',
    [named('invoice'), forced],
    [
      [named('invoice'), null],
      [forced, null],
    ],
  ],
  ['a name may contain slashes', [named('x/once/y'), paid('1')], [[paid('1'), 'x/once/y']]],
])('%s', (_, events, expected) => {
  expect(withIdempotencyNames(events)).toEqual(expected);
});
