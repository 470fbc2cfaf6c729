import { expect, it } from 'vitest';
import { watchLedgerTime } from '../../../../node/agreement/block-times.ts';

it('warns once that the ledger is further ahead than two clocks may differ, and says when that is over', () => {
  const logged: object[] = [];
  const record = (fields: object): void => void logged.push(fields);
  let now = 100_000;
  const observe = watchLedgerTime({ driftMs: 500 }, () => now, { info: record, warn: record });
  for (const time of [50_000, 101_000]) observe(time);
  expect(logged).toEqual([]);
  for (const time of [160_000, 160_001]) observe(time);
  now = 170_000;
  for (const time of [169_990, 169_995]) observe(time);
  expect(logged).toEqual([{ code: 'LEDGER_TIME_AHEAD', aheadMs: 60_000 }, {}]);
});
