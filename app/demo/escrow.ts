/** Payment on delivery: Mercato's money waits in a contract until the ledger shows that Mercato holds the pallet. */

import { join } from 'node:path';
import type { FinalReceipt, Receipt } from '../../client/api.ts';
import { formatAmount } from '../../client/text/amount.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { evmAddressOf } from '../../ledger/system/members/alias.ts';
import { FaultError, unwrap } from '../../ledger/types/errors.ts';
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
import type { DemoNetwork } from './network.ts';
import { BUYER, PALLET_PRICE, SELLER, TOKEN } from './participants.ts';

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
