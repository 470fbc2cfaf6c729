/** A member that floods the network with valid-looking messages, or sends them to selected nodes. */
import { describe, it } from 'vitest';
import { pause } from '../../client/rpc/timer.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { encode } from '../../ledger/types/codec.ts';
import { encodeTransaction } from '../../ledger/types/transaction.ts';
import { transactionBatch } from '../../node/intake/transaction-batches.ts';
import { sealed } from '../support/sealed.ts';
import { startAttackHarness } from './attack-harness.ts';
import { transferOf } from './background-load.ts';
import type { Node } from './cluster.ts';

const ATTACK_MS = 4_000;

const { cluster, adversary, load, monitor } = await startAttackHarness('byzantine-flood');

/**
 * Repeats `step` every few milliseconds for the duration of the attack, and expects that the network makes progress.
 */
const floodFor = (title: string, step: () => void, everyMs = 5): Promise<void> =>
  monitor.expectProgressUnder(title, async () => {
    for (const end = performance.now() + ATTACK_MS; performance.now() < end; await pause(everyMs)) step();
  });

describe('a flooding member', () => {
  it('cannot make an honest node forward a transaction for which others disconnect it', async () => {
    const [first] = cluster.nodes as [Node];
    await floodFor(
      'transactions with invalid signatures',
      () => {
        const { body, signatures } = transferOf(cluster, cluster.senders[9]!);
        const valid = encodeTransaction(identify({ body, signatures }));
        const invalid = encodeTransaction(
          identify({ body, signatures: signatures.map(({ key }) => ({ key, signature: randomBytes(64) })) }),
        );
        // The first node has the valid transaction, so it does not verify the invalid one with the same id.
        adversary.network.sendTo(first.nodeKey, 'transactions', encode(transactionBatch, [valid]));
        setTimeout(() => adversary.network.publish('transactions', encode(transactionBatch, [invalid])), 20);
      },
      50,
    );
  });

  it('cannot delay the votes of other validators with its own messages', async () => {
    const messages = Array.from({ length: 4_000 }, (_, i) => {
      const message = { type: 'status-request', height: 0, nonce: i + 1, time: Date.now() + i } as const;
      return sealed(adversary.envelopes, message, cluster.adversary.validatorKey);
    });
    let nextMessage = 0;
    await floodFor('a flood of status requests', () => {
      for (const node of cluster.nodes)
        for (let i = 0; i < 200; i++)
          adversary.network.sendTo(node.nodeKey, 'vote', messages[nextMessage++ % messages.length]!);
    });
  });

  it('does not prevent any transaction from becoming final', () => load.stop());
});
