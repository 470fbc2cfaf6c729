import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { blockId } from '../../../../ledger/crypto/ids.ts';
import { publicKeyText } from '../../../../ledger/crypto/keys.ts';
import { EMPTY_ROOT } from '../../../../ledger/crypto/merkle.ts';
import { genesisBlock } from '../../../../ledger/genesis/block.ts';
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import {
  ENGINE_PARAMS_DEFAULT,
  type Genesis,
  genesis as genesisCodec,
  genesisId,
  LIMITS_DEFAULT,
} from '../../../../ledger/genesis/genesis.ts';
import { treeRoot } from '../../../../ledger/state/tree.ts';
import { administratorCount, members } from '../../../../ledger/system/members/member.ts';
import { nodes } from '../../../../ledger/system/members/network-node.ts';
import { prefixOwner } from '../../../../ledger/system/members/prefixes.ts';
import { balanceOf, tokens } from '../../../../ledger/system/tokens/token.ts';
import { utf8 } from '../../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../../ledger/types/codec.ts';
import { parseUtcTime } from '../../../../ledger/types/timestamp.ts';
import {
  alice,
  clerk,
  GENESIS_TIME,
  type GenesisJson,
  genesisJson,
  key,
  member,
  readGenesis,
  stranger,
} from '../fixtures.ts';

// biome-ignore lint/suspicious/noExplicitAny: the faults are of every type
type Loose = any;
const set =
  (path: string, value: unknown) =>
  (json: Loose): void => {
    const steps = path.split(/[.[\]]+/).filter(step => step !== '');
    const parent = steps.slice(0, -1).reduce((at, step) => at[step], json);
    parent[steps.at(-1)!] = value;
  };
const refused = (change: (json: Loose) => void): [code: string, path: unknown, hint: string] => {
  const json: GenesisJson = genesisJson();
  change(json);
  const result = parseGenesis(utf8(JSON.stringify(json)));
  return result.ok ? ['ok', '', ''] : [result.error.code, result.error.data?.path, result.error.hint];
};

/** Each fault with its code, the path that it names, and the change that causes it. */
const FAULTS: readonly [string, string, (json: Loose) => void][] = [
  ['GENESIS_UNKNOWN_KEY', 'chainID', set('chainID', 'x')],
  ['GENESIS_UNKNOWN_KEY', 'consensus.param', set('consensus.param', {})],
  ['GENESIS_UNKNOWN_KEY', 'consensus.params.viewTimeout', set('consensus.params.viewTimeout', 1)],
  ['GENESIS_UNKNOWN_KEY', 'members[1].gs1Prefix', set('members[1].gs1Prefix', [])],
  ['GENESIS_UNKNOWN_KEY', 'members[0].accounts[0].treshold', set('members[0].accounts[0].treshold', 1)],
  ['GENESIS_UNKNOWN_KEY', 'modules.token', set('modules.token', [])],
  ['GENESIS_UNKNOWN_KEY', 'modules.supply.x', set('modules.supply', { x: 1 })],
  ['GENESIS_MISSING', 'chainId', set('chainId', undefined)],
  ['GENESIS_MISSING', 'genesisTime', set('genesisTime', undefined)],
  ['GENESIS_MISSING', 'consensus.engine', set('consensus', undefined)],
  ['GENESIS_MISSING', 'validators[0].power', set('validators[0].power', undefined)],
  ['GENESIS_MISSING', 'members[0].roles', set('members[0].roles', undefined)],
  ['GENESIS_MISSING', 'members[0].accounts[0].keys', set('members[0].accounts[0].keys', [])],
  ['GENESIS_BAD_VALUE', 'chainId', set('chainId', 'Not Good')],
  ['GENESIS_BAD_VALUE', 'genesisTime', set('genesisTime', '2026-02-29T00:00:00Z')],
  ['GENESIS_BAD_VALUE', 'consensus', set('consensus', 'pbft')],
  ['GENESIS_BAD_VALUE', 'validators', set('validators', {})],
  ['GENESIS_BAD_VALUE', 'validators[0].power', set('validators[0].power', 0)],
  ['GENESIS_BAD_VALUE', 'validators[0].power', set('validators[0].power', 1.5)],
  ['GENESIS_BAD_VALUE', 'validators[0].power', set('validators[0].power', '10')],
  ['GENESIS_BAD_VALUE', 'validators[0].power', set('validators[0].power', 2 ** 48 + 1)],
  ['GENESIS_BAD_VALUE', 'validators[0].publicKey', set('validators[0].publicKey', 'ed25519:00')],
  ['GENESIS_BAD_VALUE', 'validators[0].name', set('validators[0].name', 'a\nb')],
  ['GENESIS_BAD_VALUE', 'members[0].name', set('members[0].name', 'é'.repeat(51))],
  ['GENESIS_BAD_VALUE', 'members[0].roles[0]', set('members[0].roles', ['administrate'])],
  ['GENESIS_BAD_VALUE', 'members[0].gs1Prefixes[0]', set('members[0].gs1Prefixes', ['123'])],
  ['GENESIS_BAD_VALUE', 'members[0].accounts[0].threshold', set('members[0].accounts[0].threshold', 2)],
  ['GENESIS_BAD_VALUE', 'nodes[0].role', set('nodes[0].role', 'boss')],
  ['GENESIS_BAD_VALUE', 'modules.tokens[0].decimals', set('modules.tokens[0].decimals', 19)],
  [
    'GENESIS_BAD_VALUE',
    'modules.tokens[0].holders[0].address',
    set('modules.tokens[0].holders[0].address', alice.address.toUpperCase()),
  ],
  ['GENESIS_BAD_VALUE', 'modules.tokens[0].holders[0].amount', set('modules.tokens[0].holders[0].amount', 1000)],
  [
    'GENESIS_BAD_VALUE',
    'modules.tokens[0].holders[0].amount',
    set('modules.tokens[0].holders[0].amount', String(2n ** 128n)),
  ],
  ['GENESIS_BAD_VALUE', 'limits.blockBytesMax', set('limits.blockBytesMax', 2 ** 30)],
  ['GENESIS_BAD_VALUE', 'limits.windowMs', set('limits.windowMs', 10 * 60_000 - 1)],
  ['GENESIS_DUPLICATE', 'validators', set('validators[1].publicKey', genesisJson().validators[0]!.publicKey)],
  ['GENESIS_DUPLICATE', 'validators', set('validators[1].publicKey', genesisJson().nodes[0]!.nodeKey)],
  ['GENESIS_DUPLICATE', 'members', set('members[1].id', 'org0')],
  ['GENESIS_DUPLICATE', 'members', set('members[1].accounts', genesisJson().members[0]!.accounts)],
  [
    'GENESIS_DUPLICATE',
    'members[0].accounts',
    j => {
      j.members[0].accounts.push(j.members[0].accounts[0]);
    },
  ],
  ['GENESIS_DUPLICATE', 'nodes', set('nodes[1].nodeKey', genesisJson().nodes[0]!.nodeKey)],
  [
    'GENESIS_DUPLICATE',
    'modules.tokens',
    j => {
      j.modules.tokens.push(j.modules.tokens[0]);
    },
  ],
  ['GENESIS_DUPLICATE', 'modules.tokens[0].holders', set('modules.tokens[0].holders[1].address', alice.address)],
  ['GENESIS_WRONG_ADDRESS', 'members[0].accounts[0].address', set('members[0].accounts[0].address', clerk.address)],
  ['GENESIS_NO_VALIDATORS', 'validators', set('validators', [])],
  ['GENESIS_TOO_MUCH_POWER', 'validators', set('validators[0].power', 2 ** 48)],
  ['GENESIS_UNKNOWN_MEMBER', 'validators', set('validators[0].member', 'org9')],
  ['GENESIS_UNKNOWN_MEMBER', 'nodes', set('nodes[0].member', 'org9')],
  ['GENESIS_NO_VOTE', 'validators', set('members[1].roles', ['submit', 'manage'])],
  ['GENESIS_NO_VOTE', 'validators', set('members[1].accounts[0].roles', ['submit', 'manage'])],
  [
    'GENESIS_NO_QUORUM',
    'nodes',
    j => {
      j.nodes.splice(2);
    },
  ],
  ['GENESIS_UNKNOWN_ACCOUNT', 'modules.tokens', set('modules.tokens[0].admins', [stranger.address])],
  [
    'GENESIS_NO_ADMINISTRATOR',
    'members',
    j => {
      for (const each of j.members) each.roles = ['submit', 'validate', 'manage'];
    },
  ],
  ['GENESIS_PREFIX_OVERLAP', 'members', set('members[2].gs1Prefixes', ['40123456'])],
  ['GENESIS_PREFIX_OVERLAP', 'members', set('members[0].gs1Prefixes', ['4012', '4012345'])],
  ['GENESIS_PREFIX_OVERLAP', 'members', set('members[2].gs1Prefixes', ['4012345'])],
  ['GENESIS_SUPPLY_TOO_LARGE', 'modules.tokens', set('modules.tokens[0].holders[0].amount', String(2n ** 128n - 1n))],
  ['GENESIS_LIMITS', 'limits.transactionBytesMax', set('limits.blockBytesMax', 100_000)],
  ['GENESIS_LIMITS', 'limits.eventBytesMax', set('limits.eventBytesMax', 128 * 1024)],
  ['GENESIS_LIMITS', 'consensus.params.viewTimeoutMs', set('consensus.params.viewTimeoutMs', 9_000)],
];

describe('a genesis file', () => {
  it.each(FAULTS)('is refused: %s at %s', (code, path, change) => {
    const [actual, where, hint] = refused(change);
    expect([actual, where]).toEqual([code, path]);
    expect(hint).not.toBe('');
  });

  it('of a network that runs should not be changed to suit an earlier release', () => {
    const [code, , hint] = refused(set('newInLaterRelease', 1));
    expect([code, hint]).toEqual(['GENESIS_UNKNOWN_KEY', expect.stringContaining('install a newer release')]);
  });

  it('is refused if it is not valid JSON or has duplicate names', () => {
    for (const text of ['{', '{"chainId":"a","chainId":"b"}', '[]x'])
      expect(parseGenesis(utf8(text))).toMatchObject({
        ok: false,
        // Hints are parts of a sentence: the command line puts them behind a semicolon.
        error: { code: 'GENESIS_BAD_JSON', hint: expect.stringMatching(/^[a-z].*[^.]$/) },
      });
    const message = 'genesis is not JSON: expected a value in line 2, column 7';
    expect(parseGenesis(utf8('{\r\n "é": ,\r\n}'))).toMatchObject({ error: { message } });
    expect(parseGenesis(utf8('[]'))).toMatchObject({ ok: false, error: { code: 'GENESIS_BAD_VALUE' } });
  });

  it('is refused with the duplicate key in its original form', () => {
    const json = genesisJson();
    json.validators.push(json.validators[0]!);
    const message = `validators lists ${json.validators[0]!.publicKey} twice`;
    expect(parseGenesis(utf8(JSON.stringify(json)))).toMatchObject({ error: { message } });
  });

  it('is refused with a suggestion for a misspelt key or role', () => {
    expect(refused(set('validatrs', []))[2]).toContain('validators');
    expect(refused(set('members[0].roles', ['sumbit']))[2]).toContain('submit');
    expect(refused(set('xyzzy', []))[2]).toContain('chainId, genesisTime');
    // Each holder has an amount already.
    const holders = 'modules.tokens[0].holders[0]';
    expect(refused(set(`${holders}.account`, 'qr1'))[2]).toContain('valid keys here are address, amount');
  });

  it('is refused with a number in quotation marks, which the message calls text', () => {
    const json: GenesisJson = genesisJson();
    set('validators[0].power', '1')(json);
    const hint = expect.stringMatching(/^Give a whole number .+, without quotation marks\.$/);
    const error = { message: 'validators[0].power is the text "1"', hint };
    expect(parseGenesis(utf8(JSON.stringify(json)))).toMatchObject({ error });
  });

  it('never causes an exception, whatever JSON it contains', async () => {
    await fc.assert(
      fc.property(fc.json(), text => {
        expect(parseGenesis(utf8(text)).ok).toBe(false);
      }),
      { numRuns: 300, seed: 3 },
    );
    const leaf = fc.oneof(
      fc.constant(null),
      fc.string(),
      fc.double(),
      fc.constant([]),
      fc.constant({ a: 1 }),
      fc.constant(['x']),
    );
    const places = Object.keys(genesisJson());
    await fc.assert(
      fc.property(fc.constantFrom(...places), leaf, (place, value) => {
        expect(
          typeof refused(j => {
            j[place] = value;
          })[0],
        ).toBe('string');
      }),
      { numRuns: 300, seed: 4 },
    );
  });

  it('may list fewer nodes than validators, as long as a quorum can register the others later', () => {
    const genesis = readGenesis((j: Loose) => {
      j.nodes.splice(3);
    });
    expect([genesis.validators.length, genesis.nodes.length]).toEqual([4, 3]);
  });

  it('may omit values that have a default', () => {
    const genesis = readGenesis((j: Loose) => {
      delete j.limits;
      // A single validator needs no node to connect with.
      j.validators.splice(1);
      delete j.nodes;
      delete j.modules;
      delete j.consensus.params;
      delete j.members[0].accounts[0].threshold;
    });
    expect([genesis.limits, genesis.consensus.params]).toEqual([LIMITS_DEFAULT, ENGINE_PARAMS_DEFAULT]);
    expect([genesis.nodes, genesis.tokens]).toEqual([[], []]);
  });
});

describe('the genesis id', () => {
  const id = genesisId(readGenesis());

  it('does not depend on the layout of the file', () => {
    const reversed = readGenesis((j: Loose) => {
      for (const list of [j.validators, j.members, j.nodes, j.members[2].accounts, j.modules.tokens[0].holders])
        list.reverse();
      j.members[2].accounts[0].roles.reverse();
      j.members[2].accounts[0].address = alice.address;
      j.limits = { ...LIMITS_DEFAULT };
    });
    const turned = parseGenesis(
      utf8(JSON.stringify(Object.fromEntries(Object.entries(genesisJson()).reverse()), null, 3)),
    );
    expect(genesisId(reversed)).toBe(id);
    expect(turned.ok && genesisId(turned.value)).toBe(id);
  });

  it.each<[string, (j: Loose) => void]>([
    ['chain id', set('chainId', 'other')],
    ['time', set('genesisTime', '2026-01-31T12:00:00.001Z')],
    ['engine', set('consensus.engine', 'raft')],
    ['parameter', set('consensus.params.driftMs', 501)],
    ['limit', set('limits.operationsMax', 99)],
    ['version of the rules', set('rulesVersion', 1)],
    ['power', set('validators[0].power', 11)],
    [
      'role',
      j => {
        j.members[2].roles.pop();
      },
    ],
    ['prefix', set('members[2].gs1Prefixes', ['9999'])],
    ['node', set('nodes[0].role', 'observer')],
    ['holder', set('modules.tokens[0].holders[0].amount', '1001')],
  ])('changes with its %s', (_, change) => {
    expect(genesisId(readGenesis(change))).not.toBe(id);
  });

  it('is computed from an encoding that decodes to the same genesis', () => {
    const genesis: Genesis = readGenesis();
    expect(decode(genesisCodec, encode(genesisCodec, genesis))).toEqual({ ok: true, value: genesis });
  });

  it('has a fixed value, so that accidental changes of the encoding are noticed', () => {
    const first = readGenesis(set('rulesVersion', 1));
    expect(genesisId(first)).toMatchInlineSnapshot(
      `"b4d6d9b13a23783b73098194c0340b0000c5e8d1ff1d89639262b5e46dc52c13"`,
    );
    expect(genesisBlock(first).state.id).toMatchInlineSnapshot(
      `"70cc87081a54e56ede7bda5177802add5a8e0e0b78adf776124361d207937ab5"`,
    );
  });
});

describe('block 0', () => {
  const genesis = readGenesis();
  const { state, changes } = genesisBlock(genesis);

  it('has the genesis id as its parent, and the state that genesis defines', () => {
    expect(state.header).toMatchObject({
      height: 0,
      parent: genesisId(genesis),
      time: GENESIS_TIME,
      proposer: genesis.validators[0]!.key,
      transactionsRoot: EMPTY_ROOT,
      receiptsRoot: EMPTY_ROOT,
      historyRoot: EMPTY_ROOT,
      stateRoot: treeRoot(state.tree),
    });
    expect(state.id).toBe(blockId(state.header));
    for (const [key, value] of changes) expect(state.tree.get(key)).toEqual(value);
    expect(state.validators).toHaveLength(4);
  });

  it('contains members, prefixes, nodes and balances', () => {
    expect(members.get(state.tree, member('org0'))).toMatchObject({
      name: 'Organisation 0',
      administrators: 1,
      nodes: 1,
    });
    expect(administratorCount.get(state.tree)).toBe(2);
    expect(prefixOwner(state.tree, '4012345000009')).toBe('org0');
    expect(nodes.get(state.tree, key(200))).toEqual({ name: 'node0', member: 'org0', role: 'validator' });
    expect(balanceOf(state.tree, 'QRT', alice.address)).toBe(1_000n);
    expect(tokens.get(state.tree, 'QRT')).toMatchObject({ supply: 1_800n, decimals: 2, admins: [alice.address] });
    expect(publicKeyText(key(200))).toContain('ed25519:');
  });
});

describe('a genesis as people write it', () => {
  it.each([
    '2026-01-31T12:00:00+00:00',
    '2026-01-31T12:00:00.000-00:00',
    '2026-01-31T17:45:00+05:45',
    '2026-01-31T04:00:00-08:00',
    '2026-02-01T11:59:00+23:59',
    '2026-01-31 13:00:00.000999+01:00',
    '2026-01-31t12:00:00z',
  ])('has the id of the same time in UTC: %s', genesisTime => {
    expect(genesisId(readGenesis(set('genesisTime', genesisTime)))).toBe(genesisId(readGenesis()));
  });

  it.each([
    '2026-01-31T12:00:00',
    '2026-01-31T12:00:00+24:00',
    '2026-01-31T12:00:00+01:60',
    '1970-01-01T00:00:00+01:00',
  ])('is refused with the time %s', time => expect(refused(set('genesisTime', time))[0]).toBe('GENESIS_BAD_VALUE'));

  it('is refused with a no-break space in a name, and says so', () => {
    const json = genesisJson();
    set('members[0].name', 'The\u00a0Dairy')(json);
    expect(parseGenesis(utf8(JSON.stringify(json)))).toMatchObject({
      error: { message: expect.stringContaining('U+00A0') },
    });
  });

  it.each(['members[0].name', 'validators[0].name'])('is refused with decomposed accents in %s, and says so', path => {
    const json = genesisJson();
    set(path, 'Cre\u0300merie')(json);
    expect(parseGenesis(utf8(JSON.stringify(json)))).toMatchObject({
      error: {
        code: 'GENESIS_BAD_VALUE',
        data: { path },
        message: expect.stringContaining('decomposed accents'),
        hint: expect.stringContaining('Cr\u00e8merie'),
      },
    });
  });
});

describe('a timestamp', () => {
  it('has the same value as Date returns', async () => {
    await fc.assert(
      fc.property(fc.integer({ min: 0, max: 253_402_300_799_999 }), millis => {
        expect(parseUtcTime(new Date(millis).toISOString())).toBe(millis);
      }),
      { numRuns: 2_000, seed: 5 },
    );
    expect(parseUtcTime('2026-01-31T12:00:00Z')).toBe(GENESIS_TIME);
    expect(parseUtcTime('2024-02-29T23:59:59.9Z')).toBe(Date.UTC(2024, 1, 29, 23, 59, 59, 900));
  });

  it.each([
    '2026-01-31',
    '2026-01-31T12:00:00',
    '2026-01-31T12:00:00+00:00',
    '2026-1-31T12:00:00Z',
    '2100-02-29T00:00:00Z',
    '2026-04-31T00:00:00Z',
    '2026-13-01T00:00:00Z',
    '2026-00-01T00:00:00Z',
    '2026-01-00T00:00:00Z',
    '2026-01-01T24:00:00Z',
    '2026-01-01T00:60:00Z',
    '2026-01-01T00:00:60Z',
    '1969-12-31T23:59:59Z',
    '2026-01-31T12:00:00.0000Z',
    '2026-01-31t12:00:00z',
  ])('is refused: %s', text => {
    expect(parseUtcTime(text)).toBeNull();
  });
});
