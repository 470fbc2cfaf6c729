/** Votes on parameters and on the engine, as operators, pools and running clients see them. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { runningPid, stopNode } from '../../../../cli/network/process.ts';
import { openWallet } from '../../../../cli/wallet/store.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import {
  createTransactionBody,
  operationOf,
  signBody,
  signOperations,
} from '../../../../client/transactions/transaction.ts';
import { transactionText } from '../../../../client/transactions/transaction-file.ts';
import type { Signatory } from '../../../../client/wallet/signing-key.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { expectRefusal, runCommand, type UserNetwork } from '../../../e2e/command-line.ts';
import { eventually } from '../../../support/wait-until.ts';
import { type Gateways, startGateways } from '../../coordination/gateway/e2e/gateway.ts';
import { rpcOf } from '../../evm/e2e/session.ts';

let gateways: Gateways;
let network: UserNetwork;
let rpc: Rpc;
let wallet: Signatory;

const at = () => ['--home', network.directory, '--rpc', network.urls[0]!];
const as = (name: string) => ['--wallet', name, '--passphrase-file', network.passphraseFile, ...at()];
const text = async (...args: string[]) => (await runCommand([...args, ...at()])).stdout;
const page = async (path: string) => (await (await fetch(network.urls[0] + path)).text()).replace(/<[^>]*>/g, '');
const proposing = (...args: string[]) => ['validators', 'propose', ...args, ...as('org0'), '--json'];
const propose = async (...args: string[]) => (await runCommand(proposing(...args))).json<{ id: string }>().id;
const vote = (id: string) => runCommand(['validators', 'vote', id, ...as('org1')]);
const set = async (...args: string[]) => expect((await vote(await propose('set', ...args))).code).toBe(0);

beforeAll(async () => {
  gateways = await startGateways(2);
  ({ network } = gateways);
  rpc = rpcClient({ urls: [network.urls[0]!] });
  wallet = await openWallet(network.directory, 'org0', { passphraseFile: network.passphraseFile });
});
afterAll(() => gateways?.close());

it('shows a proposal with its votes, and then its values until their height', async () => {
  const id = await propose('set', 'limits.operationsMax=50', 'budget.bytesPerDay=none', '--from-height', '9000');
  const setting = 'budget.bytesPerDay=none limits.operationsMax=50';
  expect(await text('validators', 'proposals')).toMatch(new RegExp(`set ${setting} from height 9000 .+ 1 of 2 needed`));
  expect(await page('/parameters')).toMatch(new RegExp(`sets ${setting} from height 9000.+in favour: 1 of 2`, 's'));
  expect(JSON.parse(await text('node', 'status', '--json'))).toMatchObject({
    parameters: { 'limits.operationsMax': 100 },
    proposals: [{ id, votes: ['org0'], inFavour: 1, needed: 2 }],
  });
  expect((await vote(id)).stderr).toContain('limits.operationsMax: 100 → 50, from height 9000');
  expect(await text('validators', 'parameters')).toMatch(
    /^limits.operationsMax +100 +10 to 100 +50 from height 9000$/m,
  );
  expect(await page('/parameters')).toContain(`From block 9000: ${setting}`);
  await set('limits.operationsMax=100', 'budget.bytesPerDay=50000000000', '--from-height', '9000');
  expect(JSON.parse(await text('node', 'status', '--json'))).toMatchObject({ scheduled: [], proposals: [] });
  expect(await expectRefusal(proposing('set', 'limits.operationsMax=50', '--from-height', '1'), 2)).toBe('USAGE');
  expect(await expectRefusal(proposing('set', 'limits.blockBytesMax=16384'))).toBe('PARAMETERS_CONFLICT');
});

it('pools and a running gateway follow a lowered and a raised limit', async () => {
  const { address } = await gateways.start('etcd', 0, 'apps');
  async function write(key: string, bytes: number) {
    const body = JSON.stringify({ key: btoa(key), value: btoa('x'.repeat(bytes)) });
    return JSON.parse(await (await fetch(`http://${address}/v3/kv/put`, { method: 'POST', body })).text());
  }
  const status = unwrap(await rpc.call('chain_getStatus', {}));
  const operations = Array.from({ length: 8 }, (_, i) =>
    operationOf(put, { key: `org0/${i}`, value: new Uint8Array(4_000), ttlMs: null, condition: null }),
  );
  // It stays in the pool, as the transaction that it waits for is never sent.
  const { id: after, body } = await signOperations(status, wallet, operations);
  const held = transactionText(await signBody(createTransactionBody({ ...body, after }), wallet.key));
  unwrap(await rpc.call('tx_submit', { tx: held }));
  const pooled = async () => unwrap(await rpc.call('mempool_getStatus', {})).transactions;
  expect(await pooled()).toBe(1);

  await set('limits.transactionBytesMax=16384', 'limits.eventBytesMax=8192', 'limits.operationsMax=10');
  const written = await Promise.all(Array.from({ length: 60 }, (_, i) => write(`k${i}`, 10)));
  expect(new Set(written.map(({ header }) => header.revision)).size).toBe(60);
  expect((await write('k', 20_000)).message).toContain('too large');
  await eventually('the pool drops what no block can record', async () => (await pooled()) === 0);
  expect(await rpc.call('tx_submit', { tx: held })).toMatchObject({ error: { code: 'TRANSACTION_TOO_LARGE' } });

  await set('limits.transactionBytesMax=262144');
  await eventually('the gateway takes more than genesis allowed', async () => 'header' in (await write('k', 200_000)));
});

it('contracts get more gas and code, and earlier blocks keep theirs', async () => {
  const eth = rpcOf(network.urls[0]!);
  // return(0, 131072)
  const data = '0x620200005ff3';
  const artifact = join(network.scratch, 'Largest.json');
  writeFileSync(artifact, JSON.stringify({ abi: [], bytecode: data }));
  const deploying = ['contract', 'deploy', artifact, ...as('org0'), '--json'];
  await set('contracts.codeBytesMax=131072');
  expect(await expectRefusal(deploying)).toBe('HALTED');
  const before = await eth('eth_getBlockByNumber', 'latest', false);

  await set('contracts.gasMax=30000000');
  const { id, gasUsed } = (await runCommand(deploying)).json<{ id: string; gasUsed: number }>();
  expect(gasUsed).toBeGreaterThan(2 ** 24);
  expect(Number((await eth('eth_getBlockByNumber', 'latest', false)).gasLimit)).toBe(110_000_000);
  expect(Number(before.gasLimit)).toBe(96_777_216);
  expect(await eth('eth_getBlockByNumber', before.number, false)).toEqual(before);
  expect(Number(await eth('eth_estimateGas', { data }))).toBeGreaterThanOrEqual(gasUsed);
  expect((await eth('eth_estimateGas', { data }, before.number)).message).toContain('gas');

  const recorded = await eth('eth_getTransactionByHash', `0x${id}`);
  await set('contracts.gasMax=16777216', 'contracts.codeBytesMax=24576');
  expect(await eth('eth_getTransactionByHash', recorded.hash)).toEqual(recorded);
  const trace = await eth('debug_traceTransaction', recorded.hash, { tracer: 'callTracer' });
  expect([Number(trace.gasUsed), trace.error]).toEqual([gasUsed, undefined]);
});

it('a move to an engine that tolerates less says so, and one without its quorum names who is missing', async () => {
  const proposed = await runCommand(proposing('engine', 'raft'));
  expect(proposed.stderr).toMatch(/^raft tolerates less: .+ needs the vote of every validator$/m);
  await vote(proposed.json<{ id: string }>().id);
  const back = await propose('engine', 'pbft');
  expect(await text('validators', 'parameters')).toMatch(/^engine +pbft from height 1, then raft from height \d+$/m);
  // It stays connected.
  const frozen = runningPid(network.homes[1]!)!;
  process.kill(frozen, 'SIGSTOP');
  try {
    const voted = await runCommand(['validators', 'vote', back, ...as('org1'), '--offline']);
    expect(voted.stderr).toMatch(/^note: node1 of org1 .+ \(QUORUM_AWAY\)/m);
    expect(await text('node', 'status')).toMatch(/^ +missing\n +- .+ node1 of org1$/m);
  } finally {
    process.kill(frozen, 'SIGCONT');
  }
  await stopNode(network.homes[1]!);
  expect(await expectRefusal(['node', 'standby', 'create', '--home', network.homes[1]!])).toBe('SIGNER_ENGINE');
});
