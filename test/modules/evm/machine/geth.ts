/** A node of go-ethereum on loopback, without peers. It is the `geth` on the PATH, or else one that Go builds. */

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { reservePorts } from '../../../../cli/network/port-reservation.ts';
import { hexOf } from '../../../../modules/evm/rules/addresses.ts';
import { wordOf } from '../../../../modules/evm/rules/native/abi.ts';
import type { Hex, Message } from '../../../../modules/evm/rules/port.ts';
import type { Accounts } from './world.ts';

const PACKAGE = 'github.com/ethereum/go-ethereum/cmd/geth@v1.17.10';

export const hasGeth = () => spawnSync('geth', ['version']).status === 0;

function findGeth(directory: string) {
  if (hasGeth()) return 'geth';
  execFileSync('go', ['install', PACKAGE], { env: { ...process.env, GOBIN: join(directory, 'bin') } });
  return join(directory, 'bin', 'geth');
}

export const quantity = (value: bigint | number) => `0x${BigInt(value).toString(16)}`;

export const callOf = ({ from, to, data, gasLimit, accessList }: Message) => ({
  from,
  to,
  input: hexOf(data),
  gas: quantity(gasLimit),
  accessList,
});

export const overridesOf = (accounts: Accounts) =>
  Object.fromEntries(
    Object.entries(accounts).map(([address, { code, balance = 0, storage = {} }]) => {
      const state = Object.fromEntries(Object.entries(storage).map(pair => (pair as Hex[]).map(wordOf)));
      return [address, { code, nonce: '0x1', balance: quantity(balance), state }];
    }),
  );

export async function startGeth(alloc: object = {}) {
  const directory = mkdtempSync(join(tmpdir(), 'quorate-geth-'));
  const program = findGeth(directory);
  // The chain of --dev can have a later fork than Osaka, and gives ether to the precompiles.
  const dumped = execFileSync(program, ['--dev', '--verbosity', '1', 'dumpgenesis'], { encoding: 'utf8' });
  const genesis = JSON.parse(dumped, (key, value) => (/^(amsterdam|bogota|0{30})/.test(key) ? undefined : value));
  Object.assign(genesis.alloc, alloc);
  writeFileSync(join(directory, 'genesis.json'), JSON.stringify(genesis));
  execFileSync(program, ['--verbosity', '1', '--datadir', directory, 'init', join(directory, 'genesis.json')]);
  const port = reservePorts(2);
  const flags = `--nat none --nodiscover --maxpeers 0 --port 0 --ipcdisable --authrpc.port ${port + 1}
    --dev --http --http.addr 127.0.0.1 --http.port ${port} --http.api eth,debug,txpool`;
  const child = spawn(program, ['--datadir', directory, ...flags.split(/\s+/)], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  const exited = once(child, 'exit');
  for await (const line of createInterface(child.stderr)) if (/HTTP server started.*auth=false/.test(line)) break;
  child.stderr.resume();
  async function stop() {
    child.kill();
    await exited;
  }
  return {
    program,
    directory,
    url: `http://127.0.0.1:${port}`,
    stop,
    async rpc(method: string, ...params: unknown[]) {
      const body = JSON.stringify({ jsonrpc: '2.0', id: 1, method, params });
      const headers = { 'content-type': 'application/json' };
      const response = await fetch(`http://127.0.0.1:${port}`, { method: 'POST', headers, body });
      const { result, error } = JSON.parse(await response.text());
      if (error) throw new Error(`${method}: ${error.message}`);
      return result;
    },
    async [Symbol.asyncDispose]() {
      await stop();
      rmSync(directory, { recursive: true });
    },
  };
}
