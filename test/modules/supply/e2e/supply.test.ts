import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { stopNode } from '../../../../cli/network/process.ts';
import { networkUp } from '../../../../cli/network/up.ts';
import { runCommand, startUserNetwork, type UserNetwork } from '../../../e2e/command-line.ts';
import { LONG } from '../../../support/long.ts';

const HARVEST = join(import.meta.dirname, '../../../../app/demo/events/01-orchard-harvest.jsonld');

let network: UserNetwork;

beforeAll(async () => {
  network = await startUserNetwork(2);
  expect(await supply('members', 'add-prefix', 'org0', '9521001')).toMatchObject({ code: 0 });
});
afterAll(() => network.close());

/** Runs a command that org0 signs. */
const supply = (...args: string[]) => signedBy('org0', ...args);

const signedBy = (wallet: string, ...args: string[]) =>
  runCommand([
    ...args,
    ...['--wallet', wallet, '--passphrase-file', network.passphraseFile],
    ...['--home', network.directory, '--rpc', network.urls[0]!],
  ]);

it('admits the same file again only under another name', async () => {
  const file = join(network.scratch, 'stock.csv');
  const lot = 'urn:epc:class:lgtin:9521001.000101.OLD';
  writeFileSync(file, `${lot}; 12.5; KGM\n`);
  const admit = async (...options: string[]) => {
    const { code, stderr } = await supply('supply', 'admit', file, ...options);
    expect(code).toBe(0);
    const { stdout } = await runCommand(['supply', 'item', lot, '--rpc', network.urls[0]!]);
    return { stderr, amount: / (\S+) KGM +held by org0/.exec(stdout)?.[1] };
  };
  const first = await admit('--since', '2026-01-01');
  expect(first.amount).toBe('12.5');
  const id = /^transaction (\S+)/.exec(first.stderr)![1];
  const repeated = { amount: '12.5', stderr: expect.stringMatching(`^this was already done by transaction ${id}; `) };
  expect(await admit('--since', '2026-01-01')).toEqual(repeated);
  expect(await admit('--since', '2026-01-02')).toEqual(repeated);
  expect(await admit('--since', '2026-01-01', '--once', 'second-pallet')).toMatchObject({ amount: '25' });
});

it('admits no lots without a node if the ledger has not always recorded who admitted them', async () => {
  const [file, genesis] = ['lots.csv', 'earlier.json'].map(name => join(network.scratch, name));
  writeFileSync(file, 'urn:epc:class:lgtin:9521001.000101.RZ;12.5;KGM');
  writeFileSync(genesis, JSON.stringify({ ...JSON.parse(readFileSync(network.genesis, 'utf8')), rulesVersion: 6 }));
  const admit = (of: string) => supply('supply', 'admit', file, '--since', '2026-01-01', '--genesis', of, '--offline');
  expect((await admit(genesis)).stderr).toContain('NODE_NEEDED_FOR_LOTS');
  expect((await admit(network.genesis)).code).toBe(0);
});

it('admits only the new lines of a file that was extended or reworked', async () => {
  const file = join(network.scratch, 'reworked.csv');
  const [a, b] = ['RA', 'RB'].map(lot => `urn:epc:class:lgtin:9521001.000101.${lot}`);
  const item = '(01)09521001001014(21)R1';
  async function admit(lines: readonly string[], ...options: string[]) {
    writeFileSync(file, lines.join('\r\n'));
    const { code, stderr } = await supply('supply', 'admit', file, '--since', '2026-01-01', ...options);
    const { stdout } = await runCommand(['supply', 'inventory', '--member', 'org0', '--rpc', network.urls[0]!]);
    return { code, stderr, held: stdout.match(/R[AB] +\S+/g)?.map(text => text.replace(/ +/, ' ')) };
  }
  await admit([`${a};12.5;KGM`, item]);
  const held = ['RA 12.5', 'RB 3'];
  const refused = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });
  expect(await admit([`${a};12.5;KGM`, `${b};3;KGM`], '--once', 'x')).toMatchObject(refused('LOT_ADMITTED'));
  expect(await admit([`${b};3;KGM`, `${b};3.0;KGM`])).toMatchObject({ code: 2, held: ['RA 12.5'] });
  const extended = await admit([`${b};3;KGM`, item, '(01)09521001001014(10)RA;12,50;KGM']);
  expect(extended).toEqual({ code: 0, held, stderr: expect.stringContaining('2 of 3 lines were admitted before') });
  expect(await admit([`${a};15;KGM`])).toMatchObject({ ...refused('has 15 KGM in the file'), held });
  expect(await admit(['(01)09521001001014(10)RC(21)R1'])).toMatchObject(refused('not in the lot'));
  await supply('supply', 'retract', /^transaction (\S+)/m.exec(extended.stderr)![1]!);
  expect(await admit([`${a};12.5;KGM`, `${b};3;KGM`, `${a};1;KGM`])).toMatchObject({ held: ['RA 13.5', 'RB 3'] });
});

it('takes back a captured event, and existing stock', async () => {
  const [event, stock] = ['event.json', 'old.csv'].map(name => join(network.scratch, name)) as [string, string];
  const [wrong, old] = ['WRONG', 'OLDER'].map(lot => `urn:epc:class:lgtin:9521001.000101.${lot}`) as [string, string];
  const [context] = JSON.parse(readFileSync(HARVEST, 'utf8'))['@context'];
  const quantityList = [{ epcClass: wrong, quantity: 10, uom: 'KGM' }];
  const commissioned = { type: 'ObjectEvent', action: 'ADD', eventTime: '2026-01-01T08:00:00Z', quantityList };
  writeFileSync(event, JSON.stringify({ '@context': context, eventTimeZoneOffset: '+00:00', ...commissioned }));
  writeFileSync(stock, `${old}; 10; KGM\n`);
  const isHeld = async (lot: string) =>
    (await runCommand(['supply', 'item', lot, '--rpc', network.urls[0]!])).stdout.includes('10 KGM  held by org0');

  const captured = await supply('supply', 'capture', event, '--json');
  const admitted = await supply('supply', 'admit', stock, '--since', '2026-01-01');
  const ids = [
    captured.json<{ events: { transaction: string }[] }>().events[0]!.transaction,
    /^transaction (\S+)/.exec(admitted.stderr)![1]!,
  ];
  expect([await isHeld(wrong), await isHeld(old)]).toEqual([true, true]);
  expect(await signedBy('org1', 'supply', 'retract', ids[0]!)).toMatchObject({ code: 2 });
  for (const id of ids) {
    const { code, stdout } = await supply('supply', 'retract', id);
    expect(code).toBe(0);
    // A retraction has recorded nothing that could be taken back.
    const [, retraction] = /^id +([0-9a-f]{64})$/m.exec(stdout)!;
    expect(await supply('supply', 'retract', retraction!)).toMatchObject({ code: 2 });
  }
  expect([await isHeld(wrong), await isHeld(old)]).toEqual([false, false]);
});

it('takes back a single event of another member only as administrator', async () => {
  const file = join(network.scratch, 'foreign.json');
  const [context] = JSON.parse(readFileSync(HARVEST, 'utf8'))['@context'];
  const seen = { type: 'ObjectEvent', action: 'OBSERVE', bizStep: 'inspecting', eventTime: '2026-01-01T08:00:00Z' };
  const epcList = ['urn:epc:id:sgtin:4000001.011111.1'];
  writeFileSync(file, JSON.stringify({ '@context': context, eventTimeZoneOffset: '+00:00', ...seen, epcList }));
  const captured = await signedBy('org1', 'supply', 'capture', file, '--json');
  const [, hash] = /;([0-9a-f]{64})/.exec(captured.json<{ events: { eventID: string }[] }>().events[0]!.eventID)!;
  const refused = await supply('supply', 'retract', hash!);
  expect([refused.code, refused.stderr]).toEqual([2, expect.stringContaining('org1 recorded this')]);
  // org0 records the same event, but org1 still did so first.
  await supply('supply', 'capture', file);
  expect(await supply('supply', 'retract', hash!)).toMatchObject({ code: 2 });
  const { code, stdout } = await supply('supply', 'retract', hash!, '--as-administrator');
  expect([code, stdout]).toEqual([0, expect.stringContaining('supply.voided')]);
});

it(
  'capture reports an unknown outcome while there is no quorum, and records the events when it is repeated',
  LONG,
  async () => {
    await stopNode(network.homes[1]!);
    // Master data comes first, and is compared with the ledger's, which needs a node that is up to date.
    const events = join(network.scratch, 'events.jsonld');
    writeFileSync(events, JSON.stringify({ ...JSON.parse(readFileSync(HARVEST, 'utf8')), epcisHeader: undefined }));
    const { code, stdout, stderr } = await supply('supply', 'capture', events, '--timeout', '3s');
    expect(stdout).toMatch(/0 refused, 9 unknown\n$/);
    expect(stderr).toMatch(
      /^waiting for the network: 0 of 9 .*\nerror: OUTCOME_UNKNOWN: .* 9 of 9 .*; run the same command again/,
    );
    expect(code).toBe(3);
    await networkUp(network.directory);
    const again = await supply('supply', 'capture', HARVEST);
    expect(again.stdout).toMatch(/ 0 refused, 0 unknown\n$/);
    expect(again.code).toBe(0);
    const [, transaction] = /^ {5}transaction (\S+)$/m.exec(again.stdout)!;
    const proof = join(network.scratch, 'event.proof');
    const at = ['--rpc', network.urls[0]!];
    expect(await runCommand(['tx', 'proof', transaction!, '--out', proof, ...at])).toMatchObject({ code: 0 });
    expect(await runCommand(['verify', proof, '--genesis', network.genesis])).toMatchObject({ code: 0 });
    const { stdout: found } = await runCommand(['supply', 'events', '--step', 'commissioning', ...at]);
    expect(found).toContain(transaction);
  },
);
