import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { needs } from './needs.ts';

/** The folder next to the checkout that contains the published test vectors. A user's own clone does not have it. */
export const SHARED_FOLDER = join(import.meta.dirname, '../../../shared');
export const hasSharedVectors = existsSync(join(SHARED_FOLDER, 'vectors'));
export const VECTORS = needs('the published vectors in ../shared', hasSharedVectors);
