/** A member that floods is stopped at its budget, through every interface, while another goes on. */
import { randomBytes } from 'node:crypto';
import { join } from 'node:path';
import { Etcd3 } from 'etcd3';
import { createWalletClient, http } from 'viem';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { openWallet } from '../../cli/wallet/store.ts';
import { submitMany } from '../../client/transactions/submit-many.ts';
import { createTransactionBody, operationOf, signBody } from '../../client/transactions/transaction.ts';
import { transactionText } from '../../client/transactions/transaction-file.ts';
import { put } from '../../ledger/system/kv/put.ts';
import { type Fault, unwrap } from '../../ledger/types/errors.ts';
import { juteList } from '../../modules/coordination/gateway/zookeeper/jute.ts';
import { ERRORS } from '../../modules/coordination/gateway/zookeeper/protocol.ts';
import { loadConfig } from '../../node/home/config.ts';
import { type Gateway, type Gateways, startGateways } from '../modules/coordination/gateway/e2e/gateway.ts';
import { openRaw } from '../modules/coordination/gateway/e2e/zookeeper-session.ts';
import { SIGNER, signer } from '../modules/evm/rules/harness.ts';
import { avoidMidnight } from '../support/same-day.ts';
import { eventually } from '../support/wait-until.ts';
import { runCommand } from './command-line.ts';

const BUDGET = 200_000;

let all: Gateways;
let [etcd, zookeeper]: Gateway[] = [];

const budgetOf = async (member: string) => (await all.quorate('members', 'budget', member)).budgets[0];
const creation = (path: string) => [path, null, juteList([[31, 'world', 'anyone']]), 0];

/** One for each call: after an error, its circuit breaker refuses the next. */
function etcdClient(): Etcd3 {
  const client = new Etcd3({ hosts: etcd!.address });
  onTestFinished(() => client.close());
  return client;
}

async function voteFor(bytes: number): Promise<void> {
  const { transaction } = await all.quorate(
    'validators',
    'propose',
    'set',
    `budget.bytesPerDay=${bytes}`,
    ...all.as(0),
  );
  await all.quorate('validators', 'vote', transaction, ...all.as(1));
}

beforeAll(async () => {
  await avoidMidnight();
  all = await startGateways(2);
  [etcd, zookeeper] = await Promise.all([all.start('etcd', 0, 'apps'), all.start('zookeeper', 0, 'zoo')]);
  await all.quorate('evm', 'allow', SIGNER, '--member', 'org0', ...all.as(0));
  await voteFor(BUDGET);
});
afterAll(() => all.close());

it('stops a member that floods, while another goes on, until a vote for more', async () => {
  const { network } = all;
  const rpc = rpcClient({ urls: [network.urls[0]!] });
  const session = await openRaw(zookeeper!);
  const { chainId, now } = unwrap(await rpc.call('chain_getStatus', {}));
  const wallet = await openWallet(network.directory, 'org0', { passphraseFile: network.passphraseFile });
  const flood = Array.from({ length: 300 }, (_, i) => {
    const operations = [
      operationOf(put, { key: `flood/${i}`, value: randomBytes(2_000), ttlMs: null, condition: null }),
    ];
    const draft = { chainId, sender: wallet.address, validUntil: Date.parse(now) + 300_000, operations };
    return signBody(createTransactionBody(draft), wallet.key);
  });
  // It stays in the pool, as the transaction that it waits for is never sent.
  const parked = await signBody(
    createTransactionBody({ ...(await flood[0]!).body, after: '0'.repeat(64) }),
    wallet.key,
  );
  unwrap(await rpc.call('tx_submit', { tx: transactionText(parked) }));
  const faults: Fault[] = [];
  const { succeeded } = await submitMany([rpc], await Promise.all(flood), {
    onOutcome: (_, outcome) => void (outcome.ok || faults.push(outcome.error)),
  });

  const { usedBytes, resetsAt, isSpent } = await budgetOf('org0');
  expect(isSpent).toBe(true);
  expect(usedBytes - BUDGET).toBeLessThan(5_000);
  expect(succeeded).toBeGreaterThan(30);
  expect(faults).toHaveLength(300 - succeeded);
  for (const { code, data } of faults)
    expect([data?.lastError ?? code, data?.resumesAt]).toEqual(['OVER_BUDGET', resetsAt]);
  for (const url of network.urls) {
    const node = rpcClient({ urls: [url] });
    await eventually(
      'the pool is empty',
      async () => unwrap(await node.call('mempool_getStatus', {})).transactions === 0,
    );
  }
  // Without its memory of what it has dropped, the node would wait, and answer NOT_FINAL_YET.
  expect(await rpc.call('tx_wait', { id: parked.id, timeoutMs: 1 })).toMatchObject({ error: { code: 'OVER_BUDGET' } });
  await all.quorate('kv', 'put', 'other', 'value', ...all.as(1));
  expect(await budgetOf('org1')).toMatchObject({ isSpent: false });

  const refused = await runCommand(all.line(0, 'kv', 'put', 'one', 'more', ...all.as(0)));
  expect([refused.code, refused.stderr]).toEqual([
    1,
    expect.stringMatching(`OVER_BUDGET: .* can go on at ${resetsAt}`),
  ]);
  const ethereum = createWalletClient({ account: signer, transport: http(network.urls[0]) });
  const payment = { to: SIGNER, gas: 21_000n, chain: null } as const;
  await expect(ethereum.sendTransaction(payment)).rejects.toThrow(`can go on at ${resetsAt}`);
  await expect(etcdClient().put('a').value('1').exec()).rejects.toThrow('database space exceeded');
  expect(await etcdClient().get('a').string()).toBeNull();
  expect((await openRaw(zookeeper!, 30_000, session.id, session.password)).granted).toBe(0);
  const reader = await openRaw(zookeeper!);
  expect((await reader.call('exists', '/', false)).error).toBe(ERRORS.ok);
  expect((await reader.call('create', creation('/a'))).error).toBe(ERRORS.quotaExceeded);

  const { host, port } = loadConfig(join(network.homes[0]!, 'config.toml'), {}).metrics.listen;
  const metrics = await (await fetch(`http://${host}:${port}/metrics`)).text();
  expect(metrics).toContain(`quorate_budget_used_ratio{member="org0"} ${usedBytes / BUDGET}\n`);
  const page = await (await fetch(`${network.urls[0]}/member/org0`, { headers: { accept: 'text/html' } })).text();
  expect(page).toContain('Has used up its budget');
  expect(page).toMatch(/10\d% of its budget of 200 kB/);
  const shown = await runCommand(all.line(0, 'members', 'budget').slice(0, -1));
  expect(shown.stdout).toMatch(/^org0 +20[\d.]+ kB +10\d% +0 bytes +stopped$/m);

  await voteFor(200_000_000_000);
  await eventually('it has arrived', async () => !(await budgetOf('org0')).isSpent);
  expect((await budgetOf('org0')).reserveBytes).toBeGreaterThan(0);
  await all.quorate('kv', 'put', 'one', 'more', ...all.as(0));
  await etcdClient().put('a').value('1');
  expect((await reader.call('create', creation('/a'))).error).toBe(ERRORS.sessionExpired);
  expect((await (await openRaw(zookeeper!)).call('create', creation('/a'))).error).toBe(ERRORS.ok);
});
