import { appendFileSync, cpSync, existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { sha256Hex } from '#crypto';
import { cardPayload } from '../../../cli/genesis/card.ts';
import { readCard } from '../../../cli/genesis/card-file.ts';
import { publicKeyText } from '../../../ledger/crypto/keys.ts';
import { genesisId } from '../../../ledger/genesis/genesis.ts';
import { RULES_VERSION_MAX } from '../../../ledger/rules-version.ts';
import { tagOf } from '../../../ledger/types/domain-tags.ts';
import { loadConfig } from '../../../node/home/config.ts';
import { loadGenesis } from '../../../node/home/home.ts';
import { saveVaultValidatorKey } from '../../../node/home/keys.ts';
import { REFERENCE, startFakeVault } from '../../support/fake-vault.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { type CommandResult, runCli } from '../../unit/cli/run.ts';

/** Has the homes, their cards and a genesis of the founders. Each test gets a copy. */
const template = temporaryDirectory();
let root = template;
const at = (...names: string[]): string => join(root, ...names);
const read = (...names: string[]): string => readFileSync(at(...names), 'utf8');

const FOUNDERS = ['north', 'east', 'south', 'west'];
const OTHER_KEY = `ed25519:${'7'.repeat(64)}`;

const quorate = (...args: string[]) => runCli(args, { env: { QUORATE_PASSPHRASE: 'a passphrase for tests' } });

/** Later options replace earlier ones. */
const makeCard = (id: string, ...options: string[]) =>
  quorate(
    ...['genesis', 'card', '--home', at(id), '--wallet', id, '--member', id, '--name', `Verger ${id} & Söhne`],
    ...['--address', `/dns4/${id}.example/tcp/7400`, '--out', at(`${id}.card`), ...options],
  );

const assemble = (ids: readonly string[], ...options: string[]) =>
  quorate('genesis', 'assemble', ...ids.map(id => at(`${id}.card`)), '--out', at('new.json'), ...options);

const joinAs = (id: string, ...options: string[]) =>
  quorate('genesis', 'join', at('genesis.json'), '--home', at(id), ...options);

const networkOf = (id: string) => loadConfig(at(id, 'config.toml'), {}).network;

function expectError({ code, stderr }: CommandResult, error: string, message = ''): void {
  expect(stderr).toMatch(new RegExp(`^error: ${error}: .*${message}`, 'm'));
  expect(code).toBe(error === 'USAGE' ? 2 : 1);
}

type Json = ReturnType<typeof JSON.parse>;

function edit(name: string, change: (json: Json) => unknown): void {
  const json = JSON.parse(read(name));
  change(json);
  writeFileSync(at(name), JSON.stringify(json));
}

beforeAll(async () => {
  for (const [i, id] of [...FOUNDERS, 'harbour'].entries()) {
    await quorate('node', 'create', '--home', at(id));
    await quorate('wallet', 'create', id, '--home', at(id));
    (await makeCard(id, '--gs1-prefix', `952100${i}`, '--json')).json();
  }
  (await assemble(FOUNDERS, '--out', at('genesis.json'), '--json')).json();
});

beforeEach(() => {
  root = temporaryDirectory();
  cpSync(template, root, { recursive: true });
});

describe('genesis card', () => {
  it('writes no secret, signs under a tag of its own, and gives the same card again', async () => {
    const before = read('north.card');
    for (const key of ['node.key', 'validator.key']) expect(before).not.toContain(read('north/keys', key).slice(8, 72));
    expect(tagOf(cardPayload(readCard(at('north.card'))))).toBe('quorate/card/1');
    expect((await makeCard('north', '--gs1-prefix', '9521000')).code).toBe(0);
    expect(read('north.card')).toBe(before);
  });

  it.each(['east.card', 'genesis.json', 'north/keys/validator.key'])('does not replace %s', async name => {
    const before = [read(name), read('north/card.json')];
    expectError(await makeCard('north', '--out', at(name)), 'FILE_EXISTS');
    expect([read(name), read('north/card.json')]).toEqual(before);
  });

  it.each(['north.example', '0.0.0.0:7400', '10.0.0.256:7400', '/ip4/north/tcp/1', '/dns4/a/tcp/0', '/dns4/a/udp/1'])(
    'refuses the address %s',
    async address => expectError(await makeCard('north', '--address', address), 'USAGE', 'not an address'),
  );

  it('has a vault sign for the validator key that it keeps', async () => {
    const vault = await startFakeVault();
    rmSync(at('north/keys/validator.key'));
    saveVaultValidatorKey(at('north'), REFERENCE, true);
    const key = publicKeyText(REFERENCE.publicKey);
    appendFileSync(at('north/config.toml'), `[validator]\nsigner = "${key}@signer.sock"\n`);
    expect((await makeCard('north', '--validator-key', key, '--json')).json().unsigned).toEqual(['validatorKey']);
    await runCli(['genesis', 'sign', at('north.card'), '--home', at('north')], { env: vault.environment });
    expect(vault.signed.map(tagOf)).toEqual(['quorate/card/1']);
    expect(readCard(at('north.card')).validatorKey).toBe(REFERENCE.publicKey);
  });

  it('is complete only once the signer has signed, and keeps that signature', async () => {
    rmSync(at('north/keys/validator.key'));
    expectError(await makeCard('north'), 'USAGE', 'has no validator key');
    const { validatorKey } = JSON.parse(read('harbour.card'));
    expect((await makeCard('north', '--validator-key', validatorKey, '--json')).json().unsigned).toEqual([
      'validatorKey',
    ]);
    expectError(await assemble(FOUNDERS), 'CARD_UNSIGNED', 'validatorKey');
    expectError(await quorate('genesis', 'sign', at('north.card'), '--home', at('east')), 'KEY_NOT_ON_CARD');
    expect((await quorate('genesis', 'sign', at('north.card'), '--home', at('harbour'))).code).toBe(0);
    expect((await makeCard('north', '--validator-key', validatorKey, '--json')).json().unsigned).toEqual([]);
    expect((await assemble(FOUNDERS)).code).toBe(0);
    expectError(await assemble(['north', 'harbour']), 'CARD_DUPLICATE', validatorKey);
  });
});

describe('a card', () => {
  const quoted = (text: string) => text.replace(/^/gm, '> ');
  it.each<[string, (text: string) => string | Buffer]>([
    ['a byte order mark and CRLF', text => `\ufeff${text.replaceAll('\n', '\r\n')}`],
    ['decomposed accents and no-break spaces', text => text.normalize('NFD').replaceAll(' ', '\u00a0')],
    ['UTF-16', text => Buffer.from(`\ufeff${text}`, 'utf16le')],
    [
      'its fields in another order',
      text => JSON.stringify(Object.fromEntries(Object.entries(JSON.parse(text)).reverse())),
    ],
    ['wrapped lines in a reply', text => `Here it is:\n\n${quoted(text.replace(/.{60}/g, '$&\n'))}\n-- \nNorth\n`],
  ])('is the same with %s', async (_what, save) => {
    const before = readCard(at('north.card'));
    writeFileSync(at('north.card'), save(read('north.card')));
    expect(readCard(at('north.card'))).toEqual(before);
  });

  it.each<[string, (card: Json) => unknown]>([
    ['member', card => Object.assign(card, { member: 'other' })],
    ['name', card => Object.assign(card, { name: 'Other' })],
    ['address', card => Object.assign(card, { address: '/dns4/other.example/tcp/7400' })],
    ['prefixes', card => card.gs1Prefixes.push('9529999')],
    ['account key', card => Object.assign(card, { accountKey: OTHER_KEY })],
    ['node key', card => Object.assign(card, { nodeKey: OTHER_KEY })],
    ['validator key', card => Object.assign(card, { validatorKey: undefined })],
    ['signature of one key', ({ signatures }) => Object.assign(signatures, { validatorKey: signatures.nodeKey })],
    ['signatures', card => Object.assign(card, { signatures: {} })],
  ])('is refused after a change of its %s', async (_what, change) => {
    edit('east.card', change);
    expectError(await assemble(FOUNDERS), 'CARD_CHANGED', 'east.card');
    expectError(await quorate('members', 'admit', at('east.card'), '--wallet', 'north'), 'CARD_CHANGED');
    expect(existsSync(at('new.json'))).toBe(false);
  });

  it.each<[string, () => string, string]>([
    ['cut off', () => read('east.card').slice(0, 300), 'cut off'],
    ['a genesis', () => read('genesis.json'), 'another kind of file'],
    ['of a later format', () => read('east.card').replace('card/1', 'card/2'), 'newer release'],
    ['longer by a field', () => read('east.card').replace('{', '{"roles":[],'), 'roles is not a field of a card'],
  ])('is refused if it is %s', async (_what, content, message) => {
    writeFileSync(at('east.card'), content());
    expectError(await assemble(FOUNDERS), 'CARD_INVALID', message);
  });

  it('is not admitted if it has another id than expected', async () => {
    const { cardId } = (await quorate('genesis', 'show', at('west.card'), '--json')).json<{ cardId: string }>();
    expectError(
      await quorate('members', 'admit', at('east.card'), '--id', cardId, '--wallet', 'north'),
      'CARD_DIFFERS',
    );
  });
});

describe('genesis assemble', () => {
  it('gives each network its own chain id, the newest rules, and the defaults of network create', async () => {
    await assemble(FOUNDERS);
    await quorate('network', 'create', '--validators', '1', '--base-port', '0', '--out', at('net'));
    const [first, second, local] = ['genesis.json', 'new.json', 'net/genesis.json'].map(name => loadGenesis(at(name)));
    expect(first!.chainId).toMatch(/^quorate-[0-9a-f]{8}$/);
    expect(second!.chainId).not.toBe(first!.chainId);
    const { chainId, genesisTime, members, validators, nodes, tokens, ...defaults } = local!;
    expect(first).toMatchObject({ ...defaults, rulesVersion: RULES_VERSION_MAX });
  });

  it.each([
    ['pbft', 4, '1 of 4 validators down or dishonest'],
    ['pbft', 3, 'no fault'],
    ['pos', 5, '1 of 5 validators down or dishonest'],
    ['raft', 5, '2 of 5 validators down, but none dishonest'],
    ['paxos', 2, 'no fault'],
    ['pow', 4, 'nothing for certain'],
  ])('says what %s tolerates with %i validators', async (engine, count, text) => {
    const { stdout } = await assemble([...FOUNDERS, 'harbour'].slice(0, count), '--engine', engine);
    expect(stdout).toMatch(new RegExp(`^tolerates +${text}`, 'm'));
    expect(loadGenesis(at('new.json')).staking !== null).toBe(engine === 'pos');
  });

  it('takes administrators, limits, and a member without a validator', async () => {
    rmSync(at('harbour/keys/validator.key'));
    await makeCard('harbour', '--observer');
    expectError(await assemble(FOUNDERS, '--administrator', 'harbour'), 'USAGE', 'has no card');
    expectError(await assemble(FOUNDERS, '--params', 'viewTimeoutMs=2'), 'PARAMETER_OUT_OF_RANGE', 'from 500 to');
    expectError(await assemble(FOUNDERS, '--limits', 'limits.operationsMax=20'), 'USAGE', 'did you mean');
    const options = ['--administrator', 'west', '--administrator', 'harbour', '--limits', 'operationsMax=50'];
    await assemble(['harbour', ...FOUNDERS], ...options);
    const joined = await quorate('genesis', 'join', at('new.json'), '--home', at('harbour'), '--json');
    expect(joined.json()).toMatchObject({
      administrators: ['harbour', 'west'],
      limits: { operationsMax: 50 },
      tolerates: { faultModel: 'byzantine', faults: 1, validators: 4 },
      nodes: expect.arrayContaining([expect.objectContaining({ member: 'harbour', role: 'observer' })]),
    });
  });

  it.each([
    [['--member', 'north'], 'CARD_DUPLICATE', 'member id north'],
    [['--name', 'VERGER NORTH & SÖHNE'], 'CARD_DUPLICATE', 'name'],
    [['--address', 'North.example:7400'], 'CARD_DUPLICATE', 'address'],
    [['--gs1-prefix', '95210001'], 'GENESIS_PREFIX_OVERLAP', '95210001 of east'],
  ])('refuses a second card with %j', async (options, code, message) => {
    await makeCard('east', ...options);
    expectError(await assemble(FOUNDERS), code, message);
  });

  it('keeps its genesis when it is repeated, and replaces no other', async () => {
    const before = read('genesis.json');
    const again = await assemble(FOUNDERS, '--out', at('genesis.json'), '--json');
    expect(again.json().genesisId).toBe(genesisId(loadGenesis(at('genesis.json'))));
    for (const options of [['--engine', 'raft'], ['--chain', 'other'], [at('harbour.card')]])
      expectError(await assemble(FOUNDERS, '--out', at('genesis.json'), ...options), 'FILE_EXISTS');
    await makeCard('east', '--gs1-prefix', '9521001', '--address', 'moved.example:7400');
    expectError(await assemble(FOUNDERS, '--out', at('genesis.json')), 'FILE_EXISTS');
    expect(read('genesis.json')).toBe(before);
  });
});

describe('genesis join', () => {
  it('installs the genesis without the addresses, sets the network, and changes nothing the second time', async () => {
    const id = genesisId(loadGenesis(at('genesis.json')));
    writeFileSync(at('genesis.json'), `\ufeff${read('genesis.json').replaceAll('\n', '\r\n')}`, 'utf16le');
    expect((await joinAs('east', '--id', id)).stdout).toContain(id);
    expect(genesisId(loadGenesis(at('east/genesis.json')))).toBe(id);
    expect(read('east/genesis.json')).not.toContain('.example');
    expect(networkOf('east')).toMatchObject({
      listen: { host: '0.0.0.0', port: 7400 },
      announce: { host: 'east.example', port: 7400 },
      peers: ['north', 'south', 'west'].map(name => expect.stringMatching(`^/dns4/${name}.example/tcp/7400/p2p/12D3`)),
    });
    const before = [read('east/config.toml'), read('east/genesis.json')];
    expect((await joinAs('east', '--json')).json().changedSettings).toEqual({});
    expect([read('east/config.toml'), read('east/genesis.json')]).toEqual(before);
  });

  it("keeps the operator's settings, peers and comments", async () => {
    const lines = [
      '[network] # ours',
      'listen = "10.0.0.5:7500" # behind the router',
      'peers = [',
      '  "/ip4/10.0.0.6/tcp/7400", # our observer',
      '  "/dns4/west.example/tcp/7400"',
      ']',
      '[rpc]',
      'listen = "127.0.0.1:9000"',
    ];
    writeFileSync(at('east/config.toml'), lines.join('\r\n'));
    expect((await joinAs('east')).stderr).toContain('network.listen is 10.0.0.5:7500');
    expect(read('east/config.toml').split('\r\n')).toEqual(expect.arrayContaining(lines));
    expect(networkOf('east').peers).toHaveLength(4);
  });

  it('installs nothing if it cannot change the settings', async () => {
    writeFileSync(at('east/config.toml'), 'network = { peers = [] }\n');
    expectError(await joinAs('east'), 'CONFIG_NOT_CHANGED');
    expect(existsSync(at('east/genesis.json'))).toBe(false);
  });

  /** The second entry of each list is that of east. */
  const CHANGES: [string, (genesis: Json) => unknown][] = [
    ['name', ({ members }) => Object.assign(members[1], { name: 'Other' })],
    ['roles', ({ members }) => members[1].roles.pop()],
    ['GS1 prefixes', ({ members }) => members[1].gs1Prefixes.pop()],
    ['accounts', ({ members }) => members[1].accounts.push({ keys: [OTHER_KEY], roles: ['submit', 'manage'] })],
    ['accounts', ({ members }) => Object.assign(members[1].accounts[0], { address: undefined }).keys.push(OTHER_KEY)],
    ["account's roles", ({ members }) => members[1].accounts[0].roles.pop()],
    ['nodes', ({ nodes }) => nodes.push({ ...nodes[1], nodeKey: OTHER_KEY })],
    ['nodes', ({ nodes }) => Object.assign(nodes[1], { role: 'observer' })],
    ['validators', ({ validators }) => Object.assign(validators[1], { publicKey: OTHER_KEY })],
    ['validators', ({ validators }) => validators.splice(1, 1)],
    [
      'is given to extra',
      ({ members, validators }) =>
        members.push({
          id: 'extra',
          name: 'Extra',
          roles: [],
          accounts: [{ keys: [validators[1].publicKey], roles: [] }],
        }),
    ],
  ];
  it.each(CHANGES)('refuses a genesis that differs from the card: %s', async (what, change) => {
    const config = read('east/config.toml');
    edit('genesis.json', change);
    expectError(await joinAs('south'), 'GENESIS_NOT_AS_CARD', `east .*${what}`);
    // The home's own copy of the card still shows it.
    edit('genesis.json', ({ cards }) => cards.splice(1, 1));
    expectError(await joinAs('east', '--later'), 'GENESIS_NOT_AS_CARD', what);
    expect([existsSync(at('east/genesis.json')), read('east/config.toml')]).toEqual([false, config]);
  });

  it('refuses a changed address, and an older card', async () => {
    await makeCard('east', '--gs1-prefix', '9521001', '--address', 'moved.example:7400');
    expectError(await joinAs('east'), 'GENESIS_NOT_AS_CARD', 'address');
    edit('genesis.json', ({ cards }) => Object.assign(cards[0], { address: '/dns4/other.example/tcp/7400' }));
    expectError(await joinAs('south'), 'CARD_CHANGED', 'cards.0.');
  });

  it('shows what was added by hand', async () => {
    edit('genesis.json', ({ members, modules, validators }) => {
      const roles = ['submit', 'administer'];
      members.push({ id: 'extra', name: 'Extra', roles, accounts: [{ keys: [OTHER_KEY], roles }] });
      const holders = [{ address: members[0].accounts[0].address, amount: '1250' }];
      modules.tokens.push({ symbol: 'EUR', name: 'Euro', decimals: 2, holders });
      validators[0].power = 2;
    });
    const { stdout } = await joinAs('east');
    for (const line of [
      /^extra .* no card$/m,
      /^administered by +extra, north$/m,
      /qr1\w+ 12\.50 EUR$/m,
      /^tolerates +no fault/m,
    ])
      expect(stdout).toMatch(line);
  });

  it('replaces no genesis of another network, and takes none with another id', async () => {
    expectError(await joinAs('east', '--id', 'ab'.repeat(32)), 'GENESIS_DIFFERS');
    await assemble(FOUNDERS);
    await quorate('genesis', 'join', at('new.json'), '--home', at('east'));
    const before = read('east/genesis.json');
    expectError(await joinAs('east'), 'GENESIS_DIFFERS', 'another network');
    expect(read('east/genesis.json')).toBe(before);
  });

  it('neither drops a succession nor adds one to an installed genesis', async () => {
    await joinAs('east');
    const validators = [{ name: 'north', publicKey: OTHER_KEY }];
    const successions = [{ height: 5, block: 'ab'.repeat(32), validators, encoded: '00' }];
    const original = read('genesis.json');
    edit('genesis.json', genesis => Object.assign(genesis, { successions }));
    expectError(await joinAs('east'), 'GENESIS_DIFFERS', 'lacks the succession');
    expect((await joinAs('south')).stdout).toContain('ab'.repeat(32));
    writeFileSync(at('genesis.json'), original);
    expect((await joinAs('south')).code).toBe(0);
    expect(loadGenesis(at('south/genesis.json')).successions).toHaveLength(1);
  });

  it('installs the state of an import, if it is the right one', async () => {
    const state = { hash: sha256Hex(Buffer.from('state')), member: 'north' };
    edit('genesis.json', ({ modules }) => Object.assign(modules, { evm: { state } }));
    expectError(await joinAs('east'), 'GENESIS_STATE_MISSING');
    writeFileSync(at('genesis.state'), 'state');
    expect((await joinAs('east')).stdout).toContain(state.hash);
    expect(read('east/genesis.state')).toBe('state');
    appendFileSync(at('genesis.state'), '!');
    expectError(await joinAs('south'), 'GENESIS_STATE_DIFFERS');
  });

  it('lets an organisation that is no founder join only with --later, and only with a peer', async () => {
    expectError(await joinAs('harbour'), 'NOT_IN_GENESIS');
    edit('genesis.json', genesis => Object.assign(genesis, { cards: undefined }));
    expectError(await joinAs('harbour', '--later'), 'PEERS_UNKNOWN');
    expect((await joinAs('harbour', '--later', '--peer', '[2001:db8::2]:7400', '--json')).json().isFounder).toBe(false);
    expect(networkOf('harbour').peers).toEqual(['/ip6/2001:db8::2/tcp/7400']);
  });

  it('needs the card of the keys that the home has', async () => {
    cpSync(at('west/keys/validator.key'), at('east/keys/validator.key'));
    expectError(await joinAs('east'), 'CARD_OUTDATED');
    rmSync(at('east/card.json'));
    expectError(await joinAs('east'), 'CARD_MISSING');
  });
});
