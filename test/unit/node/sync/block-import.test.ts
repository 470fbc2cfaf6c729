/** Tests the import of certified blocks from peers while consensus continues in parallel. */

import { afterEach, describe, expect, it, vi } from 'vitest';
import { sourceOf } from '../../../../ledger/build.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { unsignedCertificate } from '../../../../ledger/proof/succession.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import type { IdentifiedBlock } from '../../../../ledger/types/block.ts';
import { EMPTY } from '../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../../ledger/types/certificate.ts';
import { FaultError } from '../../../../ledger/types/errors.ts';
import type { Header } from '../../../../ledger/types/header.ts';
import type { Hash } from '../../../../ledger/types/ids.ts';
import { createBlockImport } from '../../../../node/sync/block-import.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { alice, bob, createTestLedger, GENESIS_TIME, key, op, transaction } from '../../ledger/fixtures.ts';
import { certify, setOf } from '../../ledger/proof/proof-chain.ts';

const VALIDATORS = setOf({ a: 10, b: 10, c: 10, d: 10 });
const PEER = key(7);

const ledger = () =>
  createTestLedger(json => {
    for (const [i, { key }] of VALIDATORS.entries()) json.validators[i]!.publicKey = publicKeyText(key);
  });

/** Two blocks at height 1. `LONG` takes many steps to execute. */
const [LONG, OTHER] = [100, 1].map(count => {
  const { chain, start } = ledger();
  const pay = () => transaction(alice, [op(transfer, { token: 'QRT', to: bob.address, amount: 1n })]);
  const request = { parent: start.id, time: GENESIS_TIME + 1_000, proposer: VALIDATORS[0]!.key, seal: EMPTY };
  return chain.build(sourceOf(Array.from({ length: count }, pay)), request)!.block;
}) as [IdentifiedBlock, IdentifiedBlock];

function node() {
  const { chain } = ledger();
  const faults: unknown[] = [];
  const adopted: unknown[] = [];
  const successions: unknown[] = [];
  const executionMs = new Map<string, number>();
  let stopped = false;
  const apply = createBlockImport({
    scheduler: testScheduler(),
    chain,
    rule: BYZANTINE_COMMIT,
    async adopt(head, final) {
      adopted.push(head);
      chain.adopt(head, final);
    },
    unknownSuccession: (...args) => successions.push(args),
    executed: (id, durationMs) => executionMs.set(id, durationMs),
    isStopped: () => stopped,
    fatal: fault => faults.push(fault),
  });
  /** Imports a block whose header was changed before the quorum signed it. */
  const importBlock = ({ header, transactions }: IdentifiedBlock, change: Partial<Header> = {}) => {
    const changed = { ...header, ...change };
    return apply({ block: { header: changed, transactions }, certificate: certify(changed, VALIDATORS) }, PEER);
  };
  const stop = () => {
    stopped = true;
  };
  return { chain, faults, adopted, successions, executionMs, apply, importBlock, stop };
}

afterEach(() => void vi.restoreAllMocks());

/** Advances the clock at every read, so that each step uses up its time slice and is followed by a pause. */
function pauseAfterEachStep(): void {
  let now = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => (now += 1_000));
}

describe('a certified block', () => {
  it('reports how long its execution took', async () => {
    const { executionMs, importBlock } = node();
    await importBlock(LONG);
    expect(executionMs.get(LONG.id)).toBeGreaterThan(0);
  });

  it('becomes final after it was executed', async () => {
    pauseAfterEachStep();
    const { chain, adopted, importBlock } = node();
    const verdict = importBlock(LONG);
    expect(adopted).toEqual([]);
    expect(await verdict).toBe('ok');
    expect([adopted, chain.final.id]).toEqual([[LONG.id], LONG.id]);
    expect(await importBlock(LONG)).toBe('outdated');
  });

  it('is outdated if consensus decides its height while it is being executed', async () => {
    pauseAfterEachStep();
    const { chain, faults, adopted, importBlock } = node();
    const verdict = importBlock(LONG);
    chain.validate(OTHER);
    chain.adopt(OTHER.id, 1);
    expect(await verdict).toBe('outdated');
    expect([faults, adopted]).toEqual([[], []]);
  });

  it('is not applied by a node that is stopping', async () => {
    pauseAfterEachStep();
    const { chain, adopted, importBlock, stop } = node();
    const verdict = importBlock(LONG);
    stop();
    expect(await verdict).toBe('outdated');
    expect([adopted, chain.candidate(LONG.id)]).toEqual([[], null]);
  });

  it('of a later height is refused without an execution error', async () => {
    const { faults, adopted, importBlock } = node();
    expect(await importBlock(OTHER, { height: 2, parent: LONG.id })).toBe('bad');
    expect([faults, adopted]).toEqual([[], []]);
  });

  it('without signatures is reported as an unknown succession and refused', async () => {
    const { adopted, successions, apply } = node();
    expect(await apply({ block: OTHER, certificate: unsignedCertificate(OTHER, BYZANTINE_COMMIT) }, PEER)).toBe('bad');
    expect([successions, adopted]).toEqual([[[PEER, 1, OTHER.id]], []]);
  });

  it('stops the node if its result differs from that of the quorum', async () => {
    const { faults, adopted, importBlock } = node();
    expect(await importBlock(LONG, { stateRoot: 'f'.repeat(64) as Hash })).toBe('outdated');
    expect(adopted).toEqual([]);
    expect(faults).toEqual([expect.any(FaultError)]);
    expect(faults).toMatchObject([{ code: 'EXECUTION_DIFFERS', data: { code: 'WRONG_ROOT', concerns: 'stateRoot' } }]);
  });
});
