/** Simulates partitions by blocking connections between the nodes of a network. */
import type { TestContext } from 'vitest';
import { startPeerProxy } from '../support/peer-proxy.ts';
import { createTestNetwork, type NetworkOptions, startAll, type TestNetwork } from './network.ts';

export interface PartitionProxy {
  /**
   * Blocks all traffic between nodes on different sides. `sides` has a number for each node of the network, in order.
   * Connections stay open but silent, as if a cable had been pulled.
   */
  partition(sides: readonly number[]): void;
  /** Blocks all traffic between the two nodes of each pair, in the same way. */
  silence(pairs: readonly (readonly [number, number])[]): void;
  /** Closes the connection between two nodes, and blocks new ones. */
  disconnect(a: number, b: number): void;
  /** Closes all connections of a node, and blocks new ones. */
  isolate(node: number): void;
  /** Closes all connections, and blocks new ones, except between nodes that are next to each other in the order. */
  connectNeighbours(): void;
  /** Closes all connections, and blocks new ones, except between the nodes for which `isLinked` is true. */
  connectOnly(isLinked: (a: number, b: number) => boolean): void;
  /** Lets all traffic pass again, including the data held back. */
  heal(): void;
}

/** Creates a network whose nodes connect through a proxy, starts them and waits until each is ready. */
export async function startProxiedNetwork(
  context: TestContext,
  options: NetworkOptions,
): Promise<{ readonly network: TestNetwork; readonly proxy: PartitionProxy }> {
  const network = await createTestNetwork(context, options);
  const proxy = await startPartitionProxy(context, network);
  await startAll(network);
  return { network, proxy };
}

/**
 * Starts a proxy for a network whose nodes are not running yet, and changes their configuration to connect through it.
 * The proxy stops when the test ends.
 */
export async function startPartitionProxy(
  { onTestFinished }: TestContext,
  { nodes }: TestNetwork,
): Promise<PartitionProxy> {
  const ALL = () => true;
  let passes: (from: number, to: number) => boolean = ALL;
  const { links, close } = await startPeerProxy(
    nodes.map(each => each.home),
    ({ input, output, from, to }) => {
      input.on('data', bytes => output.write(bytes));
      if (!passes(from, to)) input.pause();
    },
  );
  onTestFinished(close);

  function applyRule(next: typeof passes): void {
    passes = next;
    for (const { input, from, to } of links) {
      if (passes(from, to)) input.resume();
      else input.pause();
    }
  }

  /** Also closes the connections that are blocked. A node notices a silent one only after many seconds. */
  function cut(next: typeof passes): void {
    applyRule(next);
    for (const { input, from, to } of links) if (!passes(from, to)) input.destroy();
  }

  return {
    partition: sides => applyRule((from, to) => sides[from] === sides[to]),
    silence: pairs => applyRule((from, to) => !pairs.some(pair => pair.includes(from) && pair.includes(to))),
    disconnect: (a, b) => cut((from, to) => ![from, to].every(each => each === a || each === b)),
    isolate: node => cut((from, to) => from !== node && to !== node),
    connectNeighbours: () => cut((from, to) => Math.abs(from - to) === 1),
    connectOnly: cut,
    heal: () => applyRule(ALL),
  };
}
