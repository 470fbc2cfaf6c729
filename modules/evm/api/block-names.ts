/** Finds final blocks, and the state after them, by their number, tag or hash. */
import type * as v from 'valibot';
import { Overlay } from '../../../ledger/state/overlay.ts';
import { parametersOf } from '../../../ledger/system/validators/parameters.ts';
import { genesisRules } from '../../../ledger/system/validators/rules.ts';
import { err, type Fault, ok, type Result } from '../../../ledger/types/errors.ts';
import type { IdentifiedHeader } from '../../../ledger/types/header.ts';
import type { BlockId, Height } from '../../../ledger/types/ids.ts';
import type { ModulePorts, StateVersion } from '../../../node/module.ts';
import { fault, type NumberedFault } from '../../../server/errors.ts';
import { blockName } from '../indexes/past.ts';
import { ethereumHash, genesisSummary, type Summary, summaries } from '../rules/headers.ts';
import type { Hex } from '../rules/port.ts';
import { installPredeploys } from '../rules/predeploys.ts';
import { type blockReference, evmFault, lower } from './schemas.ts';

export interface NamedBlock extends IdentifiedHeader {
  readonly number: number;
  readonly hash: Hex;
  /** null before version 7 of the rules. Such a block goes by its id. */
  readonly summary: Summary | null;
}

/** Returns null for a block that is not final, or whose summary this node no longer has. */
export function namedBlockAt({ chain, state }: ModulePorts, height: Height): NamedBlock | null {
  const stored = height < 0 || height > chain.finalHeight ? null : chain.header(height);
  if (stored === null) return null;
  const newest = state.newest();
  const since = genesisRules.get(newest) === null ? summaries.get(newest)?.since : 0;
  if (since === undefined || height < since)
    return { ...stored, number: height, hash: `0x${stored.id}`, summary: null };
  if (height > 0 && height < state.past.oldest) return null;
  const summary = height === 0 ? genesisSummary(newest) : summaries.get(state.past.at(height))!;
  return { ...stored, number: summary.number, hash: ethereumHash(stored, summary), summary };
}

/** The number of a block is its height, unless the network counts on from an imported chain. */
export const numberOf = ({ state }: Pick<ModulePorts, 'state'>, height: Height): number =>
  parametersOf(state.newest()).firstBlockNumber + height;

/** It has the number and the words of EIP-4444. */
export const prunedHistory = (ports: ModulePorts, oldestHeight: Height): NumberedFault => ({
  ...fault('PRUNED', `pruned history unavailable: this node has it from block ${numberOf(ports, oldestHeight)} on`, {
    hint:
      oldestHeight === 0
        ? 'the network began with an import of that block: ask a node of the old chain for earlier ones'
        : 'ask another node, or for that block or a later one',
    data: { oldestHeight },
  }),
  number: 4444,
});

export type BlockReference = v.InferOutput<typeof blockReference>;

/** Whether a reference follows the newest block, as `latest` does, instead of naming one. */
export function isTagOfNewest(reference: BlockReference | null = null): boolean {
  const tag = tagIn(reference ?? 'latest');
  return !tag.startsWith('0x') && tag !== 'earliest';
}

const tagIn = (given: BlockReference): string =>
  typeof given === 'string' ? given : 'blockHash' in given ? given.blockHash : given.blockNumber;

/** The id of a block on the ledger is taken for its hash too. */
function heightOfHash(ports: ModulePorts, hash: Hex): Height | null {
  const { chain, state } = ports;
  const named = state.past.heightOf(blockName(hash)) ?? chain.blockSummary(hash.slice(2) as BlockId)?.header.height;
  // Nodes keep no names of these two blocks.
  return named ?? [0, state.past.oldest].find(height => namedBlockAt(ports, height)?.hash === hash) ?? null;
}

/** The height that a reference names, which may be yet to come, or negative on the chain before an import; null for an unknown hash. */
export function heightOf(ports: ModulePorts, reference: BlockReference | null = null): Height | null {
  const tag = tagIn(reference ?? 'latest');
  if (!tag.startsWith('0x')) return tag === 'earliest' ? 0 : ports.chain.finalHeight;
  return tag.length < 66 ? Number(tag) - numberOf(ports, 0) : heightOfHash(ports, lower(tag));
}

export function finalHeightOf(ports: ModulePorts, reference?: BlockReference | null): Result<Height, Fault> {
  const height = heightOf(ports, reference);
  return height !== null && height <= ports.chain.finalHeight
    ? ok(height)
    : err(evmFault('header not found', 'name a block that this node has reached, or latest'));
}

export const STATE_ERRORS = ['EVM_REFUSED', 'PRUNED'] as const;

export interface StateAt {
  readonly height: Height;
  readonly version: StateVersion;
}

export function stateAt(ports: ModulePorts, block?: BlockReference | null): Result<StateAt, Fault> {
  const { past } = ports.state;
  const found = finalHeightOf(ports, block);
  if (!found.ok) return found;
  const height = found.value;
  if (height < past.oldest) return err(prunedHistory(ports, past.oldest));
  const version = past.at(height);
  if (height > 0 || genesisRules.get(version) === null) return ok({ height, version });
  // The first block installs them, and tools must not depend on when that comes.
  const installed = new Overlay(version);
  installPredeploys(installed);
  return ok({ height, version: { get: key => installed.get(key) } });
}
