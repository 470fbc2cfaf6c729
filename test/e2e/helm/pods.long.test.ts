/** Follows the manual of the Helm chart on a real control plane, and runs the pods as local processes. */
import { once } from 'node:events';
import { appendFileSync, copyFileSync, existsSync, readFileSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { text } from 'node:stream/consumers';
import { Webhook } from 'standardwebhooks';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { choosePorts } from '../../../cli/network/ports.ts';
import { PASSWORD, secureSettings } from '../../gateways/kafka/e2e/security.ts';
import { committedEvents } from '../../gateways/kafka/e2e/topics.ts';
import { createCertificate } from '../../support/certificates.ts';
import { startKafka } from '../../support/kafka.ts';
import { POSTGRES, startPostgres } from '../../support/postgres.ts';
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

/** An operator who follows the manual, in a namespace of its own. */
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

// These tests follow each other, as the sections of the manual do.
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
  north.certify(
    'quorate',
    'quorate-search',
    'quorate-erp',
    'quorate-etcd',
    'quorate-zoo',
    'quorate-shop',
    'quorate-api',
  );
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
  const document = join(import.meta.dirname, '../../../app/demo/events/01-orchard-harvest.jsonld');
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

it('runs the HTTP gateway, and the exports to Kafka and to a webhook, which continue in new pods', async () => {
  const section = 'The HTTP gateway, Kafka and webhooks';
  const place = temporaryDirectory();
  const authority = createCertificate(place, 'authority');
  const listeners = { SECURE: { protocol: 'SASL_SSL' } };
  const kafka = await startKafka(place, { listeners, settings: secureSettings(place, authority, 'secure') });
  onTestFinished(() => kafka.kill());
  copyFileSync(authority.cert, north.pathOf('kafka-ca.crt'));
  north.terminal.write('kafka-password', PASSWORD);
  const received: { readonly path: string; readonly event: string }[] = [];
  const certificate = { cert: north.terminal.read('tls.crt'), key: north.terminal.read('tls.key') };
  const receiver = createServer(certificate, async (request, response) => {
    const event = await text(request);
    new Webhook(north.terminal.read('webhook-secret').trim()).verify(event, request.headers as Record<string, string>);
    received.push({ path: request.url!, event });
    response.end();
  });
  await once(receiver.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void receiver.close());
  const origin = `https://localhost:${(receiver.address() as AddressInfo).port}`;
  const values = blocksOf(section, 'yaml')[0]!.replace('gateways:\n', '');
  north.addValues(
    values.replace('kafka.example:9093', kafka.addressOf('SECURE')).replace('https://erp.example', origin),
  );
  await north.follow(section);

  async function write(key: string): Promise<void> {
    for (const name of ['api', 'events', 'hook']) await north.start(`quorate-${name}`);
    if (!existsSync(north.pathOf('shop.token'))) await north.follow(section, 1);
    const body = JSON.stringify({ operations: [{ kind: 'kv.put', payload: { key, value: btoa('yes') } }] });
    const post = `-H 'Content-Type: application/json' -H 'Idempotency-Key: ${key}' -d '${body}'`;
    const send = (options: string) => north.call('quorate-api', 7600, '/v1/transactions', `${post} ${options}`);
    expect(await send('')).toMatch(/ 401$/);
    expect(await send('-H "Authorization: Bearer $(cat shop.token)"')).toMatch(/ 20[02]$/);
    await north.kubelet.until('quorate-hook', 'it posts', () => received.some(({ event }) => event.includes(key)));
    await north.kubelet.untilLogged('quorate-events', 'gateway', 'following');
    await north.kubelet.until('quorate-events', 'it writes', async () =>
      JSON.stringify(await committedEvents(kafka, 'ledger')).includes(key),
    );
    for (const name of ['api', 'events', 'hook']) await north.kubelet.stop(`quorate-${name}`);
  }

  await write('north/by-http');
  const secret = JSON.stringify({ stringData: { 'webhook-url': `${origin}/hook?key=sesame` } });
  await north.run(`kubectl patch secret quorate-hook --patch '${secret}'; sed -i 's|url: "[^"]*", ||' north.yaml
    ${UPGRADE}`);
  await write('north/again');
  expect([received[0]!.path, received.at(-1)!.path]).toEqual(['/hook', '/hook?key=sesame']);
  expect(new Set(received.map(({ event }) => event)).size).toBe(received.length);
});

it('runs the agent of commit, and the export to PostgreSQL', POSTGRES, async () => {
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
  await north.follow('Installing a module');
  await north.run('quorate validators propose module counter.js --wallet north');
  await north.kubelet.stop('quorate');
  await north.run('rm home-quorate-0/modules/$(sha256sum counter.js | cut -c -64).js');
  await north.kubelet.start('quorate');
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

it('runs a network whose genesis fits into no ConfigMap, with its imported state', async () => {
  const operator = newOperator('large');
  const { terminal, kubelet } = operator;
  await terminal.enter('large');
  operator.addValues(`${blocksOf('Without a load balancer', 'yaml')[0]}api: { access: tls }\n`);
  operator.certify('quorate', 'quorate-search');
  await operator.run(`kubectl create secret generic quorate-tls --from-file tls.crt --from-file tls.key --from-file ca.crt
    helm install quorate docker/chart --values north.yaml --set validator.stopped=true`);
  await operator.startStopped();
  await operator.run(`quorate wallet create north
    prepare quorate genesis card --member north --name North --address 127.0.0.1:${kubelet.portOf('quorate', 7400)} \\
      --account-key "$(key north)" --out /tmp/north.card
    prepare cat /tmp/north.card > north.card
    quorate genesis sign north.card --wallet north`);
  const holders = Array.from({ length: 8_000 }, (_, i) => [`0x1${i.toString(16).padStart(39, '0')}`, { balance: '1' }]);
  terminal.write('state.json', { alloc: Object.fromEntries(holders) });
  await operator.run(`quorate genesis assemble north.card --out genesis.json
    quorate evm import state.json --genesis genesis.json --member north`);
  await expect(operator.run('kubectl create configmap big --from-file genesis.json')).rejects.toThrow('Too long');
  await operator.follow('A large genesis');
  await operator.start();

  operator.forward('https');
  const QUORATE_AUTH_TOKEN = await operator.run('token quorate read,submit operator');
  Object.assign(terminal.env, { QUORATE_AUTH_TOKEN, QUORATE_TLS_CA: 'ca.crt' });
  operator.addValues('observers: { search: {} }\ngateways: { reports: { kind: sql, database: sqlite } }\n');
  await operator.run(`kubectl create secret generic quorate-reports --from-file token=<(token quorate read sql; echo)
    ${UPGRADE}`);
  await kubelet.start('quorate-search');
  await kubelet.untilLogged('quorate-search', 'prepare', 'Waiting for genesis.json');
  await operator.follow('Observers', 1);
  await operator.follow('A large genesis', 1);
  await kubelet.untilReady('quorate-search');
  await operator.start('quorate-reports');
  await kubelet.untilLogged('quorate-reports', 'gateway', 'following');
  using database = new DatabaseSync(operator.pathOf('gateway-quorate-reports-0/ledger.db'), { timeout: 60_000 });
  expect(database.prepare("SELECT count(*) AS n FROM balances WHERE token = 'ETH'").get()).toEqual({ n: 8_000 });
  await operator.follow('Backing up the keys');
  expect(await operator.run('tar --list < quorate.tar')).toContain('genesis.state');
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
