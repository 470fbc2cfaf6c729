import { copyFileSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { choosePorts } from '../../cli/network/ports.ts';
import { spawnNode, stopNode } from '../../cli/network/process.ts';
import { publicKeyText } from '../../ledger/crypto/keys.ts';
import { configText, loadConfig } from '../../node/home/config.ts';
import { createKey } from '../../server/key-file.ts';
import { eventually } from '../support/wait-until.ts';
import { spawnCli } from '../unit/cli/run.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from './command-line.ts';
import { isHealthy } from './network.ts';

/** All tests of this file use the same network, and each depends on the ones before it. */
let network: UserNetwork;
/** Ids of payments made before and after the validators change. */
const payments: string[] = [];

beforeAll(async () => {
  network = await startUserNetwork(4);
});
afterAll(() => network?.close());

const at = (node = 0) => ['--rpc', network.urls[node]!, '--home', network.directory, '--json'];
const signing = () => ['--passphrase-file', network.passphraseFile];
const run = async <T = Record<string, unknown>>(...args: string[]): Promise<T> =>
  (await runCommand([...args, ...at()])).json<T>();
const send = <T = { id: string; height: number; status: string }>(...args: string[]): Promise<T> =>
  run<T>(...args, ...signing());
const pay = (from: string, to: string, amount: string) =>
  send('wallet', 'send', from, '--to', to, '--amount', amount, '--token', 'QRT');
const balanceOf = async (name: string): Promise<string | undefined> =>
  (await run<{ balances: { amount: string }[] }>('wallet', 'balance', name)).balances[0]?.amount;

it('every node of a new network is up', async () => {
  let nodes: readonly { pid: number; status: object | null }[] = [];
  // `network status` does not wait for slow nodes.
  await eventually('every node responds', async () => {
    ({ nodes } = (await runCommand(['network', 'status', network.directory, '--json'], spawnCli)).json<{
      nodes: typeof nodes;
    }>());
    return nodes.every(each => each.status !== null);
  });
  expect(nodes).toHaveLength(4);
  for (const node of nodes) expect(node).toMatchObject({ pid: expect.any(Number), status: { validators: 4 } });
  // V8 caches compiled code per set of flags. All nodes need the same flags, or the cache has no effect.
  if (process.platform === 'linux') {
    const flags = nodes.map(({ pid }) => readFileSync(`/proc/${pid}/cmdline`, 'utf8').split('quorate.js')[0]);
    expect(new Set(flags).size).toBe(1);
    expect(flags[0]).toContain('--max-semi-space-size');
  }
  const status = await run('node', 'status');
  expect(status).toMatchObject({ chain: { engine: 'pbft' }, node: { consensus: { voting: true } } });
  const { members } = await run<{ members: { id: string }[] }>('members', 'list');
  expect(members.map(each => each.id)).toEqual(['org0', 'org1', 'org2', 'org3']);
});

it('a new wallet can be registered by a member, receive payments and pay', async () => {
  const alice = await send<{ address: string; publicKey: string; mnemonic: string }>('wallet', 'create', 'alice');
  expect(alice.mnemonic.split(' ')).toHaveLength(24);
  const { wallets } = await run<{ wallets: { name: string }[] }>('wallet', 'list');
  expect(wallets.map(each => each.name)).toEqual(['alice', 'org0', 'org1', 'org2', 'org3', 'treasury']);
  await send(...['members', 'add-account', 'org1', '--key', alice.publicKey, '--roles', 'submit', '--wallet', 'org1']);

  const funded = await pay('treasury', alice.address, '12.5');
  expect(funded).toMatchObject({ status: 'final' });
  expect(await balanceOf('alice')).toBe('1250');
  // Once in a child process. The other commands run in this process, which is faster.
  const payment = ['wallet', 'send', 'alice', '--to', 'org2', '--amount', '2.25', '--token', 'QRT'];
  const paid = (await runCommand([...payment, ...at(), ...signing()], spawnCli)).json<{ id: string; height: number }>();
  expect(await balanceOf('alice')).toBe('1025');
  expect(await balanceOf('org2')).toBe('225');
  payments.push(funded.id, paid.id);

  // With --once, a command can be repeated safely after any failure.
  const rent = (amount: string, name: string) => [
    ...['wallet', 'send', 'alice', '--to', 'org2', '--amount', amount, '--token', 'QRT', '--once', name],
    ...[...at(), ...signing()],
  ];
  const first = (await runCommand(rent('1', 'rent'))).json();
  expect((await runCommand(rent('1', 'rent'))).json()).toEqual(first);
  expect(await balanceOf('alice')).toBe('925');
  const key = `${alice.address}/once/rent`;
  for (const command of ['get', 'history']) {
    const { stdout } = await runCommand(['kv', command, key, '--rpc', network.urls[0]!]);
    expect(stdout).toContain(`1.00 QRT from ${alice.address} to ${network.addresses.org2}`);
    expect(stdout).toContain(first.id);
  }
  // A different payment with the same name is refused.
  expect(await expectRefusal(rent('2', 'rent'))).toBe('NAME_TAKEN');
  // No other account can change the record of the payment: not one of the same member, and not an administrator.
  for (const wallet of ['org0', 'org1'])
    for (const change of [
      ['delete', key],
      ['put', `${alice.address}/once/lease`, 'paid'],
    ])
      expect(await expectRefusal(['kv', ...change, '--wallet', wallet, ...at(), ...signing()])).toBe('KEY_RESERVED');
  await send('members', 'move-account', alice.address, 'org2', '--roles', 'submit', '--wallet', 'org0');
  expect((await runCommand(rent('1', 'rent'))).json()).toEqual(first);
  expect(await expectRefusal(rent('1', 'a\u200bb'), 2)).toBe('USAGE');
  expect(await expectRefusal(rent('1', ''), 2)).toBe('USAGE');

  const waited = await run('tx', 'wait', paid.id);
  expect(waited).toMatchObject({ id: paid.id, height: paid.height, succeeded: true });
  for (const node of network.urls.keys()) {
    // The other nodes may have the block a moment later.
    await runCommand(['tx', 'wait', paid.id, ...at(node)]);
    const found = (await runCommand(['tx', 'get', paid.id, ...at(node)])).json();
    expect(found).toMatchObject({ status: 'final', height: paid.height, receipt: { succeeded: true } });
  }
  expect(await run('block', 'get', String(paid.height))).toMatchObject({ transactions: [paid.id] });
  // Text output shows amounts in units of the token, not in base units.
  const text = await runCommand(['wallet', 'balance', 'alice', '--rpc', network.urls[0]!, '--home', network.directory]);
  expect(text.stdout).toContain('9.25');
});

it('an account moves to another member only with the consent of its key holder', async () => {
  const { address, publicKey } = await send<{ address: string; publicKey: string }>('wallet', 'create', 'carol');
  await send('members', 'add-account', 'org2', '--key', publicKey, '--roles', 'validate', '--wallet', 'org2');
  const moving = (to: string) => ['members', 'move-account', address, to, '--roles', 'submit', '--wallet', to];
  const { consent } = await send<{ consent: string }>('wallet', 'consent', 'carol', 'org1');
  const moved = (from: string, member: string) => ({ events: [{ attributes: { account: address, from, member } }] });
  expect(await send(...moving('org1'), '--consent', consent)).toMatchObject(moved('org2', 'org1'));
  // Without --consent, the command signs the consent with the local wallet.
  expect(await send(...moving('org3'))).toMatchObject(moved('org1', 'org3'));
});

it('a file of payments is validated as a whole, and sending it again repeats no payment', async () => {
  const file = join(network.scratch, 'payments.csv');
  const paying = ['wallet', 'send', 'alice', '--file', file, ...at(), ...signing()];
  const outcomes = async (...lines: string[]) => {
    writeFileSync(file, ['name;to;amount;token;what for', ...lines, ''].join('\r\n'));
    const result = await runCommand(paying);
    const { payments = [], error } = JSON.parse(result.stdout);
    return [result.code, error?.data.lines ?? payments.map((each: { outcome: string }) => each.outcome)];
  };
  const before = BigInt((await balanceOf('org3')) ?? 0);
  const wrong = await outcomes('a;org3;0.01;QRT;', 'a;org3;0.001;QRT;', '"rent";org2;2;QRT;');
  expect(wrong).toEqual([
    1,
    [
      expect.objectContaining({ line: 3, code: 'AMOUNT_TOO_PRECISE' }),
      expect.objectContaining({ line: 3, code: 'USAGE' }),
      expect.objectContaining({ line: 4, code: 'NAME_TAKEN' }),
    ],
  ]);
  expect(await outcomes('a;org3;1000;QRT;')).toEqual([1, []]);
  expect(await outcomes('rent;org2;1;QRT;', 'a;org3;0.01;QRT;"1 ""a"";"')).toEqual([0, ['paidBefore', 'paid']]);
  expect(await outcomes('a;org3;0.01;QRT;', 'b;org3;0.02;QRT;')).toEqual([0, ['paidBefore', 'paid']]);

  // For several signers, all payments are in one transaction, which makes all or none of them.
  writeFileSync(file, 'to,amount,token,name\norg3,0.03,QRT,c\norg3,0.04,QRT,d\n');
  const signed = join(network.scratch, 'payments.json');
  expect((await runCommand([...paying, '--offline', signed])).json()).toMatchObject({ files: [{ file: signed }] });
  expect(await outcomes('c;org3;0.03;QRT;')).toEqual([0, ['paid']]);
  expect(await expectRefusal(['tx', 'submit', signed, ...at()])).toBe('DONE_IN_PART');
  expect((await runCommand([...paying.slice(0, -2), '--offline'])).json()).toMatchObject({ files: [] });
  expect(BigInt((await balanceOf('org3'))!)).toBe(before + 6n);
});

it('members store values under their own keys and prove them', async () => {
  const put = (key: string, value: string, wallet: string, ...more: string[]) => [
    'kv',
    'put',
    key,
    value,
    '--wallet',
    wallet,
    ...more,
    ...at(),
    ...signing(),
  ];
  (await runCommand(put('org0/price', '12.50', 'org0'))).json();
  const { revision } = await run('kv', 'get', 'org0/price');
  expect(await expectRefusal(put('org0/price', '1', 'org1'))).toBe('KEY_RESERVED');
  expect(await expectRefusal(put('org0/price', '13', 'org0', '--if-absent'))).toBe('CONDITION_FAILED');
  const { id } = (await runCommand(put('org0/price', '13.10', 'org0', '--if-revision', String(revision)))).json<{
    id: string;
  }>();
  expect(await expectRefusal(put('org0/price', '14', 'org0', '--if-revision', String(revision)))).toBe(
    'CONDITION_FAILED',
  );
  expect(await expectRefusal(put('org0/price', 'x'.repeat(4_097), 'org0'), 2)).toBe('USAGE');
  expect(await expectRefusal(put('org0/price', '13', 'org0', '--ttl', '367d'), 2)).toBe('USAGE');

  const text = (...args: string[]) => runCommand([...args, '--rpc', network.urls[1]!]);
  const { items } = await run<{ items: { value: string }[] }>('kv', 'history', 'org0/price');
  // The other node may have the block a moment later.
  await text('tx', 'wait', id);
  expect((await text('kv', 'get', 'org0/price', '--raw')).stdout).toBe('13.10');
  expect((await text('kv', 'list', 'org0/')).stdout).toMatch(/^org0\/price +13\.10 +org0 +\d+$/m);
  expect(items.map(each => Buffer.from(each.value, 'base64').toString())).toEqual(['13.10', '12.50']);
  const file = join(network.scratch, 'price.proof');
  await run('kv', 'proof', 'org0/price', '--out', file);
  const stateIn = async (proof: string) =>
    (await runCommand(['verify', proof, '--genesis', network.genesis, '--json'])).json<{ state: object }>().state;
  // The key is shown with its full path. Otherwise a stored value could pass for an entry of another module, such as a
  // balance.
  expect(await stateIn(file)).toMatchObject({
    key: 'kv/value/org0/price',
    present: true,
    text: '13.10',
    member: 'org0',
  });
  const balance = join(network.scratch, 'balance.proof');
  await run('wallet', 'proof', 'treasury', '--token', 'QRT', '--out', balance);
  expect(await stateIn(balance)).toMatchObject({ token: 'QRT', present: true, amount: expect.stringMatching(/^\d+/) });

  (await runCommand(put('org0/turn', 'mine', 'org0', '--ttl', '1s'))).json();
  await eventually(
    'the value has expired',
    async () => (await runCommand(['kv', 'get', 'org0/turn', ...at()])).code !== 0,
  );
  expect((await text('kv', 'history', 'org0/price')).stdout).toMatch(/ {2}13\.10 {2}org0 {2}[0-9a-f]{64}$/m);
  await send('kv', 'delete', 'org0/price', '--wallet', 'org0');
  expect(await expectRefusal(['kv', 'get', 'org0/price', ...at()])).toBe('NOT_FOUND');
  const expired = join(network.scratch, 'turn.proof');
  await run('kv', 'proof', 'org0/turn', '--out', expired);
  expect(await stateIn(expired)).toEqual({ key: 'kv/value/org0/turn', present: false });
});

it('members vote to change the power of a validator, and to add and remove one', async () => {
  type Listed = { validators: { name: string; key: string; power: number }[] };
  const listed = async () => (await run<Listed>('validators', 'list')).validators;
  const before = await listed();
  const node1 = before.find(each => each.name === 'node1')!;
  const heavier = await send('validators', 'propose', 'power', node1.key, '2', '--wallet', 'org0');
  const { proposals } = await run<{ proposals: object[] }>('validators', 'proposals');
  expect(proposals).toMatchObject([{ id: heavier.id, votes: ['org0'], change: { type: 'power', power: 2 } }]);
  const proposalText = async () => (await runCommand(['validators', 'proposals', '--rpc', network.urls[0]!])).stdout;
  expect(await proposalText()).toMatch(/ power +node1 +org1 +1 → 2 +ed25519:/);
  const again = ['validators', 'vote', heavier.id, '--wallet', 'org0', ...at(), ...signing()];
  expect(await expectRefusal(again)).toBe('ALREADY_VOTED');
  for (const wallet of ['org1', 'org2']) await send('validators', 'vote', heavier.id, '--wallet', wallet);
  expect((await listed()).find(each => each.name === 'node1')).toMatchObject({ power: 2 });

  const home = await createObserver();
  spawnNode(home);
  try {
    const url = `http://127.0.0.1:${loadConfig(join(home, 'config.toml'), {}).rpc.listen.port}`;
    await eventually('the observer is ready', () => isHealthy(url, 'ready'));
    type Status = { node: { nodeKey: string; consensus: { voting: boolean } }; peers: object[] };
    const status = async () => (await runCommand(['node', 'status', '--rpc', url, '--json'])).json<Status>();
    const voting = async () => (await status()).node.consensus.voting;
    expect(await voting()).toBe(false);
    const stranger = `ed25519:${'00'.repeat(31)}01`;
    expect(
      await expectRefusal(['validators', 'propose', 'remove', stranger, '--wallet', 'org0', ...at(), ...signing()]),
    ).toBe('UNKNOWN_VALIDATOR');
    const own = readFileSync(join(home, 'validator.txt'), 'utf8');
    const fifth = await send(
      ...['validators', 'propose', 'add', own, '--name', 'node4', '--member', 'org3', '--wallet', 'org0'],
    );
    expect(await proposalText()).toMatch(/ add +node4 +org3 +1 +ed25519:/);
    for (const wallet of ['org1', 'org2']) await send('validators', 'vote', fifth.id, '--wallet', wallet);
    expect(await listed()).toHaveLength(5);
    // A new validator starts to vote a few heights after the one at which it was added.
    for (let paid = 0; !(await voting()); paid++) {
      expect(paid, 'heights until it votes').toBeLessThan(30);
      await pay('treasury', 'org3', '1');
    }
    payments.push((await pay('alice', 'org3', '0.01')).id);
    const removed = await send('validators', 'propose', 'remove', own, '--wallet', 'org0');
    expect(await proposalText()).toMatch(/ remove +node4 +org3 +1 +ed25519:/);
    for (const wallet of ['org1', 'org2', 'org3']) await send('validators', 'vote', removed.id, '--wallet', wallet);
    expect(await listed()).toHaveLength(4);
    payments.push((await pay('alice', 'org3', '0.02')).id);
    const { node, peers } = await status();
    expect(peers).toHaveLength(4);
    await send('members', 'remove-node', node.nodeKey, '--wallet', 'org3');
    await eventually('the removed node has no peers', async () => (await status()).peers.length === 0);
  } finally {
    expect(await stopNode(home)).toBe('stopped');
  }
  expect((await runCommand(['node', 'verify', '--home', home, '--json'])).json()).toMatchObject({ findings: [] });
});

/** Creates the home of a node that is registered and has a validator key, but is not a validator yet. */
async function createObserver(): Promise<string> {
  const home = join(network.scratch, 'node4');
  mkdirSync(home);
  copyFileSync(network.genesis, join(home, 'genesis.json'));
  const node = publicKeyText(publicKeyOf(createKey(join(home, 'keys', 'node.key'))));
  const validator = publicKeyText(publicKeyOf(createKey(join(home, 'keys', 'validator.key'))));
  writeFileSync(join(home, 'validator.txt'), validator);
  const [ports] = await choosePorts(0, 1);
  const peers = network.homes.map(
    each => `/ip4/127.0.0.1/tcp/${loadConfig(join(each, 'config.toml'), {}).network.listen.port}`,
  );
  const config = configText({
    network: { listen: `127.0.0.1:${ports!.peer}`, peers },
    rpc: { listen: `127.0.0.1:${ports!.rpc}` },
    metrics: { listen: `127.0.0.1:${ports!.metrics}` },
  });
  writeFileSync(join(home, 'config.toml'), config);
  await send(
    ...['members', 'add-node', node, '--name', 'node4', '--member', 'org3', '--role', 'validator', '--wallet', 'org3'],
  );
  return home;
}

it('payments are proved from genesis even after the validators changed', async () => {
  expect(payments).toHaveLength(4);
  for (const [i, id] of payments.entries()) {
    const file = join(network.scratch, `payment${i}.proof`);
    await run('tx', 'proof', id, '--out', file);
    const verify = ['verify', file, '--genesis', network.genesis];
    expect((await runCommand([...verify, '--json'])).json()).toMatchObject({ valid: true, transaction: { id } });
    expect((await runCommand(verify, i === 0 ? spawnCli : undefined)).stdout).toMatch(/^valid\n/);
  }
});

it('a signed message counts only with the key that controls the account now', async () => {
  const first = await send<{ publicKey: string }>('wallet', 'create', 'robbed');
  const second = await send<{ publicKey: string }>('wallet', 'create', 'renewed');
  await send('members', 'add-account', 'org1', '--key', first.publicKey, '--roles', 'submit', '--wallet', 'org1');
  async function verification(signer: string): Promise<string[]> {
    const { signature } = await send<{ signature: string }>('wallet', 'sign', signer, '--message', 'pay me');
    return ['wallet', 'verify', 'robbed', '--message', 'pay me', '--signature', signature];
  }
  const byFirst = await verification('robbed');
  const bySecond = await verification('renewed');
  expect(await run(...byFirst)).toMatchObject({ valid: true, checkedOnLedger: true });
  await send('members', 'rotate-keys', '--key', second.publicKey, '--wallet', 'robbed');
  expect(await expectRefusal([...byFirst, ...at()])).toBe('KEY_NOT_OF_ADDRESS');
  expect(await run(...bySecond)).toMatchObject({ valid: true, publicKey: second.publicKey });
});

it('a payment submitted without a quorum is made once, after the quorum is back', async () => {
  const before = BigInt((await balanceOf('org2'))!);
  for (const home of network.homes.slice(2)) expect(await stopNode(home)).toBe('stopped');
  const payment = ['wallet', 'send', 'treasury', '--to', 'org2', '--amount', '1', '--token', 'QRT', '--timeout', '3s'];
  const { stderr } = await runCommand([...payment, ...at(), ...signing()]);
  expect(stderr).toMatch(/^error: OUTCOME_UNKNOWN: /m);
  const wait = /quorate (tx wait \S+ --rpc \S+) waits/.exec(stderr)![1]!.split(' ');
  await runCommand(['network', 'up', network.directory], spawnCli);
  expect((await runCommand([...wait, '--json'], spawnCli)).json()).toMatchObject({ succeeded: true });
  expect(BigInt((await balanceOf('org2'))!)).toBe(before + 100n);
});

it('network down stops all nodes, and all stores are intact', async () => {
  const { nodes } = (await runCommand(['network', 'down', network.directory, '--json'], spawnCli)).json<{
    nodes: object[];
  }>();
  expect(nodes).toEqual(network.homes.map((_, i) => ({ name: `node${i}`, outcome: 'stopped' })));
  const verified = [];
  for (const home of network.homes)
    verified.push(
      (await runCommand(['node', 'verify', '--home', home, '--json'])).json<{ height: number; head: string }>(),
    );
  for (const each of verified) expect(each).toMatchObject({ findings: [] });
});
