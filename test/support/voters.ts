/** Accounts that vote for the members of a network, one for each. */
import { publicKeyOf } from '#crypto';
import { type AccountPlan, plannedAddress } from '../../cli/network/plan.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import { assert } from '../../ledger/types/assert.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { newKey } from './funded-network.ts';

export interface Voters {
  /** For the plan of the network. */
  readonly moreAccounts: readonly (readonly AccountPlan[])[];
  /** The transactions that they have sent. */
  readonly sent: readonly TransactionId[];
  /**
   * Proposes, and votes until that is decided. Awaits `deciding` before it sends the last vote. Returns the vote's height.
   */
  decide(rpc: Rpc, proposing: Operation, deciding?: () => unknown): Promise<number>;
}

/** For members whose validators have a power of 1. */
export function createVoters(members: number): Voters {
  const keys = Array.from({ length: members }, newKey);
  const plans = keys.map((key): AccountPlan => ({ keys: [publicKeyOf(key)], roles: ['submit', 'validate'] }));
  const sent: TransactionId[] = [];

  async function send(rpc: Rpc, voter: number, operation: Operation) {
    const wallet = { key: keys[voter]!, address: plannedAddress(plans[voter]!) };
    const receipt = unwrap(await sendTransaction(rpc, wallet, [operation]));
    assert(receipt.succeeded, `a vote was refused: ${JSON.stringify(receipt)}`);
    sent.push(receipt.transaction);
    return receipt;
  }

  return {
    moreAccounts: plans.map(plan => [plan]),
    sent,
    async decide(rpc, proposing, deciding = () => {}) {
      let last = await send(rpc, 0, proposing);
      const proposal = last.transaction;
      const needed = Number(last.events.find(({ kind }) => kind === 'validators.voted')!.attributes.needed);
      for (let voter = 1; voter < needed; voter++) {
        if (voter === needed - 1) await deciding();
        last = await send(rpc, voter, operationOf(vote, { proposal }));
      }
      return last.height;
    },
  };
}
