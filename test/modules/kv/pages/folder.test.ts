import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import type { RpcCall } from '../../../../explorer/page-handler.ts';
import { keyValues } from '../../../../ledger/system/kv/key-value.ts';
import { type Bytes, compareText, EMPTY } from '../../../../ledger/types/bytes.ts';
import type { MemberId } from '../../../../ledger/types/ids.ts';
import { kvMethods } from '../../../../modules/kv/api/methods.ts';
import { contentsOf, type Entry, type ListCursor } from '../../../../modules/kv/pages/keys.ts';
import { kvPages } from '../../../../modules/kv/pages/module.ts';
import type { StateReader } from '../../../../node/rpc/ports.ts';
import { unlimited } from '../../../unit/node/rpc/context.ts';
import { memoryLedger } from '../../../unit/node/rpc/ledger.ts';

const { chain, state } = memoryLedger();

/** A node with these keys, and with keys that have expired. */
function node(keys: Iterable<string>, expired: Iterable<string> = []) {
  const map = new Map<string, Bytes>();
  const set = (key: string, value: Bytes | null) => void map.set(key, value!);
  const kept = { value: EMPTY, member: 'org' as MemberId, created: 1, changed: 1 };
  for (const key of keys) keyValues.set({ get: () => null, set }, { ...kept, until: null }, key);
  for (const key of expired) keyValues.set({ get: () => null, set }, { ...kept, until: 0 }, key);
  const sorted = [...map].sort(([a], [b]) => compareText(a, b));
  const reader: StateReader = {
    ...state,
    newest: () => ({ get: key => map.get(key) ?? null }),
    list: (prefix, after, limit) =>
      sorted.filter(([key]) => key.startsWith(prefix) && (after === null || key > after)).slice(0, limit),
  };
  const list = kvMethods({ state: reader, chain }).find(each => each.name === 'kv_list')!;
  const counter = { calls: 0 };
  const call = ((_method, params) => {
    counter.calls += 1;
    return list.call({ ...params }, unlimited);
  }) as RpcCall;
  return { call, asked: counter };
}

const nameOf = (entry: Entry): string => (entry.type === 'folder' ? entry.path : entry.entry.key);

/** The names in a folder, from all pages. */
async function allIn(call: RpcCall, path: string): Promise<readonly string[]> {
  const names: string[] = [];
  let place: ListCursor | null = {};
  while (place !== null) {
    const found = await contentsOf(call, path, place);
    if (!found.ok) throw found.error;
    names.push(...found.value.entries.map(nameOf));
    place = found.value.next;
  }
  return names;
}

test('lists a folder, and skips the contents of long subfolders', async () => {
  const hashes = Array.from({ length: 5_000 }, (_, i) => `hashes/${i}`);
  const { call, asked } = node(['a', 'hashes', ...hashes, 'locks/north/1', 'locks/south/1', 'locks/south/2', 'zoo']);
  const found = await contentsOf(call, '', {});
  expect(found).toMatchObject({
    value: {
      entries: [
        { type: 'key', entry: { key: 'a' } },
        { type: 'key', entry: { key: 'hashes' } },
        { type: 'folder', path: 'hashes/', keys: 48, isLong: true },
        { type: 'folder', path: 'locks/', keys: 3, isLong: false },
        { type: 'key', entry: { key: 'zoo' } },
      ],
      next: null,
    },
  });
  expect(asked.calls).toBe(2);
  expect(await allIn(call, 'locks/')).toEqual(['locks/north/', 'locks/south/']);
  expect(await allIn(call, 'hashes/')).toHaveLength(5_000);
});

test('takes a bounded number of calls per page, however many keys have expired', async () => {
  const expired = Array.from({ length: 30_000 }, (_, i) => `locks/${i}`);
  const { call, asked } = node(['zoo'], expired);
  expect(await contentsOf(call, '', {})).toMatchObject({
    value: { entries: [], next: { cursor: expect.any(String) } },
  });
  expect(asked.calls).toBeLessThan(50);
  expect(await allIn(call, '')).toEqual(['zoo']);
  expect(asked.calls).toBeLessThan(100);
});

test('a search finds a folder whose first key has expired', async () => {
  const { call } = node(['locks/b'], ['locks/a']);
  const { exact } = kvPages.search!.searchers![0]!;
  expect(await exact(call, 'locks/', () => {})).toMatchObject([{ name: 'locks/' }]);
  expect(await exact(call, 'other/', () => {})).toEqual([]);
});

test('lists everything in its folder once, whatever the names of the keys', async () => {
  const part = fc.constantFrom('/', '/', '!', 'a', 'b', '~', '~'.repeat(60), '/'.repeat(60));
  const key = fc.array(part, { minLength: 1, maxLength: 6 }).map(parts => parts.join('').slice(0, 200));
  const keys = fc.uniqueArray(key, { maxLength: 300, minLength: 60 });
  await fc.assert(
    fc.property(keys, keys, fc.constantFrom('', 'a/', '/', 'a//'), async (keys, others, path) => {
      const present = keys.filter(each => !others.includes(each));
      const expected = present
        .filter(each => each.startsWith(path))
        .map(each => each.slice(0, each.indexOf('/', path.length) + 1) || each)
        .sort(compareText);
      expect(await allIn(node(present, others).call, path)).toEqual([...new Set(expected)]);
    }),
    { numRuns: 60 },
  );
});
