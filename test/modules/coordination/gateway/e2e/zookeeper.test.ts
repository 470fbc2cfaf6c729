import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { createRequire } from 'node:module';
import { promisify } from 'node:util';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../../app/client.ts';
import { openWallet } from '../../../../../cli/wallet/store.ts';
import { sendTransaction } from '../../../../../client/transactions/send.ts';
import { operationOf } from '../../../../../client/transactions/transaction.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { type Jute, juteFrame, juteList } from '../../../../../modules/coordination/gateway/zookeeper/jute.ts';
import { ERRORS, OPCODES } from '../../../../../modules/coordination/gateway/zookeeper/protocol.ts';
import { multi } from '../../../../../modules/coordination/rules/multi.ts';
import { eventually } from '../../../../support/wait-until.ts';
import { type Gateway, type Gateways, startGateways } from './gateway.ts';
import { askWord, openRaw, type WatchEvent } from './zookeeper-session.ts';

const zookeeper = createRequire(import.meta.url)('node-zookeeper-client');
const { EPHEMERAL, EPHEMERAL_SEQUENTIAL } = zookeeper.CreateMode;

let all: Gateways;
let [first, second]: Gateway[] = [];
const closers: (() => void)[] = [];

async function clientOf(...gateways: Gateway[]) {
  const client = zookeeper.createClient(gateways.map(each => each.address).join(), {
    sessionTimeout: 30_000,
    spinDelay: 50,
  });
  closers.push(() => client.close());
  client.connect();
  await once(client, 'connected');
  const call = (method: string, ...args: unknown[]) => promisify(client[method]).call(client, ...args);
  return { client, call };
}

const textsOf = (events: readonly WatchEvent[]): string[] => events.map(({ type, path }) => `${type} ${path}`);

const creation = (path: string, flags: number): Jute => [path, null, juteList([[31, 'world', 'anyone']]), flags];

beforeAll(async () => {
  all = await startGateways(2);
  [first, second] = await Promise.all([
    all.start('zookeeper', 0, 'zoo', '--allow-public-acls'),
    all.start('zookeeper', 1, 'zoo'),
  ]);
});
afterAll(async () => {
  for (const close of closers) close();
  await all.close();
});

it('keeps the order of a session that does not wait for its replies', async () => {
  const { call } = await clientOf(first!);
  const sent = [call('create', '/order', Buffer.from('start'))];
  for (let i = 0; i < 250; i++)
    sent.push(call('setData', '/order', Buffer.from(`${i}`), i), ...(i === 99 ? [call('getData', '/order')] : []));
  const replies = await Promise.all(sent);
  expect([String(replies[101]), replies.at(-1).version]).toEqual(['99', 250]);
});

it("shows one member the nodes of another's session, and their end", async () => {
  const [ours, theirs] = [await clientOf(first!), await clientOf(second!)];
  await theirs.call('create', '/services');
  await eventually('it has arrived', () => ours.call('exists', '/services'));
  const path = await ours.call('create', '/services/api-', Buffer.from('10.0.0.1'), EPHEMERAL_SEQUENTIAL);
  expect(path).toBe('/services/api-0000000000');
  await eventually('it has arrived', () => theirs.call('exists', path));
  expect((await theirs.call('exists', path)).ephemeralOwner).toEqual(ours.client.getSessionId());
  await expect(theirs.call('remove', path)).rejects.toMatchObject({ name: 'NO_AUTH' });
  const changed = Promise.withResolvers<{ name: string }>();
  await theirs.call('getChildren', '/services', changed.resolve);
  ours.client.close();
  expect((await changed.promise).name).toBe('NODE_CHILDREN_CHANGED');
  expect(await theirs.call('exists', '/services')).toMatchObject({ numChildren: 0, cversion: 2 });
});

it('commits all of a multi or nothing, and checks digests', async () => {
  const [{ client, call }, other] = [await clientOf(first!), await clientOf(first!)];
  const commit = (transaction: { commit(): void }) => promisify(transaction.commit).call(transaction);
  await expect(commit(client.transaction().create('/m').check('/m', 5))).rejects.toMatchObject({ name: 'BAD_VERSION' });
  expect(await commit(client.transaction().create('/m').setData('/m', Buffer.from('x'), 0))).toMatchObject([
    { path: '/m' },
    { stat: { version: 1 } },
  ]);
  client.addAuthInfo('digest', Buffer.from('user:secret'));
  await call('setACL', '/m', zookeeper.ACL.CREATOR_ALL_ACL);
  await expect(other.call('getData', '/m')).rejects.toMatchObject({ name: 'NO_AUTH' });
  expect(String(await call('getData', '/m'))).toBe('x');
  await expect(call('create', '/big', Buffer.alloc(200_000))).rejects.toMatchObject({ name: 'BAD_ARGUMENTS' });
});

it('resumes a session at another gateway of the member, with its nodes and watches', async () => {
  const doomed = await all.start('zookeeper', 0, 'zoo');
  const before = await openRaw(doomed);
  const { zxid } = await before.call('create', creation('/resumed', 1));
  await doomed.kill();
  await (await clientOf(first!)).call('create', '/meanwhile', null, EPHEMERAL);
  expect((await openRaw(first!, 30_000, before.id, Buffer.alloc(16))).granted).toBe(0);
  const after = await openRaw(first!, 30_000, before.id, before.password);
  await after.call('setWatches', BigInt(zxid), juteList(['/resumed']), juteList(['/meanwhile']), juteList([]));
  const { reply } = await after.call('getEphemerals', '/');
  await after.call('delete', '/resumed', -1);
  expect([reply.list(() => reply.text()), textsOf(after.events)]).toEqual([
    ['/resumed'],
    ['1 /meanwhile', '2 /resumed'],
  ]);
});

it('ends a silent session, and reaps containers and nodes with a time to live', async () => {
  const [watcher, silent] = [await openRaw(first!), await openRaw(first!, 1)];
  await watcher.call('addWatch', '/box', 1);
  await watcher.call('createContainer', creation('/box', 4));
  await watcher.call('createTtl', creation('/box/ttl', 5), 100n);
  await silent.call('create', creation('/box/own', 1));
  await eventually('all are gone', async () => (await watcher.call('exists', '/box', false)).error === ERRORS.noNode);
  expect([silent.granted, textsOf(watcher.events).sort()]).toEqual([
    4_000,
    ['1 /box', '1 /box/own', '1 /box/ttl', '2 /box', '2 /box/own', '2 /box/ttl'],
  ]);
  expect((await openRaw(first!, 1, silent.id, silent.password)).granted).toBe(0);
});

it('closes only the connection of a malformed request, and answers words', async () => {
  const [good, bad] = [await openRaw(first!), await openRaw(first!)];
  bad.socket.write(juteFrame([1, OPCODES.create, 2 ** 31 - 1]));
  expect((await bad.frames.next().catch(() => ({ done: true }))).done).toBe(true);
  expect((await good.call('sync', '/')).error).toBe(0);
  const ask = (word: string) => askWord(first!.port, `${word}\n`);
  expect(await ask('ruok')).toBe('imok');
  expect(await ask('srvr')).toMatch(
    /^Zookeeper version: 3\.9.+, built on .+\nLatency min\/avg\/max: \d+\/[\d.]+\/[1-9]\d*\nReceived: [1-9]\d*\nSent: [1-9]\d*\nConnections: \d+\nOutstanding: \d+\nZxid: 0x\w+\nMode: standalone\nNode count: \d+\n$/,
  );
  expect(await ask('envi')).toContain('zookeeper.version=3.9');
});

it('gives an event the zxid of its change', async () => {
  const { call, events } = await openRaw(first!);
  await call('exists', '/stamped', true);
  const { reply } = await call('create2', creation('/stamped', 0));
  expect(events).toEqual([{ type: 1, path: reply.text(), zxid: reply.long() }]);
});

it('keeps /zookeeper/config empty, whatever the ledger has there', async () => {
  const path = '/zookeeper/config';
  const { call } = await openRaw(first!);
  const changes = [
    await call('setData', path, 'server.1=elsewhere', -1),
    await call('setAcl', path, juteList([[31, 'world', 'anyone']]), -1),
    await call('create', creation(`${path}/child`, 0)),
  ];
  expect(changes.map(({ error }) => error)).toEqual(Array(3).fill(ERRORS.noAuth));
  const wallet = await openWallet(all.network.directory, 'org1', { passphraseFile: all.network.passphraseFile });
  const steps = [{ type: 'setData', path, data: Buffer.from('server.1=elsewhere'), version: null }] as const;
  const direct = operationOf(multi, { namespace: 'zoo', session: null, keeper: '0'.repeat(16), identities: [], steps });
  const { events } = unwrap(await sendTransaction(rpcClient({ urls: all.network.urls }), wallet, [direct]));
  expect(events.at(-1)!.kind).toBe('coordination.applied');
  await call('sync', '/');
  expect((await call('getData', path, false)).reply.text()).toBe('');
});

it('records no data that an ACL should hide, and no digest of a password, unless it is told to', async () => {
  const [lenient, strict] = [await openRaw(first!), await openRaw(second!)];
  const digest = `user:${createHash('sha1').update('user:unseen').digest('base64')}`;
  await lenient.call('create', '/hidden', null, juteList([[30, 'world', 'anyone']]), 0);
  await strict.call('sync', '/');
  await strict.call('auth', 0, 'digest', 'user:unseen');
  const answers = [
    await strict.call('create', '/own', 'hunter2', juteList([[31, 'auth', '']]), 0),
    await strict.call(
      'setAcl',
      '/',
      juteList([
        [1, 'world', 'anyone'],
        [31, 'digest', digest],
      ]),
      -1,
    ),
    await strict.call('setData', '/hidden', 'hunter2', -1),
    await strict.call('create', '/open', 'in the open', juteList([[31, 'world', 'anyone']]), 0),
  ];
  expect(answers.map(({ error }) => error)).toEqual([ERRORS.invalidAcl, ERRORS.invalidAcl, ERRORS.noAuth, ERRORS.ok]);
  const rpc = rpcClient({ urls: all.network.urls.slice(1) });
  let recorded = '';
  for (
    let { height } = unwrap(await rpc.call('chain_getStatus', {})), left = 10;
    height > 0 && left > 0;
    height--, left--
  )
    recorded += JSON.stringify(unwrap(await rpc.call('chain_getBlock', { height, full: true })));
  const isRecorded = (text: string) =>
    [text, Buffer.from(text).toString('base64')].some(each => recorded.includes(each));
  expect(['in the open', 'hunter2', digest].map(isRecorded)).toEqual([true, false, false]);
});
