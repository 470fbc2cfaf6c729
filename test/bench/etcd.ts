/** Runs an etcd cluster on loopback and puts load on it over gRPC. `etcd` must be on the PATH. */
import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { type ClientHttp2Session, connect } from 'node:http2';
import { join } from 'node:path';
import { choosePorts } from '../../cli/network/ports.ts';
import { pause } from '../../client/rpc/timer.ts';
import { createBenchDirectory, killOnEarlyEnd } from './cleanup.ts';
import { keyOf } from './puts.ts';
import { percentile, rounded } from './result.ts';

/** Disposing of it stops the members and deletes their data. */
export interface EtcdCluster extends AsyncDisposable {
  /** Client URL of the leader. */
  readonly leaderUrl: string;
}

const READY_TIMEOUT_MS = 20_000;
const POLL_MS = 100;

/** Returns the version, such as 3.4.23, or null if `etcd` is not on the PATH. */
export function etcdVersion(): string | null {
  try {
    return /Version: (\S+)/.exec(execFileSync('etcd', ['--version'], { encoding: 'utf8' }))?.[1] ?? 'unknown';
  } catch {
    return null;
  }
}

/** Starts a cluster with etcd's default settings and waits for a leader. */
export async function startEtcd(members: number): Promise<EtcdCluster> {
  const ports = await choosePorts(0, members);
  const peers = ports.map(({ peer }) => `http://127.0.0.1:${peer}`);
  const urls = ports.map(({ rpc }) => `http://127.0.0.1:${rpc}`);
  const directory = createBenchDirectory();
  const children = ports.map((_, i) => {
    const args = ['--name', `m${i}`, '--data-dir', join(directory.path, `m${i}`), '--log-level', 'error'];
    args.push('--listen-peer-urls', peers[i]!, '--initial-advertise-peer-urls', peers[i]!);
    args.push('--listen-client-urls', urls[i]!, '--advertise-client-urls', urls[i]!);
    args.push('--initial-cluster', peers.map((url, at) => `m${at}=${url}`).join(','), '--initial-cluster-state', 'new');
    return killOnEarlyEnd(spawn('etcd', args, { stdio: 'ignore' }));
  });
  const close = async () => {
    await Promise.all(children.map(kill));
    directory.remove();
  };
  try {
    return { leaderUrl: await leaderOf(urls), [Symbol.asyncDispose]: close };
  } catch (error) {
    await close();
    throw error;
  }
}

async function kill(child: ChildProcess): Promise<void> {
  if (child.exitCode !== null || child.signalCode !== null) return;
  const exit = once(child, 'exit');
  child.kill('SIGKILL');
  await exit;
}

/** Status of a member. The fields are missing until the member is ready. */
interface Status {
  readonly header?: { readonly member_id: string };
  readonly leader?: string;
}

async function leaderOf(urls: readonly string[]): Promise<string> {
  for (const deadline = Date.now() + READY_TIMEOUT_MS; Date.now() < deadline; await pause(POLL_MS)) {
    for (const url of urls) {
      const status = await fetch(`${url}/v3/maintenance/status`, { method: 'POST', body: '{}' }).catch(() => null);
      if (status === null) continue;
      const { header, leader } = (await status.json().catch(() => ({}))) as Status;
      if (leader !== undefined && leader === header?.member_id) return url;
    }
  }
  throw new Error(`etcd has no leader after ${READY_TIMEOUT_MS} ms`);
}

/** Number of clients that share a connection, as in etcd's own benchmark. */
const CLIENTS_PER_CONNECTION = 100;

export interface PutPlan {
  readonly clients: number;
  readonly seconds: number;
  readonly valueBytes: number;
  /** Prefix of the 16-byte keys. Use a different one for each load, so that all keys are new. */
  readonly prefix: string;
}

export interface PutRate {
  readonly perSecond: number;
  readonly p50Ms: number;
  readonly p99Ms: number;
  /** Processor time of this process for a put. */
  readonly loadMicrosecondsEach: number;
}

/** Measures a load of puts, after the same load has run for `warmUpSeconds`. */
export async function measurePuts(url: string, plan: PutPlan, warmUpSeconds: number): Promise<PutRate> {
  await putLoad(url, { ...plan, seconds: warmUpSeconds, prefix: 'warm' });
  const cpu = process.cpuUsage();
  const start = performance.now();
  const times = await putLoad(url, plan);
  const { user, system } = process.cpuUsage(cpu);
  return {
    perSecond: rounded((1_000 * times.length) / (performance.now() - start)),
    p50Ms: rounded(percentile(times, 0.5), 2),
    p99Ms: rounded(percentile(times, 0.99), 2),
    loadMicrosecondsEach: rounded((user + system) / times.length),
  };
}

/**
 * Puts new keys for `seconds`. Each client sends one request at a time. Returns the time of every put in ms, from the
 * request to the response, which etcd sends after the commit.
 */
async function putLoad(url: string, { clients, seconds, valueBytes, prefix }: PutPlan): Promise<readonly number[]> {
  const sessions = Array.from({ length: Math.ceil(clients / CLIENTS_PER_CONNECTION) }, () => connect(url));
  const value = Buffer.alloc(valueBytes, 'v');
  const times: number[] = [];
  const deadline = performance.now() + seconds * 1_000;
  let puts = 0;
  const client = async (session: ClientHttp2Session) => {
    for (let start = performance.now(); start < deadline;) {
      await put(session, Buffer.from(keyOf(prefix, puts++)), value);
      const end = performance.now();
      times.push(end - start);
      start = end;
    }
  };
  try {
    await Promise.all(Array.from({ length: clients }, (_, i) => client(sessions[i % sessions.length]!)));
  } finally {
    for (const session of sessions) session.destroy();
  }
  return times;
}

const REQUEST = {
  ':method': 'POST',
  ':path': '/etcdserverpb.KV/Put',
  'content-type': 'application/grpc',
  te: 'trailers',
};

function put(session: ClientHttp2Session, key: Uint8Array, value: Uint8Array): Promise<void> {
  return new Promise((resolve, reject) => {
    const stream = session.request(REQUEST);
    let status: unknown;
    stream.on('trailers', trailers => {
      status = trailers['grpc-status'];
    });
    stream.on('error', reject);
    stream.on('close', () =>
      status === '0' ? resolve() : reject(new Error(`etcd responded with gRPC status ${status}`)),
    );
    stream.resume();
    stream.end(putRequest(key, value));
  });
}

/** Encodes a gRPC message with a `PutRequest`: compression flag, length, then key (field 1) and value (field 2). */
export function putRequest(key: Uint8Array, value: Uint8Array): Buffer {
  const fields = [Buffer.from([0x0a]), varint(key.length), key, Buffer.from([0x12]), varint(value.length), value];
  const length = fields.reduce((sum, each) => sum + each.length, 0);
  const head = Buffer.alloc(5);
  head.writeUInt32BE(length, 1);
  return Buffer.concat([head, ...fields]);
}

function varint(value: number): Uint8Array {
  const bytes: number[] = [];
  let rest = value;
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80);
  return Uint8Array.from([...bytes, rest]);
}
