/** Who pays what to whom in a load of transfers. */
import { operationOf } from '../../client/transactions/transaction.ts';
import { below, rng } from '../../consensus/rng.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { type Sender, TOKEN } from '../support/funded-network.ts';

/** In base units. All amounts take one byte, so all transfers have the same length. */
const AMOUNT_MAX = 255;

/**
 * Returns payment number `at` among at least two accounts, which take turns to send. Recipient and amount are random,
 * but the same in every run. They must not follow a pattern: payments that cancel out within a block reach neither the
 * state tree nor the database.
 */
export function paymentAt(accounts: readonly Pick<Sender, 'address'>[], at: number): Operation {
  const random = rng(BigInt(at));
  const { address: to } = accounts[(at + 1 + below(random, accounts.length - 1)) % accounts.length]!;
  return operationOf(transfer, { token: TOKEN, to, amount: BigInt(1 + below(random, AMOUNT_MAX)) });
}
