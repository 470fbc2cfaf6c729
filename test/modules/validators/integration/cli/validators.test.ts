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

const away = { code: 'QUORUM_AWAY', message: 'is not connected', hint: 'start it' };
const polled = validators.map((each, i) => ({ ...each, obstacle: i < 2 ? null : away }));
let rulesVersion = 8;
let node: StubServer;

/** Answers of the first validator, which is connected to the second. */
const answers: Record<string, () => unknown> = {
  chain_getStatus: () => ({
    chainId: 'test',
    engine: 'pbft',
    finalityDepth: 0,
    rulesVersion,
    now: new Date().toISOString(),
    limits: { offlineWindowMs: 86_400_000 },
  }),
  account_get: () => ({ member: 'org1' }),
  node_getInfo: () => ({ validatorKey: keyOf(1) }),
  node_getPeers: () => ({ items: [{ validatorKey: keyOf(2) }, { validatorKey: null }], next: null }),
  validator_pollReadiness: () => ({ needed: 3, validators: polled }),
  validator_list: () => ({ items: validators.slice(0, 2), next: null }),
  validator_listProposals: () => ({
    items: [{ id: proposal, proposer: 'org2', change: { type: 'add', ...validators[2] }, isUnchecked: false }],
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
])('a validator that is not ready is noted when a change is %s, as the ledger waits for it', async (_what, args) => {
  const { code, stderr } = await signed(...args);
  expect([code, stderr.split('\n')[0]]).toEqual([0, 'note: node3 of org3 is not connected (QUORUM_AWAY): start it']);
});

it('a new key for a validator that is needed is proposed only with --anyway, and then unchecked', async () => {
  const replacing = ['propose', 'replace', keyOf(1), keyOf(3)];
  expect((await signed(...replacing)).stderr).toMatch(
    /^error: QUORUM_AWAY: .+; keep the old key in use until .+--anyway/,
  );
  const { tx } = (await signed(...replacing, '--anyway')).json<{ tx: string }>();
  expect(atob(tx)).toContain('validators.proposeUnchecked');
  answers.validator_pollReadiness = () => ({ needed: 0, validators: [] });
});

it('a new validator with another key than its node has is neither proposed nor voted for without --anyway', async () => {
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

it.each([
  [7, 'validators.vote'],
  [8, 'validators.propose'],
])('under rules %i, the same proposal of another member is named, and joined by %s', async (version, kind) => {
  rulesVersion = version;
  const { stderr, json } = await signed(...third, '--anyway');
  expect(stderr).toContain(`org2 has proposed the same, so this is a vote for ${proposal}`);
  expect(atob(json<{ tx: string }>().tx)).toContain(kind);
});
