import { expect, test, vi } from 'vitest';
import { putActiveSet } from '../../../../ledger/system/validators/active-set.ts';
import type { Bytes } from '../../../../ledger/types/bytes.ts';
import { formerValidators } from '../../../../modules/validators/api/sets.ts';
import { validators } from '../../../unit/node/rpc/ledger.ts';

test('finds the validators of any former height, however often or seldom they changed', async () => {
  const entries = new Map<string, Bytes>();
  const state = {
    get: (key: string) => entries.get(key) ?? null,
    set: (key: string, value: Bytes | null) => void entries.set(key, value!),
  };
  const sinces = [0, 7, ...Array.from({ length: 2_500 }, (_, i) => 20_000 + i), 900_000];
  for (const since of sinces) putActiveSet(state, { since, validators: [{ ...validators[0]!, power: since + 1 }] });
  const reader = {
    newest: () => state,
    list: (prefix: string, after: string | null, limit: number) =>
      [...entries.keys()]
        .filter(key => key.startsWith(prefix) && key > (after ?? ''))
        .sort()
        .slice(0, limit)
        .map(key => [key, entries.get(key)]),
  } as unknown as Parameters<typeof formerValidators>[0];
  for (const height of [0, 6, 7, 1_007, 19_999, 20_000, 21_500, 22_499, 25_000, 899_999, 900_000, 9_000_000])
    expect((await formerValidators(reader, height))[0]!.power, `${height}`).toBe(
      sinces.findLast(since => since <= height)! + 1,
    );
  const list = vi.spyOn(reader, 'list');
  await formerValidators(reader, 25_000);
  expect(list.mock.results.flatMap(each => each.value).length).toBeLessThanOrEqual(Math.ceil(Math.log2(25_000)));
});

test('checks the names of unchanged validators only once, however often the set is written', () => {
  const state = { get: () => null, set() {} };
  putActiveSet(state, { since: 1, validators });
  using checks = vi.spyOn(String.prototype, 'normalize');
  putActiveSet(state, { since: 2, validators: validators.with(0, { ...validators[0]!, power: 99 }) });
  expect(checks).toHaveBeenCalledTimes(1);
});
