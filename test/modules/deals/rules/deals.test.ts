/** Atomic payments on two ledgers. */
import { describe, expect, it } from 'vitest';
import { blockId } from '../../../../ledger/crypto/ids.ts';
import { genesisId } from '../../../../ledger/genesis/genesis.ts';
import { VALUE_BYTES_MAX } from '../../../../ledger/system/kv/key-value.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { create } from '../../../../ledger/system/tokens/create.ts';
import { createWithTerms } from '../../../../ledger/system/tokens/create-with-terms.ts';
import { freeze } from '../../../../ledger/system/tokens/freeze.ts';
import { mint } from '../../../../ledger/system/tokens/mint.ts';
import { setMembers } from '../../../../ledger/system/tokens/set-members.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { unfreeze } from '../../../../ledger/system/tokens/unfreeze.ts';
import { compareText, EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import { decode } from '../../../../ledger/types/codec.ts';
import type { ChainId, Hash, MemberId } from '../../../../ledger/types/ids.ts';
import type { SuccessionSummary } from '../../../../ledger/types/succession.ts';
import { callOff } from '../../../../modules/deals/rules/call-off.ts';
import {
  DEAL_MS_MAX,
  endedDeals,
  escrows,
  OPEN_DEALS_MAX,
  type Payment,
  SETTLING_MS,
  type Terms,
} from '../../../../modules/deals/rules/deal.ts';
import { open } from '../../../../modules/deals/rules/open.ts';
import { type RemoteProof, remoteLedgers } from '../../../../modules/deals/rules/remote-ledgers.ts';
import { report } from '../../../../modules/deals/rules/report.ts';
import { setAside } from '../../../../modules/deals/rules/set-aside.ts';
import { settle } from '../../../../modules/deals/rules/settle.ts';
import { trust } from '../../../../modules/deals/rules/trust.ts';
import {
  alice,
  applyTransactions,
  board,
  bob,
  CHAIN_ID,
  clerk,
  createTestLedger,
  GENESIS_TIME,
  key,
  manager,
  member,
  op,
  type TestAccount,
  testAccount,
  transaction,
  verdict,
} from '../../../unit/ledger/fixtures.ts';
import { makeChain, setOf, stateKey } from '../../../unit/ledger/proof/proof-chain.ts';
import {
  genesisOf,
  type ProvingLedger,
  provingLedger,
  type Recorded,
  remoteGenesisOf,
} from '../../../unit/ledger/proving-ledger.ts';

const UNTIL = GENESIS_TIME + 60_000;

/** Two ledgers that trust each other. */
function twoLedgers(rulesVersion?: number): [ProvingLedger, ProvingLedger] {
  const [here, there] = [provingLedger('here', rulesVersion), provingLedger('there', rulesVersion)];
  here.record(alice, [op(trust, { ledger: there.chainId, genesis: there.remoteGenesis })]);
  there.record(alice, [op(trust, { ledger: here.chainId, genesis: here.remoteGenesis })]);
  return [here, there];
}

const payment = ({ chainId }: ProvingLedger, from: TestAccount, to: TestAccount, amount: bigint): Payment => ({
  ledger: chainId,
  from: from.address,
  to: to.address,
  token: 'QRT',
  amount,
});
const opening = (payments: readonly Payment[], until = UNTIL) => op(open, { payments, until } satisfies Terms);
const settingAside = (payment: number, deal: Hash | null = null) =>
  op(setAside, { which: { type: 'here', deal }, payment });
const stateProofOf = ({ chainId: ledger, prove }: ProvingLedger, deal: Hash, path: string) => ({
  ledger,
  deal,
  proof: prove(path),
});
const openingProofOf = ({ chainId: ledger }: ProvingLedger, { proof }: Recorded) => ({ ledger, proof: proof() });
const settingAsideFor = (offer: RemoteProof, payment: number) =>
  op(setAside, { which: { type: 'elsewhere', ...offer }, payment });
const reporting = (by: ProvingLedger, deal: Hash, payment: number) =>
  op(report, { ...stateProofOf(by, deal, escrows.path(deal, payment)), payment });
/** An operation that has nothing to do with deals. */
const NOTE = op(put, { key: 'note', value: EMPTY, ttlMs: 60_000, condition: null });

const settling = (by: ProvingLedger, deal: Hash) => op(settle, stateProofOf(by, deal, endedDeals.path(deal)));

/** Alice pays Bob 100 on one ledger and receives 30 on the other. The 100 are already set aside. */
function swap(rulesVersion?: number) {
  const [here, there] = twoLedgers(rulesVersion);
  const terms = [payment(here, alice, bob, 100n), payment(there, bob, alice, 30n)];
  const opened = here.record(alice, [opening(terms), settingAside(0)]);
  const { id } = opened;
  return { here, there, opened, id, offer: openingProofOf(here, opened) };
}

const balances = (...ledgers: readonly ProvingLedger[]) =>
  ledgers.map(each => [each.balance(alice), each.balance(bob)]);

describe('a deal between two ledgers', () => {
  it('is made once every payment is set aside, and makes all payments', () => {
    const { here, there, opened, id, offer } = swap();
    expect(opened.verdict).toBe('ok');
    expect(balances(here, there)).toEqual([
      [900n, 1000n],
      [1000n, 1000n],
    ]);
    there.record(bob, [settingAsideFor(offer, 1)]);
    expect(balances(here, there)).toEqual([
      [900n, 1000n],
      [1000n, 970n],
    ]);
    const made = here.record(clerk, [reporting(there, id, 1)]);
    expect(made.receipt.events.map(each => [each.kind, each.attributes.outcome ?? each.attributes.amount])).toEqual([
      ['deals.decided', 'made'],
      ['deals.paid', '100'],
    ]);
    expect(balances(here, there)).toEqual([
      [900n, 1100n],
      [1000n, 970n],
    ]);
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('ok');
    expect(balances(here, there)).toEqual([
      [900n, 1100n],
      [1030n, 970n],
    ]);
    expect(here.get(`deals/open/${id}`)).toBeNull();
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('NOTHING_SET_ASIDE');
    expect(there.record(bob, [settingAsideFor(offer, 1)]).verdict, 'the payment is not made twice').toBe('DEAL_OVER');
  });

  it('can be settled on both ledgers whatever else the deciding transaction did', () => {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    const bulk = ['a', 'b', 'c', 'd', 'e'].map(key =>
      op(put, { key, value: new Uint8Array(VALUE_BYTES_MAX), ttlMs: null, condition: null }),
    );
    expect(here.record(clerk, [reporting(there, id, 1), ...bulk]).verdict).toBe('ok');
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('ok');
    expect(balances(here, there)).toEqual([
      [900n, 1100n],
      [1030n, 970n],
    ]);
  });

  it('returns everything when it is called off in time', () => {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    expect(here.record(bob, [op(callOff, { deal: id })]).verdict).toBe('NOT_OPENER');
    here.record(alice, [op(callOff, { deal: id })]);
    expect(here.record(clerk, [reporting(there, id, 1)]).verdict).toBe('UNKNOWN_DEAL');
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('ok');
    expect(balances(here, there)).toEqual([
      [1000n, 1000n],
      [1000n, 1000n],
    ]);
  });

  it('can be called off by anyone once it has expired, and not be made any more', () => {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    expect(here.record(clerk, [reporting(there, id, 1)], UNTIL).verdict).toBe('DEAL_OVER');
    const off = here.record(clerk, [op(callOff, { deal: id })]);
    expect(off.verdict).toBe('ok');
    there.record(clerk, [settling(here, id)], UNTIL);
    expect(balances(here, there)).toEqual([
      [1000n, 1000n],
      [1000n, 1000n],
    ]);
  });
});

describe('the parties to a deal', () => {
  const OPENED = { payment: '1', ledger: 'there', from: bob.address, to: alice.address, token: 'QRT', amount: '30' };
  /** For each ledger, whether the deal is in the index of Alice, Bob and the clerk. */
  const listed = (id: Hash, ...ledgers: readonly ProvingLedger[]) =>
    ledgers.map(({ get }) => [alice, bob, clerk].map(({ address }) => get(`deals/of/${address}/${id}`) !== null));

  it('are in the index of each ledger until the deal ends there', () => {
    const { here, there, id, offer } = swap();
    expect(listed(id, here, there)).toEqual([
      [true, true, false],
      [false, false, false],
    ]);
    there.record(bob, [settingAsideFor(offer, 1)]);
    expect(listed(id, here, there)).toEqual([
      [true, true, false],
      [true, true, false],
    ]);
    here.record(clerk, [reporting(there, id, 1)]);
    there.record(clerk, [settling(here, id)]);
    expect(listed(id, here, there)).toEqual([
      [false, false, false],
      [false, false, false],
    ]);
  });

  it('include the account that opened it', () => {
    const [here, there] = twoLedgers();
    const { id } = here.record(clerk, [opening([payment(there, bob, alice, 1n)])]);
    expect(listed(id, here)).toEqual([[true, true, true]]);
    here.record(clerk, [op(callOff, { deal: id })]);
    expect(listed(id, here)).toEqual([[false, false, false]]);
  });

  it('are named in the events of both ledgers', () => {
    const { here, there, opened, id, offer } = swap();
    const [first, second] = opened.receipt.events;
    expect([first!.kind, first!.attributes.payment]).toEqual(['deals.opened', '0']);
    expect(second).toEqual({ kind: 'deals.opened', attributes: { deal: id, until: String(UNTIL), ...OPENED } });
    const { ledger, ...own } = OPENED;
    const aside = there.record(bob, [settingAsideFor(offer, 1)]).receipt.events;
    expect(aside).toEqual([{ kind: 'deals.setAside', attributes: { deal: id, decider: here.chainId, ...own } }]);
    here.record(alice, [op(callOff, { deal: id })]);
    const { events } = there.record(clerk, [settling(here, id)]).receipt;
    expect(events).toEqual([{ kind: 'deals.returned', attributes: { deal: id, ...own } }]);
  });
});

describe('a payment that is set aside for a deal of a ledger that was shut down', () => {
  /** Bob's 30 are set aside, but `here` never decides the deal. */
  function waiting() {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    const distrust = (later?: number) =>
      there.record(alice, [op(trust, { ledger: here.chainId, genesis: null })], later).verdict;
    const back = (later: number) => there.record(clerk, [op(callOff, { deal: id })], later).verdict;
    return { here, there, id, offer, distrust, back };
  }

  it('is returned 30 days after the ledger was distrusted if nobody has submitted a decision', () => {
    const { here, there, id, offer, distrust, back } = waiting();
    expect(back(2 * SETTLING_MS), 'while the ledger is trusted').toBe('DECIDED_ELSEWHERE');
    expect(distrust()).toBe('ok');
    expect(back(SETTLING_MS)).toBe('DECIDED_ELSEWHERE');
    expect(distrust(), 'distrusting it again would start another 30 days').toBe('UNKNOWN_LEDGER');
    expect(back(1)).toBe('ok');
    expect(balances(there)).toEqual([[1000n, 1000n]]);
    here.record(alice, [op(callOff, { deal: id })]);
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('NOTHING_SET_ASIDE');
    expect(there.record(bob, [settingAsideFor(offer, 1)]).verdict).toBe('UNKNOWN_LEDGER');
    expect(back(1)).toBe('UNKNOWN_DEAL');
  });

  it('is not returned until 30 days after the deal has expired', () => {
    const { there, distrust, back } = waiting();
    expect(distrust()).toBe('ok');
    expect(back(UNTIL - there.now + SETTLING_MS)).toBe('DECIDED_ELSEWHERE');
    expect(back(1)).toBe('ok');
  });

  it('is made if a proof of the decision arrives in time, even if the ledger is distrusted', () => {
    const { here, there, id, distrust, back } = waiting();
    here.record(clerk, [reporting(there, id, 1)]);
    expect(distrust()).toBe('ok');
    expect(back(SETTLING_MS)).toBe('DECIDED_ELSEWHERE');
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('ok');
    expect(balances(there)).toEqual([[1030n, 970n]]);
  });
});

it('the genesis of a trusted ledger cannot be replaced while payments are set aside for its deals', () => {
  const { here, there, id, offer } = swap();
  const otherGenesis = remoteGenesisOf(genesisOf(here.chainId, setOf({ a: 1 })));
  const trusting = (genesis: typeof otherGenesis | null) =>
    there.record(alice, [op(trust, { ledger: here.chainId, genesis })]).verdict;
  there.record(bob, [settingAsideFor(offer, 1)]);
  expect([otherGenesis, null, otherGenesis, here.remoteGenesis].map(trusting)).toEqual([
    'LEDGER_AWAITED',
    'ok',
    'LEDGER_AWAITED',
    'ok',
  ]);
  here.record(clerk, [reporting(there, id, 1)]);
  expect(there.record(clerk, [settling(here, id)]).verdict).toBe('ok');
  expect(trusting(otherGenesis)).toBe('ok');
});

it('proofs of a distrusted ledger are not accepted for new payments', () => {
  const { here, there, id, offer } = swap();
  const distrusting = (of: ProvingLedger) => op(trust, { ledger: of.chainId, genesis: null });
  there.record(bob, [settingAsideFor(offer, 1)]);
  here.record(alice, [distrusting(there)]);
  expect(here.record(clerk, [reporting(there, id, 1)]).verdict).toBe('UNKNOWN_LEDGER');
  const another = here.record(alice, [opening([payment(there, bob, alice, 1n)])]);
  there.record(alice, [distrusting(here)]);
  expect(there.record(bob, [settingAsideFor(openingProofOf(here, another), 0)]).verdict).toBe('UNKNOWN_LEDGER');
  there.record(alice, [op(trust, { ledger: here.chainId, genesis: here.remoteGenesis })]);
  expect(there.record(bob, [settingAsideFor(openingProofOf(here, another), 0)]).verdict).toBe('ok');
});

it('a deal in a token for certain members needs a recipient that can hold it, until it is made', () => {
  const here = provingLedger('here');
  const listing = (...members: string[]) => op(setMembers, { token: 'BOND', members: members.map(member) });
  const creation = { token: 'BOND', name: 'Bond', decimals: 0, admins: [alice.address] };
  here.record(alice, [
    op(createWithTerms, { ...creation, terms: ['listedMembersOnly'] }),
    listing('org0'),
    op(mint, { token: 'BOND', to: alice.address, amount: 10n }),
  ]);
  const terms = [{ ...payment(here, alice, bob, 10n), token: 'BOND' }, payment(here, bob, alice, 30n)];
  const { id } = here.record(alice, [opening(terms)]);
  expect(here.record(alice, [settingAside(0, id)]).verdict).toBe('MAY_NOT_HOLD');
  expect(here.record(alice, [listing('org1'), settingAside(0, id), listing()]).verdict).toBe('ok');
  expect(here.record(bob, [settingAside(1, id)]).verdict).toBe('MAY_NOT_HOLD');
  here.record(alice, [listing('org1')]);
  expect(here.record(bob, [settingAside(1, id)]).verdict).toBe('ok');
  expect([here.balance(bob, 'BOND'), here.balance(alice)]).toEqual([10n, 1030n]);
});

describe('a deal with an account that was frozen since', () => {
  const freezing = ({ address: account }: TestAccount) => op(freeze, { token: 'QRT', account });
  const unfreezing = ({ address: account }: TestAccount) => op(unfreeze, { token: 'QRT', account });

  it('is made under version 1 of the rules', () => {
    const { here, there, id, offer } = swap(1);
    for (const each of [alice, bob]) here.record(alice, [freezing(each)]);
    there.record(bob, [settingAsideFor(offer, 1)]);
    expect(here.record(clerk, [reporting(there, id, 1)]).verdict).toBe('ok');
    expect(balances(here)).toEqual([[900n, 1100n]]);
  });

  it.each([
    ['pays', alice],
    ['receives', bob],
  ])('is off as soon as all is set aside, if the account %s on the ledger that decides it', (_, frozen) => {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    // Otherwise Alice, who could call off the deal, would wait for a better price while Bob cannot get out.
    here.record(alice, [freezing(frozen)]);
    expect(here.record(clerk, [reporting(there, id, 1)]).verdict).toBe('ok');
    there.record(clerk, [settling(here, id)]);
    expect(balances(here, there)).toEqual([
      [1000n, 1000n],
      [1000n, 1000n],
    ]);
    here.record(alice, [unfreezing(frozen)]);
    expect(here.record(clerk, [reporting(there, id, 1)]).verdict).toBe('UNKNOWN_DEAL');
  });

  it('returns everything to both parties when it has expired, also to the frozen account', () => {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    here.record(alice, [freezing(alice)]);
    expect(here.record(bob, [op(callOff, { deal: id })], UNTIL).verdict).toBe('ok');
    there.record(bob, [settling(here, id)], UNTIL);
    expect(balances(here, there)).toEqual([
      [1000n, 1000n],
      [1000n, 1000n],
    ]);
    expect(here.record(alice, [op(transfer, { token: 'QRT', to: clerk.address, amount: 1n })]).verdict).toBe(
      'ACCOUNT_FROZEN',
    );
  });

  it('takes nothing from the last party to pay', () => {
    const here = provingLedger('here');
    const terms = [payment(here, alice, bob, 100n), payment(here, bob, clerk, 30n)];
    const { id } = here.record(alice, [opening(terms), settingAside(0), freezing(alice)]);
    expect(here.record(bob, [settingAside(1, id)]).verdict).toBe('ACCOUNT_FROZEN');
    expect(balances(here)).toEqual([[900n, 1000n]]);
  });

  it('can be called off by every party, so that the frozen one cannot keep the others waiting', () => {
    const [here, there] = twoLedgers();
    const terms = [payment(here, alice, bob, 100n), payment(there, bob, alice, 30n), payment(here, bob, alice, 5n)];
    const opened = here.record(alice, [opening(terms), settingAside(0)]);
    const { id } = opened;
    there.record(bob, [settingAsideFor(openingProofOf(here, opened), 1)]);
    here.record(bob, [reporting(there, id, 1)]);
    here.record(alice, [freezing(alice)]);
    expect(here.record(bob, [settingAside(2, id)]).verdict).toBe('ACCOUNT_FROZEN');
    expect(here.record(clerk, [op(callOff, { deal: id })]).verdict).toBe('NOT_OPENER');
    expect(here.record(bob, [op(callOff, { deal: id })]).verdict).toBe('ok');
    there.record(bob, [settling(here, id)]);
    expect(balances(here, there)).toEqual([
      [1000n, 1000n],
      [1000n, 1000n],
    ]);
  });

  it('is carried out if another ledger decides it, because that ledger has perhaps paid already', () => {
    const { here, there, id, offer } = swap();
    there.record(bob, [settingAsideFor(offer, 1)]);
    for (const each of [alice, bob]) there.record(alice, [freezing(each)]);
    here.record(clerk, [reporting(there, id, 1)]);
    expect(there.record(clerk, [settling(here, id)]).verdict).toBe('ok');
    expect(balances(here, there)).toEqual([
      [900n, 1100n],
      [1030n, 970n],
    ]);
  });

  it('does not concern who is frozen for another token, or only on another ledger', () => {
    const { here, there, id, offer } = swap();
    here.record(alice, [op(create, { token: 'EUR', name: 'Euro', decimals: 2, admins: [alice.address] })]);
    here.record(alice, [op(freeze, { token: 'EUR', account: alice.address })]);
    there.record(bob, [settingAsideFor(offer, 1)]);
    there.record(alice, [freezing(alice)]);
    expect(here.record(clerk, [reporting(there, id, 1)]).verdict).toBe('ok');
  });
});

it('a deal without payments is invalid', () => {
  expect(decode(open.schema, opening([]).payload).ok).toBe(false);
});

describe('trusting another ledger', () => {
  const OWN = setOf({ a: 1 });
  const honest = genesisOf('other', setOf({ b: 1 }));
  const ledger = honest.chainId;
  const trusting = (remoteGenesis: ReturnType<typeof remoteGenesisOf>, here = provingLedger('here')) =>
    here.record(alice, [op(trust, { ledger, genesis: remoteGenesis })]);
  const engine = (name: string) => ({ ...honest, consensus: { ...honest.consensus, engine: name } });

  it('uses the validators in its genesis, which determine its genesis id', () => {
    const here = provingLedger('here');
    for (const validators of [setOf({ b: 1 }), OWN]) {
      const genesis = genesisOf('other', validators);
      const { events } = trusting(remoteGenesisOf(genesis), here).receipt;
      expect(events).toEqual([{ kind: 'deals.trusted', attributes: { ledger, genesisId: genesisId(genesis) } }]);
      expect(remoteLedgers.get(here, ledger)).toMatchObject({ genesisId: genesisId(genesis), validators });
    }
  });

  it('requires the successions in order of height, because proofs begin with the last one', () => {
    const at = (height: number) => ({ height, block: '5c'.repeat(32) as Hash, validators: OWN });
    expect(trusting(remoteGenesisOf(honest, [at(7), at(9)])).verdict).toBe('ok');
    for (const wrong of [
      [at(9), at(7)],
      [at(7), at(7)],
    ])
      expect(() => trusting(remoteGenesisOf(honest, wrong))).toThrow('ascending');
  });

  it('emits an event for each succession that the administrator lists', () => {
    const succession = { height: 7, block: '5c'.repeat(32) as Hash, validators: OWN };
    const { events } = trusting(remoteGenesisOf(honest, [succession])).receipt;
    expect(events[1]).toEqual({
      kind: 'deals.successionTrusted',
      attributes: { ledger, height: '7', block: succession.block },
    });
  });

  it('works with a thousand members within the default transaction size', () => {
    const members = Array.from({ length: 1_000 }, (_, i) => ({
      id: `member-${1_000 + i}` as MemberId,
      name: `Organisation ${i}`,
      roles: honest.members[0]!.roles,
      accounts: [{ ...testAccount(1, 1_000 + i), roles: honest.members[0]!.roles }],
      gs1Prefixes: [],
    }));
    expect(trusting(remoteGenesisOf({ ...honest, members })).verdict).toBe('ok');
  });

  it.each<[string, ReturnType<typeof remoteGenesisOf>]>([
    ['invalid encoding', { encoding: utf8('genesis'), successions: [] }],
    ['another chain id', remoteGenesisOf(genesisOf('third', OWN))],
    ['an engine without proofs for third parties', remoteGenesisOf(engine('other'))],
    ['no validators', remoteGenesisOf({ ...honest, validators: [] })],
    [
      'too much total power',
      remoteGenesisOf({
        ...honest,
        validators: [1, 2]
          .map(i => ({ ...honest.validators[0]!, key: key(i), power: 2 ** 48 }))
          .sort((a, b) => compareText(a.key, b.key)),
      }),
    ],
  ])('is refused with BAD_GENESIS: %s', (_, remoteGenesis) => {
    expect(trusting(remoteGenesis).verdict).toBe('BAD_GENESIS');
  });

  it('is refused for a ledger that begins with later rules, because older releases cannot read its genesis', () => {
    const operation = op(trust, { ledger, genesis: remoteGenesisOf({ ...honest, rulesVersion: 2 }) });
    const verdictUnder = (version: number) => {
      const { rules, start } = createTestLedger(undefined, version);
      return verdict(applyTransactions(rules, start, [transaction(alice, [operation])]).receipts[0]!);
    };
    expect([1, 2].map(verdictUnder)).toEqual(['BAD_GENESIS', 'ok']);
  });
});

it('a deal on a single ledger needs no proofs', () => {
  const here = provingLedger('here');
  const terms = [payment(here, alice, bob, 100n), payment(here, bob, alice, 30n), payment(here, clerk, bob, 5n)];
  const { id } = here.record(alice, [opening(terms), settingAside(0)]);
  expect(here.record(bob, [settingAside(1, id)]).verdict).toBe('ok');
  expect(balances(here)).toEqual([[900n, 970n]]);
  expect(here.record(clerk, [settingAside(2, id)]).verdict).toBe('ok');
  expect([...balances(here)[0]!, here.balance(clerk)]).toEqual([930n, 1075n, 495n]);
  expect(here.record(clerk, [settingAside(2, id)]).verdict).toBe('UNKNOWN_DEAL');
});

it('a proof fits into a transaction after half of a hundred validators were replaced several times', () => {
  const here = provingLedger('here');
  const hundred = (from: number) => setOf(Object.fromEntries(Array.from({ length: 100 }, (_, i) => [from + i, 1])));
  const changes = new Map([1, 2, 3, 4, 5].map(at => [at, hundred(49 * at)]));
  const genesis = genesisOf('proofs', hundred(0));
  const replaced = makeChain({ length: 6, validators: hundred(0), changes, genesisId: genesisId(genesis) });
  const { chainId: ledger } = genesis;
  const proof = replaced.stateProof(6, stateKey(1));
  here.record(alice, [op(trust, { ledger, genesis: remoteGenesisOf(genesis) })]);
  const elsewhere = { ledger, proof };
  expect(here.record(bob, [settingAsideFor(elsewhere, 0)]).verdict, `${proof.length} bytes`).toBe('NOTHING_PROVEN');
});

it('proofs that lead through a succession are accepted once an administrator lists that succession', () => {
  const here = provingLedger('here');
  const left = setOf({ a: 1, b: 1 });
  const validators = setOf({ a: 1, b: 1, c: 1, d: 1 });
  const genesis = genesisOf('proofs', validators);
  const gone = makeChain({
    length: 4,
    validators,
    changes: new Map([[2, left]]),
    genesisId: genesisId(genesis),
    collected: certificate => (certificate.height === 2 ? { ...certificate, signatures: [] } : certificate),
  });
  const { chainId: ledger } = genesis;
  const block = blockId(gone.block(2).header);
  const elsewhere = { ledger, proof: gone.stateProof(4, stateKey(1)) };
  const after = (...successions: SuccessionSummary[]) => {
    here.record(alice, [op(trust, { ledger, genesis: remoteGenesisOf(genesis, successions) })]);
    const { verdict, receipt } = here.record(bob, [settingAsideFor(elsewhere, 0)]);
    return [verdict, receipt.concerns];
  };
  expect(after(), 'independent of the error that the verifier reports').toEqual(['BAD_PROOF', ledger]);
  expect(after({ height: 2, block, validators: setOf({ e: 1 }) })).toEqual(['BAD_PROOF', ledger]);
  expect(after({ height: 2, block, validators: left }), 'the proof is valid, but not of a deal').toEqual([
    'NOTHING_PROVEN',
    ledger,
  ]);
});

it('a member can have a thousand deals open, and more after it has ended some', () => {
  const net = createTestLedger();
  const terms = { ledger: CHAIN_ID, from: bob.address, to: clerk.address, token: 'QRT', amount: 1n };
  const opens = (sender: TestAccount) => transaction(sender, [opening([terms])]);
  const many = Array.from({ length: OPEN_DEALS_MAX / 2 }, () => opens(alice));
  let { state } = applyTransactions(net.rules, net.start, many);
  ({ state } = applyTransactions(
    net.rules,
    state,
    many.map(() => opens(alice)),
  ));
  const ends = transaction(alice, [op(callOff, { deal: many[0]!.id })]);
  const { receipts } = applyTransactions(net.rules, state, [opens(alice), opens(bob), ends, opens(alice)]);
  expect(receipts.map(verdict)).toEqual(['TOO_MANY_DEALS', 'ok', 'ok', 'ok']);
});

it('can be called off by a manager of the member that opened it, but not by that of another', () => {
  const net = createTestLedger();
  const terms = { ledger: CHAIN_ID, from: bob.address, to: clerk.address, token: 'QRT', amount: 1n };
  const opened = transaction(clerk, [opening([terms])]);
  const ends = [bob, board, manager].map(each => transaction(each, [op(callOff, { deal: opened.id })]));
  const { receipts } = applyTransactions(net.rules, net.start, [opened, ...ends]);
  expect(receipts.map(verdict)).toEqual(['ok', 'NOT_OPENER', 'NOT_OPENER', 'ok']);
});

describe('a deal operation is refused', () => {
  type Play = (scene: ReturnType<typeof swap>) => Recorded;
  it.each<[code: string, what: string, play: Play]>([
    [
      'ALREADY_OPEN',
      'a second deal in one transaction',
      ({ here }) =>
        here.record(alice, [opening([payment(here, alice, bob, 1n)]), opening([payment(here, alice, bob, 1n)])]),
    ],
    [
      'ALREADY_OPEN',
      'a second deal in a transaction that has already made one',
      ({ here }) =>
        here.record(alice, [
          opening([payment(here, alice, alice, 1n)]),
          settingAside(0),
          opening([payment(here, alice, bob, 1n)]),
        ]),
    ],
    [
      'DEAL_OVER',
      'opening a deal that has expired',
      ({ here }) => here.record(alice, [opening([payment(here, alice, bob, 1n)], GENESIS_TIME)]),
    ],
    [
      'DEAL_TOO_LONG',
      'opening a deal that expires 1 ms too late',
      ({ here }) => here.record(alice, [opening([payment(here, alice, bob, 1n)], here.now + 1_001 + DEAL_MS_MAX)]),
    ],
    [
      'DEAL_TOO_LONG',
      'setting aside for a deal that expires after months, whatever the other ledger allows',
      ({ here, there }) => {
        here.record(alice, [NOTE], DEAL_MS_MAX);
        const late = here.record(alice, [opening([payment(there, bob, alice, 1n)], here.now + DEAL_MS_MAX)]);
        return there.record(bob, [settingAsideFor(openingProofOf(here, late), 0)]);
      },
    ],
    [
      'DEAL_OVER',
      'setting aside the last payment after the deal has expired',
      ({ here }) => {
        const { id } = here.record(alice, [opening([payment(here, alice, bob, 1n)])]);
        return here.record(alice, [settingAside(0, id)], UNTIL - GENESIS_TIME);
      },
    ],
    ['UNKNOWN_DEAL', 'setting aside for an unknown deal', ({ here }) => here.record(alice, [settingAside(0)])],
    [
      'UNKNOWN_PAYMENT',
      'setting aside a payment that is not in the deal',
      ({ here, id }) => here.record(alice, [settingAside(2, id)]),
    ],
    [
      'WRONG_LEDGER',
      'setting aside a payment that is due on another ledger',
      ({ here, id }) => here.record(bob, [settingAside(1, id)]),
    ],
    [
      'WRONG_PAYER',
      'setting aside the payment of another account',
      ({ there, offer }) => there.record(alice, [settingAsideFor(offer, 1)]),
    ],
    [
      'ALREADY_SET_ASIDE',
      'setting the same payment aside twice',
      ({ here, id }) => here.record(alice, [settingAside(0, id)]),
    ],
    [
      'ALREADY_SET_ASIDE',
      'setting the same payment aside twice for a deal of another ledger',
      ({ there, offer }) => {
        there.record(bob, [settingAsideFor(offer, 1)]);
        return there.record(bob, [settingAsideFor(offer, 1)]);
      },
    ],
    [
      'ACCOUNT_FROZEN',
      'setting aside from a frozen account',
      ({ here }) =>
        here.record(alice, [
          op(freeze, { token: 'QRT', account: alice.address }),
          opening([payment(here, alice, bob, 1n)]),
          settingAside(0),
        ]),
    ],
    [
      'ACCOUNT_FROZEN',
      'setting aside for a frozen account, which a transfer could not pay either',
      ({ here }) =>
        here.record(alice, [
          op(freeze, { token: 'QRT', account: bob.address }),
          opening([payment(here, alice, bob, 1n)]),
          settingAside(0),
        ]),
    ],
    [
      'INSUFFICIENT_BALANCE',
      'setting aside more than the balance',
      ({ here }) => here.record(alice, [opening([payment(here, alice, bob, 901n)]), settingAside(0)]),
    ],
    [
      'UNKNOWN_TOKEN',
      'setting aside an unknown token',
      ({ here }) =>
        here.record(alice, [opening([{ ...payment(here, alice, bob, 1n), token: 'EUR' }]), settingAside(0)]),
    ],
    [
      'UNKNOWN_LEDGER',
      'a proof of a ledger that is not trusted',
      ({ offer }) => provingLedger('lonely').record(bob, [settingAsideFor(offer, 1)]),
    ],
    [
      'BAD_PROOF',
      'a proof that was created by another ledger',
      ({ there, offer }) =>
        there.record(bob, [settingAsideFor({ ...offer, proof: there.record(bob, [NOTE]).proof() }, 1)]),
    ],
    [
      'NOTHING_PROVEN',
      'settling a deal with a proof of its opening',
      ({ there, id, offer }) => there.record(bob, [settingAsideFor(offer, 1), op(settle, { ...offer, deal: id })]),
    ],
    [
      'NOTHING_PROVEN',
      'setting aside with a proof of a decision instead of an opening',
      ({ here, there, id }) =>
        there.record(bob, [settingAsideFor(openingProofOf(here, here.record(alice, [op(callOff, { deal: id })])), 1)]),
    ],
    [
      'NOTHING_PROVEN',
      'setting aside for a deal whose opening was refused',
      ({ here, there }) => {
        const late = here.record(alice, [opening([payment(there, bob, alice, 1n)], GENESIS_TIME)]);
        return there.record(bob, [settingAsideFor(openingProofOf(here, late), 0)]);
      },
    ],
    [
      'NOTHING_PROVEN',
      'settling an undecided deal',
      ({ here, there, id, offer }) => there.record(bob, [settingAsideFor(offer, 1), settling(here, id)]),
    ],
    [
      'NOTHING_PROVEN',
      'settling a deal with the decision of another deal',
      ({ here, there, id, offer }) => {
        there.record(bob, [settingAsideFor(offer, 1)]);
        const other = here.record(alice, [opening([payment(here, alice, bob, 1n)]), settingAside(0)]);
        return there.record(alice, [op(settle, stateProofOf(here, id, endedDeals.path(other.id)))]);
      },
    ],
    [
      'NOTHING_SET_ASIDE',
      'settling a deal with a proof of a ledger that does not decide it',
      ({ there, id, offer }) => {
        const third = provingLedger('third');
        there.record(alice, [op(trust, { ledger: third.chainId, genesis: third.remoteGenesis })]);
        return there.record(bob, [
          settingAsideFor(offer, 1),
          op(settle, { ...offer, ledger: third.chainId, deal: id }),
        ]);
      },
    ],
    [
      'NOTHING_PROVEN',
      'reporting a payment that is not set aside',
      ({ here, there, id }) => here.record(bob, [reporting(there, id, 1)]),
    ],
    [
      'NOTHING_SET_ASIDE',
      'settling a deal for which nothing is set aside',
      ({ here, there, id }) => {
        here.record(alice, [op(callOff, { deal: id })]);
        return there.record(bob, [settling(here, id)]);
      },
    ],
    [
      'WRONG_LEDGER',
      'reporting a payment that is due on another ledger',
      ({ here, there, id }) => here.record(bob, [reporting(there, id, 0)]),
    ],
    [
      'ALREADY_SET_ASIDE',
      'reporting the same payment twice',
      ({ here, there }) => {
        const terms = [payment(there, bob, alice, 1n), payment(there, alice, bob, 1n)];
        const opened = here.record(alice, [opening(terms)]);
        const { id } = opened;
        there.record(bob, [settingAsideFor(openingProofOf(here, opened), 0)]);
        return here.record(bob, [reporting(there, id, 0), reporting(there, id, 0)]);
      },
    ],
    [
      'NOT_AUTHORISED',
      'trusting a ledger without being an administrator',
      ({ here, there }) => here.record(clerk, [op(trust, { ledger: there.chainId, genesis: null })]),
    ],
    [
      'WRONG_LEDGER',
      'trusting the own ledger',
      ({ here }) => here.record(alice, [op(trust, { ledger: here.chainId, genesis: here.remoteGenesis })]),
    ],
    [
      'UNKNOWN_LEDGER',
      'distrusting an unknown ledger',
      ({ here }) => here.record(alice, [op(trust, { ledger: 'x' as ChainId, genesis: null })]),
    ],
  ])('%s: %s', (code, _, play) => {
    expect(play(swap()).verdict).toBe(code);
  });
});
