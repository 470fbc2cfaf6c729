/** The sections that modules add to `config.toml`. Every command that opens a node's home reads them. */

import { collectionsSettings } from '../modules/collections/settings.ts';

/** Integers, by their key. */
export type ModuleSettings = Readonly<
  Record<string, { readonly initial: number; readonly min: number; readonly max: number; readonly summary: string }>
>;

// biome-ignore format: one line for each module
export const MODULE_SETTINGS = {
  ...collectionsSettings,
} satisfies Readonly<Record<string, ModuleSettings>>;
