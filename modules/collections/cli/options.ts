/** What the commands on private data share: their options, and which version of a key they mean. */

import { type Command, Option } from 'commander';
import {
  accept,
  type Context,
  openSignatory,
  PASSPHRASE_OPTION,
  type PassphraseOptions,
  parseHash,
} from '../../../cli/module.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { FaultError, unwrap } from '../../../ledger/types/errors.ts';
import { type CollectionClient, collectionClient, type ReadOptions } from '../client/collection.ts';
import { spellingsOf } from '../client/spellings.ts';
import { documentFault, isOfDocument, type VersionInfo } from '../client/versions.ts';
import { isCollectionName, isQuorumText, NAME_FORM, type Quorum } from '../rules/collection.ts';
import { KEY_FORM, SALT_BYTES } from '../rules/version.ts';

export const VERSION_OPTION = [
  '--id <version>',
  'a version that history shows (default: the current one)',
  parseHash,
] as const;

export const notFound = (message: string): FaultError =>
  new FaultError({ code: 'NOT_FOUND', message, hint: 'see quorate collection keys, and history' });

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

const SHOWN_LENGTH_MAX = 60;

export const parseName = accept(isCollectionName, 'name of a collection', `use ${NAME_FORM}`);
export const parseKey = accept((key: string) => spellingsOf(key).length > 0, 'key', `use ${KEY_FORM}`);

export const quorumOption = (which: 'read' | 'write', fallback = 'that of the collection'): Option =>
  new Option(
    `--${which}-quorum <quorum>`,
    `one, majority, all, or a number of members (default: ${fallback})`,
  ).argParser(accept(isQuorumText, 'quorum', 'give one, majority, all, or a number'));

export interface PrivateOptions extends PassphraseOptions {
  readonly wallet: string;
  readonly readQuorum?: Quorum;
  readonly writeQuorum?: Quorum;
}

export const withWallet = (command: Command): Command =>
  command.requiredOption('--wallet <name>', 'an account of a member of the collection').option(...PASSPHRASE_OPTION);

export async function openCollection(
  { home, output, urls }: Context,
  name: string,
  options: PrivateOptions,
): Promise<CollectionClient & { readonly wallet: Signatory }> {
  const checked = parseName(name);
  const wallet = await openSignatory({ home, output }, options.wallet, options);
  return { ...collectionClient(checked, wallet, { urls }), wallet };
}

export const versionFields = ({ id, key, kind, author, member, time, erasesAt, isErased, bytes }: VersionInfo) => ({
  id,
  key,
  kind: erasesAt === 0 ? 'purge' : kind,
  author,
  member,
  time: formatTimestamp(time),
  expires: erasesAt ? formatTimestamp(erasesAt) : null,
  isErased,
  bytes,
});

/** A version on one line. */
export function summaryOf(
  { kind, erasesAt, isErased, bytes, body }: VersionInfo,
  value: Bytes | undefined = body?.subarray(SALT_BYTES),
): string {
  if (isErased) return erasesAt === 0 ? '(purged)' : '(expired)';
  if (kind !== 'value')
    return { deletion: '(deleted)', changes: '(changes of a document)', state: '(state of a document)' }[kind];
  const text = value && decodePrintable(value);
  if (typeof text !== 'string') return `(${bytes} bytes)`;
  const line = text.trim().replace(/\s+/g, ' ').slice(0, SHOWN_LENGTH_MAX);
  return line === text ? line : `${line}… (${bytes} bytes)`;
}
