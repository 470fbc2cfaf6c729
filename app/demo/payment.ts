/** Alice pays Bob, and the payment is proved in a way that anybody can check without a node. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readGenesis } from '../../cli/ledger/chain-info.ts';
import { verifyProofFile } from '../../cli/ledger/proof.ts';
import { formatAmount } from '../../client/text/amount.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { decodeResponseBase64 } from '../../client/transactions/transaction-file.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { BlockId, TransactionId } from '../../ledger/types/ids.ts';
import { CLI_MODULES } from '../cli.ts';
import { PROOF_FILE } from './directory.ts';
import type { DemoNetwork } from './network.ts';
import { ALICE, BOB, type Person, TOKEN } from './participants.ts';

const AMOUNT = 1_250n;

export interface Payment {
  readonly transaction: TransactionId;
  readonly height: number;
  readonly amount: string;
}

/** Throws if the ledger refuses the payment. */
export async function pay({ rpcOf, wallets, signal }: DemoNetwork): Promise<Payment> {
  const to = wallets.get(BOB.id)!.address;
  const payment = operationOf(transfer, { token: TOKEN.symbol, to, amount: AMOUNT });
  const sent = await sendTransaction(rpcOf(ALICE.member), wallets.get(ALICE.id)!, [payment], { signal });
  const { transaction, height } = unwrap(sent);
  return { transaction, height, amount: formatAmount(AMOUNT, TOKEN.decimals) };
}

/** Reads the balance of a person from their own node. */
export async function balanceOf(
  { rpcOf, wallets }: DemoNetwork,
  { id, member }: Omit<Person, 'funds'>,
): Promise<string> {
  const { balances } = unwrap(await rpcOf(member).call('account_get', { address: wallets.get(id)!.address }));
  const held = balances.find(balance => balance.token === TOKEN.symbol);
  return formatAmount(BigInt(held?.amount ?? '0'), TOKEN.decimals);
}

export interface CheckedProof {
  readonly file: string;
  readonly bytes: number;
  readonly transaction: TransactionId | null;
  readonly block: BlockId;
  readonly height: number;
  readonly assumption: string;
  /** How many blocks follow it, on a network where validators do not certify blocks; null otherwise. */
  readonly depth: number | null;
}

/** Exports the proof of the payment and checks the file against genesis.json. After the export no node is called. */
export async function prove({ home, genesisFile, rpcOf }: DemoNetwork, payment: Payment): Promise<CheckedProof> {
  const { bundle } = unwrap(await rpcOf(BOB.member).call('tx_getProof', { id: payment.transaction }));
  const bytes = decodeResponseBase64(bundle);
  const file = join(home, PROOF_FILE);
  writeFileSync(file, bytes);
  const verified = verifyProofFile(file, readGenesis(genesisFile), CLI_MODULES);
  const { claim, block, height, assumption } = verified;
  const transaction = claim.type === 'transaction' ? claim.id : null;
  const depth = verified.finality === 'probabilistic' ? verified.depth : null;
  return { file, bytes: bytes.length, transaction, block, height, assumption, depth };
}
