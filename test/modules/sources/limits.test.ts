/** Apart from the tests of the rules, whose blocks are recorded. */
import { expect, it } from 'vitest';
import { utf8 } from '../../../ledger/types/bytes.ts';
import { decodeValues } from '../../../modules/evm/abi/decode.ts';
import { parametersIn } from '../../../modules/evm/abi/parameters.ts';
import { loadSolc, runSolc } from '../../../modules/evm/cli/compile.ts';
import { bytesOf } from '../../../modules/evm/rules/addresses.ts';
import { wordOf } from '../../../modules/evm/rules/native/abi.ts';
import type { Hex } from '../../../modules/evm/rules/port.ts';
import { isSameCode } from '../../../modules/sources/cli/same-code.ts';
import { ipfsHashOf, metadataHashIn } from '../../../modules/sources/rules/metadata-hash.ts';
import { ABI_BYTES_MAX, FILE_BYTES_MAX } from '../../../modules/sources/rules/state.ts';
import { alice } from '../../unit/ledger/fixtures.ts';
import { createEvmLedger } from '../evm/rules/harness.ts';
import { deploying, metadataOf, naming, publishing, storing } from './publications.ts';

it.each([0, 600_000])('hashes metadata as the compiler does, with %i bytes of comment', length => {
  const sources = { 'A.sol': { content: `contract A {} // é${'x'.repeat(length)}` } };
  const input = { language: 'Solidity', sources, settings: { metadata: { useLiteralContent: true } } };
  const { metadata, evm } = runSolc(loadSolc('.'), input, 'A.sol').get('A')!;
  expect(metadataHashIn(bytesOf(`0x${evm!.deployedBytecode!.object}`))).toBe(ipfsHashOf(utf8(metadata!)));
});

it('fits the largest publication into the weight of a transaction', () => {
  const source = 'x'.repeat(FILE_BYTES_MAX);
  const files = { a: source, b: source, c: source, d: source };
  const metadata = metadataOf('Shop', ['y'.repeat(ABI_BYTES_MAX - 4)], files).padEnd(FILE_BYTES_MAX);
  const ledger = createEvmLedger();
  for (const operation of storing(source, metadata)) ledger.send(alice, operation);
  const contract = ledger.deploy(deploying(naming(metadata)));
  expect(ledger.send(alice, publishing(contract, metadata, null, Object.values(files))).verdict).toBe('ok');
});

const words = (...values: (number | bigint)[]): Hex =>
  `0x${values.map(each => wordOf(BigInt(each)).slice(2)).join('')}`;
const decoded = (type: string, data: Hex) => decodeValues(parametersIn([{ type }])!, data);

it.each([
  ['an array without items', { type: 'uint8[0][]' }],
  ['a struct without fields', { type: 'tuple[]', components: [] }],
  ['deep nesting', { type: `uint8${'[1]'.repeat(20)}` }],
  ['a thousand fields', { type: 'tuple', components: Array(1_000).fill({ type: 'bool' }) }],
  ['markup', { type: '<script>' }],
  ['no object', null],
])('refuses a parameter with %s', (_, parameter) => {
  expect(parametersIn([parameter])).toBeNull();
});

it('refuses data that would decode to more than it has, or to something that is not there', () => {
  expect(decoded('uint8[][]', words(32, 2, 64, 128, 1, 7, 1, 8))).toEqual([[['7'], ['8']]]);
  const sharing = words(32, 50, ...Array(50).fill(50 * 32), 50, ...Array(50).fill(7));
  expect(decoded('uint8[][]', sharing)).toBeNull();
  expect(decoded('uint8[]', words(32, 2 ** 40))).toBeNull();
  expect(decoded('uint8[999999][999999]', words(1))).toBeNull();
  expect(decoded('uint8', words(256))).toBeNull();
  expect(decoded('address', words(1n << 160n))).toBeNull();
  expect(decoded('int8', words(2n ** 256n - 1n))).toEqual(['-1']);
  expect(decoded('string', words(32, 1, 0xffn << 248n))).toBeNull();
});

it('lets code differ only where a deployment fills something in', () => {
  const [zeros, ones] = ['00'.repeat(32), '11'.repeat(32)];
  expect(isSameCode(`7f${zeros}55`, `7f${ones}55`)).toBe(true);
  expect(isSameCode(`7f${zeros}55`, `7f${ones}54`)).toBe(false);
  expect(isSameCode(`607f${zeros}`, `607f${ones}`)).toBe(false);
  expect(isSameCode(`5f73__$${'a'.repeat(34)}$__f4`, `5f73${'11'.repeat(20)}f4`)).toBe(true);
  expect(isSameCode(`5f73${'00'.repeat(20)}f4`, `5f73${'11'.repeat(20)}f4`)).toBe(false);
});
