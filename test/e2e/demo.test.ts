import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { describe, expect, it } from 'vitest';
import { checkScenarioResult, type ScenarioResult } from '../../app/demo/scenario.ts';
import { nodeHomes } from '../../cli/network/directory.ts';
import { runningPid } from '../../cli/network/process.ts';
import { LONG } from '../support/long.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { PROGRAM, spawnCli } from '../unit/cli/run.ts';
import { type CrawledPage, crawl } from './crawler.ts';

const cwd = temporaryDirectory();
const home = join(cwd, '.quorate');
const NODES = ['node0', 'node1', 'node2', 'node3'];
const running = () => NODES.filter(node => runningPid(join(home, node)) !== null);

interface DemoRun {
  readonly result: ScenarioResult;
  /** Exit code. */
  readonly code: number | null;
  /** Names of the nodes that ran when the demo had printed its result. */
  readonly nodes: readonly string[];
  /** Web pages of the first node. */
  readonly pages: ReadonlyMap<string, CrawledPage>;
}

/**
 * Runs the demo in a child process until it has printed its result, crawls the pages of a node, and interrupts the
 * demo.
 */
async function runDemo(args: readonly string[]): Promise<DemoRun> {
  const child = spawn(process.execPath, [PROGRAM, ...args], { cwd, stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(child, 'close') as Promise<[number | null]>;
  let stdout = '';
  const printed = new Promise<void>(resolve => {
    child.stdout.setEncoding('utf8').on('data', part => {
      stdout += part;
      if (stdout.endsWith('\n}\n')) resolve();
    });
  });
  await Promise.race([printed, exited]);
  const nodes = running();
  const pages = nodes.length === 0 ? new Map() : await crawl(nodeHomes(home)[0]!.rpcUrl);
  child.kill('SIGINT');
  const [code] = await exited;
  return { result: JSON.parse(stdout), code, nodes, pages };
}

describe('the demo', () => {
  it('prints its steps and results, and exits with code 0, also in the container image', async () => {
    const env = { QUORATE_NETWORK_LISTEN: '0.0.0.0:7400', QUORATE_RPC_LISTEN: '0.0.0.0:7401' };
    const { code, stdout, stderr } = await spawnCli(['demo', '--exit', '--base-port', '0'], { cwd, env });
    expect({ code, stderr }).toMatchObject({ code: 0 });
    expect(stderr).toMatch(/^Borgo Cannery +fills bottles and jars, packs two pallets +20 events/m);
    expect(stderr).toMatch(/^Mercato +ships carton 4.* +refused: NOT_HOLDER$/m);
    for (const line of [
      /^ {2}Alta Orchard +apples +A-0903 100 kg$/m,
      /^ {2}apples A-0901 +1200 kg consumed by Riva Press$/m,
      /^ {5}├─ bottle 3101 +sold by Mercato$/m,
      /^ {2}NOT_HOLDER: /m,
      /^ {2}left +alice 987\.50, bob 262\.50$/m,
      /^ {2}checked +valid: without a node/m,
      /^ {2}nodes +node0, node1, node2, node3$/m,
      /^ {2}kill -9 \$\(cat \.quorate\/node2\/node\.pid\)$/m,
    ])
      expect(stdout).toMatch(line);
    expect(running()).toEqual([]);

    // The commands that the demo suggests also work after the nodes have stopped.
    const [, proof, genesis] = /verify (\S+) --genesis (\S+)/.exec(stdout)!;
    const verified = await spawnCli(['verify', proof!, '--genesis', genesis!, '--json'], { cwd });
    expect(verified.json()).toMatchObject({ valid: true, chainId: 'quorate-demo' });
    const QUORATE_PASSPHRASE = /QUORATE_PASSPHRASE=(\S+)/.exec(stdout)![1]!;
    const exported = await spawnCli(['wallet', 'export', 'alice', '--json'], { cwd, env: { QUORATE_PASSPHRASE } });
    expect(exported.code).toBe(0);
  });

  it('takes its nodes with it when it is killed', LONG, async () => {
    const child = spawn(process.execPath, [PROGRAM, 'demo', '--base-port', '0'], { cwd });
    for await (const line of createInterface(child.stderr)) if (line.includes('validators are ready')) break;
    expect(running()).toEqual(NODES);
    child.kill('SIGKILL');
    await expect.poll(running).toEqual([]);
  });

  it('replaces its previous network, runs until it is interrupted, and stops all nodes', LONG, async () => {
    const before = readFileSync(join(home, 'genesis.json'), 'utf8');
    const { result, code, nodes, pages } = await runDemo(['demo', '--base-port', '0', '--json']);
    expect(nodes).toEqual(NODES);
    expect(code).toBe(0);
    expect(running()).toEqual([]);
    expect(existsSync(home)).toBe(true);
    expect(readFileSync(join(home, 'genesis.json'), 'utf8')).not.toBe(before);

    // All results of the demo can be reached from the front page of a node, and no link is broken.
    expect([...pages].filter(([, { status }]) => status !== 200).map(([path, { from }]) => [path, from])).toEqual([]);
    const { transaction } = result.payment;
    for (const each of [`/tx/${transaction}`, '/token/QRT', '/member/carrier', '/recall?id=', '/account/qr1'])
      expect([...pages.keys()].some(path => path.startsWith(each))).toBe(true);
    writeFileSync(join(cwd, 'page.proof'), pages.get(`/tx/${transaction}/proof`)!.body);
    const verified = await spawnCli(['verify', 'page.proof', '--genesis', '.quorate/genesis.json', '--json'], { cwd });
    expect(verified.json()).toMatchObject({ valid: true });

    // The demo checks its own result. The check must detect each kind of error.
    checkScenarioResult(result);
    const { proof } = result;
    const wrong: readonly (readonly [message: RegExp, result: ScenarioResult])[] = [
      [/events recorded/, { ...result, chapters: result.chapters.slice(1) }],
      [/refused event/, { ...result, mistake: { ...result.mistake, code: 'BAD_ID' } }],
      [/who holds/, { ...result, holdings: result.holdings.toReversed() }],
      [/is recalled/, { ...result, recall: { ...result.recall, made: result.recall.made.slice(1) } }],
      [/packed in/, { ...result, recall: { ...result.recall, packed: [] } }],
      [/balances/, { ...result, balances: { ...result.balances, bob: '262.51' } }],
      [/is proved/, { ...result, proof: { ...proof, transaction: null } }],
      [/height of the proof/, { ...result, proof: { ...proof, height: proof.height + 1 } }],
      ...(['block', 'stateRoot'] as const).map(field => {
        const changed = result.agreement.nodes.map((node, i) => (i === 2 ? { ...node, [field]: '00' } : node));
        return [/agreement/, { ...result, agreement: { ...result.agreement, nodes: changed } }] as const;
      }),
    ];
    for (const [message, each] of wrong) expect(() => checkScenarioResult(each)).toThrow(message);
  });
});
