/**
 * A validator's records across epochs. It keeps those of one epoch only: the first write of an engine deletes the ones
 * of the engine before it. Their keys name the epoch, unless it is that of genesis.
 */
import { type Epoch, isSameEpoch, type VotableEngine } from '../../ledger/types/epoch.ts';
import type { Height } from '../../ledger/types/ids.ts';
import type { Records, Write } from '../core.ts';
import type { ModuleOf } from './messages.ts';

const prefixOf = (epoch: Epoch | null): string => (epoch === null ? '' : `${epoch.engine}@${epoch.after}/`);

function epochOfKey(key: string): Epoch | null {
  const [, engine, after] = /^([a-z]+)@(\d+)\//.exec(key) ?? [];
  return engine === undefined ? null : { engine: engine as VotableEngine, after: Number(after) };
}

/** The epoch of the stored records. */
const epochOf = (stored: Records): Epoch | null => epochOfKey(stored.keys().next().value ?? '');

/** Returns what has to be stored for the writes of an epoch's engine. */
export function writesIn(epoch: Epoch | null, writes: readonly Write[], stored: Records): readonly Write[] {
  const outdated = isSameEpoch(epochOf(stored), epoch) ? [] : [...stored.keys()].map(key => ({ key, value: null }));
  return [...outdated, ...writes.map(({ key, value }) => ({ key: prefixOf(epoch) + key, value }))];
}

/**
 * Returns the first height of an epoch above `final` in which this validator has voted; null if there is none. It has
 * lost blocks then, and no longer knows what it has promised the engines before.
 */
export function laterEpochFrom(stored: Records, final: Height): Height | null {
  const recorded = epochOf(stored);
  return recorded !== null && recorded.after > final ? recorded.after + 1 : null;
}

/** Returns the records that the engine of the last of `epochs` starts from. Without any, it has to recover. */
export function recordsFor(epochs: readonly Epoch[], stored: Records, moduleOf: ModuleOf): Records {
  const current = epochs.at(-1) ?? null;
  const recorded = epochOf(stored);
  const records = new Map([...stored].map(([key, value]) => [key.slice(prefixOf(recorded).length), value]));
  if (records.size === 0 || isSameEpoch(recorded, current)) return records;
  // None if the records are of a branch that a succession has abandoned.
  const next = epochs.find((_, i) => isSameEpoch(epochs[i - 1] ?? null, recorded));
  // A validator that may not vote on the last block of its engine may have lost votes for later ones.
  if (next === undefined || moduleOf(recorded).handover!.votesFrom(records) > next.after) return new Map();
  const { key, value } = moduleOf(current).handover!.firstRecord(current!.after + 1);
  return new Map([[key, value!]]);
}
