import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { runCli } from '../../../../unit/cli/run.ts';
import { failure, type StubServer, startStubServer } from '../../../../unit/client/stub-server.ts';

const env = { QUORATE_HOME: temporaryDirectory(), QUORATE_PASSPHRASE: 'for tests' };
const keyOf = (byte: number) => `ed25519:${String(byte).padStart(2, '0').repeat(32)}`;
const validators = [1, 2, 3].map(i => ({ key: keyOf(i), name: `node${i}`, member: `org${i}`, power: 1 }));
const proposal = 'ab'.repeat(32);

let engine = 'pbft';
let node: StubServer;

/** Answers of the first validator, which is connected to the second. */
const answers: Record<string, () => unknown> = {
  chain_getStatus: () => ({
    chainId: 'test',
    engine,
    finalityDepth: 0,
    now: new Date().toISOString(),
    limits: { offlineWindowMs: 86_400_000 },
  }),
  node_getInfo: () => ({ validatorKey: keyOf(1) }),
  node_getPeers: () => ({ items: [{ validatorKey: keyOf(2) }, { validatorKey: null }], next: null }),
  node_pollValidators: () => ({ silent: [] }),
  validator_list: () => ({ items: validators.slice(0, 2), next: null }),
  validator_listProposals: () => ({
    items: [{ id: proposal, change: { type: 'add', ...validators[2] } }],
    next: null,
  }),
};

beforeAll(async () => {
  node = await startStubServer(method => {
    const answer = answers[method];
    return answer ? { result: answer() } : failure('NOT_FOUND', -32004);
  });
  await runCli(['wallet', 'create', 'org1'], { env });
});
afterAll(() => node.close());

const signed = (...args: string[]) =>
  runCli(['validators', ...args, '--wallet', 'org1', '--offline', '--rpc', node.url], { env });
const third = ['propose', 'add', keyOf(3), '--name', 'node3', '--member', 'org3'];

it.each([
  ['proposed', third],
  ['voted for', ['vote', proposal]],
])('a change that would leave the network without a quorum is not %s without --anyway', async (_what, args) => {
  engine = 'pbft';
  const { code, stderr } = await signed(...args);
  expect(stderr).toMatch(
    /^error: QUORUM_AWAY: .+ a voting power of 3, .+ have 2, .+node3 of org3; .+three more blocks.+--anyway/,
  );
  expect(code).toBe(1);
  expect((await signed(...args, '--anyway')).code).toBe(0);
});

it('nobody is told to use the new key of a validator before the vote, which would take away the vote of the old one', async () => {
  engine = 'pbft';
  const { stderr } = await signed('propose', 'replace', keyOf(1), keyOf(9));
  expect(stderr).toMatch(
    /^error: QUORUM_AWAY: .+node1 of org1 with its new key; keep the old key in use until .+--anyway/,
  );
});

it('a change that leaves a quorum of running validators is proposed', async () => {
  engine = 'pbft';
  expect((await signed('propose', 'remove', keyOf(2))).code).toBe(0);
});

it('a new validator that is not connected is noted if the others can do without it', async () => {
  engine = 'raft';
  for (const args of [third, ['vote', proposal]]) {
    const { code, stderr } = await signed(...args);
    expect([code, stderr]).toEqual([0, expect.stringMatching(/^note: node3 of org3 is not connected .+\n$/)]);
  }
  expect((await signed('propose', 'remove', keyOf(2))).stderr).toBe('');
});

it('a new validator with another key than its node has is neither proposed nor voted for without --anyway', async () => {
  engine = 'raft';
  answers.node_getPeers = () => ({
    items: [{ validatorKey: keyOf(2) }, { nodeKey: keyOf(43), validatorKey: keyOf(33) }],
    next: null,
  });
  answers.member_listNodes = () => ({ items: [{ nodeKey: keyOf(43), member: 'org3' }], next: null });
  for (const args of [third, ['vote', proposal]]) {
    const { code, stderr } = await signed(...args);
    expect([code, stderr]).toEqual([
      1,
      expect.stringMatching(`^error: OTHER_VALIDATOR_KEY: .+ org3 .+ ${keyOf(33)}; `),
    ]);
    expect((await signed(...args, '--anyway')).code).toBe(0);
  }
  const running = ['propose', 'add', keyOf(33), '--name', 'node3', '--member', 'org3'];
  expect((await signed(...running)).stderr).toBe('');
  engine = 'pbft';
  expect((await signed(...running)).stderr).toMatch(
    /^note: node3 of org3 will be needed for every block; .+--votes-lost/,
  );
});

it('tx show names the change that a vote is for, unless the node answers with another transaction', async () => {
  const proposed = (await signed('propose', 'remove', keyOf(2))).json<{ id: string; tx: string }>();
  const other = (await signed('propose', 'remove', keyOf(1))).json<{ tx: string }>();
  const file = join(env.QUORATE_HOME, 'vote.json');
  writeFileSync(file, (await signed('vote', proposed.id)).stdout);
  const show = async (raw: string) => {
    answers.tx_get = () => ({ raw });
    return (await runCli(['tx', 'show', file, '--rpc', node.url])).stdout;
  };
  expect(await show(proposed.tx)).toMatch(
    new RegExp(`kind +validators.vote\n +change\n +type +remove\n +key +${keyOf(2)}\n`),
  );
  expect(await show(other.tx)).not.toContain('remove');
  const network = join(env.QUORATE_HOME, 'offline');
  await runCli(['network', 'create', '--out', network, '--validators', '1', '--base-port', '0'], { env });
  const offline = await runCli(['tx', 'show', file, '--genesis', join(network, 'genesis.json')]);
  expect(offline.stdout).toMatch(/change +not known: with --genesis/);
});

it('a standby pair does not propose an engine under which it could not vote', async () => {
  engine = 'pbft';
  answers.node_getInfo = () => ({ validatorKey: keyOf(1), standbyRole: 'primary' });
  expect((await signed('propose', 'engine', 'raft')).stderr).toMatch(/^error: STANDBY_PAIR: .+ under raft; stop/m);
  expect((await signed('propose', 'engine', 'raft', '--anyway')).code).toBe(0);
});
