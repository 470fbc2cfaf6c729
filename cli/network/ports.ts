import { once } from 'node:events';
import { createServer } from 'node:net';
import { FaultError } from '../../ledger/types/errors.ts';
import { FREE_PORT_MAX, FREE_PORT_MIN, reservePorts } from './port-reservation.ts';

export interface NodePorts {
  readonly peer: number;
  readonly rpc: number;
  readonly metrics: number;
}

const HOST = '127.0.0.1';
const PORTS_PER_NODE = 3;
const STEP = 10;
const PORT_MAX = 65_535;
const ATTEMPTS_MAX = 200;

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
  return portsFrom(base, STEP, nodes);
}

function portsFrom(base: number, step: number, nodes: number): NodePorts[] {
  return Array.from({ length: nodes }, (_, i) => {
    const peer = base + step * i;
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
  for (const port of ports.flatMap(({ peer, rpc, metrics }) => [peer, rpc, metrics]))
    if (!(await isFree(port))) return port;
  return null;
}

/** Finds a round base port with enough free ports. Returns 0, which picks free ports, if there is none. */
async function freeBase(nodes: number): Promise<number> {
  for (let base = 7_500; base + STEP * nodes < FREE_PORT_MAX; base += 100)
    if ((await firstTaken(await choosePorts(base, nodes))) === null) return base;
  return 0;
}

async function freePorts(nodes: number): Promise<NodePorts[]> {
  const count = nodes * PORTS_PER_NODE;
  for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
    const ports = portsFrom(reservePorts(count), PORTS_PER_NODE, nodes);
    if ((await firstTaken(ports)) === null) return ports;
  }
  throw new FaultError({
    code: 'NO_FREE_PORTS',
    message: `found no ${count} adjacent free ports from ${FREE_PORT_MIN} to ${FREE_PORT_MAX}`,
    hint: 'stop what listens there, or choose a --base-port',
  });
}

async function isFree(port: number): Promise<boolean> {
  const server = createServer().listen(port, HOST);
  try {
    await once(server, 'listening');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return false;
    throw error;
  }
  await once(server.close(), 'close');
  return true;
}
