/** What tools ask before they send: the network, the node, and fees, which are 0. */

import * as v from 'valibot';
import { keccak256 } from '../../../ledger/crypto/keccak.ts';
import { err, ok } from '../../../ledger/types/errors.ts';
import { type Method, method } from '../../../node/module.ts';
import { integer, textLike, type ValueOf } from '../../../server/schemas.ts';
import { VERSION } from '../../../server/version.ts';
import { bytesOf, hexOf, numericChainId } from '../rules/addresses.ts';
import { blockGasMax, ETHEREUM_GAS_MAX } from '../rules/gas.ts';
import { finalHeightOf, numberOf } from './block-names.ts';
import type { EvmPorts } from './ports.ts';
import { address, blockTag, data, evmFault, hash, lower, quantity, quantityOf } from './schemas.ts';

/** Each is read. Tools ask for up to 20. */
const HISTORY_BLOCKS_MAX = 32;

const fact = <S extends v.GenericSchema>(name: string, summary: string, result: S, read: () => ValueOf<S>): Method =>
  method({ name, summary, params: {}, result, handler: () => ok(read()) });

export function networkMethods(ports: EvmPorts): Method[] {
  const { chain, node, viewAt } = ports;
  const chainId = (): number => numericChainId(chain.status().chainId);
  const progress = v.object({ startingBlock: quantity, currentBlock: quantity, highestBlock: quantity });
  return [
    fact('eth_chainId', 'Returns the numeric chain id.', quantity, () => quantityOf(chainId())),
    fact('net_version', 'Returns the same in decimal.', textLike('1337'), () => String(chainId())),
    fact('net_listening', 'Returns true.', v.boolean(), () => true),
    fact('net_peerCount', 'Returns how many nodes are connected.', quantity, () => quantityOf(node.peers().length)),
    fact('web3_clientVersion', 'Returns the release.', textLike('Quorate/v0.1.0'), () => `Quorate/v${VERSION}`),
    fact('eth_accounts', 'Returns an empty list: a node holds no keys.', v.array(address), () => []),
    fact('eth_gasPrice', 'Returns 0.', quantity, () => '0x0'),
    fact('eth_maxPriorityFeePerGas', 'Returns 0.', quantity, () => '0x0'),
    fact('eth_syncing', 'Returns false, unless the node catches up.', v.union([v.boolean(), progress]), () => {
      const { syncing, blocksBehind } = chain.syncStatus();
      const currentBlock = quantityOf(numberOf(ports, chain.finalHeight));
      const highestBlock = quantityOf(numberOf(ports, chain.finalHeight + blocksBehind));
      return syncing && { startingBlock: '0x0', currentBlock, highestBlock };
    }),
    method({
      name: 'web3_sha3',
      summary: 'Returns the Keccak-256 hash of up to 32 KiB.',
      params: { data: v.pipe(data, v.maxLength(2 + 65_536)) },
      result: hash,
      handler: params => ok(hexOf(keccak256(bytesOf(lower(params.data))))),
    }),
    method({
      name: 'eth_feeHistory',
      summary: `Returns fees of 0 for up to ${HISTORY_BLOCKS_MAX} blocks, and how full they were.`,
      params: {
        count: v.union([quantity, integer('a number of blocks')]),
        newest: blockTag,
        percentiles: v.optional(v.pipe(v.array(v.number()), v.maxLength(100))),
      },
      result: v.object({
        oldestBlock: quantity,
        baseFeePerGas: v.array(quantity),
        gasUsedRatio: v.array(v.number()),
        reward: v.array(v.array(quantity)),
      }),
      errors: ['EVM_REFUSED'],
      work: 'search',
      *handler({ count, newest, percentiles = [] }) {
        const last = finalHeightOf(ports, newest);
        if (!last.ok) return last;
        const oldest = Math.max(0, last.value + 1 - Math.min(Number(count), HISTORY_BLOCKS_MAX));
        const gasUsedRatio: number[] = [];
        for (let height = oldest; height <= last.value; height++) {
          const view = viewAt(height);
          const gasLimit = blockGasMax(view?.summary?.gasMax ?? ETHEREUM_GAS_MAX);
          gasUsedRatio.push((view?.runs.at(-1)?.cumulativeGas ?? 0) / gasLimit);
          yield;
        }
        const baseFeePerGas = [0, ...gasUsedRatio].map(() => '0x0');
        const reward = percentiles.map(() => '0x0');
        return ok({
          oldestBlock: quantityOf(numberOf(ports, oldest)),
          baseFeePerGas,
          gasUsedRatio,
          reward: gasUsedRatio.map(() => reward),
        });
      },
    }),
    method({
      name: 'eth_sendTransaction',
      summary: 'Always fails, because a node holds no keys.',
      params: { transaction: v.unknown() },
      result: hash,
      errors: ['EVM_REFUSED'],
      handler: () =>
        err(evmFault('unknown account: a node holds no keys, so give your tool a private key to sign with')),
    }),
  ];
}
