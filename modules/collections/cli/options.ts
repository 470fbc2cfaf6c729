/** What the commands on private data share. */

import { type Command, Option } from 'commander';
import { accept, type Context, openSignatory, PASSPHRASE_OPTION, type PassphraseOptions } from '../../../cli/module.ts';
import { decodePrintable } from '../../../client/text/printable-text.ts';
import { formatTimestamp } from '../../../client/text/timestamp.ts';
import type { Signatory } from '../../../client/wallet/signing-key.ts';
import type { Bytes } from '../../../ledger/types/bytes.ts';
import { type CollectionClient, collectionClient } from '../client/collection.ts';
import { spellingsOf } from '../client/spellings.ts';
import type { VersionInfo } from '../client/versions.ts';
import { isCollectionName, isQuorumText, NAME_FORM, type Quorum } from '../rules/collection.ts';
import { KEY_FORM, SALT_BYTES } from '../rules/version.ts';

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
