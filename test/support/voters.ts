/** Accounts that vote for the members of a network, one for each. */
import { publicKeyOf } from '#crypto';
import { type AccountPlan, plannedAddress } from '../../cli/network/plan.ts';
import type { Rpc } from '../../client/rpc/rpc.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { parsePublicKey } from '../../ledger/crypto/keys.ts';
import { validatorAddress } from '../../ledger/system/validators/declare-ready.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import { assert } from '../../ledger/types/assert.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { newKey, type Sender } from './funded-network.ts';
import { eventually } from './wait-until.ts';

export interface Voters {
  /** For the plan of the network. */
  readonly moreAccounts: readonly (readonly AccountPlan[])[];
  readonly wallets: readonly Sender[];
  /** The transactions that they have sent. */
  readonly sent: readonly TransactionId[];
  /** Proposes, and votes until that has passed. Awaits `deciding` before it sends the last vote, whose height it returns. */
  pass(rpc: Rpc, proposing: Operation, deciding?: () => unknown): Promise<{ proposal: TransactionId; height: number }>;
  /** Also waits until the change is made, unless it names a later height. */
  decide(rpc: Rpc, proposing: Operation, deciding?: () => unknown): Promise<void>;
}

/** Whether the change of a proposal no longer waits for the validators, or names a later height. */
async function isSettled(rpc: Rpc, proposal: TransactionId, votedAt: number): Promise<boolean> {
  const awaited = await rpc.call('validator_listAwaited', {});
  if (!awaited.ok) return awaited.error.code === 'METHOD_NOT_FOUND';
  const change = awaited.value.items.find(each => each.proposal === proposal)?.change;
  return change === undefined || (change.type === 'module' && change.from > votedAt + 1);
}

/** The ids of the transactions in which the present validators have declared that they are ready. */
export async function declarationsAt(rpc: Rpc): Promise<string[]> {
  const { items } = unwrap(await rpc.call('validator_list', {}));
  const addresses = items.map(({ key }) => validatorAddress(parsePublicKey(key)!));
  const histories = await Promise.all(addresses.map(address => rpc.call('account_getHistory', { address })));
  return histories.flatMap(history => unwrap(history).items.map(({ transaction }) => transaction));
}

/** For members whose validators have a power of 1. */
export function createVoters(members: number): Voters {
  const keys = Array.from({ length: members }, newKey);
  const plans = keys.map((key): AccountPlan => ({ keys: [publicKeyOf(key)], roles: ['submit', 'validate'] }));
  const wallets = keys.map((key, i) => ({ key, address: plannedAddress(plans[i]!) }));
  const sent: TransactionId[] = [];

  async function send(rpc: Rpc, voter: number, operation: Operation) {
    const receipt = unwrap(await sendTransaction(rpc, wallets[voter]!, [operation]));
    assert(receipt.succeeded, `a vote was refused: ${JSON.stringify(receipt)}`);
    sent.push(receipt.transaction);
    return receipt;
  }

  const pass: Voters['pass'] = async (rpc, proposing, deciding = () => {}) => {
    let last = await send(rpc, 0, proposing);
    const proposal = last.transaction;
    const needed = Number(last.events.find(({ kind }) => kind === 'validators.voted')!.attributes.needed);
    for (let voter = 1; voter < needed; voter++) {
      if (voter === needed - 1) await deciding();
      last = await send(rpc, voter, operationOf(vote, { proposal }));
    }
    return { proposal, height: last.height };
  };

  return {
    moreAccounts: plans.map(plan => [plan]),
    wallets,
    sent,
    pass,
    async decide(rpc, proposing, deciding) {
      const { proposal, height } = await pass(rpc, proposing, deciding);
      await eventually('the validators are ready', () => isSettled(rpc, proposal, height));
    },
  };
}
