/** Runs the Java programs in docs/java/ as docs/applications/java.md describes. */

import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { needs } from '../support/needs.ts';
import { waitUntil } from '../support/wait-until.ts';
import { runCommand, startUserNetwork } from './command-line.ts';

const SOURCES = join(import.meta.dirname, '../../docs/java');
const [version] = /\d+/.exec(spawnSync('javac', ['--version'], { encoding: 'utf8' }).stdout ?? '') ?? [0];

const JAVA = needs('Java', Number(version) >= 17);

it('Java programs pay once, record events, and follow them across restarts', JAVA, async () => {
  const network = await startUserNetwork(1);
  onTestFinished(() => network.close());
  const { scratch, directory, passphraseFile, urls, addresses, genesis } = network;
  const cwd = join(scratch, 'java');
  mkdirSync(cwd);
  execFileSync('javac', ['-d', cwd, join(SOURCES, 'Ledger.java'), join(SOURCES, 'Follow.java')]);
  const { chainId } = JSON.parse(readFileSync(genesis, 'utf8'));
  // Nothing listens on the first port, so the programs have to ask the next node.
  const env = { ...process.env, NODES: `http://127.0.0.1:1,${urls[0]}`, CHAIN_ID: chainId };
  const ledger = (...args: string[]) => {
    const result = spawnSync('java', ['Ledger', ...args], { cwd, env, encoding: 'utf8' });
    expect(result.status, result.stderr).toBe(0);
    return result.stdout;
  };
  const run = async (...args: string[]) => {
    const options = ['--rpc', urls[0]!, '--home', directory, '--passphrase-file', passphraseFile, '--json'];
    return (await runCommand([...args, ...options])).json<Record<string, unknown>>();
  };

  const [key, address] = ledger().trim().split('\n') as [string, string];
  await run('members', 'add-account', 'org0', '--key', key, '--roles', 'submit,commission', '--wallet', 'org0');
  await run('members', 'add-prefix', 'org0', '9521001', '--wallet', 'org0');
  await run('wallet', 'send', 'treasury', '--to', address, '--amount', '100', '--token', 'QRT');

  const pay = () => JSON.parse(ledger('pay', 'invoice-4711', 'QRT', addresses.org0!, '1250')).result;
  const transferred = { token: 'QRT', from: address, to: addresses.org0, amount: '1250' };
  expect(pay()).toMatchObject({ succeeded: true, events: [{}, { attributes: transferred }] });
  expect(pay()).toMatchObject({ succeeded: false, code: 'CONDITION_FAILED' });

  /** Records an event, which must be the first one that a new follower prints. */
  async function recordAndFollow(lot: string) {
    const event = {
      '@context': 'https://ref.gs1.org/standards/epcis/2.0.0/epcis-context.jsonld',
      type: 'ObjectEvent',
      action: 'ADD',
      bizStep: 'commissioning',
      eventTime: '2026-06-01T12:00:00Z',
      eventTimeZoneOffset: '+00:00',
      quantityList: [{ epcClass: `urn:epc:class:lgtin:9521001.000101.${lot}`, quantity: 5 }],
    };
    writeFileSync(join(cwd, 'event.json'), JSON.stringify(event));
    const recorded = JSON.parse(ledger('record', `delivery-${lot}`, 'event.json')).result;
    expect(recorded).toMatchObject({ succeeded: true });
    const follower = spawn('java', ['Follow', 'org0'], { cwd, env, stdio: ['ignore', 'pipe', 'ignore'] });
    onTestFinished(() => void follower.kill('SIGKILL'));
    const { value: line } = await createInterface(follower.stdout)[Symbol.asyncIterator]().next();
    const { height, index, transaction } = JSON.parse(line!).params.result;
    expect(transaction).toBe(recorded.transaction);
    await waitUntil(() => {
      const [nextHeight, nextIndex] = readFileSync(join(cwd, 'cursor.txt'), 'utf8').split(':').map(Number);
      return nextHeight! > height || (nextHeight === height && nextIndex! > index);
    });
    follower.kill('SIGKILL');
  }
  await recordAndFollow('A-1');
  await recordAndFollow('A-2');
});
