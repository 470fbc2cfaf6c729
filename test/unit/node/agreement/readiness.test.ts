import { expect, it, vi } from 'vitest';
import { BYZANTINE_COMMIT, CRASH_ACK } from '../../../../ledger/types/certificate.ts';
import type { MemberId, NodeId } from '../../../../ledger/types/ids.ts';
import type { ValidatorSet } from '../../../../ledger/types/validator.ts';
import { logReadiness, type ReadinessInput, unreadyReasons } from '../../../../node/agreement/readiness.ts';

const [a, b, c, d, stranger] = ['a', 'b', 'c', 'd', 'e'] as NodeId[] as [NodeId, NodeId, NodeId, NodeId, NodeId];
const four = [a, b, c, d].map(key => ({ key, power: 1 }));
const named = (validators: ValidatorSet) =>
  validators.map(each => ({ ...each, name: `${each.key}1`, member: `org-${each.key}` as MemberId }));
const validator: ReadinessInput = {
  self: a,
  validators: four,
  registered: () => named(four),
  rule: BYZANTINE_COMMIT,
  voting: true,
  phase: 'waiting',
  forkReason: null,
  peers: [b, c],
  idleMs: 3_599_999,
  overdueMs: 59_999,
  missing: [],
  isDamaged: false,
  unwritable: null,
  isStale: false,
  writeWaitMs: 4_999,
  signerFault: null,
  reached: new Set(),
  abstaining: new Set(),
  known: () => new Set(),
};

const reasonsFor = (changes: Partial<ReadinessInput>): string =>
  unreadyReasons({ ...validator, ...changes })
    .map(({ code, message }) => `${code} ${message}`)
    .join('; ');

it.each<[string, Partial<ReadinessInput>, RegExp | null]>([
  ['ready: a validator that votes and is connected to a quorum', {}, null],
  [
    'not ready: a validator one short of a quorum',
    { peers: [b] },
    /^NO_QUORUM .* of power 2, itself included; a block needs 3; .*by itself when enough are back$/,
  ],
  [
    'not ready, with a hint for lost validators: without a quorum for an hour',
    { peers: [b], idleMs: 3_600_000 },
    /by itself when .*; .* for good, see "A lost quorum"/,
  ],
  ['not ready: a validator without peers', { peers: [] }, /of power 1.* needs 3; .*by itself when enough are back$/],
  ['two nodes of one validator count once', { peers: [b, b] }, /of power 2/],
  ['another node with the own key does not count', { peers: [a, b] }, /of power 2/],
  ['observers and unknown validators do not count', { peers: [b, null, null, stranger] }, /of power 2/],
  [
    'not ready: connected to a quorum, and a block is overdue by a minute',
    { overdueMs: 60_000 },
    /^NO_PROGRESS no block becomes final, though .* connected$/,
  ],
  [
    'names the silent validators while a block is overdue',
    { overdueMs: 60_000, missing: [b, d] },
    /arrives from b1 of org-b, d1 of org-d; ask/,
  ],
  [
    'not ready: a validator whose engine waits for the clocks',
    { voting: false, phase: 'starting' },
    /^CLOCK_UNCHECKED /,
  ],
  ['not ready: a validator that does not vote', { voting: false }, /^NOT_VOTING .* does not vote yet/],
  [
    'names the validators that report blocks and do not deliver them',
    { voting: false, awaited: [c] },
    /^AWAITING_BLOCKS .* waits for blocks that .*: c1 of org-c; ask/,
  ],
  [
    'not ready: a validator whose signer does not sign',
    { signerFault: 'connect ECONNREFUSED', voting: false },
    /^NO_SIGNER .* does not sign: connect ECONNREFUSED; this node continues by itself once the signer .* serves no other node$/,
  ],
  ['not ready: a node whose disk hangs', { writeWaitMs: 5_000 }, /^DISK_STALLED .* check the disk .* by itself/],
  ['names the missing quorum first for a validator that does not vote', { voting: false, peers: [b] }, /of power 2/],
  [
    'not ready: a validator that has lost blocks and kept its votes',
    { voting: false, votesFrom: 85 },
    /^FETCHING_BLOCKS .* fetches blocks .* votes is intact, .* at height 85; .*if no other node/,
  ],
  [
    'counts the own voting power towards the quorum',
    { validators: [{ key: a, power: 2 }, ...four.slice(1)], peers: [b] },
    /of power 3.* needs 4; .*by itself when enough are back$/,
  ],
  [
    'ready: own and connected power make a quorum',
    { validators: [{ key: a, power: 2 }, ...four.slice(1)], peers: [b, c] },
    null,
  ],
  [
    'not ready: half of the power under a crash-tolerant engine',
    { rule: CRASH_ACK, peers: [b] },
    /of power 2.* needs 3; .*by itself when enough are back$/,
  ],
  [
    'ready: more than half of the power under a crash-tolerant engine',
    { rule: CRASH_ACK, validators: four.slice(0, 3), peers: [b] },
    null,
  ],
  ['ready: the only validator', { validators: four.slice(0, 1), peers: [] }, null],
  [
    'not ready: the only validator, without the record of its votes',
    { validators: four.slice(0, 1), peers: [], voting: false, isRecoveryBlocked: true },
    /^VOTES_LOST .* no record of its votes .* --votes-lost/,
  ],
  [
    'not ready: without the record of its votes, and without a quorum',
    { peers: [], voting: false, isRecoveryBlocked: true },
    /^NO_QUORUM .*VOTES_LOST /s,
  ],
  [
    'not ready: without the record of its votes, and without blocks that another validator reports',
    { voting: false, isRecoveryBlocked: true, awaited: [c] },
    /^AWAITING_BLOCKS .*c1 of org-c.*VOTES_LOST /s,
  ],
  [
    'not ready: the quorum needs a validator that has lost its votes',
    { abstaining: new Set([c]) },
    /^NO_QUORUM .* lost the record of their votes: c1 of org-c;/,
  ],
  ['ready: the quorum does not need it', { peers: [b, c, four[3]!.key], abstaining: new Set([c]) }, null],
  [
    'not ready: an observer of validators that have lost their votes',
    { self: null, abstaining: new Set([b, c]) },
    /^NO_QUORUM .* b1 of org-b, c1 of org-c$/,
  ],
  ['ready: a validator outside the set, with a peer', { self: stranger, voting: false, peers: [b] }, null],
  [
    'not ready: a validator outside the set, without peers',
    { self: stranger, voting: false, peers: [] },
    /^NO_PEERS .* no other node/,
  ],
  ['ready: a miner with a peer', { rule: null, peers: [null] }, null],
  ['not ready: a miner without peers', { rule: null, peers: [] }, /no other node/],
  ['ready: the only miner', { rule: null, validators: four.slice(0, 1), peers: [] }, null],
  [
    'not ready: an engine that reports that it is stalled',
    { phase: 'stalled: alone for ever' },
    /^FORKED alone for ever$/,
  ],
  [
    'not ready: the network has forked away, with a quorum or without',
    { forkReason: 'of another succession', peers: [] },
    /^FORKED of another/,
  ],
  ['not ready: a full disk', { unwritable: { store: 'log', code: 'DISK_FULL' } }, /^DISK_FULL .* data\/log: free/],
  ['not ready: after a pause', { isStale: true }, /^PAUSED /],
  ['not ready: a store with damage', { isDamaged: true }, /^STORE_DAMAGED a database of this node is damaged/],
  [
    'names damage and a missing quorum together',
    { isDamaged: true, peers: [] },
    /^STORE_DAMAGED .*; NO_QUORUM .* of power 1/,
  ],
  ['ready: an observer with a peer', { self: null, voting: false, peers: [b] }, null],
  ['not ready: an observer whose peers reach no validator', { self: null, peers: [null] }, /^NO_QUORUM/],
  ['ready: an observer that reaches one through them', { self: null, peers: [null], reached: new Set([b]) }, null],
  ['not ready: an observer in a minority', { self: null, peers: [b], known: () => new Set([b, c, d]) }, /^NO_QUORUM/],
  ['not ready: an observer without peers', { self: null, voting: false, peers: [] }, /no other node/],
])('%s', (_what, changes, expected) => {
  const reason = reasonsFor(changes);
  if (expected === null) expect(reason).toBe('');
  else expect(reason).toMatch(expected);
});

it('names the validators that are not connected, at most five of them', () => {
  const many = [...'abcdefghij'].map(key => ({ key: key as NodeId, power: 1 }));
  const among = (validators: ValidatorSet, peers: readonly NodeId[]) =>
    reasonsFor({ validators, registered: () => named(validators), peers });
  expect(among(four, [c])).toMatch(/ these validators: b1 of org-b, d1 of org-d;/);
  expect(among(many, [c])).toMatch(
    / these validators: b1 of org-b, d1 of org-d, e1 .*, f1 .*, g1 of org-g and 3 more;/,
  );
});

it('logs each change of readiness once', () => {
  vi.useFakeTimers();
  try {
    let reason: string | null = null;
    const logged: unknown[] = [];
    const stop = logReadiness(() => (reason === null ? [] : [{ code: 'NO_PEERS', message: reason }]), {
      warn: (fields: object) => logged.push(fields),
      info: (_fields: object, message: string) => logged.push(message),
    });
    for (reason of [null, 'alone', 'alone', 'forgetful', null, null]) vi.advanceTimersByTime(10_000);
    stop();
    reason = 'stopped';
    vi.advanceTimersByTime(60_000);
    expect(logged).toEqual([{ reason: 'alone' }, { reason: 'forgetful' }, 'this node can do its part again']);
  } finally {
    vi.useRealTimers();
  }
});
