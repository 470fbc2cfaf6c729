import { cpSync, openSync, readdirSync, readlinkSync } from 'node:fs';
import { join } from 'node:path';
import { Level } from 'level';
import { onTestFinished, vi } from 'vitest';
import { MODULE_APIS } from '../../../../app/api.ts';
import { type Bytes, utf8 } from '../../../../ledger/types/bytes.ts';
import { indexesOf } from '../../../../node/rpc/module-api.ts';
import { Level as Adapter } from '../../../../node/storage/level/level.ts';
import { openStore, type Store, type StoreOptions } from '../../../../node/storage/store.ts';
import { temporaryDirectory } from '../../../support/temporary-directory.ts';
import { GENESIS } from './chain.ts';

/** Opens a store whose failures fail the test. */
export function open(directory: string, options: Partial<StoreOptions> = {}): Promise<Store> {
  const failed = (error: Error) => {
    throw error;
  };
  return openStore(directory, { genesisId: GENESIS, indexes: indexesOf(MODULE_APIS), failed, ...options });
}

export async function stateOf(store: Store): Promise<Map<string, Bytes>> {
  const entries = new Map<string, Bytes>();
  for await (const page of store.stateEntries())
    for (const [key, value] of page) entries.set(key, new Uint8Array(value));
  return entries;
}

export const write = (key: string, value: string | null) => ({ key, value: value === null ? null : utf8(value) });

/** Opens a second descriptor of the unnamed file in a directory, to damage it. Works on Linux only. */
export function openUnnamedFile(directory: string): number {
  const found = readdirSync('/proc/self/fd').find(each => {
    try {
      return readlinkSync(join('/proc/self/fd', each)).startsWith(directory);
    } catch {
      return false;
    }
  });
  return openSync(`/proc/self/fd/${found!}`, 'r+');
}

/** Calls `instead` for each compaction that is requested from LevelDB, until the test ends. */
export function interceptCompactions(instead: (compact: () => Promise<void>) => Promise<void>) {
  const database = Level.prototype as unknown as { compactRange(...range: Bytes[]): Promise<void> };
  const { compactRange } = database;
  const spy = vi.spyOn(database, 'compactRange').mockImplementation(function (this: unknown, ...range) {
    return instead(() => compactRange.apply(this, range));
  });
  onTestFinished(() => spy.mockRestore());
  return spy;
}

/** Copies a directory before each batch, as a kill at that moment would leave it. `stop` returns the copies. */
export function copyBeforeEachWrite(directory: string): { stop(): string[] } {
  const copies: string[] = [];
  const { write } = Adapter.prototype;
  const spy = vi.spyOn(Adapter.prototype, 'write').mockImplementation(async function (this: Adapter, ...batch) {
    // LevelDB must not move a file meanwhile.
    await this.flush();
    await this.compact(Uint8Array.of(0), Uint8Array.of(0xff));
    copies.push(temporaryDirectory());
    cpSync(directory, copies.at(-1)!, { recursive: true });
    return write.apply(this, batch);
  });
  return {
    stop() {
      spy.mockRestore();
      return copies;
    },
  };
}
