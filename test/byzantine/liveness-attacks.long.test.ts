/** A validator that tries to stop the others: with useless signatures to verify, or with a block that it withholds. */
import { describe, it } from 'vitest';
import { publicKeyOf, sign } from '#crypto';
import { pause } from '../../client/rpc/timer.ts';
import { type Message, TAGS } from '../../consensus/bft/messages.ts';
import { roundChangePayload } from '../../consensus/bft/statement.ts';
import { sortSigners } from '../../consensus/certificate.ts';
import { sourceOf } from '../../ledger/build.ts';
import { blockId, identify } from '../../ledger/crypto/ids.ts';
import type { SecretKey } from '../../ledger/crypto/port.ts';
import { transactionsRoot } from '../../ledger/transactions-root.ts';
import { type Block, block as blockCodec } from '../../ledger/types/block.ts';
import { type Bytes, compareText } from '../../ledger/types/bytes.ts';
import { votePayload } from '../../ledger/types/certificate.ts';
import { decode, encode } from '../../ledger/types/codec.ts';
import type { BlockId, PublicKey } from '../../ledger/types/ids.ts';
import { certifiedBlockBytes, syncQuestion } from '../../node/sync/messages.ts';
import { startAttackHarness } from './attack-harness.ts';
import { transferOf } from './background-load.ts';
import type { Node } from './cluster.ts';

const ATTACK_MS = 10_000;
const UNKNOWN_KEYS: readonly SecretKey[] = Array.from({ length: 128 }, (_, i) => ({
  type: 'secp256k1',
  secret: new Uint8Array(32).fill(i + 1),
}));

const publishedBlocks = new Map<BlockId, Block>();
/** The peer whose requests the adversary never answers. */
let ignoredPeer: PublicKey | null = null;

async function* answer(question: Bytes, from: PublicKey, signal: AbortSignal): AsyncGenerator<Bytes> {
  const request = decode(syncQuestion, question);
  const block = request.ok && request.value.type === 'block' ? publishedBlocks.get(request.value.id) : undefined;
  if (block === undefined) return;
  if (from !== ignoredPeer) yield certifiedBlockBytes(encode(blockCodec, block), null);
  else await pause(60_000, signal).catch(() => {});
}

const { cluster, adversary, monitor } = await startAttackHarness('byzantine-standstill', { answer });

/**
 * Proposes a block in view 0 whenever the adversary is the leader, and sends its own prepare to `witnesses`. Expects
 * that the network makes progress.
 */
const proposeOnTurn = (title: string, buildBlock: () => Block, witnesses: readonly Node[] = []): Promise<void> =>
  monitor.expectProgressUnder(title, async () => {
    let lastHeight = -1;
    for (const end = performance.now() + ATTACK_MS; performance.now() < end; await pause(2)) {
      const { height: head } = adversary.chain.final.header;
      if (!adversary.isLeader(0) || head === lastHeight) continue;
      lastHeight = head;
      const block = buildBlock();
      const vote = { height: head + 1, view: 0, block: blockId(block.header) };
      publishedBlocks.set(vote.block, block);
      adversary.publish(block);
      adversary.broadcast({ type: 'proposal', ...vote, justification: null });
      for (const node of witnesses) adversary.send(node, { type: 'prepare', ...vote });
    }
  });

/** A proposal for a height that is already decided, with valid signatures by unknown keys. */
function proposalByUnknownKeys(): Message {
  const { chainId } = cluster.genesis;
  const block = 'ab'.repeat(32) as BlockId;
  const prepared = { view: 0, block };
  const signAll = (payload: Bytes) =>
    UNKNOWN_KEYS.map(key => ({ signer: publicKeyOf(key), signature: sign(key, payload) }));
  const roundChanges = signAll(roundChangePayload(TAGS, chainId, 1, 1, prepared)).map(each => ({ ...each, prepared }));
  const prepares = signAll(votePayload(TAGS.prepare, chainId, 1, 0, block));
  const justification = { roundChanges: sortSigners(roundChanges), prepares: sortSigners(prepares) };
  return { type: 'proposal', height: 1, view: 1, block, justification };
}

describe('a validator cannot stop the others', () => {
  it('with votes full of signatures by unknown keys', () => {
    const message = proposalByUnknownKeys();
    return monitor.expectProgressUnder('votes by unknown keys', async () => {
      for (const end = performance.now() + ATTACK_MS; performance.now() < end; await pause(50))
        adversary.broadcast(message);
    });
  });

  it('with blocks full of signatures by unknown keys', () => {
    const signatures = UNKNOWN_KEYS.slice(0, 16)
      .map(key => ({ key: publicKeyOf(key), signature: new Uint8Array(64).fill(1) }))
      .sort((a, b) => compareText(a.key, b.key));
    const forged = () => identify({ body: transferOf(cluster, cluster.senders[9]!).body, signatures });
    const count = Math.floor(cluster.genesis.limits.blockBytesMax / forged().size);
    const transactions = Array.from({ length: count }, forged);
    return proposeOnTurn('transactions signed by unknown keys', () => {
      const { header } = adversary.build(sourceOf([]));
      return { header: { ...header, transactionsRoot: transactionsRoot(transactions) }, transactions };
    });
  });

  it('by withholding a block from one of them that the others have prepared', () => {
    const [first, second, third] = cluster.nodes as [Node, Node, Node];
    ignoredPeer = third.nodeKey;
    // No mempool has this transaction, so nodes cannot rebuild the block and have to fetch it.
    const buildSecretBlock = () => adversary.build(sourceOf([transferOf(cluster, cluster.senders[9]!)]));
    return proposeOnTurn('a withheld block', buildSecretBlock, [first, second]);
  });
});
