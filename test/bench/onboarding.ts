/** Adds funded accounts to a running network, as a member does for its customers. */
import { publicKeyOf } from '#crypto';
import { type AccountPlan, plannedAddress } from '../../cli/network/plan.ts';
import { createTransactionBody, operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { accountAddress } from '../../ledger/crypto/keys.ts';
import { ROLES } from '../../ledger/module/operation.ts';
import { addAccount } from '../../ledger/system/members/add-account.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import type { ChainId, MemberId, PublicKey } from '../../ledger/types/ids.ts';
import { encodeTransaction, type Operation } from '../../ledger/types/transaction.ts';
import { newKey, type Sender, TOKEN } from '../support/funded-network.ts';
import type { BenchNetwork } from './bench-network.ts';
import { runLoad, VALID_MS } from './load.ts';
import { pack } from './packed-transactions.ts';

/** Two operations each. */
const ACCOUNTS_PER_TRANSACTION = 50;
/** Their transactions fit into one sender's share of the mempool. */
const ACCOUNTS_PER_ROUND = 25_000;
/** Enough for a few payments. The manager has a million times as much. */
const BASE_UNITS = 1_000n;

const managerKey = newKey();
/** An account that may add others. Pass it to the network as one of `moreAccounts` of the first organisation. */
export const manager: AccountPlan = { keys: [publicKeyOf(managerKey)], roles: ROLES };

export const accountOperation = (key: PublicKey): Operation =>
  operationOf(addAccount, { member: 'org0' as MemberId, holders: { threshold: 1, keys: [key] }, roles: ['submit'] });

export function signAsManager(chainId: ChainId, operations: readonly Operation[]): Uint8Array {
  const validUntil = Date.now() + VALID_MS;
  const body = createTransactionBody({ chainId, sender: plannedAddress(manager), validUntil, operations });
  return encodeTransaction(signTransaction(body, [managerKey]));
}

/** Resolves to `count` new senders once all nodes have their accounts. */
export async function onboard(
  { genesis, nodes }: BenchNetwork,
  count: number,
  onProgress: (done: number) => void,
): Promise<Sender[]> {
  const senders: Sender[] = [];

  function addSender(): Operation[] {
    const key = newKey();
    // A copy, or the expanded form of every key would stay in memory.
    const publicKey = publicKeyOf({ ...key });
    const address = accountAddress(1, [publicKey]);
    senders.push({ key, address });
    return [accountOperation(publicKey), operationOf(transfer, { token: TOKEN, to: address, amount: BASE_UNITS })];
  }

  const nextTransaction = (): Uint8Array => {
    const length = Math.min(ACCOUNTS_PER_TRANSACTION, count - senders.length);
    return signAsManager(genesis.chainId, Array.from({ length }, addSender).flat());
  };

  while (senders.length < count) {
    const accounts = Math.min(ACCOUNTS_PER_ROUND, count - senders.length);
    await runLoad(nodes, pack(Math.ceil(accounts / ACCOUNTS_PER_TRANSACTION), nextTransaction), () => {});
    onProgress(senders.length);
  }
  return senders;
}
