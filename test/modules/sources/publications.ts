/** Publications for tests that need no compiler. */
import { keccak256, toHex } from 'viem';
import { sha256Hex } from '#crypto';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import type { Operation } from '../../../ledger/types/transaction.ts';
import type { Hex } from '../../../modules/evm/rules/port.ts';
import { ipfsHashOf } from '../../../modules/sources/rules/metadata-hash.ts';
import { publish } from '../../../modules/sources/rules/publish.ts';
import { store } from '../../../modules/sources/rules/store.ts';
import type { Creation } from '../../../modules/sources/rules/vouching.ts';
import { op } from '../../unit/ledger/fixtures.ts';

export const SOURCE = 'contract Shop {}';

export const metadataOf = (name: string, abi: unknown = [], sources: Record<string, string> = { 'Shop.sol': SOURCE }) =>
  JSON.stringify({
    compiler: { version: '0.8.30' },
    output: { abi },
    settings: { compilationTarget: { 'Shop.sol': name } },
    sources: Object.fromEntries(
      Object.entries(sources).map(([path, text]) => [path, { keccak256: keccak256(toHex(text)) }]),
    ),
  });

/** Deploys `runtime`, which is hex without `0x`. */
export const deploying = (runtime: string): Hex =>
  `0x61${(runtime.length / 2).toString(16).padStart(4, '0')}80600a5f395ff3${runtime}`;

/** Code that ends as Solidity's does. */
export const naming = (metadata: string): string =>
  `00a2646970667358221220${ipfsHashOf(utf8(metadata))}64736f6c634300081e0033`;

const PART_BYTES = 60_000;

function partsOf(text: string): Bytes[] {
  const bytes = utf8(text);
  const starts = Array.from({ length: Math.ceil(bytes.length / PART_BYTES) }, (_, at) => at * PART_BYTES);
  return starts.map(start => bytes.subarray(start, start + PART_BYTES));
}

export const idsOf = (text: string) => partsOf(text).map(part => sha256Hex(part));
export const storing = (...texts: string[]): Operation[] => texts.flatMap(partsOf).map(part => op(store, { part }));

export const publishing = (contract: Hex, metadata: string, creation: Creation | null = null, sources = [SOURCE]) =>
  op(publish, { contract, metadata: idsOf(metadata), sources: sources.map(idsOf), creation });
