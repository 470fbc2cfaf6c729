/** The package.json of the checkout. */
import { join } from 'node:path';
import MANIFEST from '../package.json' with { type: 'json' };

export { MANIFEST };

export const ROOT = join(import.meta.dirname, '..');
/** The compiled client library. */
export const LIBRARY = join(ROOT, 'lib');

/** By their names in `exports`, the paths of the library's entries in it, without extension. */
export const libraryEntries = (): ReadonlyMap<string, string> =>
  new Map(
    Object.entries(MANIFEST.exports)
      .filter(([, path]) => path.startsWith('./lib/'))
      .map(([name, path]) => [name, path.slice('./lib/'.length, -'.js'.length)]),
  );
