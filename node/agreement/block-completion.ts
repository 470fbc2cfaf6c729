/**
 * Requests what this node lacks of a proposed block: its compact form, and the transactions that have not arrived (like
 * `getblocktxn` of BIP-152). They are usually late because a link is full, which copies of the whole block make worse.
 */

import { withTimeout } from '../../client/rpc/timer.ts';
import { packTransactions } from '../../ledger/crypto/ids.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import type { Decoder } from '../../ledger/types/codec.ts';
import type { BlockId } from '../../ledger/types/ids.ts';
import type { Network } from '../network/network.ts';
import type { Peer } from '../network/ports.ts';
import { askOnce } from '../sync/client.ts';
import { FETCH_HEDGE_MS } from '../sync/fetch.ts';
import { bitmapOf, blockTransactions } from '../sync/messages.ts';
import type { CompactBlocks } from './compact-blocks.ts';
import type { HeldBlocks } from './held-blocks.ts';
import type { Incoming } from './incoming.ts';

/** Peers that are asked, and how many of them may be silent. The first may be a dishonest proposer. */
const PEERS_MAX = 4;
const SILENT_MAX = 2;
const UNDECODED: Decoder<Bytes> = { read: reader => reader.view(reader.remaining) };

export interface CompletionPorts {
  readonly request: Network['request'];
  readonly held: Pick<HeldBlocks, 'isWanted'>;
  readonly compacts: Pick<CompactBlocks, 'missingIndexes'>;
  readonly incoming: Pick<Incoming, 'receiveBlock' | 'transactionsArrived'>;
  fatal(error: unknown): void;
}

/**
 * Asks the first of `peers` for the missing parts of a wanted block, and the next if that does not help in time.
 * Resolves to the peers that were silent, once the block is no longer wanted or it is time to request it whole.
 */
export type CompleteBlock = (id: BlockId, peers: readonly Peer[]) => Promise<readonly Peer[]>;

export function createBlockCompletion({ request, held, compacts, incoming, fatal }: CompletionPorts): CompleteBlock {
  const running = new Map<BlockId, ReturnType<CompleteBlock>>();

  async function completeFrom(id: BlockId, peer: Peer): Promise<void> {
    if (compacts.missingIndexes(id) === null) {
      const compact = await askOnce(request, peer.key, { type: 'compact', id }, UNDECODED);
      if (compact !== null) incoming.receiveBlock(compact, peer, 'anyone');
    }
    const indexes = compacts.missingIndexes(id);
    if (indexes === null || !held.isWanted(id)) return;
    const question = { type: 'transactions', id, indexes: bitmapOf(indexes) } as const;
    const encodings = await askOnce(request, peer.key, question, blockTransactions);
    if (encodings === null || encodings.length > indexes.length || !held.isWanted(id)) return;
    const transactions = packTransactions(encodings);
    if (transactions.ok) incoming.transactionsArrived(transactions.value);
  }

  async function complete(id: BlockId, peers: readonly Peer[]): Promise<readonly Peer[]> {
    const silent: Peer[] = [];
    for (const peer of peers.slice(0, PEERS_MAX)) {
      if (!held.isWanted(id) || silent.length === SILENT_MAX) break;
      // A late answer is still used.
      const attempt = completeFrom(id, peer).catch(fatal);
      if ((await withTimeout(attempt, FETCH_HEDGE_MS)) === null) silent.push(peer);
    }
    return silent;
  }

  return (id, peers) => running.getOrInsertComputed(id, () => complete(id, peers).finally(() => running.delete(id)));
}
