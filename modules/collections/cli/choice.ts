/** Which version of a key a command means. */
import { parseHash } from '../../../cli/module.ts';
import { err, type Fault, FaultError, type Result, unwrap } from '../../../ledger/types/errors.ts';
import type { CollectionClient, ReadOptions } from '../client/collection.ts';
import { documentFault, isOfDocument, type VersionInfo } from '../client/versions.ts';

export const VERSION_OPTION = [
  '--id <version>',
  'a version that history shows (default: the current one)',
  parseHash,
] as const;

export const notFound = (message: string): FaultError =>
  new FaultError({ code: 'NOT_FOUND', message, hint: 'see quorate collection keys, and history' });

export const withAnchorHint = <T>(result: Result<T, Fault>): Result<T, Fault> =>
  result.ok || result.error.code !== 'NOT_ANCHORED'
    ? result
    : err({ ...result.error, hint: 'its author runs quorate collection anchor; or choose another with --id' });

/** The version with an id, or the only current one. */
export async function chooseVersion(
  collection: CollectionClient,
  key: string,
  id?: string,
  options?: ReadOptions,
): Promise<VersionInfo> {
  if (id !== undefined) {
    // Only to say that there is no such version does it take a quorum.
    for (const readQuorum of ['one', options?.readQuorum] as const)
      for await (const version of collection.history(key, { readQuorum }))
        if (version.id === id && !version.isErased) return version;
    throw notFound(`${key} has no version ${id}`);
  }
  const { versions } = unwrap(await collection.peek(key, options));
  if (versions.length === 0) throw notFound(`${key} has no value`);
  if (versions.some(isOfDocument)) throw new FaultError(documentFault(key));
  if (versions.length === 1) return versions[0]!;
  const hint = 'choose one with --id: quorate collection get shows them';
  throw new FaultError({ code: 'CONFLICT', message: `${key} has ${versions.length} concurrent versions`, hint });
}
