/** Puts the same load, from the same client, on the gateway for etcd and on etcd. */
import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { toHex } from '../../ledger/types/bytes.ts';
import { FaultError } from '../../ledger/types/errors.ts';
import { leaderOf, startBenchNetwork } from './bench-network.ts';
import { killOnEarlyEnd } from './cleanup.ts';
import { etcdVersion, measurePuts, type PutPlan, type PutRate, startEtcd } from './etcd.ts';
import { type BenchProgress, type BenchResult, rounded } from './result.ts';

const NODES = 3;
const VALUE_BYTES = 256;

interface Sizes {
  readonly clients: number;
  readonly seconds: number;
}

/** The gateway signs with the key of the network's only sender, and sends to the leader. */
async function measureGateway(plan: PutPlan): Promise<PutRate> {
  await using network = await startBenchNetwork({ engine: 'raft', validators: NODES, senders: 1 });
  const { home, url } = await leaderOf(network.nodes);
  const env = { ...process.env, QUORATE_HOME: join(home, '..'), QUORATE_PASSPHRASE: 'bench', QUORATE_RPC: url };
  const input = toHex(network.senders[0]!.key.secret);
  execFileSync(process.execPath, [LAUNCHER, 'wallet', 'import', 'bench', '--secret-key'], {
    env,
    input,
    stdio: 'pipe',
  });
  const args = ['gateway', 'etcd', '--namespace', 'bench', '--wallet', 'bench', '--port', '0', '--json'];
  const gateway = spawn(process.execPath, [LAUNCHER, ...args], { env, stdio: ['ignore', 'pipe', 'inherit'] });
  killOnEarlyEnd(gateway);
  try {
    const [line] = await once(createInterface(gateway.stdout), 'line');
    return await measurePuts(`http://${JSON.parse(line).address}`, plan, plan.seconds);
  } finally {
    gateway.kill('SIGKILL');
  }
}

export async function benchEtcd(sizes: Sizes, progress: BenchProgress): Promise<BenchResult> {
  const version = etcdVersion();
  if (version === null)
    throw new FaultError({
      code: 'NOT_FOUND',
      message: 'etcd is not on the PATH',
      hint: 'on Debian: apt-get install etcd-server',
    });
  const plan = { ...sizes, valueBytes: VALUE_BYTES, prefix: 'puts' };
  progress('The gateway, then etcd', 0, 2);
  const gateway = await measureGateway(plan);
  progress('The gateway, then etcd', 1, 2);
  await using cluster = await startEtcd(NODES);
  const etcd = await measurePuts(cluster.leaderUrl, plan, sizes.seconds);
  return {
    name: 'etcd',
    value: gateway.perSecond,
    unit: 'puts/s',
    ratio: rounded(gateway.perSecond / etcd.perSecond, 3),
    limit: etcd.perSecond,
    figures: { ...sizes, nodes: NODES, valueBytes: VALUE_BYTES, gateway, etcd: { version, ...etcd } },
  };
}
