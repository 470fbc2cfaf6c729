/** Measures `balanceOf` of an ERC-20 in the first blocks of a long chain, beside the same in its newest block. */
import { encodeDeployData, encodeFunctionData, getContractAddress, type Hex, keccak256, toHex } from 'viem';
import { publicKeyOf } from '#crypto';
import { loadInterpreter } from '#evm';
import { plannedAddress } from '../../cli/network/plan.ts';
import { operationOf, signTransaction } from '../../client/transactions/transaction.ts';
import { identify } from '../../ledger/crypto/ids.ts';
import { evmAddressOf } from '../../ledger/system/members/alias.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { bytesOf } from '../../modules/evm/rules/addresses.ts';
import { call } from '../../modules/evm/rules/call.ts';
import { artifactOf } from '../modules/evm/contracts.ts';
import { newKey } from '../support/funded-network.ts';
import { startBenchNetwork } from './bench-network.ts';
import { catchUp } from './catch-up.ts';
import { writeBlocks } from './certified-chain.ts';
import { type BenchProgress, type BenchResult, percentile, rounded } from './result.ts';

const HOLDERS = 20_000;
const MINTED_PER_BLOCK = 4;
const CALLS = 1_000;
const START_MS = 120_000;

const holderOf = (number: number): Hex => keccak256(toHex(number % HOLDERS)).slice(0, 42) as Hex;

/** Each block changes the balances of four holders. Each call asks for another holder in another block. */
export async function benchPast(blocks: number, progress: BenchProgress): Promise<BenchResult> {
  await loadInterpreter();
  const key = newKey();
  const manager = { keys: [publicKeyOf(key)], roles: ['submit', 'manage'] } as const;
  await using network = await startBenchNetwork({
    validators: 1,
    senders: 1,
    moreAccounts: [[manager]],
    isStopped: true,
  });
  const sender = plannedAddress(manager);
  const coin = artifactOf('Standard', 'Coin');
  const token = getContractAddress({ from: evmAddressOf(sender), nonce: 0n });
  await writeBlocks(network.nodes, blocks, (height, parentTime) => {
    progress('Writing blocks', height, blocks);
    const args = [Array.from({ length: MINTED_PER_BLOCK }, (_, i) => holderOf(MINTED_PER_BLOCK * height + i))];
    const data =
      height === 1 ? encodeDeployData({ ...coin, args }) : encodeFunctionData({ ...coin, functionName: 'mint', args });
    const operations = [operationOf(call, { to: height === 1 ? null : token, data: bytesOf(data) })];
    const { chainId } = network.genesis;
    const body = { chainId, sender, validUntil: parentTime + 60_000, salt: new Uint8Array(8), after: null, operations };
    return { time: parentTime + 1, transactions: [identify(signTransaction(body, [key]))] };
  });
  const node = network.nodes[0]!;
  await catchUp(node, blocks, START_MS, () => {});

  async function timeMs(number: number, block: string): Promise<number> {
    const data = encodeFunctionData({ ...coin, functionName: 'balanceOf', args: [holderOf(7_919 * number)] });
    const began = performance.now();
    unwrap(await node.rpc.call('eth_call', { call: { to: token, data }, block }));
    return performance.now() - began;
  }
  const newest: number[] = [];
  const past: number[] = [];
  for (let number = 0; number < 2 * CALLS; number++) {
    progress('Calling', number + 1, 2 * CALLS);
    newest.push(await timeMs(number, 'latest'));
    past.push(await timeMs(number, toHex(1 + (number % Math.ceil(blocks / 50)))));
  }
  // The first half warms the node up.
  const [limit, value] = [newest, past].map(times => rounded(percentile(times.slice(CALLS), 0.5), 2)) as [
    number,
    number,
  ];
  const figures = { blocks, p99Ms: rounded(percentile(past.slice(CALLS), 0.99), 2), firstMs: rounded(past[0]!, 2) };
  return { name: 'past', value, unit: 'ms', ratio: rounded(value / limit, 2), limit, figures };
}
