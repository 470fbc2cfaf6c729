/** Ponder and Foundry, installed from the registry, on a network with ether. */
import { execFileSync, spawn } from 'node:child_process';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { erc20Abi, getContractAddress, keccak256, pad, toHex, zeroAddress } from 'viem';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { reservePorts } from '../../../../cli/network/port-reservation.ts';
import { keylessAccountOf, tokenAddressOf } from '../../../../modules/evm/rules/addresses.ts';
import { CREATE2_DEPLOYER } from '../../../../modules/evm/rules/predeploys.ts';
import { eventually } from '../../../support/wait-until.ts';
import { dataOf as callOf, SIGNER } from '../rules/harness.ts';
import { dataOf, startSession } from './session.ts';

const QRT = tokenAddressOf('QRT');
const HOLDERS = Array.from({ length: 40 }, (_, i) => keccak256(toHex(i)).slice(0, 42));
let session: Awaited<ReturnType<typeof startSession>>;

beforeAll(async () => {
  session = await startSession(4, ['pbft', 'heartbeatMs=1000']);
});
afterAll(() => session.network.close());

function project(name: string, packages: string[], files: Record<string, string>) {
  const cwd = join(session.network.scratch, name);
  for (const [path, text] of Object.entries({ 'package.json': '{ "type": "module" }', ...files })) {
    mkdirSync(dirname(join(cwd, path)), { recursive: true });
    writeFileSync(join(cwd, path), text);
  }
  execFileSync('npm', ['install', '--no-audit', ...packages], { cwd, stdio: 'pipe' });
  return cwd;
}

/** Moves QRT in every way at once: on the ledger, as an ERC-20, as ether, and by a contract. */
async function moveTokens(round: number) {
  const { run, client, bank, network } = session;
  const file = join(network.scratch, `payments-${round}.csv`);
  writeFileSync(
    file,
    [
      'to,amount,token,name',
      ...HOLDERS.map(at => `${keylessAccountOf(at)},${round},QRT,${round}-${at.slice(0, 12)}`),
    ].join('\n'),
  );
  const nonce = await client.getTransactionCount({ address: SIGNER });
  const calls = HOLDERS.flatMap(to => [
    { to, value: 1n },
    { to: QRT, data: callOf(erc20Abi, 'transfer', to, 2) },
    { to: bank, data: dataOf('payOnceOfTwice', to, 1) },
    { to: bank, data: dataOf('deposit'), value: 1n },
  ]);
  const [, ...hashes] = await Promise.all([
    run('wallet', 'send', 'treasury', '--file', file),
    ...calls.map((call, at) => client.sendTransaction({ ...call, chain: null, gas: 300_000n, nonce: nonce + at })),
  ]);
  await client.waitForTransactionReceipt({ hash: hashes.at(-1) });
}

it('Ponder follows a token from block 0 under load, and its balances are those of balanceOf', async () => {
  const { client, network } = session;
  const cwd = project('indexer', ['ponder@0.16.10', 'hono@4', 'viem@2'], {
    'ponder.config.ts': `import { createConfig } from 'ponder'; import { erc20Abi } from 'viem';
      export default createConfig({
        chains: { quorate: { id: ${await client.getChainId()}, rpc: '${network.urls[3]}', pollingInterval: 200 } },
        contracts: { Token: { chain: 'quorate', abi: erc20Abi, address: '${QRT}', startBlock: 0, includeTransactionReceipts: true } } });`,
    'ponder.schema.ts': `import { onchainTable } from 'ponder';
      export const holder = onchainTable('holder', t => ({ id: t.hex().primaryKey(), balance: t.bigint().notNull() }));`,
    'src/index.ts': `import { ponder } from 'ponder:registry'; import { holder } from 'ponder:schema';
      ponder.on('Token:Transfer', async ({ event: { args }, context: { db } }) => {
        for (const [id, change] of [[args.from, -args.value], [args.to, args.value]])
          await db.insert(holder).values({ id, balance: change }).onConflictDoUpdate(row => ({ balance: row.balance + change }));
      });`,
    'src/api/index.ts': `import { db } from 'ponder:api'; import { holder } from 'ponder:schema'; import { Hono } from 'hono';
      export default new Hono().get('/holders', async c => c.json((await db.select().from(holder)).map(row => [row.id, String(row.balance)])));`,
  });
  for (let round = 1; round <= 3; round++) await moveTokens(round);
  const port = reservePorts(1);
  const env = { ...process.env, PONDER_TELEMETRY_DISABLED: 'true' };
  const args = ['start', '--schema', 'test', '--hostname', '127.0.0.1', '--port', String(port)];
  const ponder = spawn(join(cwd, 'node_modules/.bin/ponder'), args, { cwd, env });
  onTestFinished(() => void ponder.kill());
  let log = '';
  for (const stream of [ponder.stdout, ponder.stderr]) stream.on('data', text => (log += text));
  const ask = path => fetch(`http://127.0.0.1:${port}/${path}`).catch(() => null);
  let round = 4;
  while (!(await ask('ready'))?.ok) {
    expect(ponder.exitCode, log).toBeNull();
    await moveTokens(round++);
  }
  for (const last = round + 10; round < last;) await moveTokens(round++);
  const head = Number(await client.getBlockNumber());
  await eventually('the head', async () => (await (await ask('status')).json()).quorate.block.number >= head);
  const balances = (await (await ask('holders')).json()).filter(([id]) => id !== zeroAddress);
  expect(balances.length).toBeGreaterThan(HOLDERS.length + 2);
  for (const [id, balance] of balances)
    expect(
      String(await client.readContract({ address: QRT, abi: erc20Abi, functionName: 'balanceOf', args: [id] })),
      id,
    ).toBe(balance);
  // Ponder also logs a reorg when its own polls overtake each other, so the hashes are compared here.
  expect(log).not.toMatch(/unrecoverable|inconsistent|ERROR/i);
  const blocks = [];
  for (let blockNumber = 0n; blockNumber <= head; blockNumber++) blocks.push(await client.getBlock({ blockNumber }));
  expect(blocks.slice(1).map(({ parentHash }) => parentHash)).toEqual(blocks.slice(0, -1).map(({ hash }) => hash));
});

it('forge script deploys with a salt', async () => {
  const solc = join(import.meta.dirname, '../../../../node_modules/solc');
  const cwd = project('forge', ['@foundry-rs/forge@1.7.1'], {
    'foundry.toml': '[profile.default]\nsolc = "./solc.cjs"\noffline = true',
    // Forge would download a compiler.
    'solc.cjs': `#!${process.execPath}
      const solc = require('${solc}');
      const input = () => require('node:fs').readFileSync(0, 'utf8');
      console.log(process.argv.includes('--version') ? 'Version: ' + solc.version() : solc.compile(input()));`,
    'script/Deploy.sol': `pragma solidity ^0.8.28;
      interface Vm { function startBroadcast() external; }
      contract Counter { uint public x = 7; }
      contract Deploy { function run() external {
        Vm(address(uint160(uint(keccak256("hevm cheat code"))))).startBroadcast();
        new Counter{salt: bytes32(uint(5))}();
      } }`,
  });
  execFileSync('chmod', ['+x', join(cwd, 'solc.cjs')]);
  const [forge] = globSync(`${cwd}/node_modules/@foundry-rs/forge-*/bin/forge`);
  const run = (...args) => execFileSync(forge, args, { cwd, encoding: 'utf8', stdio: 'pipe' }).trim();
  run(
    'script',
    'script/Deploy.sol:Deploy',
    '--rpc-url',
    session.url,
    '--private-key',
    `0x${'11'.repeat(32)}`,
    '--broadcast',
  );
  const bytecode = JSON.parse(readFileSync(join(cwd, 'out/Deploy.sol/Counter.json'), 'utf8')).bytecode.object;
  const to = getContractAddress({ opcode: 'CREATE2', from: CREATE2_DEPLOYER, salt: pad('0x05'), bytecode });
  expect((await session.client.call({ to, data: '0x0c55699c' })).data).toBe(pad('0x07'));
});
