import { execFileSync, spawn } from 'node:child_process';
import { once } from 'node:events';
import {
  copyFileSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { createServer as createHttpServer } from 'node:http';
import { createServer } from 'node:net';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { beforeAll, describe, expect, it, vi } from 'vitest';
import { publicKeyOf } from '#crypto';
import { createNetwork } from '../../../cli/network/create.ts';
import { type MemberPlan, type NetworkPlan, plannedAddress, withToken } from '../../../cli/network/plan.ts';
import { runningPid } from '../../../cli/network/process.ts';
import { networkStatus } from '../../../cli/network/status.ts';
import { networkUp, type UpNode } from '../../../cli/network/up.ts';
import { parseGenesis } from '../../../ledger/genesis/file.ts';
import { loadConfig, verificationWorkers } from '../../../node/home/config.ts';
import { loadKey } from '../../../server/key-file.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { waitUntil } from '../../support/wait-until.ts';
import { PROGRAM, runCli, spawnCli } from '../../unit/cli/run.ts';

const root = temporaryDirectory();
const env = { QUORATE_PASSPHRASE: 'for tests' };
const keyOf = (byte: number) => publicKeyOf({ type: 'ed25519', secret: new Uint8Array(32).fill(byte) });

function planOf(more: Partial<NetworkPlan> = {}): NetworkPlan {
  const members = ['orchard', 'press', 'grocer'].map(
    (id, i): MemberPlan => ({
      id,
      name: id,
      roles: ['submit', 'validate', 'administer'],
      accounts: [{ keys: [keyOf(i + 1)], roles: ['submit', 'validate', 'administer'] }],
      gs1Prefixes: [`952100${i}`],
    }),
  );
  return { chainId: 'test', genesisTime: Date.UTC(2026, 0, 1), engine: 'pbft', members, tokens: [], ...more };
}

describe('network create', () => {
  const directory = join(root, 'net');
  let created: {
    directory: string;
    chainId: string;
    genesisId: string;
    params: Record<string, number>;
    limits: Record<string, number>;
    passphrase: string | null;
    nodes: { name: string; ports: Record<string, number> }[];
    wallets: { name: string; address: string }[];
  };

  beforeAll(async () => {
    const args = ['network', 'create', '--validators', '2', '--out', directory, '--base-port', '0', '--json'];
    args.push('--params', 'viewTimeoutMs=2000', 'heartbeatMs=9000', '--limits', 'eventBytesMax=8192');
    created = (await spawnCli(args, { env })).json();
  });

  it('warns that --chain-id makes transactions for another network with that id valid', async () => {
    const args = ['network', 'create', '--validators', '1', '--chain-id', 'orchards', '--out', join(root, 'named')];
    const { stderr } = await runCli([...args, '--base-port', '0'], { env });
    expect(stderr).toMatch(/^note: transactions that are signed for another network with the chain id orchards/);
  });

  it('applies --params and --limits', () => {
    expect(created.params).toMatchObject({ viewTimeoutMs: 2000, viewTimeoutMsMax: 8000, heartbeatMs: 9000 });
    expect(created.limits).toMatchObject({ eventBytesMax: 8192, operationsMax: 100 });
  });

  it('creates a directory for each node, with the same genesis in each', () => {
    expect(readdirSync(directory).sort()).toEqual(['.gitignore', 'genesis.json', 'node0', 'node1', 'wallets']);
    const genesis = readFileSync(join(directory, 'genesis.json'));
    for (const { name } of created.nodes) {
      const home = join(directory, name);
      expect(readFileSync(join(home, 'genesis.json'))).toEqual(genesis);
      for (const key of ['node', 'validator'])
        expect(statSync(join(home, 'keys', `${key}.key`)).mode & 0o777).toBe(0o600);
    }
    const parsed = parseGenesis(genesis);
    expect(parsed).toMatchObject({ ok: true, value: { chainId: created.chainId, consensus: { engine: 'pbft' } } });
    if (!parsed.ok) return;
    const validators = created.nodes.map(({ name }) =>
      publicKeyOf(loadKey(join(directory, name, 'keys/validator.key'))),
    );
    expect(parsed.value.validators.map(each => each.key)).toEqual(validators.sort());
    expect(parsed.value.members.map(each => each.id)).toEqual(['org0', 'org1']);
  });

  it('gives every node its own ports, and the other nodes as peers', () => {
    const ports = created.nodes.flatMap(each => Object.values(each.ports));
    expect(new Set(ports).size).toBe(6);
    const [first, second] = created.nodes;
    const config = loadConfig(join(directory, 'node0', 'config.toml'), {});
    expect(config.rpc.listen).toEqual({ host: '127.0.0.1', port: first!.ports.rpc });
    expect(config.verification.workers).toBe(verificationWorkers(Math.floor(availableParallelism() / 2)));
    expect(config.network.peers).toEqual([
      expect.stringMatching(new RegExp(`^/ip4/127\\.0\\.0\\.1/tcp/${second!.ports.peer}/p2p/12D3Koo\\w{45}$`)),
    ]);
  });

  it('creates a wallet for each organisation, and one for the treasury', async () => {
    expect(created.wallets.map(each => each.name)).toEqual(['org0', 'org1', 'treasury']);
    const exported = await runCli(['wallet', 'export', 'treasury', '--home', directory, '--json'], { env });
    const { address } = created.wallets[2]!;
    expect(exported.json()).toMatchObject({ address });
    const genesis = JSON.parse(readFileSync(join(directory, 'genesis.json'), 'utf8'));
    expect(genesis.modules.tokens[0]).toMatchObject({ symbol: 'QRT', holders: [{ address, amount: '100000000' }] });
    expect(created.passphrase).toBeNull();
  });

  it('refuses to overwrite an existing network', async () => {
    const before = readFileSync(join(directory, 'genesis.json'), 'utf8');
    const again = await runCli(['network', 'create', '--validators', '1', '--out', directory], { env });
    expect(again).toMatchObject({ code: 1, stdout: '', stderr: expect.stringMatching(/^error: NETWORK_EXISTS: /) });
    expect(readFileSync(join(directory, 'genesis.json'), 'utf8')).toBe(before);
    expect(readdirSync(root).filter(each => each.startsWith('.'))).toEqual([]);
  });

  it('prints the generated passphrase and the next command', async () => {
    const out = join(root, 'just one');
    const { stdout } = await runCli(['network', 'create', '--validators', '1', '--out', out, '--base-port', '0']);
    const passphrase = /passphrase[^\n]*\n {2}([a-z ]+)\n/.exec(stdout)?.[1];
    expect(passphrase?.split(' ')).toHaveLength(6);
    const exported = await runCli(['wallet', 'export', 'org0', '--home', out], {
      env: { QUORATE_PASSPHRASE: passphrase! },
    });
    expect(exported.code).toBe(0);
    expect(stdout).toContain(`quorate network up '${out}'\n`);
    const rpc = /^node0 .+(http:\S+)/m.exec(stdout)![1];
    expect(stdout).toContain(`export QUORATE_RPC=${rpc}\n`);
  });

  it('reports stopped nodes in status, and as not running in down', async () => {
    const status = (await runCli(['network', 'status', directory, '--json'])).json<{ nodes: object[] }>();
    expect(status.nodes).toMatchObject([
      { name: 'node0', pid: null, status: null },
      { name: 'node1', pid: null, status: null },
    ]);
    const down = (await runCli(['network', 'down', directory, '--json'])).json();
    expect(down).toEqual({
      nodes: [
        { name: 'node0', outcome: 'notRunning' },
        { name: 'node1', outcome: 'notRunning' },
      ],
    });
    expect(await runCli(['network', 'status', root])).toMatchObject({
      code: 1,
      stderr: expect.stringMatching(/^error: NETWORK_MISSING: /),
    });
  });
});

it('network status and network down skip a node whose files are invalid', async () => {
  const { directory, nodes } = await createNetwork(join(root, 'typo'), planOf(), { validators: 3, basePort: 0 });
  const [, settings, genesis] = nodes.map(each => each.home) as [string, string, string];
  writeFileSync(join(settings, 'config.toml'), '[rpc]\nlisten = 7401\n');
  writeFileSync(join(genesis, 'genesis.json'), 'no JSON');
  const { stdout } = await runCli(['network', 'status', directory]);
  expect(stdout).toMatch(/^node0 .+ stopped$/m);
  expect(stdout).toMatch(/^node1 +- +- +- +- +- +not ready: .+config\.toml, line 2: rpc\.listen is 7401$/m);
  expect(stdout).toMatch(/^node2 .+ not ready: .*genesis/m);
  expect((await runCli(['network', 'down', directory])).code).toBe(0);
});

it('network status asks the nodes before it reads a genesis.json, which takes seconds if it has many accounts', async () => {
  const { directory, nodes } = await createNetwork(join(root, 'slow'), planOf(), { validators: 1, basePort: 0 });
  const [node] = await networkStatus(directory);
  const genesis = join(nodes[0]!.home, 'genesis.json');
  const content = readFileSync(genesis);
  writeFileSync(genesis, 'not read yet');
  const server = createHttpServer((_, response) => {
    writeFileSync(genesis, content);
    response.writeHead(404).end();
  }).listen(Number(new URL(node!.rpcUrl!).port), '127.0.0.1');
  await once(server, 'listening');
  expect(await networkStatus(directory)).toEqual([node]);
  server.close();
});

describe('a planned network', () => {
  it('may have more or fewer members than nodes', async () => {
    const wide = await createNetwork(join(root, 'wide'), planOf(), { validators: 2, basePort: 17_400 });
    expect(wide.genesis.validators.map(each => each.member).sort()).toEqual(['orchard', 'press']);
    expect(wide.genesis.members).toHaveLength(3);
    expect(wide.nodes.map(each => each.ports)).toEqual([
      { peer: 17_400, rpc: 17_401, metrics: 17_402 },
      { peer: 17_410, rpc: 17_411, metrics: 17_412 },
    ]);
    const narrow = await createNetwork(join(root, 'narrow'), planOf(), { validators: 4, basePort: 0 });
    expect(narrow.genesis.validators.map(each => each.member).sort()).toEqual([
      'grocer',
      'orchard',
      'orchard',
      'press',
    ]);
  });

  it('has the planned accounts, tokens, parameters and limits', async () => {
    const senders = Array.from({ length: 100 }, (_, i) => ({ keys: [keyOf(100 + i)], roles: ['submit' as const] }));
    const [first, ...rest] = planOf().members;
    const plan = planOf({
      members: [{ ...first!, accounts: [...first!.accounts, ...senders] }, ...rest],
      tokens: [
        {
          symbol: 'T',
          name: 'T',
          decimals: 0,
          admins: [],
          holders: senders.map(each => ({ address: plannedAddress(each), amount: 5n })),
        },
      ],
      params: { viewTimeoutMs: 300 },
      limits: { blockTransactionsMax: 7 },
    });
    const { genesis } = await createNetwork(join(root, 'bench'), plan, { validators: 1, basePort: 0 });
    expect(genesis.members.find(each => each.id === 'orchard')?.accounts).toHaveLength(101);
    expect(genesis.tokens[0]?.holders).toHaveLength(100);
    expect(genesis.consensus.params).toMatchObject({ viewTimeoutMs: 300, heartbeatMs: 10_000 });
    expect(genesis.limits.blockTransactionsMax).toBe(7);
  });

  it('with staking has no token admins, and no holder can reach a third of the power of four validators', () => {
    const [address, amount] = [plannedAddress(planOf().members[0]!.accounts[0]!), 100_000_000n];
    const token = { symbol: 'QRT', name: 'Token', decimals: 2, admins: [address], holders: [{ address, amount }] };
    const { tokens, staking } = withToken(planOf({ engine: 'pos' }), token);
    expect(tokens[0]?.admins).toEqual([]);
    const bonded = staking!.unit * BigInt(staking!.power);
    expect(3n * (bonded + amount)).toBeLessThan(4n * bonded + amount);
  });

  it('writes the own parameters of its engine, with defaults, into the genesis', async () => {
    const plan = planOf({ engine: 'pow', own: { finalityDepth: 9 } });
    const { directory, genesis } = await createNetwork(join(root, 'own'), plan, { validators: 1, basePort: 0 });
    const own = { finalityDepth: 9, hardnessStartBits: 16, hardnessMinBits: 12 };
    const file = JSON.parse(readFileSync(join(directory, 'genesis.json'), 'utf8'));
    expect([genesis.consensus.own, file.consensus.own]).toEqual([own, own]);
  });

  it.each<[string, Partial<NetworkPlan>, number, number, string]>([
    ['a finality depth above the maximum', { engine: 'pow', own: { finalityDepth: 33 } }, 1, 0, 'GENESIS_BAD_VALUE'],
    ['a finality depth for an engine without one', { own: { finalityDepth: 6 } }, 1, 0, 'GENESIS_UNKNOWN_KEY'],
    ['a bad chain id', { chainId: 'Not A Chain' }, 1, 0, 'GENESIS_BAD_VALUE'],
    [
      'prefixes that overlap',
      { members: planOf().members.map(each => ({ ...each, gs1Prefixes: ['9521'] })) },
      1,
      0,
      'GENESIS_PREFIX_OVERLAP',
    ],
    ['ports that do not exist', {}, 4, 65_530, 'PORTS_OUT_OF_RANGE'],
  ])('with %s is refused, and leaves no files', async (_what, more, validators, basePort, code) => {
    const directory = join(root, 'refused');
    const saveWallets = () => Promise.reject(new Error('wallets must not be created for a plan that is refused'));
    const files = { validators, basePort, saveWallets };
    await expect(createNetwork(directory, planOf(more), files)).rejects.toMatchObject({ code });
    expect(existsSync(directory)).toBe(false);
    expect(readdirSync(root).filter(each => each.endsWith('.draft'))).toEqual([]);
  });

  it('removes drafts of processes that have ended, but not of running ones', async () => {
    const parent = join(root, 'drafts');
    // The first process id is higher than any that systems assign.
    const [stale, running] = ['.999999999-1.draft', `.${process.pid}-1.draft`];
    for (const name of [stale, running]) mkdirSync(join(parent, name, 'node0', 'keys'), { recursive: true });
    await createNetwork(join(parent, 'net'), planOf(), { validators: 1, basePort: 0 });
    expect(readdirSync(parent).sort()).toEqual([running, 'net']);
  });

  it('is ignored by git in any repository', async () => {
    const repository = join(root, 'repository');
    mkdirSync(repository);
    execFileSync('git', ['init', '--quiet'], { cwd: repository });
    await createNetwork(join(repository, 'mine'), planOf(), { validators: 1, basePort: 0 });
    expect((await runCli(['node', 'create', '--home', join(repository, 'joining')])).code).toBe(0);
    expect(execFileSync('git', ['status', '--porcelain'], { cwd: repository, encoding: 'utf8' })).toBe('');
  });

  it('may use an existing directory only if it is empty', async () => {
    const directory = join(root, 'empty');
    mkdirSync(directory);
    const { ino } = statSync(directory);
    await createNetwork(directory, planOf(), { validators: 1, basePort: 0 });
    expect(statSync(directory).ino, 'a shell in this directory can still use it').toBe(ino);
    expect(readdirSync(directory).sort()).toEqual(['.gitignore', 'genesis.json', 'node0']);
    rmSync(join(directory, 'genesis.json'));
    await expect(createNetwork(directory, planOf(), { validators: 1, basePort: 0 })).rejects.toMatchObject({
      code: 'NETWORK_EXISTS',
    });
  });
});

describe('a network of one node', () => {
  const directory = join(root, 'alone');
  const run = (...args: string[]) => runCli(args, { env });

  it('starts despite a stale pid file, serves commands, and stops', async () => {
    const { stdout } = await run('network', 'create', '--validators', '1', '--out', directory, '--base-port', '0');
    expect(stdout).toContain('\nThe passphrase of these wallets: the value of QUORATE_PASSPHRASE\n');
    // The id of a process that is not a node.
    writeFileSync(join(directory, 'node0', 'node.pid'), `${process.pid}\n`);
    const up = await run('network', 'up', directory, '--json');
    expect(up.stderr).toBe('');
    const [node] = up.json<{ nodes: { pid: number; rpcUrl: string; alreadyRunning: boolean }[] }>().nodes;
    expect(node).toMatchObject({ alreadyRunning: false, pid: expect.any(Number) });
    expect(readFileSync(join(directory, 'node0', 'node.pid'), 'utf8')).toBe(`${node!.pid}\n`);
    if (process.platform === 'linux')
      expect(readFileSync(`/proc/${node!.pid}/environ`, 'utf8')).not.toContain(env.QUORATE_PASSPHRASE);
    try {
      const again = (await run('network', 'up', directory, '--json')).json<{ nodes: object[] }>();
      expect(again.nodes).toMatchObject([{ alreadyRunning: true, pid: node!.pid }]);
      const second = await spawnCli(['node', 'start', '--home', join(directory, 'node0')]);
      expect(second).toMatchObject({ code: 1, stderr: expect.stringMatching(/^error: NODE_RUNNING: /) });
      expect(await run('node', 'verify', '--home', join(directory, 'node0'))).toMatchObject({ code: 1 });

      const at = ['--rpc', node!.rpcUrl, '--home', directory, '--json'];
      const payment = ['wallet', 'send', 'treasury', '--to', 'org0', '--token', 'QRT'];
      const sent = await run(...payment, '--amount', '12.5', ...at);
      expect(sent.json()).toMatchObject({ status: 'final', succeeded: true });
      expect(await run(...payment, '--amount', '1.001', ...at)).toMatchObject({
        code: 2,
        stderr: expect.stringMatching(/^error: AMOUNT_TOO_PRECISE: /),
      });

      const file = join(root, 'offline.json');
      const offline = [...payment, '--amount', '1', '--offline', file, '--genesis', join(directory, 'genesis.json')];
      const signed = (await run(...offline, '--home', directory, '--json')).json<{ id: string }>();
      for (let time = 0; time < 2; time++)
        expect((await run('tx', 'submit', file, ...at)).json()).toMatchObject({ id: signed.id, succeeded: true });
      expect((await run('wallet', 'balance', 'org0', ...at)).json()).toMatchObject({ balances: [{ amount: '1350' }] });

      const stranger = await createNetwork(join(root, 'stranger'), planOf(), { validators: 1, basePort: 0 });
      const elsewhere = ['--rpc', node!.rpcUrl, '--home', stranger.directory];
      await run('wallet', 'create', 'alice', ...elsewhere);
      const paying = ['wallet', 'send', 'alice', '--to', 'alice', '--token', 'QRT', '--amount', '1'];
      const lost = await run(...paying, ...elsewhere);
      expect(lost.stderr).toMatch(/^error: UNKNOWN_SENDER: .+ to another network .+ --rpc/m);
    } finally {
      expect((await run('network', 'down', directory, '--json')).json()).toEqual({
        nodes: [{ name: 'node0', outcome: 'stopped' }],
      });
    }
    expect(existsSync(join(directory, 'node0', 'node.pid'))).toBe(false);
    const verified = (await run('node', 'verify', '--home', join(directory, 'node0'), '--json')).json();
    expect(verified).toMatchObject({ findings: [], transactions: 2 });
    const text = await run('node', 'verify', '--home', join(directory, 'node0'));
    expect(text).toMatchObject({ code: 0, stdout: expect.stringMatching(/\nEverything is in order\.\n$/) });
  });

  it('is not confused with another network that uses its ports', async () => {
    const [first, second] = [join(root, 'first'), join(root, 'second')];
    const { genesisId } = await createNetwork(first, planOf(), { validators: 1, basePort: 0 });
    await createNetwork(second, planOf({ chainId: 'other' }), { validators: 1, basePort: 0 });
    copyFileSync(join(first, 'node0', 'config.toml'), join(second, 'node0', 'config.toml'));
    try {
      expect(await run('network', 'up', first)).toMatchObject({ code: 0 });
      const up = await run('network', 'up', second);
      expect(up).toMatchObject({ code: 1, stdout: '' });
      expect(up.stderr).toMatch(
        /^error: PORT_IN_USE: node0: 127\.0\.0\.1:\d+ is in use.*quorate network down DIR.*config\.toml\n$/,
      );
      const { nodes } = (await run('network', 'status', second, '--json')).json<{ nodes: object[] }>();
      expect(nodes).toMatchObject([{ pid: null, status: null, ready: false, otherNetworkGenesisId: genesisId }]);
      const { stdout } = await run('network', 'status', second);
      expect(stdout).toMatch(/^node0 +- +http\S+ +- +- +- +a node of another network answers there/m);
      // The same ports within one network, as of a node that was added and not configured yet.
      const added = join(first, 'node1');
      mkdirSync(added);
      for (const name of ['config.toml', 'genesis.json']) copyFileSync(join(first, 'node0', name), join(added, name));
      expect((await run('network', 'status', first)).stdout).toMatch(/^node0 .+ ready\nnode1 .+ stopped$/m);
    } finally {
      await run('network', 'down', first);
      await run('network', 'down', second);
    }
  });

  it('that cannot start reports the first error of its log', async () => {
    const taken = createServer().listen(0, '127.0.0.1');
    await new Promise(resolve => taken.once('listening', resolve));
    const { port } = taken.address() as { port: number };
    try {
      const blocked = await createNetwork(join(root, 'blocked'), planOf(), { validators: 1, basePort: 0 });
      const config = join(blocked.nodes[0]!.home, 'config.toml');
      const text = readFileSync(config, 'utf8');
      writeFileSync(config, text.replace(`127.0.0.1:${blocked.nodes[0]!.ports.rpc}`, `127.0.0.1:${port}`));
      const up = await run('network', 'up', join(root, 'blocked'));
      expect(up).toMatchObject({ code: 1, stdout: '' });
      expect(up.stderr).toMatch(/^error: PORT_IN_USE: node0: 127\.0\.0\.1:\d+ is in use.*config\.toml\n$/);
      const at = ['--out', join(root, 'late'), '--base-port', String(port)];
      const late = await run('network', 'create', '--validators', '1', ...at);
      expect(late.stderr).toMatch(/^error: PORT_IN_USE: port \d+ .+--base-port \d+\n$/);
      expect(existsSync(join(root, 'late'))).toBe(false);
    } finally {
      taken.close();
    }
  });
});

it('network up starts no node if one has another genesis, as after a change of a single copy', async () => {
  const { directory, nodes } = await createNetwork(join(root, 'apart'), planOf(), { validators: 2, basePort: 0 });
  const genesis = join(nodes[1]!.home, 'genesis.json');
  writeFileSync(genesis, JSON.stringify({ ...JSON.parse(readFileSync(genesis, 'utf8')), chainId: 'other' }));
  try {
    await expect(networkUp(directory)).rejects.toMatchObject({ code: 'GENESIS_DIFFERS' });
    expect(nodes.map(each => runningPid(each.home))).toEqual([null, null]);
  } finally {
    await runCli(['network', 'down', directory]);
  }
});

it('network up accepts a node that another process starts at the same time', async () => {
  const { directory, nodes } = await createNetwork(join(root, 'twice'), planOf(), { validators: 1, basePort: 0 });
  try {
    const [{ pid }] = (await networkUp(directory)) as [UpNode];
    const pidFile = join(nodes[0]!.home, 'node.pid');
    rmSync(pidFile);
    const up = networkUp(directory);
    // The second process finds this when it has loaded.
    writeFileSync(pidFile, `${pid}\n`);
    expect(await up).toMatchObject([{ pid, alreadyRunning: true }]);
  } finally {
    await runCli(['network', 'down', directory]);
  }
});

it('network up waits for a node that takes long to read its ledger', async () => {
  const { directory } = await createNetwork(join(root, 'large'), planOf(), { validators: 1, basePort: 0 });
  const { now } = performance;
  try {
    const up = networkUp(directory);
    vi.spyOn(performance, 'now').mockImplementation(() => now.call(performance) + 3_600_000);
    expect(await up).toMatchObject([{ alreadyRunning: false }]);
  } finally {
    vi.restoreAllMocks();
    await runCli(['network', 'down', directory]);
  }
});

it('network up reports the end of a node that it did not start, which has no log', async () => {
  const { directory, nodes } = await createNetwork(join(root, 'by-hand'), planOf(), { validators: 2, basePort: 0 });
  const [alone, missing] = nodes.map(each => each.home) as [string, string];
  // The other one can then never get ready.
  rmSync(missing, { recursive: true });
  const node = spawn(process.execPath, [PROGRAM, 'node', 'start', '--home', alone], { stdio: 'ignore' });
  await waitUntil(() => runningPid(alone) !== null);
  const up = networkUp(directory);
  node.kill('SIGKILL');
  await expect(up).rejects.toMatchObject({ code: 'NODE_FAILED' });
});

// The timeout is shorter than the time that `network up` gives a node to get ready.
it('network up reports a node that cannot start, and neither stops nor waits for the one that needs it', async () => {
  const { directory, nodes } = await createNetwork(join(root, 'half'), planOf(), { validators: 2, basePort: 0 });
  const [running, broken] = nodes.map(each => each.home) as [string, string];
  writeFileSync(join(broken, 'genesis.json'), 'no JSON');
  try {
    // As a process of its own, because what matters is that it ends.
    const up = await spawnCli(['network', 'up', directory]);
    expect(up).toMatchObject({ code: 1, stdout: '', stderr: expect.stringContaining('GENESIS_BAD_JSON: node1') });
    expect(runningPid(running)).not.toBeNull();
  } finally {
    await runCli(['network', 'down', directory]);
  }
}, 100_000);
