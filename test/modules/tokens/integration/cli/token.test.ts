import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { RPC_URL_DEFAULT } from '../../../../../cli/context.ts';
import { parseKey } from '../../../../../cli/input/parse.ts';
import { createNetwork } from '../../../../../cli/network/create.ts';
import { stopNode } from '../../../../../cli/network/process.ts';
import { networkUp } from '../../../../../cli/network/up.ts';
import { ROLES } from '../../../../../ledger/module/operation.ts';
import { countRequests } from '../../../../integration/cli/requests.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { runCli } from '../../../../unit/cli/run.ts';

/** A network that begins without tokens. The tests build on one another. */
const home = temporaryDirectory();
const addresses: Record<string, string> = {};
let node: string;
let url = RPC_URL_DEFAULT;

const run = (...args: string[]) =>
  runCli(args, { env: { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'correct horse', QUORATE_RPC: url } });

beforeAll(async () => {
  const members = [];
  for (const id of ['north', 'south']) {
    const wallet = (await run('wallet', 'create', id, '--json')).json<{ address: string; publicKey: string }>();
    addresses[id] = wallet.address;
    const roles = id === 'north' ? ROLES : (['submit'] as const);
    members.push({ id, name: id, roles, gs1Prefixes: [], accounts: [{ keys: [parseKey(wallet.publicKey)], roles }] });
  }
  // The genesis is an hour older than the start: transactions sent before the first block must be valid nevertheless.
  const plan = { chainId: 'tokens', genesisTime: Date.now() - 3_600_000, engine: 'pbft', members, tokens: [] };
  const created = await createNetwork(join(home, 'net'), plan, { validators: 1, basePort: 0 });
  node = created.nodes[0]!.home;
  url = (await networkUp(created.directory))[0]!.rpcUrl;
});
afterAll(() => stopNode(node));

/** Returns the events of a successful command, or the error line of a failed one. */
async function outcome(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run('token', ...args);
  if (code === 0) return stdout.split('\n').slice(2).join('\n').trim();
  return stderr.trim().split('\n').at(-1)!;
}

it('explains how to create the first token', async () => {
  expect((await run('token', 'list')).stdout).toContain('quorate token create');
  expect((await run('token', 'list', '--json')).json()).toEqual({ tokens: [] });
  expect(await outcome('show', 'EUR')).toMatch(/^error: NOT_FOUND: no token "EUR"/);
  expect(await outcome('mint', 'EUR', '--to', 'south', '--amount', '1', '--wallet', 'north')).toMatch(
    /^error: UNKNOWN_TOKEN: .+; see quorate token list/,
  );
});

it('creates a token; its admin is the signer unless --admin names others', async () => {
  const euro = ['EUR', '--name', 'Euro', '--decimals', '2'];
  expect(await outcome('create', ...euro, '--wallet', 'north')).toBe('tokens.created token=EUR name=Euro decimals=2');
  expect(await outcome('create', ...euro, '--wallet', 'north')).toMatch(/^error: TOKEN_EXISTS: .+; choose another/);
  const admins = ['--admin', 'south', addresses.north!, 'north'];
  await outcome('create', 'PT', '--name', 'Points', '--decimals', '0', ...admins, '--wallet', 'north');
  const shown = async (symbol: string) => (await run('token', 'show', symbol, '--json')).json<{ admins: string[] }>();
  expect(await shown('EUR')).toMatchObject({ name: 'Euro', decimals: 2, supply: '0', admins: [addresses.north] });
  expect((await shown('PT')).admins).toEqual([addresses.north, addresses.south].sort());
});

it('mints, pays and burns in the decimals of the token', async () => {
  const mint = ['mint', 'EUR', '--to', 'south', '--amount'];
  expect(await outcome(...mint, '100.5', '--wallet', 'north')).toBe(
    `tokens.minted token=EUR to=${addresses.south} amount=100.50 EUR`,
  );
  expect(await outcome(...mint, '0.001', '--wallet', 'north')).toMatch(/^error: AMOUNT_TOO_PRECISE: /);
  expect(await outcome(...mint, '1', '--wallet', 'south')).toMatch(
    /^error: NOT_AUTHORISED: .+; .+ quorate token show$/,
  );
  const payment = ['--to', 'north', '--amount', '0.5', '--token', 'EUR', '--once', 'rent'];
  expect(await run('wallet', 'send', 'south', ...payment)).toMatchObject({ code: 0 });
  expect(await outcome('burn', 'EUR', '--amount', '40', '--wallet', 'south')).toMatch(/ amount=40.00 EUR$/);
  const { stdout } = await run('token', 'list');
  expect(stdout).toBe('token  name    supply\nEUR    Euro    60.50\nPT     Points  0\n');
  expect((await run('token', 'show', 'EUR')).stdout).toMatch(/^token +EUR\nname +Euro\ndecimals +2\nsupply +60\.50\n/);
});

it('lists what an account sent and received, the newest first', async () => {
  const { stdout } = await run('wallet', 'history', 'south');
  const lines = stdout
    .trim()
    .split('\n')
    .map(line => line.split(/ {2,}/).slice(1, 3));
  expect(lines).toEqual([
    ['amount', 'what'],
    ['-40.00 EUR', 'burnt'],
    ['-0.50 EUR', `to ${addresses.north} for rent`],
    [`refused: NOT_AUTHORISED: tokens.mint token=EUR to=${addresses.south} amount=1.00 EUR`, expect.anything()],
    ['+100.50 EUR', 'issued'],
  ]);
  const latest = (await run('wallet', 'history', 'north', '--limit', '1', '--json')).json();
  const key = `${addresses.south}/once/rent`;
  const events = [{ kind: 'kv.changed', attributes: { key } }, { kind: 'tokens.transferred' }];
  const items = [{ sender: addresses.south, events }];
  expect(latest).toMatchObject({ items, next: expect.any(String) });
  const cut = await run('wallet', 'history', 'south', '--limit', '1');
  expect(cut.stderr).toBe('note: there may be more than these 1: see --limit\n');
  expect((await run('wallet', 'history', 'south')).stderr).toBe('');
  expect((await run('wallet', 'history', 'north')).stdout).toContain(`+0.50 EUR  from ${addresses.south} for rent  `);
  await run('wallet', 'send', 'north', '--to', 'north', '--amount', '0.1', '--token', 'EUR');
  expect((await run('wallet', 'history', 'north')).stdout).toMatch(/Z {2,}0\.10 EUR to itself {2}/);
});

it('a statement has opening balance, movements and closing balance', async () => {
  const csv = async (...options: string[]) =>
    (await run('wallet', 'statement', 'south', '--csv', ...options)).stdout
      .trim()
      .split('\n')
      .slice(1)
      .map(line => line.split(','));
  const lines = await csv();
  const { north } = addresses;
  expect(lines.map(each => each.slice(1, 7))).toEqual([
    ['', 'EUR', '0.00', 'opening balance', '', ''],
    ['100.50', 'EUR', '100.50', 'issued', '', ''],
    ['-0.50', 'EUR', '100.00', 'payment', north, 'rent'],
    ['-40.00', 'EUR', '60.00', 'burnt', '', ''],
    ['', 'EUR', '60.00', 'closing balance', '', ''],
  ]);
  // Two adjacent statements together have every movement exactly once.
  const paidAt = lines[2]![0]!;
  const [before, after] = [await csv('--until', paidAt), await csv('--since', paidAt)];
  expect([...before.slice(0, -1), ...after.slice(1)].map(each => each.slice(1))).toEqual(
    lines.map(each => each.slice(1)),
  );
  expect([before.at(-1), after[0]]).toEqual([
    [paidAt, '', 'EUR', '100.50', 'closing balance', '', '', ''],
    [paidAt, '', 'EUR', '100.50', 'opening balance', '', '', ''],
  ]);
  const other = (await run('wallet', 'statement', 'south', '--token', 'PT', '--json')).json();
  expect(other).toMatchObject({
    address: addresses.south,
    complete: true,
    movements: [],
    tokens: [{ token: 'PT', decimals: 0, opening: '0', closing: '0' }],
  });
  expect((await run('wallet', 'statement', 'south', '--token', 'XYZ')).stderr).toMatch(/^error: NOT_FOUND: /);
  expect((await run('wallet', 'statement', 'south', '--since', '2026-03-01', '--until', '2026-03-01')).code).toBe(2);
});

it('freezes and unfreezes an account, by its address or the name of its wallet', async () => {
  const payment = ['wallet', 'send', 'south', '--to', 'north', '--amount', '1', '--token', 'EUR'];
  expect(await outcome('freeze', 'EUR', 'south', '--wallet', 'north')).toContain(`account=${addresses.south}`);
  expect((await run(...payment)).stderr).toMatch(/^error: ACCOUNT_FROZEN: /m);
  expect(await outcome('unfreeze', 'EUR', addresses.south!, '--wallet', 'north')).toMatch(/^tokens\.unfrozen /);
});

it('forces a transfer of a token that was created with this right, and shows it to both accounts', async () => {
  const creating = ['--name', 'Bond', '--decimals', '0', '--wallet', 'north'];
  await outcome('create', 'BOND', ...creating, '--forced-transfers');
  const shown = await run('token', 'show', 'BOND');
  expect(shown.stdout).toMatch(new RegExp(`^creator +${addresses.north}\nterms +forced transfers$`, 'm'));
  await outcome('mint', 'BOND', '--to', 'south', '--amount', '10', '--wallet', 'north');
  const forcing = (symbol: string, wallet: string, reason = 'Order 7/26') =>
    outcome(
      ...['force-transfer', symbol, '--from', 'south', '--to', 'north', '--amount', '4'],
      ...['--reason', reason, '--wallet', wallet],
    );
  expect(await forcing('BOND', 'south')).toMatch(/^error: NOT_AUTHORISED: .+ quorate token show$/);
  expect(await forcing('EUR', 'north')).toMatch(/^error: NO_FORCED_TRANSFERS: /);
  expect(await forcing('BOND', 'north', ' ')).toMatch(/use 1 to 200 bytes/);
  expect(await forcing('BOND', 'north')).toMatch(/^tokens\.transferForced .+ amount=4 BOND reason=Order 7\/26$/);
  const latest = async (wallet: string) => (await run('wallet', 'history', wallet, '--limit', '1')).stdout;
  expect(await latest('south')).toContain(`-4 BOND  by forced transfer to ${addresses.north}: Order 7/26`);
  expect(await latest('north')).toContain(`+4 BOND  by forced transfer from ${addresses.south}: Order 7/26`);
});

it('creates a token for accounts of certain members', async () => {
  const creating = ['--name', 'Share', '--decimals', '0', '--wallet', 'north'];
  await outcome('create', 'SHARE', ...creating, '--listed-members-only', '--forced-transfers');
  const minting = () => outcome('mint', 'SHARE', '--to', 'south', '--amount', '1', '--wallet', 'north');
  expect(await minting()).toMatch(/^error: MAY_NOT_HOLD: .+ quorate token set-members$/);
  expect(await outcome('set-members', 'SHARE', 'south', '--wallet', 'north')).toBe(
    'tokens.memberListed token=SHARE member=south',
  );
  expect(await minting()).toMatch(/^tokens\.minted /);
  expect((await run('token', 'show', 'SHARE')).stdout).toMatch(
    /^terms +forced transfers, listed members only\nmembers +south$/m,
  );
});

it('explains many refused payments without a round trip after the other for each', async () => {
  await outcome('freeze', 'EUR', 'south', '--wallet', 'north');
  const file = join(home, 'fees.csv');
  const lines = Array.from({ length: 20 }, (_, i) => `${addresses.north},0.01,EUR,fee-${i}`);
  writeFileSync(file, `to,amount,token,name\n${lines.join('\n')}`);
  const units = await countRequests('token_get', async () => {
    expect((await run('wallet', 'send', 'south', '--file', file)).stderr).toContain('20 of 20 payments were refused');
  });
  expect.soft(units.total, 'to read the file, and to explain').toBe(2);
  const transactions = await countRequests('tx_get', async () => {
    const { stdout } = await run('wallet', 'history', 'south');
    expect(new Set(stdout.match(/refused: ACCOUNT_FROZEN: .+0\.01 EUR.* for fee-\d+/g)).size).toBe(20);
  });
  expect(transactions).toEqual({ total: 20, openMax: 8 });
});
