/** The sections that modules add to `config.toml`. `npm run generate` copies them to the node. */

import { collectionsSettings } from '../modules/collections/settings.ts';
import type { ModuleSettings } from '../node/home/settings.ts';

// biome-ignore format: one line for each module
export const MODULE_SETTINGS = {
  ...collectionsSettings,
} satisfies Readonly<Record<string, ModuleSettings>>;
