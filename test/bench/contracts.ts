/** Measures transfers of OpenZeppelin's ERC-20, signed as Ethereum transactions, beside plain transfers. */
import { secp256k1 } from '@noble/curves/secp256k1.js';
import { encodeDeployData, encodeFunctionData, type Hex, keccak256, serializeTransaction, toHex } from 'viem';
import { privateKeyToAddress } from 'viem/accounts';
import { publicKeyOf } from '#crypto';
import { plannedAddress } from '../../cli/network/plan.ts';
import { sendTransaction } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import type { MemberId } from '../../ledger/types/ids.ts';
import { encodeTransaction, type Operation } from '../../ledger/types/transaction.ts';
import { envelopeOf } from '../../modules/evm/client/envelope.ts';
import { bytesOf, numericChainId } from '../../modules/evm/rules/addresses.ts';
import { allow } from '../../modules/evm/rules/allow.ts';
import { call } from '../../modules/evm/rules/call.ts';
import { runIn } from '../../modules/evm/rules/events.ts';
import { artifactOf } from '../modules/evm/contracts.ts';
import { newKey } from '../support/funded-network.ts';
import { type BenchNetwork, startBenchNetwork } from './bench-network.ts';
import { runLoad } from './load.ts';
import { pack } from './packed-transactions.ts';
import type { BenchProgress, BenchResult } from './result.ts';
import { throughputResult } from './throughput-result.ts';
import { benchTps, type TpsOptions } from './tps.ts';

/** So many senders are allowed, or get tokens, in one transaction. */
const GROUP = 100;
/** Plain transfers are so much faster that their run needs more of them. */
const PLAIN_PER_CALL = 4;
/** A transaction is held back until its nonce is next, and a pool holds 6,250 of those for a member. */
const WAITING_MAX = 3_000;

interface Signer {
  readonly secret: Hex;
  readonly address: Hex;
}

/** The limit is the throughput of `tps`. */
export async function benchContracts(options: TpsOptions, progress: BenchProgress): Promise<BenchResult> {
  const { transactions: count, validators, senders } = options;
  const { value: limit } = await benchTps({ ...options, transactions: PLAIN_PER_CALL * count }, progress);
  const key = newKey();
  const manager = { keys: [publicKeyOf(key)], roles: ['submit', 'manage'] } as const;
  await using network = await startBenchNetwork({ validators, senders: 1, moreAccounts: [[manager]] });
  const { rpc } = network.nodes[0]!;
  const send = async (operations: Operation[]) =>
    unwrap(await sendTransaction(rpc, { address: plannedAddress(manager), key }, operations));
  const signers = Array.from({ length: senders }, (_, i): Signer => {
    const secret = keccak256(toHex(i));
    return { secret, address: privateKeyToAddress(secret).toLowerCase() as Hex };
  });
  const addresses = signers.map(({ address }) => address);
  const member = 'org0' as MemberId;
  for (let at = 0; at < senders; at += GROUP)
    await send(
      addresses.slice(at, at + GROUP).map(address => operationOf(allow, { address, member, mayDeploy: false })),
    );
  const coin = artifactOf('Standard', 'Coin');
  const calling = (to: Hex | null, data: Hex) => [operationOf(call, { to, data: bytesOf(data) })];
  const token = runIn((await send(calling(null, encodeDeployData({ ...coin, args: [[]] })))).events)!.created!;
  for (let at = 0; at < senders; at += GROUP)
    await send(
      calling(token, encodeFunctionData({ ...coin, functionName: 'mint', args: [addresses.slice(at, at + GROUP)] })),
    );

  const run = async (step: string, first: number) => {
    const transactions = signTransfers(network, signers, token, first, count, progress);
    return {
      transactions,
      load: await runLoad(network.nodes, transactions, done => progress(step, done, count), network.nodes, WAITING_MAX),
    };
  };
  await run('Warming up', 0);
  const measured = await run('Committing', count);
  // A transfer that has reverted would be recorded as fast.
  const last = unwrap(await rpc.call('eth_getBlockReceipts', { block: 'latest' }))!;
  if (last.some(({ status }) => status !== '0x1')) throw new Error('a transfer of the load has failed');
  return throughputResult('contracts', network, {
    ...measured,
    limit,
    figures: { senders, warmUpTransactions: count },
  });
}

/** Senders take turns, starting with transfer number `first`. Each sends all its transfers to one node. */
function signTransfers(
  { genesis: { chainId, limits } }: BenchNetwork,
  signers: readonly Signer[],
  to: Hex,
  first: number,
  count: number,
  progress: BenchProgress,
) {
  const numbers = Array.from({ length: count }, (_, i) => first + i);
  const shareOf = (number: number) => Math.floor(((number % signers.length) * 4) / signers.length);
  numbers.sort((a, b) => shareOf(a) - shareOf(b) || a - b);
  return pack(count, at => {
    const number = numbers[at]!;
    const { secret, address } = signers[number % signers.length]!;
    const args = [signers[(7 * number + 1) % signers.length]!.address, 1];
    const data = encodeFunctionData({ abi: artifactOf('Standard', 'Coin').abi, functionName: 'transfer', args });
    const nonce = Math.floor(number / signers.length);
    const fields = { type: 'eip1559', chainId: numericChainId(chainId), nonce, gas: 100_000n, to, data } as const;
    const hash = keccak256(serializeTransaction(fields), 'bytes');
    const signed = secp256k1.sign(hash, bytesOf(secret), { prehash: false, format: 'recovered' });
    const signature = { yParity: signed[0]!, r: toHex(signed.subarray(1, 33)), s: toHex(signed.subarray(33)) };
    progress('Signing', at + 1, count);
    const raw = bytesOf(serializeTransaction(fields, signature));
    return encodeTransaction(envelopeOf({ chainId, limits, now: Date.now() }, address, raw));
  });
}
