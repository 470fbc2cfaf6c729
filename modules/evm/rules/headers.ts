/**
 * The header that a block has in Ethereum's API. Its hash covers that of its parent and the block's logs, which a node
 * that has pruned them could not compute. So the state keeps what the ledger's own header lacks.
 */

import { machine } from '#evm';
import { entry } from '../../../ledger/module/entry.ts';
import type { StateReader } from '../../../ledger/state/overlay.ts';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { bool, fixed, option, struct, uint } from '../../../ledger/types/codec.ts';
import type { IdentifiedHeader } from '../../../ledger/types/header.ts';
import { type Height, height } from '../../../ledger/types/ids.ts';
import { evmHash, hexOf, ZERO_ADDRESS, ZERO_HASH } from './addresses.ts';
import { BLOOM_BYTES, bloomText } from './bloom.ts';
import { blockGasMax, ETHEREUM_GAS_MAX } from './gas.ts';
import type { Hex } from './port.ts';

export interface Summary {
  /** The first block whose hash is that of its header. Earlier ones go by their id. */
  readonly since: Height;
  readonly number: number;
  readonly parentHash: Hex;
  /** null if there are no logs. */
  readonly bloom: Bytes | null;
  /** What each of its transactions could have. */
  readonly gasMax: number;
  readonly gasUsed: number;
  readonly hasRuns: boolean;
  /** Whether a last transaction reports the changes of balances that have no log of a run. */
  readonly hasPayments: boolean;
}

/** That of the last block. */
export const summaries = entry(
  struct<Summary>({
    since: height,
    number: uint(),
    parentHash: evmHash,
    bloom: option(fixed(BLOOM_BYTES)),
    gasMax: uint(),
    gasUsed: uint(),
    hasRuns: bool,
    hasPayments: bool,
  }),
  () => 'evm/block',
);

export const genesisSummary = (state: StateReader): Summary => ({
  since: 0,
  number: parametersOf(state).firstBlockNumber,
  parentHash: ZERO_HASH,
  bloom: null,
  gasMax: ETHEREUM_GAS_MAX,
  gasUsed: 0,
  hasRuns: false,
  hasPayments: false,
});

/** Those that `BLOCKHASH` can ask for. */
export const blockHashes = entry(evmHash, (block: Height) => `evm/blockHash/${block % 256}`);

/** The hash of an empty list in RLP. */
const NO_UNCLES = '0x1dcc4de8dec75d7aab85b567b6ccd41ad312451b948a7413f0a142fd40d49347';
/** The root of Ethereum's trie without entries. Go's client demands it of exactly the blocks that list no transaction. */
const EMPTY_TRIE = '0x56e81f171bcc55a6ff8345e692c0f86e5b48e01b996cadc001622fb5e363b421';

/** The fields of the fork Cancun, in the order in which they are hashed. */
export function ethereumHeader(
  { id, header }: IdentifiedHeader,
  summary: Summary,
): Readonly<Record<string, Hex | number>> {
  const isEmpty = !summary.hasRuns && !summary.hasPayments;
  return {
    parentHash: summary.parentHash,
    sha3Uncles: NO_UNCLES,
    miner: ZERO_ADDRESS,
    stateRoot: `0x${header.stateRoot}`,
    transactionsRoot: isEmpty ? EMPTY_TRIE : `0x${header.transactionsRoot}`,
    receiptsRoot: isEmpty ? EMPTY_TRIE : `0x${header.receiptsRoot}`,
    logsBloom: bloomText(summary.bloom),
    difficulty: 0,
    number: summary.number,
    gasLimit: blockGasMax(summary.gasMax),
    gasUsed: summary.gasUsed,
    timestamp: Math.floor(header.time / 1_000),
    extraData: `0x${id}`,
    mixHash: ZERO_HASH,
    nonce: '0x0000000000000000',
    baseFeePerGas: 0,
    withdrawalsRoot: EMPTY_TRIE,
    blobGasUsed: 0,
    excessBlobGas: 0,
    parentBeaconBlockRoot: ZERO_HASH,
  };
}

export const ethereumHash = (block: IdentifiedHeader, summary: Summary): Hex =>
  hexOf(machine.keccak256(machine.encodeList(Object.values(ethereumHeader(block, summary)))));
