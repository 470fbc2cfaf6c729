import { KeyDatabase } from '../../../../../node/state/ordered/ordered-keys.ts';

/** Ordered keys for tests that open no file. */
export const keysInMemory = (): KeyDatabase => new KeyDatabase(':memory:', 1024 * 1024, () => {});
