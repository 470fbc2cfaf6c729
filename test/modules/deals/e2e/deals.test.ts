/**
 * Deals between two networks of real nodes: the payments on both ledgers are made, or neither is, even if nodes are
 * killed.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { runningPid, spawnNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import type { FinalReceipt } from '../../../../client/api.ts';
import type { TransactionId } from '../../../../ledger/types/ids.ts';
import { readDeal } from '../../../../modules/deals/client/terms.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { LONG } from '../../../support/long.ts';
import { eventually } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';

let ledgerA: UserNetwork;
let ledgerB: UserNetwork;

beforeAll(async () => {
  ledgerA = await startUserNetwork(4);
  ledgerB = await startUserNetwork(3, ['raft']);
  await run(ledgerA, 'deal', 'trust', ledgerB.genesis, '--wallet', 'org0');
  await run(ledgerB, 'deal', 'trust', ledgerA.genesis, '--wallet', 'org0');
  // The wallets of ledger A also have accounts and tokens on ledger B.
  for (const name of ['org0', 'org1']) {
    const { publicKey } = (await runCommand(['wallet', 'show', name, ...at(ledgerA)])).json<{ publicKey: string }>();
    await run(ledgerB, 'members', 'add-account', 'org0', '--key', publicKey, '--roles', 'submit', '--wallet', 'org0');
    const to = ['--to', ledgerA.addresses[name]!, '--amount', '100', '--token', 'QRT'];
    await run(ledgerA, 'wallet', 'send', 'treasury', ...to);
    await run(ledgerB, 'wallet', 'send', 'treasury', ...to);
  }
});
afterAll(async () => {
  await ledgerA?.close();
  await ledgerB?.close();
});

const at = ({ urls, directory }: UserNetwork) => ['--rpc', urls.join(','), '--home', directory, '--json'];
const signing = () => ['--passphrase-file', ledgerA.passphraseFile];
const run = async <T = { id: string }>(network: UserNetwork, ...args: string[]): Promise<T> =>
  (await runCommand([...args, ...signing(), ...at(network)])).json<T>();
const balanceOf = async (network: UserNetwork, name: string): Promise<string | undefined> => {
  const command = ['wallet', 'balance', ledgerA.addresses[name]!, ...at(network)];
  return (await runCommand(command)).json<{ balances: { amount: string }[] }>().balances[0]?.amount;
};
/** Arguments of an offer from org0 to org1. */
const offering = (give: string, get: string) => [
  ...'deal offer org1 --wallet org0 --give'.split(' '),
  ...[give, '--for', get],
];
/** The terms with which the other party accepts the usual offer. */
const agreeing = () => ['--give', `2.5 QRT on ${chainIdOf(ledgerB)}`, '--for', `10 QRT on ${chainIdOf(ledgerA)}`];
const chainIdOf = ({ genesis }: UserNetwork): string => JSON.parse(readFileSync(genesis, 'utf8')).chainId;
/** Balances of the recipients: org1 on ledger A, and org0 on ledger B. */
const balances = async () => [await balanceOf(ledgerA, 'org1'), await balanceOf(ledgerB, 'org0')];

it('a deal between two ledgers can be accepted or called off, and completes even if its acceptor stops', async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const offer = [...offering('10 QRT', '2.5 QRT'), ...other];

  const { id } = await run(ledgerA, ...offer);
  const accept = ['deal', 'accept', id, '--wallet', 'org1', ...signing()];
  expect(await expectRefusal([...accept, ...at(ledgerA)]), 'the other ledger is required to pay there').toBe(
    'LEDGER_MISSING',
  );
  const named = [...other, ...agreeing(), '--wallet', 'org1', '--once', 'order-1'];
  const accepted = await run(ledgerA, 'deal', 'accept', id, ...named);
  const paid = [{ payment: 0, token: 'QRT', to: ledgerA.addresses.org1, amount: '1000' }];
  expect(accepted).toMatchObject({ open: null, ended: { outcome: 'made', paid }, setAside: [] });
  const shown = await runCommand(['deal', 'show', id, ...other, ...at(ledgerA).slice(0, -1)]);
  expect(shown.stdout).toContain('made: all is paid');
  expect(shown.stdout).toMatch(new RegExp(`10\\.00 QRT +paid +${ledgerA.addresses.org0} +${ledgerA.addresses.org1}`));
  expect(shown.stdout).toMatch(new RegExp(`2\\.50 QRT +paid +${ledgerA.addresses.org1} +${ledgerA.addresses.org0}`));
  const { stdout } = await runCommand(['deal', 'show', id, ...at(ledgerB).slice(0, -1)]);
  expect(stdout).toMatch(new RegExp(`2\\.50 QRT +paid +${ledgerA.addresses.org1} +${ledgerA.addresses.org0}`));
  expect(await balances()).toEqual(['11000', '10250']);
  expect(
    await expectRefusal(['deal', 'accept', id, ...other, '--wallet', 'nobody', ...signing(), ...at(ledgerA)]),
  ).toBe('WALLET_MISSING');
  await run(ledgerA, 'deal', 'accept', id, ...named);
  expect(await balances(), 'accepting again does not pay again').toEqual(['11000', '10250']);

  // The acceptor fails after setting its payment aside. Any other wallet can complete the deal.
  const second = await run(ledgerA, ...offer);
  expect(await expectRefusal(['deal', 'accept', second.id, ...named, ...signing(), ...at(ledgerA)])).toBe('NAME_TAKEN');
  const accepting = runCommand(
    ['deal', 'accept', second.id, ...other, ...agreeing(), '--wallet', 'org1', ...signing(), ...at(ledgerA)],
    spawnCli,
  );
  for (const home of [ledgerA.homes[0]!, ledgerB.homes[0]!]) {
    process.kill(runningPid(home)!, 'SIGKILL');
    spawnNode(home);
  }
  await accepting;
  await eventually('another wallet has completed the deal', async () => {
    const settle = ['deal', 'settle', second.id, ...other, '--wallet', 'org0', ...signing(), ...at(ledgerA)];
    const settled = await runCommand(settle);
    return settled.code === 0 && settled.json<{ ended: object | null }>().ended !== null;
  });
  // A node that comes back between two commands may get the block of the first only after the second has asked it.
  for (const { directory } of [ledgerA, ledgerB]) await networkUp(directory);
  await eventually('both payments are made', async () => (await balances()).join() === '12000,10500');

  const third = await run(ledgerA, ...offer);
  expect(await expectRefusal(['deal', 'call-off', third.id, '--wallet', 'org1', ...signing(), ...at(ledgerA)])).toBe(
    'NOT_OPENER',
  );
  await run(ledgerA, 'deal', 'call-off', third.id, '--wallet', 'org0', '--once', 'second-thoughts');
  const late = ['deal', 'accept', third.id, ...other, '--wallet', 'org1', ...signing(), ...at(ledgerA)];
  expect(await expectRefusal(late), 'a deal that was called off cannot be accepted').toBe('DEAL_OVER');
  expect(await balances()).toEqual(['12000', '10500']);
  const history = await runCommand(['wallet', 'history', 'org0', ...at(ledgerA).slice(0, -1)]);
  expect(history.stdout).toMatch(new RegExp(`-10\\.00 QRT +set aside for deal ${third.id}`));
  expect(history.stdout).toMatch(new RegExp(`\\+10\\.00 QRT +returned, as deal ${third.id} is off  `));
  const partner = await runCommand(['wallet', 'history', 'org1', ...at(ledgerA).slice(0, -1)]);
  expect(partner.stdout).toMatch(new RegExp(` 10\\.00 QRT returned to qr1\\w+, as deal ${third.id} is off  `));
  expect(partner.stdout, 'only the sender sees the name given with --once').not.toContain('second-thoughts');
});

it('both parties find an open deal, and the amounts set aside for it', async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const { id } = await run(ledgerA, ...offering('10 QRT', '2.5 QRT'), ...other);
  const runText = async (...args: string[]) => runCommand([...args, ...at(ledgerA).slice(0, -1)]);
  const list = async (...args: string[]) => (await runText('deal', 'list', '--account', ...args)).stdout;
  // Open deals are listed after the header and before those that have ended.
  const first = (list: string) => list.split('\n')[1];
  expect(first(await list('org1', ...other))).toMatch(new RegExp(`^${id} +open .* nothing +2\\.50 QRT +10\\.00 QRT`));
  expect(first(await list('org0'))).toMatch(
    new RegExp(`^${id} +open .* 10\\.00 QRT +10\\.00 QRT +250 base units of QRT`),
  );
  const { stdout } = await runText('wallet', 'balance', 'org0');
  expect(stdout).toMatch(/QRT +10\.00 +set aside for deals/);

  const own = await runText('deal', 'accept', id, ...other, '--wallet', 'org0', ...signing());
  expect(own.code).toBe(1);
  expect(own.stderr).toMatch(
    new RegExp(`ALREADY_SET_ASIDE: .* waits for ${ledgerA.addresses.org1} to set aside 2\\.50 QRT on `),
  );

  const unreachable = ['--other', 'http://127.0.0.1:9'];
  const shown = await runText('deal', 'show', id, ...unreachable);
  expect(shown.stderr).toContain('nothing answers at http://127.0.0.1:9');
  expect(shown.stdout).toMatch(/10\.00 QRT +set aside [\s\S]+250 base units of QRT +unknown /);
  const settled = await runText('deal', 'settle', id, ...unreachable, '--wallet', 'org1', ...signing());
  expect(settled.stderr).toMatch(
    /UNREACHABLE: .*; set aside meanwhile: 10\.00 QRT on \S+; when \S+ is back, anybody can run: /,
  );

  await run(ledgerA, 'deal', 'call-off', id, '--wallet', 'org0');
  expect(await list('org0')).toMatch(new RegExp(`^${id} +off .* nothing +10\\.00 QRT`, 'm'));
});

it('an account with several keys accepts with a transaction file that each key signs', async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const keys: string[] = [];
  for (const name of ['org0', 'org1'])
    keys.push((await runCommand(['wallet', 'show', name, ...at(ledgerA)])).json<{ publicKey: string }>().publicKey);
  const holders = ['--key', ...keys, '--threshold', '2', '--roles', 'submit', '--wallet', 'org0'];
  await run(ledgerA, 'members', 'add-account', 'org0', ...holders);
  const { events } = await run<FinalReceipt>(ledgerB, 'members', 'add-account', 'org0', ...holders);
  const joint = events[0]!.attributes.account!;
  await run(ledgerB, 'wallet', 'send', 'treasury', '--to', joint, '--amount', '100', '--token', 'QRT');
  const words = (await runCommand(['wallet', 'export', 'org1', ...signing(), ...at(ledgerA)])).stdout;
  const importing = ['wallet', 'import', 'joint', '--address', joint, ...signing(), ...at(ledgerA)];
  (await spawnCli(importing, { input: words })).json();

  const offer = ['deal', 'offer', joint, '--give', '10 QRT', '--for', '2.5 QRT', '--wallet', 'org0'];
  const { id } = await run(ledgerA, ...offer, ...other);
  const [first, second] = ['first.json', 'second.json'].map(each => join(ledgerA.scratch, each));
  const accept = ['deal', 'accept', id, ...other, ...agreeing(), '--wallet', 'joint', ...signing(), ...at(ledgerA)];
  expect(await expectRefusal(accept), 'one key is not enough').toBe('WRONG_KEYS');
  const alone = ['deal', 'accept', id, '--wallet', 'joint', '--offline', ...at(ledgerA)];
  expect(await expectRefusal(alone), 'the payment on the other ledger is not known').toBe('LEDGER_MISSING');
  await runCommand([...accept, '--offline', first!]);
  const shown = await runCommand(['tx', 'show', first!, ...at(ledgerB).slice(0, -1)]);
  expect(shown.stdout, 'the next signer sees the terms').toMatch(/deal +[0-9a-f]{64}\n[\s\S]+amount +2\.50 QRT/);
  expect(shown.stdout).toMatch(/proof +\d+ bytes\n/);
  await runCommand(['tx', 'sign', first!, '--wallet', 'org0', '--out', second!, ...signing(), ...at(ledgerA)]);
  (await runCommand(['tx', 'submit', second!, ...at(ledgerB)])).json();
  const settle = ['deal', 'settle', id, ...other, '--wallet', 'joint', ...signing(), ...at(ledgerA).slice(0, -1)];
  expect((await runCommand(settle)).stderr).toMatch(
    /WRONG_KEYS: .* needs the signatures of 2 .*; any other wallet .* can settle it: quorate deal settle /,
  );
  expect(await run(ledgerA, 'deal', 'settle', id, ...other, '--wallet', 'org0')).toMatchObject({ outcome: 'made' });
  const late = await runCommand([...accept.slice(0, -1), '--offline']);
  expect(late.stderr).toContain('there is nothing to sign, as the deal is made: all is paid');
});

it('accepting while a ledger has no quorum reports what is set aside and how to complete the deal', LONG, async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const { id } = await run(ledgerA, ...offering('10 QRT', '2.5 QRT'), ...other);
  const stopped = ledgerA.homes.slice(2);
  for (const home of stopped) process.kill(runningPid(home)!, 'SIGKILL');
  const accept = ['deal', 'accept', id, ...other, ...agreeing(), '--wallet', 'org1', ...signing(), '--timeout', '8s'];
  const waiting = await runCommand([...accept, ...at(ledgerA).slice(0, -1)]);
  expect(waiting.code).toBe(3);
  expect(waiting.stderr).toMatch(/set aside meanwhile: 10\.00 QRT on \S+, 2\.50 QRT on \S+; when \S+ is back/);
  const paid = await runCommand([
    'deal',
    'list',
    '--account',
    'org1',
    ...at(ledgerA).slice(2, -1),
    '--rpc',
    ledgerB.urls[0]!,
  ]);
  expect(paid.stdout).toMatch(new RegExp(`^${id} +open .* 2\\.50 QRT +2\\.50 QRT +unknown `, 'm'));
  const { 1: command } = /anybody can run: quorate (deal settle .*) --wallet NAME$/m.exec(waiting.stderr)!;
  for (const home of stopped) spawnNode(home);
  await eventually('the reported command completes the deal', async () => {
    const settled = await runCommand([
      ...command!.split(' '),
      '--wallet',
      'org0',
      ...signing(),
      ...at(ledgerA).slice(2),
    ]);
    return settled.code === 0 && settled.json<{ outcome: string }>().outcome === 'made';
  });
  await networkUp(ledgerA.directory);
});

it('a command with a missing or wrong argument names it, and sets nothing aside', async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const before = await balances();
  const { id } = await run(ledgerA, ...offering('10 QRT', '2.5 QRT'), ...other);
  const named = [...offering('1 QRT', '1 QRT'), ...other, '--once', 'order-7'];
  expect(await run(ledgerA, ...named), 'the same offer').toMatchObject({ id: (await run(ledgerA, ...named)).id });
  const accept = ['deal', 'accept', id, '--wallet', 'org1', ...signing()];
  expect(await expectRefusal([...accept, ...at(ledgerA)])).toBe('LEDGER_MISSING');
  expect(await expectRefusal([...accept, ...other, ...at(ledgerA), '--wallet', 'org2'], 2)).toBe('USAGE');

  const toStranger = [
    'deal',
    'offer',
    'org2',
    '--give',
    '10 QRT',
    '--for',
    '2.5 QRT',
    '--wallet',
    'org0',
    ...signing(),
  ];
  expect(
    await expectRefusal([...toStranger, ...other, ...at(ledgerA)]),
    'org2 has no account on the other ledger',
  ).toBe('UNKNOWN_ACCOUNT');
  const suspend = ['members', 'update-account', ledgerA.addresses.org1!, '--roles', 'submit', '--wallet', 'org0'];
  await run(ledgerB, ...suspend, '--suspended');
  const suspended = await runCommand([...accept, ...other, ...agreeing(), ...at(ledgerA).slice(0, -1)]);
  expect(suspended.stderr, 'a suspended account cannot set anything aside').toMatch(
    /NOT_AUTHORISED: .* is suspended on /,
  );
  expect(suspended.stderr).not.toContain('set aside meanwhile');
  await run(ledgerB, ...suspend);
  expect(await balances()).toEqual(before);

  await run(ledgerA, 'deal', 'distrust', chainIdOf(ledgerB), '--wallet', 'org0');
  expect(await expectRefusal([...accept, ...other, ...agreeing(), ...at(ledgerA)])).toBe('UNKNOWN_LEDGER');
  expect(await expectRefusal([...offering('10 QRT', '2.5 QRT'), ...other, ...signing(), ...at(ledgerA)])).toBe(
    'UNKNOWN_LEDGER',
  );
  expect(await balances()).toEqual(before);
  await run(ledgerA, 'deal', 'trust', ledgerB.genesis, '--wallet', 'org0');
  await run(ledgerA, 'deal', 'call-off', id, '--wallet', 'org0');
});

it('any wallet can end an expired offer, which returns the amount set aside', LONG, async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const { id } = await run(ledgerA, ...offering('10 QRT', '2.5 QRT'), ...other, '--open-for', '5s');
  const list = (name: string) => runCommand(['deal', 'list', '--account', name, ...at(ledgerA).slice(0, -1)]);
  await eventually('the offer has expired', async () => {
    const { stdout, stderr } = await list('org0');
    return (
      stdout.includes(`${id}  expired`) &&
      stderr.includes(`${id}: open, but expired: quorate deal settle calls it off `)
    );
  });
  const settled = await run(ledgerA, 'deal', 'settle', id, ...other, '--wallet', 'org2');
  expect(settled).toMatchObject({ outcome: 'off', payments: [{ status: 'returned' }, { status: 'notPaid' }] });
  expect((await list('org2')).stdout, 'the wallet that ended it is not a party').toBe('no deals\n');
});

it('a malicious node cannot trick a wallet into accepting worse terms', async () => {
  const other = ['--other', ledgerB.urls.join(',')];
  const bad = await run(ledgerA, ...offering('0.01 QRT', '50 QRT'), ...other);
  const fair = await run(ledgerA, ...offering('10 QRT', '2.5 QRT'), ...other);
  const honest = rpcClient({ urls: ledgerA.urls });
  const callHonest = async (method: string, params: object): Promise<object> => {
    const response = await honest.call(method as 'deal_get', params as { deal: TransactionId });
    return response.ok ? { result: response.value } : { error: { code: -32000, message: response.error.message } };
  };
  // Returns the fair deal for every deal, but proves the bad one.
  const malicious = createServer(async (request, response) => {
    const { id, method, params } = JSON.parse(await text(request));
    const changed = { tx_getProof: { id: bad.id }, deal_get: { deal: fair.id } }[method as string] ?? params;
    response.end(JSON.stringify({ jsonrpc: '2.0', id, ...(await callHonest(method, changed)) }));
  }).listen(0, '127.0.0.1');
  await once(malicious, 'listening');
  onTestFinished(() => void malicious.close());
  const url = `http://127.0.0.1:${(malicious.address() as AddressInfo).port}`;
  const read = await readDeal(rpcClient({ urls: [url] }), bad.id as TransactionId);
  expect(read).toMatchObject({ value: { open: { payments: [{ amount: '1' }, { amount: '5000' }] } } });
  const before = await balanceOf(ledgerB, 'org1');
  const accept = ['deal', 'accept', fair.id, ...other, ...agreeing(), '--wallet', 'org1', ...signing()];
  expect(await expectRefusal([...accept, '--rpc', url, '--home', ledgerA.directory])).toBe('BAD_ANSWER');
  expect(await balanceOf(ledgerB, 'org1')).toBe(before);
});
