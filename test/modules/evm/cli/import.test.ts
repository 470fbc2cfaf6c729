import { readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { concat, encodeDeployData, keccak256, pad } from 'viem';
import { describe, expect, it } from 'vitest';
import { genesisBlock } from '../../../../ledger/genesis/block.ts';
import { LAST_NONCE_REFUSED } from '../../../../ledger/rules-version.ts';
import { accounts } from '../../../../ledger/system/members/account.ts';
import { evmAddressOf } from '../../../../ledger/system/members/alias.ts';
import { balanceOf, tokens } from '../../../../ledger/system/tokens/token.ts';
import { parametersOf } from '../../../../ledger/system/validators/parameters.ts';
import {
  hexOf,
  keylessAccountOf,
  LEDGER_ADDRESS,
  tokenAddressOf,
  ZERO_ADDRESS,
} from '../../../../modules/evm/rules/addresses.ts';
import { wordOf } from '../../../../modules/evm/rules/native/abi.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import {
  codes,
  evmAccounts,
  senders,
  slots,
  tokenAddresses,
  tokensByAddress,
} from '../../../../modules/evm/rules/state.ts';
import { loadGenesis } from '../../../../node/home/home.ts';
import { loadImportedState } from '../../../../node/home/imported-state.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { alice, genesisJson } from '../../../unit/ledger/fixtures.ts';
import { artifactOf } from '../contracts.ts';
import { allowing, createEvmLedger } from '../rules/harness.ts';

const OWNER: Hex = '0x70997970c51812dc3a010c7d01b50e0d17dc79c8';
const CONTRACT: Hex = '0x00000000000000000000000000000000000abcde';
const PRECOMPILE: Hex = '0x0000000000000000000000000000000000000001';
const OTHER: Hex = `0x${'12'.repeat(20)}`;
const ROOT = '0x334cc52155d19d368d2eb092017659f8c808473307bc241538703d33f77b8f5f';

const sample = (name: string): string => readFileSync(join(import.meta.dirname, `../dumps/${name}.dump`), 'utf8');
const LINES = sample('geth-lines');
const alloc = (entries: object, config = {}): string => JSON.stringify({ config, alloc: entries });

/** A directory with a genesis, into which `run` imports. */
function site(json: object = genesisJson()) {
  const directory = temporaryDirectory();
  const path = join(directory, 'genesis.json');
  writeFileSync(path, JSON.stringify(json));
  const file = (name: string, content: string | Buffer): string => {
    writeFileSync(join(directory, name), content);
    return join(directory, name);
  };
  const run = (dump: string | Buffer, ...options: string[]) =>
    runCli(['evm', 'import', file('dump', dump), '--genesis', path, '--member', 'org0', '--json', ...options]);
  return {
    file,
    run,
    written: () =>
      readdirSync(directory).flatMap(name => (name.startsWith('genesis') ? readFileSync(join(directory, name)) : [])),
    async imported(dump: string | Buffer, ...options: string[]) {
      const result = await run(dump, ...options);
      const summary = result.json();
      const genesis = loadGenesis(path);
      const { tree } = genesisBlock(genesis, loadImportedState(directory, genesis)).state;
      return { summary, tree, stderr: result.stderr };
    },
  };
}

it('takes over nonces, code, slots and ether, and allows senders as evm.allow does', async () => {
  const { tree, summary } = await site().imported(LINES);
  expect(summary).toMatchObject({
    stateRoot: ROOT,
    isRootCompared: true,
    accounts: 3,
    contracts: 1,
    slots: 2,
    senders: 1,
  });
  expect(evmAccounts.get(tree, OWNER)).toEqual({ nonce: 17n, balance: 0n, codeHash: null });
  expect(hexOf(codes.get(tree, evmAccounts.get(tree, CONTRACT)!.codeHash!)!)).toBe('0x60015460005260206000f3');
  const values = [1n, 2n, 2n ** 256n - 1n].map(slot => slots.get(tree, CONTRACT, wordOf(slot)));
  expect(values).toEqual([42n, null, (0xffn << 248n) + 1n]);
  const balances = [OWNER, CONTRACT, PRECOMPILE].map(address => balanceOf(tree, 'ETH', keylessAccountOf(address)));
  expect(balances).toEqual([10n ** 21n + 1n, 5n, 1n]);
  expect(tokens.get(tree, 'ETH')).toMatchObject({ decimals: 18, supply: 10n ** 21n + 7n, admins: [] });
  expect(parametersOf(tree)).toMatchObject({ ether: 'ETH', codeBytesMax: 24_576 });
  expect([CONTRACT, PRECOMPILE].map(address => senders.get(tree, address))).toEqual([null, null]);

  const ledger = createEvmLedger();
  ledger.send(alice, allowing(OWNER));
  const written = [...ledger.keys].filter(key => key.includes(OWNER) || key.includes(keylessAccountOf(OWNER)));
  expect(written).toHaveLength(3);
  for (const key of written) expect(tree.get(key), key).toEqual(ledger.state.tree.get(key));
});

it('writes the same files from each form of a state', async () => {
  const [head, ...rest] = LINES.trim().split('\n');
  const entries = JSON.parse(sample('genesis')).alloc;
  const besu = Object.entries<object>(entries).map(([name, each]) => [
    name,
    { comment: 'a note', privateKey: '01', ...each },
  ]);
  const [first, ...others] = Object.entries(JSON.parse(sample('geth-object')).accounts);
  const pages = [
    { root: ROOT, accounts: Object.fromEntries([first!]), next: 'AQ==' },
    { root: ROOT, accounts: Object.fromEntries(others) },
  ];
  const forms = [
    ...['genesis', 'geth-lines', 'geth-object', 'debug-dump-block', 'anvil'].map(sample),
    JSON.stringify(entries),
    JSON.stringify({ genesis: { alloc: Object.fromEntries(besu) }, blockchain: { nodes: { count: 4 } } }),
    sample('genesis').replace('"1000000000000000000001"', '1000000000000000000001'),
    sample('genesis').replace(/"(balance|nonce|code|storage)"/g, name => name.toUpperCase()),
    `false ${sample('geth-object')}`,
    pages.map(page => JSON.stringify(page)).join('\n'),
    [head, ...rest.toReversed()].join('\n'),
    Buffer.from(`\ufeff${LINES.replaceAll('\n', '\r\n')}`, 'utf16le'),
  ];
  const results = [];
  for (const form of forms) {
    const { run, written } = site();
    expect((await run(form)).json().stateRoot).toBe(ROOT);
    results.push(written());
  }
  for (const result of results) expect(result).toEqual(results[0]);
});

it('takes a line without an address for that of address 0, if the state root agrees', async () => {
  const root = (await site().run(alloc({ [ZERO_ADDRESS]: { balance: '1' } }))).json().stateRoot;
  const { address, key, ...line } = JSON.parse(LINES.split('\n').find(each => each.includes(PRECOMPILE))!);
  for (const named of [{}, { key: keccak256(ZERO_ADDRESS) }]) {
    const { tree } = await site().imported(JSON.stringify({ root }) + JSON.stringify({ ...line, ...named }));
    expect(balanceOf(tree, 'ETH', keylessAccountOf(ZERO_ADDRESS))).toBe(1n);
  }
  expect((await site().run(LINES.replace(/,"address":"0x0+1","key":"\w+"/, ''))).stderr).toContain('DUMP_INCOMPLETE');
});

const withoutLine = (index: number): string => LINES.split('\n').toSpliced(index, 1).join('\n');
const ether = (balance: unknown) => alloc({ [OWNER]: { balance } });

it.each<[string, string, string, ...string[]]>([
  ['DUMP_WITHOUT_PREIMAGES', '--cache.preimages', sample('geth-without-preimages')],
  ['DUMP_WITHOUT_PREIMAGES', '--cache.preimages', LINES.split('\n')[0]!],
  ['DUMP_WITHOUT_PREIMAGES', '--cache.preimages', LINES.replace(OWNER, `0x${'0'.repeat(40)}`)],
  ['DUMP_INCOMPLETE', '--limit', withoutLine(3)],
  ['DUMP_INCOMPLETE', 'its first line', withoutLine(0)],
  ['DUMP_INCOMPLETE', 'state root', LINES.replace('"balance":"5"', '"balance":"6"')],
  ['DUMP_INCOMPLETE', '--nostorage', LINES.replace(/"storage":\{.*?\},/, '')],
  ['DUMP_INCOMPLETE', '--nocode', LINES.replace(/"code":"\w+",/, '')],
  ['DUMP_INCOMPLETE', 'after 256', sample('debug-dump-block').replace('"accounts"', '"next":"0x01","accounts"')],
  ['DUMP_NOT_JSON', 'cut off', LINES.slice(0, -30)],
  ['DUMP_NOT_JSON', 'cut off', sample('anvil').slice(0, -1)],
  ['DUMP_NOT_JSON', '2>&1', `INFO Trie dumping started\n${LINES}`],
  ['DUMP_INVALID', 'no accounts', JSON.stringify(genesisJson())],
  [
    'DUMP_INVALID',
    'missing trie node',
    '{"jsonrpc":"2.0","id":1,"error":{"code":-32000,"message":"missing trie node"}}',
  ],
  ['DUMP_INVALID', 'is not a dump', '{"jsonrpc":"2.0","id":1,"result":"0x1f8b"}'],
  ['DUMP_INVALID', 'twice', alloc({ [OWNER]: {}, [OWNER.slice(2)]: {} })],
  ['DUMP_INVALID', 'twice', alloc({ [CONTRACT]: { storage: { '0x1': '0x00', '0x01': '0x02' } } })],
  ['DUMP_INVALID', 'hex digits', alloc({ [CONTRACT]: { storage: { '0x1': 10 } } })],
  ['DUMP_INVALID', 'not an address', alloc({ '0x12': {} })],
  ['DUMP_INVALID', 'whole bytes', alloc({ [CONTRACT]: { code: '0x600' } })],
  ['DUMP_INVALID', 'decimal or hex', alloc({ [OWNER]: { nonce: '10' } })],
  ['DUMP_INVALID', '"0x10" if it is for Besu', alloc({ [OWNER]: { nonce: 10 } })],
  ['DUMP_INVALID', '"0xa" if the file is for geth', JSON.stringify({ [OWNER]: { nonce: 10 } })],
  ['DUMP_INVALID', 'did you mean balance?', alloc({ [OWNER]: { balanse: '1' } })],
  ['DUMP_INVALID', 'unknown field "wei"', alloc({ [OWNER]: { wei: '1' } })],
  ['DUMP_INVALID', 'did you mean storage?', `{"address":"${CONTRACT}","code":"0x00","storag":{"0x1":"0x1"}}`],
  ['DUMP_INVALID', 'balance twice', alloc({ [OWNER]: { balance: '1', Balance: null } })],
  ['DUMP_INVALID', 'storage twice', alloc({ [CONTRACT]: { storage: { '0x1': '0x1' }, Storage: { '0x2': '0x1' } } })],
  ['DUMP_INVALID', 'other address', alloc({ [OWNER]: { address: OTHER } })],
  ['DUMP_INVALID', 'again in alloc', `{"alloc":{"${OWNER}":{}},"alloc":{"${OTHER}":{}}}`],
  ['DUMP_INVALID', 'again at its top level', JSON.stringify({ alloc: { [OWNER]: {} }, [OTHER]: { balance: '1' } })],
  ['DUMP_INVALID', '"Alloc" has a balance', JSON.stringify({ alloc: {}, Alloc: { [OTHER]: { balance: '1' } } })],
  ['DUMP_INVALID', 'neither an address', JSON.stringify({ [OWNER]: {}, [OTHER.slice(3)]: { balance: '1' } })],
  ['DUMP_INVALID', 'no address', JSON.stringify({ alloc: { [CONTRACT]: {} }, storage: { '0x1': '0x1' } })],
  ['DUMP_INVALID', 'no accounts', `${ether('1')}{"adress":"${OTHER}","balanse":"1"}`],
  ['DUMP_INVALID', 'geth dump NUMBER', ''],
  ['DUMP_INVALID', 'whole number', ether(1e21)],
  ['DUMP_INVALID', 'whole number', ether('-1')],
  ['GENESIS_SUPPLY_TOO_LARGE', `--without-balance ${OWNER}`, ether(String(2n ** 128n))],
  ['ADDRESS_TAKEN', '--without-code', alloc({ [PRECOMPILE]: { code: '0x00' } })],
  ['ADDRESS_TAKEN', '--without-code', alloc({ [LEDGER_ADDRESS]: { code: '0x00' } })],
  ['ADDRESS_TAKEN', '--without-code', alloc({ [tokenAddressOf('QRT')]: { code: '0x00' } })],
  ['ADDRESS_TAKEN', '--without-code', alloc({ [evmAddressOf(alice.address)]: { code: '0x00' } })],
  ['BALANCE_STRANDED', `--without-balance ${CONTRACT}`, LINES, '--without-code', CONTRACT],
  ['BALANCE_STRANDED', 'for a token', alloc({ [tokenAddressOf('QRT')]: { balance: '1' } })],
  ['CODE_TOO_LARGE', '--without-code', alloc({ [CONTRACT]: { code: '00'.repeat(131_073) } })],
  ['TOKEN_EXISTS', '--ether', LINES, '--ether', 'QRT'],
  ['NOT_AN_ERC20', 'does not answer', LINES, '--erc20', OWNER, '--without-balance', OWNER],
  ['GENESIS_UNKNOWN_MEMBER', 'nobody', LINES, '--member', 'nobody'],
  ['USAGE', 'has no account', LINES, '--without-balance', OTHER],
  ['USAGE', '--without-tokens', LINES, '--without-tokens', OWNER],
  ['USAGE', 'who may send', LINES, '--deployer', CONTRACT],
])('refuses with %s, names %s, and writes nothing', async (code, words, dump, ...options) => {
  const { run, written } = site();
  const before = written();
  const { stderr } = await run(dump, ...options);
  expect(stderr).toMatch(`error: ${code}: `);
  expect(stderr).toContain(words);
  expect(written()).toEqual(before);
});

it('takes the last nonce only under rules that stop there', async () => {
  const dump = (nonce: bigint) => alloc({ [OWNER]: { nonce: `0x${nonce.toString(16)}` } });
  const before = site({ ...genesisJson(), rulesVersion: LAST_NONCE_REFUSED - 1 });
  for (const nonce of [2n ** 64n - 1n, 2n ** 64n - 2n])
    expect((await before.run(dump(nonce))).stderr).toMatch(/GENESIS_RULES_TOO_OLD.*nonce/);
  const { tree, stderr } = await site().imported(dump(2n ** 64n - 1n));
  expect(evmAccounts.get(tree, OWNER)!.nonce).toBe(2n ** 64n - 1n);
  expect(stderr).toContain('have the last nonce');
});

it('refuses a genesis under its own chain id, but not a dump with nonces', async () => {
  const { run } = site({ ...genesisJson(), chainId: '4242' });
  expect((await run(sample('genesis'))).stderr).toContain('CHAIN_ID_REUSED');
  expect((await run(LINES)).json()).toMatchObject({ chainId: 4242 });
});

it('repairs the state file when it runs again, and refuses another import', async () => {
  const { run, written, file } = site();
  const first = (await run(LINES)).json();
  const files = written();
  file('genesis.state', 'damaged');
  expect((await run(LINES)).json()).toEqual(first);
  for (const options of [
    ['--deployer', 'none'],
    ['--ether', 'GAS'],
    ['--member', 'org1'],
  ])
    expect((await run(LINES, ...options)).stderr).toContain('ALREADY_IMPORTED');
  expect((await run(ether('1'))).stderr).toContain('ALREADY_IMPORTED');
  expect(written()).toEqual(files);
});

it('leaves out what the options name, and delegations', async () => {
  const dump = alloc({
    [OWNER]: { balance: `0x${'f'.repeat(64)}`, nonce: 3 },
    [OTHER]: { code: `0xef0100${CONTRACT.slice(2)}`, nonce: 2 },
    [PRECOMPILE]: { code: '0x00', storage: { '0x1': '0x1' } },
    [evmAddressOf(alice.address)]: {},
  });
  const options = ['--without-balance', OWNER, '--without-code', PRECOMPILE, '--deployer', OTHER];
  await expect(site().imported(dump, ...options)).rejects.toThrow('DELEGATIONS_LOST');
  const { tree, summary, stderr } = await site().imported(dump, ...options, '--without-delegations');
  expect(summary).toMatchObject({ ether: null, tokens: [], contracts: 0, slots: 0, senders: 2, undelegated: [OTHER] });
  expect(stderr).toContain('EIP-7702');
  expect([OWNER, OTHER].map(address => evmAccounts.get(tree, address)!.nonce)).toEqual([3n, 2n]);
  expect([OWNER, OTHER].map(address => senders.get(tree, address)!.mayDeploy)).toEqual([false, true]);
});

it('keeps the name and the admins of a token that the genesis has prepared', async () => {
  const json = genesisJson();
  json.modules.tokens.push({ symbol: 'GAS', name: 'Gas', decimals: 18, admins: [alice.address], holders: [] });
  const { tree } = await site(json).imported(ether('7'), '--ether', 'GAS');
  expect(tokens.get(tree, 'GAS')).toMatchObject({ name: 'Gas', admins: [alice.address], supply: 7n });
  expect(parametersOf(tree).ether).toBe('GAS');
});

it('keeps the first block number that the genesis has', async () => {
  const json = genesisJson();
  const { run } = site({ ...json, modules: { ...json.modules, evm: { firstBlockNumber: 70 } } });
  expect((await run(LINES)).json().firstBlockNumber).toBe(70);
});

it.each([
  [30_000, {}, 30_000],
  [1, { contractSizeLimit: 2_147_483_647 }, 131_072],
  [1, { contractsizelimit: 49_152 }, 49_152],
  [1, { maxCodeSize: 32, txnSizeLimit: 64 }, 32_768],
  [1, { maxCodeSizeConfig: [{ block: 0, size: 35 }] }, 35_840],
  [1, { transitions: [{ block: 5, contractSizeLimit: 64 }] }, 65_536],
])('allows code of %i bytes, and what %j has allowed', async (bytes, config, codeBytesMax) => {
  const { tree } = await site().imported(alloc({ [CONTRACT]: { code: '00'.repeat(bytes) } }, config));
  expect(parametersOf(tree)).toMatchObject({ ether: null, codeBytesMax });
});

describe('an ERC-20', () => {
  const ledger = createEvmLedger();
  const coin = ledger.deploy(encodeDeployData({ ...artifactOf('Standard', 'Coin'), args: [[OWNER, CONTRACT, OTHER]] }));
  const deployed = ledger.state.tree;
  const keys = [...ledger.keys].filter(key => key.startsWith(`evm/slot/${coin}/`)).map(key => key.slice(-66) as Hex);
  const storage = Object.fromEntries(keys.map(key => [key, wordOf(slots.get(deployed, coin, key)!)]));
  const code = hexOf(codes.get(deployed, evmAccounts.get(deployed, coin)!.codeHash!)!);
  const dump = alloc({ [OWNER]: {}, [CONTRACT]: { code: '0x00' }, [coin]: { nonce: 1, code, storage } });

  it('becomes a token at its address once all holders are known', async () => {
    const { run, imported, file } = site();
    expect((await run(dump, '--erc20', coin)).stderr).toMatch(/HOLDERS_MISSING.*--addresses/);
    const mistyped = file('mistyped', `${OTHER}\n0x70997970C51812dc3A010C7d01b50e0d17dc79c8\n`);
    expect((await run(dump, '--erc20', coin, '--addresses', mistyped)).stderr).toMatch(/BAD_CSV.*line 2/);
    expect((await run(dump, '--addresses', file('empty', ''))).stderr).toContain('has no addresses');
    const list = file('holders', `${OTHER}\r\n${OWNER}\r\n`);
    const { tree, summary } = await imported(dump, '--erc20', coin, '--addresses', list);
    expect(summary).toMatchObject({ contracts: 1, slots: 0, senders: 2 });
    expect(tokens.get(tree, 'COIN')).toMatchObject({ name: 'Coin', decimals: 18, supply: 3n * 10n ** 24n });
    for (const holder of [OWNER, CONTRACT, OTHER])
      expect(balanceOf(tree, 'COIN', keylessAccountOf(holder))).toBe(10n ** 24n);
    expect([tokenAddresses.get(tree, 'COIN'), tokensByAddress.get(tree, coin)]).toEqual([coin, 'COIN']);
    expect([evmAccounts.get(tree, coin), senders.get(tree, coin)]).toEqual([null, null]);
    expect(accounts.get(tree, keylessAccountOf(OTHER))).toMatchObject({ member: 'org0' });
  });

  const slotIn = (mapping: Hex, address: Hex): Hex => keccak256(concat([pad(address), pad(mapping)]));
  /** The code of the coin, with one base unit for each of the holders. */
  const coinOf = (holders: readonly Hex[], more = {}) => ({
    code,
    storage: {
      '0x2': wordOf(BigInt(holders.length)),
      ...Object.fromEntries(holders.map(holder => [slotIn('0x0', holder), '0x1'])),
      ...more,
    },
  });
  const moving = (address: Hex, symbol: string) => ['--erc20', `${address}=${symbol}`];

  it.each<[string, object, string[], Hex]>([
    ['its own tokens', { [coin]: coinOf([OWNER, coin]) }, moving(coin, 'A'), coin],
    [
      'another token that is moved',
      { [coin]: coinOf([OWNER, OTHER]), [OTHER]: coinOf([OWNER]) },
      [...moving(coin, 'A'), ...moving(OTHER, 'B')],
      OTHER,
    ],
    ['a token that stays a contract', { [coin]: coinOf([OWNER]), [OTHER]: coinOf([coin]) }, moving(coin, 'A'), coin],
    [
      'tokens of a contract whose code is left out',
      { [coin]: coinOf([OWNER, OTHER]), [OTHER]: { code: '0x00' } },
      [...moving(coin, 'A'), '--without-code', OTHER],
      OTHER,
    ],
  ])('does not strand %s, unless they are given up', async (_what, contracts, options, holder) => {
    const { run, imported } = site();
    // It answers every call with 1.
    const state = alloc({ [OWNER]: {}, [CONTRACT]: { code: '0x60015f5260205ff3' }, ...contracts });
    const { stderr } = await run(state, ...options);
    expect(stderr).toMatch(new RegExp(`BALANCE_STRANDED: ${holder} holds 1 base units.*--without-tokens ${holder}`));
    const { tree } = await imported(state, ...options, '--without-tokens', holder);
    expect(tokens.get(tree, 'A')!.supply).toBe(1n);
    expect(balanceOf(tree, 'A', keylessAccountOf(OWNER))).toBe(1n);
  });

  it('does not strand its ether', async () => {
    const state = alloc({ [OWNER]: {}, [coin]: { ...coinOf([OWNER]), balance: '5' } });
    expect((await site().run(state, ...moving(coin, 'A'))).stderr).toMatch(/BALANCE_STRANDED.*holds 5 wei/);
  });

  it('ends the allowances of keys with a warning, and those of contracts only with consent', async () => {
    const approvedBy = (owner: Hex) =>
      alloc({
        [OWNER]: {},
        [OTHER]: {},
        [CONTRACT]: { code: '0x00' },
        [coin]: coinOf([OWNER, CONTRACT], { [slotIn(slotIn('0x1', owner), OTHER)]: '0x1' }),
      });
    expect((await site().imported(approvedBy(OWNER), ...moving(coin, 'A'))).stderr).toContain('its allowances');
    const { run } = site();
    const { stderr } = await run(approvedBy(CONTRACT), ...moving(coin, 'A'));
    expect(stderr).toContain(`BALANCE_STRANDED: the contract ${CONTRACT} lets ${OTHER} spend`);
    const consented = await run(approvedBy(CONTRACT), ...moving(coin, 'A'), '--without-allowances');
    expect(consented.json().tokens).toMatchObject([{ holders: 2 }]);
  });

  it('can get another symbol, if that is free', async () => {
    const { run, file } = site();
    const list = ['--addresses', file('holders', `name;address\nOther;${OTHER}\n`)];
    expect((await run(dump, '--erc20', `${coin}=ETH`, '--ether', 'ETH', ...list)).stderr).toContain('TOKEN_EXISTS');
    expect((await run(dump, '--erc20', `${coin}=GLD`, ...list)).json().tokens).toMatchObject([
      { symbol: 'GLD', holders: 3 },
    ]);
  });
});
