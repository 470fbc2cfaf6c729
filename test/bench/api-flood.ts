/** A stranger sends a validator's API what is costliest to parse, and a member measures how long its transfers take. */
import { connect, type Socket } from 'node:net';
import { startBenchNetwork } from './bench-network.ts';
import { measureDisturbed, STRANGER, worstOf } from './disturbed-latency.ts';
import type { BenchProgress, BenchResult } from './result.ts';

/** What each connection sends first, and what it then repeats. */
interface Flood {
  readonly first: string;
  readonly repeated: string;
}

const headOf = (line: string, ...headers: string[]): string =>
  [`${line} HTTP/1.1`, 'Host: localhost', ...headers, '\r\n'].join('\r\n');

const UPGRADE = headOf(
  'GET /ws',
  ...['Connection: Upgrade', 'Upgrade: websocket', 'Sec-WebSocket-Version: 13'],
  `Sec-WebSocket-Key: ${Buffer.alloc(16).toString('base64')}`,
);

const FLOODS: Readonly<Record<string, Flood>> = {
  'pipelined requests': { first: '', repeated: headOf('GET /health/live') },
  'chunks of one byte': { first: headOf('POST /', 'Transfer-Encoding: chunked'), repeated: '1\r\nx\r\n' },
  'WebSocket pongs': { first: UPGRADE, repeated: '\x8a\x80\0\0\0\0' },
};

const CONNECTIONS = 20;
const REPEATS_PER_WRITE = 20_000;

/**
 * Returns the median time from submission to finality on a single validator during the worst flood, each of which lasts
 * for `seconds`. The limit is that time without a flood.
 */
export async function benchApiFlood(
  { seconds }: { readonly seconds: number },
  progress: BenchProgress,
): Promise<BenchResult> {
  const points = [];
  for (const [name, flood] of Object.entries({ none: null, ...FLOODS })) {
    const network = await startBenchNetwork({ validators: 1, senders: 100 });
    try {
      const onProgress = (done: number) => progress(`Flood: ${name}`, Math.floor(done), seconds);
      const start = flood && (() => startFlood(network.nodes[0]!.url, flood));
      points.push({ flood: name, ...(await measureDisturbed(network, start, seconds, onProgress)) });
    } finally {
      await network.close();
    }
  }
  return { name: 'api-flood', ...worstOf(points), figures: { seconds, connections: CONNECTIONS, points } };
}

/** Replaces each connection that the node closes. Returns a function that ends the flood. */
function startFlood(url: string, { first, repeated }: Flood): () => void {
  const { hostname, port } = new URL(url);
  const bytes = Buffer.from(repeated.repeat(REPEATS_PER_WRITE), 'latin1');
  const sockets: Socket[] = [];
  function open(index: number): void {
    const socket = connect({ host: hostname, port: Number(port), localAddress: STRANGER }).resume();
    sockets[index] = socket;
    socket.on('error', () => {}).on('close', () => sockets[index] && open(index));
    const writeMore = (error?: Error | null): void => {
      if (!error) setImmediate(() => socket.write(bytes, writeMore));
    };
    socket.write(first, writeMore);
  }
  for (let i = 0; i < CONNECTIONS; i++) open(i);
  return () => {
    for (const socket of sockets.splice(0)) socket.destroy();
  };
}
