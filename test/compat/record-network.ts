/**
 * `node test/compat/record-network.ts PACKAGE COMMIT` lets the release in the folder PACKAGE run a small network, and
 * saves its files together with answers and proofs. Its keys protect nothing.
 */
import { execFileSync } from 'node:child_process';
import { globSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { call, programOf, runLine, whileUp } from './program.ts';

export interface Recording {
  readonly answers: readonly { readonly method: string; readonly params: object; readonly result: unknown }[];
  readonly proofs: readonly string[];
  /** Commands that only read, with what they have printed. */
  readonly outputs?: readonly { readonly line: string; readonly output: object }[];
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

type Run = (line: string) => ReturnType<typeof runLine>;

/** Each uses a feature, and returns the commands that read what it has stored. */
const FEATURES: Readonly<Record<string, (run: Run) => Promise<readonly string[]>>> = {
  async contract(run) {
    const source = 'contract Tally { uint public total; function add(uint n) public { total += n; } }';
    writeFileSync(join(cwd, 'Tally.sol'), `// SPDX-License-Identifier: MIT\npragma solidity ^0.8.0;\n${source}\n`);
    const { address } = await run('contract deploy Tally.sol --wallet org0');
    for (const count of [3, 4]) await run(`contract send ${address} add(uint256) ${count} --wallet org0`);
    return [`contract call ${address} total()_returns_(uint256)`];
  },
  async collection(run) {
    await run('collection create prices --members org0 --wallet org0');
    await run('collection put prices juice 1.85 --wallet org0');
    await run('collection put prices juice 1.90 --anchor --wallet org0');
    await run('collection proof prices juice --out juice.proof --wallet org0');
    await run('doc set prices inspection seal intact --wallet org0');
    return ['get', 'history'].map(command => `collection ${command} prices juice --wallet org0`);
  },
  async module(run) {
    async function admit(bundle: string): Promise<void> {
      await run(`module pack counter --out ${bundle}`);
      await quorate('module', 'install', bundle, '--home', 'net/node0');
      await run(`validators propose module ${bundle} --wallet org0`);
    }
    await run('module new counter');
    await admit('first.js');
    await run('module send counter.add {"amount":"5"} --wallet org0');
    const source = join(cwd, 'counter/module.ts');
    writeFileSync(source, readFileSync(source, 'utf8').replace('+ payload.amount', '+ 2n * payload.amount'));
    await admit('second.js');
    await run('module send counter.add {"amount":"5"} --wallet org0');
    await run('module proof counter/total --out total.proof');
    // The release that brought modules has brought this vote, too.
    await run('validators propose engine raft --wallet org0');
    await run('module send counter.add {"amount":"1"} --wallet org0');
    return ['module query counter.total', 'module list'];
  },
};

async function useFeatures(run: Run): Promise<Recording['outputs']> {
  const help = await quorate('--help');
  const lines: string[] = [];
  for (const [command, use] of Object.entries(FEATURES))
    if (help.includes(`\n  ${command} `)) lines.push(...(await use(run)));
  return Promise.all(lines.map(async line => ({ line, output: await run(line) })));
}

async function record(url: string): Promise<Recording> {
  const run: Run = line => runLine(quorate, url, line);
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
  const outputs = await useFeatures(run);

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
  return { answers, outputs, proofs: globSync('*.proof', { cwd }) };
}

try {
  await quorate('network', 'create', '--validators', '1', '--base-port', '0', '--out', 'net');
  const recording = await whileUp(quorate, record);
  writeFileSync(join(cwd, 'recording.json'), JSON.stringify(recording));
  const kept = ['net', 'recording.json', ...recording.proofs];
  // The logs name paths of the machine.
  const excluded = ['LOG*', 'node.log'].map(name => `--exclude=${name}`);
  const archive = join(import.meta.dirname, `network-${commit}.tar.gz`);
  execFileSync('tar', ['-czf', archive, '--owner=0', '--group=0', ...excluded, ...kept], { cwd });
} finally {
  rmSync(cwd, { recursive: true, force: true });
}
