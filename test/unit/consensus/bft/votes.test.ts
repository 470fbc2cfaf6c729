import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { firstVoteHeight, type Report } from '../../../../consensus/amnesia.ts';
import { message as codec, MESSAGE_BYTES_MAX } from '../../../../consensus/bft/codec.ts';
import { claimsOf, type Message, signed, TAGS } from '../../../../consensus/bft/messages.ts';
import { emptyRecord, recordIn, writeOf } from '../../../../consensus/bft/record.ts';
import type { Phase, Prepared } from '../../../../consensus/bft/statement.ts';
import { leaderOf } from '../../../../consensus/pbft/leader.ts';
import { byzantineQuorum } from '../../../../consensus/quorum.ts';
import { buildDue, proposalDue, viewTimeout } from '../../../../consensus/timers.ts';
import { evidenceOf, findQuorum, noveltyOf, withStatement } from '../../../../consensus/votes.ts';
import { compareText, toHex } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import type { BlockId, ChainId, NodeId } from '../../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { CHAIN_ID } from '../../../simulation/stub-blocks.ts';
import { keyOf, stubSign } from '../../../simulation/stub-keys.ts';
import { PARAMS } from '../../../simulation/world.ts';
import { verifyEvidence } from '../../../support/evidence.ts';

const idOf = (n: number) => n.toString(16).padStart(64, '0') as BlockId;
const equals = (n: number): ValidatorSet => Array.from({ length: n }, (_, i) => ({ key: keyOf(i + 1), power: 1 }));
const signature = new Uint8Array(64);

describe('leader', () => {
  it('of (h, v) is the (v + 1)-th validator after the proposer of the parent, in set order', () => {
    const set = equals(4);
    for (let proposer = 0; proposer < 4; proposer++) {
      for (let view = 0; view < 9; view++) {
        expect(leaderOf(set, set[proposer]!.key, view)).toBe(set[(proposer + 1 + view) % 4]!.key);
      }
    }
  });

  it('counts from where the key of the proposer would be if it is not in the set', () => {
    const set = [keyOf(2), keyOf(4), keyOf(6)].map(key => ({ key, power: 1 }));
    expect([0, 3, 5, 7].map(each => leaderOf(set, keyOf(each), 0))).toEqual([keyOf(2), keyOf(4), keyOf(6), keyOf(2)]);
  });

  it('each validator leads exactly one of n successive views', () => {
    const set = equals(7);
    expect(new Set([4, 5, 6, 7, 8, 9, 10].map(view => leaderOf(set, keyOf(3), view))).size).toBe(7);
    expect(leaderOf(set, keyOf(7), 2 ** 32 - 1)).toBe(set[(2 ** 32 - 1) % 7]!.key);
  });
});

describe('timeouts', () => {
  it.each([
    [0, 1000],
    [1, 2000],
    [2, 4000],
    [3, 8000],
    [4, 8000],
    [33, 8000],
    [64, 8000],
    [1_000_000, 8000],
    [2 ** 32 - 1, 8000],
  ])('view %i times out after %i ms: a later view never has a shorter timeout (GoQuorum #1664)', (view, expected) => {
    expect(viewTimeout(PARAMS, view)).toBe(expected);
  });

  it('a block is due when a transaction waits and the minimum interval has passed, otherwise at the heartbeat', () => {
    expect(proposalDue(PARAMS, 1000, 5000)).toBe(5000);
    expect(proposalDue(PARAMS, 1000, 10)).toBe(1020);
    expect(proposalDue(PARAMS, 1000, null)).toBe(11_000);
  });

  it.each([
    ['at once with a backlog after a long round', 900, 899, 980],
    ['four intervals after the last block with a backlog', 930, 899, 1010],
    ['after the pause with a backlog after a short round', 990, 899, 1020],
    ['after the pause if the work is no older than the last block', 900, 900, 1020],
    ['after the pause if the last block is from the future', 1500, 899, 1020],
    ['at the heartbeat without work', 900, null, 11_000],
  ])('a leader builds %s', (_, time, work, due) => {
    expect(buildDue({ params: PARAMS, head: { header: { time } }, lastBlockAt: 1000, work })).toBe(due);
  });

  it('a leader makes no pause for a lone writer, unless genesis asks for a long one', () => {
    const state = { params: PARAMS, head: { header: { time: 990 } }, lastBlockAt: 1000, work: 1001, isWorkAlone: true };
    expect(buildDue(state)).toBe(1001);
    expect(buildDue({ ...state, params: { ...PARAMS, blockIntervalMinMs: 101 } })).toBe(1101);
  });

  it('a leader keeps a long pause, on which the budget for signatures counts', () => {
    const params = { ...PARAMS, blockIntervalMinMs: 101 };
    expect(buildDue({ params, head: { header: { time: 1 } }, lastBlockAt: 1000, work: 0 })).toBe(1101);
  });
});

describe('votes', () => {
  const vote = (view: number, block: number) => ({
    view,
    block: idOf(block),
    signed: Uint8Array.of(view, block),
    signature,
  });

  it('only the latest vote of a validator counts, and the first one in each view', () => {
    const one = withStatement(new Map(), keyOf(1), vote(3, 7));
    expect([vote(2, 7), vote(3, 7), vote(3, 8), vote(4, 8)].map(each => noveltyOf(one, keyOf(1), each))).toEqual([
      'older',
      'known',
      'conflict',
      'new',
    ]);
    expect(noveltyOf(one, keyOf(2), vote(0, 1))).toBe('new');
  });

  it('a quorum needs votes for one block in one view, and there is at most one', async () => {
    const entry = fc.tuple(fc.nat(2), fc.nat(1));
    await fc.assert(
      fc.property(fc.array(entry, { minLength: 4, maxLength: 10 }), entries => {
        const set = equals(entries.length);
        let votes = new Map();
        entries.forEach(([view, block], i) => {
          votes = new Map(withStatement(votes, keyOf(i + 1), vote(view, block)));
        });
        const counts = new Map<string, number>();
        for (const [view, block] of entries) {
          const key = `${view} ${idOf(block)}`;
          counts.set(key, (counts.get(key) ?? 0) + 1);
        }
        const quorum = byzantineQuorum(entries.length);
        const expected = [...counts].filter(([, count]) => count >= quorum).map(([key]) => key);
        const found = findQuorum(set, quorum, votes);
        expect(found === null ? [] : [`${found.view} ${found.block}`]).toEqual(expected);
        if (found === null) return;
        const signers = found.signers.map(each => each.signer);
        expect(signers).toEqual([...signers].sort(compareText));
      }),
    );
  });
});

describe('evidence', () => {
  const message = (type: 'proposal' | 'prepare' | 'commit', block: number, view = 2, height = 5): Message =>
    type === 'proposal'
      ? { type, height, view, block: idOf(block), justification: null }
      : { type, height, view, block: idOf(block) };
  const change = (prepared: Prepared | null): Message => ({
    type: 'round-change',
    height: 5,
    view: 2,
    prepared: prepared && { ...prepared, signatures: [] },
  });
  const statement = (each: Message) => ({ view: 2, signed: signed(CHAIN_ID, each), signature });
  const evidence = (phase: Phase, first: Message, second: Message) =>
    evidenceOf(keyOf(1), 5, phase, statement(first), statement(second));

  it.each(['proposal', 'prepare', 'commit'] as const)('two different %ss in one view are valid evidence', phase => {
    expect(verifyEvidence(TAGS, CHAIN_ID, evidence(phase, message(phase, 1), message(phase, 2)))).toBe(true);
  });

  it('two round changes to one view that name different blocks are valid evidence', () => {
    const named = { view: 1, block: idOf(1) };
    expect(verifyEvidence(TAGS, CHAIN_ID, evidence('round-change', change(null), change(named)))).toBe(true);
  });

  it.each([
    ['the same statement twice', 'prepare', message('prepare', 1), message('prepare', 1)],
    ['statements of two views', 'prepare', message('prepare', 1), message('prepare', 2, 3)],
    ['statements about two heights', 'prepare', message('prepare', 1), message('prepare', 2, 2, 6)],
    ['statements of two phases', 'prepare', message('prepare', 1), message('commit', 2)],
    ['statements of another phase than is named', 'commit', message('prepare', 1), message('prepare', 2)],
  ] as const)('%s are not valid evidence', (_, phase, first, second) => {
    expect(verifyEvidence(TAGS, CHAIN_ID, evidence(phase, first, second))).toBe(false);
  });

  it('statements of another chain, malformed statements and unknown phases are not valid evidence', () => {
    const found = evidence('prepare', message('prepare', 1), message('prepare', 2));
    expect(verifyEvidence(TAGS, 'other' as ChainId, found)).toBe(false);
    const garbage = { ...found, first: { signed: Uint8Array.of(1, 2, 3), signature } };
    expect(verifyEvidence(TAGS, CHAIN_ID, garbage)).toBe(false);
    expect(verifyEvidence(TAGS, CHAIN_ID, { ...found, phase: 'toString' })).toBe(false);
    expect(verifyEvidence(TAGS, CHAIN_ID, { ...found, view: 3 })).toBe(false);
  });
});

describe('the first height to vote at after the loss of the vote record', () => {
  const set = equals(4);
  const self = keyOf(1);
  const reports = (...each: (readonly [number, number, boolean?])[]): ReadonlyMap<NodeId, Report> =>
    new Map(
      each.map(([i, height, recorded = true]) => [keyOf(i), { height, votedUpTo: recorded ? height + 1 : null }]),
    );
  const lost = { validators: set, quorum: 3, self, isWaitOver: true, hasConsent: false, isNew: false };
  const founders = reports([2, 0, false], [3, 0, false], [4, 0, false]);
  const twoFounders = reports([2, 0, false], [3, 0, false]);

  it.each([
    ['a quorum without itself reports 7, 8, 9', 10, reports([2, 7], [3, 8], [4, 9]), 12],
    ['the same, but it does not know the validators of height 11 yet', 9, reports([2, 7], [3, 8], [4, 9]), null],
    ['its own ledger is ahead of all reports', 20, reports([2, 7], [3, 8], [4, 9]), 22],
    ['two of three answered', 20, reports([2, 7], [3, 8]), null],
    ['one of three lost its record too', 20, reports([2, 7], [3, 8], [4, 9, false]), null],
    ['all others say that they are at genesis', 0, founders, null],
    ['the same, and they have records', 0, reports([2, 0], [3, 0], [4, 0]), null],
    ['alone past genesis', 5, reports(), null],
  ] as const)('%s', (_, final, each, expected) => {
    expect(firstVoteHeight({ ...lost, final, reports: each })).toBe(expected);
  });

  it.each([
    ['all answered', 0, founders, false, 1],
    ['one absent, wait not over yet', 0, twoFounders, false, null],
    ['one absent', 0, twoFounders, true, 1],
    ['two absent', 0, reports([2, 0, false]), true, null],
    ['one reports a later height', 0, reports([2, 0, false], [3, 0, false], [4, 3, false]), true, null],
    ['the others have begun, and have no block yet', 0, reports([2, 0], [3, 0], [4, 0]), false, 1],
    ['the others continue without it', 8, reports([2, 7], [3, 7], [4, 7]), true, 10],
    ['the others need it', 7, reports([2, 7], [3, 7], [4, 0, false]), false, 8],
  ] as const)('a new key: %s', (_, final, each, isWaitOver, expected) => {
    expect(firstVoteHeight({ ...lost, isNew: true, final, reports: each, isWaitOver })).toBe(expected);
  });

  it.each([
    ['a single validator', [1], 1, 0, reports(), null, 1],
    ['a validator that is a quorum alone', [5, 1, 1], 5, 0, reports([2, 0], [3, 0, false]), null, 1],
    ['a node that is not a validator yet, next to a single validator', [0, 1], 1, 8, reports([2, 7]), 10, 9],
  ] as const)('%s, with a lost record and with a new key', (_, powers, quorum, final, each, ...expected) => {
    const validators = powers.flatMap((power, i) => (power > 0 ? [{ key: keyOf(i + 1), power }] : []));
    const input = { ...lost, validators, quorum, final, reports: each };
    expect([false, true].map(isNew => firstVoteHeight({ ...input, isNew }))).toEqual(expected);
  });

  it('one dishonest validator of seven can neither keep this one silent forever nor make it vote too early', () => {
    const honest = [2, 3, 4, 5, 6].map(i => [i, 100 + i] as const);
    const first = (lie: number, final: number) =>
      firstVoteHeight({ ...lost, validators: equals(7), quorum: 5, final, reports: reports(...honest, [7, lie]) });
    expect([first(1e12, 106), first(1e12, 107)]).toEqual([null, 106 + 3]);
    expect([first(0, 105), first(0, 106)]).toEqual([null, 105 + 3]);
  });
});

describe('the vote record', () => {
  it('decodes to what was written', () => {
    const certificate = { view: 4, block: idOf(9), signatures: [{ signer: keyOf(1), signature }] };
    const full = {
      ...emptyRecord(3, 8, certificate),
      view: 7,
      hasSentRoundChange: true,
      prepare: idOf(1),
      prepared: certificate,
      proposal: { block: idOf(1), justification: { roundChanges: [], prepares: [] } },
    };
    for (const record of [full, emptyRecord(1, 1, null)]) {
      const { key, value } = writeOf(record);
      expect(recordIn(new Map([[key, value!]]))).toEqual(record);
    }
    expect(recordIn(new Map())).toBeNull();
  });

  it('stops the start if it is damaged: a node that does not know its votes must not vote', () => {
    const { key, value } = writeOf(emptyRecord(1, 1, null));
    expect(() => recordIn(new Map([[key, value!.slice(0, -1)]]))).toThrow('own bytes');
  });
});

describe('messages', () => {
  const signers = fc
    .uniqueArray(fc.nat(140), { maxLength: 8 })
    .map(each =>
      each.sort((a, b) => a - b).map(i => ({ signer: keyOf(i + 1), signature: stubSign(keyOf(i), signature) })),
    );
  const height = fc.nat();
  const view = fc.nat(2 ** 32 - 1);
  const block = fc.nat(255).map(idOf);
  const certificate = fc.record({ view, block, signatures: signers });
  const prepared = fc.option(fc.record({ view, block }));
  const changes = fc.tuple(signers, prepared).map(([each, named]) => each.map(one => ({ ...one, prepared: named })));
  const justification = fc.option(fc.record({ roundChanges: changes, prepares: signers }));
  const messages: fc.Arbitrary<Message> = fc.oneof(
    fc.record({ type: fc.constant('proposal' as const), height, view, block, justification }),
    fc.record({ type: fc.constantFrom('prepare' as const, 'commit' as const), height, view, block }),
    fc.record({ type: fc.constant('round-change' as const), height, view, prepared: fc.option(certificate) }),
    fc.record({ type: fc.constant('decision' as const), height, view, block, signatures: signers }),
    fc.record({ type: fc.constant('status-request' as const), height, nonce: view, time: height }),
    fc.record({ type: fc.constant('status' as const), height, nonce: view, recorded: fc.boolean() }),
  );

  it('decode to what was encoded, and have only one encoding', async () => {
    await fc.assert(
      fc.property(messages, fc.nat(), fc.integer({ min: 1, max: 255 }), (each, at, flip) => {
        const bytes = encode(codec, each);
        expect(decode(codec, bytes)).toEqual({ ok: true, value: each });
        const damaged = bytes.slice();
        damaged[at % bytes.length]! ^= flip;
        const result = decode(codec, damaged);
        if (result.ok) expect(toHex(encode(codec, result.value))).toBe(toHex(damaged));
      }),
    );
  });

  it('sign different bytes whenever a signed field differs', async () => {
    await fc.assert(
      fc.property(messages, messages, (a, b) => {
        const strip = (each: Message) => {
          if (each.type === 'proposal') return { ...each, justification: null };
          if (each.type === 'round-change')
            return { ...each, prepared: each.prepared && { ...each.prepared, signatures: [] } };
          return each.type === 'decision' ? { ...each, signatures: [] } : each;
        };
        const same = toHex(encode(codec, strip(a))) === toHex(encode(codec, strip(b)));
        expect(toHex(signed(CHAIN_ID, a)) === toHex(signed(CHAIN_ID, b))).toBe(same);
        expect(toHex(signed('other' as ChainId, a))).not.toBe(toHex(signed(CHAIN_ID, a)));
      }),
    );
  });

  it('stay within the size limit with 128 validators, and list each attached signature as a claim', () => {
    const all = Array.from({ length: 128 }, (_, i) => ({ signer: keyOf(i + 1), signature }));
    const named = { view: 2 ** 32 - 2, block: idOf(1) };
    const largest: Message = {
      type: 'proposal',
      height: Number.MAX_SAFE_INTEGER,
      view: 2 ** 32 - 1,
      block: idOf(1),
      justification: { roundChanges: all.map(each => ({ ...each, prepared: named })), prepares: all },
    };
    expect(encode(codec, largest).length).toBeLessThan(MESSAGE_BYTES_MAX);
    const claims = claimsOf(CHAIN_ID, largest);
    expect(claims).toHaveLength(256);
    const prepare = signed(CHAIN_ID, { type: 'prepare', height: largest.height, ...named });
    expect(claims.filter(each => toHex(each.signed) === toHex(prepare))).toHaveLength(128);
  });
});
