/**
 * Tests docker/kubernetes.yaml without Kubernetes: its names, ports and settings, and the command that prepares a node.
 */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { unwrap } from '../../ledger/types/errors.ts';
import { parseConfig } from '../../node/home/config.ts';
import { exposureFault } from '../../node/rpc/auth/exposure.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { waitUntil } from '../support/wait-until.ts';
import { PROGRAM } from '../unit/cli/run.ts';
import { parseDockerfile, parseYaml } from './container-files.ts';

const read = (name: string) => readFileSync(join(import.meta.dirname, '../../docker', name), 'utf8');

interface Service {
  readonly spec: { readonly selector: object; readonly ports: readonly { readonly port: string }[] };
}
interface Probe {
  readonly exec: { readonly command: readonly string[] };
}
interface Container {
  readonly image: string;
  readonly command: readonly string[];
  readonly env: readonly { readonly name: string; readonly value: string }[];
  readonly volumeMounts: readonly { readonly name: string; readonly mountPath: string }[];
  readonly startupProbe: Probe;
  readonly livenessProbe: Probe;
  readonly readinessProbe: Probe;
}
interface Compose {
  readonly services: Readonly<
    Record<string, { readonly image: string; readonly environment?: Record<string, string> }>
  >;
}
interface StatefulSet {
  readonly spec: {
    readonly selector: { readonly matchLabels: object };
    readonly template: {
      readonly metadata: { readonly labels: object };
      readonly spec: {
        readonly securityContext: { readonly fsGroup: string };
        readonly initContainers: readonly [Container];
        readonly containers: readonly [Container];
      };
    };
  };
}

const [rpc, peers, { spec }] = read('kubernetes.yaml').split('\n---\n').map(parseYaml) as unknown as [
  Service,
  Service,
  StatefulSet,
];
const copyGenesis = /--container prepare -- (.+) < genesis\.json/.exec(read('kubernetes.yaml'))![1]!;
const pod = spec.template.spec;
const [prepare] = pod.initContainers;
const [node] = pod.containers;
const image = parseDockerfile(read('Dockerfile')).at(-1)!.instructions;
const textsOf = (name: string) => image.filter(each => each.name === name).map(each => each.text);

it('has the labels, ports, user, home and settings of the image and of the node', () => {
  for (const labels of [rpc.spec.selector, peers.spec.selector, spec.selector.matchLabels])
    expect(labels).toEqual(spec.template.metadata.labels);
  const ports = [...peers.spec.ports, ...rpc.spec.ports].map(each => each.port);
  expect(ports).toEqual(textsOf('EXPOSE')[0]!.split(' '));
  // Kubernetes starts the image only with the number of a user that is not root.
  expect(textsOf('USER')).toEqual([pod.securityContext.fsGroup]);
  expect(textsOf('ENV')).toContain(`QUORATE_HOME=${node.volumeMounts[0]!.mountPath}`);
  const config = unwrap(parseConfig('', Object.fromEntries(node.env.map(({ name, value }) => [name, value]))));
  expect(config.network.peers).toHaveLength(2);
});

it('lets the image start only with the settings of a file, each of which names its version', () => {
  const { version } = JSON.parse(read('../package.json'));
  const ofImage = Object.fromEntries(textsOf('ENV').map(text => text.split('=')));
  const exposureWith = (env: object) => exposureFault(unwrap(parseConfig('', { ...ofImage, ...env })))?.code;
  expect(exposureWith({})).toBe('RPC_OPEN');
  const containers = ['compose.yaml', 'node.yaml']
    .flatMap(name => Object.values((parseYaml(read(name)) as unknown as Compose).services))
    .filter(({ environment }) => environment?.QUORATE_NETWORK_PEERS)
    .concat({ image: node.image, environment: Object.fromEntries(node.env.map(({ name, value }) => [name, value])) });
  expect(containers.map(({ image, environment }) => [image, exposureWith(environment!)])).toEqual(
    Array(6).fill([`quorate:${version}`, undefined]),
  );
});

it('restarts a node that does not answer, but none that lacks a quorum', () => {
  const live = { exec: { command: ['quorate', 'node', 'health', '--live'] } };
  expect(node).toMatchObject({ startupProbe: live, livenessProbe: live });
  expect(node.readinessProbe.exec.command).toEqual(['quorate', 'node', 'health']);
});

it('creates the keys once, and waits for the genesis file, and while the node is to be stopped', async () => {
  const directory = temporaryDirectory();
  const [home, bin] = [join(directory, 'home'), join(directory, 'bin')];
  for (const each of [home, bin]) mkdirSync(each);
  symlinkSync(PROGRAM, join(bin, 'quorate'));
  const PATH = `${bin}:${dirname(process.execPath)}:${process.env.PATH}`;
  const [shell, ...args] = prepare.command;
  const start = (STOPPED: string) =>
    spawn(shell!, args, { cwd: home, env: { PATH, STOPPED, QUORATE_HOME: home }, stdio: 'ignore' });

  const first = start('');
  await waitUntil(() => existsSync(join(home, 'keys', 'validator.key')));
  const key = readFileSync(join(home, 'keys', 'validator.key'), 'utf8');
  expect(first.exitCode).toBeNull();
  const copying = spawn('sh', ['-c', copyGenesis], { cwd: home, stdio: ['pipe', 'ignore', 'inherit'] });
  copying.stdin.write('{');
  await sleep(2_000);
  expect(first.exitCode, 'the file has not arrived completely').toBeNull();
  copying.stdin.end('}');
  expect(await once(first, 'exit')).toEqual([0, null]);
  expect(readFileSync(join(home, 'genesis.json'), 'utf8')).toBe('{}');

  const stopped = start('1');
  await sleep(2_000);
  expect(stopped.exitCode).toBeNull();
  stopped.kill();
  await once(stopped, 'exit');
  expect(await once(start(''), 'exit')).toEqual([0, null]);
  expect(readFileSync(join(home, 'keys', 'validator.key'), 'utf8')).toBe(key);
});
