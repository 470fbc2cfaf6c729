import { expect, test } from 'vitest';
import { MODULE_PAGES } from '../../../../app/pages.ts';
import type { Receipt } from '../../../../client/api.ts';
import { fetchNames } from '../../../../explorer/names.ts';
import { operationWords } from '../../../../explorer/transaction-words.ts';
import { createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { textOf } from '../../../unit/explorer/visit.ts';
import { addressOf } from '../../../unit/node/rpc/ledger.ts';

const { call } = createTestLedger();
const deal = 'de'.repeat(32);
const parties = { from: addressOf('alice'), to: addressOf('carol'), token: 'QRT', amount: '500' };
const event = (kind: string, payment = 0, more = {}) => ({
  kind: `deals.${kind}`,
  attributes: { deal, payment: String(payment), ...parties, ...more },
});
const here = (payment: number) => ({ which: { type: 'here', deal }, payment });
const elsewhere = { which: { type: 'elsewhere', ledger: 'other' }, payment: 0 };
const remote = { ledger: 'other', deal, payment: 0 };
const MADE = { kind: 'deals.decided', attributes: { deal, outcome: 'made' } };
const ALL = [event('setAside', 0), event('setAside', 2), MADE, ...[0, 1, 2].map(i => event('paid', i))];
const FROM_OTHER = event('setAside', 0, { decider: 'other' });

test.each([
  ['setAside', here(0), ALL, 'Setting aside of 5.00 QRT for The shop in the deal dededede…'],
  ['setAside', here(2), ALL, 'Completion of the deal dededede…: 3 payments made'],
  ['setAside', here(1), [], 'Setting aside of payment 2 of the deal dededede…'],
  ['setAside', elsewhere, [FROM_OTHER], 'Setting aside of 5.00 QRT for The shop in the deal dededede… on other'],
  ['setAside', elsewhere, [FROM_OTHER, FROM_OTHER], 'Setting aside of payment 1 of a deal on other'],
  ['report', remote, [MADE], 'Completion of the deal dededede…'],
  ['settle', remote, [event('paid')], 'Completion of the deal dededede…: 5.00 QRT paid to The shop'],
  [
    'settle',
    remote,
    [event('returned')],
    'Proof of how the deal dededede… ended on other: 5.00 QRT returned to The org',
  ],
  ['callOff', { deal }, [event('returned')], 'Cancellation of the deal dededede…: 5.00 QRT returned to The org'],
])('says what deals.%s has led to (%#)', async (kind, payload, events, words) => {
  const receipt = { transaction: '11'.repeat(32), events } as unknown as Receipt;
  const said = operationWords(
    { kind: `deals.${kind}`, payload },
    await fetchNames(call, events),
    MODULE_PAGES,
    receipt,
  );
  expect(textOf(said).replace(/ qr1\w+…\w+/g, '')).toBe(words);
});
