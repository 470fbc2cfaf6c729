import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { compile, compileFile } from '../../../modules/evm/cli/compile.ts';
import { sourcePath } from './contracts.ts';

/** Writes a project, and returns the names of the functions of the contract Shop in src/Shop.sol. */
function functionsOfShop(files: Readonly<Record<string, string | Uint8Array>>): string[] {
  const root = mkdtempSync(join(tmpdir(), 'quorate-solidity-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  for (const [name, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, name)), { recursive: true });
    writeFileSync(join(root, name), content);
  }
  const { abi } = compile(join(root, 'src/Shop.sol')).get('Shop')!;
  return (abi as { name: string }[]).map(({ name }) => name);
}

const fee = (name: string): string => `contract Fee { uint public ${name}; }`;
const shop = (...imports: string[]): string =>
  `${imports.map(path => `import "${path}";`).join('')} contract Shop is Fee {}`;
const TWO_FEES = { 'lib/Fee.sol': fee('ofRoot'), 'src/lib/Fee.sol': fee('beside') };

it.each(['foundry.toml', 'hardhat.config.ts', 'package.json'])('finds imports from the folder of %s', marker => {
  const project = { ...TWO_FEES, [marker]: '{}' };
  expect(functionsOfShop({ ...project, 'src/Shop.sol': shop('lib/Fee.sol', '../lib/Fee.sol') })).toEqual(['ofRoot']);
  expect(functionsOfShop({ ...project, 'src/Shop.sol': shop('./lib/Fee.sol', 'src/lib/Fee.sol') })).toEqual(['beside']);
});

it('refuses an imported file that is not UTF-8', () => {
  const files = { 'src/Fee.sol': Buffer.from(`${fee('fee')} // Käse`, 'latin1'), 'src/Shop.sol': shop('./Fee.sol') };
  expect(() => functionsOfShop(files)).toThrow(expect.objectContaining({ code: 'NOT_UTF8' }));
});

it('follows a relative import out of the root', () => {
  expect(functionsOfShop({ ...TWO_FEES, 'src/Shop.sol': shop('../lib/Fee.sol') })).toEqual(['ofRoot']);
});

it('gives sources names that do not depend on where the project is', () => {
  const { sources } = compileFile(sourcePath('Probe'), 'ipfs');
  expect(Object.keys(sources)).toContain('test/modules/evm/contracts/Probe.sol');
  expect(Object.keys(sources).filter(name => name.startsWith('/'))).toEqual([]);
});

it('finds installed packages, and refuses an import that is missing or ambiguous', () => {
  const project = { 'package.json': '{}', 'src/Shop.sol': shop('lib/Fee.sol') };
  const installed = { ...project, 'node_modules/lib/Fee.sol': fee('installed') };
  expect(functionsOfShop({ ...installed, 'lib/Other.sol': '' })).toEqual(['installed']);
  expect(() => functionsOfShop({ ...installed, ...TWO_FEES })).toThrow('ambiguous');
  expect(() => functionsOfShop({ ...project, 'src/lib/Fee.sol': fee('beside') })).toThrow('write ./');
});
