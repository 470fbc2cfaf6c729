import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { vi } from 'vitest';

/** Counts how often `work` calls a function of the file system for `folder`, or for something in it. */
export async function countFileCalls(
  name: 'openSync' | 'readdirSync',
  folder: string,
  work: () => unknown,
): Promise<number> {
  const spy = vi.spyOn(fs, name);
  syncBuiltinESMExports();
  try {
    await work();
    return spy.mock.calls.filter(([path]) => String(path).startsWith(folder)).length;
  } finally {
    spy.mockRestore();
    syncBuiltinESMExports();
  }
}
