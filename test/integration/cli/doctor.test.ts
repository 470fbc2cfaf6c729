import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { expect, it } from 'vitest';
import { publicKeyOf } from '#crypto';
import { ownNode } from '../../../cli/auth/own-node.ts';
import {
  compareClock,
  compareWithNode,
  examinePeers,
  examineSigner,
  judgeClock,
  judgeConnected,
  judgeHealth,
  judgeVote,
} from '../../../cli/doctor/connections.ts';
import { judgeDisk, judgeEncryption, judgeOpenFileLimit } from '../../../cli/doctor/machine.ts';
import type { StakedValidator } from '../../../client/api.ts';
import type { SecretKey } from '../../../ledger/crypto/port.ts';
import { type Genesis, genesisId } from '../../../ledger/genesis/genesis.ts';
import { unwrap } from '../../../ledger/types/errors.ts';
import { clientsAllowed } from '../../../node/composition/preflight.ts';
import { type Config, parseConfig } from '../../../node/home/config.ts';
import type { SignerAddress } from '../../../node/home/settings.ts';
import { startStubServer } from '../../unit/client/stub-server.ts';
import { readGenesis, secretKey } from '../../unit/ledger/fixtures.ts';

const GIB = 1024 ** 3;

it.each([
  [{ freeBytes: 50 * GIB, totalBytes: 100 * GIB, writeMs: 2 }, null],
  [{ freeBytes: 9 * GIB, totalBytes: 100 * GIB, writeMs: 2 }, 'DISK_NEARLY_FULL'],
  [{ freeBytes: 50 * GIB, totalBytes: 100 * GIB, writeMs: 80 }, 'DISK_SLOW'],
])('judges a disk with %o as %s', (disk, code) => {
  expect(judgeDisk('/data', disk).code).toBe(code);
});

it('shows free space below a gigabyte in megabytes', () => {
  const disk = { freeBytes: 20.9 * 1024 ** 2, totalBytes: GIB, writeMs: 2 };
  expect(judgeDisk('/data', disk).message).toMatch(/^20 MB free at/);
});

it.each([
  [30, 1_000, 'TOO_FEW_FILES'],
  [1_024, 1_000, 'TOO_FEW_FILES'],
  [1_024, 500, null],
  [8_192, 1_000, null],
  [8_192, 10_000, 'TOO_FEW_FILES'],
  [null, 1_000, null],
])('judges a limit of %s open files for a node with %i clients as %s', (allowed, connectionsMax, code) => {
  const config = unwrap(parseConfig(`rpc.connectionsMax = ${connectionsMax}`, {}));
  expect(judgeOpenFileLimit(config, allowed).code).toBe(code);
});

it('warns of TLS between nodes, which is off by default', () => {
  expect(judgeEncryption(unwrap(parseConfig('', {})))).toEqual([]);
  expect(judgeEncryption(unwrap(parseConfig('network.tls = true', {})))).toMatchObject([{ code: 'TLS_ENABLED' }]);
});

it('leaves clients only the open files that a node does not need itself', () => {
  const config = unwrap(parseConfig('', {}));
  expect([null, 8_192, 1_024, 256].map(limit => clientsAllowed(config, limit))).toEqual([1_000, 1_000, 500, 10]);
});

it.each([
  [-7_200_000, ['warning CLOCK_OFF']],
  [400, ['ok null']],
  [null, []],
])('judges the clock of a running node that is %s ms ahead as %j', (clockAheadMs, expected) => {
  expect(judgeClock({ clockAheadMs }, 500).map(({ state, code }) => `${state} ${code}`)).toEqual(expected);
});

it.each([
  ['agrees', -5_000, 0, null],
  ['has just got a block from a clock that is a little ahead', 400, 401, null],
  ['has a clock that is ahead', 55_000, 60_000, 'CLOCK_OFF'],
  ['has a ledger that is ahead of its clock', 60_000, 60_001, 'LEDGER_TIME_AHEAD'],
])('compares the clock with a node that %s', (_what, blockMs, nextBlockMs, code) => {
  const at = Date.UTC(2026, 0, 1);
  const status = { time: new Date(at + blockMs).toISOString(), now: new Date(at + nextBlockMs).toISOString() };
  expect(compareClock('http://north', { ...status, driftMs: 500 }, [at, at]).code).toBe(code);
});

it.each([
  ['/dns4/north.invalid/tcp/7400', '127.0.0.1', true],
  ['/dns4/north.invalid/tcp/7400', '0.0.0.0', false],
  ['/ip4/127.0.0.1/tcp/1', '127.0.0.1', false],
])(
  'for the unreachable peer %s of a node listening on %s, suggests that the peer cannot reach the node either: %s',
  async (peer, host, isSuggested) => {
    const config = { network: { peers: [peer], listen: { host, port: 7400 } } } as unknown as Config;
    const { code, hint } = await examinePeers(config, { nodes: [] } as unknown as Genesis, null);
    expect([code, hint.includes(`network.listen is ${host}`)]).toEqual(['PEERS_UNREACHABLE', isSuggested]);
  },
);

it.each([
  [['BEHIND'], /^"Health" in docs.operations.md says more about BEHIND$/],
  [['NO_QUORUM', 'BEHIND'], /says who is connected/],
])('advises to look at the connections of a node only if they are the cause: %j', (codes, expected) => {
  const reasons = codes.map(code => `because of ${code}`);
  expect(judgeHealth('http://north', { reasons, codes, blocksBehind: 0 }).hint).toMatch(expected);
});

it('judges the clock by the drift in force, even if the other node refuses to say more about the keys', async () => {
  const genesis = readGenesis();
  const server = createServer(async (request, response) => {
    const { id, method } = JSON.parse(Buffer.concat(await request.toArray()).toString());
    const status = {
      chainId: genesis.chainId,
      genesisId: genesisId(genesis),
      successions: [],
      // Genesis allows half a second.
      now: new Date(Date.now() + 30_000),
      driftMs: 60_000,
      finalHeight: 0,
      limits: {},
    };
    const refusal = { code: -32000, message: 'later', data: { code: 'FORBIDDEN' } };
    const answer = method === 'chain_getStatus' ? { result: status } : { error: refusal };
    response.setHeader('content-type', 'application/json').end(JSON.stringify({ jsonrpc: '2.0', id, ...answer }));
  });
  await new Promise<void>(resolve => server.listen(0, '127.0.0.1', resolve));
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const findings = await compareWithNode(url, genesis, { nodeKey: secretKey(1), validator: null });
  server.close();
  expect(findings.map(({ check, state }) => `${state} ${check}`)).toEqual(['ok clock', 'warning keys']);
});

const validators = ['north', 'south'].map(name => ({
  key: `ed25519:${name}`,
  power: 1,
  member: name,
  name: `${name}-a`,
}));

it.each([
  ['ed25519:north', 'north', /^as north-a of north$/],
  [
    'ed25519:old',
    'north',
    /ed25519:old, is not among the validators: it has no vote; north has north-a, ed25519:north$/,
  ],
  ['ed25519:new', 'east', /ed25519:new, is not among the validators: it has no vote$/],
  ['ed25519:new', null, /it has no vote$/],
])('says whether the key %s of member %s has a vote', (key, member, expected) => {
  expect(judgeVote(key, member, validators, []).message).toMatch(expected);
});

it('says how a key gets a vote on networks with staking, and when it never will', () => {
  const hint = (status: StakedValidator['status']) => {
    const staked = [
      { ...validators[0]!, status: 'open' },
      { ...validators[1]!, key: 'ed25519:old', status },
    ] as const;
    return judgeVote('ed25519:old', 'south', validators, staked).hint;
  };
  expect(judgeVote('ed25519:old', 'south', validators, []).hint).toContain('have it voted in');
  expect(hint('open')).toContain('bond tokens on it');
  expect(hint('leftOut')).toContain('was left out and never gets a vote again');
  expect(hint('slashed')).toContain('was slashed and never gets a vote again');
});

it('misses network.peers on the first node of a network once it has grown', async () => {
  let items: readonly unknown[] = validators;
  const node = await startStubServer(() => ({ result: { items, next: null } }));
  const { hostname: host, port } = new URL(node.url);
  const config = {
    network: { peers: [], listen: { host, port: 7400 } },
    rpc: { listen: { host, port: Number(port) } },
    tls: { certificate: null },
    auth: { local: false, keys: null },
  } as unknown as Config;
  const examine = async () => examinePeers(config, { nodes: [{}] } as unknown as Genesis, await ownNode('.', config));
  expect((await examine()).code).toBe('NO_PEERS');
  items = validators.slice(0, 1);
  expect((await examine()).state).toBe('ok');
  await node.close();
});

it('names the validators that a node is not connected to', () => {
  expect(judgeConnected([]).state).toBe('ok');
  expect(judgeConnected(validators).message).toBe('not connected to north-a of north, south-a of south');
  const many = Array.from({ length: 7 }, () => validators[0]!);
  expect(judgeConnected(many).message).toMatch(/(north-a of north, ){4}north-a of north and 2 more$/);
});

it('says whether the signer of a stopped node can be reached', async () => {
  const nodeKey: SecretKey = { type: 'ed25519', secret: new Uint8Array(32) };
  const examine = (key: SecretKey | SignerAddress) =>
    examineSigner({ nodeKey, validator: { self: publicKeyOf(nodeKey), key } });
  expect(await examine(nodeKey)).toEqual([]);
  expect(await examine({ path: '/nonexistent/signer.sock' })).toMatchObject([{ state: 'fault', code: 'NO_SIGNER' }]);
  const server = createServer().listen(0, '127.0.0.1');
  await once(server, 'listening');
  const { port } = server.address() as AddressInfo;
  expect(await examine({ host: '127.0.0.1', port })).toMatchObject([{ state: 'ok' }]);
  server.close();
});
