import { readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { operationOf } from '../../../../client/transactions/transaction.ts';
import { transfer } from '../../../../ledger/system/tokens/transfer.ts';
import { runCommand } from '../../../e2e/command-line.ts';
import { createCertificate } from '../../../support/certificates.ts';
import { TOKEN } from '../../../support/funded-network.ts';
import { LONG } from '../../../support/long.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { eventually } from '../../../support/wait-until.ts';
import { runCli, spawnCli } from '../../../unit/cli/run.ts';
import { startExporter } from '../../follower/e2e/exporter.ts';
import { type Ledger, startLedger, writeHistory } from '../../follower/e2e/history.ts';
import { ledgerEvents } from '../../follower/e2e/ledger-events.ts';
import { newSecret, startReceiver } from './receiver.ts';

const home = temporaryDirectory();
let ledger: Ledger;

beforeAll(async () => {
  ledger = await startLedger(join(home, 'net'));
  await writeHistory(ledger);
});
afterAll(() => ledger?.stop());

type Target = { url: string; secret: string };
const command = ({ url }: Target) => ['export', 'webhook', '--url', url, '--rpc', ledger.rpcUrl, '--home', home];
const run = (target: Target, ...more: string[]) =>
  runCommand([...command(target), ...more, '--json'], (args: readonly string[]) =>
    runCli(args, { env: { QUORATE_WEBHOOK_SECRET: target.secret } }),
  );
const refusalOf = async (target: Target, ...more: string[]) => JSON.parse((await run(target, ...more)).stdout).error;
const pay = () =>
  ledger.send(ledger.alice, operationOf(transfer, { token: TOKEN, to: ledger.bob.address, amount: 7n }));

it('sends every event in order, so that the library of the standard verifies it, and continues', async () => {
  const receiver = await startReceiver();
  const { events } = (await run(receiver)).json();
  expect(receiver.events).toEqual(await ledgerEvents(ledger.rpc));
  expect([events, receiver.connections]).toEqual([receiver.events.length, 1]);
  expect(receiver.requests.map(({ headers }) => headers['webhook-id'])).toEqual(receiver.events.map(({ id }) => id));
  expect(receiver.requests[0]!.headers['user-agent']).toMatch(/^Quorate\/\d/);
  const { height, transaction } = await pay();
  expect((await run(receiver)).json()).toMatchObject({ height, events: 1 });
  expect(receiver.events.at(-1)).toMatchObject({
    specversion: '1.0',
    type: 'quorate.tokens.transferred',
    subject: transaction,
    data: { height, index: 0, sender: ledger.alice.address, attributes: { amount: '7' } },
  });
});

it('filters, begins where it is told, and refuses the cursor of another export', async () => {
  const receiver = await startReceiver();
  const state = join(home, 'filtered');
  const [, second, ...rest] = await ledgerEvents(ledger.rpc, { modules: ['kv'] });
  const options = ['--state', state, '--module', 'kv', '--from', `${second!.data.height}:${second!.data.index}`];
  const { height, finalHeight } = (await run(receiver, ...options)).json();
  expect([height, receiver.events]).toEqual([finalHeight, [second, ...rest]]);
  expect((await run(receiver, ...options)).json().events).toBe(0);
  expect((await run(receiver, '--from', 'next')).json().events).toBe(0);

  expect(await refusalOf(receiver, '--state', state)).toMatchObject({
    code: 'OTHER_FILTER',
    message: expect.stringMatching(/--module kv/),
  });
  expect((await refusalOf(receiver, ...options, '--from', '1')).code).toBe('OTHER_START');
  const path = join(state, 'cursor.json');
  const cursor = JSON.parse(readFileSync(path, 'utf8'));
  for (const [code, content] of Object.entries({
    OTHER_NETWORK: { ...cursor, genesisId: 'ab' },
    OTHER_HISTORY: { ...cursor, next: { ...cursor.next, height: 2 } },
    CURSOR_DAMAGED: { ...cursor, next: null },
  })) {
    writeFileSync(path, JSON.stringify(content));
    expect((await refusalOf(receiver, ...options)).code).toBe(code);
  }
  expect(receiver.events).toHaveLength(rest.length + 1);
});

it('takes --from next only to create an export, and skips nothing when the query changes', async () => {
  const receiver = await startReceiver();
  const [former, rotated] = ['old', 'new'].map(code => ({ ...receiver, url: `${receiver.url}?code=${code}` }));
  expect((await refusalOf(former!, '--from', 'next', '--follow')).code).toBe('USAGE');
  expect((await run(former!, '--from', 'next')).json()).toMatchObject({ isNew: true, events: 0 });
  const { transaction } = await pay();
  expect((await refusalOf(former!, '--from', 'next')).code).toBe('EXPORT_EXISTS');
  const { code, hint, data } = await refusalOf(rotated!, '--from', 'next');
  const [folder] = data.folders;
  expect([code, hint]).toEqual(['OTHER_QUERY', expect.stringContaining(`--state ${folder}`)]);
  expect((await refusalOf(receiver)).code).toBe('OTHER_QUERY');

  symlinkSync('/dev/full', join(folder, 'cursor.json.new'));
  expect(await refusalOf(former!)).toMatchObject({
    code: 'CURSOR_NOT_SAVED',
    message: expect.stringContaining(`${join(folder, 'cursor.json')} cannot be written: no space left`),
  });
  expect((await run(rotated!, '--state', folder)).json()).toMatchObject({ isNew: false, events: 1 });
  expect(receiver.events.map(({ subject }) => subject)).toEqual([transaction]);
});

it('waits as the receiver asks, follows no redirect, reports that, and takes a new secret while it runs', async () => {
  const receiver = await startReceiver();
  const file = join(home, 'secret');
  writeFileSync(file, `\ufeff${receiver.secret}\r\n`);
  receiver.refuse = response => response.writeHead(307, { location: '/elsewhere', 'retry-after': '1' }).end();
  (await run(receiver, '--from', 'next')).json();
  const exporter = startExporter([...command(receiver), '--secret-file', file]);
  await exporter.reach(0);
  const { height } = await pay();
  await eventually('the failure is reported', () => 'failure' in exporter.last && exporter.stderr !== '');
  // Without the header, the first pause would be shorter.
  expect(exporter.lines.find(line => 'failure' in line)!.failure).toMatchObject({ attempts: 1, retryInMs: 1_000 });
  expect(exporter.last).toMatchObject({ height: height - 1, finalHeight: height, failure: { status: 307 } });
  expect(exporter.stderr).toMatch(/did not take the events: status 307/);
  expect((await refusalOf(receiver)).code).toBe('EXPORT_RUNS');

  const former = receiver.secret;
  receiver.secret = newSecret();
  receiver.refuse = () => null;
  writeFileSync(file, `${former}\n${receiver.secret}\n`);
  await exporter.reach(height);
  expect(receiver.events.map(({ data }) => data.height)).toEqual([height]);
  expect(new Set(receiver.requests.map(({ path }) => path))).toEqual(new Set(['/hook']));
  expect(receiver.requests.at(-1)!.headers['webhook-signature']).toMatch(/^v1,\S+ v1,\S+$/);
});

it('says what is wrong with its options, without showing a secret', async () => {
  const { url, secret } = await startReceiver();
  const codeOf = async (target: Partial<Target>, ...more: string[]) => {
    const refusal = await refusalOf({ url, secret, ...target }, ...more);
    expect(JSON.stringify(refusal)).not.toContain('sesame');
    return refusal.code;
  };
  expect(await codeOf({ url: 'http://me:sesame@erp.invalid/sesame' })).toBe('TLS_NEEDED');
  expect(await codeOf({ url: 'me:sesame@erp' })).toBe('USAGE');
  expect(await codeOf({ secret: '' })).toBe('USAGE');
  for (const wrong of ['sesame'.repeat(8), 'whsec_sesame00', `whsec_${'sesame-'.repeat(8)}`])
    expect(await codeOf({ secret: wrong })).toBe('BAD_SECRET');
  expect(await codeOf({}, '--secret-file', `whsec_${'sesame'.repeat(8)}`)).toBe('USAGE');
  for (const option of [
    ['--kind', 'tokens.transfer'],
    ['--account', 'qr1'],
    ['--from', '1000000'],
    ['--from', '1.5'],
  ])
    expect(await codeOf({}, ...option)).toBe('USAGE');
});

it('sends nothing to a receiver whose certificate it does not trust, and gives up', LONG, async () => {
  const authority = createCertificate(home, 'authority');
  const receiver = await startReceiver(createCertificate(home, 'receiver', authority));
  expect(await refusalOf(receiver)).toMatchObject({
    code: 'RECEIVER_FAILED',
    message: expect.stringMatching(/certificate/),
  });
  expect(receiver.requests).toEqual([]);
  const env = { QUORATE_WEBHOOK_SECRET: receiver.secret, NODE_EXTRA_CA_CERTS: authority.cert };
  (await spawnCli([...command(receiver), '--json'], { env })).json();
  expect(receiver.events).toEqual(await ledgerEvents(ledger.rpc));
});
