import { existsSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { concat, createPublicClient, http, pad } from 'viem';
import { expect, it, onTestFinished } from 'vitest';
import { rpcUrlOf } from '../../../../cli/network/directory.ts';
import { lastBlockOf } from '../../../../modules/evm/cli/import/conversion.ts';
import { bytesOf } from '../../../../modules/evm/rules/addresses.ts';
import { loadGenesis } from '../../../../node/home/home.ts';
import { expectRefusal, runCommand } from '../../../e2e/command-line.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { spawnCli } from '../../../unit/cli/run.ts';

const DUMP = join(import.meta.dirname, '../dumps/geth-lines.dump');
const CONTRACT = '0x00000000000000000000000000000000000abcde';

const quorate = async (...args: string[]) => (await runCommand([...args, '--json'])).json();
const creating = (net: string) => ['network', 'create', '--validators', '1', '--base-port', '0', '--out', net];
const importing = (genesis: string) => ['evm', 'import', DUMP, '--genesis', genesis, '--member', 'org0'];

it('needs the state file to build block 0, and carries it to new homes and through backups', async () => {
  const scratch = temporaryDirectory();
  const net = join(scratch, 'net');
  const home = join(net, 'node0');
  const stateFile = join(home, 'genesis.state');
  const created = await quorate(...creating(net), '--evm-state', DUMP);
  expect(created.imported).toMatchObject({ genesisId: created.genesisId, slots: 2 });
  onTestFinished(async () => void (await runCommand(['network', 'down', net])));
  const up = ['network', 'up', net, '--json'];

  async function expectContract(): Promise<void> {
    (await runCommand(up, spawnCli)).json();
    const client = createPublicClient({ transport: http(rpcUrlOf(home)) });
    expect(BigInt((await client.call({ to: CONTRACT })).data!)).toBe(42n);
    await quorate('network', 'down', net);
  }

  const content = readFileSync(stateFile);
  writeFileSync(stateFile, content.subarray(1));
  expect((await runCommand(['doctor', '--home', home])).stdout).toMatch(/fault +import +GENESIS_STATE_DIFFERS/);
  rmSync(stateFile);
  expect(await expectRefusal(up, 1, spawnCli)).toBe('GENESIS_STATE_MISSING');
  const joining = ['node', 'create', '--home', join(scratch, 'new'), '--genesis'];
  expect(await expectRefusal([...joining, join(home, 'genesis.json')])).toBe('GENESIS_STATE_MISSING');
  await quorate(...joining, join(net, 'genesis.json'));
  renameSync(join(scratch, 'new', 'genesis.state'), stateFile);
  await expectContract();

  const backup = join(scratch, 'backup.tar');
  await quorate('node', 'backup', '--home', home, '--out', backup);
  rmSync(stateFile);
  await expectContract();
  expect((await runCommand(['doctor', '--home', home])).stdout).toMatch(/warning +import +GENESIS_STATE_MISSING/);
  expect(await expectRefusal(['node', 'verify', '--home', home])).toBe('GENESIS_STATE_MISSING');
  writeFileSync(stateFile, content.subarray(1));
  expect(await expectRefusal(['node', 'backup', '--home', home, '--out', `${backup}2`])).toBe('BACKUP_INCOMPLETE');
  expect(await expectRefusal(['node', 'restore', `${backup}2.incomplete`, '--check'])).toBe('BACKUP_INCOMPLETE');
  const restored = join(scratch, 'restored');
  await quorate('node', 'restore', backup, '--home', restored);
  expect(readFileSync(join(restored, 'genesis.state'))).toEqual(content);
  renameSync(join(restored, 'genesis.state'), stateFile);
  expect(await quorate('node', 'verify', '--home', home)).toMatchObject({ findings: [], complete: true });
});

it('leaves a genesis as it is if the disk is full, or its network has begun', async () => {
  const net = join(temporaryDirectory(), 'net');
  const genesis = join(net, 'genesis.json');
  await quorate(...creating(net), '--ether', 'GAS', '--code-bytes-max', '49152');
  expect(loadGenesis(genesis).evm).toEqual({ ether: 'GAS', codeBytesMax: 49_152, firstBlockNumber: 0, state: null });
  onTestFinished(async () => void (await runCommand(['network', 'down', net])));
  const before = [readdirSync(net), readFileSync(genesis)];
  const full = await spawnCli([...importing(genesis), '--ether', 'ETH'], { isDiskFull: true });
  expect(full.stderr).toContain('EFBIG');
  (await runCommand(['network', 'up', net, '--json'], spawnCli)).json();
  for (const path of [genesis, join(net, 'node0', 'genesis.json')])
    expect(await expectRefusal(importing(path))).toBe('NETWORK_BEGUN');
  expect([readdirSync(net), readFileSync(genesis)]).toEqual(before);
});

it('creates no network from a state that it cannot import', async () => {
  const net = join(temporaryDirectory(), 'net');
  expect(await expectRefusal([...creating(net), '--evm-state', DUMP, '--engine', 'pow'])).toBe('GENESIS_IMPORT_ENGINE');
  expect(await expectRefusal([...creating(net), '--erc20', CONTRACT], 2)).toBe('USAGE');
  const warped = join(net, '..', 'anvil.json');
  const block = { timestamp: Math.round(Date.now() / 1_000) + 86_400 };
  writeFileSync(warped, JSON.stringify({ block, accounts: { [CONTRACT]: { balance: '0x1' } } }));
  expect((await runCommand([...creating(net), '--evm-state', warped])).stderr).toContain('24 hours in the future');
  expect(existsSync(net)).toBe(false);
});

it('counts on from the last block of the old chain', async () => {
  const net = join(temporaryDirectory(), 'net');
  await quorate(...creating(net), '--evm-state', DUMP, '--last-block', '0x3e8', '--params', 'heartbeatMs=1000');
  onTestFinished(async () => void (await runCommand(['network', 'down', net])));
  (await runCommand(['network', 'up', net, '--json'], spawnCli)).json();
  const client = createPublicClient({ transport: http(rpcUrlOf(join(net, 'node0')), { retryCount: 0 }), cacheTime: 0 });
  await eventually('a block', async () => (await client.getBlockNumber()) > 1_000n);
  const [first, second] = await Promise.all([1_000n, 1_001n].map(blockNumber => client.getBlock({ blockNumber })));
  expect([first.number, second.parentHash]).toEqual([1_000n, first.hash]);
  // Returns NUMBER, and the BLOCKHASH of the block before.
  const { data } = await client.call({ data: '0x435f52600143034060205260405ff3', blockNumber: 1_001n });
  expect(data).toBe(concat([pad('0x03e9'), first.hash]));
  expect((await client.getLogs({ fromBlock: 1_000n }))[0]).toMatchObject({
    blockNumber: 1_001n,
    blockHash: second.hash,
  });
  await expect(client.getLogs({ fromBlock: 999n })).rejects.toThrow('has it from block 1000 on');
  await expect(client.getBlock({ blockNumber: 999n })).rejects.toThrow('has it from block 1000 on');
});

it('asks for that block if a contract may read block numbers', () => {
  const lastOf = (code, options = {}, dump = {}, slots = []) =>
    lastBlockOf(
      { root: '0x', lastBlock: null, codes: new Map([['0x1', bytesOf(code)]]), ...dump },
      [{ address: CONTRACT, codeHash: '0x1', slots }],
      options,
    );
  expect(['0x604300', '0x0043'].map(code => lastOf(code))).toEqual([0, 0]);
  expect(() => lastOf('0x005b43')).toThrow('may read block numbers');
  expect(lastOf('0x43', { lastBlock: 0 })).toBe(0);
  expect(lastOf('0x43', {}, { root: null })).toBe(0);
  expect(() => lastOf('0x43', {}, { root: null }, ['a slot'])).toThrow('may read block numbers');
  expect(lastOf('0x43', {}, { lastBlock: 13 })).toBe(13);
  expect(() => lastOf('0x43', { lastBlock: 3 }, { lastBlock: 13 })).toThrow('the dump is of block 13');
});
