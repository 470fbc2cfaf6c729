/**
 * Tests the files in docker/ without Docker: runs their commands one by one on this machine, with the paths, ports and
 * host names of a container replaced by local ones.
 */
import { type ChildProcess, execFileSync, spawn, spawnSync } from 'node:child_process';
import { cpSync, existsSync, mkdirSync, readFileSync, symlinkSync } from 'node:fs';
import { get } from 'node:http';
import { basename, dirname, join, relative } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { choosePorts, type NodePorts } from '../../cli/network/ports.ts';
import { unwrap } from '../../ledger/types/errors.ts';
import { parseConfig } from '../../node/home/config.ts';
import { exposureFault } from '../../server/auth/exposure.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { WAIT_TIMEOUT_MS } from '../support/timeouts.ts';
import { eventually } from '../support/wait-until.ts';
import { parseDockerfile, parseYaml } from './container-files.ts';

const ROOT = join(import.meta.dirname, '../..');
const read = (name: string) => readFileSync(join(ROOT, 'docker', name), 'utf8');
const stages = parseDockerfile(read('Dockerfile'));
const image = stages.at(-1)!;

interface Service {
  readonly image: string;
  /** Only for the image that this project builds. */
  readonly build?: { readonly context: string; readonly dockerfile: string };
  readonly profiles?: readonly string[];
  readonly volumes: readonly string[];
  readonly command?: readonly string[];
  readonly environment?: Readonly<Record<string, string>>;
  readonly ports?: readonly string[];
}
const compose = parseYaml(read('compose.yaml')) as unknown as {
  readonly services: Readonly<Record<string, Service>>;
  readonly volumes: Readonly<Record<string, null>>;
};
const { create, prometheus, grafana, ...nodes } = compose.services;
const names = Object.keys(nodes);

/** The addresses that Prometheus scrapes, each a service and a port. */
const targets = (
  parseYaml(read('prometheus.yml')) as unknown as {
    readonly scrape_configs: readonly [{ readonly static_configs: readonly [{ readonly targets: readonly string[] }] }];
  }
).scrape_configs[0].static_configs[0].targets;

/** Returns the arguments of the only instruction with this name in the image. */
function instruction(name: string): string {
  const found = image.instructions.filter(each => each.name === name);
  expect(found, name).toHaveLength(1);
  return found[0]!.text;
}

const entrypoint = JSON.parse(instruction('ENTRYPOINT')) as string[];
const startCommand = JSON.parse(instruction('CMD')) as string[];
const healthcheck = JSON.parse(/ CMD (\[.*\])$/.exec(instruction('HEALTHCHECK'))![1]!) as string[];
const imageEnvironment = Object.fromEntries(
  image.instructions.filter(each => each.name === 'ENV').map(each => each.text.split('=') as [string, string]),
);

const work = temporaryDirectory();
let ports: ReadonlyMap<string, NodePorts>;
const running = new Map<string, ChildProcess>();

/** Replaces paths of a container by the corresponding paths on this machine. */
const localPath = (text: string): string =>
  text.replaceAll(/(?<!\S)\/(quorate|var\/lib\/quorate|source)\b/g, `${work}/$1`);

/** Returns the local port that corresponds to a port of a container. */
function portOf(name: string, port: string): number {
  const own = ports.get(name);
  return (own && { 7400: own.peer, 7401: own.rpc, 7402: own.metrics }[port]) ?? Number(port);
}

/** Returns the environment of a container, with its paths, addresses, ports and host names replaced by local ones. */
function environmentOf(name: string): Record<string, string> {
  const entries = Object.entries({ ...imageEnvironment, ...compose.services[name]!.environment });
  return Object.fromEntries(
    entries.map(([key, value]) => [
      key,
      localPath(value)
        .replace(/^0\.0\.0\.0:(\d+)$/, (_, port) => `127.0.0.1:${portOf(name, port)}`)
        .replaceAll(/\/dns4\/(\w+)\/tcp\/(\d+)/g, (_, peer, port) => `/dns4/localhost/tcp/${portOf(peer, port)}`),
    ]),
  );
}

const ownEnvironment = Object.fromEntries(Object.entries(process.env).filter(([key]) => !key.startsWith('QUORATE_')));

function startContainer(name: string, command: readonly string[]): ChildProcess {
  const [program, ...args] = [...entrypoint, ...command].map(localPath);
  expect(program).toBe('node');
  return spawn(process.execPath, args, {
    cwd: localPath(instruction('WORKDIR')),
    env: { ...ownEnvironment, ...environmentOf(name) },
    stdio: ['ignore', 'pipe', 'pipe'],
  });
}

/** Waits until a process exits. Calls `onOutput` with the whole output each time that it grows. */
async function exited(
  child: ChildProcess,
  onOutput: (output: string) => void = () => {},
): Promise<{ readonly code: number | null; readonly output: string }> {
  let output = '';
  for (const stream of [child.stdout!, child.stderr!])
    stream.setEncoding('utf8').on('data', text => {
      output += text;
      onOutput(output);
    });
  const code = await new Promise<number | null>(resolve => child.once('close', resolve));
  return { code, output };
}

function isHealthy(name: string): boolean {
  const [program, ...args] = healthcheck.map(localPath);
  expect(program).toBe('node');
  return spawnSync(process.execPath, args, { env: { ...ownEnvironment, ...environmentOf(name) } }).status === 0;
}

/** Requests a page with `host` in the Host header. Returns the HTTP status. */
const statusForHost = (port: number, host: string): Promise<number | undefined> =>
  new Promise((resolve, reject) => {
    const headers = { host: `${host}:7401` };
    get({ host: '127.0.0.1', port, path: '/version', headers }, response => {
      response.resume();
      resolve(response.statusCode);
    }).on('error', reject);
  });

beforeAll(async () => {
  // This directory exists in the base image.
  mkdirSync(join(work, 'usr/local/bin'), { recursive: true });
  buildImage();
  // Choose ports last: free ports may be taken while the image is being built.
  const chosen = await choosePorts(0, names.length);
  ports = new Map(names.map((name, i) => [name, chosen[i]!]));
});

afterAll(() => {
  for (const child of running.values()) child.kill('SIGKILL');
});

/** Copies the build context: everything except what the ignore file lists. */
function copyContext(target: string): void {
  const ignored = read('Dockerfile.dockerignore').trim().split('\n');
  cpSync(ROOT, target, { recursive: true, filter: path => !ignored.includes(relative(ROOT, path)) });
}

/** Runs the instructions of each stage. Instead of `npm ci`, it links the installed packages of this checkout. */
function buildImage(): void {
  const roots = new Map<string, string>();
  for (const stage of stages) {
    const directory = stage === image ? work : join(work, `stage-${stage.name}`);
    roots.set(stage.name, directory);
    let cwd = '/';
    for (const { name, text } of stage.instructions) {
      const at = join(directory, cwd);
      mkdirSync(at, { recursive: true });
      if (name === 'WORKDIR') cwd = text;
      else if (name === 'COPY') copy(text, at, directory, roots);
      else if (name === 'RUN') execute(text, at, directory);
    }
  }
}

function execute(command: string, at: string, directory: string): void {
  const [program, ...args] = command.split(' ');
  if (command === 'npm ci') {
    for (const file of ['package.json', 'package-lock.json', '.npmrc']) expect(existsSync(join(at, file))).toBe(true);
    symlinkSync(join(ROOT, 'node_modules'), join(at, 'node_modules'));
  } else if (program === 'npm') {
    execFileSync(program, args, { cwd: at, stdio: 'pipe' });
  } else {
    // This machine may not have the user `node`.
    const own = args.filter(each => !/^--(owner|group)=node$/.test(each));
    execFileSync(
      program!,
      own.map(each => (each.startsWith('/') ? join(directory, each) : each)),
    );
  }
}

function copy(text: string, at: string, directory: string, roots: ReadonlyMap<string, string>): void {
  const words = text.split(' ');
  const from = /^--from=(\w+)$/.exec(words[0]!)?.[1];
  const target = words.at(-1)!;
  if (from !== undefined) {
    const source = join(roots.get(from)!, words[1]!);
    expect(existsSync(source), source).toBe(true);
    cpSync(source, join(directory, target), { recursive: true, verbatimSymlinks: true });
    return;
  }
  for (const source of words.slice(0, -1)) {
    if (source === '.') copyContext(at);
    else cpSync(join(ROOT, source), join(at, target, basename(source)));
  }
}

it('refers only to existing stages, services, volumes and ports', () => {
  expect(stages.map(each => each.base)).toEqual(Array(2).fill('node:26-slim'));
  expect(instruction('USER')).toBe('1000');
  const exposed = instruction('EXPOSE').split(' ');
  for (const [name, service] of Object.entries({ create: create!, ...nodes })) {
    const { context, dockerfile } = service.build!;
    expect(existsSync(join(ROOT, 'docker', context, dockerfile)), name).toBe(true);
    for (const volume of service.volumes) expect(Object.keys(compose.volumes)).toContain(volume.split(':')[0]);
    for (const port of service.ports ?? []) expect(exposed).toContain(port.split(':').at(-1));
    const peers = service.environment?.QUORATE_NETWORK_PEERS?.split(',') ?? [];
    expect(peers).toEqual(
      name in nodes ? names.filter(each => each !== name).map(each => `/dns4/${each}/tcp/7400`) : [],
    );
  }
});

it('lets the image start only with the settings of a file, each of which names its version', () => {
  const { version } = JSON.parse(read('../package.json'));
  const exposureWith = (env: object) => exposureFault(unwrap(parseConfig('', { ...imageEnvironment, ...env })))?.code;
  expect(exposureWith({})).toBe('RPC_OPEN');
  const { node } = (parseYaml(read('node.yaml')) as unknown as typeof compose).services;
  const services = [...Object.values(nodes), node!];
  expect(services.map(({ image, environment }) => [image, exposureWith(environment!)])).toEqual(
    Array(5).fill([`quorate:${version}`, undefined]),
  );
});

it('publishes each port only once, and only on loopback', () => {
  const published = Object.values(compose.services).flatMap(each => each.ports ?? []);
  expect(published.every(each => each.startsWith('127.0.0.1:'))).toBe(true);
  expect(new Set(published.map(each => each.split(':')[1])).size).toBe(2 * names.length + 2);
});

it('starts Prometheus and Grafana only with their profile, and mounts files that refer to each other correctly', () => {
  /** Maps the files in docker/ that a service mounts to their paths in the container. */
  const mounts = (service: Service) =>
    new Map(service.volumes.map(each => /^\.\/(\S+):(\/\S+):ro$/.exec(each)!.slice(1) as [string, string]));
  for (const service of [prometheus!, grafana!]) {
    expect(service.profiles).toEqual(['monitoring']);
    for (const file of mounts(service).keys()) expect(existsSync(join(ROOT, 'docker', file)), file).toBe(true);
  }
  expect(targets).toEqual(names.map(name => `${name}:7402`));
  const [config, rules] = [...mounts(prometheus!).values()];
  expect([config, rules]).toEqual(['/etc/prometheus/prometheus.yml', '/etc/prometheus/alerts.yml']);
  expect(parseYaml(read('prometheus.yml'))).toMatchObject({ rule_files: [basename(rules!)] });
  expect(parseYaml(read('grafana/datasource.yml'))).toMatchObject({
    datasources: [{ type: 'prometheus', url: `http://prometheus:${prometheus!.ports![0]!.split(':').at(-1)}` }],
  });
  expect(parseYaml(read('grafana/dashboards.yml'))).toMatchObject({
    providers: [{ options: { path: dirname(mounts(grafana!).get('grafana/quorate.json')!) } }],
  });
});

it('refuses to start a node before the network is created, and suggests the command', async () => {
  const { code, output } = await exited(startContainer('node0', startCommand));
  expect(code).toBe(1);
  expect(output).toMatch(/^error: HOME_MISSING: .*network create/m);
  expect(isHealthy('node0')).toBe(false);
});

it('creates a network once, and starts four validators that find each other by name', async () => {
  const created = await exited(startContainer('create', create!.command!));
  expect(created.code, created.output).toBe(0);
  expect(created.output).toMatch(/passphrase/);
  const again = await exited(startContainer('create', create!.command!));
  expect(again.output).toMatch(/^error: NETWORK_EXISTS: /m);

  /** The output of each node so far. */
  const outputs = new Map<string, string>();
  const ends = names.map(name => {
    const child = startContainer(name, startCommand);
    running.set(name, child);
    return exited(child, output => outputs.set(name, output));
  });
  for (const deadline = Date.now() + WAIT_TIMEOUT_MS; ; await sleep(250)) {
    const unhealthy = names.filter(name => !isHealthy(name));
    if (unhealthy.length === 0) break;
    const logs = [...outputs].map(([name, output]) => `--- ${name}\n${output.slice(-2_000)}`).join('\n');
    const isLate = Date.now() > deadline || names.some(name => running.get(name)!.exitCode !== null);
    expect(isLate, `${unhealthy.join(', ')} not healthy in time\n${logs}`).toBe(false);
  }

  for (const name of names) {
    const rpc = portOf(name, '7401');
    const args = [...entrypoint, 'node', 'status', '--rpc', `http://127.0.0.1:${rpc}`, '--json']
      .map(localPath)
      .slice(1);
    const peers = (): readonly unknown[] =>
      JSON.parse(execFileSync(process.execPath, args, { encoding: 'utf8', env: ownEnvironment })).peers;
    // A node is healthy as soon as it reaches a quorum. The remaining connections follow.
    await eventually(`${name} is connected to all others`, () => peers().length >= names.length - 1);
    expect(await statusForHost(rpc, name)).toBe(200);
    expect(await statusForHost(rpc, 'elsewhere.example')).toBe(403);
  }
  for (const [name, port] of targets.map(each => each.split(':') as [string, string]))
    expect((await fetch(`http://127.0.0.1:${portOf(name, port)}/metrics`)).status, name).toBe(200);

  const wallets = ['wallet', 'list', '--home', '/var/lib/quorate/net'].map(localPath);
  const options = { encoding: 'utf8', env: { ...ownEnvironment, ...environmentOf('node0') } } as const;
  expect(execFileSync(join(work, 'usr/local/bin/quorate'), wallets, options)).toMatch(/^treasury /m);

  for (const child of running.values()) child.kill('SIGTERM');
  for (const { code, output } of await Promise.all(ends)) expect(code, output).toBe(0);
});
