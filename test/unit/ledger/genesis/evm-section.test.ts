import { expect, it } from 'vitest';
import { genesisBlock } from '../../../../ledger/genesis/block.ts';
import { parseGenesis } from '../../../../ledger/genesis/file.ts';
import { genesis as codec, genesisId } from '../../../../ledger/genesis/genesis.ts';
import { encodeImportedState, type ImportedEntry, importedState } from '../../../../ledger/genesis/imported-state.ts';
import { accounts } from '../../../../ledger/system/members/account.ts';
import { parameters } from '../../../../ledger/system/validators/parameters.ts';
import { concatBytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { decode, decodeTrusted, encode } from '../../../../ledger/types/codec.ts';
import { unwrap } from '../../../../ledger/types/errors.ts';
import { alice, genesisJson, readGenesis, stranger } from '../fixtures.ts';

const state = { hash: 'ab'.repeat(32), member: 'org1' };

function parsedWith(evm: object, others: object = {}) {
  const json = genesisJson();
  return parseGenesis(utf8(JSON.stringify({ ...json, modules: { ...json.modules, evm }, ...others })));
}
const genesisWith = (evm: object) => unwrap(parsedWith(evm));

it('keeps the id of a genesis whose section says nothing, and gives each other one its own', () => {
  expect(genesisId(genesisWith({ codeBytesMax: 24_576 }))).toBe(genesisId(readGenesis()));
  const sections = [{}, { ether: 'QRT' }, { codeBytesMax: 24_577 }, { state }, { state: { ...state, member: 'org0' } }];
  const all = sections.map(genesisWith);
  expect(new Set(all.map(genesisId)).size).toBe(sections.length);
  for (const genesis of all) expect(decodeTrusted(codec, encode(codec, genesis))).toEqual(genesis);
});

it('does not decode a section of defaults, or one in a genesis of version 6', () => {
  const plain = readGenesis();
  const encoded = (rulesVersion: number, codeBytesMax: number) =>
    encode(codec, { ...plain, rulesVersion, evm: { ether: null, codeBytesMax, firstBlockNumber: 0, state: null } });
  expect(decode(codec, encoded(7, 24_577)).ok).toBe(true);
  for (const bytes of [encoded(7, 24_576), encoded(7, 24_575), encoded(6, 24_577)])
    expect(decode(codec, bytes).ok).toBe(false);
});

const idle = { id: 'idle', name: 'Idle', roles: ['manage'] };

it.each([
  ['GENESIS_RULES_TOO_OLD', { ether: 'QRT' }, { rulesVersion: 6 }],
  ['GENESIS_RULES_TOO_OLD', { state }, { rulesVersion: undefined }],
  ['GENESIS_UNKNOWN_TOKEN', { ether: 'ETH' }, {}],
  ['GENESIS_BAD_VALUE', { codeBytesMax: 24_575 }, {}],
  ['GENESIS_BAD_VALUE', { codeBytesMax: 131_073 }, {}],
  ['GENESIS_MISSING', { state: { member: 'org0' } }, {}],
  ['GENESIS_IMPORT_ENGINE', { state }, { consensus: { engine: 'pow' } }],
  ['GENESIS_UNKNOWN_MEMBER', { state: { ...state, member: 'idle' } }, {}],
  ['GENESIS_MEMBER_LACKS_ROLE', { state: { ...state, member: 'idle' } }, { members: [...genesisJson().members, idle] }],
])('%s for %j', (code, evm, others) => {
  expect(parsedWith(evm, others)).toMatchObject({ error: { code } });
});

it('writes the parameters unless they are the defaults, and replaces no account by an imported one', () => {
  const chosen = genesisBlock(genesisWith({ ether: 'QRT' })).state.tree;
  expect(parameters.get(chosen)).toMatchObject({ ether: 'QRT', codeBytesMax: 24_576 });
  const imported = { accounts: [alice.address, stranger.address], entries: [] };
  const { tree } = genesisBlock(genesisWith({ state }), imported).state;
  expect(parameters.get(tree)).toBeNull();
  expect(accounts.get(tree, alice.address)).toEqual(accounts.get(chosen, alice.address));
  expect(accounts.get(tree, stranger.address)).toMatchObject({ member: 'org1', roles: ['submit'] });
  expect(() => genesisBlock(genesisWith({ state }))).toThrow('needs its imported state');
});

it('reads a state file only with ascending keys of contracts', () => {
  const fileOf = (...keys: string[]) => {
    const entries = keys.map((key): ImportedEntry => [key, utf8(key)]);
    return Buffer.from(concatBytes(...encodeImportedState({ accounts: [alice.address], entries })));
  };
  const many = Array.from({ length: 5_000 }, (_, i) => `evm/slot/${10_000 + i}`);
  expect(Array.from(decodeTrusted(importedState, fileOf(...many)).entries, ([key]) => key)).toEqual(many);
  const foreign = fileOf('evm/slot/a');
  foreign.write('kv//', foreign.indexOf('evm/'));
  for (const file of [fileOf('evm/slot/b', 'evm/slot/a'), fileOf('evm/slot/a', 'evm/slot/a'), foreign])
    expect(decode(importedState, file).ok).toBe(false);
});
