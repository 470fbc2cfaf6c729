/**
 * `node test/compat/record-network.ts PACKAGE COMMIT` lets the release in the folder PACKAGE run a small network, and
 * saves its files together with answers and proofs. Its keys protect nothing.
 */
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { call, programOf, whileUp } from './program.ts';

export interface Recording {
  readonly answers: readonly { readonly method: string; readonly params: object; readonly result: unknown }[];
  readonly proofs: readonly string[];
}

const [release, commit] = process.argv.slice(2);
if (!release || !commit) throw new Error('usage: node test/compat/record-network.ts PACKAGE COMMIT');

const ITEM = 'urn:epc:id:sgtin:9521001.000101.1';
const PALLET = 'urn:epc:id:sscc:9521001.0000000001';
const EVENTS = [
  { type: 'ObjectEvent', action: 'ADD', bizStep: 'commissioning', epcList: [ITEM, PALLET] },
  { type: 'AggregationEvent', action: 'ADD', bizStep: 'packing', parentID: PALLET, childEPCs: [ITEM] },
].map((event, i) => ({ ...event, eventTime: `2025-09-01T0${i}:00:00Z`, eventTimeZoneOffset: '+00:00' }));

const cwd = mkdtempSync(join(tmpdir(), 'quorate-stored-'));
const quorate = programOf(resolve(release), cwd);

async function record(url: string): Promise<Recording> {
  /** Words are separated by spaces, and `_` stands for a space within one. */
  async function run(line: string) {
    const words = line.split(' ').map(word => word.replace('_', ' '));
    return JSON.parse(await quorate(...words, '--home', 'net', '--rpc', url, '--json'));
  }
  const { address } = await run('wallet show org0');
  const payment = await run('wallet send treasury --to org0 --amount 12.5 --token QRT');
  await run('token create EUR --name Euro --decimals 2 --wallet org0');
  await run('token mint EUR --to org0 --amount 50 --wallet org0');
  const offer = await run(`deal offer ${address} --give 1_QRT --for 2_EUR --wallet treasury`);
  await run(`deal accept ${offer.id} --give 2_EUR --for 1_QRT --wallet org0`);
  for (const price of ['1.20', '1.30']) await run(`kv put org0/price ${price} --wallet org0`);
  await run('members add-prefix org0 9521001 --wallet org0');
  const document = { type: 'EPCISDocument', schemaVersion: '2.0', epcisBody: { eventList: EVENTS } };
  const context = ['https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld'];
  writeFileSync(join(cwd, 'events.jsonld'), JSON.stringify({ '@context': context, ...document }));
  await run('supply capture events.jsonld --wallet org0');

  await run(`tx proof ${payment.id} --out payment.proof`);
  await run('wallet proof org0 --token EUR --out balance.proof');
  await run('kv proof org0/price --out price.proof');
  const questions: readonly (readonly [string, object])[] = [
    ['chain_getBlock', { height: payment.height, full: true }],
    ['tx_get', { id: payment.id }],
    ['account_get', { address }],
    ['account_getHistory', { address }],
    ['token_list', {}],
    ['member_list', {}],
    ['deal_get', { deal: offer.id }],
    ['kv_get', { key: 'org0/price' }],
    ['kv_getHistory', { key: 'org0/price' }],
    ['supply_getItem', { epc: ITEM }],
    ['supply_getEvents', { epc: ITEM }],
    ['supply_findEvents', { bizStep: 'packing' }],
  ];
  const answers = await Promise.all(
    questions.map(async ([method, params]) => ({ method, params, result: await call(url, method, params) })),
  );
  return { answers, proofs: globSync('*.proof', { cwd }) };
}

try {
  await quorate('network', 'create', '--validators', '1', '--base-port', '0', '--out', 'net');
  const recording = await whileUp(quorate, record);
  writeFileSync(join(cwd, 'recording.json'), JSON.stringify(recording));
  const kept = ['net/genesis.json', 'net/wallets', 'recording.json', ...recording.proofs];
  // Not the log of the node, which names paths of the machine.
  const home = ['genesis.json', 'config.toml', 'keys', 'data'].map(name => `net/node0/${name}`);
  const archive = join(import.meta.dirname, `network-${commit}.tar.gz`);
  execFileSync('tar', ['-czf', archive, '--owner=0', '--group=0', '--exclude=LOG*', ...kept, ...home], { cwd });
} finally {
  rmSync(cwd, { recursive: true, force: true });
}
