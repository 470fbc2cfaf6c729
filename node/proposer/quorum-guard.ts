/**
 * Bonds and the removal of a node take effect without a vote, and the ledger cannot know which validators run. So no
 * node admits, keeps or proposes a transaction after which those that it is connected to would lack a quorum. The
 * proposer sees transactions in order, also those that were admitted at once. That changes no result.
 */

import type { BlockState } from '../../ledger/block-state.ts';
import type { Chain } from '../../ledger/chain.ts';
import { configAfter } from '../../ledger/chain-config.ts';
import { BlockExecution } from '../../ledger/execute.ts';
import { createSenderCache } from '../../ledger/sender-cache.ts';
import { CERTIFICATE_RULES } from '../../ledger/types/certificate.ts';
import type { Fault } from '../../ledger/types/errors.ts';
import type { Millis, NodeId, PublicKey } from '../../ledger/types/ids.ts';
import type { Receipt } from '../../ledger/types/receipt.ts';
import { type IdentifiedTransaction, summaryOf } from '../../ledger/types/transaction.ts';
import { totalPower } from '../../ledger/types/validator.ts';
import { fault } from '../../server/errors.ts';
import { nextBlockTime } from '../clock.ts';
import type { ReceiptGuard } from '../intake/receipt-guard.ts';

const KIND = /staking\.(bond|unbond|slash)|members\.(removeNode|moveAccount)/;

const QUORUM_AWAY: Fault = fault(
  'QUORUM_AWAY',
  'this would stop the network: afterwards, the validators that run would lack a quorum',
);

export interface RunningNode {
  readonly key: PublicKey;
  readonly validator: NodeId | null;
}

export interface QuorumGuardPorts {
  readonly chain: Pick<Chain, 'final' | 'head' | 'rules'>;
  /** This node, and its peers. */
  running(): readonly RunningNode[];
  now(): Millis;
}

export interface QuorumGuard extends ReceiptGuard {
  /** Returns the index of the first receipt after which the network would stand still, or -1. */
  firstStopping(parent: BlockState, receipts: readonly Receipt[]): number;
  /** Whether the transaction would stop the network as the first of the next block. */
  wouldStop(transaction: IdentifiedTransaction): boolean;
}

export const mayStop = (transaction: IdentifiedTransaction): boolean =>
  summaryOf(transaction).operations.some(({ kind }) => KIND.test(kind));

const changesQuorum = ({ events }: Receipt): boolean =>
  events.some(({ kind }) => kind === 'staking.powerChanged' || kind === 'members.nodeRemoved');

export function createQuorumGuard({ chain, running, now }: QuorumGuardPorts): QuorumGuard {
  function firstStopping(parent: BlockState, receipts: readonly Receipt[]): number {
    const rule = CERTIFICATE_RULES.get(configAfter(chain.rules, parent).engine);
    if (rule === undefined || !receipts.some(changesQuorum)) return -1;
    const powers = new Map<string, number>(parent.validators.map(({ key, power }) => [key, power]));
    const nodes = running();
    const removed = new Set<string>();

    function hasQuorum(): boolean {
      const set = Array.from(powers, ([key, power]) => ({ key: key as NodeId, power }));
      const needed = rule!.quorum(totalPower(set));
      const linked = set.filter(({ key }) => nodes.some(node => node.validator === key && !removed.has(node.key)));
      // A validator that has a quorum by itself needs no connection.
      const isAlone = nodes.some(({ validator }) => (powers.get(validator ?? '') ?? 0) >= needed);
      return isAlone || totalPower(linked) >= needed;
    }

    return receipts.findIndex(receipt => {
      if (!changesQuorum(receipt)) return false;
      // A node that reaches others only through relays cannot judge. Votes have a guard of their own.
      const canJudge = hasQuorum() && receipt.events.every(({ kind }) => kind !== 'validators.changed');
      for (const { kind, attributes } of receipt.events) {
        if (kind === 'staking.powerChanged') powers.set(attributes.validator!, Number(attributes.power));
        if (kind === 'members.nodeRemoved') removed.add(attributes.key!);
        if (kind === 'members.nodeAdded' && attributes.role === 'validator') removed.delete(attributes.key!);
      }
      return canJudge && !hasQuorum();
    });
  }

  return {
    kinds: () => KIND,
    refusalOf: async receipt => (firstStopping(chain.head, [receipt]) === 0 ? QUORUM_AWAY : null),
    firstStopping,
    wouldStop(transaction) {
      if (!mayStop(transaction)) return false;
      const parent = { ...chain.final, senders: createSenderCache() };
      const receipt = new BlockExecution(chain.rules, parent, nextBlockTime(parent, now)).applyTransaction(transaction);
      return receipt.ok && firstStopping(parent, [receipt.value]) === 0;
    },
  };
}
