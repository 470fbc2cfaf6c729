import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { publicKeyOf, sha256Hex, sign } from '#crypto';
import { rpcClient } from '../../../../../app/client.ts';
import { MODULES } from '../../../../../app/rules.ts';
import { RPC_URL_DEFAULT } from '../../../../../cli/context.ts';
import { readGenesis } from '../../../../../cli/ledger/chain-info.ts';
import { nodeHomes } from '../../../../../cli/network/directory.ts';
import { stopNode } from '../../../../../cli/network/process.ts';
import { networkUp } from '../../../../../cli/network/up.ts';
import type { Balance, BondState, Evidence, MethodName, StakeState } from '../../../../../client/api.ts';
import { parseTransactionFile, toBase64 } from '../../../../../client/transactions/transaction-file.ts';
import { publicKeyText } from '../../../../../ledger/crypto/keys.ts';
import type { SecretKey } from '../../../../../ledger/crypto/port.ts';
import { genesisBlock } from '../../../../../ledger/genesis/block.ts';
import { type Genesis, rulesOf } from '../../../../../ledger/genesis/genesis.ts';
import { stakes } from '../../../../../ledger/system/staking/stake.ts';
import { utf8 } from '../../../../../ledger/types/bytes.ts';
import { BYZANTINE_COMMIT, votePayload } from '../../../../../ledger/types/certificate.ts';
import { unwrap } from '../../../../../ledger/types/errors.ts';
import { loadKey } from '../../../../../server/key-file.ts';
import { temporaryDirectory } from '../../../../support/temporary-directory.ts';
import { runCli } from '../../../../unit/cli/run.ts';
import { startStubServer } from '../../../../unit/client/stub-server.ts';
import { applyTransactions } from '../../../../unit/ledger/fixtures.ts';

/** A network of one node. All other validators in these tests have too little stake to stop it. */
const root = temporaryDirectory();
const net = join(root, 'net');
const genesisPath = join(net, 'genesis.json');
let url = RPC_URL_DEFAULT;

const run = (...args: string[]) =>
  runCli(args, { env: { QUORATE_HOME: net, QUORATE_PASSPHRASE: 'for tests', QUORATE_RPC: url } });

async function succeed(...args: string[]): Promise<string> {
  const { code, stdout, stderr } = await run(...args);
  expect(code, stderr).toBe(0);
  return stdout;
}

beforeAll(async () => {
  await succeed('network', 'create', '--engine', 'pos', '--validators', '1', '--out', net, '--base-port', '0');
  url = (await networkUp(net))[0]!.rpcUrl;
});
afterAll(() => Promise.all(nodeHomes(net).map(({ home }) => stopNode(home))));

/** Creates the key of a new validator, and returns its file. */
async function newKey(name: string): Promise<string> {
  const home = join(root, name);
  await succeed('node', 'create', '--home', home);
  return join(home, 'keys', 'validator.key');
}

/** Declares a new validator of org0, bonds one token on it, and returns its key. */
async function stakedValidator(name: string): Promise<SecretKey> {
  const file = await newKey(name);
  const key = loadKey(file);
  const node = publicKeyText(publicKeyOf(loadKey(join(dirname(file), 'node.key'))));
  const listed = ['--name', name, '--member', 'org0', '--role', 'validator', '--wallet', 'org0'];
  await succeed('members', 'add-node', node, ...listed);
  await succeed('staking', 'declare', file, '--name', name, '--wallet', 'org0');
  await succeed('staking', 'bond', publicKeyText(publicKeyOf(key)), '--amount', '1', '--wallet', 'treasury');
  return key;
}

it('declare: the key of the validator signs that the account may declare it', async () => {
  const file = join(root, 'declared.json');
  const key = await newKey('node4');
  await succeed(
    'staking',
    'declare',
    key,
    '--name',
    'node4',
    '--wallet',
    'org0',
    '--offline',
    file,
    '--genesis',
    genesisPath,
  );

  const genesis = readGenesis(genesisPath);
  const { state } = genesisBlock(genesis);
  const declaration = unwrap(parseTransactionFile(readFileSync(file, 'utf8')));
  const next = applyTransactions(rulesOf(genesis, MODULES), state, [declaration], declaration.body.validUntil);
  expect(stakes.get(next.state.tree, publicKeyOf(loadKey(key)))).toMatchObject({ member: 'org0', name: 'node4' });
});

/** Two different commits of a validator for the same height, as a node reports them. */
function equivocation(key: SecretKey): Evidence {
  const [height, view] = [1, 1_000];
  const commit = (name: string) => {
    const signed = votePayload(
      BYZANTINE_COMMIT.tag,
      readGenesis(genesisPath).chainId,
      height,
      view,
      sha256Hex(utf8(name)),
    );
    return { signed: toBase64(signed), signature: toBase64(sign(key, signed)) };
  };
  const offender = publicKeyText(publicKeyOf(key));
  return { offender, height, view, phase: 'commit', first: commit('x'), second: commit('y') };
}

/** A proxy for the node that reports this evidence. */
async function nodeWithEvidence(items: readonly Evidence[]) {
  const rpc = rpcClient({ urls: [url] });
  return startStubServer(async (method, params) => {
    if (method === 'node_getEvidence') return { result: { items, next: null } };
    return { result: unwrap(await rpc.call(method as MethodName, params as never)) };
  });
}

it('slash submits evidence against validators not yet slashed, and says why others are skipped', async () => {
  const [first, second] = [await stakedValidator('liar1'), await stakedValidator('liar2')];
  const stranger = loadKey(await newKey('stranger'));
  const seen = [equivocation(first)];
  const node = await nodeWithEvidence(seen);
  const slash = () => run('staking', 'slash', '--wallet', 'treasury', '--rpc', node.url);
  const keys = [first, second, stranger].map(each => publicKeyText(publicKeyOf(each)));
  try {
    expect((await slash()).stdout).toContain(`staking.slashed validator=${keys[0]} `);
    seen.push(equivocation(stranger), equivocation(second));
    const later = await slash();
    expect(later.stdout).toContain(`staking.slashed validator=${keys[1]} `);
    expect(later.stdout).not.toContain(keys[0]);
    expect(later.stderr).toContain(`${keys[0]} was already slashed\n${keys[2]} was never declared`);
    expect((await slash()).stdout).toBe('there is no validator left to slash\n');
  } finally {
    await node.close();
  }
});

it('list includes validators without power; show includes bonds on slashed validators', async () => {
  const late = await stakedValidator('late');
  const [key, slashed] = [publicKeyText(publicKeyOf(late)), await stakedValidator('liar3')];
  await succeed('staking', 'unbond', key, '--amount', '1', '--wallet', 'treasury');
  const node = await nodeWithEvidence([equivocation(slashed)]);
  await succeed('staking', 'slash', '--wallet', 'treasury', '--rpc', node.url).finally(node.close);

  const { validators } = (await run('staking', 'list', '--json')).json<{ validators: StakeState[] }>();
  const named = (name: string) => validators.find(each => each.name === name);
  expect(named('node0')).toMatchObject({ status: 'open', power: 3_000_000, bonded: '300000000', accounts: 1 });
  expect(named('late')).toMatchObject({ key, status: 'open', power: 0, bonded: '0', unbonding: '100', accounts: 1 });
  expect(named('liar3')).toMatchObject({ status: 'slashed', power: 0, bonded: '95', unbonding: '0' });
  expect(await succeed('staking', 'list')).toMatch(/^late +org0 +open +0 +0\.00 QRT +1\.00 QRT +1 +ed25519:/m);

  const shown = await succeed('staking', 'show', 'treasury');
  expect(shown).toMatch(/^late +open +0\.00 QRT +1\.00 QRT until \d{4}-\d\d-\d\dT\S+Z +0\.00 QRT +ed25519:/m);
  expect(shown).toMatch(/^liar3 +slashed +0\.95 QRT +- +0\.00 QRT +ed25519:/m);
  expect(shown).not.toContain('node0');
  const { bonds } = (await run('staking', 'show', 'org0', '--json')).json<{ bonds: BondState[] }>();
  expect(bonds).toMatchObject([
    { name: 'node0', bonded: '300000000', unbonding: [], earned: expect.stringMatching(/^\d+$/) },
  ]);
});

it('wallet history includes bonds, and adds up to the balance', async () => {
  const { address } = (await run('wallet', 'show', 'treasury', '--json')).json<{ address: string }>();
  const [{ holders }] = readGenesis(genesisPath).tokens as [Genesis['tokens'][0]];
  const began = Number(holders.find(each => each.address === address)!.amount);
  const moved = (await succeed('wallet', 'history', 'treasury')).matchAll(/ ([+-]\d+)\.(\d\d) QRT {2}staked on /g);
  const sums = [...moved].map(([, whole, cents]) => Number(`${whole}${cents}`));
  expect(sums).toEqual([-100, -100, -100, -100]);
  expect((await run('wallet', 'statement', 'treasury', '--csv')).stdout).toMatch(/,-1\.00,QRT,.+,staked on (\S+),\1,/);
  const { balances } = (await run('wallet', 'balance', 'treasury', '--json')).json<{ balances: Balance[] }>();
  expect(balances).toMatchObject([{ amount: String(sums.reduce((sum, each) => sum + each, began)) }]);
});

it('staked tokens are part of the balance sheet, the statement and the proof of an account', async () => {
  expect(await succeed('wallet', 'balance', 'org0')).toMatch(/^QRT +0\.00 *\nQRT +3000000\.00 +staked$/m);
  const { stdout } = await run('wallet', 'statement', 'treasury', '--csv');
  expect(stdout.match(/,0\.00,QRT,[\d.]+,0\.05 QRT burnt of the stake on /g)).toHaveLength(3);
  expect(stdout).toMatch(/closing balance,,,\n[^,]+,,QRT,3\.85,staked,,,\n$/);
  const proof = join(root, 'balance.proof');
  await succeed('wallet', 'proof', 'treasury', '--token', 'QRT', '--out', proof);
  expect(await succeed('verify', proof, '--genesis', genesisPath)).toMatch(/^ +staked +3\.85 QRT$/m);
});

it('unbond removes the last stake of the own member of a validator only with --for-good', async () => {
  const key = publicKeyText(publicKeyOf(await stakedValidator('given-up')));
  await succeed('wallet', 'create', 'friend');
  const { publicKey } = (await run('wallet', 'show', 'friend', '--json')).json<{ publicKey: string }>();
  await succeed('members', 'add', 'friends', '--name', 'Friends', '--roles', 'submit', '--wallet', 'org0');
  await succeed('members', 'add-account', 'friends', '--key', publicKey, '--roles', 'submit', '--wallet', 'org0');
  await succeed('wallet', 'send', 'treasury', '--to', 'friend', '--amount', '1', '--token', 'QRT');
  await succeed('staking', 'bond', key, '--amount', '1', '--wallet', 'friend');
  const unbond = ['staking', 'unbond', key, '--amount', '1', '--wallet', 'treasury'];
  expect(await run(...unbond)).toMatchObject({
    code: 2,
    stderr: expect.stringContaining('never get voting power again'),
  });
  const { address } = (await run('wallet', 'show', 'treasury', '--json')).json<{ address: string }>();
  const move = ['members', 'move-account', address, 'friends', '--roles', 'submit', '--wallet', 'org0'];
  expect(await run(...move)).toMatchObject({ code: 2, stderr: expect.stringContaining('the last stake of org0 on ') });
  expect(await succeed(...unbond, '--for-good')).toContain('validators.leftOut');
});

it('bond and unbond refuse what would leave the network without a quorum, unless --anyway is given', async () => {
  const absent = publicKeyText(publicKeyOf(await stakedValidator('absent')));
  const { validators } = (await run('staking', 'list', '--json')).json<{ validators: StakeState[] }>();
  const running = validators.find(each => each.name === 'node0')!.key;
  const bond = ['staking', 'bond', absent, '--amount', '2000000', '--wallet', 'treasury', '--offline'];
  const unbond = ['staking', 'unbond', running, '--amount', '2999999', '--wallet', 'org0', '--offline'];
  for (const command of [bond, unbond]) {
    const refusal = expect.stringMatching(/^error: QUORUM_AWAY: .+ absent of org0 is not connected .+--anyway/);
    expect(await run(...command)).toMatchObject({ code: 1, stderr: refusal });
    await succeed(...command, '--anyway');
  }
});

it('bond and unbond sign without a node if they have the genesis', async () => {
  const key = publicKeyText(publicKeyOf(loadKey(await newKey('remote'))));
  for (const name of ['bond', 'unbond']) {
    const options = ['--amount', '1', '--wallet', 'treasury', '--offline', '--genesis', genesisPath];
    await succeed('staking', name, key, ...options, '--rpc', 'http://127.0.0.1:1');
  }
});
