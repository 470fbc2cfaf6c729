/**
 * The payments of the demo. Alice pays Bob, which is proved in a way that anybody can check without a node. Mercato's
 * money waits in a contract until the ledger shows that Mercato holds the pallet.
 */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { readGenesis } from '../../cli/ledger/chain-info.ts';
import { verifyProofFile } from '../../cli/ledger/proof.ts';
import type { FinalReceipt, Receipt } from '../../client/api.ts';
import { formatAmount } from '../../client/text/amount.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { decodeResponseBase64 } from '../../client/transactions/transaction-file.ts';
import { evmAddressOf } from '../../ledger/system/members/alias.ts';
import { transfer } from '../../ledger/system/tokens/transfer.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
import type { BlockId, TransactionId } from '../../ledger/types/ids.ts';
import type { Operation } from '../../ledger/types/transaction.ts';
import { ownArtifact } from '../../modules/evm/cli/artifact.ts';
import { SOLIDITY } from '../../modules/evm/cli/imports.ts';
import { bytesOf, tokenAddressOf } from '../../modules/evm/rules/addresses.ts';
import { call } from '../../modules/evm/rules/call.ts';
import { runIn } from '../../modules/evm/rules/events.ts';
import { link } from '../../modules/evm/rules/link.ts';
import type { Hex } from '../../modules/evm/rules/port.ts';
import { fetchCode } from '../../modules/sources/cli/deployed-code.ts';
import { prepareFiles } from '../../modules/sources/cli/prepare.ts';
import { upload } from '../../modules/sources/cli/upload.ts';
import { CLI_MODULES } from '../cli.ts';
import { type DemoNetwork, PROOF_FILE } from './network.ts';
import { ALICE, BOB, BUYER, PALLET_PRICE, type Person, SELLER, TOKEN } from './participants.ts';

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

const PALLET = 'urn:epc:id:sscc:9521003.0000000010';
const WEEK_SECONDS = 7 * 24 * 60 * 60;

export interface Escrow {
  readonly contract: Hex;
  readonly amount: string;
  /** What the contract said to the seller while the pallet was on the road. */
  readonly beforeDelivery: string;
}

export interface PaidEscrow extends Escrow {
  readonly height: number;
}

const asIs = (text: string): Hex => text as Hex;

async function dataOf(name: string, ...given: readonly string[]): Promise<Hex> {
  const { ERC20, encodeCall, findFunction } = await import('../../modules/evm/cli/abi.ts');
  return encodeCall(findFunction([...ERC20, ...ownArtifact('PayOnDelivery').abi], name, given.length), given, asIs);
}

const calling = (to: Hex | null, data: Hex): Operation => operationOf(call, { to, data: bytesOf(data) });

const trySending = ({ rpcOf, wallets, signal }: DemoNetwork, member: string, ...operations: readonly Operation[]) =>
  sendTransaction(rpcOf(member), wallets.get(member)!, operations, { signal });

const sendAs = async (...given: Parameters<typeof trySending>): Promise<FinalReceipt> =>
  unwrap(await trySending(...given));

async function publishSource(network: DemoNetwork, contract: Hex): Promise<void> {
  const rpc = network.rpcOf(BUYER);
  const files = prepareFiles(join(SOLIDITY, 'PayOnDelivery.json'), await fetchCode(rpc, contract), {});
  const send = (operations: readonly Operation[]) => trySending(network, BUYER, ...operations);
  unwrap(await upload(rpc, { contract, files, creation: null, send }));
}

export async function openEscrow(network: DemoNetwork): Promise<Escrow> {
  const { encodeDeployment, revertText } = await import('../../modules/evm/cli/abi.ts');
  const { abi, bytecode } = ownArtifact('PayOnDelivery');
  const token = tokenAddressOf(TOKEN.symbol);
  const price = String(PALLET_PRICE);
  const deadline = String(Math.floor(Date.now() / 1_000) + WEEK_SECONDS);
  const account = network.wallets.get(SELLER)!.address;
  const terms = [token, evmAddressOf(account), PALLET, deadline];
  const deployment = calling(null, encodeDeployment(abi, bytecode as Hex, terms, asIs));
  const deployed = await sendAs(network, BUYER, operationOf(link, { account }), deployment);
  const contract = runIn(deployed.events)!.created!;
  await publishSource(network, contract);
  const approval = calling(token, await dataOf('approve', contract, price));
  await sendAs(network, BUYER, approval, calling(contract, await dataOf('deposit', price)));
  const early = await trySending(network, SELLER, calling(contract, await dataOf('release')));
  if (!early.ok && early.error.code !== 'REVERTED') throw new FaultError(early.error);
  const beforeDelivery = early.ok ? 'paid' : revertText(abi, (early.error.data!.receipt as Receipt).concerns as Hex);
  return { contract, amount: formatAmount(PALLET_PRICE, TOKEN.decimals), beforeDelivery };
}

export async function releaseEscrow(network: DemoNetwork, escrow: Escrow): Promise<PaidEscrow> {
  const { height } = await sendAs(network, SELLER, calling(escrow.contract, await dataOf('release')));
  return { ...escrow, height };
}
