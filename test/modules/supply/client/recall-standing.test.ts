import { expect, it } from 'vitest';
import { err } from '../../../../ledger/types/errors.ts';
import { fetchStanding } from '../../../../modules/supply/client/recall-standing.ts';

it('calls no recall hypothetical that a node has not looked up, and tells a deleted event from that', async () => {
  const after = (code: string) => fetchStanding(async () => err({ code, message: '', hint: '' }), 'urn:x:1', 'hash');
  expect(await after('PRUNED')).toMatchObject({ recorded: undefined, isHypothetical: null });
  expect(await after('BUSY')).toMatchObject({ recorded: null, isHypothetical: null });
});
