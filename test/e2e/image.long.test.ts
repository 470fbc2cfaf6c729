/** Builds docker/Dockerfile with buildah, which needs no daemon, and runs a node from the image. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { choosePorts } from '../../cli/network/ports.ts';
import { needs } from '../support/needs.ts';
import { debianPackages, installed, sh } from '../support/outside-programs.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';

const ROOT = join(import.meta.dirname, '../..');

/**
 * What `node:26-slim` has, without a registry of images: a small Debian, this Node with its npm, and its user. The
 * namespaces keep the mounts of debootstrap from this machine.
 */
const STAND_IN = `
  rm -rf root
  unshare --mount --pid --fork debootstrap --variant=minbase --include=libatomic1 bookworm root
  chroot root useradd --uid 1000 --create-home node
  mkdir -p root/usr/local/lib/node_modules
  cp '${process.execPath}' root/usr/local/bin/
  cp -r '${dirname(process.execPath)}/../lib/node_modules/npm' root/usr/local/lib/node_modules/
  ln -s ../lib/node_modules/npm/bin/npm-cli.js root/usr/local/bin/npm
  cat "\${NODE_EXTRA_CA_CERTS:-/dev/null}" > root/etc/authorities.pem`;

/** The defaults of buildah may be above the limits of this machine, which it cannot raise. */
const LIMITS = '--ulimit nofile=4096:4096 --ulimit nproc=4096:4096';

it('the image runs a node and its health check as user 1000', needs('root', process.getuid?.() === 0), async () => {
  await debianPackages('buildah', 'debootstrap');
  const standIn = await installed('node-slim', STAND_IN);
  const work = temporaryDirectory();
  const buildah = `buildah --storage-driver vfs --root ${work}/images --runroot ${work}/run`;
  const inWork = (script: string) => sh(script, work, { BUILDAH_ISOLATION: 'chroot' });
  await inWork(`
    ${buildah} from --name base scratch
    ${buildah} add base ${standIn}/root /
    ${buildah} config --env PATH=/usr/local/bin:/usr/bin:/bin --env NODE_EXTRA_CA_CERTS=/etc/authorities.pem base
    ${buildah} commit --rm base docker.io/library/node:26-slim
    ${buildah} build --format docker --pull-never ${LIMITS} --file ${ROOT}/docker/Dockerfile \\
      --ignorefile ${ROOT}/docker/Dockerfile.dockerignore --tag quorate ${ROOT}
    ${buildah} from --pull-never ${LIMITS} --name node quorate`);
  const { Entrypoint, Cmd, Healthcheck } = JSON.parse(await inWork(`${buildah} inspect --type image quorate`)).Docker
    .config;

  // The container shares the network of this machine.
  const [{ peer, rpc, metrics }] = await choosePorts(0, 1);
  const settings = Object.entries({ NETWORK: peer, RPC: rpc, METRICS: metrics })
    .map(([name, port]) => `--env QUORATE_${name}_LISTEN=127.0.0.1:${port}`)
    .join(' ');
  const command = (words: readonly string[]) => `${buildah} run ${settings} node -- ${words.join(' ')}`;
  const run = (...words: string[]) => inWork(command(words));
  const isHealthy = () =>
    run(...Healthcheck.Test.slice(1)).then(
      () => true,
      () => false,
    );
  expect(await run('id', '-u')).toBe('1000\n');
  const create = 'quorate network create --validators 1 --out net --json';
  const { passphrase } = JSON.parse(await run(create));
  await run('cp', '-a', 'net/node0/.', '.');
  expect(await isHealthy()).toBe(false);

  const env = { ...process.env, BUILDAH_ISOLATION: 'chroot' };
  const container = spawn('bash', ['-c', `exec ${command([...Entrypoint, ...Cmd])}`], { env, stdio: 'inherit' });
  const exit = once(container, 'exit');
  onTestFinished(() => void container.kill());
  await eventually('the node is healthy', () => container.exitCode !== null || isHealthy());
  const wallet = `env QUORATE_PASSPHRASE='${passphrase}' quorate --home net --rpc http://127.0.0.1:${rpc} wallet`;
  await run(wallet, 'send treasury --to org0 --amount 1.5 --token QRT');
  expect(await run(wallet, 'balance org0')).toMatch(/^QRT +1\.50$/m);
  // The container shares the ids of processes, too.
  const pid = Number(await run('cat', 'node.pid'));
  expect(pid).toBeGreaterThan(1);
  process.kill(pid);
  expect(await exit).toEqual([0, null]);
});
