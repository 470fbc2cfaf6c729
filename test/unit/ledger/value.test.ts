/**
 * Random operations on tokens, stakes, deals, keys and accounts, by honest and hostile members, with decisions of
 * another ledger whose validators sign anything.
 */
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { signConsent } from '../../../client/wallet/consent.ts';
import type { BlockState } from '../../../ledger/block-state.ts';
import { blockId, historyLeaf } from '../../../ledger/crypto/ids.ts';
import { appendLeaf, completeNodes, EMPTY_FRONTIER, frontierRoot, inclusionOf } from '../../../ledger/crypto/merkle.ts';
import { genesisBlock } from '../../../ledger/genesis/block.ts';
import { buildStateProof } from '../../../ledger/proof/build.ts';
import { treeFrom, treeRoot, update } from '../../../ledger/state/tree.ts';
import { remove } from '../../../ledger/system/kv/delete.ts';
import { ABSENT } from '../../../ledger/system/kv/key-value.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { moveCountOf } from '../../../ledger/system/members/consent.ts';
import { moveAccount } from '../../../ledger/system/members/move-account.ts';
import { bond } from '../../../ledger/system/staking/bond.ts';
import { claim } from '../../../ledger/system/staking/claim.ts';
import { rewardPool } from '../../../ledger/system/staking/params.ts';
import { slash } from '../../../ledger/system/staking/slash.ts';
import { atStake, bonded, ownBonders, stakes } from '../../../ledger/system/staking/stake.ts';
import { unbond } from '../../../ledger/system/staking/unbond.ts';
import { withdraw } from '../../../ledger/system/staking/withdraw.ts';
import { burn } from '../../../ledger/system/tokens/burn.ts';
import { createWithTerms } from '../../../ledger/system/tokens/create-with-terms.ts';
import { forceTransfer } from '../../../ledger/system/tokens/force-transfer.ts';
import { freeze } from '../../../ledger/system/tokens/freeze.ts';
import { mint } from '../../../ledger/system/tokens/mint.ts';
import { type Holding, holdingOf, tokens } from '../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import { unfreeze } from '../../../ledger/system/tokens/unfreeze.ts';
import { propose } from '../../../ledger/system/validators/propose.ts';
import { vote } from '../../../ledger/system/validators/vote.ts';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../ledger/types/certificate.ts';
import { encode } from '../../../ledger/types/codec.ts';
import type { TransactionId } from '../../../ledger/types/ids.ts';
import type { Receipt } from '../../../ledger/types/receipt.ts';
import type { IdentifiedTransaction, Operation } from '../../../ledger/types/transaction.ts';
import { callOff } from '../../../modules/deals/rules/call-off.ts';
import {
  type DealOutcome,
  deals,
  endedDeal,
  endedDeals,
  escrows,
  escrowsOf,
} from '../../../modules/deals/rules/deal.ts';
import { open } from '../../../modules/deals/rules/open.ts';
import { setAside } from '../../../modules/deals/rules/set-aside.ts';
import { settle } from '../../../modules/deals/rules/settle.ts';
import { trust } from '../../../modules/deals/rules/trust.ts';
import {
  alice,
  applyTransactions,
  board,
  bob,
  CHAIN_ID,
  clerk,
  GENESIS_TIME,
  manager,
  member,
  op,
  rootOfOperations,
  secretKey,
  type TestAccount,
  transaction,
} from './fixtures.ts';
import { certify, setOf } from './proof/proof-chain.ts';
import { genesisOf, provingLedger, remoteGenesisOf } from './proving-ledger.ts';
import {
  blockOf,
  bondJson,
  declaring,
  type PosJson,
  stakingLedger,
  statement,
  UNBONDING_MS,
  validator,
} from './system/staking-fixtures.ts';

const PEOPLE = [alice, bob, clerk, manager, board];
const TOKENS = ['QRT', 'CHF', 'BOND'];
const VALIDATORS = [0, 1, 2, 3, 4].map(validator);
const DAY_MS = 24 * 60 * 60 * 1_000;

/**
 * Everyone has some of each token and a bond on every validator. Alice can mint and freeze CHF, and force transfers of
 * BOND.
 */
const net = stakingLedger((json: PosJson) => {
  const holders = PEOPLE.map(({ address }) => ({ address, amount: '200' }));
  json.modules.tokens[0]!.holders = holders;
  json.modules.tokens.push({ ...json.modules.tokens[0]!, symbol: 'CHF', admins: [alice.address] });
  json.modules.staking.bonds = [0, 1, 2, 3].flatMap(i => PEOPLE.map(each => bondJson(i, each, 50)));
  for (const each of json.validators) each.power = 25;
});

/** The other ledger, and what it can prove: the opening of deals with payments here, and any decision on them. */
const there = provingLedger('there');
const thereSet = setOf({ 'there a': 1, 'there b': 1, 'there c': 1, 'there d': 1 });
const thereGenesis = genesisOf('there', thereSet);

function decisionThere(deal: TransactionId, outcome: DealOutcome): Bytes {
  const key = endedDeals.path(deal);
  const tree = update(treeFrom([]), new Map([[key, encode(endedDeal, { outcome, transaction: deal })]]));
  const origin = genesisBlock(thereGenesis).state.header;
  const leaf = historyLeaf(blockId(origin));
  const historyRoot = frontierRoot(appendLeaf(EMPTY_FRONTIER, leaf));
  const header = { ...origin, height: 1, parent: blockId(origin), stateRoot: treeRoot(tree), historyRoot };
  const { path: ancestry } = inclusionOf(
    0,
    1,
    completeNodes(() => leaf),
  );
  const target = { header, parent: origin, certificate: certify(header, thereSet) };
  const chain = { engine: 'pbft', rule: BYZANTINE_COMMIT, validators: thereSet, origin, changes: [] };
  return buildStateProof({ ...chain, ancestry: () => ancestry, target }, tree, key);
}

const remoteDeals = [2_000, 4_000, 20 * DAY_MS].map((ms, i) => {
  const payment = { ledger: CHAIN_ID, from: PEOPLE[i]!.address, to: PEOPLE[i + 1]!.address, token: 'QRT', amount: 30n };
  const payments = [payment, { ...payment, from: clerk.address, token: 'CHF' }];
  const { id, proof } = there.record(alice, [op(open, { payments, until: GENESIS_TIME + ms })]);
  return { id, payments, opening: proof(), made: decisionThere(id, 'made'), off: decisionThere(id, 'off') };
});

interface World {
  readonly state: BlockState;
  readonly deals: readonly TransactionId[];
  readonly proposals: readonly TransactionId[];
}

const issue = transaction(alice, [
  op(createWithTerms, {
    token: 'BOND',
    name: 'Bond',
    decimals: 0,
    admins: [alice.address],
    terms: ['forcedTransfers'],
  }),
  ...PEOPLE.map(({ address: to }) => op(mint, { token: 'BOND', to, amount: 200n })),
]);
const start: World = {
  state: applyTransactions(net.rules, net.start, [issue]).state,
  deals: remoteDeals.map(each => each.id),
  proposals: [],
};

/** The sum of what people have of each token, and the rewards, must be the supply. Each part has its own records. */
function checkSums({ state: { tree }, deals }: World): void {
  const escrows = deals.flatMap(id => escrowsOf(tree, id));
  const bonds = VALIDATORS.flatMap(each => stakes.get(tree, each)?.bonds ?? []);
  for (const token of TOKENS) {
    let sum = token === 'QRT' ? (rewardPool.get(tree) ?? 0n) : 0n;
    for (const { address } of PEOPLE) {
      const { amount, setAside, staked } = holdingOf(tree, token, address);
      sum += amount + setAside + staked;
      const own = escrows.filter(each => each.from === address && each.token === token);
      expect(setAside).toBe(own.reduce((total, each) => total + each.amount, 0n));
      const stake = token === 'QRT' ? bonds.filter(each => each.account === address) : [];
      expect(staked).toBe(stake.reduce((total, each) => total + atStake(each), 0n));
    }
    expect(sum).toBe(tokens.get(tree, token)!.supply);
  }
}

/** Validators have the power of their bonds, and none without a bond of its own member. */
function checkPowers({ state: { tree, validators } }: World): void {
  for (const key of VALIDATORS) {
    const stake = stakes.get(tree, key);
    const power = stake?.status === 'open' ? Number(bonded(stake) / 10n) : 0;
    expect(validators.find(each => each.key === key)?.power ?? 0).toBe(power);
    if (power > 0) expect(ownBonders(tree, stake!)).not.toEqual([]);
  }
}

/**
 * Those who signed nothing lose nothing, except by deals for which they have set something aside, by slashing, and by
 * forced transfers where the token permits them.
 */
function checkConsent(
  before: World,
  after: World,
  block: readonly IdentifiedTransaction[],
  receipts: readonly Receipt[],
) {
  const signers = block.flatMap((each, i) => (receipts[i]!.succeeded ? [each.body.sender] : []));
  const events = receipts.flatMap(each => each.events);
  const sumOf = (kinds: readonly string[], field: string, address: string, token?: string) =>
    events
      .filter(({ kind, attributes: a }) => kinds.includes(kind) && a[field] === address && a.token === token)
      .reduce((sum, { attributes }) => sum + BigInt(attributes.amount!), 0n);
  for (const { address } of PEOPLE)
    for (const token of TOKENS) {
      if (signers.includes(address)) continue;
      const [held, holds] = [before, after].map(each => holdingOf(each.state.tree, token, address)) as [
        Holding,
        Holding,
      ];
      const forced = token === 'BOND' ? sumOf(['tokens.transferForced'], 'from', address, token) : 0n;
      expect(holds.amount + forced).toBeGreaterThanOrEqual(held.amount);
      expect(held.setAside - holds.setAside).toBe(sumOf(['deals.paid', 'deals.returned'], 'from', address, token));
      expect(held.staked - holds.staked).toBe(token === 'QRT' ? sumOf(['staking.burnt'], 'account', address) : 0n);
    }
}

/** Every kind of event, and every code of a refusal, that has occurred. */
const seen = new Set<string>();

/** Records a block and checks everything that must hold after it. */
function advance(world: World, block: readonly IdentifiedTransaction[], ms = 100) {
  const time = world.state.header.time + ms;
  const { state, receipts } = applyTransactions(net.rules, world.state, block, time);
  const idsOf = (kind: string) =>
    receipts.filter(({ events }) => events.some(each => each.kind === kind)).map(each => each.transaction);
  const after = {
    state,
    deals: [...world.deals, ...idsOf('deals.opened')],
    proposals: [...world.proposals, ...idsOf('validators.proposed')],
  };
  checkSums(after);
  checkPowers(after);
  checkConsent(world, after, block, receipts);
  const applied = block.filter((_, i) => receipts[i]!.succeeded);
  if (applied.length < block.length) {
    const without = applyTransactions(net.rules, world.state, applied, time).state;
    expect(rootOfOperations(without.tree), 'refused transactions change nothing').toBe(rootOfOperations(state.tree));
  }
  const outcomes = receipts.flatMap(each => (each.succeeded ? each.events.map(({ kind }) => kind) : [each.code]));
  for (const each of outcomes) seen.add(each);
  return { world: after, outcomes };
}

/** An operation, and the account that would honestly send it, if it matters. */
type Action = (world: World) => readonly [Operation, TestAccount?];

const person = fc.constantFrom(...PEOPLE);
const index = fc.nat(4);
const token = fc.constantFrom(...TOKENS);
const amount = fc.bigInt(5n, 120n);
const pickFrom = <T>(of: readonly T[], i: number): T => of[i % of.length]!;
const MANAGERS = [alice, bob, manager];
const SEEDS = new Map([alice, bob, clerk, manager].map((each, i) => [each, i + 1]));

const tokenAction = fc.tuple(fc.nat(5), token, person, person, amount).map(
  ([kind, token, { address }, { address: from }, amount]): Action =>
    () =>
      pickFrom(
        [
          [op(transfer, { token, to: address, amount })],
          [op(burn, { token, amount })],
          [op(mint, { token, to: address, amount }), alice],
          [op(freeze, { token, account: address }), alice],
          [op(unfreeze, { token, account: address }), alice],
          [op(forceTransfer, { token: 'BOND', from, to: address, amount, reason: 'lost key' }), alice],
        ],
        kind,
      ),
);

const stakingAction = fc.tuple(fc.nat(8), index, amount, fc.nat(6)).map(
  ([kind, i, amount, ago]): Action =>
    ({ state: { header } }) => {
      const height = Math.max(header.height + 1 - ago, 0);
      const [first, second] = [1, 2].map(each => statement(i, 'commit', height, 0, blockOf(each)));
      const evidence = { offender: validator(i), height, view: 0, phase: 'commit' as const };
      return pickFrom(
        [
          [op(bond, { validator: validator(i), amount })],
          [op(bond, { validator: validator(i), amount })],
          [op(unbond, { validator: validator(i), amount })],
          [op(unbond, { validator: validator(i), amount: 50n })],
          [op(unbond, { validator: validator(i), amount: 50n })],
          [op(withdraw, { validator: validator(i) })],
          [op(claim, { validator: validator(i) })],
          [declaring(4), alice],
          [op(slash, { ...evidence, first: first!, second: second! })],
        ],
        kind,
      );
    },
);

/** Payments here that are not set aside yet, or all if there is none. */
function duePayments({ state: { tree }, deals: ids }: World) {
  const all = [
    ...ids.flatMap(deal => {
      const which = { type: 'here', deal } as const;
      return (deals.get(tree, deal)?.payments ?? []).map((each, payment) => ({ ...each, deal, payment, which }));
    }),
    ...remoteDeals.flatMap(({ id: deal, payments, opening: proof }) => {
      const which = { type: 'elsewhere', ledger: there.chainId, proof } as const;
      return payments.map((each, payment) => ({ ...each, deal, payment, which }));
    }),
  ].filter(({ ledger }) => ledger === CHAIN_ID);
  const due = all.filter(({ deal, payment }) => escrows.get(tree, deal, payment) === null);
  return due.length > 0 ? due : all;
}

const payment = fc.record({ from: person, to: person, token, amount, isHere: fc.boolean() });
const dealAction = fc.tuple(fc.nat(6), fc.nat(), fc.array(payment, { minLength: 1, maxLength: 2 }), fc.nat(3_000)).map(
  ([kind, i, payments, ms]): Action =>
    world => {
      const until = world.state.header.time + ms;
      const terms = payments.map(({ from, to, isHere, ...rest }) => ({
        ...rest,
        from: from.address,
        to: to.address,
        ledger: isHere ? CHAIN_ID : there.chainId,
      }));
      const { which, payment, from } = pickFrom(duePayments(world), i);
      const pays = [op(setAside, { which, payment }), PEOPLE.find(each => each.address === from)!] as const;
      const awaited = remoteDeals.filter(({ id }) => escrowsOf(world.state.tree, id).length > 0);
      const remote = pickFrom(awaited.length > 0 ? awaited : remoteDeals, i);
      const proof = ms % 2 === 0 ? remote.made : remote.off;
      return pickFrom(
        [
          [op(open, { payments: terms, until })],
          pays,
          pays,
          pays,
          [op(callOff, { deal: pickFrom(world.deals, i) })],
          [op(settle, { ledger: there.chainId, deal: remote.id, proof })],
          [op(trust, { ledger: there.chainId, genesis: ms % 4 === 0 ? null : remoteGenesisOf(thereGenesis) }), alice],
        ],
        kind,
      );
    },
);

const otherAction = fc.tuple(fc.nat(5), fc.nat(), fc.constantFrom(...SEEDS.keys()), fc.nat(2), fc.boolean()).map(
  ([kind, i, who, org, isConsented]): Action =>
    ({ state: { tree, header }, proposals }) => {
      const to = member(`org${org}`);
      const move = { account: who.address, to, moves: moveCountOf(tree, who.address), until: header.time + 1_000 };
      const consents = isConsented ? [signConsent(secretKey(SEEDS.get(who)!), CHAIN_ID, move)] : [];
      const moves = op(moveAccount, { account: who.address, member: to, roles: ['submit'], consents });
      return pickFrom(
        [
          [moves, pickFrom(MANAGERS, org)],
          [moves, alice],
          [op(put, { key: `k${org}`, value: utf8('x'), ttlMs: 300, condition: isConsented ? ABSENT : null })],
          [op(remove, { key: `k${org}`, condition: null })],
          [op(propose, { change: { type: 'remove', key: validator(org) } }), pickFrom(MANAGERS, i)],
          [op(vote, { proposal: pickFrom(proposals, i) ?? remoteDeals[0]!.id }), pickFrom(MANAGERS, i)],
        ],
        kind,
      );
    },
);

const action = fc.oneof(tokenAction, stakingAction, stakingAction, dealAction, dealAction, otherAction);
/** A transaction by the right account for its first operation, or by anybody. */
const draft = fc.record({
  anybody: person,
  isHonest: fc.integer({ min: 0, max: 3 }).map(each => each > 0),
  actions: fc.array(action, { minLength: 1, maxLength: 2 }),
});
const step = fc.record({
  drafts: fc.array(draft, { minLength: 1, maxLength: 4 }),
  ms: fc.integer({ min: 1, max: 1_000 }),
  /** Whether so much time passes afterwards that everything has finished unbonding. */
  rests: fc.constantFrom(false, false, false, true),
});

const signed = ({ state }: World, who: TestAccount, ...operations: readonly Operation[]) =>
  transaction(who, operations, { validUntil: state.header.time + 2_000 });

/**
 * Takes everything back that `who` has set aside or staked, without help from others except that the other ledger is
 * distrusted. Only the stake on the last validator of the network may remain.
 */
function leave(from: World, who: TestAccount): void {
  let world = from;
  const run = (operation: Operation, signer = who): string => {
    const next = advance(world, [signed(world, signer, operation)]);
    world = next.world;
    return next.outcomes[0]!;
  };
  for (const administrator of [alice, bob]) run(op(trust, { ledger: there.chainId, genesis: null }), administrator);
  world = advance(world, [], 61 * DAY_MS).world;
  for (const deal of world.deals)
    if (escrowsOf(world.state.tree, deal).some(each => each.from === who.address))
      expect(run(op(callOff, { deal }))).toMatch(/^deals\./);
  const rest = () => {
    world = advance(world, [], UNBONDING_MS).world;
    for (const each of VALIDATORS) run(op(withdraw, { validator: each }));
  };
  const amountOn = (key: (typeof VALIDATORS)[number]) =>
    stakes.get(world.state.tree, key)?.bonds.find(each => each.account === who.address)?.amount ?? 0n;
  let last = 0n;
  for (const key of VALIDATORS)
    for (let amount = amountOn(key); amount > 0n; amount = amountOn(key)) {
      let part = amount;
      let code = run(op(unbond, { validator: key, amount: part }));
      while (code === 'MOVES_TOO_MUCH_POWER') {
        part /= 2n;
        expect(part, 'a stake is locked').toBeGreaterThan(0n);
        code = run(op(unbond, { validator: key, amount: part }));
      }
      if (code === 'LAST_VALIDATOR') {
        last += amount;
        break;
      }
      if (code === 'TOO_MANY_LEAVING') rest();
      else expect(code).toBe('staking.unbonded');
    }
  rest();
  for (const each of TOKENS)
    expect(holdingOf(world.state.tree, each, who.address)).toMatchObject({
      setAside: 0n,
      staked: each === 'QRT' ? last : 0n,
    });
}

it('no tokens appear, vanish, move without consent or stay locked, whatever members do', async () => {
  await fc.assert(
    fc.property(fc.array(step, { minLength: 4, maxLength: 16 }), person, (steps, leaver) => {
      const trusts = op(trust, { ledger: there.chainId, genesis: remoteGenesisOf(thereGenesis) });
      let world: World = advance(start, [signed(start, alice, trusts)]).world;
      for (const { drafts, ms, rests } of steps) {
        const block = drafts.map(({ anybody, isHonest, actions }) => {
          const chosen = actions.map(each => each(world));
          const sender = (isHonest && chosen[0]![1]) || anybody;
          return signed(world, sender, ...chosen.map(([operation]) => operation));
        });
        world = advance(world, block, ms).world;
        if (rests) world = advance(world, [], UNBONDING_MS).world;
      }
      leave(world, leaver);
    }),
    { numRuns: 60 },
  );
  // Otherwise this test would show little.
  for (const each of [
    'deals.paid',
    'deals.returned',
    'staking.burnt',
    'staking.withdrawn',
    'members.accountMoved',
    'tokens.transferForced',
  ])
    expect(seen).toContain(each);
});
