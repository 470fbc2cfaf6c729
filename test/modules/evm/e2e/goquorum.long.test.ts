/** Imports each form in which a real GoQuorum dumps its state. It is the program in GOQUORUM, or `goquorum` on the PATH. */

import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { encodeRlp, id, JsonRpcProvider, Wallet, ZeroAddress, ZeroHash } from 'ethers';
import { expect, it, onTestFinished } from 'vitest';
import { reservePorts } from '../../../../cli/network/port-reservation.ts';
import { needs } from '../../../support/needs.ts';
import { sh } from '../../../support/outside-programs.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { runCli } from '../../../unit/cli/run.ts';
import { genesisJson } from '../../../unit/ledger/fixtures.ts';

const PROGRAM = process.env.GOQUORUM ?? 'goquorum';
const GOQUORUM = needs('a build of GoQuorum in GOQUORUM', spawnSync(PROGRAM, ['version']).status === 0);
const MANUAL = readFileSync(join(import.meta.dirname, '../../../../docs/migrating.md'), 'utf8');
const FORKS = ['homestead', 'eip150', 'eip155', 'eip158', 'byzantium', 'constantinople', 'petersburg', 'istanbul'];
/** Stores 42 in slot 1, and deploys the code 0x00. */
const INIT_CODE = '0x602a60015560016000f3';

const validator = new Wallet(id('validator'));
const owner = new Wallet(id('owner'));

const genesis = {
  config: {
    chainId: 4242,
    isQuorum: true,
    ...Object.fromEntries(FORKS.map(fork => [`${fork}Block`, 0])),
    qbft: { epochlength: 30_000, blockperiodseconds: 1, policy: 0, ceil2Nby3Block: 0 },
  },
  extraData: encodeRlp([ZeroHash, [validator.address], [], '0x', []]),
  mixHash: '0x63746963616c2062797a616e74696e65206661756c7420746f6c6572616e6365',
  gasLimit: '0x1000000',
  difficulty: '0x1',
  alloc: {
    [owner.address]: { Balance: '1000', nonce: '0x11', comment: 'the owner' },
    [`0x${'22'.repeat(20)}`]: { balance: '0', CODE: '0x00', Storage: { '0x00': '0x2a' } },
  },
};

it('every form of its dump gives the state root of its block', GOQUORUM, async () => {
  const cwd = temporaryDirectory();
  const env = { PRIVATE_CONFIG: 'ignore' };
  const run = (script: string, LAST = '') =>
    sh(`geth() { command "${PROGRAM}" "$@"; }\n${script}`, cwd, { ...env, LAST });
  const file = (name: string, content: string): string => {
    writeFileSync(join(cwd, name), content);
    return join(cwd, name);
  };
  const importing = (dump: string) => {
    const target = ['--genesis', file('new.json', JSON.stringify(genesisJson())), '--member', 'org0'];
    return runCli(['evm', 'import', file('dump', dump), ...target, '--json']);
  };
  file('genesis.json', JSON.stringify(genesis));
  file('config.toml', '[Node.P2P]\nListenAddr = "127.0.0.1:0"\n');
  await run('geth --datadir old init genesis.json');
  const port = reservePorts(1);
  const flags = `--config config.toml --datadir old --nodekeyhex ${validator.privateKey.slice(2)} --networkid 4242
    --nat none --nodiscover --ipcdisable --syncmode full --cache 64 --mine --miner.threads 1 --miner.gasprice 0
    --http --http.addr 127.0.0.1 --http.port ${port} --http.api eth,debug`;
  const child = spawn(PROGRAM, flags.split(/\s+/), { cwd, env: { ...process.env, ...env }, stdio: 'ignore' });
  const exited = once(child, 'exit');
  onTestFinished(() => void child.kill());
  const url = `http://127.0.0.1:${port}`;
  const provider = new JsonRpcProvider(url, 4242, { staticNetwork: true, cacheTimeout: -1, pollingInterval: 100 });
  onTestFinished(() => provider.destroy());
  await expect.poll(() => provider.getBlockNumber().catch(() => 0)).toBeGreaterThan(0);
  for (const transaction of [{ to: ZeroAddress, value: 1 }, { data: INIT_CODE }])
    await (await owner.connect(provider).sendTransaction({ ...transaction, type: 0, gasLimit: 200_000 })).wait();
  const [first, last] = await Promise.all(
    ['0x0', 'latest'].map(at => provider.send('eth_getBlockByNumber', [at, false])),
  );

  async function answer(method: string, ...params: unknown[]): Promise<string> {
    const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
    return (await fetch(url, { method: 'POST', headers: { 'content-type': 'application/json' }, body })).text();
  }
  const pageFrom = (start: string) => answer('debug_accountRange', last.number, start, 3, false, false, false);
  const page = await pageFrom('');
  const dumps = [await answer('debug_dumpBlock', last.number), page + (await pageFrom(JSON.parse(page).result.next))];
  child.kill('SIGINT');
  await exited;

  const LAST = String(Number(last.number));
  await run(/`(geth .*dump \$LAST.*?)`/.exec(MANUAL)![1]!, LAST);
  dumps.push(readFileSync(join(cwd, 'state.json'), 'utf8'));
  for (const form of ['--iterative', '--incompletes', '--iterative --incompletes'])
    dumps.push(await run(`geth --datadir old dump ${form} ${last.hash}`));
  const whole = { stateRoot: last.stateRoot, isRootCompared: true, accounts: 4, contracts: 2, slots: 2 };
  for (const dump of dumps) expect((await importing(dump)).json(), dump).toMatchObject(whole);
  expect((await importing(JSON.stringify(genesis))).json().stateRoot).toBe(first.stateRoot);

  expect((await importing(page)).stderr).toContain('DUMP_INCOMPLETE');
  for (const [form, advice] of [
    ['', 'geth dump NUMBER'],
    ['latest', 'an error of the program'],
    [`--nocode ${LAST}`, '--nocode'],
    [`--nostorage ${LAST}`, '--nostorage'],
    [`--iterative 0 ${LAST}`, 'several states'],
  ])
    expect((await importing(await run(`geth --datadir old dump ${form} || true`))).stderr).toContain(advice);
});
