/** Genesis parameters of proof of work, for miners and for clients that only verify headers. */
import type { Millis } from '../ids.ts';
import { DOUBLING } from './hardness.ts';

/**
 * Half of the number of block bodies that a node holds (`HELD_BLOCKS_MAX`). After a power failure of all nodes, two
 * branches of this length above the final block can still be found again.
 */
const FINALITY_DEPTH_MAX = 32;
/** More hashes than any network computes in an interval. */
const BITS_MAX = 80;

/**
 * Whole numbers under `consensus.own` in genesis. Work is given in bits: a block of n bits takes 2^n hashes on average.
 */
export const WORK_PARAMS = {
  /**
   * Number of blocks above a block that make it final. If it is too low, two parts of a network that lose contact for a
   * moment never agree again. If it is too high, everyone waits longer.
   */
  finalityDepth: { initial: 6, min: 1, max: FINALITY_DEPTH_MAX },
  /**
   * Work of the first block. The default takes one processor core some tenths of a second, so that a new network starts
   * at once and then finds its difficulty.
   */
  hardnessStartBits: { initial: 16, min: 0, max: BITS_MAX },
  /** Minimum work of a block, however long no block was mined. */
  hardnessMinBits: { initial: 12, min: 0, max: BITS_MAX, atMost: 'hardnessStartBits' },
} as const;

/** Name in genesis of the engine whose blocks prove work instead of having signatures. */
export const WORK_ENGINE = 'pow';

export interface WorkParams {
  /** A block is due every `viewTimeoutMs`. The parameter has this name in genesis because all engines share it. */
  readonly viewTimeoutMs: Millis;
  readonly finalityDepth: number;
  /** In units of hardness. */
  readonly hardnessStart: number;
  readonly hardnessMin: number;
}

/** Returns all parameters, with defaults for those that genesis omits. The caller must have checked the ranges. */
export function workParams(viewTimeoutMs: Millis, own: Readonly<Record<string, number>>): WorkParams {
  const param = (name: keyof typeof WORK_PARAMS): number => own[name] ?? WORK_PARAMS[name].initial;
  const hardnessStart = param('hardnessStartBits') * DOUBLING;
  const hardnessMin = param('hardnessMinBits') * DOUBLING;
  return { viewTimeoutMs, finalityDepth: param('finalityDepth'), hardnessStart, hardnessMin };
}

/**
 * Same as {@link workParams}, for a genesis that was not checked. Returns null if it has unknown parameters or values
 * out of range.
 */
export function readWorkParams(viewTimeoutMs: Millis, own: Readonly<Record<string, number>>): WorkParams | null {
  const ranges = Object.entries<{ readonly min: number; readonly max: number }>(WORK_PARAMS);
  if (Object.keys(own).some(name => !ranges.some(([each]) => each === name))) return null;
  if (ranges.some(([name, { min, max }]) => own[name] !== undefined && !(own[name] >= min && own[name] <= max)))
    return null;
  const params = workParams(viewTimeoutMs, own);
  return params.hardnessMin <= params.hardnessStart ? params : null;
}

export const targetIntervalMs = ({ viewTimeoutMs }: Pick<WorkParams, 'viewTimeoutMs'>): Millis => viewTimeoutMs;

/**
 * Minimum time between a block and its parent. While blocks are much too easy, the chain grows at most twice as fast as
 * intended, and each block has time to reach everyone before the next.
 */
export const spacingMinMs = (params: Pick<WorkParams, 'viewTimeoutMs'>): Millis =>
  Math.ceil(targetIntervalMs(params) / 2);
