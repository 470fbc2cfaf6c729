/** Parameters in genesis that belong to a single engine. Only the engine defines their meaning and range. */
import { describe, expect, it } from 'vitest';
import { parseGenesis } from '../../../ledger/genesis/file.ts';
import { genesis as codec, genesisId, OWN_PARAMS_MAX } from '../../../ledger/genesis/genesis.ts';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { decode, encode } from '../../../ledger/types/codec.ts';
import { type GenesisJson, genesisJson, readGenesis } from './fixtures.ts';
import { withStaking } from './system/staking-fixtures.ts';

const own = { workBits: 12, depth: 6 };
const withOwn = (given: object) => (json: GenesisJson) => {
  Object.assign(json.consensus, { own: given });
  // The version of the rules would come after the parameters.
  json.rulesVersion = 1;
};

function faultOf(given: unknown): readonly [code: string, path: unknown] {
  const json = genesisJson();
  Object.assign(json.consensus, { own: given });
  const result = parseGenesis(utf8(JSON.stringify(json)));
  return result.ok ? ['ok', ''] : [result.error.code, result.error.data?.path];
}

describe('a genesis with parameters of the engine’s own', () => {
  const plain = readGenesis(withOwn({}));
  const genesis = readGenesis(withOwn(own));

  it('has the parameters in the file, or none', () => {
    expect([genesis.consensus.own, plain.consensus.own]).toEqual([own, {}]);
  });

  it.each([
    ['another value', { ...own, depth: 7 }],
    ['an additional parameter', { ...own, more: 1 }],
    ['a missing parameter', { depth: 6 }],
    ['no parameters', {}],
  ])('has another id with %s', (_, given) => {
    expect(genesisId(readGenesis(withOwn(given)))).not.toBe(genesisId(genesis));
  });

  it('has an id that does not depend on their order, and an unchanged id if there are none', () => {
    expect(genesisId(readGenesis(withOwn({ depth: 6, workBits: 12 })))).toBe(genesisId(genesis));
    expect(genesisId(readGenesis(withOwn({})))).toBe(genesisId(plain));
  });

  it('decodes to the encoded value with and without staking, and only from the canonical encoding', () => {
    const staked = readGenesis(withStaking(withOwn(own)));
    for (const each of [plain, genesis, staked, { ...staked, consensus: plain.consensus }]) {
      const bytes = encode(codec, each);
      expect(decode(codec, bytes)).toEqual({ ok: true, value: each });
      expect(decode(codec, new Uint8Array([...bytes, 0])).ok).toBe(false);
    }
    const bare = encode(codec, plain);
    expect(encode(codec, genesis).subarray(0, bare.length)).toEqual(bare);
    // Alternative encodings of an empty list, and of the first version of the rules.
    for (const tail of [[0], [0, 0], [0, 0, 0], [0, 0, 1], [...encode(codec, genesis).subarray(bare.length, -1)]])
      expect(decode(codec, new Uint8Array([...bare, ...tail])).ok).toBe(false);
    expect(decode(codec, new Uint8Array([...encode(codec, { ...staked, consensus: plain.consensus }), 0])).ok).toBe(
      false,
    );
  });

  it.each([
    ['GENESIS_BAD_VALUE', 'consensus.own', 6],
    ['GENESIS_BAD_VALUE', 'consensus.own.depth', { depth: -1 }],
    ['GENESIS_BAD_VALUE', 'consensus.own.depth', { depth: 1.5 }],
    ['GENESIS_BAD_VALUE', 'consensus.own.depth', { depth: '6' }],
    ['GENESIS_UNKNOWN_KEY', 'consensus.own.Depth', { Depth: 6 }],
    ['GENESIS_UNKNOWN_KEY', `consensus.own.${'a'.repeat(33)}`, { ['a'.repeat(33)]: 6 }],
    [
      'GENESIS_BAD_VALUE',
      'consensus.own',
      Object.fromEntries(Array.from({ length: OWN_PARAMS_MAX + 1 }, (_, i) => [`p${'x'.repeat(i)}`, 1])),
    ],
    ['ok', '', { ['a'.repeat(32)]: Number.MAX_SAFE_INTEGER }],
  ])('%s at %s', (code, path, given) => {
    expect(faultOf(given)).toEqual([code, path]);
  });
});
