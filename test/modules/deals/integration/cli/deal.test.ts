/** Deals on the command line, with nodes of two ledgers in memory. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it } from 'vitest';
import type { Rpc } from '../../../../../client/rpc/rpc.ts';
import { parsePublicKey } from '../../../../../ledger/crypto/keys.ts';
import { addAccount } from '../../../../../ledger/system/members/add-account.ts';
import { createWithTerms } from '../../../../../ledger/system/tokens/create-with-terms.ts';
import { freeze } from '../../../../../ledger/system/tokens/freeze.ts';
import { mint } from '../../../../../ledger/system/tokens/mint.ts';
import { transfer } from '../../../../../ledger/system/tokens/transfer.ts';
import { unfreeze } from '../../../../../ledger/system/tokens/unfreeze.ts';
import type { Address } from '../../../../../ledger/types/address.ts';
import { trust } from '../../../../../modules/deals/rules/trust.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { waitUntil } from '../../../../support/wait-until.ts';
import { openTerminal, runCli } from '../../../../unit/cli/run.ts';
import { createLedgerNode } from '../../../../unit/client/ledger-node.ts';
import { failure, type StubAnswer, type StubServer, startStubServer } from '../../../../unit/client/stub-server.ts';
import { alice as administrator, member, op } from '../../../../unit/ledger/fixtures.ts';
import { type ProvingLedger, provingLedger } from '../../../../unit/ledger/proving-ledger.ts';

const env = { QUORATE_HOME: temporaryDirectory(), QUORATE_PASSPHRASE: 'for tests' };
const ledgers = ['here', 'there'].map(name => provingLedger(name)) as [ProvingLedger, ProvingLedger];
const addresses: Record<string, Address> = {};
let servers: StubServer[] = [];
/** Answers of the first ledger's node that replace the true ones. */
let forged: (method: string) => StubAnswer | null = () => null;

const answerOf = async (node: Rpc, method: string, params: object): Promise<StubAnswer> => {
  // These nodes keep no history of accounts.
  if (method === 'account_getHistory') return { result: { items: [], next: null } };
  const answer = await node.call(method as 'deal_get', params as never);
  if (answer.ok) return { result: answer.value };
  const { code, message, hint, data } = answer.error;
  return { error: { code: -32000, message, data: { ...data, code, hint } } };
};

beforeAll(async () => {
  const [here, there] = ledgers;
  here.record(administrator, [op(trust, { ledger: there.chainId, genesis: there.remoteGenesis })]);
  there.record(administrator, [op(trust, { ledger: here.chainId, genesis: here.remoteGenesis })]);
  for (const name of ['alice', 'bob', 'carol']) {
    const created = await runCli(['wallet', 'create', name, '--json'], { env });
    const { address, publicKey } = created.json<{ address: Address; publicKey: string }>();
    addresses[name] = address;
    const holders = { threshold: 1, keys: [parsePublicKey(publicKey)!] };
    for (const each of ledgers)
      each.record(administrator, [
        op(addAccount, { member: member('org0'), holders, roles: ['submit'] }),
        op(transfer, { token: 'QRT', to: address, amount: 300n }),
      ]);
  }
  const started = performance.now();
  servers = await Promise.all(
    ledgers.map(each => {
      const start = each.now + 1;
      const node = createLedgerNode(each, () => Math.round(start + performance.now() - started));
      return startStubServer(
        async (method, params) => (each === here && forged(method)) || answerOf(node, method, params),
      );
    }),
  );
});
afterAll(() => Promise.all(servers.map(each => each.close())));

const run = (...args: string[]) => runCli([...args, '--rpc', servers[0]!.url, '--other', servers[1]!.url], { env });

/** Alice offers a deal to Bob. Returns its id. */
async function offer(give: string, get: string): Promise<string> {
  const offered = await run('deal', 'offer', 'bob', '--give', give, '--for', get, '--wallet', 'alice');
  expect(offered.stderr).toContain(
    'quorate deal accept ID --give SUM --for SUM, with a node of here for --rpc and one of there for --other',
  );
  return idIn(offered.stdout);
}
/** The options with which Bob agrees to pay on the second ledger, and to be paid on the first. */
const agreeing = (give: string, get: string) => ['--give', `${give} on there`, '--for', `${get} on here`];
const idIn = (printed: string): string => /^id +(.+)$/m.exec(printed)![1]!;

it.each([
  ['accept', []],
  ['accept --offline', ['--offline']],
])('%s does not pay after a node has shown invented terms', async (_, options) => {
  const id = await offer('0.01 QRT', '2 QRT');
  const payment = { token: 'QRT', amount: '1' };
  const payments = [
    { ...payment, ledger: 'here', from: addresses.alice, to: addresses.bob },
    { ...payment, ledger: 'there', from: addresses.bob, to: addresses.alice },
  ];
  const terms = { until: '2026-02-01T00:00:00.000Z', payments };
  const ended = { outcome: 'made', transaction: id, terms, paid: [], returned: [] };
  let areShown = false;
  // The terms of an ended deal cannot be verified. Once they are shown, with the decimals of the token, the node says
  // that the deal is open, which it is.
  forged = method => {
    areShown ||= method === 'token_get';
    return method === 'deal_get' && !areShown ? { result: { id, open: null, ended, setAside: [] } } : null;
  };
  const { stdout, stderr } = await run('deal', 'accept', id, '--wallet', 'bob', ...options);
  forged = () => null;
  expect(areShown).toBe(true);
  expect(stderr).not.toContain('sets aside');
  expect(stdout).not.toContain('signatures');
  const shown = (await run('deal', 'show', id, '--json')).json();
  expect(shown).toMatchObject({ outcome: null, payments: [{ status: 'setAside' }, { status: 'notSetAside' }] });
});

it('accept finds out which of the given nodes belongs to the ledger that decides', async () => {
  const id = await offer('0.1 QRT', '0.2 QRT');
  const swapped = ['--rpc', servers[1]!.url, '--other', servers[0]!.url, '--json'];
  const accepted = await runCli(
    ['deal', 'accept', id, '--wallet', 'bob', ...agreeing('0.2 QRT', '0.1 QRT'), ...swapped],
    { env },
  );
  expect(accepted.json()).toMatchObject({ outcome: 'made', decider: 'here' });
});

it('accept refuses other terms than those that it is given', async () => {
  const id = await offer('0.1 QRT', '0.2 QRT');
  const accept = (...terms: string[]) => run('deal', 'accept', id, '--wallet', 'bob', ...terms);
  const worse = await accept('--give', '0.2 QRT on there', '--for', '1 QRT on here');
  expect(worse.stderr).toContain('TERMS_DIFFER');
  expect(worse.stderr).toContain('bob gives 0.20 QRT on there, and gets 0.10 QRT on here');
  expect((await accept('--for', '0.1 QRT on there')).stderr, 'on another ledger').toContain('TERMS_DIFFER');
  expect((await accept('--for', '0.1 EUR')).stderr, 'an unknown token').toContain('TERMS_DIFFER');
  expect((await accept('--for', '0.1 QRT')).stderr).toMatch(
    /both here and there have a token QRT; .*"0.1 QRT on here" or "0.1 QRT on there"/,
  );
  expect((await run('deal', 'show', id, '--json')).json()).toMatchObject({ outcome: null });
  const proof = ['deal', 'proof', id, '--out', join(temporaryDirectory(), 'deal.proof'), '--rpc', servers[1]!.url];
  expect((await runCli(proof, { env })).code, 'nothing to prove yet').toBe(1);
  const agreed = await accept('--give', '0.2 QRT on there', '--for', '0.1 QRT on here', '--json');
  expect(agreed.json()).toMatchObject({ outcome: 'made' });
  expect((await runCli(proof, { env })).stdout).toContain('check it with quorate verify');
});

it('accept pays nothing without both terms, unless the user confirms them on a terminal', async () => {
  const id = await offer('0.01 QRT', '0.02 QRT');
  const accepting = ['deal', 'accept', id, '--wallet', 'bob'];
  const outcome = async () => (await run('deal', 'show', id, '--json')).json().outcome;
  for (const partial of [[], ['--give', '0.02 QRT on there'], ['--for', '0.01 QRT on here'], ['--offline']])
    expect((await run(...accepting, ...partial)).stderr).toMatch(/^error: TERMS_MISSING: /m);
  expect((await run(...accepting, '--give', '0.02 QRT on there', '--for', 'nothing')).stderr).toContain('TERMS_DIFFER');
  for (const [answer, expected] of [
    ['', null],
    ['y', 'made'],
  ] as const) {
    const terminal = openTerminal([...accepting, '--rpc', servers[0]!.url, '--other', servers[1]!.url], { env });
    await waitUntil(() => terminal.shown().includes('bob gives 0.02 QRT on there, and gets 0.01 QRT on here. Accept?'));
    terminal.press(`${answer}\r`);
    await terminal.ended;
    expect(await outcome()).toBe(expected);
  }
});

it('accept refuses to give something for nothing if the agreed token is unknown', async () => {
  const payments = ['0.2 QRT on there from bob to alice', '0.1 QRT from alice to carol'].flatMap(each => [
    '--pay',
    each,
  ]);
  const id = idIn((await run('deal', 'open', ...payments, '--wallet', 'alice')).stdout);
  const accepted = await run('deal', 'accept', id, '--wallet', 'bob', '--give', '0.2 QRT on there', '--for', '30 EUR');
  expect(accepted.stderr).toContain('TERMS_DIFFER');
});

it('open makes a deal between three parties, which is made once each has accepted', async () => {
  const payments = ['0.3 QRT from alice to bob', '0.2 QRT on there from bob to carol', '0.1 QRT from carol to alice'];
  const paying = payments.flatMap(each => ['--pay', each]);
  const opened = await run('deal', 'open', ...paying, '--wallet', 'alice');
  const id = idIn(opened.stdout);
  expect(opened.stderr).toContain('bob gives carol 0.2 QRT on there');
  expect(opened.stderr).toMatch(/bob accepts it with .+\ncarol accepts it with /);
  const listed = (await run('deal', 'list', '--account', 'bob')).stdout;
  expect(listed, 'whom Bob pays, and who pays him').toContain(`${addresses.carol} ${addresses.alice}`);
  expect((await runCli(['tx', 'show', id])).stderr).toContain(`quorate tx get ${id}`);
  const statuses = async (name: string, ...terms: string[]) => {
    const { outcome, payments } = (await run('deal', 'accept', id, '--wallet', name, ...terms, '--json')).json() as {
      outcome: string | null;
      payments: { status: string }[];
    };
    return [outcome, ...payments.map(each => each.status)];
  };
  expect(await statuses('bob', ...agreeing('0.2 QRT', '0.3 QRT'))).toEqual([
    null,
    'setAside',
    'setAside',
    'notSetAside',
  ]);
  expect(await statuses('carol', '--give', '0.1 QRT on here', '--for', '0.2 QRT on there')).toEqual([
    'made',
    'paid',
    'paid',
    'paid',
  ]);

  const elsewhere = await run('deal', 'open', '--pay', '1 QRT on mars from alice to bob', '--wallet', 'alice');
  expect(elsewhere.stderr).toContain('a payment is on mars, and no node of that ledger is given');
});

it('offer sets nothing aside if an account is frozen for a token of the deal', async () => {
  const [, there] = ledgers;
  there.record(administrator, [op(freeze, { token: 'QRT', account: addresses.alice! })]);
  const offered = await run('deal', 'offer', 'bob', '--give', '1 QRT', '--for', '1 QRT', '--wallet', 'alice');
  there.record(administrator, [op(unfreeze, { token: 'QRT', account: addresses.alice! })]);
  expect(offered.stderr).toContain(`ACCOUNT_FROZEN: ${addresses.alice} cannot take part in a payment of QRT on there`);
  expect(offered.stderr).not.toContain('transaction');
});

it('offer sets nothing aside if an account may not receive a token of the deal', async () => {
  const [, there] = ledgers;
  const creation = { token: 'SHARE', name: 'Share', decimals: 0, admins: [administrator.address] };
  there.record(administrator, [op(createWithTerms, { ...creation, terms: ['listedMembersOnly'] })]);
  const offered = await run('deal', 'offer', 'bob', '--give', '1 QRT', '--for', '1 SHARE', '--wallet', 'alice');
  expect(offered.stderr).toContain(`MAY_NOT_HOLD: ${addresses.alice}`);
  expect(offered.stderr).not.toContain('transaction');
});

it('accept gets back what it has set aside if the other account was frozen since the offer', async () => {
  const [here] = ledgers;
  const id = await offer('1 QRT', '1 QRT');
  here.record(administrator, [op(freeze, { token: 'QRT', account: addresses.alice! })]);
  const accepted = await run('deal', 'accept', id, '--wallet', 'bob', ...agreeing('1 QRT', '1 QRT'));
  here.record(administrator, [op(unfreeze, { token: 'QRT', account: addresses.alice! })]);
  expect(accepted.stderr).toContain(
    'DEAL_OVER: nobody is paid: the deal was cancelled, has expired, or an account in it was frozen',
  );
  const shown = await run('deal', 'show', id, '--json');
  expect(shown.json()).toMatchObject({ outcome: 'off', payments: [{ status: 'returned' }, { status: 'returned' }] });
});

async function acceptWithoutSettling(id: string): Promise<void> {
  const file = join(temporaryDirectory(), 'accepted.json');
  await run('deal', 'accept', id, '--wallet', 'bob', ...agreeing('0.2 QRT', '0.1 QRT'), '--offline', file);
  (await runCli(['tx', 'submit', file, '--rpc', servers[1]!.url, '--json'], { env })).json();
}

it('settle without an id returns what a wallet has set aside for deals that are off', async () => {
  const id = await offer('0.1 QRT', '0.2 QRT');
  await acceptWithoutSettling(id);
  const calledOff = await runCli(['deal', 'call-off', id, '--wallet', 'alice', '--rpc', servers[0]!.url], { env });
  expect(calledOff.code).toBe(0);
  const settled = await run('deal', 'settle', '--wallet', 'bob', '--json');
  expect(settled.json()).toMatchObject({
    deals: [{ id, outcome: 'off', payments: [{ status: 'returned' }, { status: 'returned' }], error: null }],
  });
  expect((await run('deal', 'settle', '--wallet', 'bob')).stdout).toContain(
    'no deal of this wallet can be settled now',
  );
  const incomplete = await run('deal', 'settle', '--wallet', 'bob', '--other', 'http://127.0.0.1:9');
  expect([incomplete.code, incomplete.stderr]).toEqual([1, expect.stringContaining('error: UNREACHABLE')]);
});

it('settle without an id settles several deals, and names the deal of each step', async () => {
  const ids = [await offer('0.1 QRT', '0.2 QRT'), await offer('0.1 QRT', '0.2 QRT')];
  for (const id of ids) await acceptWithoutSettling(id);
  const { stdout, stderr, code } = await run('deal', 'settle', '--wallet', 'bob');
  expect(code).toBe(0);
  for (const id of ids) {
    expect(stdout).toContain(`${id}: made: all is paid`);
    expect(stderr).toMatch(new RegExp(`${id}: .+ records how it ended`));
  }
});

it('list shows the deal that ended last above earlier ones, whenever they were to expire', async () => {
  const untils = { ['a'.repeat(64)]: '2026-03-01T00:00:00.000Z', ['b'.repeat(64)]: '2026-01-01T00:00:00.000Z' };
  const ended = { outcome: 'off', paid: [], returned: [] };
  const answers: Readonly<Record<string, (params: Record<string, unknown>) => object>> = {
    chain_getStatus: () => ({ chainId: 'here', now: '2026-01-01T00:00:00.000Z' }),
    deal_list: () => ({ items: [], next: null }),
    account_getHistory: () => ({
      items: Object.keys(untils).map((deal, i) => ({
        time: `2025-12-0${i + 1}T00:00:00.000Z`,
        events: [{ attributes: { deal, account: addresses.alice } }],
      })),
    }),
    deal_get: ({ deal }) => ({
      id: deal,
      open: null,
      setAside: [],
      ended: { ...ended, terms: { until: untils[String(deal)], payments: [] } },
    }),
  };
  const node = await startStubServer((method, params) => ({ result: answers[method]!(params) }));
  const listed = await runCli(['deal', 'list', '--account', 'alice', '--rpc', node.url, '--json'], { env });
  await node.close();
  expect(listed.json<{ deals: { id: string }[] }>().deals.map(each => each.id[0])).toEqual(['b', 'a']);
});

it('accept and offer say if the admins of a token can take it away again', async () => {
  const [here] = ledgers;
  const creation = { token: 'BOND', name: 'Bond', decimals: 0, admins: [administrator.address] };
  here.record(administrator, [
    op(createWithTerms, { ...creation, terms: ['forcedTransfers'] }),
    op(mint, { token: 'BOND', to: addresses.alice!, amount: 5n }),
  ]);
  const id = await offer('5 BOND', '0.1 QRT');
  const warning = 'the admins of BOND on here can take it away again: see quorate token show BOND';
  expect((await run('deal', 'accept', id, '--wallet', 'bob', ...agreeing('0.1 QRT', '5 BOND'))).stderr).toContain(
    warning,
  );
  const plain = await offer('0.1 QRT', '0.1 QRT');
  expect(
    (await run('deal', 'accept', plain, '--wallet', 'bob', ...agreeing('0.1 QRT', '0.1 QRT'))).stderr,
  ).not.toContain('can take it away');
  const offering = ['deal', 'offer', 'bob', '--give', '0.1 QRT', '--for', '1 BOND', '--wallet', 'alice'];
  expect((await runCli([...offering, '--rpc', servers[0]!.url], { env })).stderr).toContain(warning);
});

describe('with a busy node', () => {
  const runHere = (...args: string[]) => runCli([...args, '--rpc', servers[0]!.url], { env });
  /** It asks for a longer pause than a client waits. */
  const refuse = (refused: string) => {
    forged = method => (method === refused ? failure('BUSY', -32006, { retryAfterMs: 10_000 }) : null);
  };
  const refuseOnce = (refused: string) => {
    const refusals = [failure('BUSY')];
    forged = method => (method === refused && refusals.pop()) || null;
  };
  const BUSY = { code: 1, stderr: expect.stringMatching(/^error: BUSY/m) };
  afterEach(() => {
    forged = () => null;
  });

  it('accept does not take a token for the only one of its name', async () => {
    const payments = ['0.01 QRT on there from alice to bob', '0.02 QRT on here from bob to alice'];
    const opened = await run('deal', 'open', ...payments.flatMap(each => ['--pay', each]), '--wallet', 'alice');
    refuse('token_get');
    expect(await run('deal', 'accept', idIn(opened.stdout), '--for', '0.01 QRT', '--wallet', 'bob')).toMatchObject(
      BUSY,
    );
  });

  it('accept finds the ledger that decides', async () => {
    const id = await offer('0.01 QRT', '0.02 QRT');
    refuseOnce('deal_get');
    const reversed = ['--rpc', servers[1]!.url, '--other', servers[0]!.url];
    const accepted = await runCli(
      ['deal', 'accept', id, '--wallet', 'bob', ...agreeing('0.02 QRT', '0.01 QRT'), '--json', ...reversed],
      { env },
    );
    expect(accepted.json()).toMatchObject({ outcome: 'made' });
  });

  it('tx show has the payments of a deal, or says that they are not known', async () => {
    const offered = await runHere(
      'deal',
      'offer',
      'bob',
      '--give',
      '0.01 QRT',
      '--for',
      '0.02 QRT',
      '--wallet',
      'alice',
    );
    const file = join(env.QUORATE_HOME, 'busy.json');
    const terms = ['--give', '0.02 QRT', '--for', '0.01 QRT'];
    await runHere('deal', 'accept', idIn(offered.stdout), ...terms, '--wallet', 'bob', '--offline', file);
    refuseOnce('deal_get');
    expect((await runHere('tx', 'show', file)).stdout).toContain('0.02 QRT');
    refuse('deal_get');
    expect((await runHere('tx', 'show', file)).stdout).toMatch(/payments.+not known: no node has told/);
  });

  it.each([
    ['deal list --account carol', 'account_getHistory'],
    ['members update org0 --name Org --roles none --wallet alice --offline', 'member_listAccounts'],
    ['wallet send alice --file FILE', 'kv_get'],
  ])('%s fails without an answer to %s', async (command, method) => {
    const file = join(env.QUORATE_HOME, 'rent.csv');
    writeFileSync(file, 'name,amount,token,to\nrent,0.01,QRT,bob');
    refuse(method);
    expect(await runHere(...command.split(' ').map(word => word.replace('FILE', file)))).toMatchObject(BUSY);
  });
});
