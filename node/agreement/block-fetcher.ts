/** Answers the engine's `fetch` effects: waits for a block that is on its way, completes it, or requests it. */

import { setTimeout as sleep } from 'node:timers/promises';
import type { BlockId, NodeId } from '../../ledger/types/ids.ts';
import { BODY_FETCHES_MAX, BODY_WAIT_MS, BODY_WAIT_MS_MAX } from '../limits.ts';
import type { Network } from '../network/network.ts';
import type { Peer } from '../network/ports.ts';
import type { SyncClient } from '../sync/client.ts';
import type { CompleteBlock } from './block-completion.ts';
import type { CompactBlocks } from './compact-blocks.ts';
import type { Engine } from './engine.ts';
import type { HeldBlocks } from './held-blocks.ts';
import { nodesOf } from './message-sender.ts';
import type { AgreementPorts } from './ports.ts';

/** Options for timers that must not keep the process alive. */
const UNREF = { ref: false } as const;

/** The blocks that are not final yet. */
export interface PendingBlocks {
  readonly held: HeldBlocks;
  readonly compacts: CompactBlocks;
  readonly complete: CompleteBlock;
}

export interface BlockFetcher {
  /** Gets a proposed block. `from`: the validators that should have it. */
  fetch(id: BlockId, from: readonly NodeId[]): Promise<void>;
  /**
   * Requests a block with up to `count - 1` ancestors immediately, because old blocks are not published any more. The
   * ancestors are kept for later requests of the engine.
   */
  fetchOld(id: BlockId, from: readonly NodeId[], count: number): Promise<void>;
}

export function createBlockFetcher(
  { chain, verifier }: Pick<AgreementPorts, 'chain' | 'verifier'>,
  { post }: Pick<Engine<never>, 'post'>,
  { held, compacts, complete }: PendingBlocks,
  network: Network,
  sync: Pick<SyncClient, 'fetch'>,
): BlockFetcher {
  /** The connected nodes of all validators, beginning with those of `holders`. */
  const holdersFirst = (holders: readonly NodeId[]): Peer[] =>
    [...new Set([...holders, ...chain.head.validators.map(({ key }) => key)])].flatMap(
      key => network.peerOf(key) ?? [],
    );

  /**
   * Waits as long as a wanted block may still arrive or be completed without a request. Returns whether it must be
   * requested: false if it has arrived or is not wanted any more.
   */
  async function mustRequest(id: BlockId): Promise<boolean> {
    let before = Number.POSITIVE_INFINITY;
    let idle = 0;
    for (let waited = 0; waited < BODY_WAIT_MS_MAX; waited += BODY_WAIT_MS) {
      // Do not wait for a transaction that the pool has with other signatures: a client that signs twice could delay
      // every block with it.
      if (compacts.isStuck(id)) break;
      await sleep(BODY_WAIT_MS, null, UNREF);
      if (!held.isWanted(id)) return false;
      const missing = compacts.missingIndexes(id)?.length ?? before;
      idle = missing === before ? idle + 1 : 0;
      // Missing transactions may be among those that are being verified, so wait one round longer if there are any.
      if (idle > 0 && (idle > 1 || verifier.waiting('peer') === 0)) break;
      before = missing;
    }
    return true;
  }

  async function fetch(id: BlockId, from: readonly NodeId[]): Promise<void> {
    let block = held.getOrWant(id) ?? compacts.examineDeferred(id);
    for (let tries = 0; !block && tries < BODY_FETCHES_MAX; tries++) {
      if (tries > 0) await sleep(BODY_WAIT_MS, null, UNREF);
      // If the block has arrived, the engine was informed. If its height is final, the engine does not need it.
      if (!(await mustRequest(id))) return;
      const peers = holdersFirst(from);
      const silent = tries === 0 ? await complete(id, peers) : [];
      if (!held.isWanted(id)) return;
      // Others take the place of holders that have just been silent.
      const preferred = peers.flatMap(peer => (silent.includes(peer) ? [] : peer.key)).slice(0, from.length);
      block = (await sync.fetch(id, preferred))[0] ?? null;
      if (!held.isWanted(id)) return;
    }
    if (!block) return;
    held.keep(block);
    post({ type: 'block', id, header: block.header });
  }

  async function fetchOld(id: BlockId, from: readonly NodeId[], count: number): Promise<void> {
    const stored = held.getOrWant(id);
    const blocks = stored ? [stored] : await sync.fetch(id, nodesOf(network, from), count);
    for (const block of blocks) held.keep(block);
    if (blocks[0]) post({ type: 'block', id, header: blocks[0].header });
  }

  return { fetch, fetchOld };
}
