/** A stranger sends a validator's API what is costliest to parse, and a member measures how long its transfers take. */
import { connect, type Socket } from 'node:net';
import { type BenchNetwork, startBenchNetwork } from './bench-network.ts';
import { allMetrics, metricsDelta } from './node-metrics.ts';
import { finalityPercentiles, offerLoad } from './open-loop-load.ts';
import { packTransfers, steadyPlan } from './packed-transfers.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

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
const SAMPLED_PER_SECOND = 10;
/** Only Linux has more than one loopback address by default. */
const STRANGER = process.platform === 'linux' ? '127.0.0.2' : '127.0.0.1';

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
      points.push({ flood: name, ...(await measure(network, flood, seconds, onProgress)) });
    } finally {
      await network.close();
    }
  }
  const [value, limit] = [Math.max(...points.map(each => each.p50Ms)), points[0]!.p50Ms];
  return {
    ...{ name: 'api-flood', value, unit: 'ms', ratio: rounded(limit / value, 3), limit },
    figures: { seconds, connections: CONNECTIONS, points },
  };
}

async function measure(
  network: BenchNetwork,
  flood: Flood | null,
  seconds: number,
  onProgress: (done: number) => void,
) {
  const { genesis, nodes, senders } = network;
  const plan = steadyPlan(SAMPLED_PER_SECOND * seconds, SAMPLED_PER_SECOND);
  const transfers = packTransfers(genesis.chainId, senders, plan, () => {});
  const sampling = { perSecond: SAMPLED_PER_SECOND, seconds, sampledPerSecond: SAMPLED_PER_SECOND };
  const before = await allMetrics(nodes);
  const stopFlood = flood && startFlood(nodes[0]!.url, flood);
  const load = await offerLoad(nodes, transfers, sampling, onProgress).finally(stopFlood);
  const { p50Ms, maxMs } = finalityPercentiles((await load.waitForAnswers()).samples);
  const [eventLoopDelayP99Ms] = metricsDelta(before, await allMetrics(nodes), seconds).eventLoopDelayP99Ms;
  return { p50Ms, maxMs, eventLoopDelayP99Ms, peakMb: network.memory().peakMb[0] };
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
