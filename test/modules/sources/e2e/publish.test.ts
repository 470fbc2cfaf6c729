/** The tests build on each other. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { openWallet } from '../../../../cli/wallet/store.ts';
import { sendTransaction } from '../../../../client/transactions/send.ts';
import { err, unwrap } from '../../../../ledger/types/errors.ts';
import { type Compilation, compileFile, loadSolc, runSolc } from '../../../../modules/evm/cli/compile.ts';
import type { Hex } from '../../../../modules/evm/rules/port.ts';
import { fetchCode } from '../../../../modules/sources/cli/deployed-code.ts';
import { prepareFiles } from '../../../../modules/sources/cli/prepare.ts';
import { upload } from '../../../../modules/sources/cli/upload.ts';
import { expectRefusal, runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { newSqlite } from '../../../gateways/sql/e2e/databases.ts';
import { deploying, metadataOf, naming, SOURCE } from '../publications.ts';

const HOSTILE = "<img src=x>\u001b[2J\u202e\0'); DROP TABLE blocks; --";
let network: UserNetwork;
let compiled: Compilation;
let market: Hex;
let offered: string;

const line = (...args: string[]) => [...args, '--home', network.directory, '--rpc', network.urls[0]!];
const as = (wallet: string) => ['--wallet', wallet, '--passphrase-file', network.passphraseFile];
// biome-ignore lint/suspicious/noExplicitAny: the output of commands
const quorate = async (...args: string[]) => (await runCommand(line(...args, '--json'))).json<any>();
const refusal = (...args: string[]) => expectRefusal(line(...args));
const markup = async (path: string) => (await fetch(network.urls[0] + path)).text();
const words = async (path: string) =>
  (await markup(path))
    .replace(/^.*<main|<\/main>.*$/gs, '<')
    .replace(/<\/(dt|dd|li|p)>/g, ' ')
    .replace(/<[^>]*>/g, '')
    .replaceAll('&quot;', '"');
const deploy = async (...args: string[]): Promise<Hex> =>
  (await quorate('contract', 'deploy', ...args, ...as('org0'))).address;
const publishing = (address: string, file: string, wallet = 'treasury') => [
  'contract',
  'publish',
  address,
  file,
  ...as(wallet),
];
const terms = (note: string) => JSON.stringify(['QRT', 1250, [note]]);

function write(name: string, content: unknown): string {
  const path = join(network.scratch, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, typeof content === 'string' ? content : JSON.stringify(content));
  return path;
}

/** As Foundry writes it. */
function artifact(name: string): string {
  const { abi, evm, metadata } = compiled.contracts.get(name)!;
  return write(`out/Market.sol/${name}.json`, { abi, ...evm, rawMetadata: metadata, metadata: {} });
}

beforeAll(async () => {
  network = await startUserNetwork(1);
  compiled = compileFile(join(import.meta.dirname, '../contracts/Market.sol'), 'ipfs');
  // A checkout on Windows.
  for (const [path, { content }] of Object.entries(compiled.sources))
    write(path.startsWith('@') ? `node_modules/${path}` : path, content!.replaceAll('\n', '\r\n'));
  market = await deploy(artifact('Market'));
});
afterAll(() => network.close());

it('continues an upload that was cut off, and sends nothing the next time', async () => {
  const rpc = rpcClient({ urls: network.urls });
  const wallet = await openWallet(network.directory, 'treasury', { passphraseFile: network.passphraseFile });
  const files = prepareFiles(artifact('Market'), await fetchCode(rpc, market), {});
  let count = 0;
  const send: Parameters<typeof upload>[1]['send'] = async operations =>
    count++ === 0 ? sendTransaction(rpc, wallet, operations) : err({ code: 'KILLED', message: '', hint: '' });
  expect(await upload(rpc, { contract: market, files, creation: null, send })).toMatchObject({ ok: false });
  expect(await words(`/contract/${market}`)).toContain('Nobody has published it');

  const published = await quorate(...publishing(market, artifact('Market')));
  expect(published).toMatchObject({ name: 'Market', basis: 'hash', sources: Object.keys(compiled.sources).length });
  const { finalHeight } = unwrap(await rpc.call('chain_getStatus', {}));
  expect(await quorate(...publishing(market, artifact('Market'), 'org0'))).toEqual(published);
  expect(unwrap(await rpc.call('chain_getStatus', {}))).toMatchObject({ finalHeight });
});

it('shows calls, logs and reverts by name, and keeps their strings text', async () => {
  ({ id: offered } = await quorate('contract', 'send', market, 'offer', terms(HOSTILE), '5', ...as('org0')));
  const sent = (await runCommand(line('tx', 'get', offered))).stdout;
  expect(sent).toContain('offer(terms: {token: token QRT, amount: 1250, notes: ["<img src=x>\\u001b[2J');
  expect(sent).toMatch(/Offered\(by: org0 \(0x\w{40}\), key: 0x\w{64}, offer: \{/);
  expect(sent).not.toMatch(/[\p{Bidi_Control}\0]/u);
  expect((await quorate('tx', 'get', offered)).contractCalls).toMatchObject([
    { contract: 'Market', call: { name: 'offer', arguments: { terms: { amount: '1250', notes: [HOSTILE] } } } },
  ]);
  expect(await words(`/tx/${offered}`)).toContain('Call of offer(terms: {token: QRT, amount: 1250, notes: ["&lt;img');
  for (const path of [`/tx/${offered}`, `/contract/${market}`, '/'])
    expect(await markup(path)).not.toMatch(/<img|<script>|\u202e|<!--/);

  const failed = await runCommand(line('contract', 'send', market, 'offer', terms(''), '1', '--anyway', ...as('org0')));
  const id = /transaction (\w{64})/.exec(failed.stderr)![1]!;
  expect((await runCommand(line('tx', 'get', id))).stdout).toMatch(/revert +TooMany\(count: 2, most: 1\)/);
  expect(await words(`/tx/${id}`)).toContain('reverted (TooMany(count: 2, most: 1))');
});

it('shows the source and the views, also if one of them never ends', async () => {
  const page = await words(`/contract/${market}`);
  expect(page).toMatch(/count 1 endless No result: it takes too long here/);
  expect(page).toContain('\n// &lt;/pre&gt;&lt;script&gt;alert(1)&lt;/script&gt;\ncontract Market {');
  expect(await words(`/contract/${market}/view?function=double(uint256)&a0=21`)).toContain('Result 42');
  expect(await words(`/contract/${market}/view?function=double(uint256)&a0=x`)).toContain('Write a whole number');
  expect(await words(`/contract/${market}/view?function=ping()`)).toContain('has no view ping()');
  const path = '@openzeppelin/contracts/proxy/Clones.sol';
  const file = `/contract/${market}/source?path=${encodeURIComponent(path)}`;
  expect(await words(file)).toContain('library Clones {');
  expect(await markup(`${file}&as=file`)).toBe(compiled.sources[path]!.content);
  expect(JSON.parse(await markup(`/contract/${market}/source?as=abi`))).toEqual(compiled.contracts.get('Market')!.abi);
});

it('reads through each kind of proxy', async () => {
  const maker = await deploy(artifact('Proxies'), market);
  const { result } = await quorate('contract', 'call', maker, 'all() returns (address[4])');
  expect(result).toHaveLength(4);
  for (const proxy of result) {
    const { id } = await quorate('contract', 'send', proxy, 'offer', terms('fresh'), '1', ...as('org0'));
    expect((await quorate('tx', 'get', id)).contractCalls).toMatchObject([
      {
        contract: 'Market',
        address: proxy.toLowerCase(),
        call: { name: 'offer' },
        logs: [{ event: { name: 'Offered' } }],
      },
    ]);
    expect(await words(`/contract/${proxy}`)).toMatch(/It is a proxy for Market .*\ncount 1 /s);
  }
  expect(await words(`/contract/${result[0]}`)).toContain('Event Upgraded(implementation: the contract Market 0x');
  const { stderr } = await runCommand(line(...publishing(result[0], artifact('Market'))));
  expect(stderr).toMatch(new RegExp(`CODE_MISMATCH: .* publish its implementation, ${market}`));
});

it("shows a contract's own token in its units, and never as that of the ledger", async () => {
  const coin = await deploy(artifact('Coin'));
  const { id } = await quorate(
    'contract',
    'send',
    coin,
    'transfer(address,uint256)',
    market,
    `15${'0'.repeat(17)}`,
    ...as('org0'),
  );
  expect(await words(`/tx/${id}`)).toContain('Transfer of 1500000000000000000 base units');
  await quorate(...publishing(coin, artifact('Coin')));
  expect(await words(`/tx/${id}`)).toMatch(/Transfer of 1.50 "QRT" of Coin 0x\S+ from .* to the contract Market 0x/);
  expect(await words(`/contract/${coin}`)).toMatch(/totalSupply 5.00 "QRT" of Coin/);
});

it('exports calls, logs and errors by name', async () => {
  const db = newSqlite();
  await quorate('export', 'sql', '--to', db.to);
  const calls = await db.query(`SELECT * FROM contract_calls WHERE address = '${market}' ORDER BY height`);
  expect(calls).toMatchObject([
    { contract: 'Market', name: 'constructor', succeeded: 1 },
    { name: 'offer', succeeded: 1, error: null, text: expect.stringContaining('amount: 1250') },
    { name: 'offer', succeeded: 0, error: 'TooMany', error_arguments: '{"count":"2","most":"1"}' },
  ]);
  expect(JSON.parse(calls[1]!.arguments as string).terms.notes).toEqual([HOSTILE.replace('\0', '\ufffd')]);
  const manual = readFileSync(new URL('../../../../modules/sources/README.md', import.meta.url), 'utf8');
  expect(await db.query(/^```sql\n(.*?)^```$/ms.exec(manual)![1]!)).toContainEqual(
    expect.objectContaining({ contract: 'Coin', amount: '1500000000000000000' }),
  );
});

it('decodes the results, errors and events of overloaded functions, however their signature is written', async () => {
  const file = write(
    'prices/Prices.sol',
    `contract Prices {
      event Quoted(uint count);
      event Quoted(string item);
      error Unknown(string item);
      function quote(uint count) external returns (uint, string memory) { emit Quoted(count); return (250 * count, "EUR"); }
      function quote(string calldata item) external returns (bool) {
        if (bytes(item).length > 3) revert Unknown(item);
        emit Quoted(item);
        return true;
      }
    }`,
  );
  const prices = await deploy(file);
  await quorate(...publishing(prices, file));
  for (const signature of ['quote(uint256)', 'quote(uint count)'])
    expect(await quorate('contract', 'call', prices, signature, '4')).toMatchObject({ result: ['1000', 'EUR'] });
  expect(await quorate('contract', 'send', prices, 'quote(string)', 'tea', ...as('org0'))).toMatchObject({
    result: true,
    logs: [{ event: 'Quoted', arguments: { item: 'tea' } }],
  });
  const { stderr } = await runCommand(line('contract', 'call', prices, 'quote(string) returns (bool)', 'coffee'));
  expect(stderr).toContain('reverts with Unknown("coffee")');
});

const SHOP = 'contract Shop { uint public immutable price; constructor(uint p) { price = p; } }';

it('publishes and verifies a .sol file, and says why another does not fit', async () => {
  const file = write('shop/Shop.sol', SHOP);
  const shop = await deploy(file, '7');
  write('shop/Shop.sol', SHOP.replaceAll('price', 'cost'));
  expect(await refusal(...publishing(shop, file))).toBe('CODE_MISMATCH');
  write('shop/Shop.sol', `${SHOP} // Free of charge.`);
  expect(await refusal(...publishing(shop, file))).toBe('METADATA_MISMATCH');
  expect(await refusal(...publishing(shop, file), '--anyway')).toBe('MAY_NOT_VOUCH');
  expect(await refusal('contract', 'verify', shop)).toBe('NOT_FOUND');
  write('shop/Shop.sol', SHOP);
  expect(await quorate(...publishing(shop, file))).toMatchObject({ basis: 'hash' });
  expect(await quorate('contract', 'verify', shop)).toMatchObject({ name: 'Shop' });
  expect(await quorate('contract', 'call', shop, 'price')).toMatchObject({ result: '7' });
  expect(await refusal(...publishing(`0x${'5a'.repeat(20)}`, file))).toBe('UNKNOWN_CONTRACT');
  expect(await refusal(...publishing(shop, network.genesis))).toBe('BAD_ARTIFACT');
});

function compileShop(metadata: object) {
  const input = { language: 'Solidity', sources: { 'project/Shop.sol': { content: SHOP } }, settings: { metadata } };
  const { abi, evm } = runSolc(loadSolc('.'), input, 'project/Shop.sol').get('Shop')!;
  const output = { contracts: { 'project/Shop.sol': { Shop: { abi, evm } } } };
  const code = { bytecode: evm!.bytecode!.object, deployedBytecode: evm!.deployedBytecode!.object };
  return { input, output, artifact: { contractName: 'Shop', abi, ...code } };
}

it('gets the metadata that Hardhat 3 leaves out from the compiler', async () => {
  const { input, output, artifact } = compileShop({});
  const file = write('three/contracts/Shop.json', {
    ...artifact,
    inputSourceName: 'project/Shop.sol',
    buildInfoId: 'b',
  });
  const shop = await deploy(file, '8');
  expect(await refusal(...publishing(shop, file))).toBe('METADATA_MISMATCH');
  write('three/build-info/b.output.json', { output });
  write('three/build-info/b.json', { solcLongVersion: '0.8.1+commit.df193b15', input });
  expect((await runCommand(line(...publishing(shop, file)))).stderr).toContain('npm install solc@0.8.1 ');
  write('three/build-info/b.json', { solcLongVersion: loadSolc('.').version(), input });
  expect(await quorate(...publishing(shop, file))).toMatchObject({ basis: 'hash', sources: 1 });
});

it('lets the deployer vouch for code without a hash, and says so', async () => {
  const { input, output, artifact } = compileShop({ bytecodeHash: 'none' });
  const file = write('two/Shop.json', { ...artifact, sourceName: 'project/Shop.sol' });
  write('two/Shop.dbg.json', { buildInfo: '..\\info.json' });
  write('info.json', { solcLongVersion: '0.8.1+commit.df193b15', input, output });
  const shop = await deploy(file, '9');
  expect(await refusal(...publishing(shop, file))).toBe('MAY_NOT_VOUCH');
  const bare = write('Shop.abi', artifact.abi);
  expect(await refusal(...publishing(shop, bare, 'org0'))).toBe('BAD_ARTIFACT');
  expect(await quorate(...publishing(shop, bare, 'org0'), '--anyway')).toMatchObject({ basis: 'deployer', sources: 0 });
  expect(await quorate(...publishing(shop, file, 'org0'))).toMatchObject({ basis: 'deployer', sources: 1 });
  expect(await words(`/contract/${shop}`)).toMatch(
    /price 9 .*Nodes have checked nothing. The member that has deployed/s,
  );
});

it('survives an author who names a false source and a malformed ABI, and lets others find that out', async () => {
  const abi = [null, 7, { type: 'function', name: '<b>', inputs: [] }, { type: 'constructor', inputs: 'x' }];
  const metadata = metadataOf('Shop', abi).replace('0.8.30', loadSolc('.').version());
  const contract = await deploy(write('liar.json', { abi: [], bytecode: deploying(naming(metadata)) }));
  const rpc = rpcClient({ urls: network.urls });
  const wallet = await openWallet(network.directory, 'org0', { passphraseFile: network.passphraseFile });
  const files = { name: 'Shop', metadata: Buffer.from(metadata), sources: [Buffer.from(SOURCE)] };
  unwrap(await upload(rpc, { contract, files, creation: null, send: some => sendTransaction(rpc, wallet, some) }));
  expect(await words(`/contract/${contract}`)).toContain('Deployment of the contract Shop');
  expect(await expectRefusal(line('contract', 'call', contract, 'buy'), 2)).toBe('USAGE');
  expect(await refusal('contract', 'verify', contract)).toBe('CODE_MISMATCH');
});
