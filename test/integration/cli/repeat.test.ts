/** Commands and calls that are repeated after their outcome was lost, against a real node. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { closeSync, openSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from 'vitest';
import { rpcClient } from '../../../app/client.ts';
import { stopNode } from '../../../cli/network/process.ts';
import { networkUp } from '../../../cli/network/up.ts';
import { openWallet } from '../../../cli/wallet/store.ts';
import { onceKey, onceValue } from '../../../client/idempotency/idempotency.ts';
import type { Rpc } from '../../../client/rpc/rpc.ts';
import { type SendOptions, sendOperations } from '../../../client/transactions/send.ts';
import { waitUntilFinal } from '../../../client/transactions/submit.ts';
import { operationOf } from '../../../client/transactions/transaction.ts';
import type { Wallet } from '../../../client/wallet/wallet.ts';
import { put } from '../../../ledger/system/kv/put.ts';
import { transfer } from '../../../ledger/system/tokens/transfer.ts';
import type { Address } from '../../../ledger/types/address.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { type LossyProxy, startLossyProxy } from '../../support/lossy-proxy.ts';
import { LINUX } from '../../support/needs.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { type CommandResult, PROGRAM, runCli, spawnCli } from '../../unit/cli/run.ts';

const home = join(temporaryDirectory(), 'net');
const pending = join(home, 'pending');
const env = { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'for tests', QUORATE_RPC: 'http://127.0.0.1:1' };
let proxy: LossyProxy;
let rpc: Rpc;
let payee: Address;
let treasury: Wallet;

const run = (...args: string[]): Promise<CommandResult> => runCli(args, { env });

beforeAll(async () => {
  (await run('network', 'create', '--validators', '1', '--base-port', '0', '--out', home, '--json')).json();
  const { rpcUrl } = (await networkUp(home))[0]!;
  rpc = rpcClient({ urls: [rpcUrl] });
  proxy = await startLossyProxy(rpcUrl);
  env.QUORATE_RPC = proxy.url;
  payee = (await run('wallet', 'show', 'org0', '--json')).json<{ address: Address }>().address;
  const passphraseFile = join(home, 'passphrase');
  writeFileSync(passphraseFile, env.QUORATE_PASSPHRASE);
  treasury = await openWallet(home, 'treasury', { passphraseFile });
});
afterAll(async () => {
  proxy.close();
  await stopNode(join(home, 'node0'));
});

async function balance(): Promise<number> {
  const { balances } = unwrap(await rpc.call('account_get', { address: payee }));
  return Number(balances[0]?.amount ?? 0) / 100;
}

/** Returns how much the payee has got during `work`. */
async function received(work: () => Promise<unknown>): Promise<number> {
  const before = await balance();
  await work();
  return (await balance()) - before;
}

/** Runs a command as a process, and kills that once the proxy has lost its transaction, or the answer to it. */
async function killed(loses: 'answers' | 'calls', args: readonly string[], meanwhile = async () => {}): Promise<void> {
  Object.assign(proxy, { loses, lost: 0 });
  const child = spawn(process.execPath, [PROGRAM, ...args], { env: { ...process.env, ...env }, stdio: 'ignore' });
  await waitUntil(() => proxy.lost > 0);
  proxy.loses = null;
  child.kill('SIGSTOP');
  await meanwhile();
  child.kill('SIGKILL');
  await once(child, 'close');
}

const paying = (amount: number): string[] => `wallet send treasury --to org0 --amount ${amount} --token QRT`.split(' ');
const pendingFiles = (): string[] => readdirSync(pending).filter(name => name.endsWith('.json'));

describe('a command that is run again', () => {
  it('finishes the attempt that timed out, and pays again once that is known', async () => {
    const paid = await received(async () => {
      proxy.loses = 'answers';
      expect((await run(...paying(1), '--timeout', '1s')).code).toBe(3);
      proxy.loses = null;
      expect(await run(...paying(1))).toMatchObject({ code: 0, stderr: expect.stringContaining('an earlier run') });
    });
    expect(paid).toBe(1);
    expect(await received(() => run(...paying(1)))).toBe(1);
    expect(readdirSync(pending)).toEqual(['.gitignore']);
  });

  it('sends the transaction of a killed run, but not that of one which still waits', async () => {
    const beside = async () => expect(await received(() => run(...paying(2)))).toBe(2);
    await killed('calls', paying(2), beside);
    const [file] = pendingFiles();
    const { id } = (await run(...paying(2), '--json')).json<{ id: string }>();
    expect([`${id}.json`, pendingFiles()]).toEqual([file, []]);
  });

  it('makes a new transaction if the first has expired', async () => {
    await killed('calls', [...paying(3), '--valid-for', '1s']);
    const { validUntil } = JSON.parse(readFileSync(join(pending, pendingFiles()[0]!), 'utf8'));
    await waitUntil(() => Date.now() > Date.parse(validUntil));
    await run('kv', 'put', 'org0/tick', '1', '--wallet', 'org0');
    expect(await received(() => run(...paying(3)))).toBe(3);
    expect(pendingFiles()).toEqual([]);
  });

  it.each([
    [[], ['--once', 'late']],
    [['--once', 'early'], []],
  ])('is refused if --once was added or left out', async (first, second) => {
    await killed('answers', [...paying(9), ...first]);
    expect((await run(...paying(9), ...second)).stderr).toMatch(/^error: EARLIER_RUN_OPEN: /m);
    expect((await run(...paying(9), ...first)).code).toBe(0);
    expect(pendingFiles()).toEqual([]);
  });

  it('is forgotten once its name turns out to be used for something else', async () => {
    await killed('calls', [...paying(8), '--once', 'reused']);
    expect(await received(() => run(...paying(2), '--once', 'reused'))).toBe(2);
    expect((await run(...paying(8), '--once', 'reused')).stderr).toMatch(/^error: NAME_TAKEN: /m);
    expect(await received(() => run(...paying(8)))).toBe(8);
    expect(pendingFiles()).toEqual([]);
  });

  it('is refused a day later, until tx wait has shown the outcome', async () => {
    await killed('answers', paying(4));
    const path = join(pending, pendingFiles()[0]!);
    const { checksum, ...kept } = JSON.parse(readFileSync(path, 'utf8'));
    kept.signedAt = new Date(Date.now() - 86_400_000);
    writeFileSync(path, JSON.stringify({ ...kept, checksum }));
    expect((await run(...paying(4))).stderr, 'a changed file is noticed').toMatch(/^error: PENDING_DAMAGED: /);
    writeFileSync(path, JSON.stringify({ ...kept, checksum: crc32(JSON.stringify(kept)) }));
    for (const _ of [1, 2]) expect((await run(...paying(4))).stderr).toMatch(/^error: DONE_EARLIER: .+ tx wait /m);
    expect((await run('tx', 'wait', kept.id)).code).toBe(0);
    expect(await received(() => run(...paying(4)))).toBe(4);
  });

  it('is refused by another network with the same chain id, as is a signed file', async () => {
    const other = join(temporaryDirectory(), 'net');
    const { chainId } = unwrap(await rpc.call('chain_getStatus', {}));
    await run('network', 'create', '--validators', '1', '--base-port', '0', '--out', other, '--chain-id', chainId);
    onTestFinished(() => stopNode(join(other, 'node0')).then(() => {}));
    const there = ['--rpc', (await networkUp(other))[0]!.rpcUrl];
    const putting = ['kv', 'put', 'org0/moved', '1', '--wallet', 'org0'];
    const file = join(home, 'moved.json');
    await run(...putting, '--offline', file);
    await run('tx', 'sign', file, '--wallet', 'org0', '--out', file);
    await killed('answers', putting);
    expect((await run(...putting, ...there)).stderr).toMatch(/^error: OTHER_NETWORK: /m);
    for (const args of [
      ['tx', 'submit', file],
      [...putting, '--genesis', join(home, 'genesis.json')],
    ])
      expect((await run(...args, ...there)).stderr).toMatch(/^error: WRONG_CHAIN: .+ with the genesis /m);
    expect((await run(...putting)).code).toBe(0);
    expect(pendingFiles()).toEqual([]);
  });

  it('sets a value again that another command has changed since', async () => {
    const putting = (value: string) => ['kv', 'put', 'org0/mode', value, '--wallet', 'org0'];
    await killed('answers', putting('on'));
    await run(...putting('off'));
    await run(...putting('on'));
    expect((await run('kv', 'get', 'org0/mode')).stdout).toMatch(/^value +"?on"?$/m);
  });

  it('is not stopped by a trial run that fails because the first attempt took effect', async () => {
    const all = String((await balance()) * 100);
    const sending = ['contract', 'send', 'QRT', 'transfer', 'treasury', all, '--wallet', 'org0'];
    await killed('answers', sending);
    await waitUntil(async () => (await balance()) === 0);
    expect((await run(...sending)).code).toBe(0);
    expect((await run(...sending)).stderr).toMatch(/^error: REVERTED: /);
  });

  it('anchors and pays once for a private value, although each write has another id', async () => {
    (await run('collection', 'create', 'prices', '--members', 'org0', '--wallet', 'org0', '--json')).json();
    const putting = 'collection put prices juice 1.85 --anchor --to org0 --amount 5 --token QRT --wallet treasury';
    const paid = await received(async () => {
      await killed('answers', putting.split(' '));
      for (const more of ['', ' --once juice', ' --once juice'])
        (await run(...`${putting}${more} --json`.split(' '))).json();
    });
    expect(paid).toBe(10);
    const other = await run(...`${putting.replace('1.85', '1.95')} --once juice`.split(' '));
    expect(other.stderr).toMatch(/^error: NAME_TAKEN: /);
  });

  it('does not pay again if its result could not be written', LINUX, async () => {
    const paid = await received(async () => {
      const full = openSync('/dev/full', 'w');
      const options = { env: { ...process.env, ...env } };
      const child = spawn(process.execPath, [PROGRAM, ...paying(6)], { ...options, stdio: ['ignore', full, 'ignore'] });
      expect(await once(child, 'close')).toEqual([3, null]);
      closeSync(full);
      await run(...paying(6));
    });
    expect(paid).toBe(6);
  });

  it('sends nothing without a name if it cannot keep the transaction', async () => {
    const options = { env, isDiskFull: true };
    expect((await spawnCli(paying(7), options)).stderr).toMatch(/^error: HOME_NOT_WRITABLE: /);
    expect(await received(() => spawnCli([...paying(7), '--once', 'rent'], options))).toBe(7);
  });
});

describe('a file of payments that is run again', () => {
  /** Returns the outcome or the error of each row. A row is an amount and a name. */
  async function outcomes(rows: readonly string[], wallet = 'treasury', ...options: string[]): Promise<string[]> {
    const file = join(home, 'payments.csv');
    writeFileSync(file, ['to;token;amount;name', ...rows.map(row => `org0;QRT;${row}`)].join('\r\n'));
    const { payments, error } = JSON.parse(
      (await run('wallet', 'send', wallet, '--file', file, '--json', ...options)).stdout,
    );
    return (payments ?? error.data.lines).map((each: { outcome?: string; code?: string }) => each.outcome ?? each.code);
  }

  it('skips the numbers whose zeros were dropped or added, also those that have only one key', async () => {
    await run(...paying(2), '--once', '0034');
    expect(await outcomes(['1;0012', '3;56'])).toEqual(['paid', 'paid']);
    const paid = await received(async () =>
      expect(await outcomes(['1;12', '2;34', '3;056', '4;78'])).toEqual([
        'paidBefore',
        'paidBefore',
        'paidBefore',
        'paid',
      ]),
    );
    expect(paid).toBe(4);
    expect(await outcomes(['1;0012', '2;0034'])).toEqual(['paidBefore', 'paidBefore']);
    expect(await outcomes(['9;12', '9;34', '5;90', '5;090'])).toEqual(['NAME_TAKEN', 'NAME_TAKEN', 'NAME_SIMILAR']);
    expect((await run('wallet', 'statement', 'org0', '--csv')).stdout).toContain('0012');
  });

  it('does not pay a number that a signed file has in another spelling', async () => {
    const signed = join(home, 'signed.json');
    await outcomes(['1;007'], 'treasury', '--offline', signed);
    expect(await outcomes(['1;7'])).toEqual(['paid']);
    expect(await received(() => run('tx', 'submit', signed))).toBe(0);
  });

  it('refuses rows that may have been paid under another name or by a colleague, but not the next of a series', async () => {
    expect(await outcomes(['1;2026-12-01', '1;Invoice 0815'])).toEqual(['paid', 'paid']);
    const reworked = ['1;01.12.2026', '1;INVOICE-815', '1;4,71E+11'];
    expect(await outcomes(reworked)).toEqual(['NAME_SIMILAR', 'NAME_SIMILAR', 'NAME_SHORTENED']);
    expect(await outcomes(['1;2026-01-12', '1;Invoice 0816'])).toEqual(['paid', 'paid']);
    expect(await outcomes(['1;Invoice 0815'], 'org0')).toEqual(['PAID_BY_OTHER']);
    expect(await outcomes(reworked.slice(0, 1), 'treasury', '--anyway')).toEqual(['paid']);
  });

  it('skips a row whose name was written with an expiry', async () => {
    const value = onceValue([operationOf(transfer, { token: 'QRT', to: payee, amount: 100n })]);
    const expired = { key: onceKey(treasury.address, 'old'), value, ttlMs: 0, condition: null };
    unwrap(await sendOperations(rpc, treasury, [operationOf(put, expired)]));
    await run('kv', 'prune', '--wallet', 'org0');
    expect(await outcomes(['1;old'])).toEqual(['paidBefore']);
  });
});

describe('sendOperations', () => {
  const pay = (options?: SendOptions) =>
    sendOperations(
      rpcClient({ urls: [proxy.url] }),
      treasury,
      [operationOf(transfer, { token: 'QRT', to: payee, amount: 100n })],
      options,
    );

  it('finishes the attempt that was aborted, and then pays each call, also simultaneous ones', async () => {
    const paid = await received(async () => {
      Object.assign(proxy, { loses: 'answers', lost: 0 });
      const controller = new AbortController();
      const aborted = pay({ signal: controller.signal }).catch(() => 'aborted');
      await waitUntil(() => proxy.lost > 0);
      controller.abort();
      expect(await aborted).toBe('aborted');
      proxy.loses = null;
      unwrap(await pay());
    });
    expect(paid).toBe(1);
    expect(await received(() => Promise.all([pay(), pay()]))).toBe(2);
  });

  it('finishes the attempt that timed out, unless the program has fetched its receipt', async () => {
    async function timedOut(): Promise<string> {
      proxy.loses = 'answers';
      const sent = await pay({ timeoutMs: 1_000 });
      proxy.loses = null;
      expect(sent).toMatchObject({ error: { code: 'OUTCOME_UNKNOWN' } });
      return sent.ok ? '' : String(sent.error.data!.id);
    }
    const id = await timedOut();
    expect(unwrap(await pay()).transaction).toBe(id);
    unwrap(await waitUntilFinal(rpc, await timedOut()));
    expect(await received(pay)).toBe(1);
  });
});
