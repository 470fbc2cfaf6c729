import { expect, it, onTestFinished, vi } from 'vitest';
import { sha256Hex } from '#crypto';
import { blockId } from '../../../../ledger/crypto/ids.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../../ledger/types/certificate.ts';
import type { BlockId, Height, TransactionId } from '../../../../ledger/types/ids.ts';
import { type ProverPorts, prover } from '../../../../node/rpc/prover.ts';
import { certifiedEvidence } from '../../../../node/state/finality-evidence.ts';
import { openBlockHistory } from '../../../../node/storage/indexes/block-history.ts';
import { openLevel } from '../../../../node/storage/level/level.ts';
import { testScheduler } from '../../../support/scheduler.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { makeChain, setOf } from '../../ledger/proof/proof-chain.ts';

it('hashes a long history once, in slices, and only the last few blocks in the step that builds a proof', async () => {
  const validators = setOf({ a: 1 });
  const { header, certificate } = makeChain({ length: 1, validators }).block(1);
  let reads = 0;
  const database = await openLevel(temporaryDirectory());
  onTestFinished(() => database.close());
  const store = {
    header(height: Height) {
      reads++;
      return { id: sha256Hex(utf8(`${height}`)) as BlockId, header: { ...header, height } };
    },
    final: { height: 20_000 },
    certificate: () => certificate,
    listState: async () => [],
    flush: vi.fn(async () => {}),
  };
  const written = { header: (height: Height) => (store.flush.mock.calls.length > 0 ? store.header(height) : null) };
  function start() {
    const genesis = { consensus: { engine: 'pbft' }, validators, successions: [] };
    const ports = { genesis, store: { ...store, blockHistory: openBlockHistory(database, written) }, versions: {} };
    return certifiedEvidence({ ...ports, scheduler: testScheduler() } as unknown as ProverPorts, BYZANTINE_COMMIT);
  }
  const evidence = start();
  let turns = 0;
  const turn = setInterval(() => turns++);
  const [found] = await Promise.all([evidence(20_000), evidence(10_000)]);
  expect(reads).toBeLessThan(20_000);
  clearInterval(turn);
  expect(turns).toBeGreaterThan(3);
  reads = 0;
  expect(found.ok && found.value.ancestry(0).length).toBe(15);
  expect(reads).toBeLessThan(1_000);

  // Another process with the same store.
  reads = 0;
  const get = vi.spyOn(database, 'get');
  const again = await start()(20_000);
  expect(again.ok && again.value.ancestry(0)).toEqual(found.ok && found.value.ancestry(0));
  expect(reads).toBeLessThan(1_000);
  expect(get.mock.calls.length, 'two proofs of 15 levels').toBeLessThan(30);
});

it('reads a block once for all its proofs, and looks for changes of the validator set only for newer blocks', async () => {
  const validators = setOf({ a: 1 });
  const chain = makeChain({ length: 3, validators });
  const headerAt = (height: Height) => (height === 0 ? chain.block(1).parent : chain.block(height).header);
  const store = {
    final: { height: 2 },
    oldest: 0,
    blockHistory: { node: () => null, hasNodesBelow: () => true },
    header: (height: Height) => ({ id: blockId(headerAt(height)), header: headerAt(height) }),
    certificate: (height: Height) => chain.block(height).certificate,
    block: vi.fn(chain.block),
    receipts: (height: Height) => chain.block(height).receipts,
    lazyTransactions: (height: Height) => chain.block(height).transactions,
    lazyReceipts: (height: Height) => chain.block(height).receipts,
    transactionPosition: (id: string) => JSON.parse(id),
    listState: vi.fn(async () => []),
  };
  const genesis = { consensus: { engine: 'pbft' }, validators, successions: [] };
  const proofs = prover({
    genesis,
    spec: { certificate: BYZANTINE_COMMIT },
    store,
    scheduler: testScheduler(),
  } as unknown as ProverPorts);
  async function expectProofs(...heights: readonly Height[]): Promise<void> {
    for (const index of [0, 3, 1])
      for (const height of heights) {
        const proof = await proofs.transaction(JSON.stringify({ height, index }) as TransactionId);
        expect(proof).toEqual({ ok: true, value: chain.transactionProof(height, index) });
      }
  }

  await expectProofs(1, 2);
  expect(store.block).toHaveBeenCalledTimes(2);
  expect(store.listState).toHaveBeenCalledTimes(1);
  store.final.height = 3;
  await expectProofs(2, 3);
  expect(store.block).toHaveBeenCalledTimes(3);
  expect(store.listState).toHaveBeenCalledTimes(2);

  const pending = proofs.transaction(JSON.stringify({ height: 1, index: 0 }) as TransactionId);
  store.oldest = 2;
  expect(await pending).toMatchObject({ ok: false, error: { code: 'NOT_FOUND' } });
});
