import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { runCli } from '../../../../unit/cli/run.ts';
import { failure, type StubServer, startStubServer } from '../../../../unit/client/stub-server.ts';
import { genesisJson, key } from '../../../../unit/ledger/fixtures.ts';
import { addressOf } from '../../../../unit/node/rpc/ledger.ts';

const home = temporaryDirectory();
const genesis = join(home, 'genesis.json');
const env = { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'for tests' };
const run = (...args: string[]) => runCli([...args, '--json'], { env });

/** Public keys by the names used in the tests below. */
const keys: Record<string, string> = { theirs: publicKeyText(key(1)), mistyped: `ed25519:${'ff'.repeat(32)}` };

beforeAll(async () => {
  writeFileSync(genesis, JSON.stringify(genesisJson()));
  for (const name of ['mine', 'spare'])
    keys[name] = (await run('wallet', 'create', name)).json<{ publicKey: string }>().publicKey;
  writeFileSync(join(home, 'wallets', 'damaged.json'), '{}');
});

it.each([
  ['a key of a local wallet', 0, ['spare'], []],
  ['a key that no local wallet has', 2, ['mistyped'], []],
  ['one of two keys that both have to sign', 2, ['mine', 'mistyped'], ['--threshold', '2']],
  ['enough keys, and one of somebody else', 0, ['mine', 'spare', 'theirs'], ['--threshold', '2']],
  ['a key of somebody else, with --held-by-others', 0, ['theirs'], ['--held-by-others']],
])('rotate-keys to %s exits with %i', async (_, expected, names, options) => {
  const given = ['--key', ...names.map(each => keys[each]!), ...options];
  const { code, stderr } = await run(
    ...['members', 'rotate-keys', ...given, '--wallet', 'mine', '--offline', '--genesis', genesis],
  );
  expect(code, stderr).toBe(expected);
  if (expected !== 0) expect(stderr).toMatch(/ed25519:f{64}.+--held-by-others/);
});

it('add-account --each registers an account for each key', async () => {
  const given = ['--key', keys.mine!, keys.spare!, '--roles', 'submit', '--wallet', 'mine'];
  const kindsOf = async (...options: string[]) =>
    (await run('members', 'add-account', 'org1', ...given, ...options, '--offline', '--genesis', genesis)).json<{
      operations: string[];
    }>().operations;
  expect(await kindsOf()).toEqual(['members.addAccount']);
  expect(await kindsOf('--each')).toEqual(['members.addAccount', 'members.addAccount']);
});

it('names decomposed accents as the reason to refuse a name', async () => {
  const given = [
    '--name',
    'Cre\u0300merie',
    '--roles',
    'submit',
    '--wallet',
    'mine',
    '--offline',
    '--genesis',
    genesis,
  ];
  const { code, stderr } = await run('members', 'add', 'dairy', ...given);
  expect([code, stderr]).toEqual([2, expect.stringMatching(/decomposed accents.+: Cr\u00e8merie\n/)]);
});

describe('a member with a validator', () => {
  const [manager, clerk] = [addressOf('manager'), addressOf('clerk')];
  const all = ['submit', 'validate', 'manage'];
  /** Roles of the accounts of org1, by address. */
  let accounts: Record<string, readonly string[]> = {};
  let validators = ['org0', 'org1'];
  let node: StubServer;
  const answers: Record<string, (params: Record<string, unknown>) => object> = {
    chain_getStatus: () => ({ limits: { offlineWindowMs: 86_400_000 } }),
    account_get: ({ address }) => ({
      member: 'org1',
      roles: accounts[String(address)],
      balances: address === clerk ? [{ token: 'STK', decimals: 2, amount: '50', staked: '1200' }] : [],
    }),
    member_listAccounts: () => ({
      items: Object.entries(accounts).map(([address, roles]) => ({ address, roles })),
      next: null,
    }),
    validator_list: () => ({ items: validators.map(member => ({ member })), next: null }),
  };
  beforeAll(async () => {
    node = await startStubServer((method, params) => {
      const answer = answers[method]?.(params);
      return answer ? { result: answer } : failure('NOT_FOUND', -32004);
    });
  });
  afterAll(() => node.close());
  beforeEach(() => {
    accounts = { [manager]: all, [clerk]: ['submit', 'validate'] };
    validators = ['org0', 'org1'];
  });
  const change = (...args: string[]) =>
    run('members', ...args, '--wallet', 'mine', '--offline', '--rpc', node.url).then(({ code, stderr }) => {
      if (code !== 0) expect(stderr).toMatch(/^error: LAST_MANAGER: .+ of org1, .+\n$/);
      return code;
    });

  it.each([
    ['taking its role', ['update-account', manager, '--roles', 'submit,validate']],
    ['suspending it', ['update-account', manager, '--roles', all.join(), '--suspended']],
    ['moving it to another member', ['move-account', manager, 'org0', '--roles', all.join()]],
  ])('does not lose its last manager by %s without --anyway', async (_what, args) => {
    expect(await change(...args)).toBe(1);
    expect(await change(...args, '--anyway')).toBe(0);
    accounts[clerk] = all;
    expect(await change(...args)).toBe(0);
    accounts[clerk] = ['submit'];
    validators = ['org0'];
    expect(await change(...args)).toBe(0);
  });

  it('can change other accounts, and a manager that stays one', async () => {
    expect(await change('update-account', clerk, '--roles', 'none', '--suspended')).toBe(0);
    expect(await change('update-account', manager, '--roles', 'submit,manage')).toBe(0);
  });

  it('is told which tokens it can no longer move without its roles', async () => {
    const update = async (roles: string) => {
      const args = ['update', 'org1', '--name', 'Org', '--roles', roles, '--wallet', 'mine', '--offline'];
      return (await runCli(['members', ...args, '--rpc', node.url], { env })).stderr;
    };
    expect(await update('none')).toMatch(new RegExp(`^note: ${clerk} has 0.50 STK, 12.00 STK staked, and .+\n$`));
    expect(await update('submit')).toBe('');
  });
});
