/**
 * A Byzantine validator that signs its messages correctly but sends wrong content: messages for the current height with
 * one wrong field, blocks with one wrong header field or transaction, and conflicting statements for one slot.
 */
import { describe, expect, it } from 'vitest';
import { verify } from '#crypto';
import { pause } from '../../client/rpc/timer.ts';
import { randomBytes } from '../../client/wallet/entropy.ts';
import { TAGS } from '../../consensus/bft/messages.ts';
import { leaderOf } from '../../consensus/pbft/leader.ts';
import { blockId } from '../../ledger/crypto/ids.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import type { Block } from '../../ledger/types/block.ts';
import type { BlockId, NodeId } from '../../ledger/types/ids.ts';
import { verifyEvidence } from '../support/evidence.ts';
import { WAIT_TIMEOUT_MS } from '../support/timeouts.ts';
import { eventually } from '../support/wait-until.ts';
import { startAttackHarness } from './attack-harness.ts';
import { expectHealthy, logOf, type Node } from './cluster.ts';
import { MUTATED_BLOCKS } from './mutated-blocks.ts';
import { currentSlot, FORGED_MESSAGES, MUTATED_VOTES } from './mutated-votes.ts';

const ATTACK_MS_MIN = 3_000;
/** An attack ends after this time, even if its goal is not reached. */
const ATTACK_MS_MAX = WAIT_TIMEOUT_MS;
const STEP_MS = 4;
/**
 * The pause between steps is at least this many times the duration of a step. Otherwise the attack would overload a
 * slow machine.
 */
const STEPS_APART = 5;

const { cluster, adversary, load, monitor } = await startAttackHarness('byzantine-messages');

/** Repeats `step` until `done`, but for a minimum time, and expects that the network makes progress. */
async function campaign(title: string, step: () => void, done: () => boolean | Promise<boolean>): Promise<void> {
  await monitor.expectProgressUnder(title, () => repeat(step, done));
}

async function repeat(step: () => void, done: () => boolean | Promise<boolean>): Promise<void> {
  const startedAt = performance.now();
  for (;;) {
    const stepStart = performance.now();
    step();
    await pause(Math.max(STEP_MS, STEPS_APART * (performance.now() - stepStart)));
    const elapsedMs = performance.now() - startedAt;
    if (elapsedMs > ATTACK_MS_MAX) break;
    if (elapsedMs > ATTACK_MS_MIN && (await done())) break;
  }
}

/** Calls `act` once for each height at which the adversary is the leader. */
function onLeaderTurn(act: () => void): () => void {
  let last = 0;
  return () => {
    const height = adversary.chain.final.header.height + 1;
    if (!adversary.isLeader(0) || height === last) return;
    last = height;
    act();
  };
}

function propose(block: Block, to: readonly Node[] = cluster.nodes): BlockId {
  const id = blockId(block.header);
  const { height } = adversary.chain.final.header;
  adversary.publish(block);
  for (const node of to) {
    adversary.send(node, { type: 'proposal', height: height + 1, view: 0, block: id, justification: null });
    adversary.send(node, { type: 'prepare', height: height + 1, view: 0, block: id });
    adversary.send(node, { type: 'commit', height: height + 1, view: 0, block: id });
  }
  return id;
}

interface EvidenceItem {
  readonly offender: string;
  readonly height: number;
  readonly view: number;
  readonly phase: string;
  readonly first: { readonly signed: string; readonly signature: string };
  readonly second: { readonly signed: string; readonly signature: string };
}

async function evidenceOf({ rpc }: Node): Promise<readonly EvidenceItem[]> {
  const answer = await rpc.call('node_getEvidence' as 'node_getPeers', { limit: 500 });
  return answer.ok ? (answer.value.items as unknown as EvidenceItem[]) : [];
}

describe('a Byzantine validator', () => {
  it('has no effect with votes, round changes and proposals that are wrong in one field', async () => {
    const sentVariants = new Set<string>();
    let next = 0;
    await campaign(
      'wrong votes',
      () => {
        for (let i = 0; i < 4; i++) {
          const [name, mutation] = MUTATED_VOTES[next++ % MUTATED_VOTES.length]!;
          adversary.broadcast(mutation(currentSlot(adversary), adversary));
          sentVariants.add(name);
        }
        // Also send a vote by a key that is not a validator's.
        const slot = currentSlot(adversary);
        const unknownKey = { type: 'ed25519', secret: randomBytes(32) } as const;
        for (const node of cluster.nodes) adversary.send(node, { type: 'commit', ...slot }, unknownKey);
      },
      () => sentVariants.size === MUTATED_VOTES.length,
    );
    // Connections may be lost on a slow machine. What matters is that no node disconnected the adversary for a message.
    expect(cluster.nodes.filter(each => logOf(each).includes('"msg":"peer cut"'))).toEqual([]);
  });

  it('cannot finalise a block that is wrong in one header field or transaction', async () => {
    const blocks = Object.entries(MUTATED_BLOCKS);
    const proposed = new Map<BlockId, string>();
    let next = 0;
    await campaign(
      'wrong blocks',
      onLeaderTurn(() => {
        const [name, mutated] = blocks[next++ % blocks.length]!;
        proposed.set(propose(mutated(adversary, cluster)), name);
      }),
      () => next >= blocks.length,
    );
    expect(new Set(proposed.values())).toEqual(new Set(Object.keys(MUTATED_BLOCKS)));
    expect([...proposed].filter(([id]) => adversary.finals.has(id))).toEqual([]);
  });

  it('cannot cause a fork by equivocating, and is reported with evidence that anyone can verify', async () => {
    let turns = 0;
    const allEvidence = async () => (await Promise.all(cluster.nodes.map(evidenceOf))).flat();
    await campaign(
      'equivocation',
      onLeaderTurn(() => {
        const [a, b, c] = cluster.nodes as [Node, Node, Node];
        const { time } = adversary.build().header;
        const one = adversary.build(undefined, time + 1);
        const other = adversary.build(undefined, time + 2);
        propose(one, [a, c]);
        propose(other, [b, c]);
        turns++;
      }),
      // On a busy machine a turn may be over before its messages arrive.
      async () => turns >= 5 && new Set((await allEvidence()).map(each => each.phase)).size >= 3,
    );
    const evidence = await allEvidence();
    expect(new Set(evidence.map(each => each.phase))).toEqual(new Set(['proposal', 'prepare', 'commit']));
    for (const { offender, first, second, ...slot } of evidence) {
      expect(offender).toBe(`ed25519:${cluster.adversary.validator.slice(2)}`);
      const key = cluster.adversary.validator as NodeId;
      const [one, other] = [first, second].map(each => ({
        signed: fromBase64(each.signed)!,
        signature: fromBase64(each.signature)!,
      })) as [{ signed: Uint8Array; signature: Uint8Array }, { signed: Uint8Array; signature: Uint8Array }];
      const found = { offender: key, ...slot, first: one, second: other };
      expect(verifyEvidence(TAGS, cluster.genesis.chainId, found)).toBe(true);
      for (const { signed, signature } of [one, other]) expect(verify(key, signed, signature)).toBe(true);
    }
  });

  it('cannot stop the network by making the next leader evict the body of a prepared block', async () => {
    let turns = 0;
    await campaign(
      'evicted bodies',
      onLeaderTurn(() => {
        // All nodes but the next leader prepare a block. The next leader has its body but gets no proposal, and then
        // receives so many other bodies that it may evict this one.
        const { validators, header } = adversary.chain.final;
        const next = leaderOf(validators, header.proposer, 1);
        const time = Math.max(Date.now(), header.time + 1);
        const block = adversary.build(undefined, time);
        const id = blockId(block.header);
        adversary.publish(block);
        for (const node of cluster.nodes.filter(each => each.validator !== next)) {
          adversary.send(node, {
            type: 'proposal',
            height: header.height + 1,
            view: 0,
            block: id,
            justification: null,
          });
          adversary.send(node, { type: 'prepare', height: header.height + 1, view: 0, block: id });
        }
        for (let i = 1; i <= 12; i++) adversary.publish(adversary.build(undefined, time + i));
        turns++;
      }),
      () => turns >= 4,
    );
  });

  it('is disconnected for a message with an invalid signature in it', async () => {
    for (const [i, [name, mutation]] of FORGED_MESSAGES.entries()) {
      const node = cluster.nodes[i]!;
      const before = logOf(node).length;
      await eventually(`${node.name} disconnects the sender of ${name}`, () => {
        // Nodes ignore the message if its height has been decided in the meantime, so send it again for the next
        // height.
        adversary.send(node, mutation(currentSlot(adversary), adversary));
        return logOf(node).slice(before).includes('MESSAGE_INVALID');
      });
    }
    await load.stop();
    await expectHealthy(cluster.nodes);
  });
});
