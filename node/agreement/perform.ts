/**
 * Performs the engine's effects in this node. The contract in `consensus/core.ts` says which event answers each effect.
 * The driver handles persist and timer effects itself.
 */
import { isValidator } from '../../consensus/state.ts';
import { unreachable } from '../../ledger/types/assert.ts';
import { encode } from '../../ledger/types/codec.ts';
import { compactBlock, compactOf } from '../../ledger/types/compact-block.ts';
import type { BlockId } from '../../ledger/types/ids.ts';
import type { Builder } from '../proposer/builder.ts';
import type { NetworkHeight } from '../sync/network-height.ts';
import type { SnapshotSync } from '../sync/snapshot/sync.ts';
import { createBlockFetcher, type PendingBlocks } from './block-fetcher.ts';
import type { BlockTimer } from './block-times.ts';
import { createBlockValidator } from './block-validator.ts';
import type { HostEffect } from './driver.ts';
import type { Engine } from './engine.ts';
import type { Finality } from './finality.ts';
import { createMessageSender, nodesOf, type Peers } from './message-sender.ts';
import type { AgreementPorts } from './ports.ts';

export interface PerformParts<M> {
  readonly engine: Engine<M>;
  readonly blocks: PendingBlocks;
  readonly peers: Peers;
  readonly sync: { readonly client: SnapshotSync; readonly networkHeight: NetworkHeight };
  readonly finality: Finality;
  readonly builder: Builder;
  readonly timer: Pick<BlockTimer, 'executed'>;
}

export interface Performer<M> {
  perform(effect: HostEffect<M>): void;
  /** The ledger has moved: validates the blocks again whose parent was unknown. */
  retryOrphans(): void;
}

export function createPerformer<M>(ports: AgreementPorts, parts: PerformParts<M>): Performer<M> {
  const { chain } = ports;
  const { engine, blocks, peers, sync, finality, builder, timer } = parts;
  const { held } = blocks;
  const { network } = peers;
  const send = createMessageSender(ports, engine, peers);
  const { validate, retryOrphans } = createBlockValidator(ports, engine, held, timer);
  const { fetch, fetchOld } = createBlockFetcher(ports, engine, blocks, network, sync.client);

  /**
   * Starts block sync. A height from a current validator is treated as proven. Another sender may be a validator of a
   * later set, or may have invented the height, so only its own node is asked for these blocks.
   */
  function startSync({ height, from, isClaim }: Extract<HostEffect<M>, { readonly type: 'sync' }>): void {
    const holders = nodesOf(network, from);
    if (!isClaim && from.some(key => isValidator(chain.head, key))) {
      sync.networkHeight.proven(height);
      sync.client.syncTo(height, holders);
    } else for (const peer of holders) sync.client.setPeerHeight(peer, height);
  }

  function publish(id: BlockId): void {
    const block = held.get(id);
    if (!block) return;
    // The compact block refers to transactions, which should reach the other nodes before it.
    ports.flushTransactions();
    network.broadcast('blocks', encode(compactBlock, compactOf(block)));
  }

  return {
    perform(effect) {
      switch (effect.type) {
        case 'send':
          return send(effect);
        case 'build':
          return builder.build(effect);
        case 'cancel':
          return builder.cancel(effect.job);
        case 'validate':
          // If many blocks wait for their ancestors, the oldest ones may have been dropped from memory. Fetch them
          // again.
          if (held.get(effect.block) === null && chain.stateOf(effect.block) === null)
            return void fetchOld(effect.block, [], 1).catch(ports.fatal);
          return validate(effect.block);
        case 'fetch':
          if (effect.count) return void fetchOld(effect.block, effect.from, effect.count).catch(ports.fatal);
          return void fetch(effect.block, effect.from).catch(ports.fatal);
        case 'publish':
          return publish(effect.block);
        case 'sync':
          return startSync(effect);
        case 'adopt':
          return void finality.adopt(effect.head, effect.final, effect.certificate).catch(ports.fatal);
        case 'report':
          return ports.report(effect.evidence);
        default:
          return unreachable(effect);
      }
    },
    retryOrphans,
  };
}
