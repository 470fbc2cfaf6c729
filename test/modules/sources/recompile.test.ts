import { expect, it } from 'vitest';
import { loadSolc } from '../../../modules/evm/cli/compile.ts';
import { build, LIBRARY, shopSource, sourcesOf, verdictOn } from './compilations.ts';

const solc = loadSolc('.');
const texts = { 'Shop.sol': shopSource('immutable') };

it.each([
  { metadata: { appendCBOR: false } },
  { viaIR: true, optimizer: { enabled: true }, metadata: { bytecodeHash: 'bzzr1', useLiteralContent: true } },
  { optimizer: { enabled: true, details: { yul: false } }, libraries: { 'Shop.sol': { Fees: LIBRARY } } },
])('confirms an honest source with %j, and names its library', settings => {
  expect(verdictOn(solc, build(solc, texts, settings))).toEqual({ type: 'same', libraries: { Fees: LIBRARY } });
});

it('calls a source false only if nothing else can explain the difference', () => {
  const { published, code } = build(solc, texts);
  const typeWith = (changed: object) => Object(verdictOn(solc, { published: { ...published, ...changed }, code })).type;
  const withText = (text: string) => ({ sources: sourcesOf({ 'Shop.sol': text }) });
  const other = withText(shopSource('immutable', 8));
  expect([other, withText('contract {'), { abi: [] }].map(typeWith)).toEqual(['false', 'false', 'false']);
  for (const changed of [
    { ...other, metadata: { settings: { viaIR: true } } },
    { ...other, compiler: published.compiler.replace(/commit.*/, 'commit.0000') },
    withText('import "Lost.sol";'),
    { metadata: { settings: { ofLaterCompilers: true } } },
  ])
    expect(typeWith(changed)).toBe('open');
  for (const changed of [{ compiler: '' }, { compiler: '0.4.8' }, { metadata: { language: 'Vyper' } }])
    expect(verdictOn(solc, { published: { ...published, ...changed }, code })).toBeTypeOf('string');
});

it('does not take the code after a constant for a hash of metadata', () => {
  const hiding = (price: number) => ({
    'Shop.sol': `contract Shop { fallback() external { assembly { sstore(0, 0x646970667358221220) sstore(1, ${price}) sstore(2, not(0)) sstore(3, 4) sstore(5, 6) sstore(7, 8) sstore(9, 10) } } }`,
  });
  expect(verdictOn(solc, { ...build(solc, hiding(7)), code: build(solc, hiding(8)).code })).toMatchObject({
    type: 'false',
  });
});
