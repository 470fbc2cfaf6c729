/**
 * A worker process that sends requests to a node as fast as the node responds, over persistent connections with one
 * request at a time on each. It receives a {@link LoadStart} message, then one {@link LoadTask} at a time, and replies
 * to each task.
 */
import { HttpConnection } from './http-connection.ts';
import { decodeTemplates, type EncodedTemplates, UnsignedTransfers } from './unsigned-transfers.ts';

export type LoadKind = 'tx_submit' | 'account_get' | 'tx_submitBatch' | 'binary';

export interface LoadTask {
  readonly kind: LoadKind;
  /** URL of the endpoint, including its path. */
  readonly url: string;
  readonly connections: number;
  /** Transactions per request. */
  readonly perRequest: number;
  /** The load ends after `requests` requests or `durationMs`, whichever comes first. */
  readonly requests: number;
  readonly durationMs: number;
}

export interface LoadStart {
  readonly templates: EncodedTemplates;
  readonly addresses: readonly string[];
}

export interface LoadReport {
  readonly requests: number;
  /** Calls or transactions that succeeded. */
  readonly accepted: number;
  /** Calls or transactions refused because the node was busy or its mempool full. */
  readonly busy: number;
  /** Length of the last response body. */
  readonly responseBytes: number;
  /** From the first request to the last response. */
  readonly seconds: number;
  /** Processor time of this process. */
  readonly processorSeconds: number;
}

export type LoadReply = (LoadReport & { readonly error: null }) | { readonly error: string };

const BUSY = /"code":"(BUSY|POOL_FULL|MEMBER_FULL|SENDER_FULL)"/g;
const LENGTH_BYTES = 4;

let transfers: UnsignedTransfers;
let addresses: readonly string[];
let requestId = 0;

/** Writes the next `count` transactions to `buffer`, each after its length, and returns the part written. */
function frames(buffer: Buffer, count: number): Buffer {
  let end = 0;
  for (let i = 0; i < count; i++) {
    buffer.writeUInt32BE(transfers.transferBytes, end);
    end = transfers.write(buffer, end + LENGTH_BYTES);
  }
  return buffer.subarray(0, end);
}

function base64(buffer: Buffer): string {
  return buffer.toString('base64', 0, transfers.write(buffer, 0));
}

function bodyOf(kind: LoadKind, perRequest: number, buffer: Buffer): Buffer | string {
  switch (kind) {
    case 'tx_submit':
      return `{"jsonrpc":"2.0","id":${++requestId},"method":"tx_submit","params":{"tx":"${base64(buffer)}"}}`;
    case 'account_get':
      return `{"jsonrpc":"2.0","id":${++requestId},"method":"account_get","params":{"address":"${addresses[requestId % addresses.length]}"}}`;
    case 'tx_submitBatch': {
      const txs = Array.from({ length: perRequest }, () => `"${base64(buffer)}"`);
      return `{"jsonrpc":"2.0","id":${++requestId},"method":"tx_submitBatch","params":{"txs":[${txs.join(',')}]}}`;
    }
    case 'binary':
      return frames(buffer, perRequest);
  }
}

/**
 * Returns how many calls or transactions of a request the node was too busy for. Throws if it refused one for another
 * reason.
 */
function countBusy(response: Buffer, perRequest: number): number {
  if (!response.includes('"error"')) return 0;
  const text = response.toString('latin1');
  const refused = text.match(/"error":/g)!.length;
  const busy = text.match(BUSY)?.length ?? 0;
  if (busy < refused) throw new Error(text.slice(0, 300));
  // A request that is refused as a whole has a single error.
  return 'error' in JSON.parse(text) ? perRequest : busy;
}

async function run(task: LoadTask): Promise<LoadReport> {
  const { kind, url, perRequest, durationMs } = task;
  const connections = await Promise.all(Array.from({ length: task.connections }, () => HttpConnection.open(url)));
  let left = task.requests;
  let accepted = 0;
  let busy = 0;
  let requests = 0;
  let responseBytes = 0;
  const before = process.cpuUsage();
  const start = performance.now();
  const worker = async (connection: HttpConnection): Promise<void> => {
    const buffer = Buffer.allocUnsafe((transfers.transferBytes + LENGTH_BYTES) * perRequest);
    while (left > 0 && performance.now() - start < durationMs) {
      left -= 1;
      const response = await connection.post(bodyOf(kind, perRequest, buffer));
      const refused = countBusy(response, perRequest);
      responseBytes = response.length;
      requests += 1;
      busy += refused;
      accepted += perRequest - refused;
    }
  };
  try {
    await Promise.all(connections.map(worker));
  } finally {
    for (const each of connections) each.close();
  }
  const seconds = (performance.now() - start) / 1_000;
  const { user, system } = process.cpuUsage(before);
  return { requests, accepted, busy, responseBytes, seconds, processorSeconds: (user + system) / 1e6 };
}

process.on('message', (message: LoadStart | LoadTask) => {
  if ('templates' in message) {
    transfers = new UnsignedTransfers(decodeTemplates(message.templates), process.pid);
    addresses = message.addresses;
    return;
  }
  run(message).then(
    report => process.send!({ ...report, error: null }),
    error => process.send!({ error: String(error) }),
  );
});
