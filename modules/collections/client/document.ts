/**
 * What applications import as `quorate/documents`: documents that merge, with Automerge. The versions of the document's
 * key are its log of changes, which nodes cannot read.
 */

import * as Automerge from '@automerge/automerge/slim';
import { type Bytes, utf8 } from '../../../ledger/types/bytes.ts';
import { bytes, decode, encode, list, option, struct, uint } from '../../../ledger/types/codec.ts';
import { type Fault, FaultError, ok, type Result, unwrap } from '../../../ledger/types/errors.ts';
import { hash } from '../../../ledger/types/ids.ts';
import { VALUE_BYTES_MAX } from '../rules/version.ts';
import type { CollectionClient, ReadOptions, WriteOptions, Written } from './collection.ts';
import { asResult } from './listings.ts';
import type { VersionInfo } from './versions.ts';

const ANY_LENGTH = Number.MAX_SAFE_INTEGER;
const changeList = list(bytes(VALUE_BYTES_MAX), ANY_LENGTH);

const FORMAT = 1;
/** `merged` are the versions that the document has. `erasedUntil` is null until its first sync. */
const savedDocument = struct({
  format: uint(FORMAT),
  document: bytes(ANY_LENGTH),
  unsent: changeList,
  merged: list(hash, ANY_LENGTH),
  erasedUntil: option(uint()),
});

export type SyncOptions = ReadOptions & Pick<WriteOptions, 'writeQuorum'>;

export interface SharedDocument<T> {
  content(): Readonly<T>;
  /** The values that were given to a field concurrently, of which `content` has one; none if there is no conflict. */
  conflicts(field: keyof T & string): readonly unknown[];
  /** Needs no connection. */
  change(edit: (content: T) => void): void;
  /** How many changes no quorum holds yet. */
  unsent(): number;
  /** Keep this on the device after each change and each sync, and give it to {@link openDocument}. */
  save(): Bytes;
  /** Merges the changes of others, and sends its own. Fails with DOCUMENT_PURGED rather than bring that back. */
  sync(collection: CollectionClient, options?: SyncOptions): Promise<Result<{ sent: number; received: number }, Fault>>;
  /** Syncs, and writes the heads and the content as a version of their own, which can be anchored and proven. */
  writeState(collection: CollectionClient, options?: SyncOptions): Promise<Result<Written, Fault>>;
}

let loading: Promise<void> | undefined;

function loadAutomerge(): Promise<void> {
  // In base64, so that no bundler needs a plugin for it.
  loading ??= import('@automerge/automerge/automerge.wasm.base64').then(({ automergeWasmBase64 }) =>
    Automerge.initializeBase64Wasm(automergeWasmBase64),
  );
  return loading;
}

const damaged = (): FaultError =>
  new FaultError({
    code: 'DOCUMENT_DAMAGED',
    message: 'the saved document is damaged, or of a later release',
    hint: 'move it away and sync again; that loses the changes that were not sent',
  });

/** Opens the document under a key: as it was saved, or empty. Throws DOCUMENT_DAMAGED. */
export async function openDocument<T = Record<string, unknown>>(
  key: string,
  saved?: Bytes,
): Promise<SharedDocument<T>> {
  await loadAutomerge();
  const decoded = saved && decode(savedDocument, saved);
  if (decoded?.ok === false) throw damaged();
  let document: Automerge.Doc<T>;
  try {
    document = decoded ? Automerge.load<T>(decoded.value.document) : Automerge.init<T>();
  } catch {
    throw damaged();
  }
  let unsent = [...(decoded?.value.unsent ?? [])];
  const merged = new Set(decoded?.value.merged);
  let erasedUntil = decoded?.value.erasedUntil ?? null;

  /** A member can write anything. What is no list of changes is left out, by everybody alike. */
  function merge(value: Bytes): void {
    const changes = decode(changeList, value);
    for (const change of changes.ok ? changes.value : [])
      try {
        [document] = Automerge.applyChanges(document, [change]);
      } catch {}
  }

  async function receive(collection: CollectionClient, options: ReadOptions): Promise<number> {
    const fresh: VersionInfo[] = [];
    for await (const version of collection.history(key, options))
      if (version.kind === 'changes' && !version.isErased && !merged.has(version.id)) fresh.push(version);
    for (const version of fresh.reverse()) {
      merge(unwrap(await collection.fetchValue(version)));
      merged.add(version.id);
    }
    return fresh.length;
  }

  async function exchange(collection: CollectionClient, { writeQuorum, readQuorum = writeQuorum }: SyncOptions) {
    const current = unwrap(await collection.peek(key, { readQuorum }));
    if (erasedUntil !== null && current.erasedUntil > erasedUntil)
      throw new FaultError({ code: 'DOCUMENT_PURGED', message: `${key} was purged`, hint: 'delete your copy of it' });
    if (current.versions.some(({ kind }) => kind === 'value'))
      throw new FaultError({
        code: 'NOT_A_DOCUMENT',
        message: `${key} has a plain value`,
        hint: 'delete that, or choose another key',
      });
    erasedUntil = Math.max(erasedUntil ?? 0, current.erasedUntil);
    const received = await receive(collection, { readQuorum });
    const sending = unsent.slice();
    const { context } = current;
    if (sending.length > 0)
      merged.add(
        unwrap(await collection.put(key, encode(changeList, sending), { kind: 'changes', context, writeQuorum })).id,
      );
    unsent = unsent.filter(change => !sending.includes(change));
    return { sent: sending.length, received, context };
  }

  return {
    content: () => document,
    conflicts: field => Object.values(Automerge.getConflicts(document, field) ?? {}),
    change(edit) {
      const before = document;
      document = Automerge.change(document, edit);
      if (document !== before) unsent.push(Automerge.getLastLocalChange(document)!);
    },
    unsent: () => unsent.length,
    save: () =>
      encode(savedDocument, {
        format: FORMAT,
        document: Automerge.save(document),
        unsent,
        merged: [...merged],
        erasedUntil,
      }),
    sync: (collection, options = {}) =>
      exchange(collection, options).then(({ sent, received }) => ok({ sent, received }), asResult),
    writeState: (collection, options = {}) =>
      exchange(collection, options).then(({ context }) => {
        const state = utf8(JSON.stringify({ heads: Automerge.getHeads(document), content: document }));
        return collection.put(key, state, { kind: 'state', context, writeQuorum: options.writeQuorum });
      }, asResult),
  };
}

/** The top-level fields that a version of the kind `changes` sets. */
export async function fieldsChangedBy(value: Bytes): Promise<string[]> {
  await loadAutomerge();
  const changes = decode(changeList, value);
  try {
    const operations = (changes.ok ? changes.value : []).flatMap(change => Automerge.decodeChange(change).ops);
    return [...new Set(operations.flatMap(({ obj, key }) => (obj === '_root' ? key : [])))];
  } catch {
    return [];
  }
}
