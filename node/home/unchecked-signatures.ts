/**
 * Checks that the benchmark setting that disables the verification of clients' signatures is safe. Anyone who can reach
 * a node with this setting can spend what belongs to others. It is therefore limited to nodes that only programs on the
 * same machine can reach, and to chains that are made for benchmarks.
 */
import type { Fault } from '../../ledger/types/errors.ts';
import type { ChainId } from '../../ledger/types/ids.ts';
import { endpointText, isLoopback } from '../../server/endpoint.ts';
import type { Config } from './config.ts';

const BENCH_CHAIN_PREFIX = 'bench-';

const KEY = 'bench.uncheckedSignatures';
const HINT = `remove ${KEY} from config.toml and its variable from the environment`;

const isLoopbackPeer = (address: string): boolean => /^\/(ip4\/127\.\d+\.\d+\.\d+|ip6\/::1)\//.test(address);

/**
 * Returns a fault if a node of `chainId` must not run with `config`; null if it may. In this order:
 * UNCHECKED_ON_REAL_CHAIN, and UNCHECKED_BEYOND_LOOPBACK for an address to listen on or a peer.
 */
export function uncheckedFault({ bench, network, rpc, metrics }: Config, chainId: ChainId): Fault | null {
  if (!bench.uncheckedSignatures) return null;
  if (!chainId.startsWith(BENCH_CHAIN_PREFIX))
    return {
      code: 'UNCHECKED_ON_REAL_CHAIN',
      message: `${KEY} is on, and the chain is ${chainId}`,
      hint: `${HINT}: it is for chains whose id begins with ${BENCH_CHAIN_PREFIX}`,
      data: { key: KEY, chainId },
    };
  const exposed = Object.entries({ network, rpc, metrics }).find(([, { listen }]) => !isLoopback(listen.host));
  if (exposed) return beyondLoopback(`${exposed[0]}.listen`, endpointText(exposed[1].listen));
  const peer = network.peers.find(address => !isLoopbackPeer(address));
  return peer === undefined ? null : beyondLoopback('network.peers', peer);
}

const beyondLoopback = (where: string, address: string): Fault => ({
  code: 'UNCHECKED_BEYOND_LOOPBACK',
  message: `${KEY} is on, and ${where} is ${address}`,
  hint: `${HINT}, or keep the node on addresses of this machine such as 127.0.0.1`,
  data: { key: where, address },
});
