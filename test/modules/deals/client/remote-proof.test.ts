/** Deals between ledgers that have replaced so many validators that their proofs do not fit into an operation. */
import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { bundle } from '../../../../ledger/proof/bundle.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { nextPayment, settleDeal } from '../../../../modules/deals/client/deal.ts';
import { fitProof } from '../../../../modules/deals/client/remote-proof.ts';
import { checkpoint } from '../../../../modules/deals/rules/checkpoint.ts';
import { createLedgerNode } from '../../../unit/client/ledger-node.ts';
import { alice, bob, clerk, GENESIS_TIME, op, secretKey } from '../../../unit/ledger/fixtures.ts';
import type { ProvingLedger, Recorded } from '../../../unit/ledger/proving-ledger.ts';
import { offerDeal } from './offer.ts';

const UNTIL = GENESIS_TIME + 120_000;
const REPLACEMENTS = 220;
const account = { address: bob.address, key: secretKey(2) };
const AGREED = offerDeal(UNTIL).payments;

beforeEach(() => void vi.useFakeTimers({ now: GENESIS_TIME + 10_000 }));
afterEach(() => void vi.useRealTimers());

const nodesOf = (here: ProvingLedger, there: ProvingLedger, opened: Recorded) => ({
  decider: createLedgerNode(here, Date.now, [opened]),
  others: [createLedgerNode(there, Date.now)],
});

/** Returns the steps with which Bob accepts a deal. */
async function accept(here: ProvingLedger, there: ProvingLedger, opened: Recorded): Promise<string[]> {
  const steps: string[] = [];
  unwrap(
    await settleDeal(opened.id, nodesOf(here, there, opened), {
      account,
      shouldAccept: true,
      agreed: AGREED,
      onStep: ({ ledger, action }) => steps.push(`${ledger} ${action}`),
    }),
  );
  return steps;
}

it('records checkpoints for a deal that is under way, and uses them again for the next', async () => {
  const { here, there, opened, offerAgain } = offerDeal(UNTIL);
  for (const each of [here, there]) each.replaceValidators(REPLACEMENTS);
  expect([...new Set(await accept(here, there, opened))]).toEqual([
    'there setAside',
    'here checkpoint',
    'here report',
    'there checkpoint',
    'there settle',
  ]);
  expect([here.balance(bob), there.balance(alice)]).toEqual([1100n, 1030n]);
  for (const each of [here, there]) each.replaceValidators(3);
  expect(await accept(here, there, offerAgain())).toEqual(['there setAside', 'here report', 'there settle']);
  expect([here.balance(bob), there.balance(alice)]).toEqual([1200n, 1060n]);
});

it('lets another account record the checkpoints for a payer whose keys sign elsewhere', async () => {
  const { here, there, offerAgain } = offerDeal(UNTIL);
  here.replaceValidators(REPLACEMENTS);
  const opened = offerAgain();
  const next = async () => unwrap(await nextPayment(opened.id, nodesOf(here, there, opened), bob.address))!;
  let step = await next();
  expect(step.action).toBe('checkpoint');
  for (; step.action === 'checkpoint'; step = await next())
    expect(there.record(clerk, [step.operation]).verdict).toBe('ok');
  there.record(bob, [step.operation]);
  expect(there.balance(bob)).toBe(970n);
});

it('keeps within a lower limit of the receiving ledger', async () => {
  const { here, there } = offerDeal(UNTIL);
  here.replaceValidators(50);
  const transactionBytesMax = 16 * 1024;
  const recipient = createLedgerNode({ ...there, limits: { ...there.limits, transactionBytesMax } }, Date.now);
  const whole = { ledger: here.chainId, proof: here.prove('any') };
  expect(whole.proof.length).toBeGreaterThan(transactionBytesMax);
  for (;;) {
    const { isCheckpoint, remote } = await fitProof(whole, recipient);
    expect(remote.proof.length).toBeLessThan(transactionBytesMax - 1_000);
    if (!isCheckpoint) break;
    expect(there.record(clerk, [op(checkpoint, remote)]).verdict).toBe('ok');
  }
});

it('completes a deal that was stuck under earlier rules, once the validators have adopted version 5', async () => {
  const { here, there, opened } = offerDeal(UNTIL, 4);
  here.replaceValidators(REPLACEMENTS);
  await expect(accept(here, there, opened)).rejects.toMatchObject({
    code: 'REMOTE_PROOF_TOO_LARGE',
    hint: expect.stringContaining('there have adopted version 5'),
  });
  expect([here.balance(bob), there.balance(alice)]).toEqual([1100n, 1000n]);
  there.record(alice, [op(propose, { change: { type: 'rules', version: 5 } })]);
  await accept(here, there, opened);
  expect(there.balance(alice)).toBe(1030n);
});

it('sets nothing aside if a ledger may soon be unable to prove its decision', async () => {
  const { here, there, opened } = offerDeal(UNTIL);
  here.replaceValidators(2);
  const proof = decodeTrusted(bundle, here.prove('deals/'));
  // Replacing that many validators would take many seconds.
  const long = encode(bundle, { ...proof, changes: Array.from({ length: 901 }, () => proof.changes[0]!) });
  await expect(accept(Object.create(here, { prove: { value: () => long } }), there, opened)).rejects.toMatchObject({
    code: 'TOO_MANY_VALIDATOR_SETS',
  });
  expect(there.balance(bob)).toBe(1000n);
});
