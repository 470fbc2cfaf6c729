import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { readGenesis } from '../../../cli/ledger/chain-info.ts';
import {
  createTransactionBody,
  operationOf,
  payloadsOf,
  signOperations,
  signTransaction,
} from '../../../client/transactions/transaction.ts';
import { toBase64, transactionFile } from '../../../client/transactions/transaction-file.ts';
import type { SecretKey } from '../../../ledger/crypto/port.ts';
import { genesisId } from '../../../ledger/genesis/genesis.ts';
import { fromBase64 } from '../../../ledger/module/json.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { tokens } from '../../../ledger/system/tokens/token.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import type { ChainId } from '../../../ledger/types/ids.ts';
import { encodeTransaction, type Operation, transaction } from '../../../ledger/types/transaction.ts';
import { open } from '../../../modules/deals/rules/open.ts';
import { setAside } from '../../../modules/deals/rules/set-aside.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { PROGRAM, runCli, spawnCli } from '../../unit/cli/run.ts';
import { failure, type StubAnswer, type StubServer, startStubServer } from '../../unit/client/stub-server.ts';
import { addressOf } from '../../unit/node/rpc/ledger.ts';

const home = temporaryDirectory();
const env = { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'for tests' };
const time = new Date().toISOString();
const KEY = `18${'00'.repeat(31)}`;

let node: StubServer;
let address = '';
/** Answers of the node that replace the usual ones. */
let overrides: Readonly<Record<string, (params: Record<string, unknown>) => StubAnswer>> = {};
const state = new Map<string, string>();
const definition = { name: 'Money', decimals: 2, supply: 0n, admins: [], creator: null, terms: [], members: [] };
for (const token of ['QRT', 'EUR'])
  tokens.set({ get: () => null, set: (key, value) => void state.set(key, toBase64(value!)) }, definition, token);
const limits = { offlineWindowMs: 30 * 24 * 60 * 60 * 1000 };
const defaults: typeof overrides = {
  chain_getStatus: () => ({ result: { chainId: 'test', limits, finalityDepth: 0, now: time } }),
  chain_getBlock: () => ({ result: { header: { time } } }),
  token_get: ({ token }) => ({ result: { token, decimals: 2 } }),
  tx_submit: () => ({ result: '' }),
  account_get: () => ({ result: { member: null } }),
  kv_list: () => ({ result: { items: [], next: null } }),
  kv_getHistory: () => failure('HISTORY_NOT_KEPT'),
  member_listAccounts: () => ({ result: { items: [], next: null } }),
  state_get: ({ key }) => ({ result: { value: state.get(String(key)) ?? null, height: 1 } }),
};

beforeAll(async () => {
  node = await startStubServer(
    (method, params) => (overrides[method] ?? defaults[method])?.(params) ?? failure('NOT_FOUND', -32004),
  );
  address = (await runCli(['wallet', 'create', 'alice', '--json'], { env })).json<{ address: string }>().address;
});
afterAll(() => node.close());
beforeEach(() => {
  overrides = {};
  rmSync(join(home, 'pending'), { recursive: true, force: true });
});

const pay = (...options: string[]) => {
  const payment = ['wallet', 'send', 'alice', '--to', address, '--amount', '12.5', '--token', 'QRT'];
  return runCli([...payment, '--rpc', node.url, ...options], { env });
};
const receiptOf = (id: unknown, more: object = {}): StubAnswer => ({
  result: {
    transaction: id,
    succeeded: true,
    operation: 0,
    code: '',
    concerns: '',
    events: [],
    height: 5,
    index: 0,
    ...more,
  },
});

it('an unknown outcome advises to repeat the command, and names a wait command that works in any terminal', async () => {
  overrides = { tx_wait: () => failure('NOT_FINAL_YET', -32011) };
  const { code, stderr } = await pay('--timeout', '1s');
  expect(code).toBe(3);
  expect(stderr).toMatch(/^error: OUTCOME_UNKNOWN: .+; run the same command again, which takes effect once/m);
  const id = /^transaction ([0-9a-f]{64})$/m.exec(stderr)![1]!;
  const wait = /quorate (tx wait \S+ --rpc \S+) waits for this transaction/.exec(stderr)![1]!.split(' ');
  expect(wait[2]).toBe(id);
  const asJson = await pay('--timeout', '1s', '--json');
  const data = { transaction: /the outcome of transaction ([0-9a-f]{64})/.exec(asJson.stderr)![1] };
  expect(JSON.parse(asJson.stdout)).toMatchObject({ error: { code: 'OUTCOME_UNKNOWN', data } });

  const early = await spawnCli([...wait, '--timeout', '1s']);
  expect(early.code).toBe(3);
  expect(early.stderr).toMatch(/^error: NOT_FINAL_YET: .+its latest block is from .+ it never takes effect$/m);
  overrides = { tx_wait: params => receiptOf(params.id) };
  expect((await spawnCli([...wait, '--json'])).json()).toMatchObject({ id, status: 'final' });
});

it('uses another node if one is still catching up', async () => {
  const late = await startStubServer(method =>
    method === 'chain_getStatus' ? { result: { syncing: true, blocksBehind: 9 } } : failure('NOT_FOUND', -32004),
  );
  overrides = { tx_wait: params => receiptOf(params.id) };
  const paid = await pay('--rpc', `${late.url},${node.url}`, '--json');
  await late.close();
  expect(paid.json()).toMatchObject({ status: 'final' });
});

describe('a payment with --once that was made before', () => {
  const repeated = { succeeded: false, code: 'CONDITION_FAILED', concerns: '1' };
  const sent = () => node.calls.filter(each => each.method === 'tx_submit');
  /** The value that the last sent transaction would have stored. */
  const value = () => {
    const [first] = decodeTrusted(transaction, fromBase64(String(sent().at(-1)!.params.tx))!).body.operations;
    return toBase64(decodeTrusted(put.schema, first!.payload).value);
  };
  const sameValue = () => ({ result: { value: value() } });
  const none = failure('NOT_FOUND', -32004);
  /** Answers of a node that refuses the payment, and has these values for the key, one after the other. */
  const having = (...keys: (() => StubAnswer)[]) => ({
    tx_wait: ({ id }: Record<string, unknown>) => receiptOf(id, repeated),
    kv_get: () => keys.shift()!(),
  });

  it('succeeds even if the node does not know its transaction any more', async () => {
    for (const history of [
      failure('HISTORY_NOT_KEPT', -32010),
      { result: { items: [], next: null, oldestHeight: 9 } },
    ]) {
      overrides = { ...having(() => none, sameValue), kv_getHistory: () => history };
      const paid = await pay('--once', 'rent', '--json');
      expect(paid.json()).toEqual({ id: null, status: 'final', finalityDepth: 0, succeeded: true });
    }
  });

  it('is not reported as failed if the node cannot tell whether another run was faster', async () => {
    overrides = having(
      () => none,
      () => failure('STORE_FAILED', -32603),
    );
    const { code, stderr } = await pay('--once', 'rent');
    expect(code).toBe(3);
    expect(stderr).toMatch(/^error: OUTCOME_UNKNOWN: this may have been done before under the same name/m);
  });

  it('is not sent again', async () => {
    const before = sent().length;
    const items = [{ transaction: 'ab'.repeat(32) }];
    overrides = {
      ...having(sameValue, sameValue),
      tx_wait: ({ id }) => receiptOf(id),
      kv_getHistory: () => ({ result: { items, next: null, oldestHeight: 1 } }),
    };
    expect((await pay('--once', 'rent', '--json')).json()).toMatchObject({ id: 'ab'.repeat(32), succeeded: true });
    expect((await pay('--once', 'rent', '--amount', '13')).stderr).toMatch(/^error: NAME_TAKEN: nothing was changed/);
    expect(sent()).toHaveLength(before);
  });

  it('is not sent again from a signed file either', async () => {
    const file = join(home, 'rent.json');
    overrides = having(sameValue);
    expect((await pay('--once', 'rent', '--offline', file)).code).toBe(0);
    const before = sent().length;
    overrides = {
      ...having(sameValue),
      tx_wait: ({ id }) => receiptOf(id),
      kv_getHistory: () => ({ result: { items: [{ transaction: 'ab'.repeat(32) }], next: null, oldestHeight: 1 } }),
    };
    const { code, stdout, stderr } = await runCli(['tx', 'submit', file, '--rpc', node.url]);
    expect([code, stderr]).toEqual([
      0,
      `this was already done by transaction ${'ab'.repeat(32)}; nothing was done again\n`,
    ]);
    expect(stdout).toContain(`id     ${'ab'.repeat(32)}`);
    expect(sent()).toHaveLength(before);
  });
});

it('refuses to submit a file to another ledger, and names the right one', async () => {
  const file = join(home, 'elsewhere.json');
  expect((await pay('--offline', file)).code).toBe(0);
  overrides = { chain_getStatus: () => ({ result: { chainId: 'other', limits, finalityDepth: 0, now: time } }) };
  const { stderr } = await runCli(['tx', 'submit', file, '--rpc', node.url]);
  expect(stderr).toMatch(/^error: WRONG_CHAIN: .+ for the ledger test, .+ belongs to other; send it to a node of test/);
});

it('block follow prints a line for each event, or with --json for each block', async () => {
  const refused = { succeeded: false, code: 'INSUFFICIENT_BALANCE', concerns: '0', events: [] };
  const paid = {
    succeeded: true,
    events: [{ kind: 'tokens.transferred', attributes: { token: 'QRT', amount: '1250' } }],
  };
  const blocks = [
    [
      { id: 'aa', receipt: paid },
      { id: 'bb', receipt: refused },
    ],
    [],
    [{ id: 'cc', receipt: paid }],
  ];
  overrides = {
    chain_getStatus: () => ({ result: { finalHeight: 6 } }),
    chain_getBlock({ height }) {
      const transactions = blocks[Number(height) - 7];
      return transactions ? { result: { header: { height, time }, transactions } } : failure('PRUNED', -32004);
    },
  };
  const follow = (...options: string[]) => runCli(['block', 'follow', '--rpc', node.url, ...options]);
  const { stdout, stderr } = await follow();
  const [first, second, third, ...rest] = stdout.trimEnd().split('\n');
  expect(first).toMatch(new RegExp(`^${time}  7  tokens.transferred .*12\\.50 QRT.*  aa$`));
  expect(second).toMatch(/ {2}7 {2}refused: INSUFFICIENT_BALANCE 0.* {2}bb$/);
  expect(third).toMatch(/ {2}9 {2}tokens.transferred .+ {2}cc$/);
  expect(rest).toEqual([]);
  expect(stderr).toMatch(/^error: PRUNED: /);
  const lines = (await follow('--from', '8', '--json')).stdout.trimEnd().split('\n');
  const [error, ...blocksShown] = lines.map(each => JSON.parse(each)).reverse();
  expect(blocksShown.map(each => each.header.height)).toEqual([9, 8]);
  expect(error).toMatchObject({ error: { code: 'PRUNED' } });
});

it('an interrupted payment reports an unknown outcome, and how to find it out', async () => {
  overrides = { tx_submit: () => 'hang' };
  const payment = ['wallet', 'send', 'alice', '--to', address, '--amount', '1', '--token', 'QRT', '--json'];
  const child = spawn(process.execPath, [PROGRAM, ...payment, '--rpc', node.url], { env: { ...process.env, ...env } });
  const [stdout, stderr] = [text(child.stdout), text(child.stderr)];
  await waitUntil(() => node.calls.at(-1)?.method === 'tx_submit');
  child.kill('SIGINT');
  expect(await once(child, 'close')).toEqual([null, 'SIGINT']);
  expect(await stderr).toMatch(/^error: OUTCOME_UNKNOWN: .+; run the same command again.+ quorate tx wait .+\n$/);
  const data = { transaction: expect.stringMatching(/^[0-9a-f]{64}$/) };
  expect(JSON.parse(await stdout)).toMatchObject({ error: { code: 'OUTCOME_UNKNOWN', data } });
});

it('formats amounts, keys and times for people, and prints the values of the ledger with --json', async () => {
  const until = String(Date.UTC(2027, 11, 31));
  const events = [
    { kind: 'tokens.transferred', attributes: { token: 'QRT', amount: '1250' } },
    { kind: 'tokens.burnt', attributes: { token: 'GONE', amount: '1250' } },
    { kind: 'members.nodeAdded', attributes: { key: `01${KEY}` } },
    { kind: 'members.delegated', attributes: { until } },
    { kind: 'staking.unbonded', attributes: { amount: '7', until } },
  ];
  overrides = {
    tx_wait: ({ id }) => receiptOf(id, { events }),
    token_get: ({ token }) =>
      token === 'QRT' ? { result: { token, decimals: 2 } } : failure('NOT_FOUND', -32004, { token }),
  };
  const { stdout } = await pay();
  expect(stdout.split('\n').slice(2, -1)).toEqual([
    '  tokens.transferred token=QRT amount=12.50 QRT',
    '  tokens.burnt token=GONE amount=1250 base units',
    `  members.nodeAdded key=ed25519:${KEY}`,
    '  members.delegated until=2027-12-31T00:00:00.000Z',
    '  staking.unbonded amount=7 base units until=2027-12-31T00:00:00.000Z',
  ]);
  expect((await pay('--json')).json()).toMatchObject({ events });
});

it('tx sign and tx show describe the signed bytes, not the other fields of the file', async () => {
  const file = join(home, 'payment.json');
  expect((await pay('--offline', file)).code).toBe(0);
  writeFileSync(file, readFileSync(file, 'utf8').replace('tokens.transfer', 'tokens.burn'));
  const what = new RegExp(`kind +tokens\\.transfer\n +token +QRT\n +to +${address}\n +amount +12\\.50 QRT\n`);
  const at = ['--rpc', node.url];
  expect((await runCli(['tx', 'sign', file, '--wallet', 'alice', ...at], { env })).stderr).toMatch(what);
  expect((await runCli(['tx', 'show', file, ...at], { env })).stdout).toMatch(what);
  const { operations } = (await runCli(['tx', 'show', file, '--json'], { env })).json();
  expect(operations).toEqual([{ kind: 'tokens.transfer', token: 'QRT', to: address, amount: '1250' }]);
});

it('tx show describes a transaction that is valid until later than any date', async () => {
  const key: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(1) };
  const [sender, chainId] = [address as Address, 'test' as ChainId];
  const operations = [operationOf(transfer, { token: 'QRT', to: sender, amount: 1250n })];
  const body = createTransactionBody({ chainId, sender, validUntil: Number.MAX_SAFE_INTEGER, operations });
  const file = join(home, 'late.json');
  writeFileSync(file, JSON.stringify(transactionFile(signTransaction(body, [key]))));
  const shown = (await runCli(['tx', 'show', file, '--json'], { env })).json();
  expect(shown).toMatchObject({ validUntil: '9999-12-31T23:59:59.999Z' });
});

it('tx show lists the payments of a deal as they were offered, whatever the node says', async () => {
  const key: SecretKey = { type: 'ed25519', secret: new Uint8Array(32).fill(1) };
  const [sender, chainId] = [address as Address, 'test' as ChainId];
  const signedOf = (operation: Operation) =>
    signOperations({ chainId, now: time }, { address: sender, key }, [operation]);
  const payments = [{ ledger: chainId, from: sender, to: sender, token: 'QRT', amount: 1250n }];
  const offer = signedOf(operationOf(open, { payments, until: 1 }));
  overrides = {
    deal_get: () => ({
      result: { open: { until: time, payments: [{ ...payments[0], amount: '1', setAside: false }] } },
    }),
    tx_get: () => ({ result: { raw: toBase64(encodeTransaction(offer)) } }),
  };
  const file = join(home, 'deal.json');
  const accepted = signedOf(operationOf(setAside, { which: { type: 'here', deal: offer.id }, payment: 0 }));
  writeFileSync(file, JSON.stringify(transactionFile(accepted)));
  const { stdout } = await runCli(['tx', 'show', file, '--rpc', node.url], { env });
  expect(stdout).toMatch(/^ +amount +12\.50 QRT$/m);
});

it('tx sign never shows amounts with the decimals of another ledger', async () => {
  const file = join(home, 'foreign.json');
  expect((await pay('--offline', file)).code).toBe(0);
  overrides = { chain_getStatus: () => ({ result: { chainId: 'other' } }) };
  const signed = await runCli(['tx', 'sign', file, '--wallet', 'alice', '--rpc', node.url], { env });
  expect(signed.stderr).toMatch(/^ +amount +1250 base units$/m);
});

it.each([
  ['two columns of the same name', 'to,Amount,token,name,amount\n$,1,QRT,rent,1000', 'more than one column amount'],
  [
    'a separator within an amount',
    'to,token,name,amount\n$,QRT,rent,1,250',
    'line 2 .+ more fields than there are columns',
  ],
])('refuses a payment file with %s', async (_what, csv, reason) => {
  const file = join(home, 'payments.csv');
  writeFileSync(file, csv.replace('$', address));
  const { code, stderr } = await runCli(['wallet', 'send', 'alice', '--file', file, '--rpc', node.url], { env });
  expect([code, stderr]).toEqual([1, expect.stringMatching(new RegExp(`^error: BAD_CSV: .*${reason}`))]);
});

it('pays the amounts of a file from a country with a decimal comma, and none that can mean two', async () => {
  const balances = [{ token: 'QRT', amount: '999999' }];
  overrides = { account_get: () => ({ result: { member: 'org0', roles: ['submit'], balances, next: null } }) };
  const file = join(home, 'amounts.csv');
  const dryRun = async (...amounts: string[]) => {
    const lines = amounts.map((amount, i) => `rent-${i};${amount};QRT;${address}`);
    writeFileSync(file, `name;amount;token;to\r\n${lines.join('\r\n')}`);
    return await runCli(['wallet', 'send', 'alice', '--file', file, '--dry-run', '--rpc', node.url], { env });
  };
  expect((await dryRun('12,5', '1.250,50', '1250.50')).stdout).toMatch(/^2 +12\.50 .*\n3 +1250\.50 .*\n4 +1250\.50 /m);
  const { code, stderr } = await dryRun('12,50', '1.250');
  expect([code, stderr]).toEqual([1, expect.stringMatching(/^line 3: AMOUNT_INVALID: .*; write 1250 or 1\.25$/m)]);
});

it('does not call a payment of a file refused if the node cannot tell whether another run has made it', async () => {
  const file = join(home, 'raced.csv');
  writeFileSync(file, `name,amount,token,to\nrent,1,QRT,${address}`);
  const entries = [failure('NOT_FOUND', -32004), failure('STORE_FAILED', -32603)];
  overrides = {
    account_get: () => ({ result: { roles: ['submit'], balances: [{ token: 'QRT', amount: '100' }] } }),
    kv_get: () => entries.shift()!,
    tx_wait: ({ id }) => receiptOf(id, { succeeded: false, code: 'CONDITION_FAILED' }),
  };
  const { code, stdout } = await runCli(['wallet', 'send', 'alice', '--file', file, '--json', '--rpc', node.url], {
    env,
  });
  expect([code, entries, JSON.parse(stdout).payments]).toMatchObject([3, [], [{ outcome: 'unknown' }]]);
});

it('says how many of the files that others have to sign the ledger accepts before they expire', async () => {
  const few = { ...limits, operationsMax: 2, offlineTransactionsMax: 1, windowMs: 600_000 };
  overrides = {
    chain_getStatus: () => ({ result: { chainId: 'test', limits: few, finalityDepth: 0, now: time } }),
  };
  const file = join(home, 'bonuses.csv');
  writeFileSync(file, `to,amount,token,name\n${address},1,QRT,bonus-1\n${address},1,QRT,bonus-2`);
  const paying = ['wallet', 'send', 'alice', '--file', file, '--offline', join(home, 'bonuses.json')];
  const notesOf = async (...options: string[]) =>
    (await runCli([...paying, '--rpc', node.url, ...options], { env })).stderr.match(/^note: .*/gm);
  expect(await notesOf()).toEqual([expect.stringContaining('accepts only 1 of these 2 files before they expire')]);
  expect(await notesOf('--valid-for', '9m')).toBeNull();
});

describe('an account that cannot spend the money', () => {
  const [bob, carol, dora] = [addressOf('bob'), addressOf('carol'), addressOf('dora')];
  /** Bob is suspended, the member of Carol has no roles, and no member has registered Dora. */
  const accountOf = ({ address: of }: Record<string, unknown>): StubAnswer => ({
    result:
      of === address
        ? { member: 'org0', roles: ['submit'], balances: [{ token: 'QRT', amount: '999999' }], next: null }
        : { member: of === dora ? null : 'org1', roles: [], suspended: of === bob },
  });
  beforeEach(() => {
    overrides = { account_get: accountOf, tx_wait: ({ id }) => receiptOf(id) };
  });

  it('is not paid without --anyway, unless no member has registered it yet', async () => {
    const offline = ['--offline', join(home, 'stuck.json')];
    for (const options of [[], offline]) {
      const { code, stderr } = await pay('--to', bob, ...options);
      expect([code, stderr]).toEqual([
        1,
        expect.stringMatching(/^error: PAYEE_INACTIVE: qr1.+ suspended; .+--anyway$/m),
      ]);
      expect(stderr).toContain(bob);
      expect((await pay('--to', bob, '--anyway', ...options)).code).toBe(0);
    }
    expect((await pay('--to', carol)).stderr).toMatch(/ of org1 could not .+ role submit; /);
    expect((await pay('--to', dora)).code).toBe(0);
    const mint = ['token', 'mint', 'QRT', '--to', bob, '--amount', '1', '--wallet', 'alice', '--rpc', node.url];
    expect((await runCli(mint, { env })).stderr).toMatch(/^error: PAYEE_INACTIVE: /m);
    expect((await runCli([...mint, '--anyway'], { env })).code).toBe(0);
  });

  it('does not turn a payment that was made under its name into an error', async () => {
    expect((await pay('--to', bob, '--once', 'rent', '--anyway')).code).toBe(0);
    const { tx } = node.calls.findLast(each => each.method === 'tx_submit')!.params;
    const [first] = payloadsOf(put, decodeTrusted(transaction, fromBase64(String(tx))!).body.operations);
    overrides = {
      ...overrides,
      kv_get: () => ({ result: { value: toBase64(first!.value) } }),
      kv_getHistory: () => ({ result: { items: [], next: null, oldestHeight: 1 } }),
    };
    expect((await pay('--to', bob, '--once', 'rent', '--json')).json()).toMatchObject({ succeeded: true });
    expect((await pay('--to', bob)).stderr).toMatch(/^error: PAYEE_INACTIVE: /m);
  });

  it('is reported with its lines in a file, and looked up once', async () => {
    const file = join(home, 'old-addresses.csv');
    const lines = [bob, dora, carol, bob].map((to, i) => `${to},1,QRT,salary-${i}`);
    writeFileSync(file, `to,amount,token,name\n${lines.join('\n')}`);
    const before = node.calls.length;
    for (const options of [['--dry-run'], []]) {
      const paid = await runCli(['wallet', 'send', 'alice', '--file', file, '--rpc', node.url, ...options], { env });
      expect(paid.stderr.match(/^line \d: PAYEE_INACTIVE/gm)).toEqual([2, 4, 5].map(i => `line ${i}: PAYEE_INACTIVE`));
      expect(paid.stderr).toMatch(/^error: PAYMENTS_WRONG: nothing was paid: 3 errors /m);
    }
    const asked = node.calls.slice(before).filter(each => each.method === 'account_get');
    // Each run asks about the three payees, and about the sender.
    expect(asked).toHaveLength(2 * 4);
    const dryRun = ['wallet', 'send', 'alice', '--file', file, '--rpc', node.url, '--dry-run'];
    expect((await runCli([...dryRun, '--anyway'], { env })).code).toBe(0);
  });
});

it('refuses a name for --once that is too long for a key', async () => {
  const { code, stderr } = await pay('--once', 'x'.repeat(150));
  expect([code, stderr]).toEqual([2, expect.stringMatching(/^error: BAD_VALUE: "x+" is not a valid name .+ 200 /)]);
});

it('refuses a --valid-for that is longer than the network allows', async () => {
  const { code, stderr } = await pay('--offline', '--valid-for', '31d');
  expect(code).toBe(2);
  expect(stderr).toMatch(/^error: USAGE: --valid-for .+ at most 43200m$/m);
});

it('offers a deal for as long as asked, also if no transaction can be valid for that long', async () => {
  overrides = { account_get: () => ({ result: { member: 'org0', roles: ['submit'], suspended: false } }) };
  const file = join(home, 'offer.json');
  const terms = ['--give', '1 QRT', '--for', '2 QRT', '--open-for', '40d', '--wallet', 'alice', '--offline', file];
  await runCli(['deal', 'offer', addressOf('bob'), ...terms, '--rpc', node.url], { env });
  const shown = await runCli(['tx', 'show', file, '--json'], { env });
  const [offer] = shown.json<{ operations: readonly { readonly until: number }[] }>().operations;
  expect(offer!.until - Date.parse(time)).toBeGreaterThanOrEqual(40 * 24 * 60 * 60 * 1000);
});

it('--offline overwrites an earlier transaction file, but never a wallet', async () => {
  const file = join(home, 'again.json');
  for (let time = 0; time < 2; time++) expect((await pay('--offline', file)).code).toBe(0);
  const wallet = join(home, 'wallets', 'alice.json');
  const before = readFileSync(wallet, 'utf8');
  expect(await pay('--offline', wallet)).toMatchObject({
    code: 1,
    stderr: expect.stringMatching(/^error: WALLET_EXISTS: /),
  });
  expect(readFileSync(wallet, 'utf8')).toBe(before);
});

it.each([
  [['kv', 'put', 'price', '2', '--if-revision', '1'], 'CONDITION_FAILED', '4', 'the key is at revision 4, not 1'],
  [['kv', 'put', 'price', '2', '--if-absent'], 'CONDITION_FAILED', '4', 'the key exists, at revision 4'],
  [['kv', 'put', 'price', '2', '--if-revision', '1'], 'CONDITION_FAILED', '', 'there is no such key'],
  [['members', 'add-prefix', 'org0', '9521'], 'PREFIX_OVERLAP', '9521', 'org0 has this prefix already'],
])('explains why %j was refused with %s %s', async (command, code, concerns, reason) => {
  overrides = {
    tx_wait: ({ id }) => receiptOf(id, { succeeded: false, code, concerns }),
    member_listPrefixes: () => ({ result: { items: ['9521'], next: null } }),
  };
  const { stderr } = await runCli([...command, '--wallet', 'alice', '--rpc', node.url], { env });
  expect(stderr).toContain(`\nerror: ${code}: ${reason}, so the ledger refused `);
});

it('tells an unregistered account which command registers it', async () => {
  overrides = {
    tx_submit: () => failure('UNKNOWN_SENDER', -32007),
    account_get: () => ({ result: { member: 'org0', roles: ['submit', 'manage'], suspended: false } }),
  };
  expect((await pay()).stderr).toMatch(
    /^error: UNKNOWN_SENDER: no member .+ quorate members add-account org0 --key ed25519:\w{64} --roles submit --wallet alice$/m,
  );
});

it('does not suggest to register the account of somebody else for the own member', async () => {
  const elsewhere = { ...env, QUORATE_HOME: temporaryDirectory() };
  await runCli(['wallet', 'create', 'newcomer'], { env: elsewhere });
  const file = join(home, 'join.json');
  const signing = ['kv', 'put', 'price', '2', '--wallet', 'newcomer', '--offline', file, '--rpc', node.url];
  expect((await runCli(signing, { env: elsewhere })).code).toBe(0);
  overrides = {
    tx_submit: () => failure('UNKNOWN_SENDER', -32007),
    account_get: () => ({ result: { member: 'org0', roles: ['submit', 'manage'], suspended: false } }),
  };
  const { stderr } = await runCli(['tx', 'submit', file, '--rpc', node.url], { env });
  expect(stderr).toContain('quorate members add-account MEMBER --key ed25519:');
});

it('names the account that the key of an unregistered one signs for, and how to use it', async () => {
  const { publicKey } = (await runCli(['wallet', 'show', 'alice', '--json'], { env })).json<{ publicKey: string }>();
  const rotated = { address: addressOf('bob'), member: 'org1', keys: [publicKey] };
  const other = { address: addressOf('carol'), member: 'org1', keys: ['ed25519:00'] };
  const accounts = (items: readonly object[], next: string | null = null) => ({
    tx_submit: () => failure('UNKNOWN_SENDER', -32007),
    account_get: () => ({ result: { member: null, balances: [], next: null } }),
    member_list: () => ({ result: { items: [{ id: 'org1' }], next: null } }),
    member_listAccounts: () => ({ result: { items, next } }),
  });
  const importing = (address: string) => `quorate wallet import NAME --address ${address} makes a wallet`;
  const balance = () => runCli(['wallet', 'balance', 'alice', '--rpc', node.url], { env });
  overrides = accounts([other, rotated]);
  expect((await pay()).stderr).toContain(
    `; its key signs for ${rotated.address} of org1: ${importing(rotated.address)}`,
  );
  expect((await balance()).stderr).toContain(importing(rotated.address));
  overrides = accounts([other], 'more');
  expect((await pay()).stderr).toContain(`; if its key replaced that of another account, ${importing('ADDRESS')}`);
  overrides = accounts([other]);
  expect((await pay()).stderr).toContain('; to register it: quorate members add-account ');
  expect((await balance()).stderr).toBe('');
});

it('does not present the refusal of one node as the outcome of a file that may have been sent before', async () => {
  const file = join(home, 'sent.json');
  expect((await pay('--offline', file)).code).toBe(0);
  overrides = { tx_submit: () => failure('UNKNOWN_SENDER', -32007) };
  const { stderr } = await runCli(['tx', 'submit', file, '--rpc', node.url], { env });
  expect(stderr).toMatch(/^error: UNKNOWN_SENDER: .+; if it was sent before, quorate tx wait \w{64} .+ up to /m);
  expect((await pay()).stderr).not.toContain('sent before');
});

it('accepts an address in capitals and broken into lines', async () => {
  const file = join(home, 'mail.json');
  const broken = ` ${address.slice(0, 30).toUpperCase()}\r\n${address.slice(30).toUpperCase()}\u200b`;
  expect((await pay('--to', broken, '--offline', file)).stderr).toBe('');
  expect((await runCli(['tx', 'show', file, '--json'], { env })).json()).toMatchObject({
    operations: [{ to: address }],
  });
  expect((await pay('--to', broken.replace('Q', 'P'))).code).not.toBe(0);
});

it('shows the balance if it is too low', async () => {
  const refused = { succeeded: false, code: 'INSUFFICIENT_BALANCE', concerns: '99998650' };
  overrides = { tx_wait: ({ id }) => receiptOf(id, refused) };
  const { error } = JSON.parse((await pay('--json')).stdout);
  expect(error.data.transaction).toBe(error.data.receipt.transaction);
  expect((await pay()).stderr).toMatch(
    /^error: INSUFFICIENT_BALANCE: the account has 999986\.50 QRT, so .+ tokens\.transfer in /m,
  );
});

it.each([
  [
    'the balance',
    { operation: 1, code: 'INSUFFICIENT_BALANCE', concerns: '300' },
    'the account has 3.00 QRT, so the ledger refused deals.setAside',
  ],
  [
    'the time at which it expired',
    { operation: 0, code: 'DEAL_OVER', concerns: '1797855450808' },
    'the ledger refused deals.open (2026-12-21T12:17:30.808Z)',
  ],
])('shows %s in readable form if an offer is refused', async (_what, refused, expected) => {
  overrides = {
    tx_wait: ({ id }) => receiptOf(id, { succeeded: false, ...refused }),
    account_get: () => ({ result: { member: 'org0', roles: ['submit'] } }),
  };
  const offer = ['deal', 'offer', addressOf('bob'), '--give', '12.5 QRT', '--for', '1 EUR', '--wallet', 'alice'];
  expect((await runCli([...offer, '--rpc', node.url], { env })).stderr).toContain(`${expected} in `);
});

it.each([
  ['a suspended account', 'NOT_AUTHORISED', { suspended: true }, /is suspended; .+ quorate members update-account qr1/],
  [
    'an account without the role',
    'NOT_AUTHORISED',
    { suspended: false },
    /lacks the role submit, or its member org0 does; /,
  ],
  [
    'an account with several keys',
    'WRONG_KEYS',
    { threshold: 2 },
    /2 of its 2 keys.+; quorate members accounts org0 .+ tx sign/,
  ],
  ['an account with new keys', 'WRONG_KEYS', {}, /other keys .+; .+ quorate wallet import NAME --address qr1/],
])('explains why %s cannot send', async (_what, code, account, cause) => {
  overrides = {
    tx_submit: () => failure(code, -32007),
    account_get: () => ({ result: { member: 'org0', roles: [], threshold: 1, keys: ['', ''], ...account } }),
  };
  const { stderr } = await pay('--anyway');
  expect(stderr).toContain(`\nerror: ${code}: `);
  expect(stderr).toMatch(cause);
});

it('with --genesis pays what was typed, on that ledger, whatever a dishonest node says', async () => {
  const network = join(home, 'network');
  const size = ['--validators', '1', '--base-port', '0'];
  (await runCli(['network', 'create', ...size, '--chain-id', 'test', '--out', network, '--json'], { env })).json();
  const genesis = ['--genesis', join(network, 'genesis.json')];
  const status = (defaults.chain_getStatus!({}) as { result: object }).result;
  overrides = {
    chain_getStatus: () => ({ result: { ...status, genesisId: genesisId(readGenesis(genesis[1]!)) } }),
    tx_wait: ({ id }) => receiptOf(id),
    token_get: ({ token }) => ({ result: { token, decimals: 8 } }),
  };
  expect((await pay(...genesis)).code).toBe(0);
  const { tx } = node.calls.findLast(each => each.method === 'tx_submit')!.params;
  const [paid] = payloadsOf(transfer, decodeTrusted(transaction, fromBase64(String(tx))!).body.operations);
  expect(paid!.amount).toBe(1250n);
  overrides = { chain_getStatus: () => ({ result: { ...status, chainId: 'other' } }) };
  expect((await pay(...genesis)).stderr).toMatch(/^error: WRONG_CHAIN: the transaction is for the ledger test, /);
});

it('says that a transaction has too many signatures', async () => {
  const file = join(home, 'signed-twice.json');
  await runCli(['wallet', 'create', 'second'], { env });
  await pay('--offline', file);
  await runCli(['tx', 'sign', file, '--wallet', 'second', '--out', file], { env });
  overrides = {
    tx_submit: () => failure('WRONG_KEYS', -32007),
    account_get: () => ({ result: { member: 'org0', threshold: 1, keys: [''] } }),
  };
  const { stderr } = await runCli(['tx', 'submit', file, '--rpc', node.url]);
  expect(stderr).toMatch(/error: WRONG_KEYS: \S+ needs a single signature, and the transaction has 2; /);
});
