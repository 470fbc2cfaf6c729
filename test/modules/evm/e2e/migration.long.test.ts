/** Moves a chain of a real geth into four validators with the commands of docs/migrating.md. */
import { execFileSync } from 'node:child_process';
import { copyFileSync, cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Contract, ContractFactory, concat, id, JsonRpcProvider, Wallet, ZeroAddress } from 'ethers';
import { expect, it, onTestFinished } from 'vitest';
import { nodeHomes } from '../../../../cli/network/directory.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { PROGRAM } from '../../../unit/cli/run.ts';
import { type Artifact, artifactOf } from '../contracts.ts';
import { startGeth } from '../machine/geth.ts';

const MANUAL = ['migrating.md', 'migrating/import.md']
  .map(page => readFileSync(join(import.meta.dirname, '../../../../docs', page), 'utf8'))
  .join('\n');
const STEPS = ['holders', 'dump', 'replay', 'create', 'query', 'import', 'erc20'] as const;
const BLOCKS = [...MANUAL.matchAll(/^```sh\n(.*?)^```$/gms)].map(([, code]) => code!);
const SAFE = '@safe-global/safe-contracts';
const ETHER = 10n ** 18n;

const keyOf = (name: string) => new Wallet(id(name));
const owner = keyOf('owner');
/** It has only tokens, so the old state does not name it. */
const holder = keyOf('holder');
const signers = ['first', 'second', 'third'].map(keyOf).sort((a, b) => Number(BigInt(a.address) - BigInt(b.address)));
const holders = [holder.address, ...Array.from({ length: 9_999 }, (_, i) => id(`holder ${i}`).slice(0, 42))];

function connect(url: string) {
  const provider = new JsonRpcProvider(url, undefined, { cacheTimeout: -1, pollingInterval: 50, batchStallTime: 1 });
  onTestFinished(() => provider.destroy());
  return provider;
}

async function mined(provider: JsonRpcProvider, sending: Promise<{ hash: string }>) {
  const { hash } = await sending;
  await expect.poll(() => provider.getTransactionReceipt(hash).catch(() => null)).toMatchObject({ status: 1 });
  return (await provider.getTransactionReceipt(hash))!;
}

async function deploy(provider: JsonRpcProvider, { abi, bytecode }: Artifact, ...args: unknown[]) {
  const wallet = owner.connect(provider);
  const deployment = await new ContractFactory(abi as never, bytecode).getDeployTransaction(...args);
  const { contractAddress } = await mined(provider, wallet.sendTransaction(deployment));
  return new Contract(contractAddress!, abi as never, wallet);
}

type Contracts = Awaited<ReturnType<typeof buildChain>>;

async function buildChain(provider: JsonRpcProvider, cwd: string) {
  execFileSync('npm', ['install', '--no-audit', '--legacy-peer-deps', '--prefix', cwd, `${SAFE}@1.4.1`]);
  const safeArtifact = (path: string): Artifact =>
    JSON.parse(readFileSync(join(cwd, 'node_modules', SAFE, 'build/artifacts/contracts', path), 'utf8'));
  const singleton = await deploy(provider, safeArtifact('SafeL2.sol/SafeL2.json'));
  const factory = await deploy(provider, safeArtifact('proxies/SafeProxyFactory.sol/SafeProxyFactory.json'));
  const setup = [signers.map(({ address }) => address), 2, ZeroAddress, '0x', ZeroAddress, ZeroAddress, 0, ZeroAddress];
  const creation = [singleton.target, singleton.interface.encodeFunctionData('setup', setup), 1];
  const safe = singleton.attach(await factory.createProxyWithNonce!.staticCall(...creation)) as Contract;
  await mined(provider, factory.createProxyWithNonce!(...creation));
  await mined(provider, owner.connect(provider).sendTransaction({ to: safe.target, value: 5n * ETHER }));
  const coin = await deploy(provider, artifactOf('Standard', 'Coin'), [owner.address, safe.target]);
  for (let at = 0; at < holders.length; at += 250) await mined(provider, coin.mint!(holders.slice(at, at + 250)));
  const code = await deploy(provider, artifactOf('Standard', 'Box'));
  const proxy = await deploy(
    provider,
    artifactOf('Standard', 'Proxy'),
    code.target,
    code.interface.encodeFunctionData('set', [1]),
  );
  return { safe, coin, box: code.attach(proxy.target) as Contract };
}

/** What the owners do, on either chain. */
async function runScript(provider: JsonRpcProvider, contracts: Contracts, value: bigint) {
  const wallet = owner.connect(provider);
  const [safe, coin, box] = [contracts.safe, contracts.coin, contracts.box].map(
    each => each.connect(wallet) as Contract,
  );
  const payee = keyOf(`payee ${value}`).address;
  await mined(provider, wallet.sendTransaction({ to: payee, value }));
  await mined(provider, coin!.transfer!(payee, value));
  const payments = [
    [payee, value, '0x'],
    [coin!.target, 0, coin!.interface.encodeFunctionData('transfer', [payee, value])],
  ];
  for (const payment of payments) {
    const call = [...payment, 0, 0, 0, 0, ZeroAddress, ZeroAddress];
    const hash = await safe!.getTransactionHash!(...call, await safe!.nonce!());
    const signatures = signers.slice(1).map(signer => signer.signingKey.sign(hash).serialized);
    await mined(provider, safe!.execTransaction!(...call, concat(signatures)));
  }
  expect([await provider.getBalance(payee), await coin!.balanceOf!(payee)]).toEqual([2n * value, 2n * value]);
  const next = await deploy(provider, artifactOf('Standard', 'DoublingBox'));
  await mined(provider, box!.upgradeToAndCall!(next.target, box!.interface.encodeFunctionData('set', [value])));
  expect(await box!.value!()).toBe(2n * value);
}

async function expectHolderToPay(provider: JsonRpcProvider, contracts: Contracts) {
  const coin = contracts.coin.connect(holder.connect(provider)) as Contract;
  await mined(provider, coin.transfer!(owner.address, 1));
  expect(await coin.balanceOf!(holder.address)).toBe(10n ** 24n - 1n);
}

async function expectState(provider: JsonRpcProvider, dump: string) {
  const lines = dump.trim().split('\n').slice(1);
  let slots = 0;
  for (const { address, balance, nonce, code = '0x', storage = {} } of lines.map(line => JSON.parse(line))) {
    const found = [provider.getBalance(address), provider.getTransactionCount(address), provider.getCode(address)];
    expect(await Promise.all(found), address).toEqual([BigInt(balance), nonce, code]);
    const entries = Object.entries<string>(storage);
    for (let at = 0; at < entries.length; at += 100) {
      const page = entries.slice(at, at + 100);
      const values = await Promise.all(page.map(([key]) => provider.getStorage(address, key)));
      expect(values, address).toEqual(page.map(([, value]) => `0x${value.padStart(64, '0')}`));
    }
    slots += entries.length;
  }
  expect(slots).toBeGreaterThan(holders.length);
}

it('every balance, slot and code arrives, and owners go on with their keys and scripts', async () => {
  expect(BLOCKS).toHaveLength(STEPS.length);
  const cwd = temporaryDirectory();
  const net = join(cwd, 'net');
  await using geth = await startGeth({ [owner.address]: { balance: String(1_000_000n * ETHER) } });
  const old = connect(geth.url);
  const contracts = await buildChain(old, cwd);
  await runScript(old, contracts, 3n);
  const { stateRoot, number } = (await old.getBlock('latest'))!;

  function run(step: (typeof STEPS)[number], url?: string): string {
    const script = `geth() { command "${geth.program}" "$@"; }
      quorate() { if [ "$2" = create ]; then set -- "$@" --base-port 0; fi; "${process.execPath}" "${PROGRAM}" "$@"; }
      ${BLOCKS[STEPS.indexOf(step)]!.replace('http://127.0.0.1:8545', geth.url)}`;
    const env = {
      ...process.env,
      TOKEN: String(contracts.coin.target),
      LAST: String(number),
      ...(url && { QUORATE_RPC: url }),
    };
    return execFileSync('bash', ['-eo', 'pipefail', '-c', script], { cwd, env, encoding: 'utf8', stdio: 'pipe' });
  }

  run('holders');
  await geth.stop();
  cpSync(geth.directory, join(cwd, 'old'), { recursive: true });
  copyFileSync(join(geth.directory, 'genesis.json'), join(cwd, 'old-genesis.json'));
  run('dump');
  expect(() => run('create')).toThrow('--cache.preimages');
  run('replay');
  onTestFinished(async () => void (await runCommand(['network', 'down', net])));
  expect(run('create')).toContain(stateRoot);
  const nodes = nodeHomes(net);
  expect(nodes).toHaveLength(4);
  expect(run('query', nodes[0]!.rpcUrl)).toContain(String(10_002n * 10n ** 24n));
  for (const { rpcUrl } of nodes) await expectState(connect(rpcUrl), readFileSync(join(cwd, 'state.json'), 'utf8'));
  await runScript(connect(nodes[1]!.rpcUrl), contracts, 5n);
  await expectHolderToPay(connect(nodes[1]!.rpcUrl), contracts);
  await runCommand(['network', 'down', net]);
  expect((await runCommand(['node', 'verify', '--home', nodes[2]!.home, '--json'])).json().findings).toEqual([]);

  const real = join(cwd, 'real');
  (await runCommand(['network', 'create', '--out', real, '--base-port', '0', '--json'])).json();
  const importAnew = (step: 'import' | 'erc20'): string => {
    writeFileSync(join(cwd, 'genesis.json'), readFileSync(join(real, 'genesis.json')));
    return /genesisId +(\w+)/.exec(run(step))![1]!;
  };
  expect(importAnew('import')).toBe(importAnew('import'));
  const genesisId = importAnew('erc20');
  const homes = nodeHomes(real);
  for (const { home } of homes)
    for (const name of ['genesis.json', 'genesis.state']) copyFileSync(join(cwd, name), join(home, name));
  onTestFinished(async () => void (await runCommand(['network', 'down', real])));
  execFileSync(process.execPath, [PROGRAM, 'network', 'up', real]);
  const provider = connect(homes[0]!.rpcUrl);
  expect(await provider.send('chain_getStatus', {})).toMatchObject({ genesisId });
  expect(await provider.send('token_get', { token: 'COIN' })).toMatchObject({ supply: String(10_002n * 10n ** 24n) });
  const coin = contracts.coin.connect(provider) as Contract;
  for (let at = 0; at < holders.length; at += 100) {
    const balances = await Promise.all(holders.slice(at, at + 100).map(address => coin.balanceOf!(address)));
    expect(new Set(balances)).toEqual(new Set([10n ** 24n]));
  }
  await runScript(provider, contracts, 7n);
  await expectHolderToPay(provider, contracts);
});
