import { expect, it } from 'vitest';
import { sha256Hex } from '#crypto';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT } from '../../../ledger/types/certificate.ts';
import type { BlockId, Hash, Height } from '../../../ledger/types/ids.ts';
import { certifiedEvidence, type ProverPorts } from '../../../node/prover.ts';
import { clientScheduler } from '../../../node/scheduler.ts';
import { makeChain, setOf } from '../ledger/proof/proof-chain.ts';

it('hashes a long history once, in slices, and only the last few blocks in the step that builds a proof', async () => {
  const validators = setOf({ a: 1 });
  const { header, certificate } = makeChain({ length: 1, validators }).block(1);
  let reads = 0;
  const saved = new Map<number, Hash>();
  const store = {
    header(height: Height) {
      reads++;
      return { id: sha256Hex(utf8(`${height}`)) as BlockId, header: { ...header, height } };
    },
    certificate: () => certificate,
    listState: async () => [],
    blockHistory: {
      node: (position: number) => saved.get(position) ?? null,
      async saveNodes(nodes: ReadonlyMap<number, Hash>) {
        for (const [position, node] of nodes) saved.set(position, node);
      },
    },
  };
  const ports = { genesis: { consensus: { engine: 'pbft' }, validators, successions: [] }, store, versions: {} };
  const evidence = certifiedEvidence(ports as unknown as ProverPorts, BYZANTINE_COMMIT);
  // Another test may have begun the current slice with a clock that was ahead.
  await clientScheduler.nextSlice();
  let turns = 0;
  const turn = setInterval(() => turns++);
  const found = await evidence(20_000);
  clearInterval(turn);
  expect(turns).toBeGreaterThan(3);
  reads = 0;
  expect(found.ok && found.value.ancestry(0).length).toBe(15);
  expect(reads).toBeLessThan(1_000);

  // Another process with the same store.
  reads = 0;
  const again = await certifiedEvidence(ports as unknown as ProverPorts, BYZANTINE_COMMIT)(20_000);
  expect(again.ok && again.value.ancestry(0)).toEqual(found.ok && found.value.ancestry(0));
  expect(reads).toBeLessThan(1_000);
});
