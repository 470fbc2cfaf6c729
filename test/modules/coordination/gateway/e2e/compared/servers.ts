/** Starts an empty etcd or ZooKeeper on loopback, until the test ends. Each returns its port. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { choosePorts } from '../../../../../../cli/network/ports.ts';
import { temporaryDirectory } from '../../../../../support/temporary-directory.ts';
import { eventually } from '../../../../../support/wait-until.ts';
import { etcd, java } from '../outside/tools.ts';
import { askWord } from '../zookeeper-session.ts';

function run(program: string, args: readonly string[], cwd: string): void {
  const child = spawn(program, args, { cwd, stdio: 'ignore' });
  const exit = once(child, 'exit');
  onTestFinished(async () => {
    child.kill('SIGKILL');
    await exit;
  });
}

export async function startEtcd(): Promise<number> {
  const program = join(await etcd(), 'etcd');
  const { rpc, peer } = (await choosePorts(0, 1))[0]!;
  const [clients, peers] = [rpc, peer].map(port => `http://127.0.0.1:${port}`);
  const flags = `--listen-client-urls=${clients} --advertise-client-urls=${clients} --listen-peer-urls=${peers}
    --initial-advertise-peer-urls=${peers} --initial-cluster=default=${peers} --unsafe-no-fsync`;
  run(program, flags.split(/\s+/), temporaryDirectory());
  await eventually('etcd serves', async () => (await fetch(`${clients}/health`).catch(() => null))?.ok === true);
  return rpc;
}

export async function startZooKeeper(): Promise<number> {
  const jars = join(await java(), 'lib/*');
  const directory = temporaryDirectory();
  const { rpc: port } = (await choosePorts(0, 1))[0]!;
  const settings = `dataDir=data clientPortAddress=127.0.0.1 clientPort=${port} tickTime=2000 forceSync=no
    admin.enableServer=false extendedTypesEnabled=true`;
  writeFileSync(join(directory, 'zoo.cfg'), settings.replaceAll(/\s+/g, '\n'));
  run('java', ['-cp', jars, 'org.apache.zookeeper.server.ZooKeeperServerMain', './zoo.cfg'], directory);
  await eventually('ZooKeeper serves', async () => (await askWord(port, 'srvr').catch(() => '')).includes('Mode:'));
  return port;
}
