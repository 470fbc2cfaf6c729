/** Follows the README of the Helm chart on a real control plane, and runs the pods as local processes. */
import { appendFileSync, copyFileSync, existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { choosePorts } from '../../../cli/network/ports.ts';
import { createCertificate } from '../../support/certificates.ts';
import { hasPostgres, postgresTitle, startPostgres } from '../../support/postgres.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { startVault } from '../../support/vault-server.ts';
import { type Cluster, startCluster, type Terminal } from './cluster.ts';
import { Kubelet } from './kubelet.ts';
import { blocksOf, FUNCTIONS } from './manual.ts';

const directory = temporaryDirectory();
let cluster: Cluster;
beforeAll(async () => {
  cluster = await startCluster(directory);
});
afterAll(() => cluster?.stop());

const UPGRADE = 'helm upgrade quorate docker/chart --values north.yaml';
const STOPPED = 'The node is stopped';

/** An operator who follows the README, in a namespace of its own. */
class Operator {
  readonly terminal: Terminal;
  readonly kubelet: Kubelet;
  readonly namespace: string;

  constructor(place: string, namespace: string) {
    this.terminal = cluster.terminal(place);
    this.kubelet = new Kubelet(this.terminal);
    this.namespace = namespace;
    this.terminal.env.QUORATE_PASSPHRASE = 'a passphrase for tests';
  }

  run(script: string): Promise<string> {
    return this.terminal.run(`${FUNCTIONS}\nexec < /dev/null\n${script}`);
  }

  /** Runs a block of a section. Its example of an address becomes the node's own, so that nothing dials that. */
  follow(title: string, at = 0): Promise<string> {
    const script = blocksOf(title, 'sh')
      [at]!.replaceAll(/(?<=namespace )ledger/g, this.namespace)
      .replace('/dns4/north.example/tcp/7400', () => `/ip4/127.0.0.1/tcp/${this.kubelet.portOf('quorate', 7400)}`);
    return this.run(script);
  }

  addValues(text: string): void {
    appendFileSync(this.pathOf('north.yaml'), text);
  }

  pathOf(name: string): string {
    return join(this.terminal.directory, name);
  }

  async start(workload = 'quorate'): Promise<void> {
    await this.kubelet.start(workload);
    await this.kubelet.untilReady(workload);
  }

  async startStopped(): Promise<void> {
    await this.kubelet.start('quorate');
    await this.kubelet.untilLogged('quorate', 'prepare', STOPPED);
  }

  async expectRefusal(code: string): Promise<void> {
    await this.kubelet.start('quorate');
    await this.kubelet.untilLogged('quorate', 'prepare', `error: ${code}: `);
    expect(Object.keys(await this.kubelet.stop('quorate'))).toEqual(['prepare']);
  }

  /** Founds a network of one validator, whose pod is stopped, and starts that. */
  async found(): Promise<void> {
    await this.follow('Founding or joining a network');
    await this.run('quorate genesis assemble north.card --out genesis.json');
    await this.follow('Founding or joining a network', 1);
    await this.follow('Founding or joining a network', 2);
    await this.start();
  }

  /** Writes ca.crt, and tls.crt and tls.key for these Services. */
  certify(...services: string[]): void {
    const authority = createCertificate(this.terminal.directory, 'ca');
    const names = ['DNS:localhost', ...services.map(name => `DNS:${name}.${this.namespace}.svc`)];
    const { cert } = createCertificate(this.terminal.directory, 'tls', authority, names.join(','));
    copyFileSync(authority.cert, this.pathOf('ca.crt'));
    copyFileSync(cert, this.pathOf('tls.crt'));
  }

  /** Stands for `kubectl port-forward`. */
  forward(scheme: string): void {
    this.terminal.env.QUORATE_RPC = `${scheme}://localhost:${this.kubelet.portOf('quorate', 7401)}`;
  }

  /** Records a value, and returns those that were recorded. */
  record(key: string): Promise<string> {
    return this.run(`quorate kv put north/${key} yes --wallet north > /dev/null; quorate kv list --json`);
  }

  /** Runs the signer with consent, and ends it once it is up. Returns its public key. */
  async consent(): Promise<string> {
    const output = await this.run(`${blocksOf('A signer without its record', 'sh')[0]!.trim()} > signer.log 2>&1 &
      until grep -s '^signer = ' signer.log; do kill -0 $! || { cat signer.log; exit 1; }; sleep 0.2; done
      kill $!; wait $!; rm signer.log`);
    return /ed25519:\w+/.exec(output)![0];
  }

  /** Returns the body and the status of an answer, for a URL of a Service as the pods of the cluster have it. */
  call(workload: string, port: number, path: string, options = ''): Promise<string> {
    const host = `${workload}.${this.namespace}.svc:${port}`;
    const route = `--noproxy '*' --connect-to ${host}:127.0.0.1:${this.kubelet.portOf(workload, port)}`;
    return this.run(`curl -sS ${route} --cacert ca.crt -w ' %{http_code}' ${options} https://${host}${path}`);
  }
}

function newOperator(namespace: string): Operator {
  const operator = new Operator(temporaryDirectory(), namespace);
  onTestFinished(() => operator.kubelet.close());
  return operator;
}

// These tests follow each other, as the sections of the README do.
let north: Operator;
const northDirectory = temporaryDirectory();
beforeAll(() => {
  north = new Operator(northDirectory, 'ledger');
  return () => north.kubelet.close();
});

it('founds a network with a validator and its signer', async () => {
  north.addValues(blocksOf('Installing', 'yaml')[0]!);
  await north.follow('Installing');
  await north.startStopped();
  await north.found();
  north.forward('http');
  expect(await north.record('first')).toContain('north/first');
  expect(north.kubelet.log('quorate', 'signer')).toContain('the node is connected');
  expect(existsSync(north.pathOf('home-quorate-0/keys/validator.key'))).toBe(false);
  await north.run('kubectl exec quorate-0 -- quorate doctor');
});

it('opens the API to callers with a token', async () => {
  north.certify('quorate', 'quorate-search', 'quorate-erp', 'quorate-etcd', 'quorate-zoo', 'quorate-shop');
  north.addValues(blocksOf('Opening the API', 'yaml')[0]!);
  expect(await north.follow('Opening the API')).toContain('Secret quorate-tls, for quorate.ledger.svc and localhost');
  expect(await north.kubelet.stop('quorate')).toEqual({ prepare: 0, signer: 0, node: 0 });
  await north.start();
  north.forward('https');
  expect(await north.follow('Opening the API', 1)).toMatch(/voting +true/);
  expect(await north.call('quorate', 7401, '/version')).toMatch(/AUTH_TOKEN_MISSING.* 401$/s);
  await north.run('kubectl exec quorate-0 -- quorate doctor');
  north.terminal.env.QUORATE_AUTH_TOKEN = await north.run('token quorate read,submit operator');
  north.terminal.env.QUORATE_TLS_CA = 'ca.crt';
});

it('runs an observer that follows the validator', async () => {
  north.addValues(blocksOf('Observers', 'yaml')[0]!);
  await north.follow('Observers');
  await north.kubelet.start('quorate-search');
  await north.kubelet.untilLogged('quorate-search', 'prepare', 'nodeKey');
  await north.follow('Observers', 1);
  await north.kubelet.untilReady('quorate-search');
  const asked = 'kubectl exec quorate-search-0 -- quorate --auth-token "$(token quorate-search read test)"';
  const nodeKey = /ed25519:\w+/.exec(north.kubelet.log('quorate-search', 'prepare'))![0];
  expect(await north.run(`${asked} node status`)).toContain(nodeKey);
  expect(await north.run(`${asked} kv get north/first`)).toContain('yes');
});

it('serves the metrics as the ServiceMonitors ask for them', async () => {
  north.addValues(blocksOf('Monitoring', 'yaml')[0]!);
  await north.follow('Monitoring');
  const monitors = await north.terminal.list('servicemonitor');
  expect(monitors).toHaveLength(2);
  for (const { spec } of monitors) {
    const { port, scheme, authorization, tlsConfig } = spec.endpoints[0]!;
    const service = (await north.terminal.get('service', spec.selector.matchLabels.app!))!;
    const { name, labels } = service.metadata;
    expect(labels).toMatchObject({ ...spec.selector.matchLabels, [spec.jobLabel]: 'quorate' });
    const [token, authority] = await Promise.all(
      [authorization.credentials, tlsConfig.ca.secret].map(async ({ name, key }) =>
        atob((await north.terminal.get('secret', name))!.data[key]!),
      ),
    );
    expect([scheme, tlsConfig.serverName, authority]).toEqual([
      'https',
      `${name}.ledger.svc`,
      north.terminal.read('ca.crt'),
    ]);
    const header = `-H 'Authorization: Bearer ${token}'`;
    const number = service.spec.ports.find(each => each.name === port)!.port;
    expect(await north.call(name, number, '/metrics', header)).toMatch(/^quorate_.* 200$/ms);
    // On loopback the metrics need no token, so the API has to show that it is one of this node.
    expect(await north.call(name, 7401, '/version', header)).toMatch(/ 200$/);
  }
});

const CLIENT = '--cert client.pem --key client.key';

it('runs the gateways for EPCIS and etcd, and the export', async () => {
  const clients = createCertificate(northDirectory, 'clients');
  createCertificate(northDirectory, 'client', clients);
  copyFileSync(clients.cert, north.pathOf('clients.crt'));
  north.addValues(blocksOf('Gateways', 'yaml')[0]!);
  await north.follow('Gateways');
  for (const name of ['erp', 'etcd', 'reports']) await north.start(`quorate-${name}`);

  await north.follow('Gateways', 1);
  const document = join(import.meta.dirname, '../../../cli/demo/events/01-orchard-harvest.jsonld');
  const capture = `-H 'Content-Type: application/json' --data-binary @${document}`;
  const bearer = '-H "Authorization: Bearer $(cat packing-line.token)"';
  expect(await north.call('quorate-erp', 7500, '/capture', capture)).toMatch(/ 401$/);
  expect(await north.call('quorate-erp', 7500, '/capture', `${capture} ${bearer}`)).toMatch(/ 202$/);
  await north.kubelet.until('quorate-erp', 'it has the events', async () =>
    (await north.call('quorate-erp', 7500, '/events', bearer)).includes('ObjectEvent'),
  );

  const put = `-d '${JSON.stringify({ key: btoa('colour'), value: btoa('red') })}'`;
  expect(await north.call('quorate-etcd', 2379, '/v3/kv/put', `${put} ${CLIENT}`)).toMatch(/"revision".* 200$/s);
  for (const stranger of ['', '--cert tls.crt --key tls.key'])
    await expect(north.call('quorate-etcd', 2379, '/v3/kv/put', `${put} ${stranger}`)).rejects.toThrow(/curl: \(\d+\)/);

  await north.kubelet.untilLogged('quorate-reports', 'gateway', 'following');
  using database = new DatabaseSync(north.pathOf('gateway-quorate-reports-0/ledger.db'), { timeout: 60_000 });
  const events = database.prepare('SELECT 1 FROM supply_events');
  await north.kubelet.until('quorate-reports', 'it has the events', () => events.get() !== undefined);
  for (const name of ['erp', 'etcd']) expect(await north.kubelet.stop(`quorate-${name}`)).toMatchObject({ gateway: 0 });
  expect(await north.kubelet.stop('quorate-reports')).toEqual({ gateway: 'SIGTERM' });
});

it('runs the gateway for ZooKeeper', async () => {
  north.addValues('  zoo: { kind: zookeeper, secret: quorate-etcd, options: { namespace: zoo, lockDelay: 2s } }\n');
  await north.run(UPGRADE);
  await north.start('quorate-zoo');
  await north.kubelet.untilLogged('quorate-zoo', 'gateway', 'zookeeper clients are served');
  const address = `127.0.0.1:${north.kubelet.portOf('quorate-zoo', 2181)}`;
  const ask = `printf ruok | openssl s_client -quiet -connect ${address} ${CLIENT.replaceAll('--', '-')} || true`;
  expect(await north.run(ask)).toBe('imok');
  expect(await north.kubelet.stop('quorate-zoo')).toEqual({ gateway: 0 });
});

it.skipIf(!hasPostgres)(postgresTitle('runs the agent of commit, and the export to PostgreSQL'), async () => {
  const postgres = await startPostgres({ max_prepared_transactions: 10 });
  onTestFinished(() => postgres.stop());
  const peer = JSON.parse(await north.run('quorate wallet show erp --json')).address;
  const unused = (await choosePorts(0, 1))[0]!.rpc;
  const common = { secret: 'quorate-etcd', database: postgres.url() };
  const shop = { ...common, kind: 'commit', options: { peer: { [peer]: `http://127.0.0.1:${unused}` } } };
  const tables = { ...common, kind: 'sql', options: { schema: 'ledger' } };
  north.addValues(`  shop: ${JSON.stringify(shop)}\n  tables: ${JSON.stringify(tables)}\n`);
  await north.run(UPGRADE);
  for (const name of ['shop', 'tables']) await north.start(`quorate-${name}`);
  await north.kubelet.untilLogged('quorate-shop', 'gateway', 'runs for 2pc and 3pc');
  expect(await north.call('quorate-shop', 7500, '/')).toBe(' 405');
  await north.kubelet.untilLogged('quorate-tables', 'gateway', 'following');
  expect(await postgres.query('postgres', 'SELECT 1 FROM ledger.supply_events')).not.toEqual([]);
  expect(await north.kubelet.stop('quorate-shop')).toEqual({ gateway: 0 });
  expect(await north.kubelet.stop('quorate-tables')).toEqual({ gateway: 'SIGTERM' });
});

it('stops a node that is not ready, verifies it, and starts it again', async () => {
  await north.kubelet.stop('quorate-search');
  // No pod is ever ready for this control plane, so the change reaches it only if that is not waited for.
  await north.follow('Stopping it');
  await north.startStopped();
  await north.follow('Stopping it', 1);
  await north.start();
  expect(await north.record('second')).toContain('north/first');
});

it('installs a module in a node that runs, and in one that has stopped for the lack of it', async () => {
  const pack = (name: string) => north.run(`quorate module new ${name}; quorate module pack ${name} --out counter.js`);
  await pack('counter');
  expect(await north.follow('Installing a module')).toContain('installed the module counter');
  await north.run('quorate validators propose module counter.js --wallet north');

  await pack('tally');
  await north.run('quorate validators propose module counter.js --wallet north --anyway --timeout 10s || true');
  await north.kubelet.untilLogged('quorate', 'node', 'error: MODULE_NOT_INSTALLED: ');
  await north.follow('Installing a module', 1);
  await north.startStopped();
  await north.follow('Installing a module', 2);
  await north.start();
  for (const name of ['counter', 'tally'])
    await north.run(`quorate module send ${name}.add '{"amount": "2"}' --wallet north`);
});

it('restores the keys of a node and its signer in new volumes, but not its tokens', async () => {
  await north.follow('Backing up the keys');
  await north.follow('Backing up the keys', 1);
  const keysOf = async () => (await north.run('quorate node status')).match(/\b(nodeKey|validatorKey|genesisId) .*/gm);
  const before = await keysOf();
  await north.kubelet.stop('quorate');
  await north.run(`rm -r home-quorate-0 signer-quorate-0; ${UPGRADE} --set validator.stopped=true`);
  await north.startStopped();
  await north.follow('Backing up the keys', 2);
  await north.follow('Backing up the keys', 3);
  await north.consent();
  await north.run(UPGRADE);
  await north.kubelet.start('quorate');
  await north.kubelet.untilLogged('quorate', 'signer', 'the node is connected');
  await north.kubelet.untilLogged('quorate', 'node', 'answers at');
  await expect(keysOf()).rejects.toThrow('AUTH_TOKEN_INVALID');
  north.terminal.env.QUORATE_AUTH_TOKEN = await north.run('token quorate read operator');
  expect(await keysOf()).toEqual(before);
  expect(before).toHaveLength(3);
});

it('starts no node whose genesis is a link, and no second pod', async () => {
  await north.kubelet.stop('quorate');
  await north.run('ln --symbolic --force "$PWD/genesis.json" home-quorate-0/genesis.json');
  await north.expectRefusal('LINK_IN_HOME');
  const script = '"$(cat docker/chart/scripts/prepare-node.sh)"';
  await expect(north.run(`POD_NAME=quorate-1 sh -c ${script}`)).rejects.toThrow('error: SECOND_REPLICA: ');
});

it('takes over the volume and the load balancer of the former manifest, and moves the key to a signer', async () => {
  const operator = newOperator('former');
  const { terminal, kubelet } = operator;
  await terminal.enter('former');
  await operator.run(`kubectl apply --filename ${join(import.meta.dirname, 'former-manifest.yaml')}`);
  await kubelet.start('quorate');
  await kubelet.untilLogged('quorate', 'prepare', 'validatorKey');
  await operator.run(`quorate wallet create north
    prepare quorate genesis card --member north --name North --address 127.0.0.1:${kubelet.portOf('quorate', 7400)} \\
      --account-key "$(key north)" --out /tmp/north.card
    prepare cat /tmp/north.card > north.card
    quorate genesis sign north.card --wallet north
    quorate genesis assemble north.card --out genesis.json
    prepare sh -c 'cat > genesis.new && mv genesis.new genesis.json' < genesis.json`);
  await kubelet.untilReady('quorate');
  operator.forward('http');
  await operator.record('before');
  const kept = () => Promise.all([terminal.list('persistentvolumeclaim'), terminal.get('service', 'quorate-peers')]);
  const [claims, peers] = await kept();

  operator.addValues(blocksOf('Coming from kubernetes.yaml', 'yaml')[0]!);
  await operator.follow('Coming from kubernetes.yaml');
  await operator.start();
  expect(await kept()).toMatchObject([claims, { metadata: { uid: peers!.metadata.uid }, spec: peers!.spec }]);
  expect(await operator.record('after')).toContain('north/before');

  operator.addValues('validator:\n  signer:\n    enabled: true\n');
  await operator.follow('Moving the key to a signer');
  await operator.run(UPGRADE);
  await operator.expectRefusal('SIGNER_WITHOUT_KEY');
  await operator.run(`${UPGRADE} --set validator.stopped=true`);
  await operator.startStopped();
  await operator.follow('Moving the key to a signer', 1);
  const publicKey = await operator.consent();
  await operator.run(UPGRADE);
  await operator.expectRefusal('SIGNER_UNKNOWN');
  operator.addValues(`    publicKey: ${publicKey}\n`);
  await operator.run(UPGRADE);
  await operator.start();
  expect(await operator.record('signed')).toContain('north/before');
  expect(kubelet.log('quorate', 'signer')).toContain('the node is connected');
});

it('keeps the keys of the signer and of a gateway in a vault, and starts no second signer for one key', async () => {
  const vault = await startVault();
  const operator = newOperator('vaulted');
  const { terminal, kubelet } = operator;
  await terminal.enter('vaulted');
  await vault.run(`vault secrets enable transit
    for key in north etcd; do
      vault policy write $key - <<END
        path "transit/sign/$key"      { capabilities = ["update"] }
        path "transit/keys/$key"      { capabilities = ["read", "update"] }
        path "auth/token/lookup-self" { capabilities = ["read"] }
        path "auth/token/renew-self"  { capabilities = ["update"] }
END
      vault token create -policy=$key -no-default-policy -period=72h -field=token > ${terminal.directory}/$key.token
    done`);
  copyFileSync(vault.environment.VAULT_CACERT, operator.pathOf('vault-ca.crt'));
  const values = blocksOf('Keys in a vault', 'yaml')[0]!.replace(/https:\S+/, vault.environment.VAULT_ADDR);
  operator.addValues(`${values}api: { access: tls, tlsSecret: shared }\n`);
  operator.certify('quorate', 'quorate-etcd');
  await operator.run('kubectl create secret generic shared --from-file tls.crt --from-file tls.key --from-file ca.crt');
  await operator.follow('Keys in a vault');
  await operator.run('helm install quorate docker/chart --values north.yaml --set validator.stopped=true');
  await operator.startStopped();
  await operator.found();
  expect(readFileSync(operator.pathOf('signer-quorate-0/keys/validator.key'), 'utf8')).toMatch(
    /^vault:transit\/north@1 /,
  );

  operator.forward('https');
  const { VAULT_ADDR, VAULT_CACERT, VAULT_TOKEN } = vault.environment;
  const QUORATE_AUTH_TOKEN = await operator.run('token quorate read,submit operator');
  Object.assign(terminal.env, { VAULT_ADDR, VAULT_CACERT, VAULT_TOKEN, QUORATE_AUTH_TOKEN, QUORATE_TLS_CA: 'ca.crt' });
  operator.addValues(
    'gateways: { etcd: { kind: etcd, vault: true, options: { namespace: apps, allowAnyone: true } } }',
  );
  await operator.run(`quorate wallet create etcd --vault-key transit/etcd
    quorate members add-account north --key "$(key etcd)" --roles submit --wallet north
    kubectl create secret generic quorate-etcd --from-file token=<(token quorate read,submit etcd; echo) \\
      --from-file wallet.json=.quorate/wallets/etcd.json --from-file vault-token=etcd.token
    ${UPGRADE}`);
  await operator.start('quorate-etcd');
  await kubelet.untilLogged('quorate-etcd', 'gateway', 'etcd clients are served');
  const endpoint = `--endpoints https://localhost:${kubelet.portOf('quorate-etcd', 2379)} --cacert ca.crt`;
  const patience = '--dial-timeout 10m --command-timeout 10m';
  expect(await operator.run(`etcdctl ${endpoint} ${patience} put colour red`)).toBe('OK\n');

  await operator.run(`kubectl create secret generic twin-vault --from-file vault-token=north.token
    kubectl create configmap twin-genesis --from-file genesis.json
    helm install twin docker/chart --values north.yaml`);
  await kubelet.start('twin');
  await kubelet.untilLogged('twin', 'signer', 'SIGNATURES_LOST');

  await operator.run(`${UPGRADE} --set validator.signer.vaultKey=transit/south`);
  await operator.expectRefusal('OTHER_KEY');
});
