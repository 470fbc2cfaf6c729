/** Settling a deal between two ledgers in memory, while parties stop and clocks differ. */
import { afterEach, assert, beforeEach, expect, it, vi } from 'vitest';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { below, rng } from '../../../../consensus/rng.ts';
import { bundle } from '../../../../ledger/proof/bundle.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import type { BlockId } from '../../../../ledger/types/ids.ts';
import type { SuccessionSummary } from '../../../../ledger/types/succession.ts';
import { type DealStep, settleDeal } from '../../../../modules/deals/client/deal.ts';
import { dealStatus, dealStatusText, fetchDealView } from '../../../../modules/deals/client/status.ts';
import { readDeal } from '../../../../modules/deals/client/terms.ts';
import { callOff } from '../../../../modules/deals/rules/call-off.ts';
import { trust } from '../../../../modules/deals/rules/trust.ts';
import { createLedgerNode } from '../../../unit/client/ledger-node.ts';
import { alice, bob, clerk, GENESIS_TIME, key, op, secretKey } from '../../../unit/ledger/fixtures.ts';
import { offerDeal } from './offer.ts';

const OPEN_MS = 120_000;
const [ALICE, BOB, CLERK] = [
  { address: alice.address, key: secretKey(1) },
  { address: bob.address, key: secretKey(2) },
  { address: clerk.address, key: secretKey(3) },
];

beforeEach(() => void vi.useFakeTimers({ now: GENESIS_TIME + 10_000 }));
afterEach(() => void vi.useRealTimers());

/** A deal that is offered. The clock of `there` is ahead by `aheadMs`. */
function offer(aheadMs = 0) {
  const { here, there, opened } = offerDeal(Date.now() + OPEN_MS);
  const [decider, other] = [
    createLedgerNode(here, Date.now, [opened]),
    createLedgerNode(there, () => Date.now() + aheadMs),
  ];
  const balances = () => [here, there].map(each => [each.balance(alice), each.balance(bob)]);
  const status = async () =>
    dealStatusText(dealStatus([await fetchDealView(decider, opened.id), await fetchDealView(other, opened.id)]));
  return { here, there, opened, id: opened.id, decider, other, balances, status };
}

const AGREED = offerDeal(GENESIS_TIME + OPEN_MS).payments;
const UNCHANGED = [
  [1000n, 1000n],
  [1000n, 1000n],
];
const PAID = [
  [900n, 1100n],
  [1030n, 970n],
];

it.each([
  [1, 'paid', 'in time', PAID],
  [2, 'paid', 'in time', PAID],
  [3, 'paid', 'in time', PAID],
  [1, 'returned', 'late', UNCHANGED],
  [2, 'paid', 'late', PAID],
])(
  'if a payer stops after step %i, everything is %s by another account that settles %s',
  async (steps, _, when, end) => {
    const { id, decider, other, balances, status } = offer();
    let submitted = 0;
    const stopping = (rpc: Rpc): Rpc => ({
      ...rpc,
      async call(method, params) {
        if (submitted === steps) throw new Error('stopped');
        if (method === 'tx_submitAndWait') submitted++;
        return rpc.call(method, params);
      },
    });
    const ledgers = { decider: stopping(decider), others: [stopping(other)] };
    await expect(settleDeal(id, ledgers, { account: BOB, shouldAccept: true, agreed: AGREED })).rejects.toThrow(
      'stopped',
    );
    if (when === 'late') vi.setSystemTime(Date.now() + OPEN_MS + 1);
    const settled = await settleDeal(id, { decider, others: [other] }, { account: CLERK, shouldAccept: false });
    expect(settled.ok).toBe(true);
    expect(balances()).toEqual(end);
    expect(await status()).toBe(end === PAID ? 'made: all is paid' : 'off: nothing was paid');
  },
);

it('a refusal names the account that it concerns', async () => {
  const { there, id, decider, other } = offer();
  there.record(alice, [op(freeze, { token: 'QRT', account: alice.address })]);
  const accepted = await settleDeal(
    id,
    { decider, others: [other] },
    { account: BOB, shouldAccept: true, agreed: AGREED },
  );
  const message = `there refuses to set aside: one of the accounts involved is frozen for this token (${alice.address})`;
  expect(accepted).toMatchObject({ ok: false, error: { code: 'ACCOUNT_FROZEN', message } });
});

it('a deal is settled although one node of each ledger returns proofs and transactions that are about something else', async () => {
  const { id, decider, other, balances } = offer();
  const withLiar = (rpc: Rpc): Rpc => ({
    ...rpc,
    async call(method, params, options) {
      const answer = await rpc.call(method, params);
      const isWrong = answer.ok && /^tx_get|Proof$/.test(method) && options?.shouldSwitchNode !== true;
      return isWrong
        ? { ok: true, value: { ...(answer.value as object), raw: 'AAAA', bundle: 'AAAA' } as never }
        : answer;
    },
  });
  const ledgers = { decider: withLiar(decider), others: [withLiar(other)] };
  expect(await readDeal(ledgers.decider, id)).toMatchObject({ ok: true });
  expect(await settleDeal(id, ledgers, { account: BOB, shouldAccept: true, agreed: AGREED })).toMatchObject({
    ok: true,
  });
  expect(balances()).toEqual(PAID);
});

it('names the ledger whose proof is too large, and returns the payments after the expiry', async () => {
  const { id, decider, other, balances } = offer();
  const padding: Rpc = {
    ...other,
    async call(method, params) {
      const answer = await other.call(method, params);
      if (!answer.ok || method !== 'state_getProof') return answer;
      const proof = decode(bundle, Buffer.from((answer.value as { bundle: string }).bundle, 'base64'));
      assert(proof.ok && proof.value.claim.type === 'state');
      const padded = encode(bundle, {
        ...proof.value,
        claim: { ...proof.value.claim, value: new Uint8Array(123_000) },
      });
      return { ok: true, value: { bundle: Buffer.from(padded).toString('base64') } as never };
    },
  };
  const accept = () =>
    settleDeal(id, { decider, others: [padding] }, { account: BOB, shouldAccept: true, agreed: AGREED });
  expect(await accept()).toMatchObject({ error: { code: 'REMOTE_PROOF_TOO_LARGE', data: { ledger: 'there' } } });
  vi.setSystemTime(Date.now() + OPEN_MS + 1);
  expect(await accept()).toMatchObject({ ok: true });
  expect(balances()).toEqual(UNCHANGED);
});

it('a deal is not made while one of its ledgers would not accept the decision', async () => {
  const { here, there, id, decider, other, balances } = offer();
  const ledgers = { decider, others: [other] };
  const trusting = (successions: readonly SuccessionSummary[]) =>
    there.record(alice, [op(trust, { ledger: here.chainId, genesis: { ...here.remoteGenesis, successions } })]);
  const succession = { height: 3, block: '5c'.repeat(32) as BlockId, validators: [{ key: key(1) }] };
  const onStep = ({ action }: DealStep) => void (action === 'setAside' && trusting([succession]));
  const accepted = await settleDeal(id, ledgers, { account: BOB, shouldAccept: true, agreed: AGREED, onStep });
  expect(accepted).toMatchObject({ ok: false, error: { code: 'SUCCESSION_DIFFERS' } });
  expect(balances()).toEqual([
    [900n, 1000n],
    [1000n, 970n],
  ]);
  trusting([]);
  expect(await settleDeal(id, ledgers, { account: CLERK, shouldAccept: false })).toMatchObject({ ok: true });
  expect(balances()).toEqual(PAID);
});

it('a deal that has expired on one ledger only is called off as soon as it expires on the other', async () => {
  const { id, decider, other, balances } = offer(2_000);
  vi.setSystemTime(Date.now() + OPEN_MS - 1_000);
  const settling = settleDeal(id, { decider, others: [other] }, { account: BOB, shouldAccept: true, agreed: AGREED });
  // In steps, because the nodes can wait for a real turn of the event loop before the next timer is set.
  for (let step = 0; step < 1_000; step++) await vi.advanceTimersByTimeAsync(10);
  expect(await settling).toMatchObject({ value: { ended: { outcome: 'off' } } });
  expect(balances()).toEqual(UNCHANGED);
});

it.each([
  ['TERMS_MISSING', {}],
  ['TERMS_DIFFER', { agreed: AGREED.slice(1) }],
  ['TERMS_DIFFER', { agreed: AGREED.map(payment => ({ ...payment, amount: 30n })) }],
])('sets nothing aside for terms that the account has not agreed to: %s', async (code, terms) => {
  const { id, decider, other, balances } = offer();
  const before = balances();
  const settled = await settleDeal(id, { decider, others: [other] }, { account: BOB, shouldAccept: true, ...terms });
  expect(settled).toMatchObject({ ok: false, error: { code } });
  expect(balances()).toEqual(before);
});

it('the opener does not call off its own deal because the clock of a node is ahead', async () => {
  const { here, id, opened, other, balances } = offer();
  const decider = createLedgerNode(here, () => Date.now() + 2 * OPEN_MS, [opened]);
  const settled = await settleDeal(id, { decider, others: [other] }, { account: ALICE, shouldAccept: true });
  expect(settled).toMatchObject({ ok: false, error: { code: 'CLOCKS_DIFFER' } });
  vi.setSystemTime(Date.now() + OPEN_MS + 1);
  expect(await settleDeal(id, { decider, others: [other] }, { account: ALICE, shouldAccept: true })).toMatchObject({
    value: { ended: { outcome: 'off' } },
  });
  expect(balances()).toEqual(UNCHANGED);
});

it('parties that settle at the same time, in any order, all get what is agreed or nothing', async () => {
  const ends = new Set<string>();
  for (let seed = 1n; seed <= 20n; seed++) {
    const random = rng(seed);
    const { here, there, id, decider, other, balances, status } = offer(below(random, 2_000) - 1_000);
    const waiting: (() => void)[] = [];
    const turn = () => new Promise<void>(resolve => waiting.push(resolve));
    const delayed = (rpc: Rpc): Rpc => ({ ...rpc, call: async (...args) => turn().then(() => rpc.call(...args)) });
    const ledgers = { decider: delayed(decider), others: [delayed(other)] };
    const parties = [BOB, BOB, CLERK].map(account =>
      settleDeal(id, ledgers, { account, shouldAccept: true, agreed: AGREED }),
    );
    const interfering = [
      op(callOff, { deal: id }),
      op(trust, { ledger: there.chainId, genesis: null }),
      op(freeze, { token: 'QRT', account: bob.address }),
    ][below(random, 6)];
    let areDone = false;
    void Promise.all(parties).then(() => {
      areDone = true;
    });
    for (let step = 0; !areDone; step++) {
      if (step === 50 && interfering) here.record(alice, [interfering], 1);
      await vi.advanceTimersByTimeAsync(below(random, 1_500));
      waiting.splice(below(random, waiting.length || 1), 1)[0]?.();
    }
    vi.setSystemTime(Date.now() + OPEN_MS);
    const settled = await settleDeal(id, { decider, others: [other] }, { account: CLERK, shouldAccept: false });
    expect(settled.ok).toBe(true);
    const end = await status();
    expect(balances(), `seed ${seed}`).toEqual(end === 'made: all is paid' ? PAID : UNCHANGED);
    ends.add(end);
  }
  expect([...ends].sort()).toEqual(['made: all is paid', 'off: nothing was paid']);
});
