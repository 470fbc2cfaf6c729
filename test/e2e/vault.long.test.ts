/** Validators and wallets with their keys in a real Vault. The commands of docs/vault.md run as they are written. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import { request } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { expect, it, onTestFinished } from 'vitest';
import { publicKeyOf, verify } from '#crypto';
import { rpcClient } from '../../app/client.ts';
import { choosePorts } from '../../cli/network/ports.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { LAUNCHER } from '../../cli/package-paths.ts';
import { sendOperations } from '../../client/transactions/send.ts';
import { operationOf } from '../../client/transactions/transaction.ts';
import { createVaultKey, findVaultKey, Vault } from '../../client/vault/index.ts';
import { decryptKeys } from '../../client/wallet/key-file.ts';
import type { Wallet } from '../../client/wallet/wallet.ts';
import { parsePublicKey, publicKeyText } from '../../ledger/crypto/keys.ts';
import { proposeEngine } from '../../ledger/system/validators/propose-engine.ts';
import { vote } from '../../ledger/system/validators/vote.ts';
import { utf8 } from '../../ledger/types/bytes.ts';
import { type Fault, unwrap } from '../../ledger/types/errors.ts';
import type { Hash } from '../../ledger/types/ids.ts';
import { loadGenesis } from '../../node/home/home.ts';
import { loadKey } from '../../server/key-file.ts';
import { sh } from '../support/outside-programs.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { startVault, type VaultServer } from '../support/vault-server.ts';
import { eventually } from '../support/wait-until.ts';
import { ack, vote as pbftVote, RawNode } from '../unit/node/signer/fixtures.ts';
import { checkTypes, examplesOf, runNode } from './documented-code.ts';

const MANUAL = readFileSync(join(import.meta.dirname, '../../docs/vault.md'), 'utf8');
const BLOCKS = [...MANUAL.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, script]) => script!);
const [POLICY, CREATE_NODE, START_SIGNER, CREATE_WALLET, PAY, IMPORT_WALLET] = BLOCKS as [
  string,
  string,
  string,
  string,
  string,
  string,
];
const PASSPHRASE = 'a passphrase for tests';

interface Service {
  readonly child: ChildProcess;
  /** Both streams so far. */
  output(): string;
  stop(): Promise<void>;
}

/** A directory with `quorate` on the PATH, and a network in `net`. Only `asAdministrator` has a token by itself. */
class Shell {
  readonly directory = temporaryDirectory();
  readonly environment: Record<string, string>;
  readonly urls: string[] = [];
  readonly #vault: VaultServer;
  readonly addresses: Record<string, string>[] = [];

  constructor(vault: VaultServer) {
    this.#vault = vault;
    const bin = join(this.directory, 'bin');
    mkdirSync(bin);
    writeFileSync(join(bin, 'quorate'), `#!/bin/sh\nexec '${process.execPath}' '${LAUNCHER}' "$@"\n`, { mode: 0o755 });
    const PATH = `${bin}:${vault.environment.PATH}`;
    this.environment = {
      ...vault.environment,
      PATH,
      VAULT_TOKEN: '',
      QUORATE_HOME: 'net',
      QUORATE_PASSPHRASE: PASSPHRASE,
    };
  }

  run(script: string, more: Record<string, string> = {}): Promise<string> {
    return sh(script, this.directory, { ...this.environment, ...more });
  }

  asAdministrator(script: string): Promise<string> {
    return this.run(script, { VAULT_TOKEN: this.#vault.environment.VAULT_TOKEN });
  }

  /** Runs a script in the background, until the test ends. */
  start(script: string, more: Record<string, string> = {}): Service {
    const env = { ...process.env, ...this.environment, ...more };
    const child = spawn('bash', ['-ec', script], { cwd: this.directory, env, detached: true });
    const closed = once(child, 'close');
    let output = '';
    for (const stream of [child.stdout, child.stderr])
      stream.on('data', chunk => {
        output += chunk;
      });
    async function stop(): Promise<void> {
      if (child.exitCode === null && child.signalCode === null) process.kill(-child.pid!, 'SIGKILL');
      await closed;
    }
    onTestFinished(stop);
    return { child, output: () => output, stop };
  }

  path(...names: readonly string[]): string {
    return join(this.directory, ...names);
  }

  async openWallet(name: string): Promise<Wallet> {
    return unwrap(await decryptKeys(readFileSync(this.path('net', 'wallets', `${name}.json`), 'utf8'), PASSPHRASE));
  }

  /** Starts a network like that of the tutorial. */
  async startNetwork(options = '--validators 1'): Promise<void> {
    const { nodes } = JSON.parse(await this.run(`quorate network create --out net ${options} --base-port 0 --json`));
    this.environment.QUORATE_RPC = `http://127.0.0.1:${nodes[0].ports.rpc}`;
    onTestFinished(async () => void (await this.run('quorate network down net')));
    await this.run('quorate network up net');
  }

  /** Founds a network of the existing home `node0` and another one. Every block needs the votes of both. */
  async found(engine: string, cardEnvironment: Record<string, string> = {}): Promise<void> {
    await this.run('quorate node create --home node1');
    for (const [i, { peer, rpc, metrics }] of (await choosePorts(0, 2)).entries()) {
      const card = `--member org${i} --name Org${i} --address 127.0.0.1:${peer} --wallet org${i} --wallet-home net`;
      await this.run(
        `quorate wallet create org${i}; quorate genesis card --home node${i} ${card} --out ${i}.card`,
        cardEnvironment,
      );
      this.urls.push(`http://127.0.0.1:${rpc}`);
      this.addresses.push({
        QUORATE_NETWORK_LISTEN: `127.0.0.1:${peer}`,
        QUORATE_RPC_LISTEN: `127.0.0.1:${rpc}`,
        QUORATE_METRICS_LISTEN: `127.0.0.1:${metrics}`,
      });
    }
    this.environment.QUORATE_RPC = this.urls[1]!;
    await this.run(`quorate genesis assemble 0.card 1.card --engine ${engine} --out genesis.json
      for home in node0 node1; do quorate genesis join genesis.json --home $home; done`);
  }

  /** Starts the nodes of {@link found}, and returns `node0` once both are ready. */
  async startNodes(): Promise<Service> {
    const nodes = this.addresses.map((addresses, i) => this.start(`quorate node start --home node${i}`, addresses));
    for (const [i, node] of nodes.entries()) {
      await says(node, this.urls[i]!);
      await eventually(`node${i} is ready`, async () => (await readiness(this.urls[i]!))?.reasons.length === 0);
    }
    return nodes[0]!;
  }
}

const says = (service: Service, text: string): Promise<void> =>
  eventually(`it says ${text}`, () => {
    if (service.output().includes(text)) return true;
    expect(service.child.exitCode, service.output()).toBeNull();
    return false;
  });

async function succeeds(service: Service): Promise<void> {
  await eventually('the command has ended', () => service.child.exitCode !== null);
  expect(service.child.exitCode, service.output()).toBe(0);
}

async function startWithVaultValidator(shell: Shell, engine: string): Promise<Record<'signer' | 'node', Service>> {
  await shell.asAdministrator(POLICY + CREATE_NODE);
  await shell.found(engine, { VAULT_TOKEN_FILE: 'node0.token' });
  await shell.run('cp genesis.json node0-signer');
  const signer = shell.start(START_SIGNER);
  await says(signer, 'the signer is up');
  return { signer, node: await shell.startNodes() };
}

const isBlamed = (url: string, code: string): Promise<void> =>
  eventually(code, async () => (await readiness(url))?.reasons.join().includes(code) === true);

/** Returns the contents of the files that match. */
const contentsOf = (pattern: string): string[] =>
  globSync(pattern)
    .filter(path => statSync(path).isFile())
    .map(path => readFileSync(path, 'latin1'));

const publicKeyIn = (file: string) => parsePublicKey(/ed25519:[0-9a-f]{64}/.exec(readFileSync(file, 'utf8'))![0])!;

/** Returns the public keys of all that could be a secret key, in hex or in the vault's base64. */
function keysWithSecretIn(texts: readonly string[]): string[] {
  const all = texts.join('\n');
  const decoded = (pattern: RegExp, encoding: BufferEncoding) =>
    [...new Set(all.match(pattern))].map(found => Buffer.from(found, encoding).subarray(0, 32));
  const secrets = [...decoded(/[0-9a-f]{64,}/g, 'hex'), ...decoded(/[\w+/]{43,}=/g, 'base64')];
  return secrets.map(secret => publicKeyOf({ type: 'ed25519', secret }));
}

const WRITE = 'quorate kv put count "$RANDOM$RANDOM" --wallet org0 --timeout 10m';

it.each([
  ['pbft', 'paxos'],
  ['raft', 'pbft'],
  ['paxos', 'raft'],
] as const)('a validator votes under %s, after a restart of the vault, and under %s', async (engine, next) => {
  const vault = await startVault();
  const shell = new Shell(vault);
  const { signer, node } = await startWithVaultValidator(shell, engine);
  expect(signer.output()).toMatch(/^ok +vault +https:\S+ signs with transit\/node0@1$/m);
  // A rotation in the vault does not change who votes.
  await vault.run('vault write -f transit/keys/node0/rotate');
  await shell.run(WRITE);

  await vault.kill();
  const write = shell.start(WRITE);
  await isBlamed(shell.urls[0]!, 'VAULT_UNREACHABLE');
  await vault.start();
  await isBlamed(shell.urls[0]!, 'VAULT_SEALED');
  await says(signer, 'is sealed');
  expect(write.child.exitCode, write.output()).toBeNull();
  await vault.unseal();
  await succeeds(write);
  expect(signer.output()).toContain('the vault signs again');

  // The signer is killed while a vote waits for a vault that does not answer, and starts with one that is sealed.
  vault.signal('SIGSTOP');
  const slowWrite = shell.start(WRITE);
  await isBlamed(shell.urls[0]!, 'no answer');
  await signer.stop();
  vault.signal('SIGCONT');
  await vault.run('vault operator seal');
  const restarted = shell.start('quorate signer --home node0-signer', { VAULT_TOKEN_FILE: 'node0.token' });
  await says(restarted, 'the signer is up');
  await vault.unseal();
  await succeeds(slowWrite);

  const rpc = rpcClient({ urls: [shell.urls[1]!] });
  const proposal = operationOf(proposeEngine, { engine: next });
  const proposed = unwrap(await sendOperations(rpc, await shell.openWallet('org0'), [proposal]));
  const agreement = operationOf(vote, { proposal: proposed.events[0]!.attributes.proposal as Hash });
  unwrap(await sendOperations(rpc, await shell.openWallet('org1'), [agreement]));
  for (let i = 0; i < 3; i++) await shell.run(WRITE);
  expect(unwrap(await rpc.call('chain_getStatus', {})).engine).toBe(next);

  const outputs = [signer, restarted, node].map(service => service.output());
  expect(outputs.join()).not.toMatch(/refused to sign|contradict/);
  for (const url of shell.urls)
    expect(unwrap(await rpcClient({ urls: [url] }).call('node_getEvidence', {})).items).toEqual([]);
  await node.stop();
  const findings = await shell.run('quorate doctor --home node0 || true', { ...shell.addresses[0], VAULT_ADDR: '' });
  for (const line of [/^ok +keys/m, /^ok +signer/m, /^unknown +vault/m]) expect(findings).toMatch(line);

  const tokens = [vault.environment.VAULT_TOKEN, readFileSync(shell.path('node0.token'), 'utf8')];
  await shell.run('quorate node backup --home node0 --with-keys --out node0.tar', { VAULT_TOKEN: tokens[1]! });
  const texts = [...outputs, findings, ...contentsOf(shell.path('{node0*/**/*,node0.tar,0.card}'))];
  expect(texts.length).toBeGreaterThan(15);
  expect(texts.some(text => tokens.some(token => text.includes(token)))).toBe(false);
  const exposed = keysWithSecretIn(texts);
  expect(exposed).toContain(publicKeyOf(loadKey(shell.path('node0/keys/node.key'))));
  expect(exposed).not.toContain(publicKeyIn(shell.path('node0-signer/keys/validator.key')));
  await expect(vault.run('vault read transit/export/signing-key/node0')).rejects.toThrow('not exportable');
});

/** Passes requests on to the vault, and lists what it has signed. While it `isSlow`, signatures do not come back. */
async function startRelay({ environment }: VaultServer) {
  const ca = readFileSync(environment.VAULT_CACERT);
  const server = createServer(async (incoming, outgoing) => {
    const body = await text(incoming);
    const { method, headers, url } = incoming;
    const [answer] = await once(request(environment.VAULT_ADDR + url, { method, headers, ca }).end(body), 'response');
    const json = await text(answer);
    const isSignature = json.includes('"signature"');
    if (isSignature) relay.signed.push(new Uint8Array(Buffer.from(JSON.parse(body).input, 'base64')));
    if (!(isSignature && relay.isSlow)) outgoing.writeHead(answer.statusCode).end(json);
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => server.close().closeAllConnections());
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const relay = { address, signed: [] as Uint8Array[], isSlow: false };
  return relay;
}

it('a signer that is killed while its signature is on the way from the vault is bound by it', async () => {
  const vault = await startVault();
  const relay = await startRelay(vault);
  const shell = new Shell(vault);
  await shell.asAdministrator(`${POLICY + CREATE_NODE}
    quorate network create --out other --validators 1 --base-port 0
    cp other/genesis.json node0-signer`);
  const { chainId } = loadGenesis(shell.path('other/genesis.json'));
  async function startSigner(): Promise<[Service, RawNode]> {
    const environment = { VAULT_ADDR: relay.address, VAULT_TOKEN_FILE: 'node0.token' };
    const signer = shell.start('quorate signer --home node0-signer', environment);
    await says(signer, 'the signer is up');
    const node = new RawNode(shell.path('node0-signer'));
    await node.next();
    return [signer, node];
  }

  const self = publicKeyIn(shell.path('node0-signer/keys/validator.key'));
  const votes = [
    (letter: string) => pbftVote('prepare', 7, 0, letter, chainId),
    (letter: string) => pbftVote('commit', 7, 0, letter, chainId),
    (letter: string) => ack(8, 1, letter, chainId),
  ];
  let [signer, node] = await startSigner();
  for (const voteFor of votes) {
    relay.signed.length = 0;
    relay.isSlow = true;
    node.send(voteFor('a'));
    await eventually('the vault has signed', () => relay.signed.length === 1);
    await signer.stop();
    relay.isSlow = false;
    [signer, node] = await startSigner();
    expect(await node.sign(voteFor('b'))).toContain('that is another block');
    expect(verify(self, voteFor('a'), (await node.sign(voteFor('a'))) as Uint8Array)).toBe(true);
    expect(relay.signed).toEqual([voteFor('a'), voteFor('a')]);
  }
});

it('a validator waits for a new token, and does not vote with another key of the same name', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  const { signer, node } = await startWithVaultValidator(shell, 'pbft');
  const revoked = readFileSync(shell.path('node0.token'), 'utf8');
  await shell.asAdministrator('vault write auth/token/revoke token=- < node0.token');
  const write = shell.start(WRITE);
  await isBlamed(shell.urls[0]!, 'VAULT_TOKEN_INVALID');
  await shell.asAdministrator('vault token create -policy=quorate-node0 -period=72h -field=token > node0.token');
  await succeeds(write);

  await vault.run(`
    vault write transit/keys/node0/config deletion_allowed=true
    vault delete transit/keys/node0`);
  await isBlamed(shell.urls[0]!, 'VAULT_KEY_MISSING');
  await vault.run('vault write transit/keys/node0 type=ed25519');
  await isBlamed(shell.urls[0]!, 'VAULT_KEY_CHANGED');
  await signer.stop();
  const restart = shell.run('quorate signer --home node0-signer', { VAULT_TOKEN_FILE: 'node0.token' });
  await expect(restart).rejects.toThrow('error: VAULT_KEY_CHANGED');
  expect(signer.output() + node.output()).not.toContain(revoked);
});

it('a wallet in the vault pays, waits for the vault, and serves the other commands and the gateways', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  await shell.startNetwork();
  await shell.asAdministrator(POLICY + CREATE_WALLET);
  await shell.run('quorate members add org1 --name Other --roles submit --wallet org0');
  const payee = JSON.parse(await shell.run('quorate wallet create org1 --json')).publicKey;
  await shell.run(`quorate members add-account org1 --key ${payee} --roles submit --wallet org0`);
  await shell.run(PAY);
  shell.environment.VAULT_TOKEN_FILE = shell.path('alice.token');
  expect(await shell.run('quorate wallet balance alice')).toMatch(/\b9\.00\b/);
  await shell.run(IMPORT_WALLET);
  expect(readFileSync(shell.path('net/wallets/alice-again.json'))).toEqual(
    readFileSync(shell.path('net/wallets/alice.json')),
  );

  const texts = contentsOf(shell.path('net/**/*'));
  const exposed = keysWithSecretIn(texts);
  expect(exposed).toContain(publicKeyOf(loadKey(shell.path('net/node0/keys/node.key'))));
  expect(exposed).not.toContain(publicKeyIn(shell.path('net/wallets/alice.json')));
  expect(texts.join().includes(readFileSync(shell.path('alice.token'), 'utf8'))).toBe(false);
  await expect(vault.run('vault read transit/export/signing-key/alice')).rejects.toThrow('not exportable');

  writeFileSync(shell.path('example.mts'), examplesOf('docs/vault.md')[0]!);
  checkTypes(shell.directory, [shell.path('example.mts')]);
  expect(runNode(shell.directory, ['example.mts'], shell.environment)).toBe('recorded: true\n');

  shell.environment.QUORATE_PASSPHRASE = '';
  writeFileSync(shell.path('payments.csv'), 'to,amount,token,name\norg1,1,QRT,first\norg1,2,QRT,second\n');
  await shell.run(`
    quorate wallet send alice --file payments.csv
    quorate wallet send alice --to org1 --amount 1 --token QRT --offline payment.json
    quorate tx sign payment.json --wallet alice --out signed.json
    quorate tx submit signed.json
    quorate wallet verify alice --message hello --signature "$(quorate wallet sign alice --message hello)"
    quorate kv lock job --wallet alice --once today -- true`);
  expect(await shell.run('quorate wallet balance alice')).toMatch(/\b5\.00\b/);
  await shell.run('quorate collection create prices --members org0 --wallet org0', { QUORATE_PASSPHRASE: PASSPHRASE });
  const anchor = 'quorate collection put prices juice 1.85 --anchor --once juice --wallet alice --json';
  expect(JSON.parse(await shell.run(anchor)).transaction).toBe(JSON.parse(await shell.run(anchor)).transaction);
  expect(await shell.run('quorate collection get prices juice --wallet alice')).toContain('1.85');
  await expect(shell.run('quorate wallet export alice')).rejects.toThrow('error: KEY_IN_VAULT');

  const etcd = shell.start('quorate gateway etcd --namespace jobs --port 0 --wallet alice --json');
  const epcis = shell.start('quorate supply gateway --port 0 --wallet alice --json');
  async function urlOf(gateway: Service): Promise<string> {
    await says(gateway, '127.0.0.1:');
    return `http://${/127\.0\.0\.1:\d+/.exec(gateway.output())![0]}`;
  }
  const [etcdUrl, epcisUrl] = [await urlOf(etcd), await urlOf(epcis)];
  const post = (url: string, json: object): Promise<Response> =>
    fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(json) });
  const putByEtcd = (): Promise<Response> => post(`${etcdUrl}/v3/kv/put`, { key: btoa('a'), value: btoa('b') });
  expect((await putByEtcd()).status).toBe(200);

  await vault.run('vault operator seal');
  const pay = 'quorate wallet send alice --to org1 --amount 1 --token QRT';
  await expect(shell.run(`${pay} --timeout 1s`)).rejects.toThrow('error: VAULT_SEALED');
  const payment = shell.start(`${pay} --timeout 10m`);
  const time = { eventTime: '2026-01-01T00:00:00Z', eventTimeZoneOffset: '+00:00' };
  const event = { type: 'ObjectEvent', action: 'OBSERVE', epcList: ['urn:epc:id:sgtin:9521010.000201.1'], ...time };
  const accepted = await post(`${epcisUrl}/capture`, {
    '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
    type: 'EPCISDocument',
    schemaVersion: '2.0',
    creationDate: time.eventTime,
    epcisBody: { eventList: [event] },
  });
  expect(accepted.status).toBe(202);
  expect((await putByEtcd()).status).toBe(503);
  for (const service of [payment, etcd, epcis]) await says(service, 'waiting: VAULT_SEALED');
  await vault.unseal();
  await succeeds(payment);
  expect(await shell.run('quorate wallet balance alice')).toMatch(/\b4\.00\b/);
  expect((await putByEtcd()).status).toBe(200);
  const job = async () => (await fetch(new URL(accepted.headers.get('location')!, epcisUrl))).json();
  await expect.poll(job).toMatchObject({ running: false, success: true });
});

it('a short-lived token is renewed, and a token file is followed when its token has been revoked', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  await shell.asAdministrator(POLICY + CREATE_WALLET);
  const create = (options: string) =>
    vault.run(`vault token create -policy=quorate-alice -no-default-policy ${options} -field=token`);
  const file = shell.path('agent.token');
  const faults: Fault[] = [];
  const report = (fault: Fault): void => void faults.push(fault);
  const client = new Vault({
    environment: { ...vault.environment, VAULT_TOKEN_FILE: file },
    onWait: report,
    onWarning: report,
  });
  onTestFinished(() => client.close());
  const renewed = await create('-period=10s');
  writeFileSync(file, renewed);
  const key = (await findVaultKey(client, 'transit/alice'))!;
  // A token with the same period, which nobody renews, shows when the first would have ended.
  let idle = '';
  for (let period = 0; period < 2; period++) {
    idle = await create('-period=10s');
    const isValid = (): Promise<boolean> =>
      shell.run('vault token lookup', { VAULT_TOKEN: idle }).then(
        () => true,
        () => false,
      );
    while (await isValid()) await sleep(2_000);
  }
  expect(await key.sign(utf8('a'), { timeoutMs: 0 })).toHaveLength(64);
  expect(faults).toEqual([]);
  const expired = await shell.run('quorate wallet sign alice --message a 2>&1 || true', { VAULT_TOKEN: idle });
  expect(expired).toMatch(/^error: VAULT_TOKEN_INVALID/);
  expect(expired).not.toContain(idle);

  await shell.run('vault write auth/token/revoke token=- < agent.token', {
    VAULT_TOKEN: vault.environment.VAULT_TOKEN,
  });
  const signing = key.sign(utf8('b'));
  await eventually('it waits', () => faults.some(({ code }) => code === 'VAULT_TOKEN_INVALID'));
  writeFileSync(file, await create('-ttl=10s -explicit-max-ttl=12s'));
  expect(await signing).toHaveLength(64);
  await eventually('it warns', () => faults.some(({ message }) => message.includes('maximum lifetime')));
});

it('a standby of a cluster creates a key, and signs through the failure of the active server', async () => {
  const active = await startVault([]);
  await eventually('the first server is active', async () => /HA Mode +active/.test(await active.run('vault status')));
  const [standby] = [await startVault([active]), await startVault([active])];
  await eventually(
    'all three vote',
    async () => (await active.run('vault operator raft list-peers')).match(/true/g)?.length === 3,
  );
  await active.run('vault secrets enable transit');
  const waits: Fault[] = [];
  const client = new Vault({ environment: standby.environment, onWait: fault => waits.push(fault) });
  onTestFinished(() => client.close());
  const key = await createVaultKey(client, 'transit/alice');
  await active.kill();
  expect(await key.sign(utf8('during the election'))).toHaveLength(64);
  expect(waits).toContainEqual(expect.objectContaining({ message: expect.stringContaining('redirects') }));
});

it('a token that only short commands use is renewed', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  await shell.asAdministrator(POLICY + CREATE_WALLET);
  const setPeriod = (period: string) => vault.run(`vault write auth/token/roles/job token_period=${period}`);
  await setPeriod('72h');
  const VAULT_TOKEN = await vault.run('vault token create -role=job -policy=quorate-alice -field=token');
  // This leaves an hour of the token's three days, without the wait.
  await setPeriod('1h');
  await shell.run('vault token renew', { VAULT_TOKEN });
  await setPeriod('72h');
  const secondsLeft = async () =>
    JSON.parse(await shell.run('vault token lookup -format=json', { VAULT_TOKEN })).data.ttl;
  expect(await secondsLeft()).toBeLessThanOrEqual(3_600);
  await shell.run('quorate wallet sign alice --message a', { VAULT_TOKEN });
  expect(await secondsLeft()).toBeGreaterThan(3_600);
});

it('a validator moves from a key file to the vault', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  await shell.startNetwork('--validators 4');
  await shell.asAdministrator(POLICY + CREATE_NODE.replace('\n', ' --genesis net/genesis.json\n'));
  const old = publicKeyText(publicKeyOf(loadKey(shell.path('net/node0/keys/validator.key'))));
  const next = publicKeyText(publicKeyIn(shell.path('node0/keys/validator.key')));
  const { events } = JSON.parse(
    await shell.run(`quorate validators propose replace ${old} ${next} --wallet org0 --json`),
  );
  for (const wallet of ['org1', 'org2'])
    await shell.run(`quorate validators vote ${events[0].attributes.proposal} --wallet ${wallet}`);
  await says(shell.start(START_SIGNER), 'the signer is up');
  // Without node3, every block needs the new key.
  await shell.run(`
    quorate network down net
    cp node0/keys/validator.key net/node0/keys/
    (echo '[validator]'; grep '^signer' node0/config.toml) >> net/node0/config.toml
    quorate network up net
    kill -9 "$(head -1 net/node3/node.pid)"`);
  await shell.run(WRITE);
});

it('an account moves to the vault, and declares a validator in the vault under pos', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  await shell.startNetwork('--validators 1 --engine pos');
  await shell.asAdministrator(`${POLICY}
    printf 'path "transit/keys/%s" { capabilities = ["update"] }\\n' node0 alice | vault policy write creator -
    vault token create -policy=creator -policy=quorate-alice -policy=quorate-node0 -field=token > creator.token`);
  await shell.run(`vault login -no-print - < creator.token\n${CREATE_NODE}${CREATE_WALLET}`);
  const shown = async (name: string) => JSON.parse(await shell.run(`quorate wallet show ${name} --json`));
  await shell.run(`
    quorate members rotate-keys --key ${(await shown('alice')).publicKey} --wallet org0
    quorate wallet import org0-new --vault-key transit/alice --address ${(await shown('org0')).address}
    quorate staking declare node0/keys/validator.key --name vaulted --wallet org0-new`);
  expect(await shell.run('quorate staking list')).toContain('vaulted');
});

it('refuses keys of the wrong kind, other vaults and missing rights, each with its code', async () => {
  const vault = await startVault();
  const shell = new Shell(vault);
  await shell.asAdministrator(`${POLICY + CREATE_WALLET}
    vault write transit/keys/aes type=aes256-gcm96
    vault write transit/keys/curve type=ecdsa-p256
    vault write transit/keys/derived type=ed25519 derived=true
    vault write transit/keys/open type=ed25519 exportable=true
    vault write transit/keys/copied type=ed25519 allow_plaintext_backup=true
    vault write -f transit/keys/alice/rotate`);
  const { VAULT_TOKEN } = vault.environment;
  const codeOf = async (command: string, more: Record<string, string> = { VAULT_TOKEN }): Promise<string | undefined> =>
    /^(?:error|warning): (\w+)/m.exec(await shell.run(`quorate ${command} 2>&1 || true`, more))?.[1];
  const refused = {
    'transit/aes': 'VAULT_KEY_TYPE',
    'transit/curve': 'VAULT_KEY_TYPE',
    'transit/derived': 'VAULT_KEY_TYPE',
    'transit/open': 'VAULT_KEY_EXPORTABLE',
    'transit/copied': 'VAULT_KEY_EXPORTABLE',
    'transit/alice': 'VAULT_KEY_VERSION',
    'transit/alice@3': 'VAULT_KEY_VERSION',
    'transit/nobody': 'VAULT_KEY_MISSING',
    'transit/keys/alice': 'VAULT_KEY_NAME',
    alice: 'VAULT_KEY_NAME',
  };
  for (const [name, code] of Object.entries(refused))
    expect(await codeOf(`wallet import w --vault-key ${name}`), name).toBe(code);
  expect(await codeOf('wallet create w --vault-key transit/alice')).toBe('VAULT_KEY_EXISTS');
  expect(await codeOf('wallet create w --vault-key other/alice')).toBe('VAULT_KEY_MISSING');
  expect(await codeOf('node create --home n --vault-key transit/open')).toBe('VAULT_KEY_EXPORTABLE');
  expect(await codeOf('node create --home n --vault-key transit/node0', { VAULT_TOKEN_FILE: 'node0.token' })).toBe(
    'VAULT_DENIED',
  );
  expect(globSync(shell.path('{n,n-signer,net/wallets/w.json}'))).toEqual([]);

  const sign = 'wallet sign alice --message a';
  expect(await codeOf(sign)).toBeUndefined();
  expect(await codeOf(sign, {})).toBe('VAULT_TOKEN_MISSING');
  expect(await codeOf(sign, { VAULT_TOKEN: 'hvs.wrong' })).toBe('VAULT_TOKEN_INVALID');
  expect(await codeOf(sign, { VAULT_TOKEN_FILE: 'node0.token' })).toBe('VAULT_DENIED');
  expect(await codeOf(sign, { VAULT_TOKEN, VAULT_CACERT: '', VAULT_SKIP_VERIFY: 'true' })).toBe('VAULT_TLS');
  await vault.run('vault write transit/keys/alice/config exportable=true deletion_allowed=true');
  expect(await shell.run(`quorate ${sign} 2>&1`, { VAULT_TOKEN })).toContain('warning: VAULT_KEY_EXPORTABLE');
  await vault.run('vault write transit/keys/alice/config min_encryption_version=2');
  expect(await codeOf(sign)).toBe('VAULT_KEY_VERSION');
  await vault.run('vault delete transit/keys/alice; vault write transit/keys/alice type=ed25519');
  expect(await codeOf(sign)).toBe('VAULT_KEY_CHANGED');

  // A key that was not generated for this home may have voted.
  await shell.run('quorate network create --out other --validators 1 --base-port 0');
  expect(
    await shell.run('quorate node create --home n --genesis other/genesis.json --vault-key transit/alice', {
      VAULT_TOKEN,
    }),
  ).toContain('--votes-lost');
  expect(await codeOf('signer --home n-signer')).toBe('SIGNATURES_LOST');
  await says(shell.start('quorate signer --home n-signer --votes-lost', { VAULT_TOKEN }), 'the signer is up');
});
