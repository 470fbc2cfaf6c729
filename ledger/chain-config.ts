/** The engine and the parameters that are in force: those of genesis, as votes have changed them. */

import type { ModuleVersion } from './module/installed.ts';
import type { ChainConfig } from './module/operation.ts';
import type { StateReader } from './state/overlay.ts';
import { activeModules } from './system/validators/module-change.ts';
import { epochs, type ParameterValue, votedValues } from './system/validators/voted.ts';
import type { Epoch } from './types/epoch.ts';

/** What a state says about the {@link ChainConfig}, and about installed modules. */
export interface Voted {
  readonly values: readonly ParameterValue[];
  /** In ascending order. */
  readonly epochs: readonly Epoch[];
  readonly modules: readonly ModuleVersion[];
}

export const votedIn = (state: StateReader): Voted => ({
  values: votedValues.get(state) ?? [],
  epochs: epochs.get(state) ?? [],
  modules: activeModules.get(state) ?? [],
});

export const VOTED_PATHS: readonly string[] = [votedValues.path(), epochs.path(), activeModules.path()];

/** The epoch of the height above a state. */
export const epochOf = ({ voted }: { readonly voted: Voted }): Epoch | null => voted.epochs.at(-1) ?? null;

/** Returns sections of parameters with these values. The name of a value is that of its section, a dot, and its key. */
export function withValues<T extends object>(sections: T, values: readonly ParameterValue[]): T {
  const changed = { ...sections } as Record<string, object>;
  for (const { name, value } of values) {
    const [section, key] = name.split('.') as [string, string];
    changed[section] = { ...changed[section], [key]: value };
  }
  return changed as T;
}

/** Admission asks for each transaction. */
const configs = new WeakMap<Voted, { readonly first: ChainConfig; readonly config: ChainConfig }>();

/** Returns what is in force for the block above a state. `first` is what genesis sets. */
export function configAfter(first: ChainConfig, { voted }: { readonly voted: Voted }): ChainConfig {
  if (voted.values.length === 0 && voted.epochs.length === 0) return first;
  const known = configs.get(voted);
  if (known?.first === first) return known.config;
  const { consensus, limits, budget } = withValues(first, voted.values);
  const config = { engine: epochOf({ voted })?.engine ?? first.engine, consensus, limits, budget };
  configs.set(voted, { first, config });
  return config;
}
