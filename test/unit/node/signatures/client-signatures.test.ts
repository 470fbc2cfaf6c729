/**
 * Verification of clients' signatures, under engines that tolerate Byzantine validators and under those that tolerate
 * only crashes.
 */

import { setImmediate } from 'node:timers/promises';
import { afterEach, beforeEach, describe, expect, it, onTestFinished, test, vi } from 'vitest';
import { publicKeyOf, sign, verifyEach } from '#crypto';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import type { Event } from '../../../../consensus/core.ts';
import { engines } from '../../../../consensus/registry.ts';
import { createAdmissionContext } from '../../../../ledger/admission.ts';
import { sourceOf } from '../../../../ledger/build.ts';
import { identify, transactionSigningBytes } from '../../../../ledger/crypto/ids.ts';
import { ENGINE_PARAMS_DEFAULT } from '../../../../ledger/genesis/genesis.ts';
import { MEMPOOL_LIMITS, type MempoolLimits } from '../../../../ledger/mempool/limits.ts';
import { createMempool } from '../../../../ledger/mempool/mempool.ts';
import { RULES_VERSION_MAX, SIGNATURES_COFACTORED } from '../../../../ledger/rules-version.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { type Bytes, EMPTY, utf8 } from '../../../../ledger/types/bytes.ts';
import { encode } from '../../../../ledger/types/codec.ts';
import { compactOf } from '../../../../ledger/types/compact-block.ts';
import type { ChainId, PublicKey, TransactionId } from '../../../../ledger/types/ids.ts';
import {
  encodeTransaction,
  type IdentifiedTransaction,
  SIGNATURES_MAX,
  transactionBody,
} from '../../../../ledger/types/transaction.ts';
import { createCompactBlocks } from '../../../../node/agreement/compact-blocks.ts';
import { createHeldBlocks } from '../../../../node/agreement/held-blocks.ts';
import { BATCH_SLICE } from '../../../../node/intake/batch.ts';
import { PEER_SIGNATURES_WAITING_MAX } from '../../../../node/intake/capacity.ts';
import { Intake } from '../../../../node/intake/intake.ts';
import { REBROADCAST_MS, startRebroadcast } from '../../../../node/intake/rebroadcast.ts';
import { transactionBatch } from '../../../../node/intake/transaction-batches.ts';
import { VERDICT_RETRY_MS } from '../../../../node/limits.ts';
import type { Log } from '../../../../node/log/log.ts';
import { createBuildBudget } from '../../../../node/proposer/build-budget.ts';
import { createMiner } from '../../../../node/proposer/miner.ts';
import {
  addClaims,
  canTrustMembers,
  verifyPooled,
  verifyTransactions,
} from '../../../../node/signatures/client-signatures.ts';
import {
  BATCHED_COST,
  CLIENT_WAIT_MS_MAX,
  createVerifier,
  type SignatureClaim,
  VERIFY_BACKLOG,
  VERIFY_SLICE,
} from '../../../../node/signatures/verifier.ts';
import { outcomeOf } from '../../../support/modules.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { signedWithTorsion } from '../../../support/torsion.ts';
import { waitUntil } from '../../../support/wait-until.ts';
import {
  alice,
  bob,
  clerk,
  createTestLedger,
  key,
  type Options,
  op,
  stranger,
  type TestAccount,
  transaction,
} from '../../ledger/fixtures.ts';
import { type PerformerPorts, performerOf } from '../agreement/performer.ts';
import { unpaced } from '../intake/unpaced.ts';

/** How many signatures of transactions a slice takes. */
const SLICE = VERIFY_SLICE / BATCHED_COST;

const CRASH = ['raft', 'paxos'];
const BYZANTINE = ['pbft', 'pos'];

const SECRETS = [1, 2, 3].map(seed => ({
  type: 'ed25519' as const,
  secret: new Uint8Array(32).fill(seed).fill(0, 0, 1),
}));
const secretOf = (holder: TestAccount) => SECRETS[[alice, bob, clerk].indexOf(holder)]!;

/** A payment with the signature of `signer`, which is valid only if that is the sender. */
function payment(sender: TestAccount, signer: TestAccount = sender, options: Options = {}): IdentifiedTransaction {
  const { body, id } = transaction(sender, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })], options);
  const signature = sign(secretOf(signer), transactionSigningBytes(body.chainId, id));
  return identify({ body, signatures: [{ key: sender.keys[0]!, signature }] });
}
const forgedPayment = (options: Options = {}) => payment(alice, clerk, options);
const batchOf = (...transactions: IdentifiedTransaction[]) =>
  encode(transactionBatch, transactions.map(encodeTransaction));
const idsOf = (transactions: readonly IdentifiedTransaction[]) => transactions.map(each => each.id);

/** How many transactions may wait for a block before clients are refused. */
const BACKLOG_MAX = 300;
const NOW = createTestLedger().start.header.time + 1_000;

const RULES = createTestLedger().rules;

function signatureClaims([only]: readonly IdentifiedTransaction[]) {
  const claims: SignatureClaim[] = [];
  addClaims(claims, RULES, only!, { rulesVersion: 1 });
  return claims;
}

/** Nodes of org0 and org1. */
const [NODE0, NODE1] = [key(200), key(201)] as const;

/** A validator at genesis, without a network. */
function node(
  engine: string,
  isLeader = false,
  limits: Partial<MempoolLimits> = {},
  pacer = unpaced(),
  version = RULES_VERSION_MAX,
) {
  const module = engines.get(engine)!;
  const { chain, rules, start } = createTestLedger(undefined, version);
  const pool = createMempool(rules, { ...MEMPOOL_LIMITS, senderBacklogMax: BACKLOG_MAX / 4, ...limits });
  const checked: PublicKey[] = [];
  const verifier = createVerifier({
    verifyEach(claims) {
      checked.push(...claims.map(({ key }) => key));
      return verifyEach(claims);
    },
  });
  const broadcasts: Bytes[] = [];
  const repeated: TransactionId[] = [];
  const real = new Intake({
    outcomeOf,
    rules,
    pool,
    verifier,
    pacer,
    scheduler: testScheduler(),
    now: () => NOW,
    admissionContext: () => createAdmissionContext(chain.final, NOW),
    arrived() {},
    trustsMembers: canTrustMembers(module.spec.certificate),
    isLeader: () => isLeader,
    repeated: id => repeated.push(id),
    backlogMax: () => BACKLOG_MAX,
    isSyncing: () => false,
    finalReceipt: () => null,
    blockTimeRange: () => ({ from: 0, until: NOW }),
    broadcast: bytes => broadcasts.push(bytes),
    rejected() {},
  });
  const intake = {
    peerSignatures: real.peerSignatures,
    submit: real.submit.bind(real),
    check: real.check.bind(real),
    takeBatch: (batch: Bytes, from = NODE0) => real.takeBatch(batch, from),
  };
  const held = createHeldBlocks();
  const compacts = createCompactBlocks(
    pool,
    leaf => intake.peerSignatures.find(leaf),
    held.isWanted,
    chain.rules.limits,
  );
  const posted: Event<unknown>[] = [];
  let stopped = false;
  function stop(): void {
    stopped = true;
  }
  // A block without a verdict is tried again until the node stops.
  onTestFinished(stop);
  const warnings: unknown[] = [];
  const ports: PerformerPorts = {
    module,
    chain,
    pool,
    held,
    verifier,
    compacts,
    miner: createMiner(),
    params: ENGINE_PARAMS_DEFAULT,
    budget: createBuildBudget({ params: { viewTimeoutMs: 1_000 }, roundTripMs: () => 0, measureLag: async () => 0 }),
    signer: { self: key(100) },
    now: () => NOW,
    post: event => posted.push(event),
    intake,
    executed() {},
    cache: { reads: 0 },
    isStopped: () => stopped,
    log: { warn: (fields: object) => warnings.push(fields) } as unknown as Log,
    fatal: error => expect.fail(String(error)),
  };
  const performer = performerOf(ports);
  const build = (job: string) => performer.perform({ type: 'build', job, parent: start.id, seal: EMPTY, work: null });
  /** Waits until the block is built, and returns its transactions. */
  async function built(): Promise<readonly TransactionId[] | null> {
    await waitUntil(() => posted.length > 0);
    const event = posted[0]!;
    if (event.type !== 'built' || event.block === null) return null;
    return idsOf(held.get(event.block.id)!.transactions);
  }
  /** Validates a proposed block, as the engine requests it. */
  async function verdictOn(block: IdentifiedBlock): Promise<boolean> {
    held.keep(block);
    performer.perform({ type: 'validate', block: block.id });
    await waitUntil(() => posted.length > 0);
    return posted[0]!.type === 'validated' && posted[0]!.next !== null;
  }
  const scene = {
    repeated,
    chain,
    pool,
    held,
    compacts,
    verifier,
    intake,
    performer,
    posted,
    warnings,
    spread: broadcasts,
    build,
    built,
    verdictOn,
  };
  return {
    ...scene,
    checked,
    checks: () => checked.length,
    stop,
  };
}

/** A leader's block with these transactions, whoever signed them. */
function proposal(...transactions: IdentifiedTransaction[]): IdentifiedBlock {
  const { chain, start } = createTestLedger();
  return chain.build(sourceOf(transactions), { parent: start.id, time: NOW, proposer: key(101), seal: EMPTY })!.block;
}

// With a clock that stands still, a block is built and validated in one slice, however slow the machine is.
beforeEach(() => void vi.spyOn(performance, 'now').mockReturnValue(0));
afterEach(() => void vi.restoreAllMocks());

test('members trust each other only under engines that tolerate only crashes', () => {
  const vouching = [...engines.values()].filter(({ spec }) => canTrustMembers(spec.certificate));
  expect(vouching.map(({ spec }) => spec.name).sort()).toEqual([...CRASH].sort());
});

test('a transaction is valid only if all its signatures are', async () => {
  const { body, id } = payment(alice);
  const [first, second] = [alice, bob].sort((a, b) => (a.keys[0]! < b.keys[0]! ? -1 : 1)) as [TestAccount, TestAccount];
  const signature = (holder: TestAccount, signer: TestAccount) => ({
    key: holder.keys[0]!,
    signature: sign(secretOf(signer), transactionSigningBytes(body.chainId, id)),
  });
  const signedBy = (one: TestAccount, other: TestAccount) =>
    identify({ body, signatures: [signature(first, one), signature(second, other)] });
  const transactions = [signedBy(first, second), signedBy(first, clerk), signedBy(clerk, second)];
  expect(
    await verifyTransactions(createVerifier(), RULES, transactions, {
      priority: 'client',
      rulesVersion: RULES_VERSION_MAX,
    }),
  ).toEqual([true, false, false]);
});

describe('a node that stops', () => {
  beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout'] }));
  afterEach(() => void vi.useRealTimers());

  it('stops retrying to validate a block whose signatures are not verified', async () => {
    const { held, verifier, performer, stop } = node('pbft');
    const verifyCalls = vi.spyOn(verifier, 'verify');
    const block = proposal(payment(alice));
    held.keep(block);
    verifier.stop();
    performer.perform({ type: 'validate', block: block.id });
    await vi.advanceTimersByTimeAsync(VERDICT_RETRY_MS);
    expect(verifyCalls).toHaveBeenCalledTimes(2);
    stop();
    await vi.advanceTimersByTimeAsync(10 * VERDICT_RETRY_MS);
    expect(verifyCalls).toHaveBeenCalledTimes(2);
  });

  it('does not execute another block', async () => {
    const { chain, held, verifier, performer, posted, stop } = node('pbft');
    const verifyCalls = vi.spyOn(verifier, 'verify');
    const block = proposal(payment(alice));
    held.keep(block);
    performer.perform({ type: 'validate', block: block.id });
    stop();
    expect(await verifyCalls.mock.results[0]!.value).toEqual([true]);
    await setImmediate();
    expect([chain.candidate(block.id), posted]).toEqual([null, []]);
  });
});

describe('a transaction that is recorded while its signatures are verified', () => {
  it.each(['a client', 'a peer'])('is not admitted from %s', async source => {
    const { chain, intake, pool } = node('pbft');
    const each = payment(alice);
    const answer = source === 'a client' ? intake.submit([encodeTransaction(each)]) : intake.takeBatch(batchOf(each));
    const request = { parent: chain.head.id, time: NOW, proposer: key(101), seal: EMPTY };
    const { block } = chain.build(sourceOf([each]), request)!;
    chain.adopt(block.id, block.header.height);
    const refused = [{ type: 'refused', fault: { code: 'PRUNED' } }];
    expect([await answer]).toMatchObject([source === 'a client' ? refused : 'accept']);
    expect(pool.has(each.id)).toBe(false);
  });
});

describe('a client', () => {
  it.each([...CRASH, ...BYZANTINE, 'pow'])('with an invalid signature is refused under %s', async engine => {
    const { intake, pool, checks } = node(engine);
    const [sound, forged] = [payment(alice), forgedPayment()];
    const answers = await intake.submit([sound, forged].map(encodeTransaction));
    expect(answers).toMatchObject([
      { type: 'admitted', id: sound.id },
      { type: 'refused', fault: { code: 'BAD_SIGNATURE' } },
    ]);
    expect([pool.hasVerified(sound), pool.has(forged.id), checks()]).toEqual([true, false, 2]);
  });

  it.each(CRASH)('is neither trusted nor refused because of an unverified copy in the pool under %s', async engine => {
    const { intake, pool, spread: broadcasts } = node(engine);
    const [sound, forged] = [payment(alice, alice, { salt: 9_000_001 }), forgedPayment({ salt: 9_000_001 })];
    expect(sound.id).toBe(forged.id);
    await intake.takeBatch(batchOf(forged));
    const [refused] = await intake.submit([encodeTransaction(forged)]);
    expect(refused).toMatchObject({ type: 'refused', fault: { code: 'BAD_SIGNATURE' } });
    const [admitted] = await intake.submit([encodeTransaction(sound)]);
    expect(admitted).toEqual({ type: 'admitted', id: sound.id });
    expect([pool.get(sound.id), pool.hasVerified(sound), pool.transactions]).toEqual([sound, true, 1]);
    expect(broadcasts).toEqual([encodeTransaction(sound)]);
  });
});

describe('a batch from another node', () => {
  it.each(CRASH)('enters the pool unverified under %s, and is relayed', async engine => {
    const { intake, pool, checks } = node(engine);
    const all = [payment(alice), forgedPayment()];
    expect(await intake.takeBatch(batchOf(...all))).toBe('accept');
    expect(await intake.takeBatch(batchOf(...all))).toBe('accept');
    expect(all.map(each => [pool.has(each.id), pool.hasVerified(each)])).toEqual(all.map(() => [true, false]));
    expect(checks()).toBe(0);
  });

  it.each(CRASH)('with valid signatures replaces transactions with invalid ones under %s', async engine => {
    const { intake, pool, checks, build, built } = node(engine);
    const [sound, forged] = [payment(alice, alice, { salt: 9_000_002 }), forgedPayment({ salt: 9_000_002 })];
    expect(sound.id).toBe(forged.id);
    expect(await intake.takeBatch(batchOf(forged))).toBe('accept');
    expect(await intake.takeBatch(batchOf(sound))).toBe('accept');
    expect([pool.get(sound.id), pool.hasVerified(sound), checks()]).toEqual([sound, true, 1]);
    expect(await intake.takeBatch(batchOf(forged))).toBe('ignore');
    expect(checks()).toBe(1);
    build('1/1');
    expect(await built()).toEqual([sound.id]);
  });

  it.each(CRASH)('with other invalid or foreign signatures replaces nothing under %s', async engine => {
    const { intake, pool } = node(engine);
    const sound = payment(alice, alice, { salt: 9_000_003 });
    const forged = forgedPayment({ salt: 9_000_003 });
    const signature = sign(secretOf(clerk), transactionSigningBytes(sound.body.chainId, sound.id));
    const foreign = identify({ body: sound.body, signatures: [{ key: clerk.keys[0]!, signature }] });
    await intake.takeBatch(batchOf(sound));
    expect(await intake.takeBatch(batchOf(forged))).toBe('ignore');
    expect(await intake.takeBatch(batchOf(foreign))).toBe('ignore');
    expect(pool.get(sound.id)).toEqual(sound);
  });

  it.each(CRASH)('is verified at once by the leader under %s, and not held against the peer', async engine => {
    const { intake, pool, build, posted, checks } = node(engine, true);
    const [sound, forged] = [payment(alice), forgedPayment()];
    expect(await intake.takeBatch(batchOf(sound, forged))).toBe('ignore');
    expect([pool.hasVerified(sound), pool.has(forged.id), checks()]).toEqual([true, false, 2]);
    build('1/1');
    expect(posted).toMatchObject([{ type: 'built', job: '1/1' }]);
  });

  it.each([...BYZANTINE, 'pow'])('is verified before it enters the pool under %s', async engine => {
    const { intake, pool, checks } = node(engine);
    const [sound, forged] = [payment(alice), forgedPayment()];
    expect(await intake.takeBatch(batchOf(sound, forged))).toBe('reject');
    expect([pool.hasVerified(sound), pool.has(forged.id), checks()]).toEqual([true, false, 2]);
  });

  it('is rejected if it, or one transaction in it, does not decode', async () => {
    const { intake, pool } = node('pbft');
    const unreadable = encode(transactionBatch, [encodeTransaction(payment(alice)), Uint8Array.of(1)]);
    expect([await intake.takeBatch(EMPTY), await intake.takeBatch(unreadable)]).toEqual(['reject', 'reject']);
    expect(pool.transactions).toBe(0);
  });

  it('is ignored undecoded while the pool is full or too many signatures wait, and ignored when the verifier has stopped', async () => {
    const { intake, pool, verifier } = node('pbft');
    const isFull = vi.spyOn(pool, 'isFull').mockReturnValue(true);
    expect(await intake.takeBatch(EMPTY)).toBe('ignore');
    isFull.mockRestore();
    const waiting = signatureClaims([payment(alice)]);
    const many = Array(PEER_SIGNATURES_WAITING_MAX + SLICE + 1).fill(waiting[0]);
    const all = verifier.verify(many, 'peer', 'org0');
    expect(await intake.takeBatch(EMPTY)).toBe('ignore');
    verifier.stop();
    expect([await all, await intake.takeBatch(batchOf(payment(alice)))]).toEqual([null, 'ignore']);
  });
});

test('tells an author of another client where the encoding is wrong, and what has to be signed', async () => {
  const { intake } = node('pbft');
  const forged = forgedPayment();
  const { id, body } = forged;
  const cut = encode(transactionBody, body);
  const [operation] = body.operations;
  const odd = transaction(alice, [{ ...operation!, payload: operation!.payload.subarray(0, 4) }]);
  const signedBytes = toBase64(transactionSigningBytes(body.chainId, id));
  expect(await intake.submit([cut, encodeTransaction(odd), encodeTransaction(forged)])).toMatchObject([
    { fault: { code: 'MALFORMED_TRANSACTION', message: expect.stringContaining(`end, after ${cut.length} bytes`) } },
    { fault: { code: 'MALFORMED_PAYLOAD', message: expect.stringMatching(/tokens\.transfer: .* after 4 bytes/) } },
    { fault: { code: 'BAD_SIGNATURE', data: { id, signedBytes } } },
  ]);
});

test('check returns what is wrong with a transaction, and does not admit it', async () => {
  const { intake, pool, verifier } = node('pbft');
  const codeOf = async (bytes: Bytes) => {
    const checked = await intake.check(bytes);
    return checked.ok ? 'ok' : checked.error.code;
  };
  const foreign = payment(alice, alice, { chainId: 'other' as ChainId });
  const all = [EMPTY, ...[foreign, forgedPayment(), payment(alice)].map(encodeTransaction)];
  expect(await Promise.all(all.map(codeOf))).toEqual(['MALFORMED_TRANSACTION', 'WRONG_CHAIN', 'BAD_SIGNATURE', 'ok']);
  expect(pool.transactions).toBe(0);
  verifier.stop();
  expect(await codeOf(encodeTransaction(payment(alice)))).toBe('BUSY');
});

describe('a proposal', () => {
  it.each(CRASH)('is executed under %s without verifying clients’ signatures', async engine => {
    const { verdictOn, checks } = node(engine);
    expect(await verdictOn(proposal(payment(alice), payment(clerk)))).toBe(true);
    expect(checks()).toBe(0);
  });

  it.each([...BYZANTINE, 'pow'])('is refused under %s if a client’s signature is invalid', async engine => {
    const { verdictOn, warnings } = node(engine);
    expect(await verdictOn(proposal(payment(alice), forgedPayment()))).toBe(false);
    expect(warnings).toMatchObject([{ code: 'BAD_SIGNATURE' }]);
  });

  it.each(CRASH)('that does not execute is refused under %s, too', async engine => {
    const { verdictOn } = node(engine);
    const { id, header } = proposal(payment(alice));
    expect(await verdictOn({ id, header, transactions: [payment(clerk)] })).toBe(false);
  });

  const long = (first: IdentifiedTransaction) =>
    proposal(first, ...Array.from({ length: 2 * VERIFY_BACKLOG }, (_, i) => payment(i % 2 ? alice : clerk)));

  it('of an earlier view does not delay a later one', async () => {
    const { performer, held, verdictOn, checked } = node('pbft');
    const [earlier, later] = [long(payment(alice)), proposal(payment(bob))];
    held.keep(earlier);
    performer.perform({ type: 'validate', block: earlier.id });
    expect(await verdictOn(later)).toBe(true);
    // Only the slice that had started is finished first.
    expect(checked.indexOf(bob.keys[0]!)).toBeLessThanOrEqual(SLICE);
  });

  it('that fills the queue does not keep a later one out', async () => {
    const { performer, held, verifier, verdictOn } = node('pbft');
    const slowKey = publicKeyOf({ ...secretOf(alice), type: 'secp256k1' });
    const slow = payment(alice);
    const signatures = Array(SIGNATURES_MAX).fill({ key: slowKey, signature: new Uint8Array(64) });
    const { id, header } = proposal(slow);
    held.keep({ id, header, transactions: Array(500).fill({ ...slow, signatures }) });
    performer.perform({ type: 'validate', block: id });
    const before = verifier.waiting('proposal');
    const verdict = verdictOn(proposal(payment(bob)));
    expect(verifier.waiting('proposal')).toBe(before + 1);
    expect(await verdict).toBe(true);
    verifier.stop();
  });

  it('is not verified further once its height is decided', async () => {
    const { chain, performer, held, verifier, checks } = node('pbft');
    const [one, other] = [long(payment(alice)), proposal(payment(bob))];
    held.keep(one);
    performer.perform({ type: 'validate', block: one.id });
    await setImmediate();
    expect(chain.validate(other).ok).toBe(true);
    chain.adopt(other.id, 1);
    held.prune(1);
    await waitUntil(() => verifier.waiting() === 0);
    expect(checks()).toBeLessThanOrEqual(2 * SLICE);
  });
});

test('a sender that floods the pool is refused before its signatures are verified, and all others are admitted', async () => {
  const { intake, checks } = node('pbft');
  const flood = Array.from({ length: BACKLOG_MAX + 1 }, () => payment(alice));
  expect(await intake.takeBatch(batchOf(...flood))).toBe('accept');
  const before = checks();
  const both = await intake.submit([payment(alice), payment(clerk)].map(encodeTransaction));
  expect(both).toMatchObject([
    { type: 'refused', fault: { code: 'BUSY', data: { bottleneck: 'blocks' } } },
    { type: 'admitted' },
  ]);
  expect(checks()).toBe(before + 1);
});

test('a client that floods the node with invalid signatures neither locks out nor delays other clients', async () => {
  const { intake, checks } = node('pbft');
  const forged = Array.from({ length: 2 * BACKLOG_MAX }, () => encodeTransaction(forgedPayment()));
  const flood = intake.submit(forged, 'hostile');
  expect(await intake.submit(forged.slice(0, 1), 'hostile')).toMatchObject([
    { fault: { code: 'BUSY', data: { bottleneck: 'signatures' } } },
  ]);
  const both = await intake.submit([payment(clerk), payment(bob)].map(encodeTransaction), 'honest');
  expect(both).toMatchObject([{ type: 'admitted' }, { type: 'admitted' }]);
  expect(checks()).toBeLessThan(BACKLOG_MAX);
  // Its share of a batch is admitted: half of the limit, less the two transactions that are waiting for a block.
  const many = Array.from({ length: BACKLOG_MAX }, () => encodeTransaction(payment(clerk)));
  const answers = await intake.submit(many, 'honest');
  expect(answers.filter(each => each.type === 'admitted')).toHaveLength(BACKLOG_MAX / 2 - 1);
  expect(await flood).toMatchObject(forged.map(() => ({ fault: { code: 'BAD_SIGNATURE' } })));
});

test('a client whose signatures have waited too long is told to retry, and not that they are invalid', async () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0);
  onTestFinished(() => clock.mockRestore());
  const { intake, pool } = node('pbft');
  const payments = Array.from({ length: SLICE + 20 }, (_, i) =>
    encodeTransaction(payment([alice, bob, clerk][i % 3]!)),
  );
  const [submitted, checked] = [intake.submit(payments), intake.check(payments[0]!)];
  clock.mockReturnValue(CLIENT_WAIT_MS_MAX);
  const answers = (await submitted).map(each => (each.type === 'refused' ? each.fault.code : each.type));
  expect([...new Set(answers)]).toEqual(['admitted', 'BUSY']);
  expect(pool.transactions).toBe(answers.indexOf('BUSY'));
  expect(await checked).toMatchObject({ error: { code: 'BUSY' } });
});

describe('a member that floods a node with signatures', () => {
  it('gets no signatures verified for transactions that do not fit into the pool', async () => {
    const { intake, pool, checks } = node('pbft', false, { senderTransactionsMax: 16 });
    const never = 'e'.repeat(64) as TransactionId;
    const orphans = Array.from({ length: 3 }, () => payment(alice, alice, { after: never }));
    const [first, second, third] = orphans as [IdentifiedTransaction, IdentifiedTransaction, IdentifiedTransaction];
    await intake.takeBatch(batchOf(first, second));
    expect([pool.transactions, checks()]).toEqual([2, 2]);
    for (let i = 0; i < 3; i++) expect(await intake.takeBatch(batchOf(...orphans))).toBe('ignore');
    expect(await intake.submit([encodeTransaction(third)])).toMatchObject([{ fault: { code: 'SENDER_FULL' } }]);
    expect(checks()).toBe(2);
  });

  it('neither locks out nor delays other members and clients', async () => {
    const { intake, verifier, checks } = node('pbft');
    const [claim] = signatureClaims([payment(bob)]);
    const flood = verifier.verify(Array(2 * PEER_SIGNATURES_WAITING_MAX).fill(claim), 'peer', 'org1');
    expect(await intake.takeBatch(batchOf(payment(bob)), NODE1)).toBe('ignore');
    expect(await intake.takeBatch(batchOf(payment(alice)), NODE0)).toBe('accept');
    expect(await intake.submit([encodeTransaction(payment(clerk))])).toMatchObject([{ type: 'admitted' }]);
    expect(checks()).toBeLessThan(10 * SLICE);
    verifier.stop();
    expect(await flood).toBeNull();
  });
});

test('a long batch is decoded in slices, between which other work runs', async () => {
  const { intake, pool } = node('pbft');
  const lookups = vi.spyOn(pool, 'get');
  // Each transaction takes a twentieth of a millisecond.
  vi.mocked(performance.now).mockImplementation(() => lookups.mock.calls.length / 20);
  const pay = op(transfer, { token: 'QRT', to: bob.address, amount: 1n });
  const useless = Array.from({ length: 4 * BATCH_SLICE }, () => transaction(stranger, [pay]));
  const batch = intake.takeBatch(batchOf(...useless));
  for (let slices = 1; slices <= 4; slices++) {
    expect(lookups).toHaveBeenCalledTimes(slices * BATCH_SLICE);
    await setImmediate();
  }
  expect(await batch).toBe('ignore');
});

test('a short batch lets other work run too, if its senders have to be read from a slow disk', async () => {
  const { intake, pool } = node('pbft');
  const lookups = vi.spyOn(pool, 'capacityRefusal');
  vi.mocked(performance.now).mockImplementation(() => 4 * lookups.mock.calls.length);
  const batch = intake.takeBatch(batchOf(...Array.from({ length: 40 }, () => payment(clerk))));
  expect(lookups).toHaveBeenCalledTimes(16);
  expect(await batch).toBe('accept');
});

describe('a validator that is behind with verifying transactions of other nodes', () => {
  const many = (count: number) => Array.from({ length: count }, (_, i) => payment(i % 2 ? alice : clerk));

  it('finds the transactions that a proposal names, and verifies them first and only once', async () => {
    const { intake, pool, compacts, verdictOn, checks } = node('pbft');
    const verified = vi.spyOn(intake.peerSignatures, 'markVerified');
    const waiting = many(2 * SLICE);
    const batch = intake.takeBatch(batchOf(...waiting));
    const named = waiting.slice(-2);
    const block = compacts.offer(compactOf(proposal(...named)), key(101));
    expect(block).toMatchObject({ transactions: idsOf(named).map(id => ({ id })) });
    expect(await verdictOn(block as IdentifiedBlock)).toBe(true);
    expect(verified).toHaveBeenCalledWith(named);
    expect(await batch).toBe('accept');
    expect(waiting.every(pool.hasVerified)).toBe(true);
    expect(checks()).toBe(waiting.length);
    expect(intake.peerSignatures.find(waiting[0]!.id + waiting[0]!.signaturesHash)).toBeNull();
  });

  it('relays a batch of which a part was verified for a block that has become final', async () => {
    const { chain, intake, pool, compacts, verdictOn, checks } = node('pbft');
    const waiting = many(2 * SLICE);
    const batch = intake.takeBatch(batchOf(...waiting));
    const block = compacts.offer(compactOf(proposal(...waiting.slice(-2))), key(101)) as IdentifiedBlock;
    expect(await verdictOn(block)).toBe(true);
    chain.adopt(block.id, 1);
    pool.onBlockFinal(NOW, createAdmissionContext(chain.final, NOW), idsOf(block.transactions));
    expect(await batch).toBe('accept');
    expect([checks(), pool.transactions]).toEqual([waiting.length, waiting.length - 2]);
  });

  it('finds a transaction that was also sent with invalid signatures', async () => {
    const { intake, compacts } = node('pbft');
    const [before, sound] = [many(SLICE), payment(alice)];
    const forged = identify({
      body: sound.body,
      signatures: sound.signatures.map(each => ({ ...each, signature: new Uint8Array(64).fill(1) })),
    });
    const batches = [[...before, forged], [sound], [forged]].map(each => intake.takeBatch(batchOf(...each)));
    expect(compacts.offer(compactOf(proposal(sound)), key(101))).toMatchObject({ transactions: [sound] });
    expect(await Promise.all(batches)).toEqual(['reject', 'accept', expect.anything()]);
  });

  it('admits less from clients until it has caught up, but always their share', async () => {
    const { intake, pool, verifier } = node('pbft');
    const context = createAdmissionContext(createTestLedger().chain.final, NOW);
    for (const each of [...many(BACKLOG_MAX / 2), payment(bob)]) expect(pool.admit(NOW, context, each).ok).toBe(true);
    const [claim] = signatureClaims([payment(bob)]);
    const backlog = verifier.verify(Array(2 * BACKLOG_MAX).fill(claim), 'peer', 'org1');
    const offer = (sender: TestAccount) => intake.submit([encodeTransaction(payment(sender))]);
    expect(await offer(alice)).toMatchObject([{ type: 'refused', fault: { code: 'BUSY' } }]);
    expect(await offer(bob)).toMatchObject([{ type: 'admitted' }]);
    await backlog;
    expect(await offer(alice)).toMatchObject([{ type: 'admitted' }]);
  });

  it('does not trust a transaction before it is verified', async () => {
    const { intake, pool, compacts, verdictOn, warnings } = node('pbft');
    const forged = forgedPayment();
    const batch = intake.takeBatch(batchOf(...many(SLICE), forged));
    const block = compacts.offer(compactOf(proposal(forged)), key(101)) as IdentifiedBlock;
    expect(block.transactions).toEqual([forged]);
    expect(await verdictOn(block)).toBe(false);
    expect(warnings).toMatchObject([{ code: 'BAD_SIGNATURE' }]);
    expect(await batch).toBe('reject');
    expect([pool.has(forged.id), intake.peerSignatures.find(forged.id + forged.signaturesHash)]).toEqual([false, null]);
  });

  it('neither verifies nor admits transactions that were recorded meanwhile', async () => {
    const { chain, intake, pool, checks } = node('pbft');
    const waiting = many(2 * SLICE);
    const batch = intake.takeBatch(batchOf(...waiting));
    const request = { parent: chain.final.id, time: NOW, proposer: key(101), seal: EMPTY };
    const { block } = chain.build(sourceOf(waiting.slice(SLICE)), request)!;
    chain.adopt(block.id, 1);
    expect(await batch).toBe('ignore');
    expect(checks()).toBe(SLICE);
    expect(pool.transactions).toBe(SLICE);
  });
});

describe('a block of this node’s own under raft', () => {
  it('omits transactions with invalid signatures that another node relayed, and those that depend on them', async () => {
    const { intake, pool, build, built, posted, warnings, checks } = node('raft');
    const forged = forgedPayment();
    const [sound, dependent] = [payment(clerk), payment(clerk, clerk, { after: forged.id })];
    await intake.takeBatch(batchOf(forged, sound, dependent));
    build('1/1');
    expect(posted).toEqual([]);
    expect(await built()).toEqual([sound.id]);
    expect(idsOf([forged, sound, dependent]).map(pool.has)).toEqual([false, true, true]);
    expect(warnings).toEqual([{ transactions: [forged.id] }]);
    // Each signature is verified only once, whatever becomes of the block.
    expect(checks()).toBe(3);
    posted.length = 0;
    build('1/2');
    expect(await built()).toEqual([sound.id]);
    expect(checks()).toBe(3);
  });

  it('is ready at once if its transactions were verified when they arrived', async () => {
    const { intake, build, posted, checks } = node('raft');
    await intake.submit([payment(alice), payment(clerk)].map(encodeTransaction));
    build('1/1');
    expect(posted).toMatchObject([{ type: 'built', job: '1/1' }]);
    expect(checks()).toBe(2);
  });

  it('is verified in slices, so that a vote does not wait for it', async () => {
    const { intake, verifier, build, built, posted, checks } = node('raft');
    const all = Array.from({ length: 2 * SLICE }, (_, i) => payment(i % 2 ? alice : clerk));
    await intake.takeBatch(batchOf(...all));
    build('1/1');
    expect(checks()).toBe(SLICE);
    const message = utf8('ack');
    const vote = { key: alice.keys[0]!, message, signature: sign(secretOf(alice), message) };
    expect(await verifier.verify([vote], 'vote')).toEqual([true]);
    expect(posted).toEqual([]);
    expect((await built())?.length).toBe(all.length);
  });

  it('is built once per job, and not reported after the job was cancelled', async () => {
    const { intake, performer, build, built, posted, checks } = node('raft');
    await intake.takeBatch(batchOf(payment(alice)));
    build('1/1');
    performer.perform({ type: 'cancel', job: '1/1' });
    build('1/2');
    build('1/2');
    expect(await built()).toHaveLength(1);
    expect(posted).toMatchObject([{ type: 'built', job: '1/2' }]);
    expect(checks()).toBeLessThanOrEqual(2);
  });

  it('is not built while nothing can be verified', async () => {
    const { intake, verifier, build, posted } = node('raft');
    await intake.takeBatch(batchOf(payment(alice)));
    verifier.stop();
    build('1/1');
    await waitUntil(() => posted.length > 0);
    expect(posted).toEqual([{ type: 'built', job: '1/1', block: null }]);
  });
});

it('transactions enter the pool as the line takes them, and those that it does not take are refused', async () => {
  const grants = [1, 1, 0];
  const waitForCapacity = async () => grants.shift()!;
  const { intake, pool, spread } = node('pbft', false, {}, { ...unpaced(), fitting: () => 0, waitForCapacity });
  const transactions = [payment(alice), forgedPayment(), payment(clerk), payment(bob)];
  const answers = await intake.submit(transactions.map(encodeTransaction));
  const codes = answers.map(each => (each.type === 'refused' ? each.fault.code : each.type));
  expect(codes).toEqual(['admitted', 'BAD_SIGNATURE', 'admitted', 'BUSY']);
  expect([pool.transactions, spread]).toEqual([2, [transactions[0]!, transactions[2]!].map(encodeTransaction)]);
});

it('nothing is verified that an overloaded line has no capacity for', async () => {
  const { intake, checked } = node('pbft', false, {}, { ...unpaced(), capacity: () => 1 });
  const answers = await intake.submit([payment(alice), payment(clerk)].map(encodeTransaction));
  expect([answers, checked.length]).toMatchObject([
    [{ type: 'admitted' }, { fault: { code: 'BUSY', data: { bottleneck: 'line' } } }],
    1,
  ]);
});

it('a waiting transaction with an invalid signature is dropped instead of being broadcast again', async () => {
  vi.useFakeTimers({ toFake: ['setInterval', 'clearInterval'] });
  onTestFinished(() => void vi.useRealTimers());
  const { intake, pool, verifier, chain } = node('raft');
  const [sound, forged] = [payment(clerk), forgedPayment()];
  await intake.takeBatch(batchOf(sound, forged));
  const published: Bytes[] = [];
  const rebroadcast = startRebroadcast(pool, {
    pacer: unpaced(),
    now: () => NOW + REBROADCAST_MS,
    connectionAges: () => [],
    leaderConnectionAge: () => null,
    verify: each => verifyPooled(pool, verifier, chain, each, 'peer'),
    publish: batch => published.push(batch),
    fatal: error => expect.fail(String(error)),
  });
  onTestFinished(rebroadcast.stop);
  await vi.advanceTimersByTimeAsync(2 * REBROADCAST_MS);
  expect(published).toEqual([batchOf(sound)]);
  expect([pool.hasVerified(sound), pool.has(forged.id)]).toEqual([true, false]);
});

it('a transaction from a peer counts as repeated only if the pool has it with the same signatures', async () => {
  const { intake, repeated } = node('raft');
  const sound = payment(alice);
  const forged = identify({ body: sound.body, signatures: forgedPayment().signatures });
  await intake.takeBatch(batchOf(sound));
  await intake.takeBatch(batchOf(forged));
  expect(repeated).toEqual([]);
  await intake.takeBatch(batchOf(sound));
  expect(repeated).toEqual([sound.id]);
});

describe.each([
  [SIGNATURES_COFACTORED - 1, false],
  [SIGNATURES_COFACTORED, true],
])('a signature that only the cofactored rule accepts, under version %i', (version, isValid) => {
  const validator = () => node('pbft', false, {}, unpaced(), version);
  const unusual = () => signedWithTorsion(payment(alice), secretOf(alice));

  test(`is ${isValid ? 'accepted' : 'refused'} from a client`, async () => {
    expect((await validator().intake.check(encodeTransaction(unusual()))).ok).toBe(isValid);
  });

  test('is not held against a peer, unlike a forgery', async () => {
    const { intake, pool } = validator();
    const [first, second] = [unusual(), unusual()];
    expect(await intake.takeBatch(batchOf(payment(clerk), first))).toBe(isValid ? 'accept' : 'ignore');
    expect(pool.get(first.id) !== null).toBe(isValid);
    expect(await intake.takeBatch(batchOf(second, forgedPayment()))).toBe('reject');
  });

  test(`makes a block ${isValid ? 'no less valid' : 'invalid'}`, async () => {
    const { chain, start } = createTestLedger(undefined, version);
    const source = sourceOf([unusual(), ...Array.from({ length: 10 }, () => payment(clerk))]);
    const { block } = chain.build(source, { parent: start.id, time: NOW, proposer: key(101), seal: EMPTY })!;
    expect(await validator().verdictOn(block)).toBe(isValid);
  });
});
