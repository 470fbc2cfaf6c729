/** The files of the modules that the program reads instead of importing them. `npm run program` writes them. */
import { bundleMachine } from '../modules/evm/machine/version-6/bundle.ts';

export type BundlePart = () => Promise<{ file: string; code: string; moduleIds: readonly string[] }>;

export const MODULE_PARTS: readonly BundlePart[] = [bundleMachine];
