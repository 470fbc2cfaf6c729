/**
 * Runs the pods of the API server as processes of this machine, with their commands, variables, mounts and probes.
 * A container gets a directory of links to its volumes, which is put before its paths, and free ports on loopback.
 * Users, read-only mounts, limits and NetworkPolicies have no effect here.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { chmodSync, closeSync, mkdirSync, openSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { dirname, join } from 'node:path';
import { choosePorts } from '../../../cli/network/ports.ts';
import { quoted } from '../../../cli/output/shell.ts';
import { succeeds, type Terminal, until, withOnly } from './cluster.ts';
import { IMAGE } from './image.ts';
import { type Container, containersOf, type Pod, type Probe, type Variable, type Volume } from './objects.ts';

const PATHS = '(/var/lib/quorate|/etc/quorate|/run/quorate|/tmp)';
const PORTS = [...IMAGE.ports, 7500, 7600, 2379, 2181];
const OWN_ADDRESS = new RegExp(`(0\\.0\\.0\\.0:|127\\.0\\.0\\.1:|localhost:|^--port=)(${PORTS.join('|')})\\b`, 'g');
const SERVICE_ADDRESS = /([\w-]+)\.[\w-]+\.svc(:|\/tcp\/)(\d+)/g;

/** Takes the place of `kubectl exec` and `kubectl logs`, which need a kubelet. */
const KUBECTL = `#!/bin/bash
case $1 in exec | logs) verb=$1; shift ;; *) exec "$PROGRAMS/kubectl" "$@" ;; esac
container=default
while [ $# -gt 0 ]; do
  case $1 in --) shift; break ;; --container) shift; container=$1 ;; -*) ;; *) pod=$1 ;; esac
  shift
done
if [ $verb = logs ]; then exec cat "$HOME/$pod/$container.log"; fi
exec sh "$HOME/$pod/$container.exec" "$@"
`;

interface Process {
  readonly container: Container;
  readonly child: ChildProcess;
}

const isRunning = ({ child }: Process): boolean => child.exitCode === null && child.signalCode === null;

export class Kubelet {
  readonly #terminal: Terminal;
  readonly #ports = new Map<string, number>();
  readonly #pods = new Map<string, { readonly pod: Pod; readonly processes: Process[] }>();

  constructor(terminal: Terminal) {
    this.#terminal = terminal;
    writeFileSync(join(terminal.bin, 'kubectl'), KUBECTL, { mode: 0o755 });
  }

  /** The port of this machine that stands for one of a workload. */
  portOf(workload: string, port: number): number {
    const local = this.#ports.get(`${workload}:${port}`);
    if (local === undefined) throw new Error(`${workload} has no port ${port}, or has not been started`);
    return local;
  }

  /** Starts the present pod of a StatefulSet in place of the one before. Its containers follow each other. */
  async start(workload: string): Promise<void> {
    const pod = await this.#terminal.podOf(workload);
    await this.stop(workload);
    const free = (await choosePorts(0, 3)).flatMap(each => Object.values(each));
    for (const [at, port] of PORTS.entries())
      if (!this.#ports.has(`${workload}:${port}`)) this.#ports.set(`${workload}:${port}`, free[at]!);
    rmSync(this.#pathOf(pod), { recursive: true, force: true });
    await this.#mount(pod);
    const secrets = await this.#terminal.list('secret');
    const resolve = ({ value = '', valueFrom }: Variable): string | undefined => {
      if (valueFrom === undefined) return value;
      if (valueFrom.fieldRef?.fieldPath === 'metadata.name') return pod.metadata.name;
      const { name, key, optional } = valueFrom.secretKeyRef!;
      const encoded = secrets.find(({ metadata }) => metadata.name === name)?.data[key];
      if (encoded === undefined && !optional) throw new Error(`the Secret ${name} has no key ${key}`);
      return encoded && atob(encoded);
    };
    const expand = (word: string, { env = [] }: Container): string =>
      env.reduce((text, variable) => text.replaceAll(`$(${variable.name})`, () => resolve(variable) ?? ''), word);
    const containers = containersOf(pod);
    for (const container of containers) this.#create(workload, pod, container, resolve);
    const processes: Process[] = [];
    this.#pods.set(workload, { pod, processes });
    const startFrom = (at: number): void => {
      const container = containers[at];
      if (container === undefined || this.#pods.get(workload)?.pod !== pod) return;
      const command = container.command.map(word => expand(word, container));
      const child = this.#spawn(workload, pod, { ...container, command });
      processes.push({ container, child });
      if (container.restartPolicy === 'Always') startFrom(at + 1);
      else child.once('exit', code => code === 0 && startFrom(at + 1));
    };
    startFrom(0);
  }

  /** Ends the containers of a pod with SIGTERM, the last one first. Returns their exit codes or signals by name. */
  async stop(workload: string): Promise<Record<string, number | string | null>> {
    const processes = this.#pods.get(workload)?.processes ?? [];
    this.#pods.delete(workload);
    for (const process of processes.toReversed())
      if (isRunning(process)) await Promise.all([once(process.child, 'exit'), process.child.kill('SIGTERM')]);
    return Object.fromEntries(
      processes.map(({ container, child }) => [container.name, child.exitCode ?? child.signalCode]),
    );
  }

  /** Kills all processes, with those that they have started. */
  async close(): Promise<void> {
    const running = [...this.#pods.values()].flatMap(({ processes }) => processes).filter(isRunning);
    this.#pods.clear();
    await Promise.all(running.flatMap(({ child }) => [once(child, 'exit'), process.kill(-child.pid!, 'SIGKILL')]));
  }

  /** Creates the volumes of a pod, with the modes and links that they have under Kubernetes. */
  async #mount(pod: Pod): Promise<void> {
    const secrets = await this.#terminal.list('secret');
    const configMaps = await this.#terminal.list('configmap');
    for (const volume of pod.spec.volumes) {
      const directory = this.#directoryOf(pod, volume);
      mkdirSync(directory, { recursive: true });
      chmodSync(directory, volume.persistentVolumeClaim ? 0o2775 : 0o2777);
      if (volume.persistentVolumeClaim) mkdirSync(join(directory, 'lost+found'), { recursive: true });
      const projection = volume.secret ?? volume.configMap;
      if (projection === undefined) continue;
      const name = volume.secret?.secretName ?? volume.configMap!.name;
      const source = (volume.secret ? secrets : configMaps).find(({ metadata }) => metadata.name === name);
      if (source === undefined && projection.optional) continue;
      if (source === undefined) throw new Error(`${pod.metadata.name} needs ${name}, which does not exist`);
      mkdirSync(join(directory, '..data'));
      for (const { key, path } of projection.items ?? Object.keys(source.data).map(key => ({ key, path: key }))) {
        const content = Buffer.from(source.data[key]!, volume.secret ? 'base64' : 'utf8');
        writeFileSync(join(directory, '..data', path), content, { mode: projection.defaultMode });
        symlinkSync(join('..data', path), join(directory, path));
      }
    }
  }

  log(workload: string, container: string): string {
    return this.#terminal.read(`${workload}-0/${container}.log`);
  }

  /** Waits until `condition` holds. Fails with the logs of the pod, and at once if one of its containers has failed. */
  async until(workload: string, what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const { pod, processes } = this.#pods.get(workload)!;
    const hasFailed = ({ container, child }: Process): boolean =>
      child.exitCode !== 0 || pod.spec.containers.includes(container);
    await until(what, async () => {
      const failed = processes.filter(each => !isRunning(each)).find(hasFailed);
      if (await condition()) return true;
      if (failed) throw new Error(`${failed.container.name} has ended before: ${what}`);
      return false;
    }).catch(error => {
      const logs = processes.map(({ container: { name } }) => `${name}:\n${this.log(workload, name).slice(-3_000)}`);
      throw new Error([`${workload}: ${error.message}`, ...logs].join('\n'));
    });
  }

  untilLogged(workload: string, container: string, text: string): Promise<void> {
    return this.until(workload, text, () => this.log(workload, container).includes(text));
  }

  /** Waits until the last container runs, and all probes of the pod succeed. */
  async untilReady(workload: string): Promise<void> {
    const { pod, processes } = this.#pods.get(workload)!;
    await this.until(workload, 'it runs', () => processes.length === containersOf(pod).length);
    for (const container of containersOf(pod))
      for (const kind of ['startupProbe', 'livenessProbe', 'readinessProbe'] as const) {
        const probe = container[kind];
        if (probe) await this.until(workload, kind, () => succeeds(this.#probe(workload, container, probe)));
      }
  }

  async #probe(workload: string, container: Container, { exec, tcpSocket }: Probe): Promise<unknown> {
    if (exec)
      return this.#terminal.run(
        `kubectl exec ${workload}-0 --container ${container.name} -- ${exec.command.join(' ')}`,
      );
    const { containerPort } = container.ports!.find(({ name }) => name === tcpSocket!.port)!;
    const socket = connect(this.portOf(workload, containerPort), '127.0.0.1');
    return once(socket, 'connect').finally(() => socket.destroy());
  }

  #pathOf(pod: Pod, ...names: string[]): string {
    return join(this.#terminal.directory, pod.metadata.name, ...names);
  }

  #directoryOf(pod: Pod, { name, persistentVolumeClaim: claim }: Volume): string {
    return claim ? join(this.#terminal.directory, claim.claimName) : this.#pathOf(pod, 'volumes', name);
  }

  /** Replaces the paths and addresses in a variable or an argument. */
  #localise(workload: string, root: string, text: string): string {
    return text
      .replace(new RegExp(PATHS, 'g'), `${root}$1`)
      .replace(OWN_ADDRESS, (_all, host, port) => host + this.portOf(workload, Number(port)))
      .replace(SERVICE_ADDRESS, (_all, name, colon, port) => `localhost${colon}${this.portOf(name, Number(port))}`)
      .replaceAll('0.0.0.0', '127.0.0.1');
  }

  /** Links the volumes of a container, and writes the scripts that run a command in it. */
  #create(workload: string, pod: Pod, container: Container, resolve: (variable: Variable) => string | undefined): void {
    const root = this.#pathOf(pod, container.name);
    for (const { name, mountPath } of container.volumeMounts) {
      const link = join(root, mountPath);
      mkdirSync(dirname(link), { recursive: true });
      rmSync(link, { force: true });
      symlinkSync(this.#directoryOf(pod, pod.spec.volumes.find(volume => volume.name === name)!), link);
    }
    const variables = [...Object.entries(IMAGE.env), ...(container.env ?? []).map(each => [each.name, resolve(each)])];
    const env = Object.fromEntries(
      variables.flatMap(([name, value]) =>
        value === undefined ? [] : [[name, this.#localise(workload, root, value)]],
      ),
    );
    const { PATH, HOME } = this.#terminal.env;
    const enter = `cd ${root}${IMAGE.workingDirectory}\n${withOnly({ PATH, HOME, TMPDIR: `${root}/tmp`, ...env })} "$@"`;
    const localise = `for word; do shift; set -- "$@" "$(printf %s "$word" | sed -E ${quoted(`s#${PATHS}#${root}\\1#g`)})"; done`;
    writeFileSync(`${root}.log`, '');
    writeFileSync(`${root}.run`, enter);
    writeFileSync(`${root}.exec`, `${localise}\n${enter}`);
    if (container === pod.spec.containers[0]) symlinkSync(`${root}.exec`, this.#pathOf(pod, 'default.exec'));
  }

  #spawn(workload: string, pod: Pod, { name, command }: Container): ChildProcess {
    const root = this.#pathOf(pod, name);
    const words = command.map(word => this.#localise(workload, root, word));
    const log = openSync(`${root}.log`, 'a');
    const child = spawn('sh', [`${root}.run`, ...words], { stdio: ['ignore', log, log], detached: true });
    closeSync(log);
    return child;
  }
}
