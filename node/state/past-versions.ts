/** The state after any block that this node keeps, as far as modules have asked for its keys to be kept. */
import { inputKey } from '../../ledger/execute.ts';
import type { StateReader } from '../../ledger/state/overlay.ts';
import { assert } from '../../ledger/types/assert.ts';
import type { Bytes } from '../../ledger/types/bytes.ts';
import { type Fault, FaultError } from '../../ledger/types/errors.ts';
import type { Height } from '../../ledger/types/ids.ts';
import { fault } from '../../server/errors.ts';
import type { PastReader } from '../storage/store.ts';
import type { StateVersions } from './state-versions.ts';

/** Reads wait for the disk, and throw PRUNED once their height is below `oldest`. */
export interface PastVersions {
  readonly oldest: Height;
  /** The state after a final block. */
  at(height: Height): StateReader;
  /** The state that a traceable operation has run on. Keys that it has not read are as before its block. */
  before(height: Height, transaction: number, operation: number): StateReader;
  /** The first block from `from` on with a name of a `PastIndex`; null if there is none. */
  heightOf(name: string, from?: Height): Height | null;
}

export const prunedState = (height: Height, oldestHeight: Height): Fault =>
  fault('PRUNED', `this node no longer has the state at height ${height}`, { data: { oldestHeight } });

export function pastVersions(versions: Pick<StateVersions, 'newest' | 'final'>, past: PastReader): PastVersions {
  /** It holds on to no tree, which would keep all that later blocks replace in memory. */
  const at = (height: Height): StateReader => ({
    get(key: string): Bytes | null {
      const { newest, final } = versions;
      if (height === newest) return final.get(key);
      assert(past.isKept(key), `the past of ${key} is not kept`);
      if (height < past.oldest) throw new FaultError(prunedState(height, past.oldest));
      const change = past.firstChange(key, height, newest);
      return change === null ? final.get(key) : change.replaced;
    },
  });

  return {
    get oldest() {
      return past.oldest;
    },
    at,
    before(height, transaction, operation) {
      const parent = at(height - 1);
      return {
        get(key) {
          const input = past.input(height, inputKey(transaction, operation, key));
          return input === undefined ? parent.get(key) : input;
        },
      };
    },
    heightOf: (name, from = 0) =>
      past.firstChange(name, Math.max(from - 1, past.oldest), versions.newest)?.height ?? null,
  };
}
