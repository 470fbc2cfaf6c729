/** A replica's database, in the store of its service. After a failed write it is opened again, so a full disk does not stop the node. */

import type { ModuleState } from '../../../ledger/module/operation.ts';
import { Overlay, type StateReader } from '../../../ledger/state/overlay.ts';
import { type Bytes, fromUtf8, utf8 } from '../../../ledger/types/bytes.ts';
import { decodeTrusted } from '../../../ledger/types/codec.ts';
import { FaultError } from '../../../ledger/types/errors.ts';
import type { OpenStore, ServiceStore } from '../../../node/module.ts';
import { dotOf } from '../protocol/versions.ts';
import type { Entries } from '../replication/replica.ts';
import { setHistory } from '../replication/store.ts';
import { history, versions } from '../replication/tables.ts';

const FORMAT = 2;
const FORMAT_KEY = utf8('mformat');
/** The most waiting changes that share a sync. */
const GROUP_MAX = 64;
const MIGRATION_PAGE = 256;

/** `list`, `commit` and `shred` perform the effects with those names in `replication/replica.ts`. */
export interface Database extends StateReader {
  /** Must be awaited before `get` and `list`: the store is closed for a while after a failed write. */
  ready(): Promise<void>;
  list(prefix: string, after: string | null, limit: number): Promise<Entries>;
  commit(change: (draft: ModuleState) => unknown): Promise<unknown>;
  shred(prefixes: readonly string[]): Promise<void>;
  close(): Promise<void>;
}

interface Waiting extends PromiseWithResolvers<unknown> {
  change(draft: ModuleState): unknown;
}

type OnDamage = (fault: FaultError) => void;

async function writeDraft(level: OpenStore, draft: Overlay): Promise<void> {
  const writes = [...draft.writes()];
  if (writes.length === 0) return;
  await level.write(batch => {
    for (const [key, value] of writes) value === null ? batch.delete(utf8(key)) : batch.put(utf8(key), value);
  }, true);
}

const draftOn = (level: OpenStore): Overlay => new Overlay({ get: key => level.get(utf8(key)) });

/** Format 1 lacks the table `marked`. After a crash, this begins again. */
async function addMarks(level: OpenStore): Promise<void> {
  for (let after: Bytes | null = null; ;) {
    const page = await level.page(utf8('v'), after, MIGRATION_PAGE);
    if (page.length === 0) return;
    const draft = draftOn(level);
    for (const [, value] of page) {
      const { header } = decodeTrusted(versions.codec, value).version;
      setHistory(draft, header, history.get(draft, header.collection, header.key, dotOf(header)));
    }
    await writeDraft(level, draft);
    after = page.at(-1)![0];
  }
}

async function openStore(store: ServiceStore, damaged?: OnDamage): Promise<OpenStore> {
  const level = await store.open(damaged);
  try {
    const isFirstFormat = level.get(FORMAT_KEY)?.[0] === 1;
    if (isFirstFormat) await addMarks(level);
    if (isFirstFormat || level.isNew) await level.write(batch => batch.put(FORMAT_KEY, Uint8Array.of(FORMAT)), true);
    if (level.isNew) await level.finishCreation();
    const format = level.get(FORMAT_KEY);
    if (format === null) throw store.damage('its entry "format" is missing');
    if (format[0] === FORMAT) return level;
    throw new FaultError({ code: 'FORMAT_TOO_NEW', message: `a later release wrote ${level.path}`, hint: 'upgrade' });
  } catch (error) {
    await level.close();
    throw error;
  }
}

/** `damaged` is called with damage that is found in the background. */
export async function openDatabase(store: ServiceStore, damaged?: OnDamage): Promise<Database> {
  let level = await openStore(store, damaged);
  let isOpen = true;
  let reopening: Promise<void> | null = null;

  async function reopen(): Promise<void> {
    const wasOpen = isOpen;
    isOpen = false;
    if (wasOpen) await level.close();
    level = await openStore(store, damaged);
    isOpen = true;
  }

  /** Only a write reopens the store. That needs space, and reads should go on while the disk is full. */
  async function ready(use: 'read' | 'write'): Promise<void> {
    if (isOpen && !(use === 'write' && level.hasFailed)) return;
    reopening ??= reopen().finally(() => {
      reopening = null;
    });
    await reopening;
  }

  const get: Database['get'] = key => level.get(utf8(key));
  const waiting: Waiting[] = [];
  let isWriting = false;

  async function writeWaiting(): Promise<void> {
    isWriting = true;
    while (waiting.length > 0) {
      const group = waiting.splice(0, GROUP_MAX);
      try {
        await ready('write');
        const draft = draftOn(level);
        const results = group.map(({ change }) => change(draft));
        await writeDraft(level, draft);
        for (const [at, { resolve }] of group.entries()) resolve(results[at]);
      } catch (error) {
        for (const { reject } of group) reject(error);
      }
    }
    isWriting = false;
  }

  return {
    ready: () => ready('read'),
    get,
    list: async (prefix, after, limit) =>
      (await level.page(utf8(prefix), after === null ? null : utf8(after), limit)).map(([key, value]) => [
        fromUtf8(key)!,
        value,
      ]),
    commit(change) {
      const entry = { change, ...Promise.withResolvers() };
      waiting.push(entry);
      if (!isWriting) void writeWaiting();
      return entry.promise;
    },
    /**
     * LevelDB drops a deleted value only when it merges its table with another, and never merges the lowest table of a
     * range by itself. A value and its deletion can both be in that. So a newer table is made that spans each range.
     */
    async shred(prefixes) {
      const ranges = prefixes.map(prefix => [utf8(prefix), utf8(`${prefix}\x7f`)] as const);
      await ready('write');
      await level.flush();
      await level.write(batch => {
        for (const key of ranges.flat()) batch.delete(key);
      });
      await level.flush();
      for (const [from, until] of ranges) await level.compact(from, until);
      // A table that was being read meanwhile is removed with the next flush.
      await level.write(batch => batch.delete(ranges[0]![0]));
      await level.flush();
    },
    async close() {
      await reopening?.catch(() => {});
      if (isOpen) await level.close();
    },
  };
}
