/** `contract verify` with earlier compilers, from the registry. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { loadSolc } from '../../../modules/evm/cli/compile.ts';
import { installed } from '../../support/outside-programs.ts';
import { build, LIBRARY, shopSource, sourcesOf, verdictOn } from './compilations.ts';

async function compiler(version: string) {
  const script = `echo {} > package.json; npm install --ignore-scripts --no-audit --no-fund solc@${version}`;
  return loadSolc(join(await installed(`solc-${version}`, script), 'any'), version);
}

const OPTIMISED = { optimizer: { enabled: true, runs: 1_000 } };
const DETAILED = { optimizer: { details: { peephole: true, cse: true, yul: false } } };
const LINKED = { libraries: { 'Shop.sol': { Fees: LIBRARY } } };
const VIA_IR = { viaIR: true, ...OPTIMISED };

it.each([
  ['0.4.11', []],
  ['0.4.24', []],
  ['0.5.17', [DETAILED]],
  ['0.6.12', [DETAILED, { debug: { revertStrings: 'debug' }, metadata: { bytecodeHash: 'none' } }]],
  ['0.7.6', [DETAILED]],
  ['0.8.3', [DETAILED]],
  ['0.8.21', [DETAILED, VIA_IR, { metadata: { appendCBOR: false } }]],
])('confirms honest sources of %s, and no other', async (version, more) => {
  const solc = await compiler(version);
  const immutable = version < '0.6' ? '' : 'immutable';
  for (const settings of [{}, OPTIMISED, LINKED, ...more]) {
    const built = build(solc, { 'Shop.sol': shopSource(immutable) }, settings);
    expect(verdictOn(solc, built), JSON.stringify(settings)).toMatchObject({ type: 'same' });
    const { code } = build(solc, { 'Shop.sol': shopSource(immutable, 8) }, settings);
    expect(verdictOn(solc, { ...built, code })).toMatchObject({ type: 'open' });
  }
});

it('confirms code that depends on an unrelated file once it gets that file', async () => {
  const solc = await compiler('0.6.12');
  const texts = {
    'Archive.sol': 'pragma solidity 0.6.12; contract Archive { uint256 public count; }',
    'Shop.sol': `pragma solidity 0.6.12; pragma experimental ABIEncoderV2;
      contract Shop {
        struct Line { uint256 amount; }
        struct Party { address account; string name; }
        function total(Line memory line) external pure returns (uint256) { return line.amount; }
        function nameOf(Party memory party) external pure returns (string memory) { return party.name; }
      }`,
  };
  const built = build(solc, texts, { optimizer: { enabled: true } });
  expect(verdictOn(solc, built)).toMatchObject({ type: 'open', mayNeedOtherFiles: true });
  expect(verdictOn(solc, built, sourcesOf(texts))).toMatchObject({ type: 'same' });
});
