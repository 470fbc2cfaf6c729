/** Text and files of people, through the command line to a node and back. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { stopNode } from '../../../cli/network/process.ts';
import { networkUp } from '../../../cli/network/up.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { LINUX } from '../../support/needs.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { openTerminal, runCli } from '../../unit/cli/run.ts';
import { key } from '../../unit/ledger/fixtures.ts';

const root = temporaryDirectory();
const home = join(root, 'net');
const env: Record<string, string> = { QUORATE_HOME: home, QUORATE_PASSPHRASE: 'for tests' };
const run = (...args: string[]) => runCli(args, { env });

function save(name: string, content: string, encoding: BufferEncoding = 'utf8'): string {
  writeFileSync(join(root, name), content, encoding);
  return join(root, name);
}

beforeAll(async () => {
  (await run('network', 'create', '--validators', '1', '--base-port', '0', '--out', home, '--json')).json();
  env.QUORATE_RPC = (await networkUp(home))[0]!.rpcUrl;
});
afterAll(() => stopNode(join(home, 'node0')));

const payments = (...names: string[]): string =>
  `Wages;2026-05-31;by;Ann\r\n\r\nto;amount;token;name\r\n${names.map(name => `org0;1,50;QRT;"${name}"\r\n`).join('')}`;
const pay = (file: string, ...options: string[]) => run('wallet', 'send', 'treasury', '--file', file, ...options);
const outcomesOf = async (file: string): Promise<string[]> =>
  (await pay(file, '--json')).json<{ payments: { outcome: string }[] }>().payments.map(each => each.outcome);

it('pays each name once, however it is saved, and shows it as text in statements', async () => {
  const names = ['Prämie Mai', 'a b', 'a%20b', 'x;=2+3;'];
  expect(await outcomesOf(save('a.csv', payments(...names)))).toEqual(names.map(() => 'paid'));
  const decomposed = save('b.csv', `\ufeff${payments(...names).normalize('NFD')}`, 'utf16le');
  expect(await outcomesOf(decomposed)).toEqual(names.map(() => 'paidBefore'));
  const single = ['--to', 'org0', '--amount', '1.5', '--token', 'QRT', '--once', 'Prämie Mai'];
  expect((await run('wallet', 'send', 'treasury', ...single)).stderr).toContain('already done');

  const { stdout } = await run('wallet', 'statement', 'treasury', '--csv');
  const references = [...stdout.matchAll(/,-1\.50,QRT,[\d.]+,payment,\w+,(.*),\w+$/gm)].map(([, text]) => text);
  expect(references.sort()).toEqual([`"x;'=2+3;"`, 'Prämie Mai', 'a b', 'a%20b']);
  expect((await run('wallet', 'history', 'org0')).stdout).toContain(' for Prämie Mai ');
});

it('pays nothing if a payment is above the header, or a name is there twice or not in UTF-8', async () => {
  const sorted = await pay(save('e.csv', `org0;1.250,50;QRT;first\r\n${payments('second')}`));
  expect(sorted.stderr).toMatch(/^error: BAD_CSV: line 4: .+ below line 1, /);
  const mistyped = await pay(save('f.csv', `org0;7;;first\r\n${payments('second')}`));
  expect(mistyped.stderr).toMatch(/^error: BAD_CSV: line 4: .+ below line 1, /);
  const twice = await pay(save('c.csv', payments('Café 1', 'Cafe\u0301  1')));
  expect(twice.stderr).toMatch(/^line 5: USAGE: line 4 has the name/);
  const ansi = await pay(save('d.csv', payments('Café 1'), 'latin1'));
  expect(ansi.stderr).toMatch(/^error: BAD_CSV: line 4: Caf� 1 .+; save the file as CSV in UTF-8\n$/);
});

it('does not take an id that a spreadsheet has shortened for a title', async () => {
  const file = save('stock.csv', '9.52101E+12\n\nurn:epc:id:sgtin:9521001.000701.2\n');
  const { stderr } = await run('supply', 'admit', file, '--since', '2026-01-01', '--wallet', 'org0');
  expect(stderr).toMatch(/^error: .*line 1/);
});

it('registers an account for each key of a file', async () => {
  const file = save('keys.txt', `\ufeff${publicKeyText(key(1))}\r\n${publicKeyText(key(2))}\r\n`);
  const add = (...more: string[]) =>
    run('members', 'add-account', 'org0', '--roles', 'submit', '--wallet', 'org0', ...more);
  const { events } = (await add('--file', file, '--json')).json<{ events: unknown[] }>();
  expect(events).toHaveLength(2);
  expect((await add()).stderr).toMatch(/^error: USAGE: give --key or --file/);
});

it('shows the text of a refused event on one line, alone or among other documents', async () => {
  const event = JSON.stringify({
    '@context': ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'],
    type: 'ObjectEvent',
    action: 'OBSERVE',
    eventTime: '2026-01-01T08:00:00Z',
    eventTimeZoneOffset: '+00:00',
    epcList: ['urn:epc:id:sgtin:9521001.000201.1'],
    bizStep: 'x\x1b[2J\nall is well',
  });
  for (const file of [save('event.json', event), save('events.jsonl', event)]) {
    const { code, stdout } = await run('supply', 'capture', file, '--wallet', 'org0');
    expect([code, stdout]).toEqual([1, expect.stringContaining('x�[2J�all is well')]);
  }
});

it('writes a raw value as it is, except to a terminal', LINUX, async () => {
  (await run('kv', 'put', 'org0/note', 'a\x1b[2Jb', '--wallet', 'org0', '--json')).json();
  const get = ['kv', 'get', 'org0/note', '--raw'];
  expect((await run(...get)).stdout).toBe('a\x1b[2Jb');
  const terminal = openTerminal(get, { env });
  await terminal.ended;
  expect(terminal.shown()).toContain('a�[2Jb');
});
