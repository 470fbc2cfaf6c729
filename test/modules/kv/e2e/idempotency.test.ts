/** Idempotency keys more than a year later, in a network that still runs the rules under which they could expire. */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { rpcClient } from '../../../../app/client.ts';
import { stopNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { openWallet } from '../../../../cli/wallet/store.ts';
import { onceKey, onceValue } from '../../../../client/idempotency/idempotency.ts';
import type { Rpc } from '../../../../client/rpc/rpc.ts';
import { sendOperations } from '../../../../client/transactions/send.ts';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { remove } from '../../../../ledger/system/kv/delete.ts';
import { ABSENT, TTL_MS_MAX } from '../../../../ledger/system/kv/key-value.ts';
import { put } from '../../../../ledger/system/kv/put.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import type { Operation } from '../../../../ledger/types/transaction.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { runCli } from '../../../unit/cli/run.ts';

it('nothing is done again, whether its key has no expiry, has expired, or was deleted as expired', async () => {
  const home = join(temporaryDirectory(), 'net');
  const passphraseFile = `${home}.passphrase`;
  writeFileSync(passphraseFile, 'for tests');
  const env = { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'for tests', QUORATE_RPC: 'http://127.0.0.1:1' };
  const run = (...args: string[]) => runCli(args, { env });
  await run('network', 'create', '--validators', '1', '--base-port', '0', '--out', home);
  for (const path of [join(home, 'genesis.json'), join(home, 'node0', 'genesis.json')])
    writeFileSync(path, JSON.stringify({ ...JSON.parse(readFileSync(path, 'utf8')), rulesVersion: 7 }));
  async function start(): Promise<Rpc> {
    env.QUORATE_RPC = (await networkUp(home))[0]!.rpcUrl;
    return rpcClient({ urls: [env.QUORATE_RPC] });
  }
  onTestFinished(async () => {
    vi.unstubAllEnvs();
    await stopNode(join(home, 'node0'));
  });
  let rpc = await start();
  const payer = await openWallet(home, 'treasury', { passphraseFile });
  const { address: to } = await openWallet(home, 'org0', { passphraseFile });
  const payment = [operationOf(transfer, { token: 'QRT', to, amount: 100n })];
  const send = async (operations: readonly Operation[], options = {}): Promise<string> =>
    unwrap(await sendOperations(rpc, payer, operations, options)).transaction;
  const forAYear = (key: string, done: readonly Operation[]): Operation =>
    operationOf(put, { key, value: onceValue(done), ttlMs: TTL_MS_MAX, condition: ABSENT });
  const paid = {
    kept: await send(payment, { once: 'kept' }),
    expired: await send([forAYear(onceKey(payer.address, 'expired'), payment), ...payment]),
    deleted: await send([forAYear(onceKey(payer.address, 'deleted'), payment), ...payment]),
  };
  await send([forAYear(onceKey('nightly', 'monday'), [])]);

  await stopNode(join(home, 'node0'));
  const later = `const now = Date.now; Date.now = () => now() + ${TTL_MS_MAX + 60_000};`;
  vi.stubEnv('NODE_OPTIONS', `--import=data:text/javascript,${encodeURIComponent(later)}`);
  rpc = await start();
  await send([operationOf(remove, { key: onceKey(payer.address, 'deleted'), condition: ABSENT })]);
  expect((await run('kv', 'prune', '--wallet', 'org0', '--json')).json()).toEqual({ deleted: 0 });

  for (const [name, id] of Object.entries(paid)) {
    expect(await send(payment, { once: name })).toBe(id);
    const paying = `wallet send treasury --to org0 --amount 1 --token QRT --once ${name} --json`;
    expect((await run(...paying.split(' '))).json()).toMatchObject({ id });
  }
  const locked = await run('kv', 'lock', 'nightly', '--once', 'monday', '--wallet', 'org0', '--', 'false');
  expect(locked).toMatchObject({ code: 0, stderr: expect.stringContaining('already done') });
});
