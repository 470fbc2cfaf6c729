import { randomBytes } from 'node:crypto';
import { readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { sha256Hex } from '#crypto';
import { readGenesis } from '../../../../cli/ledger/chain-info.ts';
import { openWallet } from '../../../../cli/wallet/store.ts';
import { trustedGenesis } from '../../../../ledger/proof/trusted-genesis.ts';
import { fromUtf8, utf8 } from '../../../../ledger/types/bytes.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { collectionClient, verifyVersionProof } from '../../../../modules/collections/client/index.ts';
import { replicaNodes } from '../../../../modules/collections/client/replica-node.ts';
import { signVersion } from '../../../../modules/collections/client/signing.ts';
import { sendVersion } from '../../../../modules/collections/client/versions.ts';
import { SALT_BYTES } from '../../../../modules/collections/rules/version.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { runModuleExamples } from '../../../e2e/documented-code.ts';
import { eventually } from '../../../support/wait-until.ts';

let network: UserNetwork;
const line = (...args: string[]) => [...args, '--home', network.directory, '--rpc', network.urls.join()];
const as = (wallet: string) => ['--wallet', wallet, '--passphrase-file', network.passphraseFile];
// biome-ignore lint/suspicious/noExplicitAny: the output of commands
const quorate = async (...args: string[]) => (await runCommand(line(...args, '--json'))).json<any>();
const verify = (file: string) => ['verify', file, '--genesis', network.genesis];

beforeAll(async () => {
  network = await startUserNetwork(2);
  await quorate('collection', 'create', 'prices', '--members', 'org1,org0', ...as('org0'));
  const show = ['collection', 'show', 'prices', '--rpc', network.urls[1]!];
  await eventually('both know it', async () => (await runCommand(show)).code === 0);
});
afterAll(() => network.close());

it('writes, anchors with a payment, and proves a value to an outsider', async () => {
  expect(await quorate('collection', 'list')).toMatchObject({
    collections: [{ name: 'prices', members: ['org0', 'org1'] }],
  });
  const put = (...args: string[]) => ['collection', 'put', 'prices', 'Äpfel', ...args];
  await quorate(...put('1.80', ...as('org1')));
  const { context } = await quorate('collection', 'get', 'prices', 'Äpfel', ...as('org0'));
  const payment = ['--to', 'org1', '--amount', '2', '--token', 'QRT'];
  const anchored = await quorate(...put('1.85\u001b[2J', '--anchor', ...payment, ...as('treasury')));
  expect(anchored.events.map(({ kind }: { kind: string }) => kind)).toEqual([
    'collections.anchored',
    'tokens.transferred',
  ]);
  await quorate(...put('1.90', '--context', context, ...as('org1')));
  const shown = (await runCommand(line('collection', 'get', 'prices', 'Äpfel', ...as('org0')))).stdout;
  expect(shown).toMatch(/^conflict: 2 versions/);
  expect(shown).not.toContain('\u001b');
  expect(await expectRefusal(line(...put('1.95', ...as('org0'))))).toBe('CONFLICT');
  expect(await quorate('collection', 'keys', 'prices', ...as('org0'))).toMatchObject({ keys: [{ isConflict: true }] });

  const [proof, saved] = [join(network.scratch, 'proof'), join(network.scratch, 'saved')];
  await quorate('collection', 'proof', 'prices', 'Äpfel', '--id', anchored.version, '--out', proof, ...as('org1'));
  const { version, proved } = await quorate(...verify(proof), '--save-value', saved);
  expect(proved).toMatch(/^that this version existed/);
  expect(version).toMatchObject({ key: 'Äpfel', author: network.addresses.treasury, member: 'org0' });
  expect(readFileSync(saved, 'utf8')).toBe('1.85\u001b[2J');
  const trusted = trustedGenesis(readGenesis(network.genesis));
  expect(unwrap(verifyVersionProof(readFileSync(proof, 'utf8'), trusted)).key).toBe('Äpfel');
  const file = JSON.parse(readFileSync(proof, 'utf8'));
  const disclosing = (id: string) => ['collection', 'disclosure', 'prices', 'Äpfel', '--id', id, ...as('org1')];
  const inBase64 = await quorate(...disclosing(anchored.version), '--base64');
  expect(inBase64).toEqual({ id: anchored.version, version: file.version, body: file.body });
  const inHex = await quorate(...disclosing(anchored.version));
  const checked = await quorate('contract', 'call', 'ledger', 'disclosed', inHex.version, inHex.body);
  expect(JSON.stringify(checked)).toContain(`0x${readFileSync(saved, 'hex')}`);
  writeFileSync(
    proof,
    JSON.stringify({ ...file, body: Buffer.from(file.body, 'base64').fill(49, 32, 34).toString('base64') }),
  );
  expect(await expectRefusal(line(...verify(proof)))).toBe('PROOF_OF_OTHER');

  const { versions } = await quorate('collection', 'history', 'prices', 'Äpfel', ...as('org0'));
  expect(versions.map(({ member }: { member: string }) => member)).toEqual(['org1', 'org0', 'org1']);
  const proving = ['collection', 'proof', 'prices', 'Äpfel', '--id', versions[0].id, '--out', proof, ...as('org0')];
  expect(await expectRefusal(line(...proving))).toBe('NOT_ANCHORED');
  expect(await expectRefusal(line(...disclosing(versions[0].id)))).toBe('NOT_ANCHORED');
  expect(await expectRefusal(line('collection', 'purge', 'prices', 'Apfel', ...as('org0')))).toBe('NOT_FOUND');
  await quorate('collection', 'purge', 'prices', 'Äpfel', ...as('org0'));
  expect(await expectRefusal(line('collection', 'get', 'prices', 'Äpfel', ...as('org0')))).toBe('NOT_FOUND');
});

it('merges a document that two have edited, and erases a copy of one that was purged', async () => {
  const doc = (verb: string, ...args: string[]) => ['doc', verb, 'prices', 'inspection', ...args];
  await quorate(...doc('set', 'seal', 'intact', '--wallet', 'org0'));
  await quorate(...doc('set', 'crates', '12', '--as-json', '--wallet', 'org1'));
  for (const wallet of ['org0', 'org1', 'org0']) await quorate(...doc('sync', ...as(wallet)));
  expect(await quorate(...doc('show', '--wallet', 'org0'))).toEqual({
    content: { seal: 'intact', crates: 12 },
    conflicts: {},
    unsent: 0,
  });
  expect(await quorate(...doc('history', ...as('org0')))).toMatchObject({
    versions: [{ fields: ['crates'] }, { fields: ['seal'] }],
  });
  const { version: state } = await quorate(...doc('sync', '--anchor', ...as('org0')));
  const disclosing = ['collection', 'disclosure', 'prices', 'inspection', '--id', state, ...as('org0')];
  expect(await expectRefusal(line(...disclosing))).toBe('NOT_A_VALUE');
  for (const [verb, more] of [
    ['put', 'oops'],
    ['get', '--raw'],
  ])
    expect(await expectRefusal(line('collection', verb!, 'prices', 'inspection', more!, ...as('org0')))).toBe(
      'IS_A_DOCUMENT',
    );
  const copies = join(network.directory, 'documents');
  const elsewhere = readdirSync(copies).map(name => [name, readFileSync(join(copies, name))] as const);
  await quorate('collection', 'purge', 'prices', 'inspection', ...as('org0'));
  expect(readdirSync(copies)).toEqual([]);
  // As on the machines of others.
  for (const [name, bytes] of elsewhere) writeFileSync(join(copies, name), bytes);
  await quorate(...doc('set', 'late', 'yes', '--wallet', 'org1'));
  expect(await expectRefusal(line(...doc('sync', ...as('org1'))))).toBe('DOCUMENT_PURGED');
  expect(await expectRefusal(line(...doc('show', '--wallet', 'org1')))).toBe('NOT_FOUND');
});

it('takes all spellings of a key for one, and reaches those that are stored', async () => {
  const { passphraseFile, directory, urls } = network;
  const wallet = await openWallet(directory, 'org0', { passphraseFile });
  const prices = collectionClient('prices', wallet, { urls });
  /** As the library of an earlier release writes it. */
  async function store(key: string, text: string): Promise<void> {
    const body = Buffer.concat([randomBytes(SALT_BYTES), Buffer.from(text)]);
    const own = { collection: 'prices', key, kind: 'value', author: wallet.address, session: randomBytes(8) } as const;
    const header = {
      ...own,
      time: Date.now(),
      context: [],
      erasesAt: null,
      size: body.length,
      digest: sha256Hex(body),
    };
    const withNode = replicaNodes('prices', wallet, { urls });
    unwrap(await withNode(node => sendVersion(node, signVersion(node.chainId, header, wallet.key), body)));
  }
  const keys = async (prefix: string) => (await Array.fromAsync(prices.keys(prefix))).map(({ key }) => key);
  const texts = async (key: string) => unwrap(await prices.get(key)).versions.map(({ value }) => fromUtf8(value));
  const [composed, decomposed, mixed] = ['J\u00fcrg/\u00e9', 'Ju\u0308rg/e\u0301', 'J\u00fcrg/e\u0301'];

  unwrap(await prices.put('Zoe\u0308', 'new'));
  expect([await keys('Zoe\u0308'), await texts('Zo\u00eb')]).toEqual([['Zo\u00eb'], ['new']]);

  await store(decomposed, 'stored');
  expect(await texts(composed)).toEqual(['stored']);
  unwrap(await prices.put(composed, 'updated'));
  expect([await keys('J\u00fc'), await texts(decomposed)]).toEqual([[decomposed], ['updated']]);

  await store(composed, 'twin');
  expect(await texts(decomposed)).toEqual(['twin', 'updated']);
  unwrap(await prices.put(decomposed, 'resolved', { context: unwrap(await prices.get(composed)).context }));
  expect([await keys('J'), await texts(decomposed)]).toEqual([[composed], ['resolved']]);
  expect(await Array.fromAsync(prices.history(composed))).toHaveLength(5);

  await store(mixed, 'in part');
  unwrap(await prices.purge(composed));
  const left = await Array.fromAsync(prices.history(mixed));
  expect([await keys('J'), left.map(({ erasesAt }) => erasesAt)]).toEqual([[], [0, 0, 0]]);
});

it('serves an account that an administrator has added to a member only once that has confirmed it', async () => {
  const { publicKey, address } = await quorate('wallet', 'create', 'guest', ...as('org0').slice(2));
  await quorate('members', 'add-account', 'org1', '--key', publicKey, '--roles', 'submit', ...as('org0'));
  const listing = ['collection', 'keys', 'prices', ...as('guest')];
  expect((await runCommand(line(...listing))).stderr).toContain(`quorate collection confirm ${address}`);
  expect((await runCommand(line('collection', 'confirm', address, ...as('org0')))).code).toBe(2);
  await quorate('collection', 'confirm', address, ...as('org1'));
  expect(await quorate(...listing)).toHaveProperty('keys');

  // The only node of a validator can be confirmed too.
  const { nodes } = await quorate('members', 'nodes');
  const { nodeKey } = nodes.find(({ member }: { member: string }) => member === 'org1');
  await quorate('collection', 'confirm', nodeKey, ...as('org1'));
  expect(await quorate('members', 'nodes')).toEqual({ nodes });
});

it('gives each member a folder, also for documents, and shows that', async () => {
  await quorate('collection', 'create', 'offers', '--members', 'org0,org1', '--member-folders', ...as('org0'));
  const show = ['collection', 'show', 'offers', '--rpc', network.urls[1]!];
  await eventually('both know it', async () => /member folders +yes/.test((await runCommand(show)).stdout));
  expect((await runCommand(line('collection', 'list'))).stdout).toMatch(/^offers .* yes\nprices .* no$/m);
  const pageOf = async (path: string) => (await fetch(new URL(path, network.urls[0]))).text();
  expect(await pageOf('/collection/offers')).toContain('Each member its own folder');
  expect(await pageOf('/collections')).toContain('with member folders');

  await quorate('collection', 'put', 'offers', 'org1/juice', '1.80', ...as('org1'));
  const refused = await runCommand(line('collection', 'purge', 'offers', 'org1/juice', ...as('org0')));
  expect(refused.stderr).toMatch(/NOT_YOUR_FOLDER: .*collection remove-member/);

  const doc = (verb: string, ...args: string[]) => ['doc', verb, 'offers', 'org1/terms', ...args];
  await quorate(...doc('set', 'days', '30', '--wallet', 'org1'));
  for (const wallet of ['org1', 'org0']) await quorate(...doc('sync', ...as(wallet)));
  await quorate(...doc('set', 'days', '90', '--wallet', 'org0'));
  const { stderr } = await runCommand(line(...doc('sync', ...as('org0'))));
  rmSync(/NOT_YOUR_FOLDER: .* delete (\S+) and sync again/.exec(stderr)![1]!);
  await quorate(...doc('sync', ...as('org0')));
  expect(await quorate(...doc('show', '--wallet', 'org0'))).toMatchObject({ content: { days: '30' }, unsent: 0 });
});

it('runs the examples of the README', () => {
  expect(runModuleExamples('collections', network)).toBe(
    "org0,org1\n1.85 org0\ntrue 36\nseen pears\n{ seal: 'intact' }\n",
  );
});

it('finds a named write without reading the other versions of its key', async () => {
  const { passphraseFile, directory, urls } = network;
  const prices = collectionClient('prices', await openWallet(directory, 'org0', { passphraseFile }), { urls });
  const first = unwrap(await prices.put('often', '0', { once: 'first' }));
  for (const value of ['1', '2']) unwrap(await prices.put('often', value, { once: value }));
  expect(unwrap(await prices.put('often', '0', { once: 'first' })).id).toBe(first.id);
  const mark = sha256Hex(utf8('first')).slice(0, 12);
  expect(await Array.fromAsync(prices.history('often', { mark }))).toMatchObject([{ id: first.id }]);
});

it('does not bring a purged value back with a retry, nor replace a later one', async () => {
  const { passphraseFile, directory, urls } = network;
  const prices = collectionClient('prices', await openWallet(directory, 'org0', { passphraseFile }), { urls });
  const { context: empty } = unwrap(await prices.peek('person'));
  unwrap(await prices.put('person', 'private', { once: 'import' }));
  unwrap(await prices.purge('person'));
  const refused = { error: { code: 'KEY_PURGED' } };
  expect(await prices.put('person', 'private', { once: 'import' })).toMatchObject(refused);
  expect(await prices.put('person', 'private', { once: 'import', context: empty })).toMatchObject(refused);
  unwrap(await prices.put('person', 'later', { once: 'edit', context: unwrap(await prices.peek('person')).context }));
  expect(await prices.delete('person', { once: 'import' })).toMatchObject(refused);
  expect(unwrap(await prices.get('person')).versions.map(({ value }) => fromUtf8(value))).toEqual(['later']);
});
