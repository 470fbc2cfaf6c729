import { expect, it } from 'vitest';
import { err } from '../../../../ledger/types/errors.ts';
import { fetchRecallEvent } from '../../../../modules/supply/client/recalls.ts';

it('tells a deleted event of a recall from one that a busy node has not looked up', async () => {
  const eventAfter = (code: string) => fetchRecallEvent(async () => err({ code, message: '', hint: '' }), 'hash');
  expect([await eventAfter('PRUNED'), await eventAfter('BUSY')]).toEqual([undefined, null]);
});
