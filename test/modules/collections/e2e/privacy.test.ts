import { randomBytes } from 'node:crypto';
import { cpSync, mkdirSync, readdirSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { expect, it, onTestFinished, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { stopNode } from '../../../../cli/network/process.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { toBase64 } from '../../../../client/transactions/transaction-file.ts';
import { parsePublicKey } from '../../../../ledger/crypto/keys.ts';
import { rotateKeys } from '../../../../ledger/system/members/rotate-keys.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { type CollectionClient, consent } from '../../../../modules/collections/client/index.ts';
import { signAccess } from '../../../../modules/collections/client/signing.ts';
import { sealedDirectory, unseal } from '../../../../node/backup/sealing.ts';
import { openServiceFiles } from '../../../../node/backup/service-files.ts';
import { loadKey } from '../../../../server/key-file.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { callNode, kill, start, stopAll, type TestNode } from '../../../e2e/network.ts';
import { startReceiver } from '../../../gateways/webhook/e2e/receiver.ts';
import { newKey } from '../../../support/funded-network.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { filesWith, startCollection } from './network.ts';

type Four = [TestNode, TestNode, TestNode, TestNode];

const newMarker = () => `marker-${randomBytes(12).toString('hex')}`;
const textsOf = async (client: CollectionClient, key: string, readQuorum?: 'one') =>
  unwrap(await client.get(key, { readQuorum })).versions.map(({ value }) => Buffer.from(value).toString());
const codeOf = (result: { ok: boolean; error?: { code: string } }) => result.error?.code ?? 'ok';
const hasArrived = (client: CollectionClient, key: string) =>
  eventually(`${key} has arrived`, async () => (await Array.fromAsync(client.keys(key)).catch(() => [])).length > 0);

it('a value reaches only the members of its collection, and a purge leaves it in no file', async context => {
  const input = temporaryDirectory();
  vi.stubEnv('RECORDED_INPUT', input);
  vi.stubEnv('NODE_OPTIONS', `--import ${join(import.meta.dirname, 'record-input.mjs')}`);
  onTestFinished(() => void vi.unstubAllEnvs());
  const { nodes, directory, genesis, signers, clientOf } = await startCollection(context, 4);
  const [node0, node1, node2] = nodes as Four;
  const [marker, large, brief] = [newMarker(), newMarker(), newMarker()];
  // The client passes over the first node, which is not in the collection.
  const writer = clientOf(0, 2, 0);
  const { id, members } = unwrap(await writer.put('juice', marker));
  expect(members).toEqual(['org0', 'org1']);
  unwrap(await writer.anchor(id));
  const value = Buffer.concat([randomBytes(16 * 2 ** 20 - large.length), Buffer.from(large)]);
  unwrap(await writer.put('scan', value));
  expect(value.equals(unwrap(await clientOf(1).get('scan')).versions[0]!.value)).toBe(true);
  expect(await textsOf(clientOf(1), 'juice')).toEqual([marker]);

  // Exports read from a node that has the value, and get its anchor.
  const [receiver, exported] = [await startReceiver(), temporaryDirectory()];
  const source = ['--rpc', node0.url, '--home', node0.home, '--json'];
  const env = { QUORATE_WEBHOOK_SECRET: receiver.secret };
  (await runCli(['export', 'webhook', '--url', receiver.url, '--state', exported, ...source], { env })).json();
  (await runCli(['export', 'sql', '--to', `sqlite:${join(exported, 'ledger.db')}`, ...source])).json();
  writeFileSync(join(exported, 'events.json'), JSON.stringify(receiver.events));
  expect(filesWith(exported, 'collections.anchored')).toHaveLength(2);
  expect([marker, 'juice'].flatMap(text => filesWith(exported, text))).toEqual([]);

  const nodesWith = (text: string) =>
    nodes.filter(({ home }) => filesWith(home, text).length > 0).map(({ name }) => name);
  expect(nodesWith(marker)).toEqual(['node0', 'node1']);
  expect(filesWith(input, marker)).toEqual([join(input, 'node1')]);
  expect(filesWith(input, 'juice').filter(path => /node[23]$/.test(path))).toEqual([]);
  expect(
    [await clientOf(2, 0).get('juice'), await clientOf(2, 0).put('juice', 'x', { context: '0000' })].map(codeOf),
  ).toEqual(['ACCESS_REFUSED', 'ACCESS_REFUSED']);
  expect(codeOf(await clientOf(3).get('juice'))).toBe('NOT_A_REPLICA');
  const readWith = async (
    at: TestNode,
    { address: account } = signers[0]!,
    untilMs = 60_000,
    key = signers[0]!.key,
  ) => {
    const node = parsePublicKey((await callNode(at, 'collection_get', { name: 'prices' })).node.key)!;
    const access = signAccess(
      genesis.chainId,
      { collection: 'prices', account, node, until: Date.now() + untilMs },
      key,
    );
    return codeOf(await node0.rpc.call('private_get', { access: toBase64(access), key: 'juice' }));
  };
  expect(await readWith(node0)).toBe('ok');
  for (const refused of [readWith(node2), readWith(node0, signers[1]), readWith(node0, signers[0], -1)])
    expect(await refused).toBe('ACCESS_REFUSED');

  // One key is purged while a member is away, one with it, and one expires.
  await kill(node1);
  expect(await writer.purge('juice')).toMatchObject({
    error: { code: 'TOO_FEW_REPLICAS', data: { answered: ['org0'], needed: 2 } },
  });
  expect(nodesWith(marker)).toEqual(['node1']);
  await start(node1);
  await eventually('the member that was away has erased it', () => filesWith(directory, marker).length === 0);
  unwrap(await writer.purge('scan'));
  expect(filesWith(directory, large)).toEqual([]);
  unwrap(await writer.put('offer', brief, { ttlMs: 1_000 }));
  await eventually('it has expired', () => filesWith(directory, brief).length === 0);
  expect(await Array.fromAsync(clientOf(1).keys())).toEqual([]);
  expect(await Array.fromAsync(clientOf(1).history('juice'))).toMatchObject([{ erasesAt: 0, member: 'org0' }]);
  unwrap(await writer.put('juice', 'again'));
  expect(await textsOf(clientOf(1), 'juice')).toEqual(['again']);
});

it('works without a quorum of the ledger, keeps conflicts, and catches up', async context => {
  const network = await startCollection(context, 4);
  const { nodes, send, clientOf } = network;
  const [node0, node1, node2, node3] = nodes as Four;
  const [first, second] = [clientOf(0), clientOf(1)];
  // A killed node may start below the block that created the collection, and would have no peer to fetch it from.
  await stopAll(network);
  await start(node0, 'live');
  expect(await first.put('k', 'none')).toMatchObject({
    error: { code: 'TOO_FEW_REPLICAS', message: expect.stringMatching(/^1 of the 2/) },
  });
  expect(await first.put('k', 'none', { context: '0000' })).toMatchObject({
    error: { code: 'TOO_FEW_REPLICAS', hint: expect.stringMatching(/^nothing was written/) },
  });
  unwrap(await first.put('k', 'left', { writeQuorum: 'one' }));
  await expect(Array.fromAsync(first.keys())).rejects.toMatchObject({ code: 'TOO_FEW_REPLICAS' });
  expect(await Array.fromAsync(first.keys('', { readQuorum: 'one' }))).toHaveLength(1);
  await kill(node0);
  await start(node1, 'live');
  unwrap(await second.put('k', 'right', { writeQuorum: 'one' }));
  await start(node0, 'live');
  await eventually('both are connected', async () => (await first.get('k')).ok);
  expect(await textsOf(first, 'k')).toEqual(['right', 'left']);
  expect(codeOf(await first.put('k', 'blind'))).toBe('CONFLICT');
  unwrap(await first.put('k', 'both', { context: unwrap(await first.get('k')).context }));
  expect(await textsOf(second, 'k', 'one')).toEqual(['both']);
  await Promise.all([node2, node3].map(node => start(node)));

  const change = (member: string, joins: boolean) =>
    operationOf(consent, { name: 'prices', member: member as MemberId, joins });
  for (const member of [0, 1]) await send(member, change('org2', true));
  const third = clientOf(2);
  await hasArrived(third, 'k');

  // A removed member erases what it has, and gets nothing new.
  const known = newMarker();
  unwrap(await first.put('old', known, { writeQuorum: 'all' }));
  expect(filesWith(node1.home, known)).not.toEqual([]);
  for (const member of [0, 2]) await send(member, change('org1', false));
  const marker = newMarker();
  expect(unwrap(await first.put('new', marker, { writeQuorum: 'all' })).members).toEqual(['org0', 'org2']);
  expect(codeOf(await clientOf(1, 0).get('k'))).toBe('ACCESS_REFUSED');
  await eventually('it has erased the value', () => filesWith(node1.home, known).length === 0);

  // A backup has the collection, for the key of its node only.
  const scratch = temporaryDirectory();
  const backup = join(scratch, 'backup');
  (await runCommand(['node', 'backup', '--home', node2.home, '--out', backup, '--json'])).json();
  expect(filesWith(scratch, marker)).toEqual([]);
  async function restore(home: string, keysOf?: TestNode): Promise<string> {
    if (keysOf) cpSync(join(keysOf.home, 'keys'), join(home, 'keys'), { recursive: true });
    const restored = await runCommand(['node', 'restore', backup, '--home', home, '--json']);
    return `${restored.json<{ collections: string }>().collections} ${filesWith(home, marker).length > 0}`;
  }
  expect(await restore(join(scratch, 'other'), node3)).toBe('withheld false');
  expect(await restore(join(scratch, 'own'), node2)).toBe('restored true');
  expect(await restore(join(scratch, 'later'))).toBe('sealed false');
  // The keys can also come after the restore.
  await stopNode(node2.home);
  const sealed = readdirSync(join(scratch, 'later', 'data')).find(name => name.startsWith('sealed-'))!;
  cpSync(join(scratch, 'later', 'data', sealed), join(node2.home, 'data', sealed), { recursive: true });
  // Beside a database of the node's own, they wait.
  await unseal(join(node2.home, 'data'), loadKey(join(node2.home, 'keys', 'node.key')));
  rmSync(join(node2.home, 'data', 'module-collections'), { recursive: true });
  await stopNode(node0.home);
  await start(node2, 'live');
  expect(await textsOf(third, 'new', 'one')).toEqual([marker]);
  await start(node0);

  // A wiped node gets all versions, also those of a key that was replaced since.
  await send(0, operationOf(rotateKeys, { holders: { threshold: 1, keys: [publicKeyOf(newKey())] } }));
  expect(codeOf(await first.get('k'))).toBe('ACCESS_REFUSED');
  await stopNode(node2.home);
  rmSync(join(node2.home, 'data', 'module-collections'), { recursive: true });
  await start(node2);
  await hasArrived(third, 'new');
  await eventually(
    'the history is back',
    async () => (await Array.fromAsync(third.history('k', { readQuorum: 'one' }))).length === 3,
  );
  expect(filesWith(node1.home, marker)).toEqual([]);
});

it('concurrent writes each reach the quorum, and replace what their own key had', async context => {
  const { clientOf } = await startCollection(context, 2);
  const writer = clientOf(0);
  const atOnce = Array.from({ length: 40 }, (_, i) => `many/${i}`);
  for (const client of [writer, clientOf(1)])
    for (const written of await Promise.all(atOnce.map(key => client.put(key, key))))
      expect(unwrap(written).members).toHaveLength(2);
  expect(await Promise.all(atOnce.map(key => textsOf(writer, key)))).toEqual(atOnce.map(key => [key]));
});

it('a purge leaves no copy in the home, whatever a backup or a restore has left or still reads', async context => {
  const { clientOf, nodes } = await startCollection(context, 2);
  const node = nodes[0]!;
  const data = join(node.home, 'data');
  const database = join(data, 'module-collections');
  const writer = clientOf(0);
  const [marker, kept] = [newMarker(), newMarker()];
  unwrap(await writer.put('person', marker));
  unwrap(await writer.put('other', kept));

  // The purge comes after the backup has taken its files, and before it reads them.
  await using closing = new AsyncDisposableStack();
  const entries = (await openServiceFiles(data, closing))!;
  for (const left of [`backup-${process.pid}`, 'restoring'])
    cpSync(database, join(data, left, 'module-collections'), { recursive: true });
  unwrap(await writer.purge('person'));
  expect(filesWith(node.home, marker)).toEqual([]);
  const contents = await Promise.all(entries.map(({ read }) => buffer(Readable.from(read()))));
  expect(contents.map(({ length }) => length)).toEqual(entries.map(({ size }) => size));
  expect(Buffer.concat(contents).includes(kept)).toBe(true);

  // An encrypted copy may have what the database lacks, unless the database was made from it.
  const sealed = sealedDirectory(publicKeyOf(loadKey(join(node.home, 'keys', 'node.key'))));
  cpSync(database, join(data, sealed, 'module-collections'), { recursive: true });
  expect(codeOf(await writer.purge('other'))).toBe('COPY_IN_HOME');
  await stopNode(node.home);
  mkdirSync(join(data, 'unsealing', sealed, 'module-collections'), { recursive: true });
  await start(node);
  expect(readdirSync(data).join()).not.toMatch(/seal/);
  await eventually('it is confirmed', async () => (await writer.purge('other')).ok);
  expect(filesWith(node.home, kept)).toEqual([]);
});
