/** The bundles that the operator of a node has installed: `modules/HASH.js` in its home. */
import { existsSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { sha256Hex } from '#crypto';
import { codeFileOf, type ModuleHost, notInstalled } from '../../../ledger/module/installed.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { Hash } from '../../../ledger/types/ids.ts';
import { type LoadedModule, loadBundle } from '../realm/load.ts';

export const bundleFile = (home: string, hash: Hash): string => resolve(home, codeFileOf(hash));

/** Returns null if the file is missing. Throws MODULE_CHANGED if it does not have the hash in its name. */
export function readInstalled(home: string, hash: Hash): string | null {
  const file = bundleFile(home, hash);
  if (!existsSync(file)) return null;
  const bytes = readFileSync(file);
  if (sha256Hex(bytes) === hash) return bytes.toString();
  throw new FaultError({
    code: 'MODULE_CHANGED',
    // Clients can get this message, so it does not say where the home is.
    message: `${codeFileOf(hash)} in the node's home was changed after it was installed: its hash is now ${sha256Hex(bytes)}`,
    hint: `install the original again with quorate module install, and start the node; quorate module get ${hash} fetches it from another node`,
    data: { hash },
  });
}

/** By their files. Only an operator adds to these. */
const loaded = new Map<string, LoadedModule>();

/** Reads the folder again for what it has not found, so a running node notices an installation. */
export function findInstalled(home: string, hash: Hash): LoadedModule | null {
  const key = `${home} ${hash}`;
  const known = loaded.get(key);
  if (known !== undefined) return known;
  const bundle = readInstalled(home, hash);
  return bundle === null ? null : loaded.getOrInsert(key, loadBundle(bundle));
}

/** Whatever keeps this node from reading a bundle says nothing about a transaction, so it must not become a refusal. */
export const hostIn =
  (home: string): ModuleHost =>
  version => {
    try {
      const module = findInstalled(home, version.hash);
      if (module !== null) return module;
    } catch (error) {
      const missing = notInstalled(version);
      if (error instanceof FaultError) throw new FaultError({ ...error.toJSON(), data: missing.data });
      const { code, message } = error as NodeJS.ErrnoException;
      throw new FaultError({ ...missing, message: `${missing.message}, or cannot read: ${code ?? message}` });
    }
    throw notInstalled(version);
  };
