import {
  appendFileSync,
  chmodSync,
  chownSync,
  closeSync,
  copyFileSync,
  cpSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  truncateSync,
  writeFileSync,
  writeSync,
} from 'node:fs';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { runningPid, stopNode } from '../../cli/network/process.ts';
import { readiness } from '../../cli/network/readiness.ts';
import { fromBase64 } from '../../ledger/module/json.ts';
import { markUnused } from '../../node/home/key-use.ts';
import { validatorKeyPath } from '../../node/home/keys.ts';
import { loadKey } from '../../server/key-file.ts';
import { allMetrics } from '../bench/node-metrics.ts';
import { LONG } from '../support/long.ts';
import { runCli, spawnCli } from '../unit/cli/run.ts';
import { startUserNetwork, type UserNetwork } from './command-line.ts';
import { makePayment } from './load.ts';
import { callNode, createTestNetwork, start } from './network.ts';

interface DoctorReport {
  readonly findings: readonly { readonly check: string; readonly state: string; readonly code: string | null }[];
}

/**
 * Runs `quorate doctor` on a home and returns its warnings and faults. Also checks exit code and error line. Only
 * options of Node need a process of their own, which takes longer to start than the doctor to examine the home.
 */
async function problemsOf(home: string, args: readonly string[] = [], node: readonly string[] = []) {
  const command = ['doctor', '--home', home, '--json', ...args];
  const { code, stdout, stderr } = await (node.length === 0 ? runCli(command) : spawnCli(command, { node: [...node] }));
  const { findings } = JSON.parse(stdout) as DoctorReport;
  const faults = findings.filter(each => each.state === 'fault');
  expect(stderr).toMatch(faults.length > 0 ? /^error: DOCTOR_FOUND_FAULTS: .+; .+\n$/ : /^$/);
  expect(code).toBe(faults.length > 0 ? 1 : 0);
  return (
    findings
      .filter(each => each.state === 'warning' || each.state === 'fault')
      .map(each => `${each.state} ${each.check} ${each.code}`)
      // A full or slow disk depends on this machine.
      .filter(each => !each.startsWith('warning disk'))
  );
}

let network: UserNetwork;
const home = () => network.homes[0]!;

beforeAll(async () => {
  network = await startUserNetwork(1);
});
afterAll(() => network.close());

/** Copies the home of the running node as before its first start, with other ports. `change` can modify the copy. */
function copyHome(name: string, change: (home: string) => void = () => {}): string {
  const copy = join(network.scratch, name);
  cpSync(home(), copy, { recursive: true, filter: path => !/\/(data|validator\.voted|node\.(log|pid))$/.test(path) });
  rewrite(copy, 'config.toml', text => text.replace(/127\.0\.0\.1:\d+"/g, '127.0.0.1:0"'));
  markUnused(join(copy, 'data'), publicKeyOf(loadKey(validatorKeyPath(copy))));
  change(copy);
  return copy;
}

const rewrite = (copy: string, file: string, change: (text: string) => string) =>
  writeFileSync(join(copy, file), change(readFileSync(join(copy, file), 'utf8')));

const foreign: [string, string[], (copy: string) => void] = [
  'files of another user',
  ['fault data DATA_OWNERS_MIXED'],
  copy => {
    cpSync(join(home(), 'data', 'log'), join(copy, 'data', 'log'), { recursive: true });
    chownSync(join(copy, 'data'), 65534, 65534);
  },
];

describe('the doctor', () => {
  it('finds no problem with a healthy running node, and leaves no files behind', async () => {
    // The node deletes this mark when it first votes.
    const files = () => readdirSync(join(home(), 'data')).filter(name => name !== 'unused-key');
    const before = files();
    expect(await problemsOf(home())).toEqual([]);
    expect(files()).toEqual(before);
    const { stdout } = await spawnCli(['doctor', '--home', home()]);
    expect(stdout).toMatch(/^ok +ports +in use by this node, process \d+$/m);
    expect(stdout).toMatch(/^ok +health /m);
    expect(stdout).toMatch(/^unknown +clock +not compared/m);
  });

  it('finds no problem with a node that was never started, and creates no data', async () => {
    const copy = copyHome('new');
    expect(await problemsOf(copy)).toEqual([]);
    expect(readdirSync(join(copy, 'data'))).toEqual(['unused-key']);
  });

  it.each<[string, string[], (copy: string) => void]>([
    [
      'errors in settings and keys together',
      ['fault settings CONFIG_UNKNOWN_KEY', 'fault keys KEY_FILE_PERMISSIONS'],
      copy => {
        rewrite(copy, 'config.toml', text => text.replace('listen', 'lisen'));
        chmodSync(join(copy, 'keys', 'validator.key'), 0o640);
      },
    ],
    [
      'a validator that has lost its key',
      ['fault keys KEY_FILE_MISSING'],
      copy => {
        rmSync(join(copy, 'keys', 'validator.key'));
        writeFileSync(join(copy, 'keys', 'validator.voted'), '');
      },
    ],
    ['a missing genesis file', ['fault genesis GENESIS_UNREADABLE'], copy => rmSync(join(copy, 'genesis.json'))],
    [
      'the data of another network',
      ['fault data WRONG_GENESIS'],
      copy => {
        cpSync(join(home(), 'data', 'log'), join(copy, 'data', 'log'), { recursive: true });
        rewrite(copy, 'genesis.json', text => JSON.stringify({ ...JSON.parse(text), chainId: 'another-chain' }));
      },
    ],
    [
      'a genesis time in the future',
      ['warning genesis GENESIS_IN_FUTURE'],
      copy =>
        rewrite(copy, 'genesis.json', text =>
          JSON.stringify({ ...JSON.parse(text), genesisTime: new Date(Date.now() + 86_400_000).toISOString() }),
        ),
    ],
    [
      'a genesis for staking that lacks the stakes',
      ['warning genesis GENESIS_WITHOUT_STAKING'],
      copy => rewrite(copy, 'genesis.json', text => text.replace('"engine": "pbft"', '"engine": "pos"')),
    ],
    ...(process.getuid?.() === 0 ? [foreign] : []),
    [
      'data that cannot be written',
      ['fault data LOG_READ_FAILED', 'fault disk STORE_FAILED'],
      copy => {
        rmSync(join(copy, 'data'), { recursive: true });
        writeFileSync(join(copy, 'data'), '');
      },
    ],
    [
      'a validator key that was copied without its data',
      ['warning data VOTES_LOST'],
      copy => rmSync(join(copy, 'data'), { recursive: true }),
    ],
    [
      'a validator whose disk is not mounted',
      ['fault data DATA_GONE'],
      copy => writeFileSync(join(copy, 'keys', 'validator.voted'), ''),
    ],
    [
      'a node key that is not in genesis',
      ['warning data NOT_IN_GENESIS'],
      copy => rewrite(copy, 'keys/node.key', text => text.replaceAll(/[0-7](?=[0-9a-f]*\n)/g, '8')),
    ],
    [
      'swapped node and validator keys',
      ['fault data KEYS_SWAPPED'],
      copy => {
        const [node, validator] = [join(copy, 'keys', 'node.key'), join(copy, 'keys', 'validator.key')];
        const key = readFileSync(node);
        copyFileSync(validator, node);
        writeFileSync(validator, key);
      },
    ],
    [
      'a validator key that is not a validator yet',
      ['warning data NO_VALIDATOR_YET'],
      copy => rewrite(copy, 'keys/validator.key', text => text.replaceAll(/[0-7](?=[0-9a-f]*\n)/g, '8')),
    ],
    [
      'an unreachable peer',
      ['warning peers PEERS_UNREACHABLE'],
      copy => rewrite(copy, 'config.toml', text => text.replace('peers = []', 'peers = ["/ip4/127.0.0.1/tcp/1"]')),
    ],
    [
      'keys that another running node uses',
      ['fault ports KEY_RUNS_ELSEWHERE'],
      copy => cpSync(join(home(), 'config.toml'), join(copy, 'config.toml')),
    ],
  ])('finds %s', async (name, expected, change) => {
    expect(await problemsOf(copyHome(name.replaceAll(' ', '-'), change))).toEqual(expected);
  });

  it('finds a port that another program uses, and one that is configured twice', async () => {
    const server = createServer();
    await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
    const { port } = server.address() as { port: number };
    const copy = copyHome('port', each =>
      rewrite(each, 'config.toml', text => text.replace('127.0.0.1:0', `127.0.0.1:${port}`)),
    );
    expect(await problemsOf(copy)).toEqual(['fault ports PORT_IN_USE']);
    await new Promise(resolve => server.close(resolve));
    rewrite(copy, 'config.toml', text => text.replace('127.0.0.1:0', `127.0.0.1:${port}`));
    expect(await problemsOf(copy)).toEqual(['fault ports PORT_IN_USE']);
  });

  it('finds too little memory, and a clock or genesis that differs from the node given with --rpc', async () => {
    expect(await problemsOf(copyHome('memory'))).toEqual([]);
    const large = copyHome('large-cache', copy =>
      appendFileSync(join(copy, 'config.toml'), '\n[storage]\nstateCacheMb = 1000000\n'),
    );
    expect(await problemsOf(large)).toEqual(['warning memory MEMORY_SHORT']);
    const fastClock = ['--import', 'data:text/javascript,const{now}=Date;Date.now=()=>now()+7000'];
    const others = ['--rpc', network.urls[0]!];
    expect(await problemsOf(home(), others, fastClock)).toEqual(['warning clock CLOCK_OFF']);
    expect(await problemsOf(home(), others)).toEqual([]);
    const stranger = copyHome('stranger', copy =>
      rewrite(copy, 'genesis.json', text => JSON.stringify({ ...JSON.parse(text), chainId: 'another-chain' })),
    );
    expect(await problemsOf(stranger, others)).toEqual(['fault genesis GENESIS_DIFFERS']);
  });

  it('asks the node given with --rpc whether the keys of a stopped home are in use, admitted and have a vote', async () => {
    const others = ['--rpc', network.urls[0]!];
    expect(await problemsOf(copyHome('twin'), others)).toEqual(['fault keys KEY_RUNS_ELSEWHERE']);
    const strange = copyHome('strange-keys', copy => {
      for (const file of ['keys/node.key', 'keys/validator.key'])
        rewrite(copy, file, text => text.replaceAll(/[0-7](?=[0-9a-f]*\n)/g, '8'));
    });
    const expected = ['warning admission NOT_ADMITTED', 'warning vote KEY_WITHOUT_VOTE'];
    expect(await problemsOf(strange, others)).toEqual(expected);
  });

  it('finds that a running node could not restart, because the machine no longer has its address', async () => {
    const settings = readFileSync(join(home(), 'config.toml'), 'utf8');
    rewrite(home(), 'config.toml', text => text.replace(/(\[network\]\nlisten = ")127\.0\.0\.1/, '$1192.0.2.1'));
    try {
      expect(await problemsOf(home())).toEqual(['fault ports ADDRESS_NOT_HERE']);
    } finally {
      writeFileSync(join(home(), 'config.toml'), settings);
    }
  });

  it('finds damaged data of a stopped node, with the error code of a start, and changes nothing', async context => {
    const { nodes } = await createTestNetwork(context, { senders: 1, validators: 1 });
    const stopped = nodes[0]!.home;
    await start(nodes[0]!);
    expect(await stopNode(stopped)).toBe('stopped');
    const [data, backup] = ['data', 'backup'].map(each => join(stopped, each)) as [string, string];
    cpSync(data, backup, { recursive: true });
    const find = (directory: string, name: RegExp) =>
      join(directory, readdirSync(directory).find(each => name.test(each))!);
    const truncate = (path: string) => truncateSync(path, Math.floor(statSync(path).size / 2));
    const damage: [string | null, () => void][] = [
      [null, () => {}],
      ['STORE_DAMAGED', () => rmSync(join(data, 'level', 'CURRENT'))],
      ['STORE_DAMAGED', () => truncate(find(join(data, 'level'), /^MANIFEST/))],
      ['LOG_DAMAGED', () => truncate(find(join(data, 'log'), /log$/))],
      ['LOG_DAMAGED', () => rmSync(join(data, 'log'), { recursive: true })],
    ];
    for (const [code, applyDamage] of damage) {
      rmSync(data, { recursive: true });
      cpSync(backup, data, { recursive: true });
      applyDamage();
      const before = readdirSync(data, { recursive: true });
      expect(await problemsOf(stopped)).toEqual(code === null ? [] : [`fault data ${code}`]);
      expect(readdirSync(data, { recursive: true })).toEqual(before);
    }
  });

  it('reports why the last run failed, until a start succeeds, and that it cannot try the data without a TMPDIR', async context => {
    const { nodes } = await createTestNetwork(context, { senders: 1, validators: 1 });
    const { home } = nodes[0]!;
    const genesis = readFileSync(join(home, 'genesis.json'), 'utf8');
    await start(nodes[0]!);
    await stopNode(home);
    const noDirectory = ['--import', 'data:text/javascript,process.env.TMPDIR="/nowhere"'];
    expect(await problemsOf(home, [], noDirectory)).toEqual(['warning data DATA_NOT_TRIED']);
    rewrite(home, 'genesis.json', text => JSON.stringify({ ...JSON.parse(text), chainId: 'another-chain' }));
    expect((await spawnCli(['node', 'start', '--home', home])).stderr).toMatch(/WRONG_GENESIS/);
    writeFileSync(join(home, 'genesis.json'), genesis);
    expect(await problemsOf(home)).toEqual(['warning last run WRONG_GENESIS']);
    await start(nodes[0]!);
    expect(await problemsOf(home)).toEqual([]);
  });

  it('reports damage in the store that a call has found', async context => {
    const network = await createTestNetwork(context, { senders: 2, validators: 1 });
    const node = network.nodes[0]!;
    await start(node);
    const { height } = await makePayment(network, node.rpc);
    await stopNode(node.home);
    await start(node);
    const { certificate } = await callNode(node, 'chain_getBlock', { height });
    const { signature } = certificate!.signatures[0]!;
    const level = join(node.home, 'data', 'level');
    for (const name of readdirSync(level).filter(each => each.endsWith('.ldb'))) {
      const file = openSync(join(level, name), 'r+');
      const at = readFileSync(file).indexOf(fromBase64(signature)!);
      if (at >= 0) writeSync(file, new Uint8Array(8), 0, 8, at);
      closeSync(file);
    }
    const answer = await node.rpc.call('chain_getBlock', { height });
    expect(answer).toMatchObject({ ok: false, error: { code: 'STORE_DAMAGED' } });
    expect(JSON.stringify(answer)).not.toContain(level);
    // Other checks fail too, if what they read shares the damaged block.
    expect(await problemsOf(node.home)).toContain('fault health NODE_NOT_READY');
    expect((await readiness(node.url))!.reasons).toEqual([
      expect.stringMatching(/^a database of this node is damaged/),
    ]);
    const [metrics] = await allMetrics(network.nodes);
    expect(metrics!.total('quorate_storage_damage_total')).toBeGreaterThan(0);
  });

  it('finds a running node that does not respond', LONG, async () => {
    const pid = runningPid(home())!;
    process.kill(pid, 'SIGSTOP');
    try {
      expect(await problemsOf(home())).toEqual(['fault ports NODE_SILENT']);
    } finally {
      process.kill(pid, 'SIGCONT');
    }
  });

  it('finds a validator that cannot reach any other', async context => {
    const { nodes } = await createTestNetwork(context, { senders: 1 });
    await start(nodes[0]!, 'live');
    expect(await problemsOf(nodes[0]!.home)).toEqual([
      'fault health NODE_NOT_READY',
      'warning validators VALIDATORS_APART',
      'warning peers PEERS_UNREACHABLE',
    ]);
  });
});
