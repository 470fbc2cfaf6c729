/** Typed access to the state: a family of keys whose values have one codec. */
import { Overlay, type StateReader } from '../state/overlay.ts';
import { type Codec, decodeTrusted, encode } from '../types/codec.ts';
import type { ModuleState } from './operation.ts';

/** State entries of one type, under keys that `path` returns. */
export interface Entry<T, K extends readonly unknown[]> {
  path(...key: K): string;
  get(state: StateReader, ...key: K): T | null;
  set(state: ModuleState, value: T | null, ...key: K): void;
}

export interface StateEntry<T, K extends readonly unknown[]> extends Entry<T, K> {
  readonly codec: Codec<T>;
}

export interface EntryOptions {
  /**
   * Only changes the speed, for entries that many transactions of a block write. Their values must be short, and the
   * codec must not refuse any: see {@link Overlay.writeLazily}.
   */
  readonly writesLazily?: true;
}

export function entry<T, K extends readonly unknown[]>(
  codec: Codec<T>,
  path: (...key: K) => string,
  { writesLazily }: EntryOptions = {},
): StateEntry<T, K> {
  return {
    codec,
    path,
    get(state, ...key) {
      const at = path(...key);
      if (state instanceof Overlay) return state.read(codec, at);
      const bytes = state.get(at);
      return bytes === null ? null : decodeTrusted(codec, bytes);
    },
    set(state, value, ...key) {
      const at = path(...key);
      if (!(state instanceof Overlay)) state.set(at, value === null ? null : encode(codec, value));
      else if (writesLazily) state.writeLazily(codec, at, value);
      else state.write(codec, at, value);
    },
  };
}

/** Adds `change`, which may be negative, to a count that has no entry while it is 0. */
export function changeCount<K>(counts: Entry<number, [K]>, state: ModuleState, key: K, change: number): void {
  const count = (counts.get(state, key) ?? 0) + change;
  counts.set(state, count === 0 ? null : count, key);
}
