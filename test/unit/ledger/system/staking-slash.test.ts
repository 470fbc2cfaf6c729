import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { TAGS } from '../../../../consensus/bft/messages.ts';
import { evidenceOf } from '../../../../consensus/votes.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { bond } from '../../../../ledger/system/staking/bond.ts';
import { type Equivocation, EVIDENCE_TAGS, equivocation } from '../../../../ledger/system/staking/evidence.ts';
import { slash } from '../../../../ledger/system/staking/slash.ts';
import { unbond } from '../../../../ledger/system/staking/unbond.ts';
import { withdraw } from '../../../../ledger/system/staking/withdraw.ts';
import { balanceOf, tokens } from '../../../../ledger/system/tokens/token.ts';
import { proposals } from '../../../../ledger/system/validators/proposal.ts';
import { propose } from '../../../../ledger/system/validators/propose.ts';
import { succeed } from '../../../../ledger/system/validators/succeed.ts';
import { vote } from '../../../../ledger/system/validators/vote.ts';
import { compareText } from '../../../../ledger/types/bytes.ts';
import { votePayload } from '../../../../ledger/types/certificate.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { verifyEvidence } from '../../../support/evidence.ts';
import { alice, applyTransactions, bob, CHAIN_ID, clerk, manager, op, transaction } from '../fixtures.ts';
import {
  applyBlocks,
  blockOf,
  bondJson,
  bondOf,
  declaring,
  type PosJson,
  powers,
  stakeOf,
  stakingLedger,
  statement,
  UNBONDING_BLOCKS,
  validator,
} from './staking-fixtures.ts';

const [FIRST, SECOND] = [blockOf(1), blockOf(2)];

/**
 * Valid evidence against validator 2, except for `change`. The clerk has bonded 60 on that validator and the manager
 * 40.
 */
const evidence = (change: Partial<Equivocation> = {}): Equivocation => {
  const { height = 1, view = 0, phase = 'commit' } = change;
  return {
    offender: validator(2),
    height,
    view,
    phase,
    first: statement(2, phase, height, view, FIRST),
    second: statement(2, phase, height, view, SECOND),
    ...change,
  };
};
const slashing = (each: Equivocation) => [transaction(bob, [op(slash, each)])];
const supplyOf = (state: { tree: Parameters<typeof tokens.get>[0] }) => tokens.get(state.tree, 'QRT')!.supply;

describe('evidence of equivocation', () => {
  it.each(['proposal', 'prepare', 'commit'] as const)(
    'of a %s burns a part of every bond and removes the power',
    phase => {
      const net = stakingLedger();
      const { verdict, state, receipt } = applyBlocks(net, net.start, slashing(evidence({ phase })));
      expect([verdict, powers(state)]).toEqual(['ok', [10, 10, 0, 10]]);
      expect([bondOf(state, 2, clerk), bondOf(state, 2, manager), bondOf(state, 3, manager)]).toEqual([
        [54n],
        [36n],
        [100n],
      ]);
      expect(supplyOf(net.start) - supplyOf(state)).toBe(10n);
      expect(receipt.events[0]).toEqual({
        kind: 'staking.slashed',
        attributes: { validator: validator(2), height: '1', burnt: '10' },
      });
      const losses = receipt.events.filter(each => each.kind === 'staking.burnt');
      expect(new Map(losses.map(({ attributes }) => [attributes.account, attributes.amount]))).toEqual(
        new Map([
          [clerk.address, '6'],
          [manager.address, '4'],
        ]),
      );
    },
  );

  it('has the same format as what the consensus core reports', () => {
    const { proposal, prepare, commit } = TAGS;
    expect(EVIDENCE_TAGS).toEqual({ proposal, prepare, commit });
    const { first, second } = evidence({ height: 1, view: 3 });
    const [a, b] = [first, second].map(({ block, signature }) => {
      return { view: 3, signed: votePayload(commit, CHAIN_ID, 1, 3, block), signature };
    });
    const reported = evidenceOf(validator(2), 1, 'commit', a!, b!);
    expect(verifyEvidence(TAGS, CHAIN_ID, reported)).toBe(true);
    const net = stakingLedger();
    expect(applyBlocks(net, net.start, slashing(evidence({ height: 1, view: 3 }))).verdict).toBe('ok');
  });

  const refusals: readonly [code: string, what: string, Equivocation][] = [
    ['UNKNOWN_VALIDATOR', 'for an unknown validator', evidence({ offender: validator(7) })],
    ['SAME_STATEMENT', 'with the same statement twice', evidence({ second: statement(2, 'commit', 1, 0, FIRST) })],
    ['BAD_EVIDENCE', "under another validator's key", evidence({ offender: validator(1) })],
    ['BAD_EVIDENCE', 'with one forged signature', evidence({ second: statement(1, 'commit', 1, 0, SECOND) })],
    ['BAD_EVIDENCE', 'of two views', evidence({ second: statement(2, 'commit', 1, 1, SECOND) })],
    ['BAD_EVIDENCE', 'of two heights', evidence({ second: statement(2, 'commit', 0, 0, SECOND) })],
    ['BAD_EVIDENCE', 'of two phases', evidence({ second: statement(2, 'prepare', 1, 0, SECOND) })],
    ['BAD_EVIDENCE', 'of two chains', evidence({ second: statement(2, 'commit', 1, 0, SECOND, 'other') })],
    [
      'BAD_EVIDENCE',
      'of another chain',
      evidence({
        first: statement(2, 'commit', 1, 0, FIRST, 'other'),
        second: statement(2, 'commit', 1, 0, SECOND, 'other'),
      }),
    ],
    ['BAD_EVIDENCE', 'with swapped signatures', exchanged(evidence())],
  ];

  it.each(refusals)('is refused with %s %s', (code, _, each) => {
    const net = stakingLedger();
    const { verdict, state } = applyBlocks(net, net.start, slashing(each));
    expect([verdict, powers(state), supplyOf(state)]).toEqual([code, [10, 10, 10, 10], supplyOf(net.start)]);
  });

  it('can slash a validator only once, whatever else it has signed', () => {
    const net = stakingLedger();
    const { first, second } = evidence();
    const once = applyBlocks(net, net.start, slashing(evidence())).state;
    for (const again of [evidence(), evidence({ first: second, second: first }), evidence({ second: third(1) })])
      expect(applyBlocks(net, once, slashing(again)).verdict).toBe('ALREADY_SLASHED');
    const another = applyBlocks(net, once, slashing(evidence({ view: 1 })));
    expect([another.verdict, bondOf(another.state, 2, clerk)]).toEqual(['ALREADY_SLASHED', [54n]]);
  });

  it('removes any amount of power at once, without the limit for one block', () => {
    const net = stakingLedger(json => {
      json.modules.staking.bonds.push(bondJson(2, alice, 500));
      json.validators[2]!.power = 60;
    });
    const { verdict, state } = applyBlocks(net, net.start, slashing(evidence()));
    expect([verdict, powers(state)]).toEqual(['ok', [10, 10, 0, 10]]);
  });

  it('is refused for the last validator', () => {
    const alone = (json: PosJson) => {
      json.validators = [json.validators[2]!];
      json.modules.staking.bonds = json.modules.staking.bonds.filter(
        each => each.validator === publicKeyText(validator(2)),
      );
    };
    const net = stakingLedger(alone);
    expect(applyBlocks(net, net.start, slashing(evidence())).verdict).toBe('LAST_VALIDATOR');
    const joined = applyBlocks(
      net,
      net.start,
      [transaction(alice, [declaring(4)])],
      [transaction(alice, [op(bond, { validator: validator(4), amount: 10n })])],
    ).state;
    expect(applyBlocks(net, joined, slashing(evidence())).verdict).toBe('ok');
  });
});

const third = (height: number) => statement(2, 'commit', height, 0, blockOf(3));

function exchanged({ first, second, ...rest }: Equivocation): Equivocation {
  return {
    ...rest,
    first: { block: first.block, signature: second.signature },
    second: { block: second.block, signature: first.signature },
  };
}

describe('slashing', () => {
  const leaving = (amount: bigint) => [transaction(clerk, [op(unbond, { validator: validator(2), amount })])];

  it('includes what is still unbonding, but not what could be withdrawn', () => {
    const net = stakingLedger();
    const parts = [leaving(20n), UNBONDING_BLOCKS - 1, leaving(20n), leaving(20n)];
    const { state } = applyBlocks(net, net.start, ...parts, slashing(evidence()));
    expect(bondOf(state, 2, clerk)).toEqual([0n, 20n, 18n, 18n]);
    const back = applyBlocks(net, state, 5, [transaction(clerk, [op(withdraw, { validator: validator(2) })])]).state;
    expect(balanceOf(back.tree, 'QRT', clerk.address)).toBe(500n + 56n);
  });

  it('cannot be avoided with evidence of a later offence', () => {
    const net = stakingLedger();
    const later = slashing(evidence({ height: 3 }));
    const { verdict, state } = applyBlocks(net, net.start, leaving(60n), 1, later);
    expect([verdict, bondOf(state, 2, clerk)]).toEqual(['ok', [0n, 54n]]);
  });

  it('applies once to a validator that was removed by a succession since the offence', () => {
    const net = stakingLedger();
    const keep = [0, 1].map(validator).toSorted(compareText);
    const successors = keep.map(each => ({ key: each, name: each === validator(0) ? 'node0' : 'node1' }));
    const succession = [transaction(alice, [op(succeed, { keep })])];
    const left = applyTransactions(net.rules, net.start, succession, undefined, successors).state;
    expect([powers(left), stakeOf(left, 2).status]).toEqual([[10, 10, 0, 0], 'leftOut']);
    const { verdict, state } = applyBlocks(net, left, slashing(evidence()));
    expect([verdict, bondOf(state, 2, clerk), stakeOf(state, 2).status]).toEqual(['ok', [54n], 'slashed']);
    expect(applyBlocks(net, state, slashing(evidence({ view: 1 }))).verdict).toBe('ALREADY_SLASHED');
  });

  it('applies once to a validator that is voted out afterwards', () => {
    const net = stakingLedger();
    const removal = transaction(alice, [op(propose, { change: { type: 'remove', key: validator(2) } })]);
    const votes = [bob, manager].map(each => transaction(each, [op(vote, { proposal: removal.id })]));
    const { verdict, state } = applyBlocks(net, net.start, [removal], slashing(evidence()), votes);
    expect([verdict, stakeOf(state, 2).status, proposals.get(state.tree, removal.id)]).toEqual(['ok', 'slashed', null]);
    expect(applyBlocks(net, state, slashing(evidence({ view: 1 }))).verdict).toBe('ALREADY_SLASHED');
  });

  it('applies once to a validator whose own member unbonds everything afterwards', () => {
    const net = stakingLedger(json => {
      json.modules.staking.bonds.push(bondJson(2, alice, 100));
      json.validators[2]!.power = 20;
    });
    const slashed = applyBlocks(net, net.start, slashing(evidence())).state;
    const leave = [clerk, manager].flatMap(each => {
      const [amount] = bondOf(slashed, 2, each);
      return amount ? [transaction(each, [op(unbond, { validator: validator(2), amount })])] : [];
    });
    const { verdict, state } = applyBlocks(net, slashed, leave);
    expect([verdict, stakeOf(state, 2).status]).toEqual(['ok', 'slashed']);
    expect(applyBlocks(net, state, slashing(evidence({ view: 1 }))).verdict).toBe('ALREADY_SLASHED');
  });

  it('rounds the burnt amount up, and can burn everything', () => {
    const odd = (json: PosJson) => {
      json.modules.staking.bonds = [0, 1, 3].map(i => bondJson(i, alice, 100));
      json.modules.staking.bonds.push(bondJson(2, clerk, 101));
    };
    const net = stakingLedger(odd);
    expect(bondOf(applyBlocks(net, net.start, slashing(evidence())).state, 2, clerk)).toEqual([90n]);
    const all = stakingLedger(json => {
      json.modules.staking.slashPercent = 100;
    });
    const { state } = applyBlocks(all, all.start, slashing(evidence()));
    expect([stakeOf(state, 2).bonds, supplyOf(all.start) - supplyOf(state)]).toEqual([[], 100n]);
  });

  it('is permanent: the key cannot be declared again, but the remaining stake can be unbonded', () => {
    const net = stakingLedger();
    const { state } = applyBlocks(net, net.start, slashing(evidence()));
    const redeclared = [transaction(alice, [declaring(2)])];
    expect(applyBlocks(net, state, redeclared).verdict).toBe('VALIDATOR_EXISTS');
    const left = applyBlocks(net, state, leaving(54n));
    expect([left.verdict, bondOf(left.state, 2, clerk), powers(left.state)[2]]).toEqual(['ok', [0n, 54n], 0]);
  });
});

it('evidence decodes to the encoded value', async () => {
  const signed = fc.record({
    block: fc.nat().map(blockOf),
    signature: fc.uint8Array({ minLength: 64, maxLength: 64 }),
  });
  const arbitrary = fc.record({
    offender: fc.integer({ min: 0, max: 9 }).map(validator),
    height: fc.nat(),
    view: fc.nat(),
    phase: fc.constantFrom('proposal', 'prepare', 'commit'),
    first: signed,
    second: signed,
  });
  await fc.assert(
    fc.property(arbitrary, value => {
      expect(decode(equivocation, encode(equivocation, value))).toEqual({ ok: true, value });
    }),
  );
});
