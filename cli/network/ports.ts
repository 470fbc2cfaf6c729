import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type Server } from 'node:net';
import { FaultError } from '../../ledger/types/errors.ts';

export interface NodePorts {
  readonly peer: number;
  readonly rpc: number;
  readonly metrics: number;
}

const HOST = '127.0.0.1';
const PORTS_PER_NODE = 3;
const STEP = 10;
const PORT_MAX = 65_535;

/**
 * Returns the ports of each node: node i has the peer port base + 10i, followed by its RPC port and its metrics port.
 * Base 0 picks free ports.
 */
export async function choosePorts(base: number, nodes: number): Promise<NodePorts[]> {
  if (base === 0) return freePorts(nodes);
  if (base + STEP * (nodes - 1) + PORTS_PER_NODE - 1 > PORT_MAX)
    throw new FaultError({
      code: 'PORTS_OUT_OF_RANGE',
      message: `${nodes} nodes from port ${base} on need ports above ${PORT_MAX}`,
      hint: 'choose a lower --base-port, or 0 for free ports',
    });
  return Array.from({ length: nodes }, (_, i) => {
    const peer = base + STEP * i;
    return { peer, rpc: peer + 1, metrics: peer + 2 };
  });
}

/**
 * Throws PORT_IN_USE with the first port that another process uses, and suggests a base port from which all are free.
 */
export async function checkPortsFree(ports: readonly NodePorts[]): Promise<void> {
  const port = await firstTaken(ports);
  if (port === null) return;
  throw new FaultError({
    code: 'PORT_IN_USE',
    message: `port ${port} is already in use on this machine`,
    hint:
      'stop the other network (quorate network down DIR), or whatever else uses the port, ' +
      `or choose free ports with --base-port ${await freeBase(ports.length)}`,
    data: { port },
  });
}

async function firstTaken(ports: readonly NodePorts[]): Promise<number | null> {
  for (const port of ports.flatMap(({ peer, rpc, metrics }) => [peer, rpc, metrics])) {
    const server = await listenIfFree(port);
    if (server === null) return port;
    await close(server);
  }
  return null;
}

/** Finds a round base port with enough free ports. Returns 0, which picks single free ports, if there is none. */
async function freeBase(nodes: number): Promise<number> {
  for (let base = 7_500; base + STEP * nodes < FREE_PORT_MAX; base += 100)
    if ((await firstTaken(await choosePorts(base, nodes))) === null) return base;
  return 0;
}

/**
 * Below the range that systems use for outgoing connections, so that none of these takes the port of a node while it
 * restarts. Above 10080, the highest of the ports to which browsers and `fetch` refuse to connect.
 */
const FREE_PORT_MIN = 10_081;
const FREE_PORT_MAX = 32_000;
const ATTEMPTS_MAX = 2_000;

async function freePorts(nodes: number): Promise<NodePorts[]> {
  const servers = new Map<number, Server>();
  // Ports that are chosen but not in use yet look free to others who choose. Two runs of adjacent ports overlap far
  // less often than two sets of random ones.
  const first = randomInt(FREE_PORT_MIN, FREE_PORT_MAX - ATTEMPTS_MAX);
  try {
    for (let port = first; servers.size < nodes * PORTS_PER_NODE && port < first + ATTEMPTS_MAX; port++) {
      const server = await listenIfFree(port);
      if (server !== null) servers.set(port, server);
    }
  } finally {
    await Promise.all([...servers.values()].map(close));
  }
  const ports = [...servers.keys()];
  if (ports.length < nodes * PORTS_PER_NODE)
    throw new FaultError({
      code: 'NO_FREE_PORTS',
      message: `there are fewer than ${nodes * PORTS_PER_NODE} free ports from ${first} to ${first + ATTEMPTS_MAX}`,
      hint: 'stop what listens there, or choose a --base-port',
    });
  return Array.from({ length: nodes }, (_, i) => {
    const [peer, rpc, metrics] = ports.slice(i * PORTS_PER_NODE) as [number, number, number];
    return { peer, rpc, metrics };
  });
}

/** Returns null if the port is in use. */
async function listenIfFree(port: number): Promise<Server | null> {
  const server = createServer().listen(port, HOST);
  try {
    await once(server, 'listening');
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return null;
    throw error;
  }
}

async function close(server: Server): Promise<void> {
  server.close();
  await once(server, 'close');
}
