import { expect, test } from 'vitest';
import { changing, createTestLedger } from '../../../unit/explorer/test-ledger.ts';
import { visit } from '../../../unit/explorer/visit.ts';
import { PROPOSAL_ID, transferOf } from '../../../unit/node/rpc/ledger.ts';

const { call } = createTestLedger();
const PAYMENT = transferOf('alice', 'bob', 5n).id;

test('the transaction of a proposal shows whether that is open, accepted or withdrawn', async () => {
  const event = (kind: string) => ({ kind: `validators.${kind}`, attributes: { proposal: PROPOSAL_ID } });
  const shown = async (open: boolean, own: readonly string[], later: readonly string[] = []) => {
    const withOwn = changing(call, 'tx_get', ({ receipt }) => ({ receipt: { ...receipt, events: own.map(event) } }));
    const withLater = changing(withOwn, 'account_getHistory', () => ({
      items: [{ transaction: 'ab'.repeat(32), events: later.map(event) }],
    }));
    const changedCall = changing(withLater, 'validator_listProposals', ({ items }) => ({
      items: open ? items.map(each => ({ ...each, until: '2100-01-01T00:00:00.000Z' })) : [],
    }));
    const text = (await visit(changedCall, '/tx/:id', { id: PAYMENT })).replace(/<[^>]*>/g, '');
    return text.split('\n').filter(each => /^(Done|Recorded|The proposal)/.test(each));
  };
  const made = ['proposed', 'voted'];
  expect(await shown(true, made)).toEqual([
    'Recorded, final',
    expect.stringMatching(
      /^The proposal 5a5a5a5a… is open until 2100-01-01 00:00:00 UTC; voting power in favour: \d+ of 7 needed, by The org\.$/,
    ),
  ]);
  const was = (what: string) => ['Recorded, final', `The proposal 5a5a5a5a… ${what}.`];
  expect(await shown(false, [...made, 'changed'])).toEqual(was('was accepted'));
  expect(await shown(false, made, ['voted', 'changed'])).toEqual(was('was accepted, by abababab…'));
  expect(await shown(false, made, ['withdrawn'])).toEqual(was('was withdrawn, by abababab…'));
  expect((await shown(false, made))[1]).toContain('is no longer open');
});

test('a change that has passed shows whom it waits for', async () => {
  const waiting = {
    proposal: PROPOSAL_ID,
    change: { type: 'engine', engine: 'raft' },
    ready: 1,
    needed: 2,
    validators: [true, false].map((isReady, i) => ({ name: `node${i}`, member: `org${i}`, isReady })),
  };
  const events = [{ kind: 'validators.passed', attributes: { proposal: PROPOSAL_ID } }];
  const withOwn = changing(call, 'tx_get', ({ receipt }) => ({ receipt: { ...receipt, events } }));
  const changedCall = changing(withOwn, 'validator_listAwaited', () => ({ items: [waiting] }));
  for (const page of [await visit(changedCall, '/tx/:id', { id: PAYMENT }), await visit(changedCall, '/members', {})])
    expect(page.replace(/<[^>]*>/g, '')).toContain(
      'waits for validators with a voting power of 2 to declare that they are ready; 1 have, and not yet node1 of org1',
    );
});
