import { afterAll, expect, test } from 'vitest';
import { publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import { validatorsApi } from '../../../../../modules/validators/api/index.ts';
import { rpcServer } from '../../../../unit/node/rpc/harness.ts';
import { PROPOSAL_ID, TIME, validators } from '../../../../unit/node/rpc/ledger.ts';

const rpc = await rpcServer({}, afterAll);

test('validator_list and validator_listProposals return validators and proposals with their votes', async () => {
  const { items, totalPower } = await rpc.call('validator_list', { height: 1 });
  expect(items).toEqual(validators.map(each => ({ ...each, key: publicKeyText(each.key) })));
  expect(totalPower).toBe(10);
  const page = await rpc.call('validator_list', { limit: 3 });
  expect((await rpc.call('validator_list', { cursor: page.next })).items).toEqual(items.slice(3));
  expect((await rpc.call('validator_listProposals')).items).toEqual([
    {
      id: PROPOSAL_ID,
      change: { type: 'remove', key: publicKeyText(validators[0]!.key) },
      isUnchecked: false,
      proposer: 'org',
      until: new Date(TIME + 1_000_000).toISOString(),
      // The member `shop` has voted too, but has no validator.
      votes: ['org'],
      inFavour: 10,
      needed: 7,
    },
  ]);
});

test('validator_listAwaited lists no open proposal, and validator_pollReadiness takes only a change', async () => {
  expect((await rpc.call('validator_listAwaited')).items).toEqual([]);
  const change = { type: 'remove', key: publicKeyText(validators[0]!.key) };
  expect(await rpc.call('validator_pollReadiness', { change })).toEqual({ needed: 0, validators: [] });
  for (const wrong of [{ type: 'rules', version: 1 }, { ...change, key: 'ed25519:00' }, { type: 'other' }])
    expect((await rpc.refused('validator_pollReadiness', { change: wrong })).data.code).toBe('INVALID_PARAMS');
});

test('validator_getParameters returns what genesis sets, with the ranges of votes', async () => {
  const { parameters, ...rest } = await rpc.call('validator_getParameters');
  expect(rest).toEqual({ height: 2, engine: 'pbft', engines: [{ engine: 'pbft', from: 1 }], scheduled: [] });
  expect(parameters).toContainEqual({ name: 'limits.windowMs', value: 600_000, range: null });
  expect(parameters).toContainEqual({
    name: 'limits.offlineWindowMs',
    value: 2_592_000_000,
    range: { min: 2_592_000_000, max: 31_622_400_000 },
  });
});

test('validator_getActivity counts proposals, votes and missed votes', async () => {
  const activity = await rpc.call('validator_getActivity');
  expect(activity.blocks).toMatchObject([{ height: 1, transactions: 2 }, { height: 2 }]);
  const signer = { proposed: 0, signed: 2, missed: 0, lastSigned: 2 };
  expect(activity.validators).toEqual(
    [{ ...signer, proposed: 2 }, signer, signer, { proposed: 0, signed: 0, missed: 2, lastSigned: null }].map(
      (votes, i) => ({ key: publicKeyText(validators[i]!.key), ...votes }),
    ),
  );
  expect((await rpc.call('validator_getActivity', { blocks: 1 })).blocks).toMatchObject([{ height: 2 }]);
});

test('every method is called successfully by a test above', () => {
  expect(rpc.untested(validatorsApi.methods!(rpc.ledger as never))).toEqual([]);
});
