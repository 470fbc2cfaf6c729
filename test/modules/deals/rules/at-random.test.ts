/**
 * Random operations on deals between three ledgers, with any proof created so far, while an admin freezes and unfreezes
 * accounts. All payments of a deal are made or none, and no tokens are created or lost.
 */
import { expect, it } from 'vitest';
import { below, rng } from '../../../../consensus/rng.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { unfreeze } from '../../../../ledger/system/tokens/unfreeze.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { callOff } from '../../../../modules/deals/rules/call-off.ts';
import { endedDeals, escrows, escrowsOf, type Payment } from '../../../../modules/deals/rules/deal.ts';
import { open } from '../../../../modules/deals/rules/open.ts';
import { report } from '../../../../modules/deals/rules/report.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { settle } from '../../../../modules/deals/rules/settle.ts';
import { trust } from '../../../../modules/deals/rules/trust.ts';
import { alice, bob, clerk, op, type TestAccount } from '../../../unit/ledger/fixtures.ts';
import { type ProvingLedger, provingLedger } from '../../../unit/ledger/proving-ledger.ts';

const STEPS = 300;
const PEOPLE = [alice, bob, clerk];

interface OpenDeal {
  readonly id: Hash;
  readonly decider: ProvingLedger;
  readonly payments: readonly Payment[];
  readonly opening: Bytes;
  /** Proofs that were created for the deal so far. */
  readonly proofs: Bytes[];
}

it.each([1, 2, 3])('deals are atomic and conserve tokens, seed %i', seed => {
  const random = rng(BigInt(seed));
  const pick = <T>(of: readonly T[]): T => of[below(random, of.length)]!;
  const ledgers = ['one', 'two', 'three'].map(name => provingLedger(name));
  for (const each of ledgers)
    for (const other of ledgers)
      if (other !== each) each.record(alice, [op(trust, { ledger: other.chainId, genesis: other.remoteGenesis })]);
  const before = ledgers.map(each => each.sum());
  const deals: OpenDeal[] = [];

  const setAsideIn = (id: Hash) => (ledger: ProvingLedger) =>
    escrowsOf(ledger, id).reduce((sum, { amount }) => sum + amount, 0n);
  const totalSetAside = (ledger: ProvingLedger) => deals.reduce((sum, { id }) => sum + setAsideIn(id)(ledger), 0n);

  /**
   * Returns a step that may advance the deal, with the ledger and the sender. Sometimes its proof is of something else.
   */
  function step({
    id,
    decider,
    payments,
    opening,
    proofs,
  }: OpenDeal): readonly [ProvingLedger, TestAccount, Operation] {
    const payment = below(random, payments.length);
    const { ledger: chainId, from } = payments[payment]!;
    const there = ledgers.find(each => each.chainId === chainId)!;
    const payer = PEOPLE.find(each => each.address === from)!;
    const proofOf = (by: ProvingLedger, path: string) => {
      proofs.push(by.prove(path));
      return below(random, 8) === 0 ? pick(proofs) : proofs.at(-1)!;
    };
    const which =
      there === decider && below(random, 8) > 0
        ? ({ type: 'here', deal: id } as const)
        : ({ type: 'elsewhere', ledger: decider.chainId, proof: opening } as const);
    const setsAside = () => [there, payer, op(setAside, { which, payment })] as const;
    const reports = () => {
      const proof = proofOf(there, escrows.path(id, payment));
      return [decider, pick(PEOPLE), op(report, { ledger: chainId, deal: id, payment, proof })] as const;
    };
    const settles = () => {
      const proof = proofOf(decider, endedDeals.path(id));
      return [there, pick(PEOPLE), op(settle, { ledger: decider.chainId, deal: id, proof })] as const;
    };
    const callsOff = () => [decider, pick(PEOPLE), op(callOff, { deal: id })] as const;
    return pick([
      setsAside,
      setsAside,
      setsAside,
      reports,
      reports,
      settles,
      below(random, 4) === 0 ? callsOff : reports,
    ])();
  }

  for (let i = 0; i < STEPS; i++) {
    const account = pick(PEOPLE).address;
    if (i % 10 === 0) pick(ledgers).record(alice, [op(freeze, { token: 'QRT', account })]);
    if (i % 10 === 5) for (const each of ledgers) each.record(alice, [op(unfreeze, { token: 'QRT', account })]);
    if (deals.length === 0 || below(random, 12) === 0) {
      const ledger = pick(ledgers);
      const payments = Array.from({ length: 1 + below(random, 3) }, () => ({
        ledger: pick(ledgers).chainId,
        from: pick(PEOPLE).address,
        to: pick(PEOPLE).address,
        token: 'QRT',
        amount: BigInt(1 + below(random, 100)),
      }));
      const until = ledger.now + 1_000 + below(random, 100_000);
      const { id, verdict, proof } = ledger.record(pick(PEOPLE), [op(open, { payments, until })]);
      if (verdict === 'ok') deals.push({ id, decider: ledger, payments, opening: proof(), proofs: [] });
    } else {
      const steps = Array.from({ length: pick([1, 1, 2, 4]) }, () => step(pick(deals.slice(-4))));
      const [[ledger, sender]] = steps as [ReturnType<typeof step>];
      const together = steps.filter(each => each[0] === ledger && each[1] === sender);
      ledger.record(
        sender,
        together.map(each => each[2]),
      );
    }
    expect(ledgers.map(each => each.sum() + totalSetAside(each))).toEqual(before);
  }

  const owned = new Map<string, bigint>();
  let made = 0;
  for (const { id, decider, payments } of deals) {
    decider.record(clerk, [op(callOff, { deal: id })], 300_000);
    for (const each of ledgers)
      each.record(clerk, [
        op(settle, { ledger: decider.chainId, deal: id, proof: decider.prove(endedDeals.path(id)) }),
      ]);
    expect(ledgers.map(setAsideIn(id))).toEqual([0n, 0n, 0n]);
    if (endedDeals.get(decider, id)!.outcome !== 'made') continue;
    made++;
    for (const { ledger, from, to, amount } of payments)
      for (const [who, sum] of [
        [from, -amount],
        [to, amount],
      ] as const)
        owned.set(`${ledger} ${who}`, (owned.get(`${ledger} ${who}`) ?? 0n) + sum);
  }
  expect(made).toBeGreaterThan(0);
  const listed = ({ get }: ProvingLedger) =>
    deals.filter(({ id }) => PEOPLE.some(({ address }) => get(`deals/of/${address}/${id}`) !== null));
  expect(ledgers.map(listed), 'ended deals are not in the index').toEqual([[], [], []]);
  for (const { get } of ledgers)
    for (const member of ['org0', 'org1', 'org2']) expect(get(`deals/opened/${member}`), 'nor counted').toBeNull();
  const start = new Map(PEOPLE.map(each => [each, provingLedger('new').balance(each)]));
  for (const each of ledgers)
    for (const who of PEOPLE)
      expect(each.balance(who)).toBe(start.get(who)! + (owned.get(`${each.chainId} ${who.address}`) ?? 0n));
});
