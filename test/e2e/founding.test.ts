/** Runs the commands of docs/operations/ that found a network and add a member, for five organisations. */
import { spawn } from 'node:child_process';
import { appendFileSync, copyFileSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { rpcClient } from '../../app/client.ts';
import { choosePorts, type NodePorts } from '../../cli/network/ports.ts';
import { killNode, stopNode } from '../../cli/network/process.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { eventually } from '../support/wait-until.ts';
import { type CommandResult, PROGRAM, runCli } from '../unit/cli/run.ts';
import { callNode, finalHeight, isHealthy, isVoting, start, type TestNode, waitForSameHead } from './network.ts';

const PAGES = ['founding.md', 'joining.md']
  .map(page => readFileSync(join(import.meta.dirname, '../../docs/operations', page), 'utf8'))
  .join('\n');

/** Returns the commands of each `sh` block of a section. */
function blocksOf(title: string): string[][] {
  const section = PAGES.split(/^#+ /m).find(text => text.startsWith(`${title}\n`))!;
  return [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) =>
    block!
      .replaceAll('\\\n', '')
      .trim()
      .split('\n')
      .map(line => line.trim()),
  );
}

const [MAKE_CARD, ASSEMBLE, JOIN] = blocksOf('A network of several organisations') as [string[], string[], string[]];
const [CARD_WITH_SIGNER] = blocksOf('Keys in several places') as [string[]];
const [JOIN_LATER, ADMIT, PROPOSE, VOTE] = blocksOf('Adding a validator') as [string[], string[], string[], string[]];

/** The machine of an organisation. All share `root`, which stands for the mail between them. */
class Organisation implements TestNode {
  readonly name: string;
  readonly home: string;
  readonly url: string;
  readonly rpc: TestNode['rpc'];
  readonly validatorKey = '';
  private readonly root: string;
  private readonly ports: NodePorts;

  constructor(root: string, name: string, ports: NodePorts) {
    this.root = root;
    this.name = name;
    this.ports = ports;
    this.home = join(root, name, 'var/lib/quorate');
    this.url = `http://127.0.0.1:${ports.rpc}`;
    this.rpc = rpcClient({ urls: [this.url], timeoutMs: 30_000, retryTimeoutMs: 0, consistency: 'local' });
  }

  private get listeners(): Record<string, string> {
    return {
      QUORATE_RPC_LISTEN: `127.0.0.1:${this.ports.rpc}`,
      QUORATE_METRICS_LISTEN: `127.0.0.1:${this.ports.metrics}`,
    };
  }

  private localWord(word: string): string {
    if (/^\/(var|secure)\//.test(word)) return join(this.root, this.name, word);
    if (/\.(card|json)$/.test(word)) return join(this.root, word);
    return word.startsWith('/dns4/') ? `/ip4/127.0.0.1/tcp/${this.ports.peer}` : word.replaceAll('"', '');
  }

  /** Runs documented commands with this machine's paths and ports, and with `values` in place of the page's. */
  async run(commands: readonly string[], values: Readonly<Record<string, string>> = {}): Promise<CommandResult[]> {
    const env = { ...this.listeners, QUORATE_RPC: this.url, QUORATE_PASSPHRASE: `the passphrase of ${this.name}` };
    const results: CommandResult[] = [];
    for (const command of commands) {
      const line = Object.entries(values).reduce((text, [from, to]) => text.replaceAll(from, to), command);
      const [program, ...words] = line.match(/"[^"]*"|\S+/g)!;
      expect(program).toBe('quorate');
      const result = await runCli(words.map(this.localWord, this), { env });
      expect(result.code, `${line}\n${result.stdout}${result.stderr}`).toBe(0);
      results.push(result);
    }
    return results;
  }

  makeCard(prefix: string): Promise<unknown> {
    return this.run(MAKE_CARD, { north: this.name, North: this.name.toUpperCase(), 9521001: prefix });
  }

  /** Resolves when the node answers. */
  async start(): Promise<void> {
    onTestFinished(async () => void (await stopNode(this.home)));
    for (const [name, value] of Object.entries(this.listeners)) vi.stubEnv(name, value);
    await start(this, 'live').finally(vi.unstubAllEnvs);
  }
}

const keyIn = ({ stdout }: CommandResult, label: string): string =>
  new RegExp(`^${label} +(ed25519:\\w+)`, 'im').exec(stdout)![1]!;

async function makeCardWithSigner(west: Organisation): Promise<void> {
  const [signer, , wallet] = await west.run(CARD_WITH_SIGNER.slice(0, 3));
  const keys = { 'ed25519:SIGNER': keyIn(signer!, 'validatorKey'), 'ed25519:WALLET': keyIn(wallet!, '.*key') };
  await west.run(CARD_WITH_SIGNER.slice(3), keys);
}

async function startSigner({ home }: Organisation): Promise<void> {
  copyFileSync(join(home, 'genesis.json'), join(`${home}-signer`, 'genesis.json'));
  const signer = spawn(process.execPath, [PROGRAM, 'signer', '--home', `${home}-signer`], {
    stdio: ['ignore', 'ignore', 'pipe'],
  });
  onTestFinished(() => void signer.kill('SIGKILL'));
  let notes = '';
  signer.stderr.on('data', part => {
    notes += part;
  });
  await eventually('the signer prints its setting', () => /signer = ".*"\n/.test(notes));
  appendFileSync(join(home, 'config.toml'), notes.slice(notes.indexOf('[validator]')));
}

it('four organisations found a network as the manual says, and a fifth joins and votes', async () => {
  const root = temporaryDirectory();
  const ports = await choosePorts(0, 5);
  const all = ['north', 'east', 'south', 'west', 'harbour'].map((name, i) => new Organisation(root, name, ports[i]!));
  const [north, east, south, west, harbour] = all as [
    Organisation,
    Organisation,
    Organisation,
    Organisation,
    Organisation,
  ];
  const founders = [north, east, south, west];

  for (const [i, each] of [north, east, south].entries()) await each.makeCard(`952100${i}`);
  await makeCardWithSigner(west);
  const [assembled] = await north.run(ASSEMBLE);
  expect(assembled!.stdout).toMatch(/^tolerates +1 of 4 validators down or dishonest$/m);
  const [idLine, genesisId] = /^genesis id +(\w{64})$/m.exec(assembled!.stdout)!;
  for (const each of founders) expect((await each.run(JOIN))[0]!.stdout).toContain(idLine);
  await startSigner(west);
  for (const each of founders) await each.start();
  for (const each of founders) await eventually(`${each.name} is ready`, () => isHealthy(each.url, 'ready'));
  expect(await callNode(west, 'chain_getStatus', {})).toMatchObject({ genesisId, engine: 'pbft' });

  await harbour.makeCard('9521009');
  expect((await harbour.run(JOIN_LATER))[0]!.stdout).toContain(idLine);
  const card = join(root, 'harbour.card');
  const asNorth = (...args: string[]) =>
    runCli([...args, '--wallet', 'north', '--home', join(root, 'north/secure/place'), '--rpc', north.url], {
      env: { QUORATE_PASSPHRASE: 'the passphrase of north' },
    });
  expect((await asNorth('validators', 'propose', 'card', card)).stderr).toMatch(/^error: NOT_ADMITTED: /);
  await north.run(ADMIT);
  expect((await asNorth('members', 'admit', card)).stderr).toMatch(/^error: MEMBER_EXISTS: /m);
  expect((await callNode(north, 'member_listPrefixes', { member: 'harbour' })).items).toEqual(['9521009']);
  // An unconfirmed node would get no values of private collections.
  expect((await callNode(north, 'state_list', { prefix: 'members/unconfirmed/' })).items).toEqual([]);
  await harbour.start();
  await waitForSameHead(all);

  // The administrator gives itself a say in the new member, which the proposal must not make permanent.
  const key = `ed25519:${'7'.repeat(64)}`;
  const added = await asNorth('members', 'add-account', 'harbour', '--key', key, '--roles', 'submit,manage');
  expect((await asNorth('validators', 'propose', 'card', card)).stderr).toMatch(/^error: MEMBER_NOT_AS_CARD: /);
  await asNorth('members', 'update-account', /qr1\w{61}/.exec(added.stdout)![0], '--roles', 'none');

  await north.run(PROPOSE);
  const { id } = (await callNode(north, 'validator_listProposals', {})).items[0]!;
  await waitForSameHead(all);
  await east.run(VOTE, { ID: id });
  expect((await west.run(VOTE, { ID: id, east: 'west' })).at(-1)!.stdout).toContain('validators.changed');

  // A block needs four of five validators, so without south it needs the new one.
  await eventually('harbour votes', () => isVoting(harbour));
  killNode(south.home);
  const before = await finalHeight(harbour);
  await harbour.run([
    `quorate members add-account harbour --key ed25519:${'8'.repeat(64)} --roles submit ` +
      '--wallet harbour --home /secure/place',
  ]);
  expect(await waitForSameHead([north, east, west, harbour])).toBeGreaterThan(before);
});
