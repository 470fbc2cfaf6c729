/** Nodes verify the signature of an Ethereum transaction where they verify all others, and only there. */

import { describe, expect, it } from 'vitest';
import { machine } from '#evm';
import { engines } from '../../../consensus/registry.ts';
import { createAdmissionContext } from '../../../ledger/admission.ts';
import { identify } from '../../../ledger/crypto/ids.ts';
import { createMempool } from '../../../ledger/mempool/mempool.ts';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { accounts } from '../../../ledger/system/members/account.ts';
import { decodeTrusted, encode } from '../../../ledger/types/codec.ts';
import { ok } from '../../../ledger/types/errors.ts';
import { encodeTransaction } from '../../../ledger/types/transaction.ts';
import { hexOf, keylessAccountOf } from '../../../modules/evm/rules/addresses.ts';
import { transact } from '../../../modules/evm/rules/transact.ts';
import { createBlockValidator } from '../../../node/agreement/block-validator.ts';
import { createSignatureAudit } from '../../../node/audit/signature-audit.ts';
import { Intake } from '../../../node/intake/intake.ts';
import { transactionBatch } from '../../../node/intake/transaction-batches.ts';
import { checkClaims } from '../../../node/signatures/claims.ts';
import { createVerifier } from '../../../node/signatures/verifier.ts';
import { testScheduler } from '../../support/scheduler.ts';
import { alice, CHAIN_ID, key } from '../../unit/ledger/fixtures.ts';
import { unpaced } from '../../unit/node/intake/unpaced.ts';
import { allowing, createEvmLedger, SIGNER } from './rules/harness.ts';

const VICTIM = `0x${'ab'.repeat(20)}` as const;

async function start() {
  const ledger = createEvmLedger();
  ledger.send(alice, allowing(SIGNER, 'org0'), allowing(VICTIM, 'org0'));
  const { rules } = ledger;
  const genuine = await ledger.envelope({ to: SIGNER });
  const forged = identify({ body: { ...genuine.body, sender: keylessAccountOf(VICTIM) }, signatures: [] });
  const checked: unknown[] = [];
  const verifier = createVerifier({
    verifyEach(claims) {
      checked.push(...claims);
      return checkClaims(claims);
    },
  });
  const pool = createMempool(rules);
  const intake = new Intake({
    rules,
    pool,
    verifier,
    pacer: unpaced(),
    scheduler: testScheduler(),
    trustsMembers: false,
    now: () => 0,
    admissionContext: () => createAdmissionContext(ledger.state, ledger.state.header.time),
    backlogMax: () => 1_000,
    isLeader: () => false,
    arrived() {},
    broadcast() {},
    rejected() {},
  });
  const payload = decodeTrusted(transact.schema, genuine.body.operations[0]!.payload);
  return { ledger, rules, genuine, forged, payload, checked, verifier, pool, intake };
}

describe('an envelope that names another sender than its signer', () => {
  it('is refused from a client', async () => {
    const { intake, genuine, forged } = await start();
    expect(await intake.submit([forged, genuine].map(encodeTransaction))).toMatchObject([
      { fault: { code: 'BAD_SIGNATURE' } },
      { type: 'admitted' },
    ]);
    expect(await intake.check(encodeTransaction(forged))).toMatchObject({ error: { code: 'BAD_SIGNATURE' } });
  });

  it('is refused from a module, which has had the true signer recovered', async () => {
    const { intake, forged, payload } = await start();
    const admission = await intake.submitEnvelope(
      machine.decodeTransaction(payload.raw, SIGNER).recoverable(),
      () => ok(forged),
      null,
    );
    expect(admission).toMatchObject({ fault: { code: 'BAD_SIGNATURE' } });
  });

  it.each(['pbft', 'raft'])('makes a proposal invalid under %s', async engine => {
    const { rules, verifier, intake, forged } = await start();
    const block = { id: 'proposal', header: { height: 1 }, transactions: [forged] };
    const chain = { rules, final: { header: { height: 0 } }, stateOf: () => null };
    const ports = { module: engines.get(engine), chain, verifier, intake, log: { warn() {} } };
    const verdict = Promise.withResolvers();
    const consensus = { post: verdict.resolve, isStopped: () => false };
    createBlockValidator({ ...ports, fatal: verdict.reject }, consensus, { get: () => block }, {}).validate(block.id);
    expect(await verdict.promise).toEqual({ type: 'validated', block: block.id, next: null });
  });

  it('is held against a peer', async () => {
    const { intake, genuine, forged, pool } = await start();
    const batch = encode(transactionBatch, [forged, genuine].map(encodeTransaction));
    expect(await intake.takeBatch(batch, key(200))).toBe('reject');
    expect([pool.has(forged.id), pool.has(genuine.id)]).toEqual([false, true]);
  });

  it('is found by an audit', async () => {
    const { rules, genuine, forged } = await start();
    const audit = createSignatureAudit(rules, null);
    await audit.add(1, [genuine, forged], RULES_VERSION_MAX);
    expect(audit.finish()).toEqual([{ code: 'SIGNATURE_INVALID', height: 1, message: forged.id }]);
  });
});

it('a sender is recovered once on the way into the pool', async () => {
  const { intake, genuine, payload, checked, pool } = await start();
  const wrap = signer => (hexOf(signer) === SIGNER ? ok(genuine) : expect.unreachable());
  expect(
    await intake.submitEnvelope(machine.decodeTransaction(payload.raw, SIGNER).recoverable(), wrap, null),
  ).toMatchObject({ id: genuine.id });
  expect([checked.length, pool.hasVerified(genuine), pool.readyCost]).toEqual([1, true, 2]);
});

it('the operation checks the signature itself if keys of the account have signed the transaction', async () => {
  const { ledger, rules, payload } = await start();
  const outcomeFor = (address: string) => {
    const state = new Overlay(ledger.state.tree);
    const sender = { address: keylessAccountOf(address), ...accounts.get(state, keylessAccountOf(address)) };
    const context = {
      chainId: CHAIN_ID,
      state,
      sender,
      limits: rules.limits,
      height: 1,
      time: 1,
      rulesVersion: 7,
      emit() {},
    };
    return transact.apply(context, payload);
  };
  expect([SIGNER, VICTIM].map(outcomeFor)).toMatchObject([{ ok: true }, { code: 'NOT_AUTHORISED' }]);
});
