/** A real control plane of Kubernetes on loopback: etcd, the API server, and the controllers of StatefulSets. */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, copyFileSync, mkdirSync, openSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { choosePorts } from '../../../cli/network/ports.ts';
import { quoted } from '../../../cli/output/shell.ts';
import { createCertificate } from '../../support/certificates.ts';
import { condaPrograms, sh } from '../../support/outside-programs.ts';
import { eventually } from '../../support/wait-until.ts';
import { PROGRAM } from '../../unit/cli/run.ts';
import type { Objects, Pod } from './objects.ts';

export const DOCKER = join(import.meta.dirname, '../../../docker');

/** Each look starts a process. */
const POLL_MS = 200;

/** Waits until `condition` holds, with pauses that suit a condition which starts a process. */
export const until = (what: string, condition: () => Promise<boolean>): Promise<void> =>
  eventually(what, async () => (await condition()) || sleep(POLL_MS, false));

export const succeeds = (promise: Promise<unknown>): Promise<boolean> =>
  promise.then(
    () => true,
    () => false,
  );

/** The beginning of a command line that replaces the shell, and has no variables but these. */
export const withOnly = (env: Readonly<Record<string, string>>): string =>
  ['exec env -i', ...Object.entries(env).map(([name, value]) => quoted(`${name}=${value}`))].join(' ');

/** An operator's terminal: a directory with `docker/`, in which kubectl and helm know only this cluster. */
export class Terminal {
  readonly directory: string;
  /** Programs in it come before all others. */
  readonly bin: string;
  readonly env: Record<string, string>;

  constructor(directory: string, programs: string) {
    this.directory = directory;
    this.bin = join(directory, 'bin');
    mkdirSync(this.bin, { recursive: true });
    symlinkSync(DOCKER, join(directory, 'docker'));
    symlinkSync(PROGRAM, join(this.bin, 'quorate'));
    this.env = {
      PATH: [this.bin, dirname(process.execPath), programs, process.env.PATH].join(':'),
      PROGRAMS: programs,
      HOME: directory,
      KUBECONFIG: join(directory, 'kubeconfig'),
    };
  }

  run(script: string): Promise<string> {
    // The variables of this machine must not point a command at another server.
    return sh(`${withOnly(this.env)} bash -e -o pipefail -c ${quoted(script)}`, this.directory);
  }

  write(name: string, content: string | object): void {
    writeFileSync(join(this.directory, name), typeof content === 'string' ? content : JSON.stringify(content));
  }

  read(name: string): string {
    return readFileSync(join(this.directory, name), 'utf8');
  }

  async list<Kind extends keyof Objects>(kind: Kind): Promise<Objects[Kind][]> {
    return JSON.parse(await this.run(`kubectl get ${kind} --output json`)).items;
  }

  async get<Kind extends keyof Objects>(kind: Kind, name: string): Promise<Objects[Kind] | undefined> {
    return (await this.list(kind)).find(({ metadata }) => metadata.name === name);
  }

  /** Waits until the controller has made the pod of a StatefulSet from its present template. */
  async podOf(name: string): Promise<Pod> {
    let pod: Pod | undefined;
    await until(`${name} has its pod`, async () => {
      const { metadata, status } = (await this.get('statefulset', name))!;
      pod = await this.get('pod', `${name}-0`);
      const revision = pod?.metadata.labels['controller-revision-hash'];
      return status.observedGeneration === metadata.generation && revision === status.updateRevision;
    });
    return pod!;
  }

  /** Creates a namespace that enforces the restricted Pod Security Standard, and works in it from now on. */
  async enter(namespace: string): Promise<void> {
    await this.run(`kubectl create namespace ${namespace}
      kubectl label namespace ${namespace} pod-security.kubernetes.io/enforce=restricted
      kubectl config set-context --current --namespace ${namespace}`);
    await until('pods can be created', () => succeeds(this.run('kubectl get serviceaccount default')));
  }
}

export interface Cluster {
  /** Opens a terminal in a new directory. */
  terminal(directory: string): Terminal;
  stop(): Promise<void>;
}

export async function startCluster(directory: string): Promise<Cluster> {
  const programs = await condaPrograms('kubernetes-helm=4', 'kubernetes-server=1.34', 'kubernetes-client=1.34', 'etcd');
  const own = new Terminal(directory, programs);
  const { rpc: api, peer, metrics: store } = (await choosePorts(0, 1))[0]!;
  const authority = createCertificate(directory, 'authority');
  const { cert, key } = createCertificate(directory, 'server', authority);
  own.write('tokens.csv', 'secret,admin,1,system:masters\n');
  own.write('kubeconfig', {
    'current-context': 'test',
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    clusters: [
      { name: 'test', cluster: { server: `https://127.0.0.1:${api}`, 'certificate-authority': authority.cert } },
    ],
    users: [{ name: 'admin', user: { token: 'secret' } }],
  });

  const servers: ChildProcess[] = [];
  const isRunning = (server: ChildProcess): boolean => server.exitCode === null && server.signalCode === null;
  function start(program: string, flags: string): void {
    const log = openSync(join(directory, 'log'), 'a');
    servers.push(spawn(program, flags.split(/\s+/), { cwd: directory, env: own.env, stdio: ['ignore', log, log] }));
    closeSync(log);
  }
  async function stop(): Promise<void> {
    for (const server of servers.filter(isRunning)) server.kill('SIGKILL');
    await Promise.all(servers.filter(isRunning).map(server => once(server, 'exit')));
  }
  const untilSuccess = (script: string): Promise<void> =>
    until(script, () => {
      if (!servers.every(isRunning)) throw new Error(`a server has ended:\n${own.read('log').slice(-4_000)}`);
      return succeeds(own.run(script));
    });

  try {
    const [peerUrl, storeUrl] = [peer, store].map(port => `http://127.0.0.1:${port}`);
    start(
      'etcd',
      `--unsafe-no-fsync --listen-client-urls=${storeUrl} --advertise-client-urls=${storeUrl}
      --listen-peer-urls=${peerUrl} --initial-advertise-peer-urls=${peerUrl} --initial-cluster=default=${peerUrl}`,
    );
    await untilSuccess(`etcdctl --endpoints ${storeUrl} endpoint health`);
    start(
      'kube-apiserver',
      `--etcd-servers=${storeUrl} --bind-address=127.0.0.1 --advertise-address=127.0.0.1 --secure-port=${api}
      --endpoint-reconciler-type=none --tls-cert-file=${cert} --tls-private-key-file=${key} --token-auth-file=tokens.csv
      --service-account-issuer=test --service-account-key-file=${cert} --service-account-signing-key-file=${key}
      --service-cluster-ip-range=10.0.0.0/24`,
    );
    await untilSuccess('kubectl get --raw /readyz');
    await own.run(`kubectl apply --filename ${join(import.meta.dirname, 'service-monitor-crd.yaml')}`);
    await untilSuccess('kubectl get servicemonitors');
    start(
      'kube-controller-manager',
      `--kubeconfig=kubeconfig --secure-port=0 --leader-elect=false
      --controllers=statefulset,garbagecollector,serviceaccount,pvc-protection`,
    );
    await untilSuccess('kubectl get serviceaccount default');
  } catch (error) {
    await stop();
    throw error;
  }

  return {
    stop,
    terminal(place) {
      const terminal = new Terminal(place, programs);
      copyFileSync(own.env.KUBECONFIG!, terminal.env.KUBECONFIG!);
      return terminal;
    },
  };
}
