/** Lints and renders the Helm chart, and has a real API server judge the result. No pod runs here. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { unwrap } from '../../../ledger/types/errors.ts';
import { type Config, parseConfig } from '../../../node/home/config.ts';
import { exposureFault, needsCredentials, unencryptedFault } from '../../../server/auth/exposure.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { type Cluster, DOCKER, startCluster, type Terminal, until } from './cluster.ts';
import { IMAGE } from './image.ts';
import { type Container, containersOf, type Pod } from './objects.ts';

const directory = temporaryDirectory();
let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster(join(directory, 'cluster'));
});
afterAll(() => cluster?.stop());

const MONITORED = { from: [{ podSelector: {} }], serviceMonitor: { enabled: true } };
const VALUES = {
  defaults: {},
  everything: readFileSync(join(import.meta.dirname, 'everything.yaml'), 'utf8'),
  open: {
    api: { access: 'open', from: [{ podSelector: {} }] },
    metrics: MONITORED,
    validator: { announce: 'east.example:30741', service: { type: 'NodePort' } },
  },
  observing: {
    api: { access: 'tls' },
    metrics: MONITORED,
    listenAddress: '::',
    peers: ['/dns6/south.example/tcp/7400'],
    validator: { enabled: false },
    observers: { audit: {} },
    gateways: {
      erp: { kind: 'epcis', node: 'audit' },
      etcd: { kind: 'etcd', node: 'audit', options: { namespace: 'apps', allowAnyone: true } },
    },
  },
};
type Release = keyof typeof VALUES;
const terminals = {} as Record<Release, Terminal>;

const templatesOf = async (terminal: Terminal): Promise<Pod[]> =>
  (await terminal.list('statefulset')).map(({ spec }) => spec.template);

async function containerOf(release: Release, workload: string, name = 'node'): Promise<Container> {
  const { spec } = (await terminals[release].get('statefulset', workload))!;
  return containersOf(spec.template).find(each => each.name === name)!;
}

function configOf({ env = [] }: Container, file = ''): Config {
  const own = Object.fromEntries(env.map(({ name, value = '' }) => [name, value]));
  return unwrap(parseConfig(file, { ...IMAGE.env, ...own }));
}

/** For each workload and port: who may connect. */
async function ingressOf(release: Release): Promise<Record<string, object>> {
  const policies = await terminals[release].list('networkpolicy');
  return Object.fromEntries(
    policies.map(({ spec: { podSelector, ingress = [] } }) => [
      podSelector.matchLabels.app,
      Object.fromEntries(ingress.flatMap(({ from, ports }) => ports.map(({ port }) => [port, from ?? 'everybody']))),
    ]),
  );
}

const podsOf = (...apps: string[]): object[] => apps.map(app => ({ podSelector: { matchLabels: { app } } }));

function admit(terminal: Terminal, templates: readonly Pod[], change: object = {}): Promise<string> {
  const items = templates.map(({ metadata, spec }, at) => {
    // The controller adds the claims.
    const mounted = new Set(
      containersOf({ metadata, spec }).flatMap(each => each.volumeMounts.map(({ name }) => name)),
    );
    const claims = [...mounted].filter(name => !spec.volumes.some(volume => volume.name === name));
    const volumes = [...spec.volumes, ...claims.map(name => ({ name, persistentVolumeClaim: { claimName: name } }))];
    const named = { ...metadata, name: `pod-${at}` };
    return { apiVersion: 'v1', kind: 'Pod', metadata: named, spec: { ...spec, volumes, ...change } };
  });
  terminal.write('pods.json', { apiVersion: 'v1', kind: 'List', items });
  return terminal.run('kubectl create --dry-run=server --validate=strict --warnings-as-errors --filename pods.json');
}

beforeAll(async () => {
  for (const release of Object.keys(VALUES) as Release[]) {
    const terminal = cluster.terminal(join(directory, release));
    terminals[release] = terminal;
    terminal.write('values.yaml', VALUES[release]);
    await terminal.enter(release);
    await terminal.run(`helm lint --strict docker/chart --values values.yaml
      helm template quorate docker/chart --values values.yaml > rendered.yaml
      kubectl create --dry-run=server --validate=strict --warnings-as-errors --filename rendered.yaml
      helm install quorate docker/chart --values values.yaml`);
  }
});

describe.each(Object.keys(VALUES) as Release[])('with the values %s', release => {
  it('has pods that the restricted Pod Security Standard admits, without a token of the cluster', async () => {
    const templates = await templatesOf(terminals[release]);
    const output = await admit(terminals[release], templates);
    expect(output.match(/created/g)).toHaveLength(templates.length);
    for (const template of templates) {
      expect(template.spec).toMatchObject({
        automountServiceAccountToken: false,
        securityContext: { runAsUser: IMAGE.user, fsGroup: IMAGE.user, fsGroupChangePolicy: 'OnRootMismatch' },
      });
      for (const { securityContext, volumeMounts } of containersOf(template)) {
        expect(securityContext.readOnlyRootFilesystem).toBe(true);
        expect(volumeMounts[0]!.mountPath).toBe(IMAGE.env.QUORATE_HOME);
      }
    }
  });

  it('has a NetworkPolicy for each pod, and Services for the ports that their pods have', async () => {
    const templates = await templatesOf(terminals[release]);
    expect(Object.keys(await ingressOf(release))).toEqual(templates.map(({ metadata }) => metadata.labels.app));
    for (const { spec } of await terminals[release].list('service')) {
      const selected = templates.filter(({ metadata }) => metadata.labels.app === spec.selector.app);
      expect(selected).toHaveLength(1);
      const ports = selected[0]!.spec.containers[0]!.ports!.map(({ containerPort }) => containerPort);
      expect(ports).toEqual(expect.arrayContaining(spec.ports.map(({ port }) => port)));
    }
  });

  it('renders no Secret and no ConfigMap', () => {
    const kinds = new Set(terminals[release].read('rendered.yaml').match(/(?<=^kind: ).+/gm));
    kinds.delete('ServiceMonitor');
    expect([...kinds].sort()).toEqual(['NetworkPolicy', 'Service', 'StatefulSet']);
  });
});

it('is judged by a server that refuses unknown fields, and pods that are not restricted', async () => {
  const terminal = terminals.everything;
  for (const field of ['serviceName', 'serverName']) {
    terminal.write('changed.yaml', terminal.read('rendered.yaml').replaceAll(`${field}:`, `${field}s:`));
    const creating = terminal.run('kubectl create --dry-run=server --validate=strict --filename changed.yaml');
    await expect(creating).rejects.toThrow(new RegExp(`unknown field "[^"]+${field}s"`));
  }
  const admitting = admit(terminal, await templatesOf(terminal), { securityContext: {} });
  await expect(admitting).rejects.toThrow('violates PodSecurity "restricted');
});

it('opens only the port of the peers by default', async () => {
  const node = await containerOf('defaults', 'quorate');
  const { network, rpc, metrics } = configOf(node);
  expect([network, rpc, metrics].map(({ listen }) => listen.host)).toEqual(['0.0.0.0', '127.0.0.1', '127.0.0.1']);
  expect(await ingressOf('defaults')).toEqual({ quorate: { 7400: 'everybody' } });
  expect(await terminals.defaults.list('service')).toMatchObject([
    { spec: { type: 'ClusterIP', publishNotReadyAddresses: true, ports: [{ port: 7400 }] } },
    {
      spec: {
        type: 'LoadBalancer',
        externalTrafficPolicy: 'Local',
        publishNotReadyAddresses: true,
        ports: [{ port: 7400 }],
      },
    },
  ]);
  expect(node.image).toBe(`quorate:${IMAGE.version}`);
});

it.each([
  ['everything', 'quorate', 'node'],
  ['everything', 'quorate-search', 'node'],
  ['everything', 'quorate-erp', 'gateway'],
  ['everything', 'quorate-api', 'gateway'],
  ['observing', 'quorate-audit', 'node'],
  ['observing', 'quorate-erp', 'gateway'],
] as const)('with the values %s, %s needs tokens, whatever its config.toml says', async (release, workload, name) => {
  const config = configOf(
    await containerOf(release, workload, name),
    'rpc.open = true\nrpc.plainHttp = true\nmetrics.open = true',
  );
  expect([needsCredentials(config), exposureFault(config), unencryptedFault(config)]).toEqual([true, null, null]);
  expect([config.rpc.open, config.metrics.open, config.rpc.plainHttp]).toEqual([false, false, false]);
  expect(config.rpc.hosts).toEqual(expect.arrayContaining([workload, `${workload}.${release}.svc`]));
});

it('admits only the pods that the values name, and each gateway to its own node', async () => {
  const monitoring = [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'monitoring' } } }];
  const ofValidator = ['api', 'erp', 'etcd', 'orders', 'shop', 'zoo'].map(name => `quorate-${name}`);
  const ofObserver = ['events', 'file', 'hook', 'reports'].map(name => `quorate-${name}`);
  expect(await ingressOf('everything')).toEqual({
    quorate: { 7400: 'everybody', 7401: podsOf('shop', ...ofValidator), 7402: monitoring },
    'quorate-search': { 7400: 'everybody', 7401: podsOf('shop', ...ofObserver), 7402: monitoring },
    ...Object.fromEntries([...ofValidator, ...ofObserver].map(name => [name, {}])),
    'quorate-erp': { 7500: [{ ipBlock: { cidr: '192.0.2.0/24' } }] },
  });
});

it('restarts a node that does not answer, but none that lacks a quorum', async () => {
  const node = await containerOf('open', 'quorate');
  const live = { exec: { command: ['quorate', 'node', 'health', '--live'] } };
  expect(node).toMatchObject({ startupProbe: live, livenessProbe: live });
  expect(node.readinessProbe!.exec!.command).toEqual(['quorate', 'node', 'health']);
  expect(node.ports!.map(({ containerPort }) => containerPort)).toEqual(IMAGE.ports);
});

it('passes on settings as they were written, and lets a node override the defaults', async () => {
  expect(configOf(await containerOf('everything', 'quorate'))).toMatchObject({
    network: { announce: { host: 'north.example', port: 7400 }, peers: { length: 2 } },
    rpc: { callsPerSecond: 1_000_000, origins: ['https://a.example', 'https://b.example'] },
    auth: { issuer: 'a "b": {{ c }} #d' },
    storage: { accountHistory: true, retention: 90 * 86_400_000 },
  });
  expect(configOf(await containerOf('everything', 'quorate-search'))).toMatchObject({
    network: { announce: null, peers: { length: 3 } },
    storage: { accountHistory: false, retention: Number.POSITIVE_INFINITY, stateCacheMb: 300 },
    verification: { workers: 0 },
  });
  expect(configOf(await containerOf('observing', 'quorate-audit')).rpc.listen.host).toBe('::');
});

it("gives the node the signer's socket, and nothing else of it", async () => {
  const node = await containerOf('everything', 'quorate');
  const signer = await containerOf('everything', 'quorate', 'signer');
  const shared = signer.volumeMounts.filter(({ name }) => node.volumeMounts.some(each => each.name === name));
  expect(shared).toEqual([{ name: 'socket', mountPath: '/run/quorate' }]);
  expect(node.volumeMounts).toContainEqual({ ...shared[0], readOnly: true });
  expect(JSON.stringify(node)).not.toMatch(/vault/i);
});

it.each([
  ['open', 'quorate-peers', 30_741],
  ['everything', 'quorate-peers', 30_740],
  ['everything', 'quorate-api', 30_760],
] as const)('with the values %s, gives %s the port %i of the machines', async (release, name, nodePort) => {
  expect((await terminals[release].get('service', name))!.spec.ports).toMatchObject([{ nodePort }]);
});

it('tells a gateway without a volume its network, by the ConfigMap or by the id alone', async () => {
  const { command } = await containerOf('observing', 'quorate-etcd', 'gateway');
  expect(command).toContain('--genesis=/etc/quorate/genesis/genesis.json');
  for (const name of ['etcd', 'zoo', 'shop'])
    expect((await containerOf('everything', `quorate-${name}`, 'gateway')).command.join(' ')).toMatch(
      /--genesis=\d{64}/,
    );
  const volumes = (await templatesOf(terminals.everything)).flatMap(({ spec }) => spec.volumes);
  expect(volumes.filter(({ configMap }) => configMap?.name === 'quorate-genesis' && !configMap.optional)).toEqual([]);
});

it('refuses a cluster, and a volume, in which a node could not write its keys', async () => {
  const rendering = terminals.defaults.run('helm template quorate docker/chart --kube-version 1.31.9');
  await expect(rendering).rejects.toThrow('chart requires kubeVersion');
  const { stderr } = spawnSync('sh', ['-c', readFileSync(join(DOCKER, 'chart/scripts/prepare-node.sh'), 'utf8')], {
    cwd: '/',
    env: { POD_NAME: 'quorate-0', SIGNER_HOME: '' },
    encoding: 'utf8',
    ...(process.getuid?.() === 0 && { uid: IMAGE.user }),
  });
  expect(stderr).toMatch(/^error: VOLUME_NOT_WRITABLE: /);
});

const withTls = (gateway: object): object => ({ api: { access: 'tls' }, gateways: { g: gateway } });

it.each<[object, string]>([
  [{ validator: { replicas: 2 } }, "additional properties 'replicas' not allowed"],
  [{ validator: { signer: { key: 'ed25519:00' } } }, "additional properties 'key' not allowed"],
  [{ validator: { signer: { publicKey: `ed25519:${'0'.repeat(64)}` } } }, 'set validator.signer.enabled'],
  [{ validator: { signer: { vaultKey: 'transit/north' } } }, 'set validator.signer.enabled'],
  [{ validator: { signer: { enabled: true, vaultKey: 'transit/north' } } }, 'vault.address is not'],
  [{ vault: { address: 'http://vault.example' } }, "at '/vault/address'"],
  [{ vault: { token: 'hunter2' } }, "additional properties 'token' not allowed"],
  [{ validator: { enabled: false } }, 'there is no node'],
  [{ validator: { enabled: false }, observers: { a: {} } }, 'peers is empty'],
  [{ validator: { stopped: 'false' } }, "at '/validator/stopped': got string, want boolean"],
  [{ image: { tag: 'latest' } }, 'any restart could upgrade the validator'],
  [{ image: { repository: 'quorate:0.4.0' } }, "at '/image/repository'"],
  [{ peers: ['south.example:7400'] }, "at '/peers/0'"],
  [{ api: { access: 'public' } }, "must be one of 'closed', 'tls', 'open'"],
  [{ api: { access: 'tls', from: [{}] } }, "at '/api/from/0'"],
  [{ api: { access: 'tls', from: [{ podSelector: { app: 'shop' } }] } }, "additional properties 'app' not allowed"],
  [{ api: { access: 'open', tlsSecret: 'mine' } }, 'set api.access to tls'],
  [{ metrics: MONITORED }, 'api.access is closed'],
  [{ api: { access: 'tls' }, metrics: { serviceMonitor: { enabled: true } } }, 'would keep Prometheus out'],
  [{ nodeDefaults: { settings: { rpc: { open: true } } } }, "additional properties 'open' not allowed"],
  [{ nodeDefaults: { settings: { storge: { retention: '90d' } } } }, "additional properties 'storge' not allowed"],
  [{ nodeDefaults: { storage: { size: 100 } } }, "at '/nodeDefaults/storage/size'"],
  [{ observers: { peers: {} } }, 'the chart uses that name itself'],
  [{ observers: { ['a'.repeat(50)]: {} } }, 'use up to 52'],
  [{ gateways: { g: { kind: 'epcis' } } }, 'calls its node with a token'],
  [{ ...withTls({ kind: 'epcis' }), observers: { g: {} } }, 'has the name of an observer'],
  [withTls({ kind: 'mqtt' }), "must be one of 'http', 'epcis', 'etcd'"],
  [{ validator: { announce: 'east.example:7400', service: { type: 'NodePort' } } }, 'set validator.service.nodePort'],
  [withTls({ kind: 'http', service: { type: 'NodePort' } }), 'set gateways.g.service.nodePort'],
  [withTls({ kind: 'http', service: { nodePort: 30_760 } }), 'its type is ClusterIP'],
  [withTls({ kind: 'kafka', options: { brokers: ['a:1'] } }), "missing property 'topic'"],
  [withTls({ kind: 'kafka', options: { brokers: ['a:1'], topic: 't', sasl: 'plain' } }), "'user' required"],
  [withTls({ kind: 'webhook', options: { from: 'next' } }), "at '/gateways/g/options/from'"],
  [withTls({ kind: 'webhook', options: { url: 'https://erp.example/?key=hunter2' } }), 'webhook-url of the Secret'],
  [withTls({ kind: 'epcis', node: 'search' }), 'there is no such node'],
  [withTls({ kind: 'epcis', options: { namespace: 'apps' } }), "additional properties 'namespace' not allowed"],
  [withTls({ kind: 'epcis', passphrase: 'hunter2' }), "additional properties 'passphrase' not allowed"],
  [withTls({ kind: 'etcd', options: {} }), "missing property 'namespace'"],
  [withTls({ kind: 'sql' }), "missing property 'database'"],
  [withTls({ kind: 'sql', database: 'sqlite', from: [{ podSelector: {} }] }), 'does not listen'],
  [withTls({ kind: 'commit', database: 'sqlite' }), 'must be postgres://USER@HOST/DATABASE'],
  [withTls({ kind: 'sql', database: 'postgres://a:hunter2@db/b' }), 'database-password of the Secret quorate-g'],
  [withTls({ kind: 'commit', database: 'postgres://a@db/b?sslpassword=hunter2' }), 'has a password'],
])('refuses %j', async (values, message) => {
  const terminal = terminals.defaults;
  terminal.write('wrong.json', values);
  const output = await terminal.run('! helm template quorate docker/chart --values wrong.json 2>&1');
  expect(output).toContain(message);
  expect(output).not.toContain('hunter2');
});

it('keeps all volumes when the release is uninstalled', async () => {
  const terminal = cluster.terminal(join(directory, 'uninstalled'));
  terminal.write('values.yaml', VALUES.everything);
  await terminal.enter('uninstalled');
  const ports = '--set validator.service.nodePort=30742,gateways.api.service.nodePort=30762';
  await terminal.run(`helm install quorate docker/chart --values values.yaml ${ports}`);
  await until('all pods exist', async () => (await terminal.list('pod')).length === 12);
  await terminal.run('helm uninstall quorate');
  await until('no pod is left', async () => (await terminal.list('pod')).length === 0);
  const claims = await terminal.list('persistentvolumeclaim');
  expect(claims.map(({ metadata }) => metadata.name)).toEqual([
    'gateway-quorate-api-0',
    'gateway-quorate-erp-0',
    'gateway-quorate-file-0',
    'gateway-quorate-hook-0',
    'home-quorate-0',
    'home-quorate-search-0',
    'signer-quorate-0',
  ]);
  for (const { metadata, spec } of claims) {
    expect(metadata.ownerReferences).toBeUndefined();
    expect(spec).toMatchObject({ accessModes: ['ReadWriteOncePod'] });
  }
});
