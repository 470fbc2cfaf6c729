import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { Etcd3, type IOptions } from 'etcd3';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../../app/client.ts';
import { readGenesis } from '../../../../../cli/ledger/chain-info.ts';
import { trustedGenesis } from '../../../../../ledger/proof/trusted-genesis.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { verifyHolder } from '../../../../../modules/coordination/client/index.ts';
import { expectRefusal } from '../../../../e2e/command-line.ts';
import { runModuleExamples } from '../../../../e2e/documented-code.ts';
import { createCertificate, OPENSSL } from '../../../../support/certificates.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { type Gateway, type Gateways, startGateways } from './gateway.ts';

let all: Gateways;
let [first, second]: Gateway[] = [];
let [ours, theirs]: Etcd3[] = [];
const clients: Etcd3[] = [];
const clientOf = ({ address }: Gateway, options: Partial<IOptions> = {}) =>
  clients[clients.push(new Etcd3({ hosts: address, ...options })) - 1]!;
const base64 = (text: string) => Buffer.from(text).toString('base64');
const post = (route: string, body: unknown, init: RequestInit = {}) =>
  fetch(`http://${first!.address}/v3/${route}`, {
    method: 'POST',
    body: typeof body === 'string' ? body : JSON.stringify(body),
    ...init,
  });
// biome-ignore lint/suspicious/noExplicitAny: responses
const call = async (route: string, body: unknown): Promise<any> => (await post(route, body)).json();

beforeAll(async () => {
  all = await startGateways(2);
  [first, second] = await Promise.all([all.start('etcd', 0, 'apps'), all.start('etcd', 1, 'apps')]);
  [ours, theirs] = [clientOf(first), clientOf(second)];
});
afterAll(async () => {
  for (const client of clients) client.close();
  await all.close();
});

it('reads at one gateway what was written at the other, also of the past', async () => {
  const { header } = await ours!.put('r/b').value('1');
  await ours!.put(Buffer.from('r/\xff', 'latin1')).value('2');
  expect((await theirs!.put('r/b').value('3').getPrevious()).value.toString()).toBe('1');
  const sorted = await ours!.getAll().prefix('r/').sort('Mod', 'Descend').limit(1).exec();
  expect(sorted).toMatchObject({ count: '2', more: true, kvs: [{ version: '2', create_revision: header.revision }] });
  expect(await theirs!.get('r/b').revision(header.revision).string()).toBe('1');
  await ours!.kv.compact({ revision: sorted.header.revision });
  await expect(theirs!.get('r/b').revision(header.revision).string()).rejects.toThrow(
    'required revision has been compacted',
  );
  expect(await theirs!.delete().prefix('r/').exec()).toMatchObject({ deleted: '2' });
});

it('answers a transaction with what its reads saw between its writes', async () => {
  const { succeeded, responses } = await ours!
    .if('t', 'Create', '>', 0)
    .else(ours!.get('t'), ours!.put('t').value('new'), ours!.get('t'))
    .commit();
  expect([succeeded, responses[0]!.response_range.count, responses[2]!.response_range.count]).toEqual([
    false,
    '0',
    '1',
  ]);
  const [read, , reread] = responses.map(each => Number((each.response_range ?? each.response_put).header.revision));
  expect(reread).toBe(read! + 1);
  const twice = ours!.if('t', 'Version', '>', -1).else(ours!.put('u').value(''), ours!.delete().prefix('u'));
  await expect(twice.commit()).rejects.toThrow('duplicate key given in txn request');
});

it('puts concurrent requests into shared transactions, and fails only the one that is wrong', async () => {
  const heightNow = async () => unwrap(await rpcClient({ urls: all.network.urls }).call('chain_getStatus', {})).height;
  const height = await heightNow();
  const puts = Array.from({ length: 300 }, (_, i) =>
    ours!
      .put(`many/${i}`)
      .value('x')
      .lease(i === 150 ? '1' : '0')
      .exec(),
  );
  const failed = (await Promise.allSettled(puts)).flatMap((each, i) =>
    each.status === 'rejected' ? `${i} ${each.reason.message}` : [],
  );
  expect(failed).toEqual([expect.stringMatching(/^150 .*requested lease not found/)]);
  expect(await theirs!.getAll().prefix('many/').count()).toBe(299);
  expect((await heightNow()) - height).toBeLessThan(150);
  await expect(ours!.put('big').value('x'.repeat(200_000)).exec()).rejects.toThrow('request is too large');
});

it('watches from a past revision, with the previous values', async () => {
  const { header } = await ours!.put('w/a').value('1');
  const seen: string[] = [];
  const watcher = await theirs!.watch().prefix('w/').startRevision(header.revision).withPreviousKV().watcher();
  watcher
    .on('put', (kv, before) => seen.push(`${before?.value} ${kv.value}`))
    .on('delete', (_, before) => seen.push(`${before?.value} gone`));
  await ours!.put('w/a').value('2');
  await ours!.delete().key('w/a');
  await expect.poll(() => seen).toEqual(['undefined 1', '1 2', '2 gone']);
  await watcher.cancel();
});

it('gives no previous value for the event at the compacted revision', async () => {
  await ours!.put('colour').value('red');
  const { revision } = (await ours!.put('colour').value('green')).header;
  await ours!.kv.compact({ revision });
  const watcher = ours!.watch().key('colour').startRevision(revision).withPreviousKV().watcher();
  const [kv, before] = await once(watcher, 'put');
  expect([String(kv.value), before]).toEqual(['green', null]);
  await watcher.cancel();
});

it('records no plain Secret of Kubernetes, in no part of a transaction', async () => {
  const [key, value] = [base64('/cluster/secrets/default/db'), base64('{"kind":"Secret","apiVersion":"v1"}')];
  const [request_put, harmless] = [{ key, value }, { request_put: { key: base64('harmless') } }];
  const answers = await Promise.all([
    call('kv/put', request_put),
    call('kv/txn', { failure: [{ request_txn: { success: [{ request_put }] } }] }),
    call('kv/txn', { compare: [{ key, target: 'VALUE', value }], success: [harmless] }),
  ]);
  for (const { message } of answers) expect(message).toContain('--encryption-provider-config');
  expect(await call('kv/put', { key, value: base64('k8s:enc:secretbox:v1:key:') })).toHaveProperty('header');
});

it("lists all of a member's gateways, or none if it cannot name one", async () => {
  const advertised = 'https://etcd-2.example.com:2379';
  const other = await all.start('etcd', 0, 'apps', '--advertise-client-url', advertised);
  const [here, there] = [await ours!.cluster.memberList({}), await clientOf(other).cluster.memberList({})];
  const members = [
    { ID: here.header.member_id, clientURLs: [`http://${first!.address}`] },
    { ID: there.header.member_id, clientURLs: [advertised] },
  ];
  expect([here.members, there.members.toReversed()]).toMatchObject([members, members]);
  // Behind a proxy, the port of the first is not known.
  const grpcOptions = { 'grpc.default_authority': 'localhost:1' };
  await expect(clientOf(other, { grpcOptions }).cluster.memberList({})).rejects.toThrow('--advertise-client-url');
});

it("keeps a lease alive, ends a silent one, and lets no member end another's", async () => {
  const [kept, silent] = [ours!.lease(3), ours!.lease(3, { autoKeepAlive: false })];
  await kept.put('kept').value('');
  await silent.put('silent').value('');
  await expect(theirs!.leaseClient.leaseRevoke({ ID: await kept.grant() })).rejects.toThrow('permission denied');
  await expect(theirs!.delete().key('kept').exec()).rejects.toThrow('permission denied');
  await eventually('the silent lease has ended', async () => !(await theirs!.get('silent').exists()));
  expect(await theirs!.leaseClient.leaseTimeToLive({ ID: await kept.grant(), keys: true })).toMatchObject({
    grantedTTL: '3',
    keys: [Buffer.from('kept')],
  });
  await kept.revoke();
  expect(await theirs!.get('kept').exists()).toBe(false);
});

it('passes a lock on when the gateway of its holder dies, and proves who held it when', async () => {
  const doomed = await all.start('etcd', 1, 'apps');
  const lease = clientOf(doomed)
    .lease(2)
    .on('lost', () => {});
  await lease.put('billing/old').value('');
  const during = new Date().toISOString();
  const locking = call('lock/lock', { name: base64('billing'), lease: (await call('lease/grant', { TTL: 600 })).ID });
  await eventually('it waits', async () => (await ours!.getAll().prefix('billing/').count()) === 2);
  await doomed.kill();
  const { key } = await locking;
  lease.release();
  expect(await all.quorate('coordination', 'holders', 'apps', 'billing/')).toMatchObject({
    holder: { member: 'org0', key: Buffer.from(key, 'base64').toString() },
    former: [{ member: 'org1', key: 'billing/old' }],
  });
  async function prove(...args: string[]) {
    const file = join(all.network.scratch, 'proof');
    await all.quorate('coordination', 'proof', 'apps', ...args, '--out', file);
    return all.quorate('verify', file, '--genesis', all.network.genesis);
  }
  expect((await prove('billing/', '--lock')).state.holder.member).toBe('org0');
  const demand = {
    namespace: 'apps',
    lock: Buffer.from('billing/'),
    genesis: trustedGenesis(readGenesis(all.network.genesis)),
    maxAgeMs: 3_600_000,
  };
  expect(unwrap(verifyHolder(readFileSync(join(all.network.scratch, 'proof'), 'base64'), demand)).holder?.member).toBe(
    'org0',
  );
  expect((await prove('billing/', '--lock', '--at', during)).heldLocks[1]).toMatchObject({
    lock: 'billing/',
    key: 'billing/old',
    member: 'org1',
  });
  await ours!.put('config/price é').value('12');
  expect((await prove('config/price%20é')).state).toMatchObject({
    key: 'coordination/key/apps/config/price%20%c3%a9',
    text: '12',
    member: 'org0',
  });
  expect((await prove('config/none')).state.present).toBe(false);
  expect(runModuleExamples('coordination', all.network)).toBe('org0 true\nLOCK_NOT_HELD\n');
});

it('keeps the key of a failed waiter for the lock-delay, but does not give it the lock', async () => {
  const delaying = await all.start('etcd', 1, 'apps', '--lock-delay', '60s');
  const [holder, silent] = [ours!.lease(60), clientOf(delaying).lease(2, { autoKeepAlive: false })];
  await holder.put('delayed/holder').value('');
  const [name, lease] = [base64('delayed'), await silent.grant()];
  const waiting = fetch(`http://${delaying.address}/v3/lock/lock`, {
    method: 'POST',
    body: JSON.stringify({ name, lease }),
  });
  await eventually('its lease has ended', async () => (await call('lease/timetolive', { ID: lease })).TTL === '-1');
  await holder.revoke();
  expect((await waiting).ok).toBe(false);
  expect((await all.quorate('coordination', 'holders', 'apps', 'delayed/')).holder?.isLive).not.toBe(true);
});

it('refuses a body in JSON that is too long', async () => {
  expect((await call('kv/put', ' '.repeat(2 * 1024 * 1024 + 1))).message).toBe('etcdserver: request is too large');
});

it('holds an election and streams a watch as JSON', async () => {
  const [name, ended] = [base64('mayor'), new AbortController()];
  const stream = await post(
    'watch',
    { create_request: { key: base64('mayor/'), rangeEnd: base64('mayor0') } },
    { signal: ended.signal },
  );
  const { leader } = await call('election/campaign', {
    name,
    value: base64('a'),
    lease: (await call('lease/grant', '{"TTL":60,"ID":9007199254740993}')).ID,
  });
  expect(leader.lease).toBe('9007199254740993');
  await call('election/proclaim', { leader, value: base64('b') });
  expect((await call('election/leader', { name })).kv.value).toBe(base64('b'));
  await call('election/resign', { leader });
  expect(await call('election/proclaim', { leader })).toMatchObject({ code: 2, message: 'election: not leader' });
  let text = '';
  for await (const chunk of stream.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    if (text.includes('"type":"DELETE"')) break;
  }
  expect(JSON.parse(text.split('\n')[0]!).result.created).toBe(true);
  ended.abort();
});

it('says what is wrong with a request, and closes only the connection of garbage', async () => {
  for (const garbage of ['PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n\xff\xff\xff\xff\xff\xff\xff\xff\xff', '\0\0\0\0\r\n']) {
    const socket = connect(first!.port, '127.0.0.1').on('error', () => {});
    await once(socket.end(garbage, 'latin1').resume(), 'close');
  }
  expect(await call('kv/put', { key: 'not base64!' })).toMatchObject({ code: 3, message: 'key must be in base64' });
  expect(await call('kv/put', '{')).toMatchObject({ code: 3 });
  expect(await call('kv/put', {})).toMatchObject({ code: 3, message: 'etcdserver: key is not provided' });
  expect((await post('kv/put', { key: 'YQ==' }, { headers: { origin: 'https://example.com' } })).status).toBe(403);
  expect(await call('auth/authenticate', { name: 'root', password: 'x' })).toMatchObject({
    code: 9,
    message: 'etcdserver: authentication is not enabled',
  });
  await expect(ours!.getUsers()).rejects.toThrow(/UNIMPLEMENTED.*--trusted-ca-file/);
});

it('admits only clients with a certificate, and lets only the writers of the namespace write', OPENSSL, async () => {
  const { scratch } = all.network;
  const authority = createCertificate(scratch, 'ca');
  const [server, client] = [
    createCertificate(scratch, 'server', authority, 'DNS:localhost'),
    createCertificate(scratch, 'client', authority),
  ];
  const tls = ['--cert-file', server.cert, '--key-file', server.key, '--trusted-ca-file', authority.cert];
  const secure = await all.start('etcd', 0, 'own', '--writers', 'org0', ...tls);
  const [hosts, rootCertificate] = [`https://localhost:${secure.port}`, readFileSync(authority.cert)];
  const credentials = { rootCertificate, certChain: readFileSync(client.cert), privateKey: readFileSync(client.key) };
  await clientOf(secure, { hosts, credentials }).put('a').value('1');
  await expect(clientOf(secure, { hosts, credentials: { rootCertificate } }).get('a').string()).rejects.toThrow();

  const gateway = (protocol: string, ...more: string[]) =>
    all.line(0, 'gateway', protocol, '--namespace', 'own', '--port', '0', ...all.as(1), ...more);
  expect(await expectRefusal(gateway('zookeeper'))).toBe('OTHER_PROTOCOL');
  expect(await expectRefusal(gateway('etcd', '--host', '0.0.0.0'), 2)).toBe('USAGE');
  const reader = clientOf(await all.start('etcd', 1, 'own'));
  expect(await reader.get('a').string()).toBe('1');
  await expect(reader.put('a').value('2').exec()).rejects.toThrow('permission denied');
  await all.quorate('coordination', 'set-access', 'own', '--writers', 'org1', ...all.as(0));
  expect((await all.quorate('coordination', 'list')).namespaces).toMatchObject([
    { name: 'apps', writers: null },
    { name: 'own', writers: ['org1'] },
  ]);
});
